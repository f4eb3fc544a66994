/* sql_planner_search.c - the conditions that an inverted index can search for.
 *
 * Such an index yields a superset of the matching rows, so the scan tests these conditions again
 * (sql_plan_scan.recheck). */
#include "mem.h"
#include "sql_datetime.h"
#include "sql_index_method.h"
#include "sql_planner_internal.h"

enum { CONDITIONS_MAX = 16 }; /* further ones are only filters */

/* With the indexed value on their left. */
static const char *const operators[] = {
    [SQL_GIN_TSVECTOR] = " @@ ",        [SQL_GIN_JSONB] = " @> ? ?| ?& ",
    [SQL_GIN_JSONB_PATH] = " @> ",      [SQL_GIN_ARRAY] = " @> <@ && = ",
    [SQL_GIN_TRIGRAM] = " ~~ ~~* % = ", [SQL_GIN_SCALAR] = " = < <= > >= ",
};

/* The operator that means the same with its operands exchanged; or NULL. */
static const char *commutator(const char *op) {
    static const char *const pairs[] = {"@>", "<@", "<",  ">",  "<=", ">=", "=",
                                        "=",  "@@", "@@", "&&", "&&", "%",  "%"};
    for (size_t i = 0; i < ARRAY_LEN(pairs); i++)
        if (strcmp(op, pairs[i]) == 0) return pairs[i ^ 1];
    return NULL;
}

/* Equal values of the two types have the same key. */
static bool are_alike(enum sql_type a, enum sql_type b) {
    if (a == b || (sql_type_is_integer(a) && sql_type_is_integer(b))) return true;
    return sql_type_is_string(a) && sql_type_is_string(b) && a != SQL_BPCHAR && b != SQL_BPCHAR;
}

/* Is argument `side` of the expression index column `column`, and the other one an operand? */
static bool match(const struct access *access, uint32_t column, const struct sql_expr *expr,
                  uint32_t side, struct sql_search_condition *out) {
    const struct sql_index_column *indexed = &access->index->columns[column];
    enum sql_gin_class class = sql_gin_class_of(indexed);
    const char *op = sql_expr_operator(expr);
    if (op != NULL && side == 1) op = commutator(op);
    if (op == NULL || !sql_is_among(slice_of_string(op), operators[class])) return false;
    const struct sql_expr *value = expr->args[side];
    struct sql_expr *operand = expr->args[1 - side];
    if (!sql_expr_equal(sql_expr_strip_widening(value), access->indexed[column])) return false;
    if (!sql_expr_is_runtime_constant(operand) || !planner_may_copy(operand)) return false;
    if (!are_alike(value->type, indexed->type.type)) return false;
    bool compares_keys = class == SQL_GIN_SCALAR || class == SQL_GIN_ARRAY;
    if (compares_keys && !are_alike(value->type, operand->type)) return false;
    *out =
        (struct sql_search_condition){.column = column, .op = op, .operand = operand, .test = expr};
    return true;
}

bool planner_find_search(struct planner *planner, struct access *access) {
    struct sql_search_condition *found =
        ARENA_ARRAY(planner->arena, struct sql_search_condition, CONDITIONS_MAX);
    uint32_t count = 0;
    for (uint32_t column = 0; column < access->index->column_count && planner_pass(planner);
         column++) {
        for (uint32_t i = 0; i < planner->conjunct_count && count < CONDITIONS_MAX; i++) {
            const struct sql_expr *expr = planner->conjuncts[i].expr;
            if (!planner_is_available(planner, access, i)) continue;
            access->taken[i] = match(access, column, expr, 0, &found[count]) ||
                               match(access, column, expr, 1, &found[count]);
            count += access->taken[i];
        }
    }
    access->bounds.search = found;
    access->bounds.search_count = count;
    return count > 0;
}
