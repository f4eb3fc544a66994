/* sql_system_session.c - pg_prepared_statements and pg_cursors, which describe the session that
 * reads them. */
#include "sql_portal.h"
#include "sql_prepare.h"
#include "sql_system_internal.h"

/* As an array of names, because an array of regtype would be shown as numbers. */
static void print_parameter_types(struct sql_system *system, const struct sql_prepared *prepared,
                                  struct buf *out) {
    buf_append_byte(out, '{');
    for (uint32_t i = 0; i < prepared->type_count; i++) {
        const char *name = system_type_name(system, prepared->type_oids[i]);
        buf_append_string(out, i > 0 ? ",\"" : "\"");
        for (const char *at = name ? name : "-"; *at != '\0'; at++)
            buf_printf(out, "%s%c", *at == '"' || *at == '\\' ? "\\" : "", *at);
        buf_append_byte(out, '"');
    }
    buf_append_byte(out, '}');
}

static void list_prepared(struct system_rows *rows) {
    const struct sql_session *session = sql_session_of(rows->system->context);
    for (unsigned i = 0; i < session->prepared_count; i++) {
        const struct sql_prepared *prepared = session->prepared[i].prepared;
        if (prepared->name[0] == '\0') continue;
        struct buf types = BUF_INIT;
        print_parameter_types(rows->system, prepared, &types);
        ROW(rows, text(prepared->name), sql_datum_text(SQL_TEXT, prepared->source),
            number(prepared->created_us), sql_datum_text(SQL_TEXT, buf_slice(&types)),
            truth(prepared->from_sql));
        buf_deinit(&types);
    }
}

static void list_cursors(struct system_rows *rows) {
    const struct sql_session *session = sql_session_of(rows->system->context);
    for (const struct sql_portal *portal = session->portals; portal; portal = portal->next) {
        if (portal->name[0] == '\0') continue;
        ROW(rows, text(portal->name), sql_datum_text(SQL_TEXT, portal->prepared->source),
            truth(portal->hold), truth(portal->keeps_all), number(portal->prepared->created_us));
    }
}

static const struct system_table tables[] = {
    {12095, "pg_prepared_statements",
     "name text, statement, prepare_time timestamptz, parameter_types _text, from_sql bool, "
     "generic_plans int8=NULL, custom_plans=NULL",
     list_prepared},
    {12077, "pg_cursors",
     "name text, statement, is_holdable bool, is_binary=f, is_scrollable, creation_time "
     "timestamptz",
     list_cursors},
};

const struct system_schema system_session = {"pg_catalog", tables, ARRAY_LEN(tables)};
