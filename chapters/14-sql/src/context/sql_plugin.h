/* sql_plugin.h - how a later chapter adds statements, and follows sessions and transactions.
 *
 * A node lists its plug-ins in sql_server_options. Every member of a plug-in is optional. Unless a
 * comment says otherwise, they are called on the session's coroutine and must not suspend.
 * sql_plugin_api.h is the other direction: what a plug-in may call. */
#ifndef CAIRN_SQL_PLUGIN_H
#define CAIRN_SQL_PLUGIN_H

#include "hlc.h"
#include "sql_error.h"
#include "sql_object.h"

struct ast_statement;
struct parser;
struct sql_context;
struct sql_server;
struct system_rows;

enum { SQL_PLUGINS_MAX = 4 };

struct sql_plugin {
    /* Tried before the built-in grammar, as struct sql_grammar describes (sql_parser.h). */
    bool (*parse)(struct parser *parser, struct ast_statement *statement);

    /* On the loop. `start` returns the plug-in's state on this node (sql_plugin_node_state). */
    void *(*start)(struct sql_server *server);
    void (*stop)(void *state);
    /* The session's transaction is over already. Frees its sql_plugin_session_state. */
    void (*end_session)(struct sql_context *context);
    /* DISCARD ALL. */
    enum status (*discard)(struct sql_context *context, struct sql_error *error);
    /* Between transactions, as sql_session_deliver describes. May suspend. */
    bool (*deliver)(struct sql_context *context);

    /* `mark` is called when a savepoint, an exception block or a statement begins. `roll_back`
     * undoes what the transaction has done since that mark; mark 0 is the start of the
     * transaction. */
    uint64_t (*mark)(struct sql_context *context);
    void (*roll_back)(struct sql_context *context, uint64_t mark);
    /* May suspend and write through context->txn. A failure fails the commit. */
    enum status (*before_commit)(struct sql_context *context, struct sql_error *error);
    /* Called when a transaction ends, and before one is retried. `committed` is 0 unless the
     * transaction committed writes. */
    void (*end_transaction)(struct sql_context *context, bool succeeded, hlc_timestamp committed);

    /* Called before the client's statement is retried, and when it has succeeded or failed. */
    void (*repeat_statement)(struct sql_context *context);
    void (*end_statement)(struct sql_context *context);

    const struct sql_trigger_ops *triggers;   /* sql_triggers.h */
    const struct sql_inverted_ops *inverted;  /* sql_inverted.h */
    const struct sql_overload_ops *overloads; /* sql_overload.h */

    /* Both may suspend. `list_rows` adds rows to a system table that can have rows
     * (sql_system_rows.h). `answer` is tried before sql_system_answer, and returns NOT_FOUND for a
     * question that the plug-in does not handle. */
    void (*list_rows)(struct system_rows *rows);
    enum status (*answer)(struct sql_context *context, enum sql_question question,
                          const struct sql_datum *args, uint32_t arg_count, struct arena *arena,
                          struct sql_datum *out, struct sql_error *error);
};

struct sql_plugin_marks {
    uint64_t of[SQL_PLUGINS_MAX];
};

/* NULL if the node runs without this plug-in. */
void *sql_plugin_node_state(const struct sql_server *server, const struct sql_plugin *plugin);
/* A pointer for the plug-in's own use, NULL at first. The node must have the plug-in. */
void **sql_plugin_session_state(struct sql_context *context, const struct sql_plugin *plugin);

/* For the session layer: each calls that member of all plug-ins. */
void sql_plugins_start(struct sql_server *server);
void sql_plugins_stop(struct sql_server *server);
void sql_plugins_end_session(struct sql_context *context);
enum status sql_plugins_discard(struct sql_context *context, struct sql_error *error) MUST_CHECK;
bool sql_plugins_deliver(struct sql_context *context);
struct sql_plugin_marks sql_plugins_mark(struct sql_context *context);
void sql_plugins_roll_back(struct sql_context *context, const struct sql_plugin_marks *marks);
enum status sql_plugins_before_commit(struct sql_context *context,
                                      struct sql_error *error) MUST_CHECK;
void sql_plugins_end_transaction(struct sql_context *context, bool succeeded);
void sql_plugins_repeat_statement(struct sql_context *context);
void sql_plugins_end_statement(struct sql_context *context);
const struct sql_trigger_ops *sql_plugins_triggers(const struct sql_server *server);
const struct sql_overload_ops *sql_plugins_overloads(const struct sql_server *server);
/* Finds the operations for inverted indexes. Fails with 0A000 if no plug-in provides them. */
enum status sql_plugins_inverted(const struct sql_server *server,
                                 const struct sql_inverted_ops **out,
                                 struct sql_error *error) MUST_CHECK;
void sql_plugins_list_rows(const struct sql_server *server, struct system_rows *rows);
enum status sql_plugins_answer(struct sql_context *context, enum sql_question question,
                               const struct sql_datum *args, uint32_t arg_count,
                               struct arena *arena, struct sql_datum *out,
                               struct sql_error *error) MUST_CHECK;
/* The `parse` of a struct sql_grammar whose `arg` is the server. */
bool sql_plugins_parse(const void *server, struct parser *parser, struct ast_statement *statement);

#endif
