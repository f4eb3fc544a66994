/* sql_expansion.c - see sql_expansion.h. */
#include "sql_expansion.h"

#include <ctype.h>
#include <stdlib.h>

#include "sql_lexer.h"

static int compare_positions(const void *a, const void *b) {
    const struct sql_expansion *left = a, *right = b;
    return (left->position > right->position) - (left->position < right->position);
}

void sql_expansions_add(struct arena *arena, struct sql_expansions *expansions,
                        struct sql_expansion expansion) {
    ARENA_GROW(arena, expansions->items, expansions->count);
    expansions->items[expansions->count++] = expansion;
}

void sql_mentioned_ids(struct arena *arena, const struct sql_expansions *expansions, uint64_t **ids,
                       size_t *count) {
    for (size_t m = 0; m < expansions->mention_count; m++) {
        uint64_t id = expansions->mentions[m].id;
        for (size_t i = 0; i < *count && id != 0; i++)
            if ((*ids)[i] == id) id = 0;
        if (id == 0) continue;
        ARENA_GROW(arena, *ids, *count);
        (*ids)[(*count)++] = id;
    }
}

static bool is_word_byte(uint8_t c) { return isalnum(c) || c == '_' || c >= 0x80; }

static bool is_before_parenthesis(struct sql_lexer lexer) {
    struct sql_token next;
    struct sql_error ignored;
    return sql_lexer_next(&lexer, &next, &ignored) != STATUS_OK || next.kind == TOKEN_END ||
           next.self == '(';
}

static enum status expand(struct arena *arena, struct slice text, struct sql_expansions *expansions,
                          struct buf *out, struct sql_error *error) {
    const struct sql_expansion *next = expansions->items;
    const struct sql_expansion *end = next + expansions->count;
    const uint8_t *copied = text.data;
    struct sql_lexer lexer;
    struct sql_token token;
    if (expansions->count > 0)
        qsort(expansions->items, expansions->count, sizeof *next, compare_positions);
    sql_lexer_init(&lexer, arena, text);
    TRY(sql_lexer_next(&lexer, &token, error));
    for (; token.kind != TOKEN_END && next < end; next++) {
        while (token.kind != TOKEN_END && token.position < next->position)
            TRY(sql_lexer_next(&lexer, &token, error));
        if (token.position != next->position) continue; /* of a `*` that was not written */
        const uint8_t *begin = token.source.data;
        bool is_function = next->tokens == SQL_FUNCTION_NAME_TOKENS;
        for (int i = 1; is_function ? !is_before_parenthesis(lexer) : i < next->tokens; i++)
            TRY(sql_lexer_next(&lexer, &token, error));
        /* TABLE is short for SELECT * FROM. */
        bool is_table = next->tokens == 1 && token.keyword == KW_TABLE;
        bool is_short = is_table || token.kind == TOKEN_STRING || token.keyword == KW_NULL ||
                        slice_equal(token.source, SLICE_LITERAL("*"));
        bool is_qualified = expansions->of_rule && next->tokens > 1;
        if (next->tokens > 0 && !is_short && !is_qualified && !next->is_name) continue;
        buf_append(out, copied, (size_t)(begin - copied));
        /* In SELECT*FROM"t", only the star and the quote separate the words. */
        if (begin > text.data && is_word_byte(begin[-1]) && (*begin == '"' || *begin == '*'))
            buf_append_byte(out, ' ');
        if (is_table) buf_append_string(out, "SELECT ");
        buf_append_string(out, next->text);
        if (is_table) buf_append_string(out, " FROM");
        copied = next->tokens > 0 ? token.source.data + token.source.len : begin;
        if (copied != begin && copied < text.data + text.len && is_word_byte(*copied))
            buf_append_byte(out, ' ');
        while (next + 1 < end && next[1].position == next->position)
            next++; /* bound twice */
    }
    buf_append(out, copied, (size_t)(text.data + text.len - copied));
    return STATUS_OK;
}

enum status sql_expand(struct arena *arena, struct slice text, struct sql_expansions *expansions,
                       const char **out, struct sql_error *error) {
    struct buf expanded = BUF_INIT;
    enum status status = expand(arena, text, expansions, &expanded, error);
    *out = arena_string(arena, buf_slice(&expanded));
    buf_deinit(&expanded);
    return status;
}
