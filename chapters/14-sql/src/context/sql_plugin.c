/* sql_plugin.c - calls the node's plug-ins, in the order of their list. */
#include "sql_plugin.h"

#include <assert.h>

#include "sql_context.h"

/* NULL after the last. */
static const struct sql_plugin *plugin_at(const struct sql_server *server, size_t i) {
    return i < SQL_PLUGINS_MAX ? server->options.plugins[i] : NULL;
}

static size_t index_of(const struct sql_server *server, const struct sql_plugin *plugin) {
    size_t i = 0;
    while (i < SQL_PLUGINS_MAX && server->options.plugins[i] != plugin)
        i++;
    return i;
}

void *sql_plugin_node_state(const struct sql_server *server, const struct sql_plugin *plugin) {
    size_t i = index_of(server, plugin);
    return i < SQL_PLUGINS_MAX ? server->plugin_states[i] : NULL;
}

void **sql_plugin_session_state(struct sql_context *context, const struct sql_plugin *plugin) {
    size_t i = index_of(context->server, plugin);
    assert(i < SQL_PLUGINS_MAX);
    return &context->plugin_states[i];
}

void sql_plugins_start(struct sql_server *server) {
    const struct sql_plugin *plugin;
    for (size_t i = 0; (plugin = plugin_at(server, i)); i++)
        if (plugin->start) server->plugin_states[i] = plugin->start(server);
}

void sql_plugins_stop(struct sql_server *server) {
    const struct sql_plugin *plugin;
    for (size_t i = 0; (plugin = plugin_at(server, i)); i++) {
        if (plugin->stop) plugin->stop(server->plugin_states[i]);
        server->plugin_states[i] = NULL;
    }
}

void sql_plugins_end_session(struct sql_context *context) {
    const struct sql_plugin *plugin;
    for (size_t i = 0; (plugin = plugin_at(context->server, i)); i++)
        if (plugin->end_session) plugin->end_session(context);
}

enum status sql_plugins_discard(struct sql_context *context, struct sql_error *error) {
    const struct sql_plugin *plugin;
    for (size_t i = 0; (plugin = plugin_at(context->server, i)); i++)
        if (plugin->discard) TRY(plugin->discard(context, error));
    return STATUS_OK;
}

bool sql_plugins_deliver(struct sql_context *context) {
    const struct sql_plugin *plugin;
    for (size_t i = 0; (plugin = plugin_at(context->server, i)); i++)
        if (plugin->deliver && plugin->deliver(context)) return true;
    return false;
}

struct sql_plugin_marks sql_plugins_mark(struct sql_context *context) {
    struct sql_plugin_marks marks = {0};
    const struct sql_plugin *plugin;
    for (size_t i = 0; (plugin = plugin_at(context->server, i)); i++)
        if (plugin->mark) marks.of[i] = plugin->mark(context);
    return marks;
}

void sql_plugins_roll_back(struct sql_context *context, const struct sql_plugin_marks *marks) {
    const struct sql_plugin *plugin;
    for (size_t i = 0; (plugin = plugin_at(context->server, i)); i++)
        if (plugin->roll_back) plugin->roll_back(context, marks->of[i]);
}

enum status sql_plugins_before_commit(struct sql_context *context, struct sql_error *error) {
    const struct sql_plugin *plugin;
    for (size_t i = 0; (plugin = plugin_at(context->server, i)); i++)
        if (plugin->before_commit) TRY(plugin->before_commit(context, error));
    return STATUS_OK;
}

void sql_plugins_end_transaction(struct sql_context *context, bool succeeded) {
    const struct sql_plugin *plugin;
    hlc_timestamp committed = succeeded ? txn_commit_timestamp(context->txn) : 0;
    for (size_t i = 0; (plugin = plugin_at(context->server, i)); i++)
        if (plugin->end_transaction) plugin->end_transaction(context, succeeded, committed);
}

void sql_plugins_repeat_statement(struct sql_context *context) {
    const struct sql_plugin *plugin;
    for (size_t i = 0; (plugin = plugin_at(context->server, i)); i++)
        if (plugin->repeat_statement) plugin->repeat_statement(context);
}

void sql_plugins_end_statement(struct sql_context *context) {
    const struct sql_plugin *plugin;
    for (size_t i = 0; (plugin = plugin_at(context->server, i)); i++)
        if (plugin->end_statement) plugin->end_statement(context);
}

const struct sql_trigger_ops *sql_plugins_triggers(const struct sql_server *server) {
    const struct sql_plugin *plugin;
    for (size_t i = 0; (plugin = plugin_at(server, i)); i++)
        if (plugin->triggers) return plugin->triggers;
    return NULL;
}

const struct sql_overload_ops *sql_plugins_overloads(const struct sql_server *server) {
    const struct sql_plugin *plugin;
    for (size_t i = 0; (plugin = plugin_at(server, i)); i++)
        if (plugin->overloads) return plugin->overloads;
    return NULL;
}

enum status sql_plugins_inverted(const struct sql_server *server,
                                 const struct sql_inverted_ops **out, struct sql_error *error) {
    const struct sql_plugin *plugin;
    for (size_t i = 0; (plugin = plugin_at(server, i)); i++) {
        *out = plugin->inverted;
        if (*out) return STATUS_OK;
    }
    (void)sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "access method \"gin\" is not supported");
    return STATUS_UNSUPPORTED;
}

void sql_plugins_list_rows(const struct sql_server *server, struct system_rows *rows) {
    const struct sql_plugin *plugin;
    for (size_t i = 0; (plugin = plugin_at(server, i)); i++)
        if (plugin->list_rows) plugin->list_rows(rows);
}

enum status sql_plugins_answer(struct sql_context *context, enum sql_question question,
                               const struct sql_datum *args, uint32_t arg_count,
                               struct arena *arena, struct sql_datum *out,
                               struct sql_error *error) {
    const struct sql_plugin *plugin;
    enum status status = STATUS_NOT_FOUND;
    for (size_t i = 0; status == STATUS_NOT_FOUND && (plugin = plugin_at(context->server, i)); i++)
        if (plugin->answer)
            status = plugin->answer(context, question, args, arg_count, arena, out, error);
    return status;
}

bool sql_plugins_parse(const void *server, struct parser *parser, struct ast_statement *statement) {
    const struct sql_plugin *plugin;
    for (size_t i = 0; (plugin = plugin_at(server, i)); i++)
        if (plugin->parse && plugin->parse(parser, statement)) return true;
    return false;
}
