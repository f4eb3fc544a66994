/* pl_query.c - a function's expressions and SQL statements: binding, plans and execution.
 *
 * Variables become parameters. An expression that needs no catalog is evaluated directly; anything
 * else is a nested statement. A plan is kept while the variables that it uses keep their types. */
#include "mem.h"
#include "pl_frame.h"
#include "routine_overload.h"
#include "sql_catalog_store.h"
#include "sql_domain.h"
#include "sql_plugin_api.h"
#include "sql_row_call.h"

enum { WHOLE_VARIABLE = -1, PRESENCE = -2 };

/* What a parameter stands for. */
struct pl_reference {
    uint32_t slot;
    int64_t field; /* or one of the two above */
    uint64_t type; /* type_of, when it was bound */
};

struct pl_plan {
    struct sql_variables variables;
    const struct pl_query *query;
    struct pl_frame *frame; /* that is using it */
    struct arena arena;
    struct pl_reference *references;
    uint32_t reference_count;
    struct sql_expr *expr; /* one of these two */
    struct sql_prepared *prepared;
    uint32_t domain;               /* of the value of `expr` */
    enum sql_collation collation;  /* likewise */
    uint64_t epoch;                /* the context's, when it was made */
    bool has_moment, may_overload; /* as of sql_build, for `expr` */
    enum sql_answers answers;      /* likewise */
};

/* ---- binding variables ----------------------------------------------------------------------- */

static uint64_t type_of(const struct pl_value *value) {
    if (value->is_record) return value->shape.hash;
    return ((uint64_t)value->collation << 32 | (value->domain ? value->domain : value->datum.type))
           << 1;
}

static struct sql_datum value_of(const struct pl_frame *frame, struct pl_reference reference) {
    const struct pl_value *value = &frame->slots[reference.slot];
    if (reference.field == WHOLE_VARIABLE) return value->datum;
    if (reference.field == PRESENCE)
        return value->fields ? sql_datum_bool(true) : sql_datum_null(SQL_BOOL);
    return value->fields ? value->fields[reference.field]
                         : sql_datum_null(value->shape.fields[reference.field].type.type);
}

static enum status add_parameter(struct pl_plan *plan, struct sql_build *build,
                                 struct pl_reference reference, struct sql_expr **out) {
    uint32_t i = 0;
    while (i < plan->reference_count && (plan->references[i].slot != reference.slot ||
                                         plan->references[i].field != reference.field))
        i++;
    if (i == plan->reference_count)
        ARENA_GROW(&plan->arena, plan->references, plan->reference_count++);
    plan->references[i] = reference;
    build->params_fixed = false;
    TRY(sql_build_param(build, i + 1, 0, out, plan->frame->error));
    for (uint32_t p = 0; p < build->param_count; p++)
        build->param_types[p] = value_of(plan->frame, plan->references[p]).type;
    (*out)->type = build->param_types[i];
    return STATUS_OK;
}

/* A record's field, and a variable declared with %TYPE or a domain, have their own collation. It is
 * ignored where everything sorts by bytes, so that functions map case there as they always have. */
static enum sql_collation collation_of(const struct pl_plan *plan, const struct sql_build *build,
                                       struct pl_reference reference) {
    const struct pl_value *value = &plan->frame->slots[reference.slot];
    bool is_field = reference.field >= 0;
    enum sql_collation own =
        is_field ? value->shape.fields[reference.field].collation : value->collation;
    enum sql_collation of_call =
        is_field ? SQL_COLLATION_NONE : (enum sql_collation)plan->variables.routine->collation;
    bool matters = sql_collation_is_linguistic(own) || sql_collation_is_linguistic(of_call) ||
                   sql_collation_is_linguistic(build->locale.collation);
    if (!matters || own == SQL_COLLATION_NONE) return of_call;
    return own == SQL_COLLATION_DEFAULT || own == SQL_COLLATION_CONFLICT ? SQL_COLLATION_NONE : own;
}

static enum status bind_variable(struct sql_variables *variables, struct sql_build *build,
                                 const struct ast_expr *name, struct sql_expr **out,
                                 struct sql_error *error) {
    struct pl_plan *plan = CONTAINER_OF(variables, struct pl_plan, variables);
    struct pl_target target = pl_target_of(build->arena, plan->query->scope, name);
    const struct pl_variable *variable = target.variable;
    const char *field = target.field;
    const struct pl_value *value = variable ? &plan->frame->slots[variable->slot] : NULL;
    if (!value || (field && !value->is_record)) return STATUS_NOT_FOUND;
    if (!field && value->is_record)
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "using the record \"%s\" as a whole is not supported here",
                             variable->name);
    struct pl_reference reference = {variable->slot, field ? PRESENCE : WHOLE_VARIABLE,
                                     type_of(value)};
    if (field && field[0] != '\0') {
        uint32_t place = 0;
        TRY(pl_find_field(plan->frame, variable, field, &place));
        reference.field = place;
    }
    TRY(add_parameter(plan, build, reference, out));
    if (sql_collation_of((*out)->type, SQL_COLLATION_NONE) != SQL_COLLATION_NONE)
        (*out)->collation = collation_of(plan, build, reference);
    (*out)->domain =
        reference.field >= 0 ? value->shape.fields[reference.field].domain : value->domain;
    return STATUS_OK;
}

static bool list_fields(struct sql_variables *variables, const char *name, struct ast_names *out) {
    struct pl_plan *plan = CONTAINER_OF(variables, struct pl_plan, variables);
    const struct pl_variable *variable = pl_find_variable(plan->query->scope, NULL, name);
    if (!variable) return false;
    struct pl_shape shape = plan->frame->slots[variable->slot].shape;
    *out = (struct ast_names){.count = shape.count};
    out->items = ARENA_ARRAY(&plan->frame->scratch, const char *, shape.count + 1);
    for (uint32_t i = 0; i < shape.count; i++)
        out->items[i] = shape.fields[i].name;
    return shape.count > 0;
}

static struct sql_datum *parameters_of(const struct pl_plan *plan) {
    struct sql_datum *values =
        ARENA_ARRAY(&plan->frame->scratch, struct sql_datum, plan->reference_count + 1);
    for (uint32_t i = 0; i < plan->reference_count; i++)
        values[i] = value_of(plan->frame, plan->references[i]);
    return values;
}

/* ---- enum values ----------------------------------------------------------------------------- */

/* A value carries its label, which may have been renamed while a variable held the value. It must
 * equal the values in the statement's tables, and after a RENAME VALUE during this call, those of
 * the catalog. A value that its type lacks is left as it is. `bound` may be NULL. */
static enum status renew_label(struct pl_frame *frame, const struct bound_statement *bound,
                               struct sql_datum *value) {
    struct sql_context *context = frame->context;
    struct sql_enum_key key = {.type = sql_type_enum(value->type)};
    for (uint32_t i = 0; bound && i < bound->access_count; i++) {
        const struct sql_object *object = bound->accesses[i].object;
        const struct sql_enum *type = sql_copies_find_type(&object->copies, key);
        if (type && sql_has_rows(object) &&
            sql_enum_renew(&frame->scratch, type, value, &(struct sql_error){0}) == STATUS_OK)
            return STATUS_OK;
    }
    if (!context || !context->catalog.renamed_label || frame->epoch == context->epoch)
        return STATUS_OK;
    const struct sql_object *type;
    enum status status = sql_catalog_read_object(context->txn, sql_table_id(key.type),
                                                 &frame->scratch, &type, frame->error);
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    struct sql_datum renewed = *value;
    if (sql_enum_renew(&frame->scratch, sql_object_type(type), &renewed, &(struct sql_error){0}) ==
        STATUS_OK)
        *value = renewed;
    return STATUS_OK;
}

static enum status renew_labels(struct pl_frame *frame, const struct bound_statement *bound,
                                struct sql_datum *values, uint32_t count) {
    for (uint32_t i = 0; i < count; i++)
        if (sql_type_enum(values[i].type)) TRY(renew_label(frame, bound, &values[i]));
    return STATUS_OK;
}

/* ---- plans ----------------------------------------------------------------------------------- */

static struct sql_variables variables_of(const struct pl_program *program) {
    return (struct sql_variables){program->conflict, bind_variable, list_fields,
                                  program->routine->bound_body, program->routine};
}

static void free_plan(struct pl_plan *plan) {
    if (!plan) return;
    if (plan->prepared) sql_prepared_release(plan->prepared);
    arena_deinit(&plan->arena);
    mem_free(plan);
}

void pl_free_plans(struct pl_function *function) {
    for (uint32_t i = 0; function->plans && i < function->program.query_count; i++)
        free_plan(function->plans[i]);
}

/* Without `objects`, binding fails for whatever needs the catalog. */
static enum status bind_expression(struct pl_plan *plan, struct sql_build *build) {
    const struct pl_program *program = &plan->frame->function->program;
    struct sql_expr *expr;
    build->enums = program->enums;
    build->enum_count = (uint32_t)program->routine->n_enums;
    build->variables = &plan->variables;
    TRY(sql_bind_expression(build, plan->query->expr, &expr, plan->frame->error));
    TRY(sql_build_output(build, expr, &expr, plan->frame->error));
    plan->domain = expr->domain;
    plan->collation = sql_expr_collation(expr);
    plan->expr = sql_expr_fold(build->arena, expr);
    return STATUS_OK;
}

static enum sql_answers answers_of(const struct pl_frame *frame) {
    enum sql_answers of_call = frame->function->program.routine->answers;
    enum sql_answers of_node =
        frame->context ? sql_server_answers(frame->context->server) : of_call;
    return of_call > of_node ? of_call : of_node;
}

static enum status bind_directly(struct pl_plan *plan) {
    struct pl_frame *frame = plan->frame;
    struct sql_build build = {.arena = &plan->arena,
                              .clock = frame->eval.clock,
                              .locale = frame->eval.locale,
                              .answers = answers_of(frame)};
    TRY(bind_expression(plan, &build));
    plan->answers = build.answers;
    plan->has_moment = build.has_moment;
    plan->may_overload = build.may_overload;
    return STATUS_OK;
}

/* An expression that was bound directly has chosen among the built-in functions alone. */
static bool needs_catalog(const struct pl_plan *plan, struct pl_frame *frame) {
    return plan->expr && plan->query->has_call &&
           (plan->may_overload || routine_path_hides_catalog(frame->context)) &&
           routine_may_be_overloaded(frame->context, &frame->scratch, plan->query->expr);
}

static bool fits(const struct pl_plan *plan, const struct pl_frame *frame) {
    if (plan->expr && plan->answers != answers_of(frame)) return false;
    /* PostgreSQL reads a body in SQL anew for each query. PL/pgSQL keeps its literals. */
    if (frame->context && !frame->function->program.routine->plpgsql &&
        (plan->prepared ? plan->prepared->build.has_moment : plan->has_moment) &&
        plan->epoch != frame->context->epoch)
        return false;
    for (uint32_t i = 0; i < plan->reference_count; i++)
        if (plan->references[i].type != type_of(&frame->slots[plan->references[i].slot]))
            return false;
    return true;
}

static enum status prepare(struct pl_plan *plan) {
    struct pl_frame *frame = plan->frame;
    enum status status = plan->query->expr ? bind_directly(plan) : STATUS_INVALID;
    if (status == STATUS_OK && !needs_catalog(plan, frame)) return STATUS_OK;
    if (plan->query->expr && !frame->context) return status;
    if (!frame->context)
        return sql_error_set(frame->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "a query in a function of an index is not supported");
    sql_error_clear(frame->error);
    plan->expr = NULL;
    plan->reference_count = 0;
    plan->prepared = sql_prepared_new(frame->context, frame->function->memory, "");
    plan->prepared->statement = plan->query->statement;
    plan->prepared->variables = &plan->variables;
    plan->prepared->simple = plan->prepared->describes_anew = true;
    return STATUS_OK;
}

/* The plan leaves the function while it is used, so that a recursive call makes its own. The caller
 * passes *out to put_back, after a failure too. */
static enum status take_plan(struct pl_frame *frame, const struct pl_query *query,
                             struct pl_plan **out) {
    struct pl_plan *plan = frame->function->plans[query->number];
    frame->function->plans[query->number] = NULL;
    if (plan && fits(plan, frame) && !needs_catalog(plan, frame)) {
        plan->frame = frame;
        *out = plan;
        return STATUS_OK;
    }
    free_plan(plan);
    *out = plan = MEM_NEW(struct pl_plan);
    plan->variables = variables_of(&frame->function->program);
    plan->query = query;
    plan->epoch = frame->context ? frame->context->epoch : 0;
    plan->frame = frame;
    arena_init_from(&plan->arena, frame->function->memory);
    return prepare(plan);
}

static void put_back(struct pl_plan *plan) {
    struct pl_plan **place = &plan->frame->function->plans[plan->query->number];
    if (!*place && (plan->expr || (plan->prepared && plan->prepared->bound_for_all)))
        *place = plan;
    else
        free_plan(plan);
}

/* ---- binding without running ----------------------------------------------------------------- */

enum status pl_bind(struct pl_frame *frame, const struct pl_query *query, struct sql_build *build,
                    struct bound_statement **out) {
    struct sql_catalog catalog = {.context = frame->context, .find_table = sql_system_find_table};
    struct pl_plan plan = {{frame->function->program.conflict, bind_variable, list_fields, false,
                            frame->function->program.routine},
                           .query = query,
                           .frame = frame};
    arena_init_from(&plan.arena, frame->scratch.budget);
    build->variables = &plan.variables;
    enum status status = sql_bind(build, &catalog, query->statement, out, frame->error);
    build->variables = NULL;
    arena_deinit(&plan.arena);
    return status;
}

enum status pl_bind_expression(struct pl_frame *frame, const struct pl_query *query,
                               struct sql_build *build, struct sql_expr **out) {
    struct pl_plan plan = {variables_of(&frame->function->program), .query = query, .frame = frame};
    arena_init_from(&plan.arena, frame->scratch.budget);
    enum status status = bind_expression(&plan, build);
    *out = plan.expr;
    build->variables = NULL;
    arena_deinit(&plan.arena);
    return status;
}

/* The parser knows only names. Whether log(x) is the built-in function or a stored one depends on
 * the type of x, so the proof is that the expression binds while stored functions are hidden. */
static enum sql_effects effects_of(struct pl_frame *frame, const struct pl_query *query) {
    struct sql_objects objects = *frame->eval.objects;
    struct sql_build build = {
        .arena = &frame->scratch, .clock = frame->eval.clock, .objects = &objects};
    struct bound_statement *bound;
    objects.find_routine = NULL;
    arena_reset(&frame->scratch);
    enum status status = pl_bind(frame, query, &build, &bound);
    frame->function->may_overload |= build.may_overload;
    if (status == STATUS_OK) return bound->effects;
    /* A function that serves several tables may name a column that this one lacks. */
    bool cannot_run = strcmp(frame->error->sqlstate, SQLSTATE_UNDEFINED_COLUMN) == 0;
    return cannot_run ? SQL_EFFECTS_NONE : SQL_EFFECTS_INTERLEAVED;
}

bool pl_may_call_overload(struct pl_frame *frame) {
    const struct pl_program *program = &frame->function->program;
    for (uint32_t i = 0; i < program->query_count; i++)
        if (routine_may_be_overloaded(frame->context, &frame->scratch, program->queries[i]->expr))
            return true;
    return false;
}

bool pl_declare_all(struct pl_frame *frame) {
    const struct pl_program *program = &frame->function->program;
    size_t first =
        program->result >= PL_TRIGGER_ROW ? PL_TRIGGER_SLOTS : program->routine->n_args + 1;
    bool all = true;
    for (size_t i = first; i < program->slot_count; i++) {
        struct pl_variable variable = *program->variables[i];
        variable.initial = NULL;
        all &= pl_initialize(frame, &variable) == STATUS_OK;
    }
    return all;
}

enum sql_effects pl_effects(struct pl_frame *frame) {
    struct pl_function *function = frame->function;
    const struct pl_program *program = &function->program;
    bool has_rows = program->result >= PL_TRIGGER_ROW;
    uint64_t shape = has_rows ? frame->slots[PL_NEW].shape.hash : 1;
    function->may_overload |= routine_path_hides_catalog(frame->context);
    if (function->effects_for == shape && !(function->may_overload && pl_may_call_overload(frame)))
        return function->effects;
    enum sql_effects effects = SQL_EFFECTS_NONE;
    if (!pl_declare_all(frame)) return SQL_EFFECTS_INTERLEAVED;
    for (uint32_t i = 0; i < program->query_count; i++) {
        if (!program->queries[i]->has_call) continue;
        enum sql_effects more = effects_of(frame, program->queries[i]);
        if (more > effects) effects = more;
    }
    function->effects_for = shape;
    return function->effects = effects;
}

/* ---- execution ------------------------------------------------------------------------------- */

static bool is_volatile(const struct pl_frame *frame) {
    return frame->function->program.routine->volatility == SQL_VOLATILE;
}

static enum status run_prepared(struct pl_frame *frame, struct sql_prepared *prepared,
                                const struct pl_plan *plan, struct sql_datum *values,
                                struct routine_rows *rows) {
    struct routine_nested nested;
    enum status status =
        routine_nested_begin(&nested, frame->context, prepared, is_volatile(frame), frame->error);
    if (status == STATUS_OK && plan) values = parameters_of(plan);
    if (status == STATUS_OK)
        status = renew_labels(frame, prepared->bound, values,
                              plan ? plan->reference_count : prepared->type_count);
    if (status == STATUS_OK) status = routine_nested_run(&nested, values, rows, frame->error);
    routine_nested_end(&nested);
    /* As in PostgreSQL, an error that points into the statement does not quote it again. */
    if (status != STATUS_OK && frame->error->position == 0 &&
        frame->function->program.routine->plpgsql) {
        const char *text = arena_string(&frame->scratch, prepared->statement->text);
        pl_add_context(frame->error,
                       arena_printf(&frame->scratch, "SQL statement \"%.200s\"", text));
    }
    return status;
}

static enum status run_directly(const struct pl_plan *plan, struct routine_rows *rows) {
    struct pl_frame *frame = plan->frame;
    struct sql_result_column *column = ARENA_NEW(rows->arena, struct sql_result_column);
    struct sql_datum *values = parameters_of(plan);
    TRY(renew_labels(frame, NULL, values, plan->reference_count));
    frame->eval.params = values;
    frame->eval.param_count = plan->reference_count;
    rows->values = ARENA_NEW(rows->arena, struct sql_datum);
    *column = (struct sql_result_column){.name = "",
                                         .type = SQL_TYPED(plan->expr->type),
                                         .collation = plan->collation,
                                         .domain = plan->domain};
    rows->columns = column;
    rows->count = rows->column_count = 1;
    rows->returns_rows = true;
    /* A call overwrites the context's `locale`. */
    struct sql_eval_context eval = frame->eval;
    TRY(sql_expr_eval_datum(plan->expr, &eval, rows->values, frame->error));
    column->name = sql_output_name(plan->query->statement->select->targets);
    /* It may borrow from the plan, or from a variable that the caller is about to assign. */
    *rows->values = sql_datum_dup(rows->arena, rows->values);
    rows->values->type = plan->expr->type;
    return STATUS_OK;
}

static enum status run_static(struct pl_frame *frame, const struct pl_query *query,
                              struct routine_rows *rows) {
    struct pl_plan *plan;
    enum status status = take_plan(frame, query, &plan);
    if (status == STATUS_OK)
        status = plan->expr ? run_directly(plan, rows)
                            : run_prepared(frame, plan->prepared, plan, NULL, rows);
    put_back(plan);
    return status;
}

/* Of several statements, the last one gives the rows. */
static enum status run_dynamic(struct pl_frame *frame, const struct pl_statement *statement,
                               struct routine_rows *rows) {
    struct arena *scratch = &frame->scratch;
    struct sql_datum text,
        *values = ARENA_ARRAY(scratch, struct sql_datum, statement->arg_count + 1);
    uint32_t *oids = ARENA_ARRAY(scratch, uint32_t, statement->arg_count + 1);
    struct ast_script script;
    TRY(pl_evaluate_as(frame, statement->query, SQL_TEXT, &text));
    if (text.is_null || !frame->context)
        return sql_error_set(frame->error, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                             "query string argument of EXECUTE is null");
    for (size_t i = 0; i < statement->arg_count; i++) {
        uint32_t domain;
        TRY(pl_evaluate_with_domain(frame, statement->args[i].value, &values[i], &domain));
        /* An outer join can put NULL into any domain, but a parameter is checked. */
        if (values[i].is_null && pl_check_domain(frame, domain, &values[i]) != STATUS_OK) {
            sql_error_clear(frame->error);
            domain = 0;
        }
        oids[i] = sql_declared_oid(sql_type_oid(values[i].type), domain);
    }
    struct sql_client_text client_text = frame->context->client_text;
    frame->context->client_text.converter = NULL; /* the text is in UTF-8 already */
    enum status parsed = sql_session_parse(sql_session_of(frame->context), scratch, text.text,
                                           &script, frame->error);
    frame->context->client_text = client_text;
    TRY(parsed);
    for (size_t i = 0; i < script.count; i++) {
        struct sql_prepared *prepared = sql_prepared_new(frame->context, scratch->budget, "");
        prepared->statement = script.statements[i];
        prepared->type_oids = oids;
        prepared->type_count = (uint32_t)statement->arg_count;
        prepared->simple = true;
        enum status status = run_prepared(frame, prepared, NULL, values, rows);
        sql_prepared_release(prepared);
        TRY(status);
    }
    return STATUS_OK;
}

enum status pl_run_query(struct pl_frame *frame, const struct pl_statement *statement,
                         struct routine_rows *rows) {
    return statement->dynamic ? run_dynamic(frame, statement, rows)
                              : run_static(frame, statement->query, rows);
}

/* ---- expressions ----------------------------------------------------------------------------- */

static enum status refuse_several_rows(struct pl_frame *frame) {
    return sql_error_set(frame->error, SQLSTATE_CARDINALITY_VIOLATION,
                         "query returned more than one row");
}

static enum status evaluate(struct pl_frame *frame, const struct pl_query *query,
                            bool prints_records, struct sql_datum *out, uint32_t *domain) {
    bool plpgsql = frame->function->program.routine->plpgsql;
    struct routine_rows rows = {.arena = &frame->scratch, .keep = 1, .limit = plpgsql ? 2 : 1};
    rows.prints_records = prints_records;
    TRY(run_static(frame, query, &rows));
    if (rows.column_count != 1)
        return sql_error_set(frame->error, plpgsql ? SQLSTATE_SYNTAX_ERROR : "42P13",
                             "query returned %u columns", rows.column_count);
    if (rows.count > 1 && plpgsql) return refuse_several_rows(frame);
    if (!plpgsql) frame->row_count = rows.count;
    *out = rows.count > 0 ? rows.values[0] : sql_datum_null(rows.columns[0].type.type);
    if (domain) *domain = rows.columns[0].domain;
    return STATUS_OK;
}

enum status pl_evaluate(struct pl_frame *frame, const struct pl_query *query,
                        struct sql_datum *out) {
    return evaluate(frame, query, false, out, NULL);
}

enum status pl_evaluate_with_domain(struct pl_frame *frame, const struct pl_query *query,
                                    struct sql_datum *out, uint32_t *domain) {
    return evaluate(frame, query, false, out, domain);
}

enum status pl_evaluate_or_print(struct pl_frame *frame, const struct pl_query *query,
                                 struct sql_datum *out) {
    return evaluate(frame, query, true, out, NULL);
}

enum status pl_evaluate_row(struct pl_frame *frame, const struct pl_query *query,
                            struct pl_value *out) {
    const struct pl_value *record = pl_record_of(frame, query);
    *out = record ? *record : (struct pl_value){0};
    out->datum = sql_datum_null(SQL_TEXT);
    if (record) return STATUS_OK;
    if (!query->fields) return pl_evaluate(frame, query, &out->datum);
    struct routine_rows rows = {.arena = &frame->scratch, .keep = 1, .limit = 2};
    TRY(run_static(frame, query->fields, &rows));
    if (rows.count > 1) return refuse_several_rows(frame);
    out->is_record = rows.column_count != 1 || strcmp(rows.columns->name, SQL_ROW_CALL_ALIAS) != 0;
    if (out->is_record) {
        out->shape = pl_shape_of(rows.columns, rows.column_count);
        out->fields = rows.count > 0 ? rows.values : NULL;
    } else if (rows.count > 0) {
        out->datum = rows.values[0];
    }
    return STATUS_OK;
}

enum status pl_evaluate_as(struct pl_frame *frame, const struct pl_query *query, enum sql_type type,
                           struct sql_datum *out) {
    TRY(pl_evaluate(frame, query, out));
    return pl_convert(frame, SQL_TYPED(type), out);
}

enum status pl_test(struct pl_frame *frame, const struct pl_query *query, bool *out) {
    struct sql_datum value = {0};
    TRY(pl_evaluate_as(frame, query, SQL_BOOL, &value));
    *out = !value.is_null && value.boolean;
    return STATUS_OK;
}

static const struct pl_value *record_of(const struct pl_frame *frame,
                                        const struct pl_variable *scope,
                                        const struct ast_expr *expr) {
    const struct pl_value *value = NULL;
    for (size_t i = 0; expr->kind == AST_COALESCE && i < expr->args.count; i++) {
        value = record_of(frame, scope, expr->args.items[i]);
        if (!value || value->fields) break;
    }
    if (expr->kind != AST_COLUMN) return value;
    const struct pl_variable *variable = pl_find_variable(scope, expr->table, expr->name);
    return variable && frame->slots[variable->slot].is_record ? &frame->slots[variable->slot]
                                                              : NULL;
}

const struct pl_value *pl_record_of(const struct pl_frame *frame, const struct pl_query *query) {
    return query->expr ? record_of(frame, query->scope, query->expr) : NULL;
}
