/* sql_program_unpack.c - bytes to plans and results. They come from another node: what would lead
 * the executor astray is refused here. */
#include "row_codec.h"
#include "rpc.h"
#include "sql_collated.h"
#include "sql_collator.h"
#include "sql_program.h"
#include "sql_program.pb-c.h"

enum {
    DEPTH_MAX = 500,  /* of an expression: others recurse */
    WIDTH_MAX = 1000, /* columns, sort keys and computed values: each takes room for a batch */
    PROGRAM_BYTES_MAX = 256 * 1024 /* without the rows of its joins */
};

/* ---- expressions ----------------------------------------------------------------------------- */

/* Only a program may name the type SQL_COLLATED. */
static bool unpack_type(uint32_t oid, enum sql_type *out) {
    *out = SQL_COLLATED;
    return oid == sql_type_oid(SQL_COLLATED) || sql_type_by_oid(oid, out);
}

/* The functions for collated values, which are in no table. */
static bool unpack_collated_call(const ProgramExpr *wire, struct sql_expr *expr) {
    const struct sql_function *function = sql_collated_function(wire->function);
    expr->call.function = function;
    if (!function || expr->kind != SQL_EXPR_CALL || function->arg_count != expr->arg_count)
        return false;
    for (uint32_t i = 0; i <= expr->arg_count; i++) {
        enum sql_type declared = i < expr->arg_count ? function->args[i] : function->result;
        enum sql_type type = i < expr->arg_count ? expr->args[i]->type : expr->type;
        if (declared == SQL_ANY ? !sql_collation_orders(type) : type != declared) return false;
    }
    return true;
}

/* Are the arguments from `first` on, and the result, what the function expects? */
static bool fits(const struct sql_function *function, const struct sql_expr *expr, uint32_t first,
                 enum sql_type result) {
    enum sql_type types[SQL_FUNCTION_ARGS_MAX];
    uint32_t count = expr->arg_count - first;
    if (count > SQL_FUNCTION_ARGS_MAX) return false;
    for (uint32_t i = 0; i < count; i++)
        types[i] = expr->args[first + i]->type;
    return sql_function_accepts(function, types, count, result);
}

/* first: the function's first argument. That of NULLIF is its result. */
static bool unpack_function(const ProgramExpr *wire, uint32_t first, struct sql_expr *expr) {
    const struct sql_function *function = sql_find_function(
        slice_of_string(wire->function), wire->function_oids, (uint32_t)wire->n_function_oids);
    if (!function) return unpack_collated_call(wire, expr);
    expr->call.function = function;
    expr->call.locale = (struct sql_locale){(enum sql_collation)wire->collation, wire->unicode};
    expr->call.answers = sql_answers_of(wire->corrected, wire->corrected_again);
    return (function->scalar != NULL || function->vector != NULL) &&
           fits(function, expr, first, expr->kind == SQL_EXPR_NULLIF ? SQL_BOOL : expr->type);
}

static bool unpack_aggregate_call(const ProgramExpr *wire, struct sql_expr *expr) {
    const struct sql_aggregate *aggregate = sql_find_aggregate(
        slice_of_string(wire->function), wire->function_oids, (uint32_t)wire->n_function_oids);
    if (expr->type == SQL_COLLATED) aggregate = sql_collated_aggregate(wire->function);
    if (wire->filtered && expr->arg_count > 0)
        expr->aggregate.filter = expr->args[--expr->arg_count];
    expr->aggregate.aggregate = aggregate;
    expr->aggregate.star = expr->arg_count == 0;
    struct sql_aggregate_split split;
    if (aggregate == NULL || !sql_aggregate_split(aggregate, &split)) return false;
    struct sql_function signature = {.result = aggregate->result,
                                     .arg_count = aggregate->arg_count};
    memcpy(signature.args, aggregate->args, sizeof(aggregate->args));
    /* An average sums integers of any width as bigints. */
    if (expr->arg_count == 1 && signature.args[0] == SQL_INT8 &&
        sql_type_is_integer(expr->args[0]->type))
        signature.args[0] = expr->args[0]->type;
    return fits(&signature, expr, 0, expr->type) &&
           (expr->aggregate.filter == NULL || expr->aggregate.filter->type == SQL_BOOL);
}

static bool unpack_constant(const ProgramExpr *wire, struct sql_expr *expr, struct arena *arena) {
    struct reader reader = reader_of(arena_dup_slice(arena, rpc_slice(wire->constant)));
    expr->constant = row_element_get(&reader, expr->type, arena);
    return reader_done(&reader);
}

/* Can a value of one type be read as the other, without a conversion? */
static bool are_alike(enum sql_type a, enum sql_type b) {
    return a == b || (sql_type_is_integer(a) && sql_type_is_integer(b)) ||
           (sql_type_is_string(a) && sql_type_is_string(b));
}

/* Every `step`th argument from `first` on, as a value of the type. */
static bool lie_as(const struct sql_expr *expr, uint32_t first, uint32_t step, enum sql_type type) {
    for (uint32_t i = first; i < expr->arg_count; i += step)
        if (!are_alike(expr->args[i]->type, type)) return false;
    return true;
}

/* An array stands for its elements, but only in a list of constants. */
static bool is_list(const struct sql_expr *expr) {
    enum sql_type type = expr->args[0]->type;
    bool spreads = false, constant = true;
    for (uint32_t i = 1; i < expr->arg_count; i++) {
        enum sql_type item = expr->args[i]->type;
        if (item != type && !(sql_type_is_array(item) && are_alike(sql_type_element(item), type)))
            return false;
        spreads |= item != type;
        constant &=
            expr->args[i]->kind == SQL_EXPR_CONST || expr->args[i]->kind == SQL_EXPR_SUBQUERY;
    }
    return constant || !spreads;
}

/* What is special about a kind, and how many arguments it has at least. */
static bool unpack_kind(const ProgramExpr *wire, const struct sql_plan *input,
                        struct sql_expr *expr, struct arena *arena) {
    switch (expr->kind) {
    case SQL_EXPR_CONST:
        return unpack_constant(wire, expr, arena);
    case SQL_EXPR_SUBQUERY: /* a deferred value */
        return expr->arg_count == 0;
    case SQL_EXPR_COLUMN:
        expr->column.index = wire->column;
        return input != NULL && wire->column < input->column_count &&
               input->columns[wire->column].type.type == expr->type;
    case SQL_EXPR_CAST:
        if (expr->arg_count != 1) return false;
        expr->cast.context = (enum sql_cast_context)wire->cast_context;
        expr->cast.cast = sql_find_cast(expr->args[0]->type, expr->type, expr->cast.context);
        return expr->args[0]->type == expr->type || expr->cast.cast != NULL;
    case SQL_EXPR_AGGREGATE:
        return unpack_aggregate_call(wire, expr);
    case SQL_EXPR_CALL:
        return unpack_function(wire, 0, expr);
    case SQL_EXPR_DISTINCT:
        return expr->arg_count == 2 && expr->type == SQL_BOOL &&
               lie_as(expr, 1, 1, expr->args[0]->type) && unpack_function(wire, 0, expr);
    case SQL_EXPR_NULLIF:
        return expr->arg_count == 3 && expr->type == expr->args[0]->type &&
               lie_as(expr, 2, 1, expr->args[1]->type) && unpack_function(wire, 1, expr);
    case SQL_EXPR_CASE:
        return expr->arg_count % 2 == 1 && lie_as(expr, 1, 2, expr->type) &&
               lie_as(expr, expr->arg_count - 1, 1, expr->type);
    case SQL_EXPR_COALESCE:
    case SQL_EXPR_GREATEST:
    case SQL_EXPR_LEAST:
        return expr->arg_count >= 1 && lie_as(expr, 0, 1, expr->type);
    case SQL_EXPR_AND:
    case SQL_EXPR_OR:
    case SQL_EXPR_NOT:
    case SQL_EXPR_IS_NULL:
    case SQL_EXPR_IS_TRUE:
    case SQL_EXPR_IS_FALSE:
        return expr->arg_count >= 1 && expr->type == SQL_BOOL;
    case SQL_EXPR_IN:
        return expr->arg_count >= 2 && expr->type == SQL_BOOL && is_list(expr);
    default:
        return false;
    }
}

static struct sql_expr *unpack_expr(const ProgramExpr *wire, struct sql_expr *const *args,
                                    const struct sql_plan *input, struct arena *arena) {
    struct sql_expr *expr = ARENA_NEW(arena, struct sql_expr);
    expr->kind = (enum sql_expr_kind)wire->kind;
    expr->typmod = wire->typmod;
    expr->position = (int)wire->position;
    expr->negated = wire->negated;
    expr->arg_count = wire->arg_count;
    expr->args = arena_dup(arena, args, wire->arg_count * sizeof(*args));
    if (!unpack_type(wire->type_oid, &expr->type)) return NULL;
    return unpack_kind(wire, input, expr, arena) && sql_expr_node_is_immutable(expr) ? expr : NULL;
}

/* A stack, as in `sql_calculator.c`: what is left on it are the node's expressions. NULL:
 * malformed. */
static struct sql_expr **unpack_exprs(const ProgramNode *wire, const struct sql_plan *input,
                                      struct arena *arena, size_t *count) {
    struct sql_expr **stack = ARENA_ARRAY(arena, struct sql_expr *, wire->n_exprs + 1);
    uint32_t *depths = ARENA_ARRAY(arena, uint32_t, wire->n_exprs + 1);
    size_t top = 0;
    for (size_t i = 0; i < wire->n_exprs; i++) {
        uint32_t args = wire->exprs[i]->arg_count, depth = 1;
        if (args > top) return NULL;
        for (top -= args; args > 0; args--) {
            if (stack[top + args - 1]->kind == SQL_EXPR_AGGREGATE) return NULL;
            if (depths[top + args - 1] >= depth) depth = depths[top + args - 1] + 1;
        }
        stack[top] = unpack_expr(wire->exprs[i], stack + top, input, arena);
        if (stack[top] == NULL || depth > DEPTH_MAX) return NULL;
        depths[top++] = depth;
    }
    for (size_t i = 0; i < top; i++)
        if (stack[i]->kind == SQL_EXPR_AGGREGATE && wire->kind != SQL_PLAN_AGGREGATE) return NULL;
    stack[top] = NULL;
    *count = top;
    return stack;
}

/* ---- nodes ----------------------------------------------------------------------------------- */

static bool unpack_column(const ProgramColumn *wire, struct sql_table_column *column,
                          struct arena *arena) {
    column->id = wire->id;
    column->type.typmod = -1;
    if (!unpack_type(wire->type_oid, &column->type.type)) return false;
    if (wire->missing.len == 0) return true;
    struct reader reader = reader_of(arena_dup_slice(arena, rpc_slice(wire->missing)));
    struct sql_datum value = row_element_get(&reader, column->type.type, arena);
    column->missing = arena_dup(arena, &value, sizeof value);
    return reader_done(&reader);
}

/* A table of the columns that matter: the output is behind the key. */
static bool unpack_scan(const ProgramNode *wire, struct sql_plan *plan, struct arena *arena) {
    size_t count = wire->n_columns;
    if (count <= plan->column_count) return false;
    uint32_t key_count = (uint32_t)count - plan->column_count;
    struct sql_table *table = ARENA_NEW(arena, struct sql_table);
    struct sql_table_column *columns = ARENA_ARRAY(arena, struct sql_table_column, count);
    struct sql_index *index = ARENA_NEW(arena, struct sql_index);
    struct sql_index_column *keys = ARENA_ARRAY(arena, struct sql_index_column, key_count);
    uint32_t *numbers = ARENA_ARRAY(arena, uint32_t, count);
    for (uint32_t i = 0; i < count; i++) {
        numbers[i] = i;
        if (!unpack_column(wire->columns[i], &columns[i], arena)) return false;
        for (uint32_t k = 0; k < i; k++) /* only a column of the key comes again, as an output */
            if (columns[k].id == columns[i].id &&
                (k >= key_count || columns[k].type.type != columns[i].type.type))
                return false;
        if (i < key_count)
            keys[i] = (struct sql_index_column){.column = i, .type = columns[i].type};
        else if (columns[i].type.type != plan->columns[i - key_count].type.type)
            return false;
    }
    *index =
        (struct sql_index){.id = SQL_PRIMARY_INDEX_ID, .columns = keys, .column_count = key_count};
    *table = (struct sql_table){.storage_id = wire->table_id,
                                .object.name = "",
                                .columns = columns,
                                .column_count = (uint32_t)count,
                                .key = numbers,
                                .key_count = key_count,
                                .indexes = index,
                                .index_count = 1};
    plan->scan.table = table;
    plan->scan.index = index;
    plan->scan.columns = numbers + key_count;
    return true;
}

static bool unpack_sort(const ProgramNode *wire, struct sql_plan *plan, struct sql_expr **exprs,
                        size_t count, struct arena *arena) {
    struct sql_sort_key *keys = ARENA_ARRAY(arena, struct sql_sort_key, wire->n_sort_keys + 1);
    for (size_t i = 0; i < wire->n_sort_keys; i++) {
        uint32_t key = wire->sort_keys[i];
        keys[i] = (struct sql_sort_key){key / 4, (key & 2) != 0, (key & 1) != 0, .bytewise = true};
        if (key / 4 >= plan->column_count) return false;
    }
    for (size_t i = 0; i < count; i++)
        if (exprs[i]->kind != SQL_EXPR_CONST || exprs[i]->type != SQL_INT8) return false;
    plan->sort = (struct sql_plan_sort){.keys = keys,
                                        .key_count = (uint32_t)wire->n_sort_keys,
                                        .limit = exprs[0],
                                        .offset = count == 2 ? exprs[1] : NULL};
    return count == 1 || count == 2;
}

/* Every column of the output has the type of what it is computed from. */
static bool computes(const struct sql_plan *plan, struct sql_expr *const *exprs, size_t count) {
    if (count != plan->column_count) return false;
    for (uint32_t i = 0; i < plan->column_count; i++)
        if (exprs[i]->type != plan->columns[i].type.type) return false;
    return true;
}

static bool passes_on(const struct sql_plan *plan) {
    if (plan->column_count != plan->left->column_count) return false;
    for (uint32_t i = 0; i < plan->column_count; i++)
        if (plan->columns[i].type.type != plan->left->columns[i].type.type) return false;
    return true;
}

static bool unpack_aggregate(const ProgramNode *wire, struct sql_plan *plan,
                             struct sql_expr **exprs) {
    uint32_t groups = wire->group_count;
    for (uint32_t i = 0; i < plan->column_count; i++)
        if ((exprs[i]->kind == SQL_EXPR_AGGREGATE) != (i >= groups)) return false;
    if (groups > plan->column_count) return false;
    plan->aggregate = (struct sql_plan_aggregate){.groups = exprs,
                                                  .group_count = groups,
                                                  .aggregates = exprs + groups,
                                                  .aggregate_count = plan->column_count - groups};
    return true;
}

static bool unpack_operator(const ProgramNode *wire, struct sql_plan *plan, struct arena *arena) {
    const struct sql_plan *input = plan->kind == SQL_PLAN_SCAN ? plan : plan->left;
    size_t count;
    struct sql_expr **exprs = unpack_exprs(wire, input, arena, &count);
    if (exprs == NULL) return false;
    bool filters = count == 1 && exprs[0]->type == SQL_BOOL;
    switch (plan->kind) {
    case SQL_PLAN_SCAN:
        plan->scan.filter = exprs[0];
        return (filters || count == 0) && unpack_scan(wire, plan, arena);
    case SQL_PLAN_FILTER:
        plan->filter = exprs[0];
        return filters && passes_on(plan);
    case SQL_PLAN_PROJECT:
        plan->project.exprs = exprs;
        return computes(plan, exprs, count);
    case SQL_PLAN_AGGREGATE:
        return computes(plan, exprs, count) && unpack_aggregate(wire, plan, exprs);
    case SQL_PLAN_SORT:
        return passes_on(plan) && unpack_sort(wire, plan, exprs, count, arena);
    default:
        return false;
    }
}

/* A node with its kind, its input and its columns. */
static struct sql_plan *unpack_header(const ProgramNode *wire, struct sql_plan *below,
                                      struct arena *arena) {
    struct sql_plan *plan = ARENA_NEW(arena, struct sql_plan);
    struct sql_plan_column *columns =
        ARENA_ARRAY(arena, struct sql_plan_column, wire->n_type_oids + 1);
    plan->kind = (enum sql_plan_kind)wire->kind;
    plan->left = below;
    plan->columns = columns;
    plan->column_count = (uint32_t)wire->n_type_oids;
    if ((plan->kind == SQL_PLAN_SCAN || plan->kind == SQL_PLAN_BROADCAST) != (below == NULL))
        return NULL;
    for (uint32_t i = 0; i < plan->column_count; i++) {
        columns[i].type.typmod = -1;
        if (!unpack_type(wire->type_oids[i], &columns[i].type.type)) return NULL;
    }
    return plan;
}

static struct sql_plan *unpack_node(const ProgramNode *wire, struct sql_plan *below,
                                    struct arena *arena) {
    struct sql_plan *plan = unpack_header(wire, below, arena);
    return plan && unpack_operator(wire, plan, arena) ? plan : NULL;
}

/* ---- joins ----------------------------------------------------------------------------------- */

static bool has_columns_of_inputs(const struct sql_plan *plan) {
    uint32_t left_count = plan->left->column_count;
    if (plan->column_count != left_count + plan->right->column_count) return false;
    for (uint32_t i = 0; i < plan->column_count; i++) {
        const struct sql_plan_column *input =
            i < left_count ? &plan->left->columns[i] : &plan->right->columns[i - left_count];
        if (plan->columns[i].type.type != input->type.type) return false;
    }
    return true;
}

static bool reads_only(const struct sql_expr *expr, const struct sql_plan *input) {
    for (uint32_t i = 0; i < expr->arg_count; i++)
        if (!reads_only(expr->args[i], input)) return false;
    return expr->kind != SQL_EXPR_COLUMN || expr->column.index < input->column_count;
}

static bool is_valid_join(const struct sql_plan *plan) {
    const struct sql_plan_join *join = &plan->join;
    for (uint32_t i = 0; i < join->key_count; i++)
        if (!are_alike(join->left_keys[i]->type, join->right_keys[i]->type) ||
            !reads_only(join->left_keys[i], plan->left))
            return false;
    return plan->kind == (join->key_count > 0 ? SQL_PLAN_HASH_JOIN : SQL_PLAN_NESTED_LOOP) &&
           sql_join_is_by_left_row(join->kind) && has_columns_of_inputs(plan) &&
           (!join->nulls_meet_all || join->key_count == 1) &&
           (!join->condition || join->condition->type == SQL_BOOL);
}

/* `wires` are a BROADCAST and its join. The batches are checked when they are read. */
static struct sql_plan *unpack_join(ProgramNode *const *wires, const ProgramBroadcast *rows,
                                    struct sql_plan *below, struct arena *arena) {
    struct sql_plan *right = unpack_header(wires[0], NULL, arena);
    struct sql_plan *plan = unpack_header(wires[1], below, arena);
    if (!right || !plan || !below) return NULL;
    size_t key_count, count;
    struct sql_expr **right_keys = unpack_exprs(wires[0], right, arena, &key_count);
    struct sql_expr **exprs = unpack_exprs(wires[1], plan, arena, &count);
    if (!right_keys || !exprs || count < key_count || count > key_count + 1) return NULL;
    right->broadcast = (struct sql_plan_broadcast){
        ARENA_ARRAY(arena, struct slice, rows->n_batches + 1), rows->n_batches};
    for (size_t i = 0; i < rows->n_batches; i++)
        right->broadcast.batches[i] = rpc_slice(rows->batches[i]);
    plan->right = right;
    plan->join = (struct sql_plan_join){.kind = (enum sql_join_kind)wires[1]->join_kind,
                                        .left_keys = exprs,
                                        .right_keys = right_keys,
                                        .key_count = (uint32_t)key_count,
                                        .condition = exprs[key_count],
                                        .nulls_meet_all = wires[1]->nulls_meet_all};
    return is_valid_join(plan) ? plan : NULL;
}

/* ---- programs -------------------------------------------------------------------------------- */

static size_t width_of(const Program *program) {
    size_t width = 0;
    for (size_t i = 0; i < program->n_nodes; i++) {
        const ProgramNode *node = program->nodes[i];
        width += node->n_type_oids + node->n_columns + node->n_sort_keys;
        for (size_t e = 0; e < node->n_exprs; e++)
            width +=
                node->exprs[e]->kind != SQL_EXPR_CONST && node->exprs[e]->kind != SQL_EXPR_COLUMN;
    }
    return width;
}

const struct sql_plan *sql_program_unpack(struct slice bytes, struct arena *arena) {
    if (bytes.len > PROGRAM_BYTES_MAX + SQL_BROADCAST_BYTES_MAX) return NULL;
    const Program *program = (const Program *)rpc_unpack(&program__descriptor, bytes, arena);
    struct sql_plan *plan = NULL;
    if (program == NULL || program->n_nodes > DEPTH_MAX || width_of(program) > WIDTH_MAX ||
        (program->n_broadcasts == 0 && bytes.len > PROGRAM_BYTES_MAX))
        return NULL;
    const char *versions = program->collator_versions;
    if (versions[0] && strcmp(versions, sql_collator_versions(arena)) != 0) return NULL;
    size_t joins_left = program->n_broadcasts;
    for (size_t i = 0; i < program->n_nodes; i++) {
        ProgramNode *const *wires = &program->nodes[i];
        if (wires[0]->kind != SQL_PLAN_BROADCAST)
            plan = unpack_node(wires[0], plan, arena);
        else if (++i < program->n_nodes && joins_left > 0)
            plan = unpack_join(wires, program->broadcasts[--joins_left], plan, arena);
        else
            return NULL;
        if (plan == NULL) return NULL;
    }
    return joins_left == 0 ? plan : NULL;
}

bool sql_program_checks_enabled;

enum status sql_program_check(struct slice bytes, struct sql_error *error) {
    if (!sql_program_checks_enabled || bytes.len > PROGRAM_BYTES_MAX) return STATUS_OK;
    struct arena arena;
    arena_init(&arena, 0);
    const Program *program = (const Program *)rpc_unpack(&program__descriptor, bytes, &arena);
    bool passes = !program || width_of(program) >= DEPTH_MAX || sql_program_unpack(bytes, &arena);
    arena_deinit(&arena);
    if (passes) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INTERNAL_ERROR, "the ranges would refuse this program");
}

/* ---- results --------------------------------------------------------------------------------- */

static enum status take_error(const ProgramResult *wire, struct sql_error *error) {
    enum status status =
        sql_error_set_at(error, (int)wire->position, wire->sqlstate, "%s", wire->message);
    if (wire->detail[0] != '\0') sql_error_detail(error, "%s", wire->detail);
    if (wire->hint[0] != '\0') sql_error_hint(error, "%s", wire->hint);
    return status;
}

enum status sql_result_unpack(struct slice bytes, struct arena *arena, struct sql_batch *batch,
                              struct sql_error *error) {
    const ProgramResult *wire =
        (const ProgramResult *)rpc_unpack(&program_result__descriptor, bytes, arena);
    if (!wire) TRY(sql_budget_check(arena->budget, bytes.len + sizeof(*wire), error));
    if (wire != NULL && strlen(wire->sqlstate) == 5) return take_error(wire, error);
    bool valid = wire != NULL && wire->row_count <= SQL_BATCH_ROWS;
    struct reader reader = reader_of(valid ? rpc_slice(wire->values) : SLICE_EMPTY);
    for (uint32_t c = 0; valid && c < batch->column_count; c++) {
        struct sql_column *column = &batch->columns[c];
        for (uint32_t row = 0; row < wire->row_count; row++) {
            struct sql_datum value = row_element_get(&reader, column->type, arena);
            sql_column_set(column, row, &value);
        }
    }
    if (!valid || !reader_done(&reader)) {
        sql_error_set(error, SQLSTATE_INTERNAL_ERROR, "a range's results are malformed");
        return STATUS_CORRUPT;
    }
    sql_batch_set_rows(batch, wire->row_count);
    return STATUS_OK;
}
