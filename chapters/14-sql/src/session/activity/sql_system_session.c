/* sql_system_session.c - pg_settings, pg_prepared_statements and pg_cursors, which describe the
 * session that reads them. */
#include "sql_portal.h"
#include "sql_prepare.h"
#include "sql_setting_types.h"
#include "sql_settings.h"
#include "sql_system_internal.h"

/* SHOW says "2s" where pg_settings says 2000, in the unit ms. */
static struct sql_datum in_unit(struct arena *arena, const char *value, const char *unit) {
    if (!unit || value[0] == '-' || strcmp(unit, "s") == 0) return text(value);
    uint64_t count = sql_setting_quantity(value) / (strcmp(unit, "ms") == 0 ? NS_PER_MS : 1024);
    return text(arena_printf(arena, "%llu", (unsigned long long)count));
}

static void list_settings(struct system_rows *rows) {
    const struct sql_session *session = sql_session_of(rows->system->context);
    struct arena *arena = &rows->system->arena;
    const char *name;
    for (size_t i = 0; (name = sql_settings_name(i)) != NULL; i++) {
        struct sql_setting_info info = sql_settings_describe(session, i);
        ROW(rows, text(name), in_unit(arena, sql_session_show(session, name), info.unit),
            text(info.unit), text(info.context), text(info.type), text(info.source),
            in_unit(arena, info.initial, info.unit), in_unit(arena, info.reset, info.unit));
    }
}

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
            truth(prepared->from_sql), number((int64_t)prepared->choices.generic),
            number((int64_t)prepared->choices.custom));
        buf_deinit(&types);
    }
}

static void list_portals(struct system_rows *rows, const struct sql_portal *portal) {
    for (; portal; portal = portal->next) {
        if (portal->name[0] == '\0') continue;
        ROW(rows, text(portal->name), sql_datum_text(SQL_TEXT, portal->prepared->source),
            truth(portal->hold), truth(portal->keeps_all), number(portal->prepared->created_us));
    }
}

static void list_cursors(struct system_rows *rows) {
    const struct sql_session *session = sql_session_of(rows->system->context);
    list_portals(rows, session->portals);
    list_portals(rows, session->portal_index.held);
}

static const struct system_table tables[] = {
    {12104, "pg_settings",
     "name text, setting, unit, category=, short_desc=, extra_desc=NULL, context, vartype, source, "
     "min_val=NULL, max_val=NULL, enumvals _text=NULL, boot_val text, reset_val, sourcefile=NULL, "
     "sourceline int4=NULL, pending_restart bool=f",
     list_settings},
    {12095, "pg_prepared_statements",
     "name text, statement, prepare_time timestamptz, parameter_types _text, from_sql bool, "
     "generic_plans int8, custom_plans",
     list_prepared},
    {12077, "pg_cursors",
     "name text, statement, is_holdable bool, is_binary=f, is_scrollable, creation_time "
     "timestamptz",
     list_cursors},
};

const struct system_schema system_session = {"pg_catalog", tables, ARRAY_LEN(tables)};
