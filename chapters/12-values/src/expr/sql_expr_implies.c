/* sql_expr_implies.c - proves that one condition implies another, for partial indexes.
 *
 *   a > 7        implies   a > 5, a <> 3 and a IS NOT NULL
 *   a IN (1, 2)  implies   a < 3, and a = 1 OR a = 2 OR b = 9
 *
 * AND and OR are taken apart as in PostgreSQL's predtest.c. What remains are comparisons of one
 * expression with constants. A proof that fails or takes too long only costs an index. */
#include "sql_array.h"
#include "sql_expr.h"

enum { PROOF_STEPS_MAX = 20000 };
enum { LESS = 1, EQUAL = 2, GREATER = 4 };

/* `side` stands in one of the relations `accepts` to any of the values, or to all of them. */
struct value_test {
    const struct sql_expr *side; /* NULL: the condition is of another form */
    unsigned accepts;
    bool all;
    const struct sql_datum *values;
    uint32_t count;
};

struct proof {
    struct arena arena;
    int64_t steps_left;
};

static struct value_test list_test(struct proof *proof, const struct sql_expr *in) {
    struct value_test test = {sql_expr_strip_widening(in->args[0]),
                              in->negated ? LESS | GREATER : EQUAL, in->negated, NULL, 0};
    struct sql_datum *values = NULL;
    for (uint32_t i = 1; i < in->arg_count; i++) {
        struct sql_datum item = in->args[i]->constant;
        struct sql_array members;
        struct sql_error ignored = {0};
        if (in->args[i]->kind != SQL_EXPR_CONST || item.is_null ||
            (proof->steps_left -= 1 + (int64_t)sql_datum_steps(&item) / 8) < 0 ||
            sql_array_members(&proof->arena, &item, in->args[0]->type, &members, &ignored) !=
                STATUS_OK)
            return (struct value_test){0};
        for (uint32_t j = 0; j < members.count; j++) {
            ARENA_GROW(&proof->arena, values, test.count);
            values[test.count++] = members.elements[j];
        }
    }
    test.values = values;
    return test.count > 0 ? test : (struct value_test){0};
}

static struct value_test value_test(struct proof *proof, const struct sql_expr *expr) {
    static const struct sql_datum truth[] = {{.type = SQL_BOOL, .boolean = false},
                                             {.type = SQL_BOOL, .boolean = true}};
    if (expr->kind == SQL_EXPR_IN) return list_test(proof, expr);
    if (expr->kind == SQL_EXPR_COLUMN) return (struct value_test){expr, EQUAL, false, truth + 1, 1};
    bool is_true = expr->kind == SQL_EXPR_IS_TRUE;
    if ((is_true || expr->kind == SQL_EXPR_IS_FALSE || expr->kind == SQL_EXPR_NOT) &&
        !expr->negated)
        return (struct value_test){expr->args[0], EQUAL, false, truth + is_true, 1};
    const char *op = sql_expr_operator(expr);
    if (!op || !strstr("<= >= <>", op)) return (struct value_test){0};
    bool mirrored = expr->args[0]->kind == SQL_EXPR_CONST;
    const struct sql_expr *value = expr->args[!mirrored];
    if (value->kind != SQL_EXPR_CONST) return (struct value_test){0};
    unsigned accepts = (strchr(op, mirrored ? '>' : '<') ? LESS : 0U) |
                       (strchr(op, '=') ? EQUAL : 0U) |
                       (strchr(op, mirrored ? '<' : '>') ? GREATER : 0U);
    return (struct value_test){sql_expr_strip_widening(expr->args[mirrored]), accepts, false,
                               &value->constant, 1};
}

static bool is_text(enum sql_type type) { return type == SQL_TEXT || type == SQL_VARCHAR; }

/* Does x's relation to `a`, one of `known`, leave only relations to `b` that are `wanted`? */
static bool follows(unsigned known, const struct sql_datum *a, unsigned wanted,
                    const struct sql_datum *b) {
    bool integers = sql_type_is_integer(a->type) && sql_type_is_integer(b->type);
    bool texts = is_text(a->type) && is_text(b->type);
    if (a->is_null || b->is_null || (a->type != b->type && !integers && !texts)) return false;
    int order =
        integers ? (a->integer > b->integer) - (a->integer < b->integer) : sql_datum_compare(a, b);
    unsigned toward = order < 0 ? GREATER : LESS, away = order < 0 ? LESS : GREATER;
    unsigned possible = order == 0 ? known : known & toward ? LESS | EQUAL | GREATER : away;
    return (possible & ~wanted) == 0;
}

/* A list is an OR of its values, or with `all` an AND. */
static bool test_implies(struct proof *proof, struct value_test known, struct value_test wanted) {
    bool splits_known = known.count > 1 && (!known.all || wanted.count == 1);
    struct value_test *split = splits_known ? &known : &wanted;
    if (--proof->steps_left < 0) return false;
    if (split->count == 1)
        return follows(known.accepts, known.values, wanted.accepts, wanted.values);
    bool needs_each = splits_known ? !known.all : wanted.all;
    const struct sql_datum *end = split->values + split->count;
    for (split->count = 1; split->values < end; split->values++)
        if (test_implies(proof, known, wanted) != needs_each) return !needs_each;
    return needs_each;
}

/* `x > y` and the like are never true of a NULL. */
static bool excludes_null(const struct sql_expr *known, const struct sql_expr *side) {
    const char *op = sql_expr_operator(known);
    if (!op || !strpbrk(op, "=<>~") || known->call.function->not_strict) return false;
    return sql_expr_equal(sql_expr_strip_widening(known->args[0]), side) ||
           sql_expr_equal(sql_expr_strip_widening(known->args[1]), side);
}

static bool leaf_implies(struct proof *proof, const struct sql_expr *known,
                         const struct sql_expr *wanted) {
    struct value_test have = value_test(proof, known);
    if (wanted->kind == SQL_EXPR_IS_NULL && wanted->negated)
        return excludes_null(known, wanted->args[0]) ||
               (have.side && sql_expr_equal(have.side, wanted->args[0]));
    struct value_test need = value_test(proof, wanted);
    if (have.side && wanted->kind == SQL_EXPR_OR && !have.all && have.count > 1) {
        uint32_t proved = 0; /* each value of the list may prove another arm */
        for (uint32_t i = 0; i < have.count && proved == i; i++) {
            struct value_test single = {have.side, have.accepts, false, have.values + i, 1};
            for (uint32_t arm = 0; arm < wanted->arg_count && proved == i; arm++) {
                need = value_test(proof, wanted->args[arm]);
                proved += need.side && sql_expr_equal(have.side, need.side) &&
                          test_implies(proof, single, need);
            }
        }
        return proved == have.count;
    }
    return have.side && need.side && sql_expr_equal(have.side, need.side) &&
           test_implies(proof, have, need);
}

static bool implies(struct proof *proof, const struct sql_expr *known,
                    const struct sql_expr *wanted) {
    if (--proof->steps_left < 0) return false;
    if (sql_expr_equal(known, wanted)) return true;
    if (known->kind == SQL_EXPR_OR || wanted->kind == SQL_EXPR_AND) {
        bool arms = known->kind == SQL_EXPR_OR;
        for (uint32_t i = 0; i < (arms ? known : wanted)->arg_count; i++)
            if (!implies(proof, arms ? known->args[i] : known, arms ? wanted : wanted->args[i]))
                return false;
        return true;
    }
    for (uint32_t i = 0; wanted->kind == SQL_EXPR_OR && i < wanted->arg_count; i++)
        if (implies(proof, known, wanted->args[i])) return true;
    for (uint32_t i = 0; known->kind == SQL_EXPR_AND && i < known->arg_count; i++)
        if (implies(proof, known->args[i], wanted)) return true;
    return leaf_implies(proof, known, wanted);
}

bool sql_expr_implies(const struct sql_expr *known, const struct sql_expr *wanted) {
    struct proof proof = {.steps_left = PROOF_STEPS_MAX};
    arena_init(&proof.arena, 0);
    bool proved = implies(&proof, known, wanted);
    arena_deinit(&proof.arena);
    return proved;
}
