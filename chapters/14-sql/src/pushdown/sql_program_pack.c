/* sql_program_pack.c - plans and results to bytes.
 *
 * Pointers to constant texts lose their `const` on the way out: protobuf-c packs them and does not
 * write there. */
#include <math.h>

#include "expect.h"
#include "mem.h"
#include "row_codec.h"
#include "rpc.h"
#include "sql_binder.h"
#include "sql_collated.h"
#include "sql_collator.h"
#include "sql_corrections.h"
#include "sql_plan_properties.h"
#include "sql_program.h"
#include "sql_program.pb-c.h"

struct packer {
    struct arena *arena;
    struct sql_eval_context *context;
    struct sql_error *error;
    struct sql_program_deferral *deferral; /* or NULL */
    bool uses_collator;
};

static char *text_of(const char *text) { return (char *)(uintptr_t)text; }

static uint32_t oid_of(enum sql_type type) { return sql_type_oid(type); }

/* ---- expressions ----------------------------------------------------------------------------- */

static ProtobufCBinaryData pack_element(struct packer *packer, const struct sql_datum *value) {
    struct buf bytes = BUF_INIT;
    row_element_put(&bytes, value);
    struct slice element = arena_dup_slice(packer->arena, buf_slice(&bytes));
    buf_deinit(&bytes);
    return rpc_bytes(element);
}

static bool locks_or_reads_volatile_cte(const struct sql_plan *plan) {
    if (!plan) return false;
    return plan->kind == SQL_PLAN_LOCK || (plan->kind == SQL_PLAN_SCAN && plan->scan.for_write) ||
           (plan->kind == SQL_PLAN_SHARED && plan->shared.query->dependencies.is_volatile) ||
           locks_or_reads_volatile_cte(plan->left) || locks_or_reads_volatile_cte(plan->right);
}

static bool has_no_effects(void *arena, struct sql_expr *node) {
    if (node->kind != SQL_EXPR_SUBQUERY) return true;
    const struct sql_subquery *subquery = node->subquery;
    return !subquery->query->fickle && !locks_or_reads_volatile_cte(subquery->plan) &&
           !sql_plan_dependencies(arena, subquery->plan).is_volatile; /* of an inlined CTE */
}

static bool add_cost(void *arg, struct sql_expr *node) {
    enum { STORED_FUNCTION_COST = 100 };
    double *cost = arg;
    if (node->kind == SQL_EXPR_SUBQUERY) *cost += 1 + node->subquery->plan->cost;
    if (node->kind == SQL_EXPR_CALL && node->call.function->schema) *cost += STORED_FUNCTION_COST;
    return true;
}

/* The value may be computed although no row needs it, so that must have no side effects. */
static enum status pack_value(struct packer *packer, struct sql_expr *expr, ProgramExpr *wire) {
    struct sql_datum value;
    if (!sql_expr_walk(expr, has_no_effects, packer->arena))
        return sql_error_from_status(packer->error, STATUS_UNSUPPORTED);
    double cost = 0;
    (void)sql_expr_walk(expr, add_cost, &cost);
    if (packer->deferral && cost > packer->deferral->cost_max) {
        packer->deferral->cheapest = fmin(packer->deferral->cheapest, cost);
        wire->kind = SQL_EXPR_SUBQUERY;
        return STATUS_OK;
    }
    TRY(sql_expr_eval_datum(expr, packer->context, &value, packer->error));
    wire->kind = SQL_EXPR_CONST;
    wire->constant = pack_element(packer, &value);
    return STATUS_OK;
}

static void name_function(struct packer *packer, const char *name, const enum sql_type *args,
                          uint32_t count, enum sql_type result, ProgramExpr *wire) {
    wire->function = text_of(name);
    wire->function_oids = ARENA_ARRAY(packer->arena, uint32_t, count + 1);
    wire->n_function_oids = count + 1;
    for (uint32_t i = 0; i < count; i++)
        wire->function_oids[i] = oid_of(args[i]);
    wire->function_oids[count] = oid_of(result);
}

static enum status add_exprs(struct packer *packer, struct sql_expr *const *exprs, uint32_t count,
                             ProgramNode *node);

/* What the kind needs; the arguments are in the node already. */
/* Ranges have neither the tz database nor the session's styles and bytea_output. */
static bool needs_session(const struct sql_expr *expr, const struct sql_clock *clock) {
    if (expr->kind == SQL_EXPR_CALL && expr->call.zone_history) return true;
    if (!sql_has_default_styles(clock) && sql_expr_node_follows_styles(expr)) return true;
    if (!clock || sql_type_storage(expr->type) != SQL_STORE_BYTES) return false;
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        enum sql_type type = expr->args[i]->type;
        if (sql_type_is_array(type)) type = sql_type_element(type);
        if (type == SQL_BYTEA && clock->escapes_bytea) return true;
    }
    return false;
}

static enum status pack_kind(struct packer *packer, const struct sql_expr *expr, ProgramNode *node,
                             ProgramExpr *wire) {
    if (needs_session(expr, packer->context->clock))
        return sql_error_from_status(packer->error, STATUS_UNSUPPORTED);
    if (expr->kind == SQL_EXPR_COLUMN) wire->column = expr->column.index;
    if (expr->kind == SQL_EXPR_CAST) wire->cast_context = expr->cast.context;
    if (expr->kind == SQL_EXPR_CALL || expr->kind == SQL_EXPR_DISTINCT ||
        expr->kind == SQL_EXPR_NULLIF) {
        const struct sql_function *function = expr->call.function;
        wire->unicode = expr->call.locale.unicode && function->scalar != NULL;
        wire->collation = expr->call.locale.collation;
        packer->uses_collator |= wire->collation != SQL_COLLATION_NONE;
        /* The gateway will compare what comes back. */
        if (expr->type == SQL_COLLATED && sql_expr_strip_collated(expr) != expr)
            TRY(sql_collator_load((enum sql_collation)expr->args[1]->constant.integer,
                                  packer->error));
        wire->corrected = expr->call.answers < SQL_ANSWERS_0_11 && sql_call_reads_letters(expr);
        wire->corrected_again = wire->corrected && expr->call.answers == SQL_ANSWERS_LATEST;
        name_function(packer, function->name, function->args, function->arg_count, function->result,
                      wire);
    }
    if (expr->kind != SQL_EXPR_AGGREGATE) return STATUS_OK;
    const struct sql_aggregate *aggregate = expr->aggregate.aggregate;
    name_function(packer, aggregate->name, aggregate->args, aggregate->arg_count, aggregate->result,
                  wire);
    if (expr->aggregate.filter == NULL) return STATUS_OK;
    wire->filtered = true;
    wire->arg_count++;
    return add_exprs(packer, &expr->aggregate.filter, 1, node);
}

static enum status add_expr(struct packer *packer, struct sql_expr *expr, ProgramNode *node) {
    ProgramExpr *wire = ARENA_NEW(packer->arena, ProgramExpr);
    program_expr__init(wire);
    wire->kind = expr->kind;
    wire->type_oid = oid_of(expr->type);
    wire->typmod = expr->typmod;
    packer->uses_collator |= expr->type == SQL_COLLATED;
    wire->position = (uint32_t)expr->position;
    wire->negated = expr->negated;
    if (sql_expr_is_runtime_constant(expr)) {
        TRY(pack_value(packer, expr, wire));
    } else {
        wire->arg_count = expr->arg_count;
        TRY(add_exprs(packer, expr->args, expr->arg_count, node));
        TRY(pack_kind(packer, expr, node, wire));
    }
    ARENA_GROW(packer->arena, node->exprs, node->n_exprs);
    node->exprs[node->n_exprs++] = wire;
    return STATUS_OK;
}

/* NULLs are left out. */
static enum status add_exprs(struct packer *packer, struct sql_expr *const *exprs, uint32_t count,
                             ProgramNode *node) {
    enum { UNPACKED_BYTES_MAX = 16 << 20 }; /* far more than a range accepts */
    for (uint32_t i = 0; i < count; i++) {
        if (packer->arena->used_bytes > UNPACKED_BYTES_MAX)
            return sql_error_from_status(packer->error, STATUS_TOO_LARGE);
        if (exprs[i] != NULL) TRY(add_expr(packer, exprs[i], node));
    }
    return STATUS_OK;
}

/* ---- nodes ----------------------------------------------------------------------------------- */

static void add_column(struct packer *packer, const struct sql_table_column *column,
                       ProgramNode *node) {
    ProgramColumn *wire = ARENA_NEW(packer->arena, ProgramColumn);
    program_column__init(wire);
    wire->id = column->id;
    wire->type_oid = oid_of(column->type.type);
    if (column->missing != NULL) wire->missing = pack_element(packer, column->missing);
    ARENA_GROW(packer->arena, node->columns, node->n_columns);
    node->columns[node->n_columns++] = wire;
}

static void pack_scan(struct packer *packer, const struct sql_plan *plan, ProgramNode *wire) {
    const struct sql_table *table = plan->scan.table;
    wire->table_id = sql_table_storage(table);
    for (uint32_t i = 0; i < table->key_count; i++)
        add_column(packer, &table->columns[table->key[i]], wire);
    for (uint32_t i = 0; i < plan->column_count; i++)
        add_column(packer, &table->columns[plan->scan.columns[i]], wire);
}

static void pack_sort_keys(struct packer *packer, const struct sql_plan_sort *sort,
                           ProgramNode *wire) {
    wire->n_sort_keys = sort->key_count;
    wire->sort_keys = ARENA_ARRAY(packer->arena, uint32_t, sort->key_count);
    for (uint32_t i = 0; i < sort->key_count; i++) {
        const struct sql_sort_key *key = &sort->keys[i];
        wire->sort_keys[i] = key->column * 4 + (key->descending ? 2 : 0) + key->nulls_first;
    }
}

static enum status pack_operator(struct packer *packer, const struct sql_plan *plan,
                                 ProgramNode *wire) {
    switch (plan->kind) {
    case SQL_PLAN_SCAN:
        pack_scan(packer, plan, wire);
        return add_exprs(packer, &plan->scan.filter, 1, wire);
    case SQL_PLAN_FILTER:
        return add_exprs(packer, &plan->filter, 1, wire);
    case SQL_PLAN_PROJECT:
        return add_exprs(packer, plan->project.exprs, plan->column_count, wire);
    case SQL_PLAN_HASH_JOIN:
    case SQL_PLAN_NESTED_LOOP:
        wire->join_kind = plan->join.kind;
        wire->nulls_meet_all = plan->join.nulls_meet_all;
        TRY(add_exprs(packer, plan->join.left_keys, plan->join.key_count, wire));
        return add_exprs(packer, &plan->join.condition, 1, wire);
    case SQL_PLAN_AGGREGATE:
        wire->group_count = plan->aggregate.group_count;
        TRY(add_exprs(packer, plan->aggregate.groups, plan->aggregate.group_count, wire));
        return add_exprs(packer, plan->aggregate.aggregates, plan->aggregate.aggregate_count, wire);
    default:
        if (!EXPECTED(plan->kind == SQL_PLAN_SORT)) return STATUS_UNSUPPORTED;
        pack_sort_keys(packer, &plan->sort, wire);
        packer->deferral = NULL; /* the sort is the last node, and always needs its limit */
        TRY(add_exprs(packer, &plan->sort.limit, 1, wire));
        return add_exprs(packer, &plan->sort.offset, 1, wire);
    }
}

static ProgramNode *add_node(struct packer *packer, const struct sql_plan *plan, Program *program) {
    ProgramNode *wire = ARENA_NEW(packer->arena, ProgramNode);
    program_node__init(wire);
    wire->kind = plan->kind;
    wire->n_type_oids = plan->column_count;
    wire->type_oids = ARENA_ARRAY(packer->arena, uint32_t, plan->column_count);
    for (uint32_t i = 0; i < plan->column_count; i++) {
        wire->type_oids[i] = oid_of(plan->columns[i].type.type);
        packer->uses_collator |= plan->columns[i].type.type == SQL_COLLATED;
    }
    ARENA_GROW(packer->arena, program->nodes, program->n_nodes);
    program->nodes[program->n_nodes++] = wire;
    return wire;
}

static enum status add_nodes(struct packer *packer, const struct sql_plan *plan, Program *program) {
    if (plan == NULL) return STATUS_OK;
    TRY(add_nodes(packer, plan->left, program));
    if (plan->kind == SQL_PLAN_GATHER) return STATUS_OK; /* below joins, for the gateway only */
    if (plan->right)
        TRY(add_exprs(packer, plan->join.right_keys, plan->join.key_count,
                      add_node(packer, plan->right, program)));
    return pack_operator(packer, plan, add_node(packer, plan, program));
}

enum status sql_program_pack(const struct sql_plan *plan, struct sql_eval_context *context,
                             struct buf *out, struct sql_error *error) {
    return sql_program_pack_lazily(plan, context, NULL, out, error);
}

enum status sql_program_pack_lazily(const struct sql_plan *plan, struct sql_eval_context *context,
                                    struct sql_program_deferral *deferral, struct buf *out,
                                    struct sql_error *error) {
    if (deferral) deferral->cheapest = INFINITY;
    struct arena arena;
    arena_init(&arena, 0);
    struct packer packer = {&arena, context, error, .deferral = deferral};
    Program program = PROGRAM__INIT;
    enum status status = add_nodes(&packer, plan, &program);
    if (packer.uses_collator) program.collator_versions = text_of(sql_collator_versions(&arena));
    if (status == STATUS_OK) rpc_pack(out, &program.base);
    arena_deinit(&arena);
    return status;
}

/* Protobuf merges messages that follow each other, and concatenates their repeated fields. */
void sql_program_add_broadcast(const struct sql_plan_broadcast *rows, struct buf *program) {
    ProgramBroadcast wire = PROGRAM_BROADCAST__INIT, *list = &wire;
    wire.batches = mem_alloc((rows->count + 1) * sizeof(*wire.batches));
    for (; wire.n_batches < rows->count; wire.n_batches++)
        wire.batches[wire.n_batches] = rpc_bytes(rows->batches[wire.n_batches]);
    Program addition = PROGRAM__INIT;
    addition.broadcasts = &list;
    addition.n_broadcasts = 1;
    rpc_pack(program, &addition.base);
    mem_free(wire.batches);
}

/* ---- results --------------------------------------------------------------------------------- */

bool sql_result_pack(const struct sql_batch *batch, size_t limit_bytes, struct buf *out) {
    ProgramResult wire = PROGRAM_RESULT__INIT;
    struct buf values = BUF_INIT;
    for (uint32_t c = 0; c < batch->column_count; c++) {
        for (uint32_t i = 0; i < batch->selection.count && values.len <= limit_bytes; i++) {
            struct sql_datum value =
                sql_column_get(&batch->columns[c], sql_selected(batch->selection, i));
            row_element_put(&values, &value);
        }
    }
    wire.row_count = batch->selection.count;
    wire.values = rpc_bytes(buf_slice(&values));
    bool fits = program_result__get_packed_size(&wire) <= limit_bytes;
    if (fits) rpc_pack(out, &wire.base);
    buf_deinit(&values);
    return fits;
}

void sql_result_pack_error(const struct sql_error *error, struct buf *out) {
    ProgramResult wire = PROGRAM_RESULT__INIT;
    wire.sqlstate = text_of(error->sqlstate);
    wire.message = text_of(error->message);
    wire.detail = text_of(error->detail);
    wire.hint = text_of(error->hint);
    wire.position = (uint32_t)error->position;
    rpc_pack(out, &wire.base);
}
