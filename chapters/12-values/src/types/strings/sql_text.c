/* sql_text.c - making, copying and searching texts that may be huge: in portions, at the pace of
 * the statement. */
#include "sql_collator.h"
#include "sql_registry.h"
#include "sql_unicode.h"

enum { PORTION_BYTES = 1 << 20 }; /* between two looks at the pace */

/* ---- making ---------------------------------------------------------------------------------- */

enum status sql_text_room(struct sql_eval_context *context, uint64_t len, uint8_t **out,
                          struct sql_error *error) {
    *out = NULL;
    if (len > SQL_TEXT_MAX_BYTES) {
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, "requested length too large");
    }
    TRY(sql_budget_check(context->arena->budget, len, error));
    *out = arena_alloc(context->arena, len + 1);
    return STATUS_OK;
}

static size_t portion(size_t len) { return len < PORTION_BYTES ? len : PORTION_BYTES; }

uint8_t *sql_text_put(struct sql_eval_context *context, uint8_t *to, struct slice text) {
    uint8_t *end = to + text.len;
    while (text.len > 0) {
        size_t len = portion(text.len);
        if (!pace_step(arena_pace(context->arena), len)) break;
        memcpy(to, text.data, len);
        to += len;
        text = slice_from(text, len);
    }
    return end;
}

uint8_t *sql_text_put_repeated(struct sql_eval_context *context, uint8_t *to, struct slice piece,
                               size_t size_bytes) {
    if (size_bytes <= piece.len) return sql_text_put(context, to, slice_of(piece.data, size_bytes));
    size_t done = (size_t)(sql_text_put(context, to, piece) - to);
    while (done < size_bytes) { /* goes on from what is there, which doubles */
        size_t from = done % piece.len;
        size_t len = size_bytes - done < done - from ? size_bytes - done : done - from;
        (void)sql_text_put(context, to + done, slice_of(to + from, portion(len)));
        done += portion(len);
    }
    return to + size_bytes;
}

enum status sql_text_result(struct sql_eval_context *context, struct slice text,
                            struct sql_datum *out, struct sql_error *error) {
    uint8_t *room;
    TRY(sql_text_room(context, text.len, &room, error));
    (void)sql_text_put(context, room, text);
    out->text = slice_of(room, text.len);
    return STATUS_OK;
}

enum status sql_text_take(struct sql_eval_context *context, struct buf *text, enum status status,
                          struct sql_datum *out, struct sql_error *error) {
    if (status == STATUS_OK) status = sql_text_result(context, buf_slice(text), out, error);
    buf_deinit(text);
    return status;
}

enum status sql_text_may_grow(struct arena *arena, const struct buf *text,
                              struct sql_error *error) {
    enum { STEPS_A_PART = 60 };
    if (!pace_step(arena_pace(arena), STEPS_A_PART)) return sql_arena_check(arena, error);
    if (text->len > SQL_TEXT_MAX_BYTES)
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, "requested length too large");
    return sql_budget_check(arena->budget, text->len, error);
}

/* A copy in which the letters from `first` on are `shift` further on in ASCII. */
static enum status change_case(struct sql_eval_context *context, struct slice text, uint8_t first,
                               int shift, struct sql_datum *out, struct sql_error *error) {
    TRY(sql_text_result(context, text, out, error));
    uint8_t *letters = (uint8_t *)(uintptr_t)out->text.data;
    for (size_t done = 0; done < text.len; done += PORTION_BYTES) {
        size_t end = done + portion(text.len - done);
        if (!pace_step(arena_pace(context->arena), end - done)) break;
        for (size_t i = done; i < end; i++)
            letters[i] = (uint8_t)(letters[i] + ((uint8_t)(letters[i] - first) < 26 ? shift : 0));
    }
    return STATUS_OK;
}

bool sql_text_is_ascii(struct slice text) {
    uint8_t bits = 0;
    for (size_t i = 0; i < text.len; i++)
        bits |= text.data[i];
    return bits < 0x80;
}

/* Removes the first character of a text that is not empty. */
uint32_t sql_utf8_take(struct slice *text) {
    size_t len = sql_utf8_offset(*text, 1);
    uint32_t code = len == 1 ? text->data[0] : text->data[0] & (0x7FU >> len);
    for (size_t i = 1; i < len; i++)
        code = code << 6 | (text->data[i] & 0x3FU);
    *text = slice_from(*text, len);
    return code;
}

static enum status map_characters(struct sql_eval_context *context, struct slice text,
                                  enum sql_letter_case target, struct sql_datum *out,
                                  struct sql_error *error) {
    enum { STEPS_PER_CHARACTER = 10, CHARACTER_BYTES_MAX = 4 };
    struct buf mapped = BUF_INIT;
    bool in_word = false;
    enum sql_collation icu = context->locale.collation;
    TRY(sql_budget_check(context->arena->budget, (icu ? 6 : 2) * (uint64_t)text.len, error));
    if (sql_collation_is_icu(icu))
        return sql_text_take(context, &mapped,
                             sql_collator_map_case(icu, target, text, &mapped, error), out, error);
    while (text.len > 0 && pace_step(arena_pace(context->arena), STEPS_PER_CHARACTER)) {
        uint8_t bytes[CHARACTER_BYTES_MAX];
        uint32_t code = sql_utf8_take(&text);
        bool in_locale = context->locale.unicode || code < 0x80;
        bool upper = target == SQL_CASE_UPPER || (target == SQL_CASE_INITIALS && !in_word);
        if (in_locale) code = upper ? sql_unicode_upper(code) : sql_unicode_lower(code);
        in_word = target == SQL_CASE_INITIALS && in_locale && sql_unicode_is_alphanumeric(code);
        buf_append(&mapped, bytes, sql_utf8_encode(code, bytes));
    }
    return sql_text_take(context, &mapped, STATUS_OK, out, error);
}

enum status sql_text_initcap(struct sql_eval_context *context, struct slice text,
                             struct sql_datum *out, struct sql_error *error) {
    return map_characters(context, text, SQL_CASE_INITIALS, out, error);
}

enum status sql_text_lower(struct sql_eval_context *context, struct slice text,
                           struct sql_datum *out, struct sql_error *error) {
    if (context->locale.unicode && !sql_text_is_ascii(text))
        return map_characters(context, text, SQL_CASE_LOWER, out, error);
    return change_case(context, text, 'A', 'a' - 'A', out, error);
}

enum status sql_text_upper(struct sql_eval_context *context, struct slice text,
                           struct sql_datum *out, struct sql_error *error) {
    if (context->locale.unicode && !sql_text_is_ascii(text))
        return map_characters(context, text, SQL_CASE_UPPER, out, error);
    return change_case(context, text, 'a', 'A' - 'a', out, error);
}

/* ---- searching ------------------------------------------------------------------------------- */

/* memmem takes a time that is linear in both texts. It looks at a portion of the text after the
 * other, each as long as the needle at least, so that all of them together are linear, too. */
size_t sql_text_find(struct sql_eval_context *context, struct slice text, struct slice needle,
                     size_t from) {
    if (needle.len == 0) return from <= text.len ? from : SIZE_MAX;
    while (from <= text.len && needle.len <= text.len - from) {
        const uint8_t *start = text.data + from;
        size_t window = needle.len + (needle.len > PORTION_BYTES ? needle.len : PORTION_BYTES);
        if (window > text.len - from) window = text.len - from;
        const uint8_t *at = memmem(start, window, needle.data, needle.len);
        size_t passed = at == NULL ? window - needle.len + 1 : (size_t)(at - start);
        if (!pace_step(arena_pace(context->arena), passed + needle.len)) break;
        from += passed;
        if (at != NULL) return from;
    }
    return SIZE_MAX;
}

/* ---- characters ------------------------------------------------------------------------------ */

/* Eight bytes at a time: how many of them begin a character, that is, are not 10xxxxxx. */
static size_t characters_in_word(const uint8_t *bytes) {
    const uint64_t ones = UINT64_C(0x0101010101010101);
    uint64_t word;
    memcpy(&word, bytes, sizeof word);
    uint64_t follows = (word >> 7) & ~(word >> 6) & ones;
    return 8 - (size_t)(follows * ones >> 56);
}

size_t sql_utf8_length(struct slice text) {
    size_t count = 0;
    size_t at = 0;
    for (; text.len - at >= 8; at += 8)
        count += characters_in_word(text.data + at);
    for (; at < text.len; at++)
        count += (text.data[at] & 0xC0) != 0x80;
    return count;
}

size_t sql_utf8_offset(struct slice text, size_t count) {
    size_t at = 0;
    for (; text.len - at >= 8; at += 8) {
        size_t here = characters_in_word(text.data + at);
        if (here > count) break; /* the one wanted begins among these */
        count -= here;
    }
    for (; at < text.len; at++) {
        if ((text.data[at] & 0xC0) == 0x80) continue;
        if (count-- == 0) break;
    }
    return at;
}

size_t sql_utf8_encode(uint32_t code, uint8_t *out) {
    size_t len = code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;
    static const uint8_t lead[] = {0, 0x00, 0xC0, 0xE0, 0xF0};
    for (size_t i = len - 1; i > 0; i--) {
        out[i] = (uint8_t)(0x80 | (code & 0x3F));
        code >>= 6;
    }
    out[0] = (uint8_t)(lead[len] | code);
    return len;
}

struct slice sql_text_unwrap(struct slice text) {
    uint8_t quote = 0;
    size_t at = 1;
    if (text.len == 0 || text.data[0] != '(') return text;
    for (int depth = 1; depth > 0 && at < text.len; at++) {
        uint8_t c = text.data[at];
        if (quote == 0) depth += (c == '(') - (c == ')');
        if (quote == 0 ? c == '\'' || c == '"' : c == quote) quote ^= c;
    }
    return at == text.len && at > 1 ? slice_of(text.data + 1, text.len - 2) : text;
}
