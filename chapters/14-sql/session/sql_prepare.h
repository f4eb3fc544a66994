/* sql_prepare.h - prepared statements: a text's tree, and its binding to the catalog. */
#ifndef CAIRN_SQL_PREPARE_H
#define CAIRN_SQL_PREPARE_H

#include "sql_binder.h"
#include "sql_planner.h"
#include "sql_session_internal.h"

struct sql_prepared {
    unsigned references; /* the session's list, and portals */
    struct budget memory;
    struct arena syntax; /* name, text, tree and what is declared; outlives bindings */
    const char *name;
    const struct ast_statement *statement; /* NULL: the text holds none */
    const uint32_t *type_oids;             /* as declared, or first inferred */
    uint32_t type_count;
    bool simple;          /* of a simple query: it can have no parameters */
    bool sees_write_only; /* as of sql_build */

    /* The columns that the client was told at first: NULL before the first binding. */
    struct sql_result_column *told;
    size_t told_count;

    /* The binding, made again when the catalog has changed. */
    struct arena arena;
    struct sql_catalog_pins pins;
    bool
        bound_for_all; /* also for other transactions: not to a catalog that this one has changed */
    unsigned path_version;
    struct sql_expansions *expansions; /* as of sql_build */
    struct sql_build build;
    struct bound_statement *bound; /* of CREATE INDEX */
    struct sql_plan *plan;         /* of what is planned */
    struct sql_result_column *columns;
    size_t column_count;
    bool describes_anew; /* the running execution will replace `told` for the client */
};

/* In a session's list, which is in no order. */
struct sql_prepared_entry {
    uint64_t name_hash;
    struct sql_prepared *prepared;
};

/* sql_parse for a text of the client's, who is told of names that are too long. */
enum status sql_session_parse(struct sql_session *session, struct arena *arena, struct slice text,
                              struct ast_script *out, struct sql_error *error) MUST_CHECK;
/* Without a statement yet. `memory`: where its budget lies below; it outlives the last
 * reference. */
struct sql_prepared *sql_prepared_new(const struct sql_session *session, struct budget *memory,
                                      const char *name);
void sql_prepared_release(struct sql_prepared *prepared);
/* 42P05 if the session has one of that name, 54000 if it has too many. "": always free. */
enum status sql_prepared_check_name(struct sql_session *session, const char *name,
                                    struct sql_error *error) MUST_CHECK;
/* To the session's list, which takes over the reference. */
void sql_prepared_add(struct sql_session *session, struct sql_prepared *prepared);
/* Empties that list. A portal keeps its statement. */
void sql_prepared_close_all(struct sql_session *session);
/* Binds and plans for the session's transaction, unless that has been done for this catalog. 0A000
 * when a client was told other columns before. */
enum status sql_prepared_bind(struct sql_session *session, struct sql_prepared *prepared,
                              struct sql_error *error) MUST_CHECK;

#endif
