/* tokenizer.c - one function for each pattern. It takes the offset at which the pattern should
 * begin, and returns the offset of its end, or 0 if the text does not have it there. */
#include "tokenizer.h"

#include <strings.h>

#include "scan.h"
#include "sql_text.h"
#include "sql_unicode.h"

enum {
    STEPS_PER_BYTE = 4,
    /* A longer host would be dropped anyway. Without a limit, "a_a_a_..." takes quadratic time. */
    HOST_MAX_BYTES = 2048
};

/* ---- characters ------------------------------------------------------------------------------ */

/* Classes of characters, as bits. */
enum { DIGIT = 1, ASCII_LETTER = 2, OTHER_LETTER = 4, MARK = 8 };
enum {
    LETTER = ASCII_LETTER | OTHER_LETTER,
    ASCII_ALNUM = DIGIT | ASCII_LETTER,
    ALNUM = DIGIT | LETTER
};

/* 0 at the end. */
static uint8_t byte_at(const struct tokenizer *t, size_t at) {
    return at < t->text.len ? t->text.data[at] : 0;
}

static bool is_one_of(uint8_t byte, const char *bytes) { return byte != 0 && strchr(bytes, byte); }

/* Moves `at` past the character. */
static unsigned take_class(const struct tokenizer *t, size_t *at) {
    uint8_t byte = byte_at(t, *at);
    if (byte < 0x80) {
        ++*at;
        return is_digit(byte) ? DIGIT : is_letter(byte) ? ASCII_LETTER : 0;
    }
    struct slice rest = slice_from(t->text, *at);
    uint32_t code = sql_utf8_take(&rest);
    *at = t->text.len - rest.len;
    return sql_unicode_is_alphanumeric(code) ? OTHER_LETTER : sql_unicode_is_mark(code) ? MARK : 0;
}

static bool is_at(const struct tokenizer *t, size_t at, unsigned classes) {
    return take_class(t, &at) & classes;
}

/* Loops call this for every character, so that a huge token does not block the event loop. */
static bool goes_on(const struct tokenizer *t, size_t at) {
    return at < t->text.len && pace_step(t->pace, STEPS_PER_BYTE);
}

/* Skips characters of these classes or among `others`, and adds their classes to `seen`. */
static size_t skip_noting(const struct tokenizer *t, size_t at, unsigned classes,
                          const char *others, unsigned *seen) {
    for (size_t next = at; goes_on(t, at); at = next) {
        unsigned class = take_class(t, &next);
        if (!(class & classes) && !is_one_of(t->text.data[at], others)) break;
        *seen |= class;
    }
    return at;
}

static size_t skip(const struct tokenizer *t, size_t at, unsigned classes, const char *others) {
    unsigned ignored = 0;
    return skip_noting(t, at, classes, others, &ignored);
}

/* Ignores case. */
static size_t literal(const struct tokenizer *t, size_t at, const char *expected) {
    size_t len = strlen(expected);
    if (at + len > t->text.len) return 0;
    return strncasecmp((const char *)t->text.data + at, expected, len) == 0 ? at + len : 0;
}

/* ---- numbers --------------------------------------------------------------------------------- */

static size_t digits(const struct tokenizer *t, size_t at) {
    return is_digit(byte_at(t, at)) ? skip(t, at, DIGIT, "") : 0;
}

static size_t digits_after(const struct tokenizer *t, size_t at, uint8_t separator) {
    return byte_at(t, at) == separator ? digits(t, at + 1) : 0;
}

static size_t exponent(const struct tokenizer *t, size_t at) {
    if (!is_one_of(byte_at(t, at), "eE")) return 0;
    return digits(t, at + 1 + is_one_of(byte_at(t, at + 1), "+-"));
}

/* 12, 1.5, 1.5e-3, or a version, which has several dots and cannot have a sign. */
static size_t number(const struct tokenizer *t, size_t at) {
    bool has_sign = is_one_of(byte_at(t, at), "+-");
    size_t end = digits(t, at + has_sign), dots = 0;
    if (end == 0) return 0;
    for (size_t next; (next = digits_after(t, end, '.')) != 0; dots++)
        end = next;
    if (dots > 1) return has_sign ? 0 : end;
    return exponent(t, end) ? exponent(t, end) : end;
}

/* ---- addresses and paths --------------------------------------------------------------------- */

/* Labels joined by . - or _, and perhaps a port. The last label follows a dot and has two or more
 * letters and no digit. `labels_end` is the end of all labels, whether or not they are a host. */
static size_t host(const struct tokenizer *t, size_t at, size_t *labels_end) {
    size_t end = 0, limit = at + HOST_MAX_BYTES;
    *labels_end = at;
    for (bool after_dot = false; at < limit && is_at(t, at, ASCII_ALNUM); at = *labels_end + 1) {
        unsigned seen = 0;
        *labels_end = skip_noting(t, at, ASCII_ALNUM, "", &seen);
        if (after_dot && seen == ASCII_LETTER && *labels_end - at >= 2) end = *labels_end;
        after_dot = byte_at(t, *labels_end) == '.';
        if (!is_one_of(byte_at(t, *labels_end), ".-_")) break;
    }
    return end > 0 && digits_after(t, end, ':') ? digits_after(t, end, ':') : end;
}

/* The part of an e-mail address from the @ on. */
static size_t mail_domain(const struct tokenizer *t, size_t at) {
    size_t ignored;
    return byte_at(t, at) == '@' ? host(t, at + 1, &ignored) : 0;
}

static size_t url_path(const struct tokenizer *t, size_t at) {
    if (byte_at(t, at) != '/') return 0;
    size_t end = skip(t, at, ASCII_ALNUM, "!#$%&'()*+,-./:;=?@[]_~");
    return end > at + 1 ? end : 0;
}

static bool begins_file_name(uint8_t byte) {
    return is_letter(byte) || is_digit(byte) || byte == '_';
}

/* "a-1.tar.gz" */
static size_t file_name(const struct tokenizer *t, size_t at) {
    size_t end = 0;
    for (; begins_file_name(byte_at(t, at)); at = end + 1) {
        end = skip(t, at, ASCII_ALNUM, "_-");
        if (byte_at(t, end) != '.') break;
    }
    return end;
}

/* Components joined by slashes. A name may follow a dot or a tilde, which can also stand alone, but
 * not at the end. */
static size_t path(const struct tokenizer *t, size_t at) {
    for (size_t end = 0;; at++) {
        size_t name = at + is_one_of(byte_at(t, at), ".~"), name_end = file_name(t, name);
        uint8_t third = byte_at(t, at + 2);
        if (name_end > 0)
            at = end = name_end;
        else if (literal(t, at, "..") && (third == 0 || third == '/' || is_blank(third)))
            at = end = at + 2;
        else if (name > at)
            at = name;
        else
            return end;
        if (byte_at(t, at) != '/' || !goes_on(t, at)) return end;
    }
}

/* ---- markup ---------------------------------------------------------------------------------- */

static size_t entity(const struct tokenizer *t, size_t at) {
    size_t name = at + 1, end = name;
    if (literal(t, name, "#x"))
        end = skip(t, name += 2, DIGIT, "abcdefABCDEF");
    else if (literal(t, name, "#"))
        end = skip(t, ++name, DIGIT, "");
    else if (is_letter(byte_at(t, name)) || is_one_of(byte_at(t, name), ":_"))
        end = skip(t, name, ALNUM, ":_.-");
    return end > name ? literal(t, end, ";") : 0;
}

/* To the closing >. */
static size_t attributes(const struct tokenizer *t, size_t at) {
    for (;; at++) {
        at = skip(t, at, ASCII_ALNUM, "=-_#/:.&?%~ \t\n\v\f\r");
        uint8_t quote = byte_at(t, at);
        if (!is_one_of(quote, "'\"")) return literal(t, at, ">");
        for (at++; byte_at(t, at) != quote; at += byte_at(t, at) == '\\' ? 2 : 1)
            if (!goes_on(t, at)) return 0;
    }
}

static size_t comment_end(const struct tokenizer *t, size_t at) {
    for (; goes_on(t, at); at++)
        if (t->text.data[at] == '-' && literal(t, at, "-->")) return at + strlen("-->");
    return 0;
}

/* Also notes where a script or a style sheet begins and ends. */
static size_t tag(struct tokenizer *t, size_t at) {
    if (literal(t, at, "<!--")) return comment_end(t, at + strlen("<!--"));
    if (literal(t, at, "<!d") || literal(t, at, "<?x")) return attributes(t, at + strlen("<!d"));
    bool closes = byte_at(t, at + 1) == '/';
    size_t name = at + 1 + closes;
    if (!is_letter(byte_at(t, name)) && (closes || !is_one_of(byte_at(t, name), ":_"))) return 0;
    size_t name_end = skip(t, name, ALNUM, ":_.-");
    if (byte_at(t, name_end) != '>' && !is_blank(byte_at(t, name_end)))
        return literal(t, name_end, "/>");
    if (literal(t, name, "script") == name_end || literal(t, name, "style") == name_end)
        t->in_script = !closes;
    return attributes(t, name_end);
}

/* It ends where a token other than a relative path might begin. */
static size_t blank(const struct tokenizer *t, size_t at) {
    (void)take_class(t, &at);
    for (size_t next = at; goes_on(t, at); at = next) {
        bool is_alnum = take_class(t, &next) & ALNUM;
        if (byte_at(t, at) == '<') break;
        if (!t->in_script && (is_alnum || is_one_of(byte_at(t, at), "-+&/"))) break;
    }
    return at;
}

/* ---- tokens ---------------------------------------------------------------------------------- */

/* False if `end` is 0. */
static bool take(struct tokenizer *t, size_t end, enum token_kind kind, struct text_token *out) {
    if (end == 0) return false;
    *out = (struct text_token){kind, slice_of(t->text.data + t->at, end - t->at), false};
    t->at = end;
    return true;
}

/* Stays at its beginning, for the parts. */
static bool take_compound(const struct tokenizer *t, size_t end, enum token_kind kind,
                          struct text_token *out) {
    *out = (struct text_token){kind, slice_of(t->text.data + t->at, end - t->at), true};
    return true;
}

static enum token_kind kind_of_word(unsigned classes) {
    return classes & DIGIT ? TOKEN_LITERAL : TOKEN_WORD;
}

static bool take_address(struct tokenizer *t, struct text_token *out) {
    size_t labels_end, end = host(t, t->at, &labels_end);
    if (take(t, mail_domain(t, labels_end), TOKEN_LITERAL, out)) return true;
    if (end == 0) return false;
    t->host_end = end;
    t->url_end = url_path(t, end);
    return t->url_end ? take_compound(t, t->url_end, TOKEN_LITERAL, out)
                      : take(t, end, TOKEN_LITERAL, out);
}

/* A word that ends at `end`, with what hyphens join to it. Digits alone are not joined. */
static bool take_word(struct tokenizer *t, size_t end, unsigned classes, struct text_token *out) {
    size_t first_end = end;
    while (byte_at(t, end) == '-' && is_at(t, end + 1, ALNUM) &&
           is_at(t, skip(t, end + 1, DIGIT, ""), LETTER | MARK) && goes_on(t, end))
        end = skip_noting(t, end + 1, ALNUM | MARK, "", &classes);
    if (end == first_end) return take(t, end, kind_of_word(classes), out);
    t->hyphenated_end = end;
    return take_compound(t, end, kind_of_word(classes), out);
}

/* At a letter or a digit. */
static bool take_alphanumeric(struct tokenizer *t, struct text_token *out) {
    unsigned classes = 0;
    size_t end = skip_noting(t, t->at, ALNUM | MARK, "", &classes), integer_end = digits(t, t->at);
    uint8_t next = byte_at(t, end);
    if (integer_end && take(t, exponent(t, integer_end), TOKEN_NUMBER, out)) return true;
    bool is_plain = classes == ASCII_LETTER && !is_one_of(next, ".-_@"); /* most words */
    if (!is_plain && take_address(t, out)) return true;
    if (classes == ASCII_LETTER && take(t, literal(t, end, "://"), TOKEN_MARKUP, out)) return true;
    if (classes == ASCII_LETTER || classes & DIGIT) {
        bool has_suffix = next == '.' && classes != DIGIT && begins_file_name(byte_at(t, end + 1));
        size_t longer = next == '/' || has_suffix ? path(t, end + 1) : mail_domain(t, end);
        if (take(t, longer, TOKEN_LITERAL, out)) return true;
    }
    if (classes == DIGIT) return take(t, number(t, t->at), TOKEN_NUMBER, out);
    return take_word(t, end, classes, out);
}

/* False if no compound has parts left. */
static bool take_part(struct tokenizer *t, struct text_token *out) {
    if (t->at < t->url_end)
        return take(t, t->at < t->host_end ? t->host_end : t->url_end, TOKEN_LITERAL, out);
    if (t->hyphenated_end == 0 || t->at > t->hyphenated_end) return false;
    /* In "a-b-1", the last hyphen is no minus sign. */
    if (byte_at(t, t->at) == '-' && is_at(t, t->at + 1, ALNUM | MARK))
        return take(t, t->at + 1, TOKEN_BLANK, out);
    if (t->at == t->hyphenated_end) return false;
    unsigned classes = 0;
    size_t end = skip_noting(t, t->at, ALNUM | MARK, "", &classes);
    return take(t, end, kind_of_word(classes), out);
}

static bool take_symbols(struct tokenizer *t, struct text_token *out) {
    switch (byte_at(t, t->at)) {
    case '+':
    case '-':
        return take(t, number(t, t->at), TOKEN_NUMBER, out);
    case '&':
        return take(t, entity(t, t->at), TOKEN_MARKUP, out);
    case '/':
        return take(t, path(t, t->at + 1), TOKEN_LITERAL, out);
    case '.':
        return is_one_of(byte_at(t, t->at + 1), "./") &&
               take(t, path(t, t->at), TOKEN_LITERAL, out);
    case '~':
        return take(t, path(t, t->at), TOKEN_LITERAL, out);
    default:
        return false;
    }
}

static bool take_any(struct tokenizer *t, struct text_token *out) {
    if (take_part(t, out)) return true;
    if (byte_at(t, t->at) == '<' && take(t, tag(t, t->at), TOKEN_TAG, out)) return true;
    if (!t->in_script &&
        (is_at(t, t->at, ALNUM) ? take_alphanumeric(t, out) : take_symbols(t, out)))
        return true;
    return take(t, blank(t, t->at), TOKEN_BLANK, out);
}

bool tokenizer_next(struct tokenizer *tokenizer, struct text_token *out) {
    return tokenizer->at < tokenizer->text.len && take_any(tokenizer, out) &&
           !pace_stopped(tokenizer->pace);
}
