/* routine_catalog.c - see routine_catalog.h. A function has the OID of its descriptor, and a
 * trigger that of its table plus its number there. */
#include "routine_catalog.h"

#include "mem.h"
#include "routine_call.h"
#include "routine_statements.h"
#include "sql_acl.h"
#include "sql_domain.h"
#include "sql_path.h"
#include "sql_plugin_api.h"
#include "trigger.h"

enum { OID_PG_TRIGGER = 2620, OID_INTERNAL = 12, OID_SQL = 14, OID_PLPGSQL = 13599 };
enum { TYPE_ROW = 1 << 0, TYPE_BEFORE = 1 << 1 }; /* in tgtype */

/* The events of the SQL standard, in the order in which they are printed. */
static const enum sql_row_event events[] = {SQL_ON_INSERT, SQL_ON_DELETE, SQL_ON_UPDATE};

/* By enum sql_parameter_mode. */
static const struct {
    const char *name, *code;
} modes[] = {{"IN", "i"}, {"OUT", "o"}, {"INOUT", "b"}, {"OUT", "t"}};

/* ---- definitions ----------------------------------------------------------------------------- */

static const char *take_text(struct sql_system *system, struct buf *built) {
    const char *copy = arena_string(&system->arena, buf_slice(built));
    buf_deinit(built);
    return copy;
}

static const char *type_name(struct sql_system *system, uint32_t oid) {
    const char *name = system_type_name(system, oid);
    return name ? name : "???";
}

static const char *visible_name(struct sql_system *system, const char *schema, const char *name) {
    return sql_quote_qualified(&system->arena,
                               system_is_visible(system, schema, "") ? NULL : schema, name);
}

/* A copy whose default arguments and RETURN body have no marks. */
static const RoutineDescriptor *shown_routine(struct sql_system *system,
                                              const struct sql_stored_function *descriptor) {
    struct sql_object *copy = sql_object_copy(&system->arena, &descriptor->object);
    struct sql_texts texts = sql_object_texts(&system->arena, copy);
    for (size_t i = 0; i < texts.count; i++)
        *texts.items[i].text = system_shown_text(system, &descriptor->object, *texts.items[i].text);
    return sql_object_routine(copy);
}

enum parameter_list { WITH_DEFAULTS, WITHOUT_DEFAULTS, TABLE_COLUMNS };

static const char *parameters_of(struct sql_system *system, const RoutineDescriptor *routine,
                                 enum parameter_list list) {
    struct buf out = BUF_INIT;
    const RoutineArgument *arg;
    for (size_t i = 0; (arg = sql_routine_parameter(routine, i)); i++) {
        if ((arg->mode == SQL_MODE_TABLE) != (list == TABLE_COLUMNS)) continue;
        if (out.len > 0) buf_append_string(&out, ", ");
        if (list != TABLE_COLUMNS && (arg->mode != SQL_MODE_IN || routine->procedure))
            buf_printf(&out, "%s ", modes[arg->mode].name);
        if (arg->name[0] != '\0')
            buf_printf(&out, "%s ", sql_quote_name(&system->arena, arg->name));
        buf_append_string(&out, type_name(system, sql_argument_oid(arg)));
        if (list == WITH_DEFAULTS && arg->default_text[0] != '\0')
            buf_printf(&out, " DEFAULT %s", arg->default_text);
    }
    return take_text(system, &out);
}

/* NULL unless the function returns the rows of a relation. */
static const struct system_relation *result_relation(const struct sql_system *system,
                                                     const RoutineDescriptor *routine) {
    if (routine->result_table == 0) return NULL;
    return system_find_relation(system, sql_table_oid(routine->result_table));
}

static uint32_t result_oid(const struct sql_system *system, const RoutineDescriptor *routine) {
    const struct system_relation *relation = result_relation(system, routine);
    return relation ? system_row_type(relation) : sql_result_oid(routine);
}

/* What follows RETURNS. NULL for a procedure. */
static const char *result_of(struct sql_system *system, const RoutineDescriptor *routine) {
    const char *columns = parameters_of(system, routine, TABLE_COLUMNS);
    if (routine->procedure) return NULL;
    if (columns[0] != '\0') return arena_printf(&system->arena, "TABLE(%s)", columns);
    return arena_printf(&system->arena, "%s%s", routine->returns_set ? "SETOF " : "",
                        type_name(system, result_oid(system, routine)));
}

static const char *keyword_of(const RoutineDescriptor *routine) {
    return routine->procedure ? "PROCEDURE" : "FUNCTION";
}

static const char *return_clause(struct sql_system *system, const RoutineDescriptor *routine) {
    return arena_printf(&system->arena, "RETURN %s", routine->body + strlen("SELECT "));
}

static const char *definition_of(struct sql_system *system, const RoutineDescriptor *routine) {
    static const char *const volatilities[] = {" IMMUTABLE", " STABLE", ""};
    struct arena *arena = &system->arena;
    struct buf out = BUF_INIT;
    const char *tag = routine->procedure ? "$procedure" : "$function";
    while (strstr(routine->body, tag))
        tag = arena_printf(arena, "%sx", tag);
    const char *options = arena_printf(arena, "%s%s%s%s", volatilities[routine->volatility],
                                       routine->parallel[0] == 's'   ? " PARALLEL SAFE"
                                       : routine->parallel[0] == 'r' ? " PARALLEL RESTRICTED"
                                                                     : "",
                                       routine->strict ? " STRICT" : "",
                                       routine->security_definer ? " SECURITY DEFINER" : "");
    buf_printf(&out, "CREATE OR REPLACE %s %s(%s)\n", keyword_of(routine),
               sql_quote_qualified(arena, routine->schema, routine->name),
               parameters_of(system, routine, WITH_DEFAULTS));
    if (!routine->procedure) buf_printf(&out, " RETURNS %s\n", result_of(system, routine));
    buf_printf(&out, " LANGUAGE %s\n%s%s", routine->plpgsql ? "plpgsql" : "sql", options,
               options[0] ? "\n" : "");
    for (size_t i = 0; i < routine->n_settings; i++) {
        const char *setting = routine->settings[i], *value = strchr(setting, '=') + 1;
        bool is_list = strncmp(setting, "search_path=", strlen("search_path=")) == 0 &&
                       strcmp(value, "\"\"") != 0 && value[0];
        buf_printf(&out, " SET %.*s TO %s\n", (int)(value - 1 - setting), setting,
                   is_list ? value : sql_quote_literal(arena, slice_of_string(value)));
    }
    if (routine->bound_body)
        buf_printf(&out, "%s\n", return_clause(system, routine));
    else
        buf_printf(&out, "AS %s$%s%s$\n", tag, routine->body, tag);
    return take_text(system, &out);
}

static const char *call_of(struct sql_system *system, const struct sql_table *table,
                           const TriggerDescriptor *trigger) {
    const RoutineDescriptor *routine =
        sql_object_find_routine(&table->object, trigger->function_id);
    struct buf out = BUF_INIT;
    buf_printf(&out, "EXECUTE FUNCTION %s(",
               routine ? visible_name(system, routine->schema, routine->name)
                       : TRIGGER_SEARCH_FUNCTION);
    for (size_t i = 0; i < trigger->n_args; i++)
        buf_printf(&out, "%s%s", i > 0 ? ", " : "",
                   sql_quote_literal(&system->arena, slice_of_string(trigger->args[i])));
    buf_append_byte(&out, ')');
    return take_text(system, &out);
}

/* NULL if it has none. */
static const char *condition_of(struct sql_system *system, const struct sql_table *table,
                                const TriggerDescriptor *trigger) {
    struct sql_error ignored = {0};
    const char *condition;
    if (trigger->condition[0] == '\0') return NULL;
    TriggerDescriptor shown = *trigger;
    shown.condition =
        arena_strdup(&system->arena, system_shown_text(system, &table->object, trigger->condition));
    return trigger_condition_text(table, &shown, &system->arena, &condition, &ignored) == STATUS_OK
               ? condition
               : trigger->condition;
}

static const char *trigger_definition(struct sql_system *system, const struct sql_table *table,
                                      const TriggerDescriptor *trigger, bool pretty) {
    const char *separator = "", *condition = condition_of(system, table, trigger);
    bool visible = pretty && system_is_visible(system, table->object.schema, table->object.name);
    struct buf out = BUF_INIT;
    buf_printf(&out, "CREATE TRIGGER %s %s ", sql_quote_name(&system->arena, trigger->name),
               trigger->before ? "BEFORE" : "AFTER");
    for (size_t i = 0; i < ARRAY_LEN(events); i++) {
        if (!(trigger->events & events[i])) continue;
        buf_printf(&out, "%s%s", separator, trigger_event_name(events[i]));
        separator = " OR ";
    }
    for (size_t i = 0; i < trigger->n_update_of; i++) {
        buf_append_string(&out, i == 0 ? " OF " : ", ");
        sql_put_identifier(&out, sql_table_public_column(table, trigger->update_of[i])->name);
    }
    if (trigger->events & SQL_ON_TRUNCATE) buf_printf(&out, "%sTRUNCATE", separator);
    buf_printf(&out, " ON %s FOR EACH %s ",
               sql_quote_qualified(&system->arena, visible ? NULL : table->object.schema,
                                   table->object.name),
               trigger_level_name(trigger));
    if (condition) buf_printf(&out, "WHEN (%s) ", condition);
    buf_append_string(&out, call_of(system, table, trigger));
    return take_text(system, &out);
}

/* ---- rows ------------------------------------------------------------------------------------ */

/* Adds an element to the literal of an array, whose closing brace is there already. */
static void put_element(struct buf *array, const char *element) {
    if (array->len > 0) array->len--;
    buf_append_string(array, array->len == 0 ? "{\"" : ",\"");
    for (const char *at = element; *at != '\0'; at++)
        buf_printf(array, "%s%c", *at == '"' || *at == '\\' ? "\\" : "", *at);
    buf_append_string(array, "\"}");
}

static void add_function(struct system_rows *rows, const struct sql_stored_function *descriptor) {
    static const char *const volatilities[] = {"i", "s", "v"};
    struct sql_system *system = rows->system;
    const RoutineDescriptor *routine = shown_routine(system, descriptor);
    struct buf types = BUF_INIT, names = BUF_INIT, settings = BUF_INIT, values = BUF_INIT;
    int64_t defaults = 0;
    bool named = false;
    struct buf all_types = BUF_INIT, codes = BUF_INIT;
    const RoutineArgument *arg;
    for (size_t i = 0; (arg = sql_routine_parameter(routine, i)); i++) {
        put_element(&all_types, arena_printf(&system->arena, "%u", sql_argument_oid(arg)));
        put_element(&codes, modes[arg->mode].code);
        put_element(&names, arg->name);
        named |= arg->name[0] != '\0';
    }
    const char *all_list = take_text(system, &all_types), *mode_list = take_text(system, &codes);
    if (routine->n_outputs == 0) all_list = mode_list = NULL;
    for (size_t i = 0; i < routine->n_args; i++) {
        buf_printf(&types, "%s%u", i > 0 ? " " : "", sql_argument_oid(routine->args[i]));
        if (routine->args[i]->default_text[0] != '\0')
            buf_printf(&values, "%s%s", defaults++ > 0 ? ", " : "", routine->args[i]->default_text);
    }
    for (size_t i = 0; i < routine->n_settings; i++)
        put_element(&settings, routine->settings[i]);
    const char *name_list = take_text(system, &names), *setting_list = take_text(system, &settings);
    const char *type_list = take_text(system, &types), *default_list = take_text(system, &values);
    ROW(rows, number(sql_table_oid(descriptor->object.id)), text(routine->name),
        number(system_schema_oid(system, routine->schema)),
        number(sql_acl_owner(&descriptor->object.acl)),
        number(routine->aggregate ? OID_INTERNAL
               : routine->plpgsql ? OID_PLPGSQL
                                  : OID_SQL),
        sql_datum_float(100), sql_datum_float(routine->returns_set ? 1000 : 0), number(0),
        text(routine->aggregate   ? "a"
             : routine->procedure ? "p"
                                  : "f"),
        truth(routine->security_definer), truth(routine->strict), truth(routine->returns_set),
        text(volatilities[routine->volatility]), text(routine->parallel),
        number((int64_t)routine->n_args), number(defaults), number(result_oid(system, routine)),
        text(type_list), text(all_list), text(mode_list), text(named ? name_list : NULL),
        text(defaults > 0 ? default_list : NULL), text(routine->body),
        text(routine->bound_body ? return_clause(system, routine) : NULL),
        text(routine->n_settings > 0 ? setting_list : NULL),
        system_acl_text(system->context, &descriptor->object.acl, &system->arena));
}

static void add_aggregate(struct system_rows *rows, const struct sql_stored_function *descriptor) {
    const AggregateDescriptor *aggregate = descriptor->function->aggregate;
    uint32_t oids[2] = {0};
    if (!aggregate) return;
    for (size_t i = 0; i < aggregate->n_functions && i < ARRAY_LEN(oids); i++) {
        const AggregateFunction *function = aggregate->functions[i];
        oids[i] = function->id != 0 ? sql_table_oid(function->id)
                                    : system_function_oid(function->builtin);
    }
    ROW(rows, number(sql_table_oid(descriptor->object.id)), number(oids[0]), number(oids[1]),
        number(aggregate->state_oid), text(aggregate->has_initial ? aggregate->initial : NULL));
}

/* What information_schema says of a type. */
struct standard_type {
    const char *data_type, *udt_schema, *udt_name;
};

static struct standard_type standard_type_of(struct sql_system *system, uint32_t oid) {
    enum sql_type type;
    const char *name = type_name(system, oid);
    if (!sql_type_by_oid(oid, &type)) return (struct standard_type){name, "pg_catalog", name};
    const struct sql_object *own = sql_type_enum(type) ? system_find_type(system, oid) : NULL;
    bool array = sql_type_is_array(type);
    if (!own)
        return (struct standard_type){array ? "ARRAY" : name, "pg_catalog",
                                      sql_type_info(type)->name};
    return (struct standard_type){array ? "ARRAY" : "USER-DEFINED", own->schema,
                                  arena_printf(&system->arena, array ? "_%s" : "%s", own->name)};
}

static const char *specific_name(struct sql_system *system,
                                 const struct sql_stored_function *descriptor) {
    return arena_printf(&system->arena, "%s_%u", descriptor->function->name,
                        sql_table_oid(descriptor->object.id));
}

/* information_schema shows a function to the roles that own it or may call it, and its source text
 * only to the former. Likewise for a table's triggers, for which SELECT is not enough. */
static bool is_shown(struct system_rows *rows, const struct sql_object *descriptor, bool *owned) {
    struct sql_context *context = rows->system->context;
    if (rows->status == STATUS_OK) rows->status = system_read_globals(context, rows->error);
    if (rows->status != STATUS_OK) return false;
    const struct sql_role_set *roles = sql_roles_current(context);
    *owned = sql_roles_include(roles, sql_acl_owner(&descriptor->acl));
    uint32_t held = sql_acl_held(&descriptor->acl, sql_acl_target(descriptor), roles);
    return *owned || (held & ~(uint32_t)SQL_PRIVILEGE_SELECT) != 0;
}

static void add_standard_function(struct system_rows *rows,
                                  const struct sql_stored_function *descriptor) {
    const RoutineDescriptor *routine = shown_routine(rows->system, descriptor);
    const char *database = rows->system->context->database;
    bool owned;
    if (!is_shown(rows, &descriptor->object, &owned)) return;
    struct standard_type type = standard_type_of(rows->system, sql_result_oid(routine));
    const struct system_relation *row = result_relation(rows->system, routine);
    if (row) type = (struct standard_type){"USER-DEFINED", row->table->object.schema, row->name};
    if (routine->procedure) type = (struct standard_type){0};
    ROW(rows, text(database), text(routine->schema), text(specific_name(rows->system, descriptor)),
        text(database), text(routine->schema), text(routine->name),
        text(routine->aggregate ? NULL : keyword_of(routine)), text(type.data_type),
        text(routine->procedure ? NULL : database), text(type.udt_schema), text(type.udt_name),
        text(routine->plpgsql ? "EXTERNAL" : "SQL"), text(owned ? routine->body : NULL),
        text(routine->plpgsql ? "PLPGSQL" : "SQL"),
        text(routine->volatility == SQL_IMMUTABLE ? "YES" : "NO"),
        text(routine->procedure ? NULL
             : routine->strict  ? "YES"
                                : "NO"),
        text(routine->security_definer ? "DEFINER" : "INVOKER"));
}

static void add_parameters(struct system_rows *rows, const struct sql_stored_function *descriptor) {
    const RoutineDescriptor *routine = shown_routine(rows->system, descriptor);
    const char *database = rows->system->context->database;
    bool owned;
    if (!is_shown(rows, &descriptor->object, &owned)) return;
    const RoutineArgument *arg;
    for (size_t i = 0; (arg = sql_routine_parameter(routine, i)); i++) {
        struct standard_type type = standard_type_of(rows->system, sql_argument_oid(arg));
        ROW(rows, text(database), text(routine->schema),
            text(specific_name(rows->system, descriptor)), number((int64_t)i + 1),
            text(modes[arg->mode].name), text(arg->name[0] != '\0' ? arg->name : NULL),
            text(type.data_type), text(database), text(type.udt_schema), text(type.udt_name),
            text(arena_printf(&rows->system->arena, "%zu", i + 1)),
            text(owned && arg->default_text[0] != '\0' ? arg->default_text : NULL));
    }
}

static uint32_t trigger_oid(const struct sql_table *table, uint32_t place) {
    return sql_table_oid(table->object.id) + 1 + place;
}

static void add_trigger(struct system_rows *rows, const struct sql_table *table, uint32_t place) {
    const TriggerDescriptor *trigger = table->triggers[place];
    struct buf columns = BUF_INIT, args = BUF_INIT;
    for (size_t i = 0; i < trigger->n_update_of; i++)
        buf_printf(&columns, "%s%u", i > 0 ? " " : "", trigger->update_of[i]);
    for (size_t i = 0; i < trigger->n_args; i++)
        buf_append(&args, trigger->args[i], strlen(trigger->args[i]) + 1);
    const char *column_list = take_text(rows->system, &columns);
    ROW(rows, number(trigger_oid(table, place)), number(sql_table_oid(table->object.id)),
        text(trigger->name),
        number(trigger->function_id != 0 ? sql_table_oid(trigger->function_id)
                                         : system_function_oid(TRIGGER_SEARCH_FUNCTION)),
        number(trigger->events | (trigger->per_statement ? 0 : TYPE_ROW) |
               (trigger->before ? TYPE_BEFORE : 0)),
        text(trigger->enabled), number((int64_t)trigger->n_args), text(column_list),
        sql_datum_text(SQL_BYTEA, buf_slice(&args)),
        text(condition_of(rows->system, table, trigger)));
    buf_deinit(&args);
}

static void add_standard_trigger(struct system_rows *rows, const struct sql_table *table,
                                 uint32_t place) {
    const TriggerDescriptor *trigger = table->triggers[place];
    const char *database = rows->system->context->database;
    bool owned;
    if (!is_shown(rows, &table->object, &owned) ||
        sql_path_is_of_other_session(rows->system->context, table->object.schema))
        return;
    for (size_t e = 0; e < ARRAY_LEN(events); e++) {
        int64_t order = 1;
        if (!(trigger->events & events[e])) continue;
        for (uint32_t i = 0; i < place; i++)
            order += table->triggers[i]->before == trigger->before &&
                     table->triggers[i]->per_statement == trigger->per_statement &&
                     (table->triggers[i]->events & events[e]);
        ROW(rows, text(database), text(table->object.schema), text(trigger->name),
            text(trigger_event_name(events[e])), text(database), text(table->object.schema),
            text(table->object.name), number(order),
            text(owned ? condition_of(rows->system, table, trigger) : NULL),
            text(call_of(rows->system, table, trigger)), text(trigger_level_name(trigger)),
            text(trigger->before ? "BEFORE" : "AFTER"));
    }
}

static void add_trigger_comment(struct system_rows *rows, const struct sql_table *table,
                                uint32_t place) {
    const char *comment = table->triggers[place]->comment;
    if (comment[0] != '\0')
        ROW(rows, number(trigger_oid(table, place)), number(OID_PG_TRIGGER), number(0),
            text(comment));
}

void routine_list_rows(struct system_rows *rows) {
    static const struct {
        const char *name;
        void (*function)(struct system_rows *rows, const struct sql_stored_function *descriptor);
        void (*trigger)(struct system_rows *rows, const struct sql_table *table, uint32_t place);
    } tables[] = {
        {"pg_proc", add_function, NULL},          {"routines", add_standard_function, NULL},
        {"parameters", add_parameters, NULL},     {"pg_trigger", NULL, add_trigger},
        {"triggers", NULL, add_standard_trigger}, {"pg_description", NULL, add_trigger_comment},
        {"pg_aggregate", add_aggregate, NULL}};
    const struct sql_system *system = rows->system;
    for (size_t t = 0; t < ARRAY_LEN(tables); t++) {
        if (strcmp(rows->table->object.name, tables[t].name) != 0) continue;
        for (size_t i = 0; tables[t].function && i < system->function_count; i++)
            tables[t].function(rows, system->functions[i]);
        for (size_t i = 0; tables[t].trigger && i < system->relation_count; i++) {
            const struct system_relation *relation = &system->relations[i];
            for (uint32_t place = 0; !relation->index && place < relation->table->trigger_count;
                 place++)
                tables[t].trigger(rows, relation->table, place);
        }
    }
}

/* ---- answers --------------------------------------------------------------------------------- */

/* 'f'::regproc and 'f(integer)'::regprocedure, unless that means a built-in function. */
static enum status find_oid(struct sql_context *context, struct slice written, struct arena *arena,
                            struct sql_datum *out, struct sql_error *error) {
    struct sql_error ignored = {0};
    struct ast_signature signature;
    struct sql_catalog_pins *pins = context->catalog.pins;
    const struct sql_stored_function *descriptor;
    uint32_t built_in;
    if (routine_parse_signature(arena, written, AST_ANY_ROUTINE, &signature, &ignored) != STATUS_OK)
        return STATUS_NOT_FOUND;
    if (!signature.name.schema && system_function_oid(signature.name.name) != 0 &&
        (!signature.has_args ||
         system_parse_signature(arena, written, &built_in, &ignored) == STATUS_OK))
        return STATUS_NOT_FOUND;
    if (!pins) context->catalog.pins = &context->catalog.used;
    enum status status = routine_find_written(context, arena, &signature, &descriptor, error);
    context->catalog.pins = pins;
    if (status == STATUS_OK) out->integer = sql_table_oid(descriptor->object.id);
    return status;
}

/* "f(integer,text)", with the schema unless this text finds the function without it. */
static const char *signature_of(struct sql_system *system, const RoutineDescriptor *routine) {
    struct arena *arena = &system->arena;
    struct sql_datum found = {.type = SQL_REGPROC};
    struct sql_error ignored = {0};
    struct buf out = BUF_INIT;
    buf_printf(&out, "%s(", sql_quote_name(arena, routine->name));
    for (size_t i = 0; i < routine->n_args; i++)
        buf_printf(&out, "%s%s", i > 0 ? "," : "",
                   type_name(system, sql_argument_oid(routine->args[i])));
    buf_append_byte(&out, ')');
    const char *bare = take_text(system, &out);
    enum status status = find_oid(system->context, slice_of_string(bare), arena, &found, &ignored);
    if (status == STATUS_OK && found.integer == sql_table_oid(routine->id)) return bare;
    return arena_printf(arena, "%s.%s", sql_quote_name(arena, routine->schema), bare);
}

static const char *about_function(struct sql_system *system, enum sql_question question,
                                  const struct sql_stored_function *descriptor, bool with_types) {
    if (question == SQL_ASK_NAME && with_types) return signature_of(system, descriptor->function);
    if (question == SQL_ASK_NAME)
        return visible_name(system, descriptor->object.schema,
                            sql_object_name(&descriptor->object));
    const RoutineDescriptor *routine = shown_routine(system, descriptor);
    switch (question) {
    case SQL_ASK_RESULT:
        return result_of(system, routine);
    case SQL_ASK_FUNCTION:
        return definition_of(system, routine);
    case SQL_ASK_BODY:
        return routine->bound_body ? return_clause(system, routine) : NULL;
    default:
        return parameters_of(system, routine,
                             question == SQL_ASK_ARGUMENTS ? WITH_DEFAULTS : WITHOUT_DEFAULTS);
    }
}

/* NULL if the OID is of no function or trigger. `option` is the question's second argument. */
static const char *about(struct sql_system *system, enum sql_question question, uint32_t oid,
                         bool option) {
    for (size_t i = 0; question != SQL_ASK_TRIGGER && i < system->function_count; i++)
        if (sql_table_oid(system->functions[i]->object.id) == oid)
            return about_function(system, question, system->functions[i], option);
    const struct system_relation *relation = system_find_relation(system, oid & ~UINT32_C(255));
    if (question != SQL_ASK_TRIGGER || !relation) return NULL;
    uint32_t place = oid - trigger_oid(relation->table, 0);
    if (place >= relation->table->trigger_count) return NULL;
    return trigger_definition(system, relation->table, relation->table->triggers[place], option);
}

enum status routine_answer(struct sql_context *context, enum sql_question question,
                           const struct sql_datum *args, uint32_t arg_count, struct arena *arena,
                           struct sql_datum *out, struct sql_error *error) {
    struct sql_system *system;
    if (question == SQL_ASK_DEPTH) {
        out->integer = routine_session_of(context)->trigger_depth;
        return STATUS_OK;
    }
    if (question == SQL_ASK_OID && out->type == SQL_REGPROC)
        return find_oid(context, args[0].text, arena, out, error);
    bool is_ours = (question >= SQL_ASK_ARGUMENTS && question <= SQL_ASK_TRIGGER) ||

                   (question == SQL_ASK_NAME && args[0].type == SQL_REGPROC);
    if (!is_ours || args[0].integer <= SQL_USER_TYPES) return STATUS_NOT_FOUND;
    TRY(system_about(context, (uint32_t)args[0].integer, &system, error));
    for (size_t i = 0; question == SQL_ASK_FUNCTION && i < system->function_count; i++) {
        const RoutineDescriptor *routine = system->functions[i]->function;
        if (routine->aggregate && sql_table_oid(routine->id) == args[0].integer)
            return sql_error_set(error, SQLSTATE_WRONG_OBJECT_TYPE,
                                 "\"%s\" is an aggregate function", routine->name);
    }
    bool option = arg_count > 1 && args[1].type == SQL_BOOL && !args[1].is_null && args[1].boolean;
    const char *answer = about(system, question, (uint32_t)args[0].integer, option);
    TRY(system_check_calls(system, error));
    if (!answer) return STATUS_NOT_FOUND;
    out->text = arena_dup_slice(arena, slice_of_string(answer));
    out->is_null = false;
    return STATUS_OK;
}
