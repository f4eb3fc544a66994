/* sql_ast.h - what a statement says, as the grammar sees it: names not looked up, nothing typed.
 *
 * The parser builds it, the binder reads it, nobody changes it. Everything lives in the arena that
 * was given to the parser and dies with it. Plain data, no pointers back up.
 *
 *  1. `position` is the 1-based *character* (not byte) at which the construct's token starts in
 *     the text given to the parser, as PostgreSQL reports it; 0 means none.
 *  2. Identifiers are NUL-terminated, already folded to lower case unless they were quoted, and
 *     cut to SQL_NAME_MAX bytes as PostgreSQL does.
 *  3. No tree is deeper than SQL_DEPTH_MAX, whatever the text: whoever walks it may recurse.
 *     AND, OR, IN and VALUES are lists, so that their length costs no depth.
 *  4. Operators are named as PostgreSQL names them: LIKE is "~~", NOT ILIKE "!~~*", != "<>". */
#ifndef CAIRN_SQL_AST_H
#define CAIRN_SQL_AST_H

#include "sql_ast_ddl.h"
#include "sql_ast_query.h"

enum ast_isolation {
    AST_ISOLATION_DEFAULT,
    AST_READ_UNCOMMITTED,
    AST_READ_COMMITTED,
    AST_REPEATABLE_READ,
    AST_SERIALIZABLE
};

enum ast_access { AST_ACCESS_DEFAULT, AST_READ_WRITE, AST_READ_ONLY };

/* BEGIN, COMMIT, ROLLBACK, savepoints, SET TRANSACTION, SET SESSION CHARACTERISTICS. */
struct ast_transaction {
    enum ast_isolation isolation;
    enum ast_access access;
    bool deferrable, not_deferrable;
    bool start;            /* START TRANSACTION rather than BEGIN: another command tag */
    bool chain;            /* AND CHAIN */
    const char *savepoint; /* SAVEPOINT, ROLLBACK TO, RELEASE: its name */
};

/* SET, SHOW, RESET. The value of SET as text; a list is joined by ", " as PostgreSQL shows it. */
struct ast_variable {
    const char *name;  /* lower case; "all" for SHOW ALL and RESET ALL */
    const char *value; /* NULL: to the default */
    bool local;        /* SET LOCAL */
    int position;
};

struct ast_copy_option {
    const char *name; /* "delimiter" */
    int position;
    const char *value;      /* NULL: not written */
    struct ast_names names; /* of columns */
    bool star;              /* all columns */
};

struct ast_copy {
    bool from; /* FROM STDIN, else TO STDOUT */
    struct ast_relation relation;
    struct ast_names columns;          /* count 0: all */
    const struct ast_statement *query; /* NULL: the relation */
    struct ast_expr *where;
    struct ast_copy_option *options;
    size_t option_count;
};

enum ast_fetch {
    AST_FETCH_ON,       /* the next `rows`, or backwards if there are less than 0 */
    AST_FETCH_ROW,      /* row number `rows`, from the end if it is negative */
    AST_FETCH_FROM_HERE /* the one that is so many further on */
};

/* Prepared statements and cursors: PREPARE, EXECUTE, DEALLOCATE; DECLARE, FETCH, MOVE, CLOSE. */
struct ast_named {
    const char *name;                      /* NULL: all */
    const struct ast_statement *statement; /* that gets the name */
    const struct ast_type **types;         /* of $1, $2... */
    size_t type_count;
    struct ast_exprs args;             /* EXECUTE */
    const struct ast_explain *explain; /* of EXPLAIN EXECUTE, without a statement; else NULL */
    bool scroll, hold;
    enum ast_fetch fetch;
    int64_t rows;
};

/* Numbered as in PostgreSQL. The numbers are stored, and sent between nodes. */
enum ast_table_lock {
    AST_LOCK_ACCESS_SHARE = 1,
    AST_LOCK_ROW_SHARE,
    AST_LOCK_ROW_EXCLUSIVE,
    AST_LOCK_SHARE_UPDATE_EXCLUSIVE,
    AST_LOCK_SHARE,
    AST_LOCK_SHARE_ROW_EXCLUSIVE,
    AST_LOCK_EXCLUSIVE,
    AST_LOCK_ACCESS_EXCLUSIVE,
    /* No statement names these two. They act as ROW SHARE and EXCLUSIVE, but are compatible. */
    AST_LOCK_KEY_CHECK,
    AST_LOCK_NO_KEY_EXCLUSIVE,
    AST_LOCK_LAST = AST_LOCK_NO_KEY_EXCLUSIVE
};

/* VACUUM, ANALYZE, CLUSTER without a table, LOCK TABLE, SET CONSTRAINTS. */
struct ast_tables {
    const char *command;
    bool analyze;
    enum ast_table_lock mode;
    bool nowait, deferred;
    struct ast_relation *items; /* none: all */
    size_t count;
};

enum ast_feed_action {
    AST_FEED_READ,
    AST_FEED_COPY,
    AST_FEED_CREATE,
    AST_FEED_ACKNOWLEDGE,
    AST_FEED_DROP,
    AST_HOLD_DROP,
    AST_HOLD_SHOW
};

enum ast_feed_option {
    AST_FEED_CURSOR,
    AST_FEED_INITIAL_SCAN,
    AST_FEED_UNTIL,
    AST_FEED_MAX_ROWS,
    AST_FEED_WAIT,
    AST_FEED_TTL,
    AST_FEED_OPTIONS
};

/* Change feeds and GC holds. */
struct ast_feed {
    enum ast_feed_action action;
    const char *name; /* NULL: not written */
    bool if_exists;   /* CREATE: IF NOT EXISTS */
    struct ast_relation *tables;
    size_t table_count;
    struct ast_expr *options[AST_FEED_OPTIONS]; /* NULL: not written */
};

struct ast_explain {
    bool analyze, verbose, json; /* the last: FORMAT JSON */
    bool costs, timing, summary; /* true unless they are turned off */
    const struct ast_statement *statement;
};

/* In no particular order. Each has a row in sql_statement_table.c (14-sql). */
enum ast_statement_kind {
    AST_SELECT,
    AST_INSERT,
    AST_UPDATE,
    AST_DELETE,
    AST_CREATE_INDEX,
    AST_CREATE_TABLE,
    AST_CREATE_AS,
    AST_CREATE_SCHEMA,
    AST_TRUNCATE,
    AST_REFRESH,
    AST_CREATE_TYPE,
    AST_ALTER_TYPE,
    AST_CREATE_DOMAIN, /* create_table, with the single column "value" */
    AST_EXTENSION,
    AST_COMMENT,
    AST_SET_OWNER,
    AST_ALTER_TABLE,
    AST_CREATE_SEQUENCE,
    AST_ALTER_SEQUENCE,
    AST_DROP,
    AST_DROP_INDEX,
    AST_REINDEX,
    AST_DATABASE, /* CREATE, ALTER, DROP */
    AST_ROLE,     /* likewise */
    AST_GRANT,    /* and REVOKE */
    AST_BEGIN,
    AST_COMMIT,
    AST_ROLLBACK,
    AST_SAVEPOINT,
    AST_ROLLBACK_TO,
    AST_RELEASE,
    AST_SET_TRANSACTION,
    AST_SET_SESSION_CHARACTERISTICS,
    AST_SET,
    AST_RESET,
    AST_SHOW,
    AST_SHOW_TABLES,  /* Cairn's own: what our prompt's \dt asks for */
    AST_SHOW_JOBS,    /* Cairn's own: changes of tables that take long */
    AST_CANCEL_JOB,   /* Cairn's own */
    AST_SHOW_COLUMNS, /* Cairn's own: SHOW COLUMNS FROM t, for \d t */
    AST_SET_CONSTRAINTS,
    AST_DISCARD,
    AST_UNLISTEN,
    AST_EXPLAIN,
    AST_COPY,
    AST_FEED,
    AST_PREPARE,
    AST_EXECUTE,
    AST_DEALLOCATE,
    AST_DECLARE,
    AST_FETCH,
    AST_MOVE,
    AST_CLOSE,
    AST_LOCK_TABLE,
    AST_TABLES, /* VACUUM, ANALYZE, CLUSTER without a table */
    AST_PLUGIN  /* of a later chapter (struct sql_grammar), which supplies its row */
};

struct ast_statement {
    enum ast_statement_kind kind;
    struct slice text;      /* its source, without the semicolon; borrows from the parser's input */
    uint32_t param_count;   /* the highest $n in it */
    bool ignores_duplicate; /* it is the body of a DO that catches 42710 */
    const struct ast_with *with;  /* of INSERT, UPDATE, DELETE; NULL: none */
    const struct ast_expr *as_of; /* AS OF SYSTEM TIME; NULL: none */
    bool as_of_has_parameters;
    union {
        struct ast_select *select;
        struct ast_insert *insert;
        struct ast_update *update;
        struct ast_delete *delete_;
        struct ast_create_table *create_table;
        struct ast_create_as *create_as;
        struct ast_create_schema *create_schema;
        struct ast_truncate *truncate;
        struct ast_refresh *refresh;
        struct ast_enum *enumeration;
        struct ast_extension *extension;
        struct ast_annotation *annotation;
        struct ast_alter_table *alter_table;
        struct ast_sequence *sequence; /* CREATE, ALTER */
        struct ast_drop *drop;
        struct ast_create_index *create_index;
        struct ast_drop_index *drop_index;
        struct ast_reindex *reindex;
        struct ast_global *global; /* sql_ast_access.h */
        struct ast_grant *grant;
        struct ast_transaction *transaction;
        struct ast_variable *variable;
        struct ast_relation *relation; /* SHOW COLUMNS */
        struct ast_explain *explain;
        struct ast_copy *copy;
        struct ast_feed *feed;
        struct ast_named *named;
        struct ast_tables *tables;
        struct {
            const struct sql_statement_kind *row;
            const void *tree;
        } plugin;
        uint64_t job_id;
        bool discard_all; /* else PLANS, SEQUENCES or TEMP, of which there is nothing to discard */
    };
};

/* The statements of one query string, in order; empty ones between semicolons are left out. */
struct ast_script {
    struct ast_statement **statements;
    size_t count;
    const char **notices; /* for the client: names that were cut */
    size_t notice_count;
    struct ast_names databases; /* the first parts of three-part names, for the caller to check */
    bool has_unicode_string;    /* U&'...' */
};

#endif
