/* sql_binder_effects.c - decides whether a statement must be executed row by row.
 *
 * The executor computes an expression for a whole batch before it turns to the next one. Functions
 * with side effects make that order visible: currval would see the last nextval of the batch, and
 * a lock would be taken for rows that LIMIT discards. Such statements get batches of one row.
 *
 * nextval is the exception worth making, because each request to a sequence is a commit and bulk
 * inserts depend on one request per batch. It stays batched if no other call uses its sequence and
 * every row that it is computed for is consumed.
 *
 * Stored code counts as running statements of its own unless sql_routine_prover shows otherwise.
 * Its declared volatility proves nothing: a STABLE function may call one that writes. */
#include "sql_binder_internal.h"
#include "sql_datetime.h"

enum { ANY_SEQUENCE = 0, SEQUENCE_USES_MAX = 256 };

struct sequence_use {
    int64_t oid; /* ANY_SEQUENCE: not known before execution */
    bool advances;
};

static bool calls(const struct sql_expr *expr, const char *names) {
    return expr->kind == SQL_EXPR_CALL &&
           sql_is_among(slice_of_string(expr->call.function->name), names);
}

static struct sequence_use sequence_use_of(const struct sql_expr *call) {
    const struct sql_expr *name = call->arg_count > 0 ? call->args[0] : NULL;
    bool known = name && name->kind == SQL_EXPR_CONST && !name->constant.is_null;
    return (struct sequence_use){known ? name->constant.integer : ANY_SEQUENCE,
                                 calls(call, " nextval ")};
}

static bool interfere(struct sequence_use a, struct sequence_use b) {
    return (a.advances || b.advances) &&
           (a.oid == b.oid || a.oid == ANY_SEQUENCE || b.oid == ANY_SEQUENCE);
}

static void raise_level(struct binder *binder, enum sql_effects level) {
    if (level > binder->effects.level) binder->effects.level = level;
}

static void use_sequence(struct binder *binder, struct sequence_use use) {
    struct bind_effects *effects = &binder->effects;
    bool full = effects->sequence_count == SEQUENCE_USES_MAX;
    raise_level(binder, full ? SQL_EFFECTS_ROW_BY_ROW : SQL_EFFECTS_BATCHED);
    if (effects->level > SQL_EFFECTS_BATCHED) return;
    for (uint32_t i = 0; i < effects->sequence_count; i++) {
        if (interfere(use, effects->sequences[i])) effects->level = SQL_EFFECTS_ROW_BY_ROW;
    }
    BIND_APPEND(binder, effects->sequences, effects->sequence_count, use);
}

static enum sql_effects prove(const struct binder *binder, const RoutineDescriptor *routine,
                              const struct sql_table *table, const TriggerDescriptor *trigger) {
    const struct sql_objects *objects = binder->build->objects;
    if ((routine && !routine->self_contained) || !objects || !sql_routine_prover)
        return SQL_EFFECTS_INTERLEAVED;
    return sql_routine_prover(objects, routine, table, trigger);
}

void bind_effects_of_routine(struct binder *binder, const RoutineDescriptor *routine) {
    bool is_volatile = routine->volatility == SQL_VOLATILE;
    enum sql_effects level =
        is_volatile ? SQL_EFFECTS_INTERLEAVED : prove(binder, routine, NULL, NULL);
    binder->calls_volatile_routine |= is_volatile;
    raise_level(binder, level == SQL_EFFECTS_BATCHED ? SQL_EFFECTS_ROW_BY_ROW : level);
}

void bind_effects_of_call(struct binder *binder, const struct sql_expr *call) {
    if (call->kind != SQL_EXPR_CALL) return;
    bool is_volatile = call->call.function->volatility == SQL_VOLATILE;
    const RoutineDescriptor *routine = sql_expr_routine(call);
    binder->fickle_calls += is_volatile;
    if (routine) {
        bind_effects_of_routine(binder, routine);
    } else if (is_volatile && calls(call, " nextval currval lastval ")) {
        binder->effects.nextval_calls += calls(call, " nextval ");
        use_sequence(binder, sequence_use_of(call));
    } else if (is_volatile &&
               !calls(call, " random gen_random_bytes gen_random_uuid clock_timestamp ")) {
        binder->calls_volatile_routine |= calls(call, " pg_notify ");
        binder->effects.calls_set_config |= calls(call, " set_config ");
        raise_level(binder, SQL_EFFECTS_ROW_BY_ROW);
    }
}

void bind_effects_of_rule(struct binder *binder, const struct sql_expr *expr) {
    bind_effects_of_call(binder, expr);
    for (uint32_t i = 0; i < expr->arg_count; i++)
        bind_effects_of_rule(binder, expr->args[i]);
}

enum sql_effects sql_bind_effects(struct sql_build *build, struct sql_expr *const *exprs,
                                  uint32_t count) {
    struct binder binder = {.build = build, .arena = build->arena};
    for (uint32_t i = 0; i < count; i++)
        if (exprs[i]) bind_effects_of_rule(&binder, exprs[i]);
    return binder.effects.level;
}

void bind_effects_of_write(struct binder *binder, const struct sql_table *table,
                           enum sql_row_event event) {
    for (uint32_t i = 0; i < table->trigger_count; i++) {
        const TriggerDescriptor *trigger = table->triggers[i];
        if (trigger->enabled[0] == 'D' || !(trigger->events & event)) continue;
        const RoutineDescriptor *routine =
            sql_object_find_routine(&table->object, trigger->function_id);
        enum sql_effects level =
            routine ? prove(binder, routine, table, trigger) : SQL_EFFECTS_NONE;
        binder->calls_volatile_routine |= level == SQL_EFFECTS_INTERLEAVED;
        /* An AFTER trigger runs when all rows are written, but its condition runs among them. */
        if (!trigger->before) level = SQL_EFFECTS_NONE;
        enum sql_effects of_condition =
            trigger->condition[0] ? prove(binder, NULL, table, trigger) : SQL_EFFECTS_NONE;
        if (level == SQL_EFFECTS_BATCHED || of_condition == SQL_EFFECTS_BATCHED)
            use_sequence(binder, (struct sequence_use){ANY_SEQUENCE, true});
        raise_level(binder, level > of_condition ? level : of_condition);
    }
    if (event == SQL_ON_DELETE) return;
    /* VOLATILE is the default, and a table with such a check must still take a bulk load. */
    bool calls_volatile_routine = binder->calls_volatile_routine;
    for (uint32_t i = 0; i < table->check_count; i++)
        bind_effects_of_rule(binder, table->checks[i].bound);
    for (uint32_t i = 0; i < table->column_count; i++)
        if (table->columns[i].bound_value)
            bind_effects_of_rule(binder, table->columns[i].bound_value);
    binder->calls_volatile_routine = calls_volatile_routine;
}

static bool may_have_effects(const struct sql_expr *node) {
    if (node->kind == SQL_EXPR_SUBQUERY) return node->subquery->fickle;
    return node->kind == SQL_EXPR_CALL &&
           (node->call.function->volatility == SQL_VOLATILE || sql_expr_routine(node));
}

bool bound_limit_has_effects(const struct bound_select *select) {
    return sql_expr_any(select->limit, may_have_effects) ||
           sql_expr_any(select->offset, may_have_effects);
}

/* Stops at a set-returning call, which may be computed for rows beyond the limit. */
static bool count_nextval(void *count, struct sql_expr *node) {
    *(uint32_t *)count += calls(node, " nextval ");
    return !sql_expr_returns_rows(node);
}

/* LIMIT tells a select list directly below it how many rows to compute. */
static bool is_bounded_by_limit(const struct bound_select *select, uint32_t nextval_calls) {
    uint32_t in_outputs = 0;
    if (select->distinct || select->ties || select->rows) return false;
    for (uint32_t i = 0; i < select->output_count; i++) {
        if (!sql_expr_walk(select->outputs[i].expr, count_nextval, &in_outputs)) return false;
    }
    return in_outputs == nextval_calls;
}

void bind_effects_of_select(struct binder *binder, const struct bound_select *select,
                            uint32_t nextval_calls) {
    if (select->lock_count > 0 && bound_limit_has_effects(select))
        raise_level(binder, SQL_EFFECTS_ROW_BY_ROW);
    if (nextval_calls == 0) return;
    if (select->lock_count > 0 || (select->limit && !is_bounded_by_limit(select, nextval_calls)))
        raise_level(binder, SQL_EFFECTS_ROW_BY_ROW);
}

void bind_effects_of_partial_read(struct binder *binder, const struct bound_select *query) {
    if (query->calls_nextval) raise_level(binder, SQL_EFFECTS_ROW_BY_ROW);
}
