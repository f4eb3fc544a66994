/* gin_query.c - from a condition to the terms that a matching row must have, by operator class. */
#include <math.h>

#include "gin_search.h"
#include "sql_array.h"
#include "sql_context.h"
#include "sql_tsquery.h"
#include "trigram.h"

/* Each list costs a round trip, and a few already leave little for the others to exclude. */
enum { INTERSECTED_TERMS_MAX = 16 };

/* The rows that at least `needed` of the inputs have. Takes the array, which is in the arena. */
static struct gin_postings *combine(struct gin_query *query, struct gin_postings **inputs,
                                    uint32_t count, uint32_t needed) {
    uint32_t kept = 0;
    for (uint32_t i = 0; i < count; i++)
        if (inputs[i] != NULL) inputs[kept++] = inputs[i];
    if (needed <= count - kept) return NULL;
    needed -= count - kept;
    if (kept == 1 && needed == 1) return inputs[0];
    struct gin_postings list = {
        .arena = &query->arena, .inputs = inputs, .input_count = kept, .needed = needed};
    return arena_dup(&query->arena, &list, sizeof(list));
}

/* The rows that have at least `needed` of the terms. */
static struct gin_postings *some_of(struct gin_query *query, const struct gin_terms *terms,
                                    uint32_t needed) {
    if (terms->count > GIN_SEARCH_TERMS_MAX) return NULL;
    struct gin_postings **inputs =
        ARENA_ARRAY(&query->arena, struct gin_postings *, terms->count + 1);
    for (uint32_t i = 0; i < terms->count; i++)
        inputs[i] = gin_open_term(query, terms->items[i]);
    return combine(query, inputs, terms->count, needed);
}

static struct gin_postings *all_of(struct gin_query *query, struct gin_terms *terms) {
    uint32_t stride = (terms->count + INTERSECTED_TERMS_MAX - 1) / INTERSECTED_TERMS_MAX, kept = 0;
    for (uint32_t i = 0; i < terms->count; i += stride)
        terms->items[kept++] = terms->items[i];
    terms->count = kept;
    return some_of(query, terms, kept);
}

/* ---- tsvector -------------------------------------------------------------------------------- */

static enum status open_lexeme(struct gin_query *query, const struct sql_tsquery_node *node,
                               struct gin_postings **out, struct sql_error *error) {
    struct gin_terms terms = {.arena = &query->arena};
    if (node->prefix) return gin_open_range(query, node->text, node->text, out, error);
    gin_terms_add(&terms, node->text);
    *out = gin_open_term(query, terms.items[0]);
    return STATUS_OK;
}

/* Weights and distances are left to the recheck. So is NOT: no key says that a row lacks a word. */
static enum status search_text(struct gin_query *query, struct slice operand,
                               struct gin_postings **out, struct sql_error *error) {
    struct sql_tsquery text = sql_tsquery_open(&query->arena, operand);
    struct gin_postings **lists = ARENA_ARRAY(&query->arena, struct gin_postings *, text.count + 1);
    uint32_t *depths = ARENA_ARRAY(&query->arena, uint32_t, text.count + 1);
    bool *wanted = ARENA_ARRAY(&query->arena, bool, text.count + 1);
    for (uint32_t i = text.count; i-- > 0;) { /* from the root down */
        const struct sql_tsquery_node *node = &text.nodes[i];
        wanted[i] = (wanted[i] || i + 1 == text.count) && node->kind != SQL_TSQUERY_NOT &&
                    depths[i] < GIN_SEARCH_DEPTH_MAX;
        if (!wanted[i] || node->kind == SQL_TSQUERY_LEXEME) continue;
        wanted[node->left] = wanted[node->right] = true;
        depths[node->left] = depths[node->right] = depths[i] + 1;
    }
    for (uint32_t i = 0; i < text.count; i++) {
        const struct sql_tsquery_node *node = &text.nodes[i];
        if (wanted[i] && node->kind == SQL_TSQUERY_LEXEME) {
            TRY(open_lexeme(query, node, &lists[i], error));
        } else if (wanted[i]) {
            struct gin_postings *pair[] = {lists[node->left], lists[node->right]};
            lists[i] = combine(query, arena_dup(&query->arena, pair, sizeof(pair)), 2,
                               node->kind == SQL_TSQUERY_OR ? 1 : 2);
        }
    }
    *out = text.count > 0 ? lists[text.count - 1] : combine(query, lists, 0, 1);
    return STATUS_OK;
}

/* ---- the other classes ----------------------------------------------------------------------- */

static enum status json_terms(struct gin_terms *terms, const char *op,
                              const struct sql_datum *operand, struct sql_error *error) {
    struct sql_datum copy = *operand;
    struct sql_array keys;
    if (op[0] == '@') return gin_terms_of_value(terms, SQL_GIN_JSONB_PATH, operand, error);
    TRY(sql_array_members(terms->arena, &copy, SQL_TEXT, &keys, error));
    for (uint32_t i = 0; i < keys.count; i++) {
        if (!keys.elements[i].is_null) gin_terms_add_json_key(terms, keys.elements[i].text);
        TRY(sql_arena_check(terms->arena, error));
    }
    return STATUS_OK;
}

/* An empty array is contained in any other. */
static enum status array_terms(struct gin_terms *terms, const char *op,
                               const struct sql_datum *operand, struct sql_error *error) {
    TRY(gin_terms_of_elements(terms, operand, error));
    if (op[0] == '<' || (op[0] == '=' && terms->count == 0)) gin_terms_add(terms, SLICE_EMPTY);
    return STATUS_OK;
}

static enum status trigram_terms(struct gin_terms *terms, const char *op, struct slice operand,
                                 struct sql_error *error) {
    struct trigrams trigrams;
    if (operand.len > TRIGRAMS_MAX / 2) return STATUS_OK; /* it might have too many */
    TRY(op[0] == '~' ? trigrams_of_pattern(terms->arena, operand, &trigrams, error)
                     : trigrams_of_text(terms->arena, operand, &trigrams, error));
    gin_terms_add_trigrams(terms, &trigrams);
    return STATUS_OK;
}

/* A similar text shares at least the threshold's fraction of the operand's trigrams. The margin
 * covers the rounding of similarity, which is a float. */
static enum status search_similar(struct gin_query *query, const struct gin_terms *terms,
                                  struct gin_postings **out, struct sql_error *error) {
    struct sql_eval_context context = {.arena = &query->arena,
                                       .objects = &query->request->context->objects};
    double threshold;
    TRY(trigram_threshold(&context, &threshold, error));
    *out = some_of(query, terms, (uint32_t)ceil(threshold * terms->count * 0.999));
    return STATUS_OK;
}

static enum status search_condition(struct gin_query *query, enum sql_gin_class class,
                                    const char *op, const struct sql_datum *operand,
                                    struct gin_postings **out, struct sql_error *error) {
    struct gin_terms terms = {.arena = &query->arena};
    if (class == SQL_GIN_TSVECTOR) return search_text(query, operand->text, out, error);
    TRY(class == SQL_GIN_SCALAR    ? gin_terms_of_value(&terms, class, operand, error)
        : class == SQL_GIN_ARRAY   ? array_terms(&terms, op, operand, error)
        : class == SQL_GIN_TRIGRAM ? trigram_terms(&terms, op, operand->text, error)
                                   : json_terms(&terms, op, operand, error));
    TRY(gin_terms_sort(&terms, error));
    if (strcmp(op, "%") == 0) return search_similar(query, &terms, out, error);
    bool any = strcmp(op, "&&") == 0 || strcmp(op, "<@") == 0 || strcmp(op, "?|") == 0;
    *out = any ? some_of(query, &terms, 1) : all_of(query, &terms);
    return STATUS_OK;
}

/* ---- all conditions -------------------------------------------------------------------------- */

/* The inequalities on one scalar column, which make one range. Both ends count as inclusive. */
struct scalar_range {
    struct slice low, high; /* empty: open */
};

static enum status narrow(struct gin_query *query, struct scalar_range *range, const char *op,
                          const struct sql_datum *operand, struct sql_error *error) {
    struct gin_terms terms = {.arena = &query->arena};
    TRY(gin_terms_of_value(&terms, SQL_GIN_SCALAR, operand, error));
    struct slice *end = op[0] == '<' ? &range->high : &range->low;
    int order = slice_compare(terms.items[0], *end);
    if (end->len == 0 || (op[0] == '<' ? order < 0 : order > 0)) *end = terms.items[0];
    return STATUS_OK;
}

enum status gin_query_build(struct gin_query *query, struct gin_postings **out,
                            struct sql_error *error) {
    const struct sql_plan_scan *scan = query->request->scan;
    uint32_t count = scan->bounds.search_count;
    struct gin_postings **inputs = ARENA_ARRAY(&query->arena, struct gin_postings *, 2 * count);
    struct scalar_range range = {0};
    for (uint32_t i = 0; i < count; i++) {
        const struct sql_search_condition *condition = &scan->bounds.search[i];
        const struct sql_datum *operand = &query->request->operands[i];
        enum sql_gin_class class = sql_gin_class_of(&scan->index->columns[condition->column]);
        query->column = condition->column;
        if (class == SQL_GIN_SCALAR && condition->op[0] != '=')
            TRY(narrow(query, &range, condition->op, operand, error));
        else
            TRY(search_condition(query, class, condition->op, operand, &inputs[i], error));
        bool ends_column = i + 1 == count || condition[1].column != condition->column;
        if (!ends_column || range.low.len + range.high.len == 0) continue;
        TRY(gin_open_range(query, range.low, range.high, &inputs[count + i], error));
        range = (struct scalar_range){0};
    }
    *out = combine(query, inputs, 2 * count, 2 * count);
    return sql_arena_check(&query->arena, error);
}
