/* sql_regex_options.c - the options of a regular expression, as PCRE2's flags. */
#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include "mem.h"
#include "scan.h"
#include "sql_regex_translate.h"
#include "sql_text.h"

/* Those of the functions, and of (?i) at the beginning of a pattern. Later ones win. */
static const struct {
    uint8_t letter;
    uint32_t off, on;
} letters[] = {
    {'i', 0, PCRE2_CASELESS},
    {'c', PCRE2_CASELESS, 0},
    {'m', PCRE2_DOTALL, PCRE2_MULTILINE},
    {'n', PCRE2_DOTALL, PCRE2_MULTILINE},
    {'p', PCRE2_DOTALL | PCRE2_MULTILINE, 0},
    {'s', PCRE2_MULTILINE, PCRE2_DOTALL},
    {'w', 0, PCRE2_DOTALL | PCRE2_MULTILINE},
    {'q', 0, PCRE2_LITERAL},
    {'x', 0, PCRE2_EXTENDED},
    {'t', PCRE2_EXTENDED, 0},
    {'g', 0, 0}, /* all matches: the function's business */
};

static enum status set_options(struct slice options, uint32_t *flags, struct sql_error *error) {
    for (size_t i = 0; i < options.len; i++) {
        size_t at = 0;
        while (at < ARRAY_LEN(letters) && letters[at].letter != options.data[i])
            at++;
        if (at == ARRAY_LEN(letters) && (options.data[i] == 'b' || options.data[i] == 'e'))
            return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                 "regular expression option \"%c\" is not supported",
                                 options.data[i]);
        if (at == ARRAY_LEN(letters))
            return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                                 "invalid regular expression option: \"%.*s\"",
                                 (int)sql_utf8_offset(slice_from(options, i), 1),
                                 (const char *)options.data + i);
        *flags = (*flags & ~letters[at].off) | letters[at].on;
    }
    return STATUS_OK;
}

static uint8_t byte_at(struct slice text, size_t i) { return i < text.len ? text.data[i] : 0; }

/* ***: and ***= say how to read the rest, (?in) has options. */
enum status sql_regex_read_options(struct slice options, struct slice *pattern, uint32_t *flags,
                                   struct sql_error *error) {
    TRY(set_options(options, flags, error));
    if ((*flags & PCRE2_LITERAL) != 0) return STATUS_OK;
    struct slice literal = SLICE_LITERAL("***="), advanced = SLICE_LITERAL("***:");
    if (slice_has_prefix(*pattern, literal)) *flags |= PCRE2_LITERAL;
    if (slice_has_prefix(*pattern, literal) || slice_has_prefix(*pattern, advanced))
        *pattern = slice_from(*pattern, literal.len);
    size_t len = 2;
    while (is_letter(byte_at(*pattern, len)))
        len++;
    bool has_options = byte_at(*pattern, 0) == '(' && byte_at(*pattern, 1) == '?' && len > 2 &&
                       byte_at(*pattern, len) == ')';
    if (!has_options || (*flags & PCRE2_LITERAL) != 0) return STATUS_OK;
    TRY(set_options(slice_of(pattern->data + 2, len - 2), flags, error));
    *pattern = slice_from(*pattern, len + 1);
    return STATUS_OK;
}
