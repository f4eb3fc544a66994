/* sql_planner_ends.c - ends that a condition sets to a column without being a comparison with it.
 *
 *   s LIKE 'abc%'                  s >= 'abc' and s <= 'abd': texts are in the order of their bytes
 *   s ~ '^(abc)$'                  s >= 'abc' and s <= 'abc': how psql asks for a name
 *   a > 5 OR (a = 5 AND b > 7)     a >= 5: paging by key
 *   day < a timestamp              day <= its date: the comparison itself casts the column
 *
 * Such an end lets through more than the condition does, which therefore stays a filter
 * (PostgreSQL's "lossy" index conditions, like_support.c). */
#include "sql_expected_values.h"
#include "sql_planner_internal.h"

/* What every text that matches begins with; in the arena. */
static size_t like_prefix(struct arena *arena, struct slice pattern, uint8_t **out) {
    size_t len = 0;
    *out = arena_alloc(arena, pattern.len + 1);
    for (size_t i = 0; i < pattern.len && pattern.data[i] != '%' && pattern.data[i] != '_'; i++) {
        if (pattern.data[i] == '\\' && ++i == pattern.len) break;
        (*out)[len++] = pattern.data[i];
    }
    return len;
}

/* Makes the text greater than all that begin with it. A character whose last byte cannot grow in
 * UTF-8 is dropped. Returns the new length; 0: there is no such text. */
static size_t text_behind(uint8_t *text, size_t len) {
    while (len > 0 && (text[len - 1] == 0x7F || text[len - 1] == 0xBF)) {
        do
            len--;
        while (len > 0 && (text[len] & 0xC0) == 0x80);
    }
    if (len > 0) text[len - 1]++;
    return len;
}

/* Not of char(n), which is matched with its blanks and ordered without them. */
static struct sql_expr *like_end(struct planner *planner, const struct sql_expr *like,
                                 const struct sql_expr *side, bool low) {
    struct sql_build build = {.arena = planner->arena};
    const struct sql_expr *text = like->args[0], *pattern = like->args[1];
    uint8_t *prefix;
    if (text->type != SQL_TEXT || !sql_expr_equal(sql_expr_strip_widening(text), side)) return NULL;
    if (pattern->kind != SQL_EXPR_CONST || pattern->constant.is_null) return NULL;
    size_t len = like_prefix(planner->arena, pattern->constant.text, &prefix);
    if (!low) len = text_behind(prefix, len);
    if (len == 0) return NULL;
    return sql_build_const(&build, sql_datum_text(SQL_TEXT, slice_of(prefix, len)), 0);
}

static bool strip_ends(struct slice *text, char first, char last) {
    if (text->len < 2 || text->data[0] != first || text->data[text->len - 1] != last) return false;
    *text = slice_of(text->data + 1, text->len - 2);
    return true;
}

/* The only text that a regular expression of the form ^literal$ or ^(literal)$ matches. */
static struct sql_expr *regex_end(struct planner *planner, const struct sql_expr *match,
                                  const struct sql_expr *side) {
    static const char special[] = "^$.[]()|*+?{}\\";
    struct sql_build build = {.arena = planner->arena};
    const struct sql_expr *text = match->args[0], *pattern = match->args[match->arg_count - 1];
    if (text->type != SQL_TEXT || !sql_expr_equal(sql_expr_strip_widening(text), side)) return NULL;
    if (pattern->kind != SQL_EXPR_CONST || pattern->constant.is_null) return NULL;
    struct slice rest = pattern->constant.text;
    if (!strip_ends(&rest, '^', '$')) return NULL;
    (void)strip_ends(&rest, '(', ')');
    uint8_t *literal = arena_alloc(planner->arena, rest.len + 1);
    size_t len = 0;
    for (size_t i = 0; i < rest.len; i++) {
        bool is_escaped = rest.data[i] == '\\' && i + 1 < rest.len;
        i += is_escaped;
        if (is_escaped != (strchr(special, rest.data[i]) != NULL)) return NULL;
        literal[len++] = rest.data[i];
    }
    return sql_build_const(&build, sql_datum_text(SQL_TEXT, slice_of(literal, len)), 0);
}

static bool is_date_as_timestamp(const struct sql_expr *expr, const struct sql_expr *date) {
    return expr->kind == SQL_EXPR_CAST && date->type == SQL_DATE &&
           (expr->type == SQL_TIMESTAMP || expr->type == SQL_TIMESTAMPTZ) &&
           sql_expr_equal(expr->args[0], date);
}

/* Moves the end one day outward, since a time zone may skip or repeat a midnight. On the first days
 * of the calendar that date may not exist, so the end is infinite there. */
static enum status widen_date_end(struct sql_build *build, const struct sql_expr *timestamp,
                                  bool low, struct sql_expr **end, struct sql_error *error) {
    struct sql_expr *margin = sql_build_const(build, sql_datum_int(SQL_INT4, low ? -1 : 1), 0);
    struct sql_expr *earliest = sql_build_string(build, SLICE_LITERAL("4713-01-01 00:00+00 BC"), 0);
    struct sql_expr *infinite =
        sql_build_string(build, low ? SLICE_LITERAL("-infinity") : SLICE_LITERAL("infinity"), 0);
    struct sql_expr *too_early;
    TRY(sql_build_operator(build, SLICE_LITERAL("<"), sql_expr_copy(build->arena, timestamp),
                           earliest, 0, &too_early, error));
    TRY(sql_build_operator(build, SLICE_LITERAL("+"), *end, margin, 0, end, error));
    return sql_build_case(build, NULL, &too_early, &infinite, 1, *end, 0, end, error);
}

static struct sql_expr *date_end(struct planner *planner, struct sql_expr *timestamp, bool low) {
    struct sql_build build = {.arena = planner->arena};
    struct sql_error ignored = {0};
    struct sql_expr *end = NULL;
    enum status status = sql_build_cast(&build, sql_expr_copy(planner->arena, timestamp),
                                        (struct sql_typed){SQL_DATE, -1}, 0, &end, &ignored);
    if (status == STATUS_OK && timestamp->type == SQL_TIMESTAMPTZ)
        status = widen_date_end(&build, timestamp, low, &end, &ignored);
    if (status != STATUS_OK) return NULL;
    end = sql_expr_fold(planner->arena, end);
    sql_predict_values(planner->arena, planner->planning->clock, end);
    return end;
}

struct sql_expr *planner_implied_end(struct planner *planner, const struct sql_expr *expr,
                                     const struct sql_expr *side, bool low) {
    const char *op = sql_expr_operator(expr);
    struct sql_expr *end = NULL;
    if (op && strcmp(op, "~~") == 0) return like_end(planner, expr, side, low);
    if (op && strcmp(op, "~") == 0) return regex_end(planner, expr, side);
    for (uint32_t i = 0; expr->kind == SQL_EXPR_AND && i < expr->arg_count && !end; i++)
        end = planner_implied_end(planner, expr->args[i], side, low);
    for (uint32_t i = 0; expr->kind == SQL_EXPR_OR && i < expr->arg_count; i++) {
        struct sql_expr *own = planner_implied_end(planner, expr->args[i], side, low);
        if (!own || (end && !sql_expr_equal(own, end))) return NULL;
        end = own;
    }
    struct comparison test = planner_comparison(expr);
    bool limits = test.op[0] == '=' || test.op[0] == (low ? '>' : '<');
    /* A scan without an OUTER in its bounds can be read once for all who ask. */
    if (!limits || planner_has_outer(test.value)) return end;
    if (is_date_as_timestamp(test.side, side)) return date_end(planner, test.value, low);
    return sql_expr_equal(test.side, side) ? test.value : end;
}
