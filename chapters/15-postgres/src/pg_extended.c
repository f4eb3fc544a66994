/* pg_extended.c - the extended query protocol (PostgreSQL's manual, 55.2.3): Parse, Bind, Describe,
 * Execute, Close. What statements mean is the session's; when errors are reported is
 * pg_connection.c's. */
#include "co.h"
#include "mem.h"
#include "pg_connection.h"
#include "sql_enum.h"
#include "sql_expect.h"

/* The message holds the NUL of every string it carries. */
static const char *text(struct slice cstring) { return (const char *)cstring.data; }

static bool malformed(struct sql_error *error) {
    (void)sql_error_set(error, SQLSTATE_PROTOCOL_VIOLATION, "invalid message format");
    return false;
}

/* ---- the formats of portals ----------------------------------------------------------------- */

static struct pg_portal_formats **find_formats(struct pg_connection *connection,
                                               const char *portal) {
    struct pg_portal_formats **at = &connection->portal_formats;
    while (*at && strcmp((*at)->portal, portal) != 0)
        at = &(*at)->next;
    return at;
}

static size_t formats_bytes(const struct pg_portal_formats *formats) {
    return sizeof *formats + strlen(formats->portal) + formats->codes.len;
}

static void drop_formats(struct pg_connection *connection, struct pg_portal_formats **at) {
    struct pg_portal_formats *formats = *at;
    if (!formats) return;
    *at = formats->next;
    budget_release(sql_session_memory(connection->session), formats_bytes(formats));
    buf_deinit(&formats->codes);
    mem_free(formats->portal);
    mem_free(formats);
}

void pg_forget_formats(struct pg_connection *connection) {
    while (connection->portal_formats)
        drop_formats(connection, &connection->portal_formats);
}

static void remember_formats(struct pg_connection *connection, const struct pg_bind *bind) {
    drop_formats(connection, find_formats(connection, text(bind->portal)));
    if (bind->result_format_count == 0) return;
    struct pg_portal_formats *formats = MEM_NEW(struct pg_portal_formats);
    formats->portal = mem_strdup(text(bind->portal));
    formats->count = bind->result_format_count;
    buf_append_slice(&formats->codes, bind->result_formats);
    budget_charge(sql_session_memory(connection->session), formats_bytes(formats));
    formats->next = connection->portal_formats;
    connection->portal_formats = formats;
}

/* ---- Parse ---------------------------------------------------------------------------------- */

static bool on_parse(struct pg_connection *connection, struct slice body, struct sql_error *error) {
    struct pg_parse parse;
    if (!pg_parse_decode(body, &parse)) return malformed(error);
    uint32_t *types = mem_alloc((size_t)parse.type_count * sizeof *types);
    for (uint16_t i = 0; i < parse.type_count; i++)
        types[i] = pg_type_at(&parse, i);
    struct sql_prepared *prepared;
    enum status status =
        sql_session_prepare(connection->session, text(parse.statement), parse.query, types,
                            parse.type_count, &prepared, error);
    mem_free(types);
    if (status != STATUS_OK) return false;
    pg_put_parse_complete(&connection->out);
    return true;
}

/* ---- Bind ----------------------------------------------------------------------------------- */

static struct sql_prepared *find_prepared(struct pg_connection *connection, const char *name,
                                          struct sql_error *error) {
    struct sql_prepared *prepared = sql_session_prepared(connection->session, name);
    if (!prepared && name[0])
        (void)sql_error_set(error, SQLSTATE_INVALID_STATEMENT_NAME,
                            "prepared statement \"%s\" does not exist", name);
    else if (!prepared)
        (void)sql_error_set(error, SQLSTATE_INVALID_STATEMENT_NAME,
                            "unnamed prepared statement does not exist");
    if (!prepared && name[0]) (void)sql_error_routine(error, "FetchPreparedStatement");
    return prepared;
}

/* The counts that a Bind brings must agree with each other and with the statement. */
static bool check_counts(const struct pg_bind *bind, const struct sql_prepared *prepared,
                         struct sql_error *error) {
    size_t parameters = sql_prepared_parameter_count(prepared);
    if (bind->format_count > 1 && bind->format_count != bind->value_count)
        (void)sql_error_set(error, SQLSTATE_PROTOCOL_VIOLATION,
                            "bind message has %u parameter formats but %u parameters",
                            bind->format_count, bind->value_count);
    else if (bind->value_count != parameters)
        (void)sql_error_set(
            error, SQLSTATE_PROTOCOL_VIOLATION,
            "bind message supplies %u parameters, but prepared statement \"%s\" requires %zu",
            bind->value_count, text(bind->statement), parameters);
    else
        return true;
    return false;
}

/* The result formats must suit the portal's columns, which may differ from its statement's. */
static bool check_columns(const struct pg_bind *bind, const struct sql_portal *portal,
                          struct sql_error *error) {
    size_t count;
    const struct sql_result_column *columns =
        sql_prepared_columns(sql_portal_prepared(portal), &count);
    if (bind->result_format_count > 1 && count > 0 && bind->result_format_count != count) {
        (void)sql_error_set(error, SQLSTATE_PROTOCOL_VIOLATION,
                            "bind message has %u result formats but query has %zu columns",
                            bind->result_format_count, count);
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        if (!columns[i].is_record ||
            pg_format_at(bind->result_formats, bind->result_format_count, (uint16_t)i) == PG_TEXT)
            continue;
        (void)sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                            "a row in binary format is not supported");
        return false;
    }
    return true;
}

static bool check_formats(struct slice formats, uint16_t count, struct sql_error *error) {
    for (uint16_t i = 0; i < count; i++) {
        uint16_t format = pg_format_at(slice_from(formats, (size_t)i * 2), 1, 0);
        if (format == PG_TEXT || format == PG_BINARY) continue;
        (void)sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "unsupported format code: %u",
                            format);
        return false;
    }
    return true;
}

static enum status read_values(const struct pg_bind *bind, const struct sql_prepared *prepared,
                               const struct sql_session *session, struct arena *arena,
                               struct sql_datum *values, struct sql_error *error) {
    const struct sql_clock *clock = sql_session_clock(session);
    struct slice rest = bind->values;
    struct slice bytes;
    bool is_null;
    for (uint16_t i = 0; pg_value_next(&rest, &is_null, &bytes); i++) {
        struct sql_typed type = sql_prepared_parameter(prepared, i);
        uint16_t format = pg_format_at(bind->formats, bind->format_count, i);
        /* Labels and names need the catalog, so they stay text until the portal runs. */
        if (!is_null) type = sql_enum_input_type(type);
        if (!is_null && format == PG_TEXT && sql_type_has_names(type.type)) type.type = SQL_TEXT;
        if (!is_null)
            TRY(sql_convert_input(sql_session_converter(session), arena,
                                  format == PG_BINARY ? type.type : SQL_TEXT, &bytes, error));
        if (is_null)
            values[i] = sql_datum_null(type.type);
        else if (format == PG_BINARY)
            TRY(sql_datum_recv(arena, type, bytes, &values[i], error));
        else
            TRY(sql_datum_parse(arena, clock, type, bytes, &values[i], error));
        TRY(sql_arena_check(arena, error));
    }
    return STATUS_OK;
}

/* The pace of a Bind, which only its memory ends. */
static enum status let_others_run(void *arg) {
    (void)arg;
    enum status status = co_yield();
    return status == STATUS_CANCELLED ? STATUS_OK : status;
}

static bool on_bind(struct pg_connection *connection, struct slice body, struct sql_error *error) {
    struct pg_bind bind;
    if (!pg_bind_decode(body, &bind)) return malformed(error);
    struct sql_prepared *prepared = find_prepared(connection, text(bind.statement), error);
    if (!prepared || !check_counts(&bind, prepared, error) ||
        !check_formats(bind.formats, bind.format_count, error) ||
        !check_formats(bind.result_formats, bind.result_format_count, error))
        return false;
    struct arena arena;
    struct budget memory; /* an array or a document takes many times the bytes of its text */
    struct pace pace = {.ask = let_others_run};
    budget_init(&memory, "statement", 0, sql_session_memory(connection->session));
    memory.pace = &pace;
    arena_init_from(&arena, &memory);
    struct sql_datum *values = ARENA_ARRAY(&arena, struct sql_datum, (size_t)bind.value_count + 1);
    struct sql_portal *portal = NULL;
    struct expect_scope expectations;
    expect_scope_enter(&expectations, &pace, NULL);
    enum status status = read_values(&bind, prepared, connection->session, &arena, values, error);
    status = sql_expect_leave(&expectations, status, error);
    if (expectations.failure != NULL)
        log_error(pg_server_log(connection->server), "sql", "a statement failed: %s",
                  error->message);
    if (status == STATUS_OK)
        status = sql_session_bind(connection->session, text(bind.portal), prepared, values, &portal,
                                  error);
    arena_deinit(&arena);
    budget_deinit(&memory);
    if (status != STATUS_OK || !check_columns(&bind, portal, error)) return false;
    remember_formats(connection, &bind);
    connection->bound = portal;
    connection->holds_bind_complete = true;
    connection->bind_complete_at = connection->out.len;
    pg_put_bind_complete(&connection->out);
    return true;
}

/* ---- Describe, Execute, Close --------------------------------------------------------------- */

static struct sql_portal *find_portal(struct pg_connection *connection, const char *name,
                                      struct sql_error *error) {
    struct sql_portal *portal = sql_session_portal(connection->session, name);
    if (!portal)
        (void)sql_error_set(error, SQLSTATE_INVALID_CURSOR_NAME, "portal \"%s\" does not exist",
                            name);
    return portal;
}

static void describe_parameters(struct pg_connection *connection,
                                const struct sql_prepared *prepared) {
    size_t count = sql_prepared_parameter_count(prepared);
    uint32_t *oids = mem_alloc(count * sizeof *oids);
    for (size_t i = 0; i < count; i++)
        oids[i] = sql_type_oid(sql_prepared_parameter(prepared, i).type);
    pg_put_parameter_description(&connection->out, oids, (uint16_t)count);
    mem_free(oids);
}

static bool on_describe(struct pg_connection *connection, struct slice body,
                        struct sql_error *error) {
    struct pg_target target;
    if (!pg_target_decode(body, &target)) return malformed(error);
    const struct sql_prepared *prepared;
    const struct pg_portal_formats *formats = NULL;
    if (target.kind == 'S') {
        prepared = find_prepared(connection, text(target.name), error);
        if (!prepared) return false;
        describe_parameters(connection, prepared);
    } else {
        struct sql_portal *portal = find_portal(connection, text(target.name), error);
        if (!portal) return false;
        prepared = sql_portal_prepared(portal);
        formats = *find_formats(connection, text(target.name));
        bool fits_any_columns = !formats || formats->count == 1;
        if (target.name.len == 0 && fits_any_columns && pg_execute_is_next(connection) &&
            sql_portal_defer_description(portal))
            return true;
    }
    size_t count;
    const struct sql_result_column *columns = sql_prepared_columns(prepared, &count);
    if (sql_prepared_returns_rows(prepared))
        pg_describe_columns(connection, columns, count, formats);
    else
        pg_put_no_data(&connection->out);
    return true;
}

/* PostgreSQL finds at Bind that a statement no longer fits the schema, and Cairn when it runs it.
 * Some drivers prepare it again only if the error comes in place of BindComplete. */
static void blame_bind(struct pg_connection *connection, const struct sql_error *error) {
    bool is_stale = error->routine && error->context[0] == '\0' &&
                    strcmp(error->sqlstate, SQLSTATE_INVALID_STATEMENT_NAME) != 0;
    if (is_stale && connection->holds_bind_complete)
        connection->out.len = connection->bind_complete_at;
}

static bool on_execute(struct pg_connection *connection, struct slice body,
                       struct sql_error *error) {
    struct pg_execute execute;
    if (!pg_execute_decode(body, &execute)) return malformed(error);
    struct sql_portal *portal = find_portal(connection, text(execute.portal), error);
    if (!portal) return false;
    uint64_t max_rows = execute.max_rows > 0 ? (uint64_t)execute.max_rows : 0;
    bool suspended = false;
    char tag[SQL_TAG_MAX] = "";
    connection->formats = *find_formats(connection, text(execute.portal));
    bool last = pg_sync_is_next(connection);
    enum status status = sql_portal_execute(portal, max_rows, last, &suspended, tag, error);
    connection->formats = NULL;
    if (status != STATUS_OK) blame_bind(connection, error);
    connection->holds_bind_complete = false;
    if (status != STATUS_OK) return false;
    if (suspended)
        pg_put_portal_suspended(&connection->out);
    else
        (void)pg_sink.tag(connection, tag);
    return true;
}

static bool on_close(struct pg_connection *connection, struct slice body, struct sql_error *error) {
    struct pg_target target;
    if (!pg_target_decode(body, &target)) return malformed(error);
    if (target.kind == 'S') {
        sql_session_close_prepared(connection->session, text(target.name));
    } else {
        sql_session_close_portal(connection->session, text(target.name));
        drop_formats(connection, find_formats(connection, text(target.name)));
    }
    pg_put_close_complete(&connection->out);
    return true;
}

/* Most portals are executed at once, in a step that can be retried after a conflict. */
void pg_start_bound_portal(struct pg_connection *connection, const struct pg_message *next) {
    struct sql_portal *portal = connection->bound;
    struct pg_execute execute;
    if (!portal || (next->type == PG_DESCRIBE && !connection->skip_to_sync)) return;
    connection->bound = NULL;
    connection->holds_bind_complete &= !connection->skip_to_sync;
    if (connection->skip_to_sync || next->type == PG_TERMINATE) return;
    if (next->type == PG_EXECUTE && pg_execute_decode(next->body, &execute) &&
        sql_session_portal(connection->session, text(execute.portal)) == portal)
        return;
    struct sql_error error;
    sql_error_clear(&error);
    enum status status = sql_portal_start(portal, &error);
    if (status != STATUS_OK) blame_bind(connection, &error);
    connection->holds_bind_complete = false;
    if (status == STATUS_OK) return;
    pg_put_error(&connection->out, "ERROR", &error);
    connection->skip_to_sync = true;
}

bool pg_extended_message(struct pg_connection *connection, const struct pg_message *message,
                         struct sql_error *error) {
    switch (message->type) {
    case PG_PARSE:
        return on_parse(connection, message->body, error);
    case PG_BIND:
        return on_bind(connection, message->body, error);
    case PG_DESCRIBE:
        return on_describe(connection, message->body, error);
    case PG_EXECUTE:
        return on_execute(connection, message->body, error);
    case PG_CLOSE:
        return on_close(connection, message->body, error);
    default:
        return malformed(error);
    }
}
