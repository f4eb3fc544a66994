/* sql_prepared.h - a statement with its binding and plan, and a request to execute it.
 *
 * The session layer binds it (sql_prepare.h). */
#ifndef CAIRN_SQL_PREPARED_H
#define CAIRN_SQL_PREPARED_H

#include "sql_binder.h"
#include "sql_context.h"
#include "sql_planner.h"

/* What a binding started from. A custom plan is bound from the same, so that it means the same. */
struct sql_binding_inputs {
    const uint32_t *type_oids;
    uint32_t type_count;
    const struct sql_clock *clock; /* if a literal depends on it, such as 'today'; or NULL */
};

/* Which plans a statement with parameters has run with (sql_custom_plan.h). */
struct sql_plan_choices {
    uint64_t generic, custom;
    uint64_t fruitless; /* the last so many custom plans were like the generic one */
};

struct sql_prepared {
    unsigned references; /* the session's list, portals and runs */
    struct budget memory;
    struct arena syntax; /* name, text, tree and what is declared; outlives bindings */
    const char *name;
    const struct ast_statement *statement; /* NULL: the text holds none */
    const uint32_t *type_oids;             /* as declared, or first inferred */
    uint32_t type_count;
    uint64_t query_id; /* sql_normalize_hash; 0 before the first execution */
    bool simple;       /* of a simple query: it can have no parameters */
    bool for_cursor;   /* of a DECLARE whose rows are computed as they are fetched */

    /* For pg_prepared_statements and pg_cursors. */
    struct slice source; /* as the client sent it */
    int64_t created_us;
    bool from_sql; /* by PREPARE or DECLARE, and not by the protocol */

    /* The result columns as first described to the client; NULL before the first binding. */
    struct sql_result_column *told;
    size_t told_count;

    struct sql_plan_choices choices;

    /* The binding, made again when the catalog has changed. */
    struct arena arena;
    struct sql_catalog_pins pins;
    /* Whether other transactions may reuse the binding. They may not if it saw a schema change of
     * this transaction, or if the statement is SQL_REBINDS. */
    bool bound_for_all;
    uint64_t settings_hash;            /* of those settings on which the binding depends */
    unsigned changed_settings;         /* sql_changed_settings then; see sql_build.reads_settings */
    uint32_t role;                     /* the current one then; see sql_build.needs_usage */
    uint64_t globals_version;          /* likewise */
    struct sql_expansions *expansions; /* as in struct sql_build */
    struct sql_variables *variables;   /* likewise */
    struct sql_binding_inputs inputs;
    const struct sql_datum *values; /* of a custom plan, which serves one execution; or NULL */
    struct sql_build build;
    struct bound_statement *bound; /* of CREATE INDEX */
    struct sql_plan *plan;         /* of what is planned */
    struct sql_result_column *columns;
    size_t column_count;
    bool forwards_rows;          /* it is an EXECUTE or FETCH of a statement that returns rows */
    bool describes_anew;         /* the running execution will replace `told` for the client */
    struct sql_prepared *origin; /* whose syntax and memory it shares; or NULL */
};

/* Creates a prepared statement with one reference and no `statement` yet. `memory` is the parent of
 * its budget, and must outlive the last reference. */
struct sql_prepared *sql_prepared_new(const struct sql_context *context, struct budget *memory,
                                      const char *name);
void sql_prepared_release(struct sql_prepared *prepared);
/* Creates an unbound statement with one reference, which shares the syntax of `prepared`. */
struct sql_prepared *sql_prepared_fork(struct sql_prepared *prepared);
/* Moves the binding to a new statement that shares the syntax. `prepared` must be bound again. */
struct sql_prepared *sql_prepared_detach(struct sql_prepared *prepared);

struct sql_execution_request {
    struct sql_prepared *prepared;
    const struct sql_datum *values;
    struct budget *memory;         /* of the execution */
    bool describe;                 /* tell the sink the columns */
    bool last;                     /* outside a block: commit when it is done */
    bool only_starts;              /* a query takes its snapshot, and is suspended */
    struct sql_portal *portal;     /* NULL: all rows at once */
    uint64_t max_rows;             /* 0: all */
    struct sql_profile *profile;   /* for EXPLAIN ANALYZE; or NULL */
    const txn_savepoint_id *since; /* it sees no later writes of its transaction; may be NULL */
};

#endif
