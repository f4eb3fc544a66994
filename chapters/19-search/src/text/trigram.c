/* trigram.c - see trigram.h. */
#include "trigram.h"

#include "pace_sort.h"
#include "sql_object.h"
#include "sql_text.h"
#include "sql_unicode.h"

enum { CODE_BITS = 21, CODE_MASK = (1 << CODE_BITS) - 1, STEPS_PER_CHARACTER = 30 };

/* The last three characters, of which 0 is one that is not known. */
#define WINDOW_MASK ((UINT64_C(1) << 3 * CODE_BITS) - 1)
#define BEFORE_WORD ((uint64_t)' ' << CODE_BITS | ' ')

static int compare_trigrams(const void *a, const void *b) {
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static enum status keep_distinct(struct arena *arena, struct trigrams *set,
                                 struct sql_error *error) {
    uint32_t kept = 0;
    pace_sort(arena_pace(arena), set->items, set->count, sizeof *set->items, compare_trigrams);
    TRY(sql_arena_check(arena, error));
    for (uint32_t i = 0; i < set->count; i++)
        if (kept == 0 || set->items[i] != set->items[kept - 1]) set->items[kept++] = set->items[i];
    set->count = kept;
    if (kept <= TRIGRAMS_MAX) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                         "a text can have at most %d different trigrams", TRIGRAMS_MAX);
}

/* In lower case. Between words it is a blank, and for a wildcard 0. */
static uint32_t take_character(struct slice *text, bool is_pattern) {
    uint32_t code = sql_utf8_take(text);
    if (is_pattern && (code == '%' || code == '_')) return 0;
    if (is_pattern && code == '\\' && text->len > 0) code = sql_utf8_take(text);
    code = sql_unicode_lower(code);
    return sql_unicode_is_alphanumeric(code) || sql_unicode_is_vowel_sign(code) ? code : ' ';
}

static enum status collect(struct arena *arena, struct slice text, bool is_pattern,
                           struct trigrams *out, struct sql_error *error) {
    size_t capacity = text.len < 2UL * TRIGRAMS_MAX ? text.len + 2 : 2UL * TRIGRAMS_MAX;
    *out = (struct trigrams){arena_alloc(arena, capacity * sizeof *out->items), 0};
    uint64_t window = BEFORE_WORD;
    for (bool ended = false; !ended && pace_step(arena_pace(arena), STEPS_PER_CHARACTER);) {
        ended = text.len == 0;
        uint32_t code = ended ? ' ' : take_character(&text, is_pattern);
        uint64_t previous = window & CODE_MASK, before_previous = window >> CODE_BITS & CODE_MASK;
        window = (window << CODE_BITS | code) & WINDOW_MASK;
        if (code != 0 && previous != 0 && before_previous != 0 && (code != ' ' || previous != ' '))
            out->items[out->count++] = window;
        if (code == ' ') window = BEFORE_WORD;
        if (out->count == capacity) TRY(keep_distinct(arena, out, error));
    }
    return keep_distinct(arena, out, error);
}

enum status trigrams_of_text(struct arena *arena, struct slice text, struct trigrams *out,
                             struct sql_error *error) {
    return collect(arena, text, false, out, error);
}

enum status trigrams_of_pattern(struct arena *arena, struct slice pattern, struct trigrams *out,
                                struct sql_error *error) {
    return collect(arena, pattern, true, out, error);
}

struct slice trigram_text(struct arena *arena, uint64_t trigram) {
    uint8_t *bytes = arena_alloc(arena, TRIGRAM_MAX_BYTES);
    size_t len = 0;
    for (int shift = 2 * CODE_BITS; shift >= 0; shift -= CODE_BITS)
        len += sql_utf8_encode((uint32_t)(trigram >> shift) & CODE_MASK, bytes + len);
    return slice_of(bytes, len);
}

float trigram_similarity(struct trigrams a, struct trigrams b) {
    uint32_t shared = 0;
    for (uint32_t i = 0, j = 0; i < a.count && j < b.count;) {
        int order = compare_trigrams(&a.items[i], &b.items[j]);
        shared += order == 0;
        i += order <= 0;
        j += order >= 0;
    }
    return shared == 0 ? 0 : (float)shared / (float)(a.count + b.count - shared);
}

enum status trigram_threshold(struct sql_eval_context *context, double *out,
                              struct sql_error *error) {
    struct sql_datum name = sql_datum_text(SQL_TEXT, SLICE_LITERAL(TRIGRAM_SETTING));
    struct sql_datum setting = {.type = SQL_TEXT}, threshold;
    TRY(sql_object_ask(context->objects, SQL_ASK_SETTING, &name, 1, context->arena, &setting,
                       error));
    TRY(sql_datum_parse(context->arena, NULL, SQL_TYPED(SQL_FLOAT8), setting.text, &threshold,
                        error));
    *out = threshold.float8;
    return STATUS_OK;
}
