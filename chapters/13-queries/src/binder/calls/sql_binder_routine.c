/* sql_binder_routine.c - calls of stored functions, and the variables in their statements. */
#include "sql_routine.h"

#include "mem.h"
#include "rpc.h"
#include "sql_binder_internal.h"
#include "sql_lexer.h"
#include "sql_parser.h"

sql_scalar_function sql_routine_interpreter;
sql_rows_function sql_routine_rows_interpreter;
sql_prove_effects *sql_routine_prover;
bool (*sql_routine_varies)(const struct sql_build *build, const RoutineDescriptor *routine);
bool (*sql_routine_collates)(const struct sql_build *build, const RoutineDescriptor *routine);

bool sql_trigger_uses_column(const TriggerDescriptor *trigger, uint32_t column_id) {
    for (size_t i = 0; i < trigger->n_update_of; i++)
        if (trigger->update_of[i] == column_id) return true;
    for (size_t i = 0; i < trigger->n_condition_of; i++)
        if (trigger->condition_of[i] == column_id) return true;
    return false;
}

/* ---- calls ----------------------------------------------------------------------------------- */

const RoutineDescriptor *sql_expr_routine(const struct sql_expr *node) {
    if (node->kind != SQL_EXPR_CALL || !node->call.function->schema) return NULL;
    return &((const struct stored_function *)node->call.function)->routine;
}

static enum status run_routine(struct sql_eval_context *context, const struct sql_datum *args,
                               uint32_t arg_count, struct sql_datum *out, struct sql_error *error) {
    if (sql_routine_interpreter)
        return sql_routine_interpreter(context, args, arg_count, out, error);
    return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "this node cannot run stored functions");
}

static enum status bind_default_argument(struct binder *binder, const RoutineDescriptor *routine,
                                         uint32_t place, struct sql_expr **out) {
    const RoutineArgument *arg = routine->args[place];
    const RoutineDescriptor *outer = binder->default_of;
    struct sql_table_column column = {.name = arg->name,
                                      .type = SQL_TYPED(sql_routine_type(arg->type_oid)),
                                      .default_text = arg->default_text};
    struct sql_expansions *expansions = binder->build->expansions;
    TRY(sql_stack_check(binder->error)); /* a default may call its own function */
    binder->build->expansions = NULL;    /* they are of another text */
    binder->default_of = routine;
    enum status status = bind_default(binder, &column, out);
    binder->default_of = outer;
    binder->build->expansions = expansions;
    return status;
}

/* A default argument may name a function that did not exist when the default was written. Nobody
 * has been asked for USAGE on that function's schema, so the caller is. */
static enum status check_late_name(struct binder *binder,
                                   const struct sql_stored_function *function) {
    for (size_t i = 0; i < binder->default_of->n_uses; i++)
        if (binder->default_of->uses[i] == function->object.id) return STATUS_OK;
    const struct sql_objects *objects = binder->build->objects;
    struct sql_datum held = sql_datum_bool(false);
    struct sql_datum name = sql_datum_text(
        SQL_TEXT, slice_of_string(sql_quote_name(binder->arena, function->object.schema)));
    struct sql_datum args[] = {sql_datum_null(SQL_OID),
                               {.type = SQL_REGNAMESPACE},
                               sql_datum_text(SQL_TEXT, SLICE_LITERAL("usage")),
                               sql_datum_bool(false)};
    TRY(sql_object_ask(objects, SQL_ASK_OID, &name, 1, binder->arena, &args[1], binder->error));
    TRY(sql_object_ask(objects, SQL_ASK_PRIVILEGE, args, ARRAY_LEN(args), binder->arena, &held,
                       binder->error));
    if (held.boolean) return STATUS_OK;
    return sql_error_set(binder->error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                         "permission denied for schema %s", function->object.schema);
}

/* In an index the body is bound without the catalog, so the call carries the labels. */
static enum status add_enums(struct binder *binder, RoutineDescriptor *routine) {
    routine->enums = ARENA_ARRAY(binder->arena, RoutineEnum *, routine->n_args + 1);
    for (size_t i = 0; routine->self_contained && i < routine->n_args; i++) {
        struct sql_enum_key key = {.type =
                                       sql_type_enum(sql_routine_type(routine->args[i]->type_oid))};
        const struct sql_enum *type;
        if (!key.type) continue;
        enum status status = sql_build_find_enum(binder->build, key, &type, binder->error);
        /* A table lacks a type that only passes between two functions. No index has such a call. */
        if (status != STATUS_OK && !binder->build->objects) continue;
        TRY(status);
        if (!sql_enum_search(binder->enums, binder->enum_count, key))
            BIND_APPEND(binder, binder->enums, binder->enum_count, *type);
        RoutineEnum *copy = ARENA_NEW(binder->arena, RoutineEnum);
        routine_enum__init(copy);
        copy->oid = sql_type_oid(type->type);
        copy->schema = arena_strdup(binder->arena, type->schema);
        copy->name = arena_strdup(binder->arena, type->name);
        copy->values = ARENA_ARRAY(binder->arena, ProtobufCBinaryData, type->count + 1);
        for (; copy->n_values < type->count; copy->n_values++)
            copy->values[copy->n_values] = rpc_bytes(type->values[copy->n_values]);
        routine->enums[routine->n_enums++] = copy;
    }
    return STATUS_OK;
}

struct sql_expr *bind_definition_argument(struct binder *binder, const RoutineDescriptor *routine) {
    uint8_t *bytes = arena_alloc(binder->arena, routine_descriptor__get_packed_size(routine));
    struct slice packed = slice_of(bytes, routine_descriptor__pack(routine, bytes));
    return sql_build_const(binder->build, sql_datum_text(SQL_BYTEA, packed), 0);
}

/* The statement needs EXECUTE, even within a view. A stored text gets the function's pin. */
static void note_call(struct binder *binder, const struct ast_expr *call,
                      const struct sql_stored_function *descriptor) {
    struct sql_expansions *expansions = binder->build->expansions;
    const struct sql_table *view = binder->view;
    binder->view = NULL;
    bind_require(binder, &descriptor->object, SQL_PRIVILEGE_EXECUTE);
    binder->view = view;
    BIND_APPEND(binder, binder->routines, binder->routine_count, descriptor->function);
    if (!expansions) return;
    sql_build_mention(binder->build, (struct sql_mention){SQL_MENTION_NAME, call->position,
                                                          .id = descriptor->object.id});
    bind_respell_call(binder->arena, expansions, call,
                      sql_routine_pinned_name(binder->arena, descriptor->function));
}

static bool varies(const struct sql_build *build, const RoutineDescriptor *routine,
                   const struct sql_clock *clock, enum sql_answers answers) {
    struct sql_build model = {
        .arena = build->arena, .clock = clock, .locale = build->locale, .answers = answers};
    return sql_routine_varies && sql_routine_varies(&model, routine);
}

/* An index computes a function without a session: with built-in functions alone, and with the
 * default settings. Returns why this statement may get other answers, or NULL. */
static const char *difference_from_index(struct binder *binder, const RoutineDescriptor *routine) {
    struct sql_build *build = binder->build;
    const struct sql_objects *objects = build->objects;
    if (binder->names_index || !objects) return NULL;
    if (objects->overloads && objects->overloads->are_called_by(build, routine))
        return "it calls a stored function that has the name of a built-in one";
    build->reads_settings = true;
    if (sql_changed_settings(build->clock) != 0 &&
        varies(build, routine, build->clock, SQL_ANSWERS_LATEST))
        return "it may depend on a setting of this session, such as TimeZone or DateStyle; an "
               "index "
               "would compute it in UTC and with the default settings";
    return NULL;
}

/* Two calls are equal only if their definitions are. These marks keep a call from matching the
 * expression of an index that has other answers. */
static void mark_differences(struct binder *binder, const struct ast_expr *call,
                             struct stored_function *stored, RoutineDescriptor *definition) {
    if (!definition->self_contained || definition->volatility != SQL_IMMUTABLE) return;
    const char *difference = difference_from_index(binder, definition);
    enum sql_answers answers = binder->build->answers;
    bool is_old = answers != SQL_ANSWERS_LATEST && varies(binder->build, definition, NULL, answers);
    definition->answers = is_old ? answers : SQL_ANSWERS_LATEST;
    if (difference) definition->self_contained = false;
    if (call->slot == 0) stored->refuses_index = difference;
}

/* Where everything sorts by bytes, *out is left alone, so that case is mapped as it always was. */
static enum status take_domain_collation(struct binder *binder, enum sql_type type, uint32_t domain,
                                         enum sql_collation *out) {
    const struct sql_table_column *value;
    if (!domain || !sql_collation_of(type, SQL_COLLATION_NONE)) return STATUS_OK;
    enum status status = bind_domain_value(binder, domain, &value);
    /* A table may lack the type, as in add_enums. */
    if (status != STATUS_OK) return binder->build->objects ? status : STATUS_OK;
    if (sql_collation_is_linguistic(value->collation) ||
        sql_collation_is_linguistic(binder->build->locale.collation))
        *out = value->collation;
    return STATUS_OK;
}

/* As in PostgreSQL, OUT parameters have the collation of their domain. So has a single result,
 * unless an argument supplies one. */
static enum status collate_result(struct binder *binder, struct stored_function *stored,
                                  struct sql_expr *call) {
    const RoutineDescriptor *routine = &stored->routine;
    for (uint32_t i = 0; routine->n_outputs > 0 && i < stored->function.column_count; i++) {
        struct bound_column *column = &stored->columns[i];
        TRY(take_domain_collation(binder, column->type.type, column->domain, &column->collation));
    }
    for (uint32_t i = 0; i < call->arg_count; i++)
        if (sql_collation_of(call->args[i]->type, SQL_COLLATION_NONE)) return STATUS_OK;
    return take_domain_collation(binder, call->type, call->domain, &call->collation);
}

enum status bind_routine_call(struct binder *binder, const struct ast_expr *call,
                              const struct sql_stored_function *descriptor, struct sql_expr **args,
                              struct sql_expr **out) {
    const struct sql_build *build = binder->build;
    struct stored_function *stored = ARENA_NEW(binder->arena, struct stored_function);
    RoutineDescriptor *routine = &stored->routine;
    struct sql_function *function = &stored->function;
    if (descriptor && !build->objects->find_routine) /* the caller allows no stored one */
        return sql_error_from_status(binder->error, STATUS_UNSUPPORTED);
    if (descriptor && binder->default_of) TRY(check_late_name(binder, descriptor));
    *routine = descriptor ? *descriptor->function
                          : *sql_find_pinned_copy(build->routines, build->routine_count, call);
    *function = (struct sql_function){.name = routine->name,
                                      .schema = routine->schema,
                                      .not_strict = !routine->strict,
                                      .volatility = (enum sql_volatility)routine->volatility,
                                      .scalar = run_routine};
    struct sql_expr **inputs = ARENA_ARRAY(binder->arena, struct sql_expr *, routine->n_args + 1);
    TRY(bind_signature(binder, call, stored, args, inputs));
    function->result = sql_routine_type(routine->result_oid);
    if (sql_routine_returns_rows(routine)) TRY(bind_result_columns(binder, stored));
    uint32_t count = (uint32_t)routine->n_args;
    *out =
        sql_build_node(binder->build, SQL_EXPR_CALL, function->result, count + 1, call->position);
    (*out)->call.function = function;
    (*out)->domain = routine->result_domain_oid;
    (*out)->call.locale = binder->build->locale;
    (*out)->call.answers = binder->build->answers;
    RoutineDescriptor definition = *routine;
    TRY(add_enums(binder, &definition));
    mark_differences(binder, call, stored, &definition);
    struct sql_expr given = {.args = inputs, .arg_count = count};
    if (build->answers < SQL_ANSWERS_0_11) definition.collation = sql_expr_input_collation(&given);
    (*out)->args[count] = bind_definition_argument(binder, &definition);
    for (uint32_t i = 0; i < count; i++) {
        (*out)->args[i] = inputs[i];
        if (!inputs[i]) TRY(bind_default_argument(binder, routine, i, &(*out)->args[i]));
        TRY(bind_domain(binder, routine->args[i]->domain_oid, &(*out)->args[i]));
    }
    if (descriptor) note_call(binder, call, descriptor);
    return collate_result(binder, stored, *out);
}

bool sql_expr_calls_immutable_routine(const struct sql_expr *node) {
    return node->kind == SQL_EXPR_CALL && node->call.function->schema &&
           node->call.function->volatility == SQL_IMMUTABLE;
}

enum status sql_routine_check_indexable(const struct sql_expr *call, struct sql_error *error) {
    if (sql_expr_routine(call)->self_contained) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "function %s is not supported in an index, because it runs a query or "
                         "uses another stored function or type",
                         call->call.function->name);
}

/* ---- variables ------------------------------------------------------------------------------- */

static struct sql_variables *variables_of(const struct binder *binder) {
    return binder->build->stored_text ? NULL : binder->build->variables;
}

static bool has_column(const struct bound_relation *relation, const char *name) {
    for (uint32_t i = 0; i < relation->column_count; i++) {
        bool hidden = relation->table && !sql_column_is_visible(&relation->table->columns[i]);
        if (!hidden && strcmp(relation->columns[i].name, name) == 0) return true;
    }
    return false;
}

/* Does the statement have such a column here? Either name may be NULL, for any. */
static bool is_in_scope(const struct binder *binder, const char *table, const char *column) {
    for (const struct block *block = binder->block; block; block = block->around) {
        for (size_t i = 0; !block->no_columns && i < block->scope.relation_count; i++) {
            const struct bound_relation *relation =
                &block->select->relations[block->scope.relations[i]];
            if (table && strcmp(relation->name, table) != 0) continue;
            if (!column || has_column(relation, column)) return true;
        }
    }
    return false;
}

enum status bind_name(struct binder *binder, const struct ast_expr *name, struct sql_expr **out) {
    struct sql_variables *variables = variables_of(binder);
    if (!variables && name->kind == AST_PARAM) return bind_param(binder, name, out);
    if (!variables) return bind_column(binder, name, out);
    struct sql_expansions *expansions = binder->build->expansions;
    size_t mention_count = expansions ? expansions->mention_count : 0;
    enum status status = variables->bind(variables, binder->build, name, out, binder->error);
    if (status == STATUS_NOT_FOUND && name->kind == AST_PARAM) {
        return sql_error_set(binder->error, SQLSTATE_UNDEFINED_PARAMETER,
                             "there is no parameter $%u", name->param_number);
    }
    if (status == STATUS_NOT_FOUND) return bind_column(binder, name, out);
    if (name->kind == AST_PARAM || variables->conflict == SQL_NAME_IS_VARIABLE) return status;

    struct sql_error *error = binder->error;
    struct sql_expr *column = NULL;
    if (!is_in_scope(binder, name->table, name->name)) return status;
    if (expansions) expansions->mention_count = mention_count; /* it is not the variable */
    TRY(bind_column(binder, name, &column));
    if (status == STATUS_OK && variables->conflict == SQL_NAME_IS_AMBIGUOUS) {
        (void)sql_error_set(error, SQLSTATE_AMBIGUOUS_COLUMN,
                            "column reference \"%s%s%s\" is ambiguous",
                            name->table ? name->table : "", name->table ? "." : "", name->name);
        sql_error_detail(error, "It could refer to either a PL/pgSQL variable or a table column.");
        return STATUS_INVALID;
    }
    sql_error_clear(error);
    *out = column;
    return STATUS_OK;
}

static struct ast_expr *new_node(struct binder *binder, struct ast_expr node, size_t arg_count) {
    node.args =
        (struct ast_exprs){ARENA_ARRAY(binder->arena, struct ast_expr *, arg_count + 1), arg_count};
    return arena_dup(binder->arena, &node, sizeof node);
}

struct ast_expr *bind_variable_fields(struct binder *binder, const struct ast_expr *name) {
    struct sql_variables *variables = variables_of(binder);
    struct ast_names fields;
    if (!variables) return NULL;
    const char *record = name->kind == AST_STAR                     ? name->table
                         : name->kind == AST_COLUMN && !name->table ? name->name
                                                                    : NULL;
    if (!record || is_in_scope(binder, record, NULL)) return NULL;
    if (name->kind == AST_COLUMN && is_in_scope(binder, NULL, record)) return NULL;
    if (!variables->fields(variables, record, &fields)) return NULL;
    struct ast_expr *row = new_node(binder, (struct ast_expr){.kind = AST_ROW}, fields.count);
    for (size_t i = 0; i < fields.count; i++) {
        struct ast_expr field = {.kind = AST_COLUMN, .table = record};
        field.name = arena_strdup(binder->arena, fields.items[i]);
        row->args.items[i] = new_node(binder, field, 0);
    }
    return row;
}

bool bind_may_name_row(struct binder *binder, const struct ast_expr *name) {
    struct sql_variables *variables = variables_of(binder);
    struct sql_expr *ignored;
    if (name->kind == AST_STAR) return true;
    if (name->kind != AST_COLUMN || name->table) return false;
    if (!is_in_scope(binder, name->name, NULL)) return bind_variable_fields(binder, name) != NULL;
    if (is_in_scope(binder, NULL, name->name)) return false;
    return !variables || variables->bind(variables, binder->build, name, &ignored,
                                         &(struct sql_error){0}) == STATUS_NOT_FOUND;
}

enum status bind_record_as_json(struct binder *binder, const struct ast_expr *name,
                                struct sql_expr **out) {
    const struct ast_expr *row = bind_variable_fields(binder, name);
    if (!row) return bind_whole_row(binder, name, out);
    struct sql_expr **args = ARENA_ARRAY(binder->arena, struct sql_expr *, 1 + 2 * row->args.count);
    struct ast_expr present = {.kind = AST_COLUMN, .name = ""};
    present.table = name->kind == AST_STAR ? name->table : name->name;
    TRY(bind_name(binder, &present, &args[0]));
    for (size_t i = 0; i < row->args.count; i++) {
        struct sql_datum key = sql_datum_text(SQL_TEXT, slice_of_string(row->args.items[i]->name));
        args[1 + 2 * i] = sql_build_const(binder->build, key, 0);
        TRY(bind_name(binder, row->args.items[i], &args[2 + 2 * i]));
    }
    TRY(sql_build_function(binder->build, SLICE_LITERAL("ROW"), args, 1,
                           (struct sql_call_options){0}, name->position, out, binder->error));
    (*out)->args = args;
    (*out)->arg_count = 1 + 2 * (uint32_t)row->args.count;
    return STATUS_OK;
}

enum status sql_bind_expression(struct sql_build *build, const struct ast_expr *expr,
                                struct sql_expr **out, struct sql_error *error) {
    struct bound_select select = {0};
    struct block block = {.select = &select, .clause = "this expression", .no_queries = true};
    struct binder binder = {.build = build,
                            .arena = build->arena,
                            .error = error,
                            .block = &block,
                            .nodes_left = BIND_NODES_MAX};
    return bind_expr(&binder, expr, out);
}

const char *sql_output_name(const struct ast_target *target) {
    return target->name ? target->name : bind_output_name(target->value);
}
