/* sql_kind_function.c - stored functions, procedures and aggregates as catalog objects. */
#include "sql_parts.h"
#include "sql_stored_function.h"

static struct sql_stored_function *editable(const struct sql_object *object) {
    return SQL_EDIT(struct sql_stored_function, *sql_object_function(object));
}

/* A function holds no copy of another. */
static void put_definition(struct arena *arena, const struct sql_object *object,
                           struct sql_copies *stored) {
    (void)arena;
    stored->routines = &editable(object)->function;
    stored->routine_count = 1;
}

static bool take_definition(const struct sql_table *stored, struct sql_object *object) {
    (void)stored;
    if (object->copies.routine_count != 1) return false;
    editable(object)->function = object->copies.routines[--object->copies.routine_count];
    return true;
}

static void copy_function(struct arena *arena, struct sql_object *copy) {
    RoutineDescriptor *function = SQL_COPY(arena, editable(copy)->function, 1);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): protobuf's lists hold pointers */
    SQL_COPY(arena, function->args, function->n_args);
    for (size_t i = 0; i < function->n_args; i++)
        SQL_COPY(arena, function->args[i], 1);
}

static void rename_function(struct arena *arena, struct sql_object *copy) {
    RoutineDescriptor *function = sql_object_routine(copy);
    function->schema = arena_strdup(arena, copy->schema);
    function->name = arena_strdup(arena, copy->name);
    copy->name = sql_slot_key(arena, copy->name, function->slot);
}

static void list_texts(struct arena *arena, const struct sql_object *object,
                       struct sql_texts *out) {
    const RoutineDescriptor *function = sql_object_routine(object);
    struct sql_part whole = sql_whole(object->id);
    if (function->bound_body)
        sql_texts_add(arena, out,
                      (struct sql_text){whole, SQL_TEXT_BODY,
                                        SQL_EDIT(const char *, function->body),
                                        sql_routine_type(function->result_oid), NULL});
    for (size_t i = 0; i < function->n_args; i++) {
        const RoutineArgument *arg = function->args[i];
        sql_texts_add(arena, out,
                      (struct sql_text){whole, SQL_TEXT_ARGUMENT,
                                        SQL_EDIT(const char *, arg->default_text),
                                        sql_routine_type(arg->type_oid), NULL});
    }
}

static void need_type(struct arena *arena, struct sql_needs *out, uint32_t oid) {
    sql_needs_add(arena, out, sql_table_id(sql_type_enum(sql_routine_type(oid))),
                  SQL_DEPENDS_EMBEDDED);
}

static void list_needs(struct arena *arena, const struct sql_object *object,
                       struct sql_needs *out) {
    const RoutineDescriptor *function = sql_object_routine(object);
    const AggregateDescriptor *aggregate = function->aggregate;
    for (size_t i = 0; i < function->n_args; i++)
        need_type(arena, out, sql_argument_oid(function->args[i]));
    need_type(arena, out, sql_result_oid(function));
    for (size_t i = 0; i < function->n_outputs; i++)
        need_type(arena, out, sql_argument_oid(function->outputs[i]));
    sql_needs_add(arena, out, function->result_table, SQL_DEPENDS_NORMAL);
    for (size_t i = 0; i < function->n_uses; i++)
        sql_needs_add(arena, out, function->uses[i], SQL_DEPENDS_WEAK);
    if (!aggregate) return;
    need_type(arena, out, aggregate->state_oid);
    for (size_t i = 0; i < aggregate->n_functions; i++)
        sql_needs_add(arena, out, aggregate->functions[i]->id, SQL_DEPENDS_NORMAL);
}

/* A call checks its arguments against their domains. */
static void embed(struct arena *arena, const struct sql_object *object, struct sql_copies *into) {
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): protobuf's lists hold pointers */
    ARENA_GROW(arena, into->routines, into->routine_count);
    into->routines[into->routine_count++] = sql_object_routine(object);
    for (uint32_t i = 0; i < object->copies.enum_count; i++) {
        const struct sql_domain *domain = object->copies.enums[i].domain;
        if (domain) sql_domain_kind.embed(arena, &domain->object, into);
    }
}

const struct sql_kind sql_function_kind = {.name = "function",
                                           .class_oid = 1255,
                                           .undefined = "42883",
                                           .duplicate = "42723",
                                           .grant_target = AST_ON_FUNCTIONS,
                                           .size_bytes = sizeof(struct sql_stored_function),
                                           .rank = 1,
                                           .put_definition = put_definition,
                                           .take_definition = take_definition,
                                           .copy = copy_function,
                                           .rename = rename_function,
                                           .list_texts = list_texts,
                                           .list_needs = list_needs,
                                           .embed = embed};
