/* sql_state.h - the parts of a context that belong to modules of higher folders.
 *
 * They are plain data. The functions that maintain them are with those modules. */
#ifndef CAIRN_SQL_STATE_H
#define CAIRN_SQL_STATE_H

#include "sql_ast.h"
#include "sql_binder.h"
#include "sql_encoding.h"
#include "sql_sequence.h"
#include "txn.h"

/* ---- catalog/ -------------------------------------------------------------------------------- */

/* Which sessions a name, or a change of the catalog, affects. */
enum sql_name_scope { SQL_SCOPE_NONE, SQL_SCOPE_SESSION, SQL_SCOPE_CLUSTER };

/* Keeps descriptors alive, for as long as a plan needs them. Embedded in its owner; zero-filled is
 * empty. */
struct sql_catalog_pins {
    struct sql_catalog_entry **entries;
    size_t count, capacity;
    enum sql_name_scope missed; /* the widest scope of the names that were not found */
    hlc_timestamp missed_at;    /* the read timestamp of the first such lookup */
};

/* On the stack while code runs with the search path of a table's owner (sql_owner_path.h). */
struct sql_owner_path {
    const struct sql_owner_path *outer;
    struct sql_context *context;
    bool (*hides)(const struct sql_owner_path *path, const struct sql_object *object);
    uint32_t caller, owner;
    const char *text;                /* of the setting, */
    const char *table_schema, *rest; /* which consists of these */
    const char *const *caller_path;  /* the schemas that it replaces; ends with NULL */
};

/* The overloads that one schema change has listed (sql_catalog_probe.h). */
struct sql_definition_scope {
    struct arena *arena;
    struct sql_listed_name *names;
};

struct sql_fenced_table {
    uint64_t id, storage_id;
};

/* The permanent tables whose fences a transaction has raised without sparing their writers.
 * ROLLBACK TO leaves them here; txn_fence_fails_writers tells whether the fence still counts. */
struct sql_fenced_tables {
    struct sql_fenced_table *items; /* mem_free */
    size_t count, capacity;
};

/* A transaction's access to the catalog. Embedded in its owner. */
struct sql_catalog_view {
    struct sql_catalog_cache *cache;
    struct txn *txn;
    uint64_t began_ns;             /* when `txn` began */
    struct sql_catalog_pins *pins; /* receives the descriptors found: set it before a lookup */
    struct sql_catalog_pins used;  /* the descriptors that the transaction has relied on */
    const char *const *path;       /* schemas, for names without one; ends with NULL */
    bool changed;             /* this transaction has changed the catalog: the cache is bypassed */
    bool loose;               /* listings, and the absence of a table, are not validated */
    bool shares_temporary;    /* a permanent object may depend on a temporary one of this session */
    uint64_t database_id;     /* in which names are resolved and objects created */
    struct sql_locale locale; /* of that database */
    struct sql_collation_name lc_collate; /* empty unless glibc sorts for it */
    uint64_t newest_id;                   /* the last descriptor ID allocated; 0 once reported */
    enum sql_name_scope outdates;         /* what this transaction's changes make stale */
    hlc_timestamp changed_at;             /* the end of the session's last such transaction */

    hlc_timestamp listed_at; /* the snapshot of the transaction's first query of a catalog, or 0 */
    uint64_t generation;     /* rises with each statement, write of the catalog and rollback */
    const struct sql_owner_path *owner_path; /* the innermost; may be NULL */
    const char *const *caller_path;      /* of that, unless the owner's code has set another path */
    const struct feature_gate *features; /* the server's, in a view that may spare writers */
    bool renamed_label; /* of an enum type, in this transaction; even if that was rolled back */
    bool has_spared;    /* it has changed a permanent table with SQL_SPARE_WRITERS */
    struct sql_definition_scope *definition; /* of the schema change that is running, or NULL */
    struct sql_fenced_tables fenced;
    struct sql_new_name *new_names; /* that the transaction has added (sql_catalog_shadow.h) */
};

enum { SQL_PATH_MAX = 16 };

/* The search path (sql_path.h). */
struct sql_path {
    char *text; /* the setting, cut into names */
    const char *names[SQL_PATH_MAX + 2];
    uint64_t hash;      /* of `names`; if it changes, a name may mean another table */
    bool names_role;    /* "$user" is among them */
    char temporary[48]; /* the schema of the session's temporary tables; "": it has had none */
    struct sql_context *next_temporary; /* sessions of the node that have one */
};

/* Changed rows by table; zero-filled is empty. Of more than 1,024 tables the least changed are
 * forgotten. */
struct sql_changes {
    struct sql_table_changes *tables; /* mem_free */
    size_t count, capacity;
    uint64_t saved_checksum; /* of a node's: what sql_changes_save wrote last */
};

/* ---- rows/ and dml/ -------------------------------------------------------------------------- */

/* What a session remembers of sequences (sql_sequences.h). */
struct sql_session_sequences {
    struct sql_session_sequence {
        uint64_t id;
        char name[64]; /* "" until it is known to be a sequence */
        bool known;    /* `last` is valid as the result of currval */
        int64_t last;  /* the last value that the session got */
        uint64_t kept; /* the number of reserved values after `last`, in steps of `increment` */
        int64_t increment;
        uint64_t version;     /* of the descriptor when the kept values were reserved */
        bool confirmed;       /* this transaction has found that version still current */
        uint64_t step_values; /* all that it has drawn; a step counts from its mark */
        bool is_ahead;        /* `last` belongs to a later row: see sql_sequences_end_step */
        /* For a retry: the state before the latest statement that changed this entry. */
        struct sql_sequence_before {
            uint64_t statement;
            int64_t last;
            bool known, drawn; /* drawn: that statement has called nextval */
        } before;
    } *items;
    size_t count, capacity;
    struct sql_sequence_definition *definitions; /* made by this transaction, the latest first */
    uint32_t last_oid, last_oid_before;          /* for lastval(); 0: none */
    uint64_t statement;                          /* counts the session's attempts */
    uint64_t read_in;                            /* the last attempt that read a sequence's row */
    const struct txn *changing; /* the separate transaction of a running nextval or setval */
    struct sql_sequences functions;
};

/* SET CONSTRAINTS */
enum constraints_mode { CONSTRAINTS_AS_DECLARED, CONSTRAINTS_IMMEDIATE, CONSTRAINTS_DEFERRED };

/* The progress of a transaction's deferred foreign-key checks. A savepoint keeps a copy. */
struct sql_deferral {
    enum constraints_mode mode;
    struct sql_references *last, *checked; /* in the session's list; NULL: none */
};

struct sql_client_text {
    struct sql_converter *converter; /* the server's; NULL: no conversion */
    bool backslash_escapes;          /* in plain string constants */
};

/* ---- ddl/ ------------------------------------------------------------------------------------ */

/* The session's tables with ON COMMIT DROP or DELETE ROWS (sql_ddl_on_commit.h). */
struct sql_on_commit {
    struct sql_on_commit_table {
        uint64_t id;
        enum ast_on_commit action;
        bool created, written, dropped; /* by this transaction */
    } *items;                           /* mem_free */
    size_t count, capacity;
};

/* ---- session/ -------------------------------------------------------------------------------- */

enum transaction_state { TRANSACTION_IDLE, TRANSACTION_OPEN, TRANSACTION_FAILED };

/* How a transaction runs (sql_modes.h). */
struct sql_modes {
    enum ast_isolation isolation;
    bool read_only;
    bool deferrable; /* only reported */
};

#endif
