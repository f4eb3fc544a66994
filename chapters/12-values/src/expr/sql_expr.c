/* sql_expr.c - bound expressions as trees: comparing, copying, folding constants. */
#include "sql_expr.h"

#include "row_codec.h"
#include "sql_array.h"
#include "sql_corrections.h"
#include "sql_datetime.h"
#include "time_zone.h"

const struct sql_expr *sql_expr_strip_relabel(const struct sql_expr *expr) {
    while (expr->kind == SQL_EXPR_CAST && expr->typmod < 0 &&
           (expr->cast.cast == NULL || expr->cast.cast->function == NULL)) {
        expr = expr->args[0];
    }
    return expr;
}

const struct sql_expr *sql_expr_strip_widening(const struct sql_expr *expr) {
    while (expr->kind == SQL_EXPR_CAST) {
        const struct sql_expr *arg = expr->args[0];
        bool relabel = expr->cast.cast != NULL && expr->cast.cast->function == NULL &&
                       sql_type_storage(expr->type) == sql_type_storage(arg->type);
        bool wider =
            sql_type_is_integer(expr->type) && sql_type_is_integer(arg->type) &&
            sql_type_info(expr->type)->length_bytes > sql_type_info(arg->type)->length_bytes;
        if (expr->typmod >= 0 || (!relabel && !wider)) break;
        expr = arg;
    }
    return expr;
}

const char *sql_expr_operator(const struct sql_expr *expr) {
    if (expr->kind != SQL_EXPR_CALL || !expr->call.is_operator || expr->arg_count != 2) return NULL;
    return expr->call.function->name;
}

bool sql_expr_returns_rows(const struct sql_expr *expr) {
    return expr->kind == SQL_EXPR_CALL && expr->call.function->rows != NULL;
}

const struct sql_enum *sql_expr_checked_domain(const struct sql_expr *expr) {
    return expr->kind == SQL_EXPR_CALL ? expr->call.domain : NULL;
}

static bool is_volatile_call(const struct sql_expr *node) {
    return node->kind == SQL_EXPR_CALL && node->call.function->volatility == SQL_VOLATILE;
}

static bool varies_by_row(const struct sql_expr *node) {
    return node->kind == SQL_EXPR_COLUMN || node->kind == SQL_EXPR_AGGREGATE ||
           is_volatile_call(node) || sql_expr_returns_rows(node);
}

bool sql_expr_is_runtime_constant(const struct sql_expr *expr) {
    return !sql_expr_any(expr, varies_by_row);
}

static bool varies_in_execution(const struct sql_expr *node) {
    return varies_by_row(node) || node->kind == SQL_EXPR_OUTER || node->kind == SQL_EXPR_WINDOW;
}

bool sql_expr_is_fixed(const struct sql_expr *expr) {
    return !sql_expr_any(expr, varies_in_execution);
}

bool sql_expr_is_membership(const struct sql_expr *expr) {
    const struct sql_expr *test = expr->quantified.test;
    return strcmp(test->call.function->name, expr->negated ? "<>" : "=") == 0 &&
           sql_expr_strip_relabel(test->args[0])->kind == SQL_EXPR_COLUMN &&
           sql_expr_strip_relabel(test->args[1])->kind == SQL_EXPR_COLUMN;
}

static bool is_column(const void *index, const struct sql_expr *node) {
    return node->kind == SQL_EXPR_COLUMN && node->column.index == *(const uint32_t *)index;
}

bool sql_expr_uses_column(const struct sql_expr *expr, uint32_t index) {
    return sql_expr_find(expr, is_column, &index) != NULL;
}

bool sql_expr_is_volatile(const struct sql_expr *expr) {
    return sql_expr_any(expr, is_volatile_call);
}

/* AT TIME ZONE 'UTC' needs no tz database, in which two nodes might differ. */
static bool is_at_fixed_zone(const struct sql_expr *call) {
    int32_t east_seconds;
    if (strcmp(call->call.function->name, "timezone") != 0) return false;
    const struct sql_expr *zone = call->args[0];
    return zone->kind == SQL_EXPR_CONST && zone->type == SQL_TEXT && !zone->constant.is_null &&
           time_zone_abbreviation(zone->constant.text, &east_seconds);
}

/* concat and its kin take any type, and need a clock where a cast to text would. */
static bool prints_by_clock(const struct sql_expr *call) {
    for (uint32_t i = 0; i < call->arg_count && call->call.function->result == SQL_TEXT; i++)
        if (sql_cast_needs_clock(call->args[i]->type, SQL_TEXT)) return true;
    return false;
}

bool sql_expr_node_may_be_stored(const struct sql_expr *expr) {
    if (expr->kind == SQL_EXPR_CAST && expr->enumeration) return false;
    if (expr->kind == SQL_EXPR_CAST) return !sql_cast_needs_clock(expr->args[0]->type, expr->type);
    if (expr->kind == SQL_EXPR_CALL && expr->call.function->schema) return false;
    if (expr->kind != SQL_EXPR_CALL || is_at_fixed_zone(expr)) return true;
    return expr->call.function->volatility == SQL_IMMUTABLE && !prints_by_clock(expr);
}

/* The keys of an aggregate or a window follow its own arguments. */
static uint32_t contributing_args(const struct sql_expr *expr) {
    if (expr->kind == SQL_EXPR_WINDOW && expr->window.keys_apart) return expr->window.arg_count;
    bool apart = expr->kind == SQL_EXPR_AGGREGATE && expr->aggregate.keys_apart;
    return expr->arg_count - (apart ? expr->aggregate.order_count : 0);
}

static struct sql_derived_collation derive(const struct sql_expr *expr) {
    bool has_collation = expr->type == SQL_COLLATED ||
                         sql_collation_of(expr->type, SQL_COLLATION_NONE) != SQL_COLLATION_NONE;
    if (expr->collation != SQL_COLLATION_NONE || !has_collation || expr->kind == SQL_EXPR_SUBQUERY)
        return (struct sql_derived_collation){expr->collation, .is_explicit = expr->collated};
    return sql_derive_collation(expr->args, contributing_args(expr));
}

/* Collations that sort by bytes may be mixed, and the first of them wins. */
static bool is_exclusive(enum sql_collation collation) {
    return sql_collation_is_linguistic(collation) || collation == SQL_COLLATION_CONFLICT;
}

static void merge(struct sql_derived_collation *found, enum sql_collation next) {
    bool yields = !found->is_explicit && found->first == SQL_COLLATION_DEFAULT;
    if (found->first == SQL_COLLATION_NONE || (yields && is_exclusive(next))) found->first = next;
    if (next == SQL_COLLATION_NONE || next == found->first || is_exclusive(found->other)) return;
    if (found->is_explicit || next != SQL_COLLATION_DEFAULT) found->other = next;
}

struct sql_derived_collation sql_derive_collation(struct sql_expr *const *values, uint32_t count) {
    struct sql_derived_collation found = {0};
    for (uint32_t i = 0; i < count; i++) {
        if (!values[i]) continue;
        struct sql_derived_collation next = derive(values[i]);
        if (next.is_explicit && !found.is_explicit) found = next;
        if (next.is_explicit != found.is_explicit) continue;
        merge(&found, next.first);
        merge(&found, next.other);
    }
    bool is_default = !found.is_explicit && found.first == SQL_COLLATION_DEFAULT;
    return is_default ? (struct sql_derived_collation){0} : found;
}

static enum sql_collation settle(struct sql_derived_collation derived) {
    if (derived.other && (is_exclusive(derived.first) || is_exclusive(derived.other)))
        return SQL_COLLATION_CONFLICT;
    bool is_default = derived.is_explicit && derived.first == SQL_COLLATION_DEFAULT;
    return is_default ? SQL_COLLATION_NONE : derived.first;
}

enum sql_collation sql_expr_input_collation(const struct sql_expr *expr) {
    return settle(sql_derive_collation(expr->args, expr->arg_count));
}

enum sql_collation sql_expr_collation(const struct sql_expr *expr) { return settle(derive(expr)); }

static enum sql_type element_or_self(enum sql_type type) {
    return sql_type_is_array(type) ? sql_type_element(type) : type;
}

/* Does it convert between an OID, such as a regclass, and the object's name? */
static bool needs_catalog(const struct sql_expr *expr) {
    if (expr->kind != SQL_EXPR_CAST && expr->kind != SQL_EXPR_CALL) return false;
    if (expr->kind == SQL_EXPR_CAST && sql_type_is_array(expr->args[0]->type) &&
        !sql_type_is_array(expr->type))
        return false; /* the text of an array has the numbers */
    enum sql_type to = element_or_self(expr->type);
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        enum sql_type from = element_or_self(expr->args[i]->type);
        if (sql_type_is_object(from) && sql_type_is_string(to)) return true;
        if (sql_type_is_string(from) && sql_type_is_object(to)) return true;
    }
    return false;
}

bool sql_expr_node_is_immutable(const struct sql_expr *expr) {
    return sql_expr_node_may_be_stored(expr) && !needs_catalog(expr) &&
           !sql_expr_checked_domain(expr);
}

/* Functions such as encode() take a bytea as such. Casts, and functions of any type, may print
 * it. */
static bool may_print_bytea(const struct sql_expr *expr, uint32_t arg) {
    if (element_or_self(expr->args[arg]->type) != SQL_BYTEA) return false;
    if (element_or_self(expr->type) == SQL_BYTEA) return false;
    return expr->kind != SQL_EXPR_CALL || expr->call.function->args[0] != SQL_BYTEA;
}

bool sql_expr_node_follows_styles(const struct sql_expr *expr) {
    enum sql_type to = element_or_self(expr->type);
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        enum sql_type from = element_or_self(expr->args[i]->type);
        bool has_style = from == SQL_DATE || from == SQL_TIMESTAMP || from == SQL_TIMESTAMPTZ ||
                         from == SQL_INTERVAL;
        if (has_style && sql_type_storage(to) == SQL_STORE_BYTES) return true;
        if (expr->kind == SQL_EXPR_CAST && to == SQL_INTERVAL && sql_type_is_string(from))
            return true;
    }
    return false;
}

/* The text of a float depends on extra_float_digits, that of a bytea on bytea_output, and that of a
 * date or interval on its style. The conversion still counts as immutable, so that an index may use
 * it; but it is not folded. */
static bool prints_by_setting(const struct sql_expr *expr) {
    if (sql_expr_node_follows_styles(expr)) return true;
    if (sql_type_storage(element_or_self(expr->type)) != SQL_STORE_BYTES) return false;
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        enum sql_type type = element_or_self(expr->args[i]->type);
        if (type == SQL_FLOAT4 || type == SQL_FLOAT8) return true;
        if (may_print_bytea(expr, i)) return true;
    }
    return false;
}

enum { OTHER_ZONE = 1, OTHER_DATE_ORDER = 2, OTHER_STYLES = 4, OTHER_OUTPUT = 8 };

unsigned sql_changed_settings(const struct sql_clock *clock) {
    if (!clock) return 0;
    const struct time_zone *zone = clock->zone;
    unsigned changed = 0;
    if (zone && (zone->change_count > 0 || time_zone_at(zone, 0).east_seconds != 0))
        changed |= OTHER_ZONE;
    if (clock->date_order != SQL_DATE_MDY) changed |= OTHER_DATE_ORDER;
    if (!sql_has_default_styles(clock)) changed |= OTHER_STYLES;
    if (clock->rounds_floats || clock->escapes_bytea) changed |= OTHER_OUTPUT;
    return changed;
}

/* extract(epoch FROM t) is the same in every time zone, although extract is not. */
static bool extracts_epoch(const struct sql_expr *expr) {
    if (expr->kind != SQL_EXPR_CALL ||
        !sql_is_among(slice_of_string(expr->call.function->name), " extract date_part "))
        return false;
    const struct sql_expr *field = expr->args[0];
    return field->kind == SQL_EXPR_CONST && !field->constant.is_null &&
           slice_equal(field->constant.text, SLICE_LITERAL("epoch"));
}

static bool reads_zone(const struct sql_expr *expr) {
    bool has_moment = element_or_self(expr->type) == SQL_TIMESTAMPTZ;
    for (uint32_t i = 0; i < expr->arg_count; i++)
        has_moment |= element_or_self(expr->args[i]->type) == SQL_TIMESTAMPTZ;
    return has_moment && !sql_expr_node_may_be_stored(expr) && !extracts_epoch(expr);
}

static bool reads_date_order(const struct sql_expr *expr) {
    enum sql_type to = element_or_self(expr->type);
    return expr->kind == SQL_EXPR_CAST &&
           sql_type_is_string(element_or_self(expr->args[0]->type)) &&
           (to == SQL_DATE || to == SQL_TIMESTAMP || to == SQL_TIMESTAMPTZ);
}

bool sql_expr_node_reads_settings(const void *clock, const struct sql_expr *expr) {
    unsigned changed = sql_changed_settings(clock);
    return ((changed & OTHER_ZONE) && reads_zone(expr)) ||
           ((changed & OTHER_DATE_ORDER) && reads_date_order(expr)) ||
           ((changed & OTHER_STYLES) && sql_expr_node_follows_styles(expr)) ||
           ((changed & OTHER_OUTPUT) && prints_by_setting(expr));
}

/* The same value in every evaluation: no columns, params, aggregates, volatile or stable calls. */
static bool is_constant(const struct sql_expr *expr) {
    if (expr->kind == SQL_EXPR_COLUMN || expr->kind == SQL_EXPR_AGGREGATE) return false;
    if (expr->kind == SQL_EXPR_WINDOW || expr->type == SQL_COLLATED) return false;
    if (expr->kind == SQL_EXPR_PARAM || expr->kind == SQL_EXPR_OUTER) return false;
    if (expr->kind == SQL_EXPR_SUBQUERY || sql_expr_returns_rows(expr)) return false;
    if (!sql_expr_node_is_immutable(expr) || prints_by_setting(expr)) return false;
    if (expr->kind == SQL_EXPR_CALL && expr->call.zone_history) return false;
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        if (!is_constant(expr->args[i])) return false;
    }
    return true;
}

uint32_t sql_expr_cost(const struct sql_expr *expr) {
    enum { SUBQUERY_COST = 1000 };
    uint32_t cost = expr->kind == SQL_EXPR_CALL;
    if (expr->kind == SQL_EXPR_SUBQUERY) cost = SUBQUERY_COST;
    if (expr->kind == SQL_EXPR_CAST) cost = sql_expr_strip_relabel(expr) == expr;
    if (expr->kind == SQL_EXPR_IN) cost = expr->arg_count - 1;
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        cost += sql_expr_cost(expr->args[i]);
    }
    return cost;
}

/* ---- equality ------------------------------------------------------------------------------- */

static bool same_order(const struct sql_window_order *a, const struct sql_window_order *b,
                       uint32_t count) {
    for (uint32_t i = 0; i < count; i++) {
        if (a[i].descending != b[i].descending || a[i].nulls_first != b[i].nulls_first)
            return false;
    }
    return true;
}

static bool same_window(const struct sql_window *a, const struct sql_window *b) {
    if (a->partition_count != b->partition_count || a->order_count != b->order_count) return false;
    if (!same_order(a->order, b->order, a->order_count)) return false;
    return a->frame.mode == b->frame.mode && a->frame.start == b->frame.start &&
           a->frame.end == b->frame.end && a->frame.exclusion == b->frame.exclusion;
}

static bool same_node(const struct sql_expr *a, const struct sql_expr *b) {
    switch (a->kind) {
    case SQL_EXPR_CONST:
        return sql_datum_identical(&a->constant, &b->constant);
    case SQL_EXPR_COLUMN:
        return a->column.index == b->column.index && a->column.relation == b->column.relation;
    case SQL_EXPR_PARAM:
        return a->param == b->param;
    case SQL_EXPR_OUTER:
        return a->outer == b->outer;
    case SQL_EXPR_SUBQUERY:
        return a->subquery == b->subquery;
    case SQL_EXPR_CALL:
        if (a->call.function->schema) return b->call.function->schema; /* the last argument tells */
        return a->call.function == b->call.function &&
               a->call.zone_history == b->call.zone_history && sql_calls_agree(a, b);
    case SQL_EXPR_CAST:
        /* Whether it was written matters only to a text that is too long for the modifier. */
        return a->cast.cast == b->cast.cast &&
               (a->cast.context == b->cast.context || a->typmod == -1);
    case SQL_EXPR_QUANTIFIED:
        return sql_expr_equal(a->quantified.test, b->quantified.test);
    case SQL_EXPR_WINDOW:
        return a->window.function == b->window.function &&
               a->window.aggregate == b->window.aggregate &&
               a->window.arg_count == b->window.arg_count &&
               a->window.has_filter == b->window.has_filter &&
               same_window(a->window.over, b->window.over);
    case SQL_EXPR_AGGREGATE:
        if ((a->aggregate.filter == NULL) != (b->aggregate.filter == NULL)) return false;
        if (a->aggregate.filter != NULL &&
            !sql_expr_equal(a->aggregate.filter, b->aggregate.filter)) {
            return false;
        }
        return a->aggregate.aggregate == b->aggregate.aggregate &&
               a->aggregate.distinct == b->aggregate.distinct &&
               a->aggregate.star == b->aggregate.star &&
               same_order(a->aggregate.order, b->aggregate.order, a->aggregate.order_count);
    default:
        return true;
    }
}

/* The catalogs show x IN (1, 2) as x = ANY (ARRAY[1, 2]), and an index that is restored from that
 * form must match the same statements. */
static bool same_members(const struct sql_expr *list, const struct sql_expr *any) {
    const struct sql_expr *value = any->args[0], *members = any->args[1];
    struct sql_array array;
    if (members->kind != SQL_EXPR_CONST || members->constant.is_null ||
        (value->type == SQL_BPCHAR) != (list->args[0]->type == SQL_BPCHAR))
        return false;
    struct reader reader = sql_array_read(&members->constant, &array);
    enum sql_type type = list->args[0]->type;
    bool same = array.count == list->arg_count - 1 &&
                (type == array.element || (type == SQL_VARCHAR && array.element == SQL_TEXT));
    struct arena arena;
    arena_init(&arena, 0);
    for (uint32_t i = 1; same && i < list->arg_count; i++) {
        struct sql_datum member = row_element_get(&reader, array.element, &arena);
        same = list->args[i]->kind == SQL_EXPR_CONST &&
               sql_datum_identical(&list->args[i]->constant, &member);
    }
    arena_deinit(&arena);
    return same &&
           sql_expr_equal(sql_expr_strip_relabel(list->args[0]), sql_expr_strip_relabel(value));
}

bool sql_expr_equal(const struct sql_expr *a, const struct sql_expr *b) {
    return sql_expr_equal_at(NULL, a, b);
}

bool sql_expr_equal_at(struct pace *pace, const struct sql_expr *a, const struct sql_expr *b) {
    enum { STEPS_A_NODE = 10 };
    pace_give_way(pace, STEPS_A_NODE);
    if (a->kind != b->kind || a->type != b->type || a->typmod != b->typmod) return false;
    if (a->negated != b->negated) return false;
    if (sql_expr_checked_domain(a) && sql_expr_checked_domain(b))
        return a->call.domain->type == b->call.domain->type &&
               sql_expr_equal_at(pace, a->args[0], b->args[0]);
    if (a->kind == SQL_EXPR_IN && !a->quantified.test != !b->quantified.test)
        return b->quantified.test ? same_members(a, b) : same_members(b, a);
    if (a->arg_count != b->arg_count || !same_node(a, b)) return false;
    if (a->styled != b->styled && sql_expr_node_follows_styles(a)) return false;
    for (uint32_t i = 0; i < a->arg_count; i++) {
        if (!sql_expr_equal_at(pace, a->args[i], b->args[i])) return false;
    }
    return true;
}

struct sql_expr *sql_expr_copy(struct arena *arena, const struct sql_expr *expr) {
    enum { STEPS_A_NODE = 100 };
    pace_give_way(arena_pace(arena), STEPS_A_NODE);
    struct sql_expr *copy = arena_dup(arena, expr, sizeof *expr);
    copy->args = ARENA_ARRAY(arena, struct sql_expr *, expr->arg_count + 1);
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        copy->args[i] = sql_expr_copy(arena, expr->args[i]);
    }
    if (expr->kind == SQL_EXPR_CONST) copy->constant = sql_datum_dup(arena, &expr->constant);
    if (expr->kind == SQL_EXPR_AGGREGATE && expr->aggregate.filter != NULL) {
        copy->aggregate.filter = sql_expr_copy(arena, expr->aggregate.filter);
    }
    return copy;
}

void sql_expr_substitute_param(struct sql_expr *param, const struct sql_datum *values) {
    const struct sql_datum *value = &values[param->param];
    if (!value->is_null && value->type != param->type) return; /* evaluation reports that */
    param->kind = SQL_EXPR_CONST;
    param->constant = value->is_null ? sql_datum_null(param->type) : *value;
}

/* ---- folding -------------------------------------------------------------------------------- */

static bool is_bool_constant(const struct sql_expr *expr, bool value) {
    return expr->kind == SQL_EXPR_CONST && !expr->constant.is_null &&
           expr->constant.boolean == value;
}

static struct sql_expr *make_constant(struct arena *arena, const struct sql_expr *at,
                                      struct sql_datum value) {
    struct sql_expr *constant = ARENA_NEW(arena, struct sql_expr);
    *constant = (struct sql_expr){.kind = SQL_EXPR_CONST,
                                  .type = at->type,
                                  .typmod = at->typmod,
                                  .position = at->position,
                                  .enumeration = at->enumeration,
                                  .constant = value};
    constant->constant.type = at->type;
    for (uint32_t i = 0; i < at->arg_count && !constant->enumeration; i++) {
        if (sql_type_enum(at->args[i]->type) == sql_type_enum(at->type))
            constant->enumeration = at->args[i]->enumeration;
    }
    return constant;
}

/* Drops what does not matter (true in AND). A deciding part decides the whole, wherever it stands,
 * as in PostgreSQL: the order of evaluation is not promised. */
static struct sql_expr *fold_and_or(struct arena *arena, struct sql_expr *expr) {
    bool deciding = expr->kind == SQL_EXPR_OR;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        if (is_bool_constant(expr->args[i], deciding))
            return make_constant(arena, expr, sql_datum_bool(deciding));
        if (!is_bool_constant(expr->args[i], !deciding)) expr->args[kept++] = expr->args[i];
    }
    expr->arg_count = kept;
    if (kept == 0) return make_constant(arena, expr, sql_datum_bool(!deciding));
    return kept == 1 ? expr->args[0] : expr;
}

/* Drops branches that are never taken, and all after one that always is. */
static struct sql_expr *fold_case(struct sql_expr *expr) {
    uint32_t kept = 0;
    uint32_t last = expr->arg_count - 1;
    struct sql_expr *otherwise = expr->args[last];
    for (uint32_t i = 0; i + 1 < expr->arg_count; i += 2) {
        struct sql_expr *when = expr->args[i];
        bool never = is_bool_constant(when, false) ||
                     (when->kind == SQL_EXPR_CONST && when->constant.is_null);
        if (never) continue;
        if (is_bool_constant(when, true)) {
            otherwise = expr->args[i + 1];
            break;
        }
        expr->args[kept++] = when;
        expr->args[kept++] = expr->args[i + 1];
    }
    expr->args[kept++] = otherwise;
    expr->arg_count = kept;
    return kept == 1 ? otherwise : expr;
}

/* Drops NULLs. If the first argument that remains is a constant, no other is ever evaluated. */
static struct sql_expr *fold_coalesce(struct sql_expr *expr) {
    uint32_t kept = 0;
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        struct sql_expr *arg = expr->args[i];
        if (arg->kind != SQL_EXPR_CONST || !arg->constant.is_null) expr->args[kept++] = arg;
    }
    expr->arg_count = kept > 0 ? kept : 1;
    return kept <= 1 || expr->args[0]->kind == SQL_EXPR_CONST ? expr->args[0] : expr;
}

/* A strict function of a NULL is NULL, whatever its other arguments are. */
static bool is_null_call(const struct sql_expr *expr) {
    bool strict = expr->kind == SQL_EXPR_CAST;
    if (expr->kind == SQL_EXPR_CALL) {
        const struct sql_function *function = expr->call.function;
        strict =
            !function->not_strict && function->volatility != SQL_VOLATILE && function->rows == NULL;
    }
    for (uint32_t i = 0; strict && i < expr->arg_count; i++) {
        const struct sql_expr *arg = expr->args[i];
        if (arg->kind == SQL_EXPR_CONST && arg->constant.is_null) return true;
    }
    return false;
}

/* Puts a constant in place of an expression that is one, unless that fails or is too large. */
static enum status evaluate(struct arena *arena, struct pace *pace, struct sql_expr **expr,
                            struct sql_error *error) {
    enum { FOLD_MEMORY_BYTES = 1 << 20 }; /* repeat('x', 1000000000) is not for a plan to keep */
    struct budget budget;
    struct arena scratch;
    budget_init(&budget, "constant", FOLD_MEMORY_BYTES, arena->budget);
    budget.pace = pace;
    arena_init_from(&scratch, &budget);
    struct sql_eval_context context = {.arena = &scratch};
    struct sql_datum value;
    enum status status = sql_expr_eval_datum(*expr, &context, &value, error);
    if (status == STATUS_OK && !scratch.over_budget && !pace_stopped(pace)) {
        *expr = make_constant(arena, *expr, sql_datum_dup(arena, &value));
    }
    arena_deinit(&scratch);
    budget_deinit(&budget);
    return status;
}

/* Not inlined: its error would otherwise lie in every frame of the recursion below. */
__attribute__((noinline)) static struct sql_expr *
fold_to_constant(struct arena *arena, struct pace *pace, struct sql_expr *expr) {
    struct sql_error ignored;
    (void)evaluate(arena, pace, &expr, &ignored);
    return expr;
}

static bool has_names(const struct sql_expr *node) { return sql_type_has_names(node->type); }

enum status sql_expr_check_folded(struct arena *arena, struct sql_expr *expr,
                                  struct sql_error *error) {
    if (expr->kind == SQL_EXPR_CONST || !is_constant(expr)) return STATUS_OK;
    if (sql_expr_any(expr, has_names)) return STATUS_OK; /* it may need the catalog */
    enum status status = evaluate(arena, arena_pace(arena), &expr, error);
    if (status == STATUS_OK || strncmp(error->sqlstate, "22", 2) == 0) return status;
    if (strcmp(error->sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0) return status; /* NaN::int */
    sql_error_clear(error);
    return STATUS_OK;
}

static struct sql_expr *fold(struct arena *arena, struct pace *pace, struct sql_expr *expr) {
    enum { STEPS_A_NODE = 100 };
    if (expr->kind == SQL_EXPR_CONST) return expr;
    (void)pace_step(arena_pace(arena), STEPS_A_NODE); /* stopped: its owner sees it */
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        expr->args[i] = fold(arena, pace, expr->args[i]);
    }
    if (expr->kind == SQL_EXPR_AND || expr->kind == SQL_EXPR_OR) expr = fold_and_or(arena, expr);
    if (expr->kind == SQL_EXPR_CASE) expr = fold_case(expr);
    if (expr->kind == SQL_EXPR_COALESCE) expr = fold_coalesce(expr);
    if (is_null_call(expr) && expr->type != SQL_COLLATED)
        return make_constant(arena, expr, sql_datum_null(expr->type));
    bool done = expr->kind == SQL_EXPR_CONST || !is_constant(expr);
    return done ? expr : fold_to_constant(arena, pace, expr);
}

static enum status count_down(void *arg) {
    int *slices_left = arg;
    return --*slices_left > 0 ? STATUS_OK : STATUS_TOO_LARGE;
}

/* Without a pace, as when a descriptor is loaded, nothing else can run meanwhile. Expensive
 * constants are then left to the statements that evaluate the expression. */
struct sql_expr *sql_expr_fold(struct arena *arena, struct sql_expr *expr) {
    int slices_left = 4;
    struct pace limited = {.ask = count_down, .arg = &slices_left};
    return fold(arena, arena_pace(arena) ? arena_pace(arena) : &limited, expr);
}
