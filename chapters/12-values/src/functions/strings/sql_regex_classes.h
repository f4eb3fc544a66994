/* sql_regex_classes.h - the members of PostgreSQL's character classes, in PCRE2's syntax. */
#ifndef CAIRN_SQL_REGEX_CLASSES_H
#define CAIRN_SQL_REGEX_CLASSES_H

#include <stdint.h>

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#define SPACES                                                                                     \
    "\\t-\\r \\x{1680}\\x{2000}-\\x{2006}\\x{2008}-\\x{200a}\\x{2028}\\x{2029}\\x{205f}\\x{3000}"

/* Where PCRE2's Unicode classes differ from PostgreSQL's, which have only the digits 0 to 9, no
 * no-break spaces, and symbols as punctuation. */
static const struct {
    const char *written, *members;
    uint32_t flags; /* that must be set besides PCRE2_UCP */
} unicode_classes[] = {
    {"\\d", "0-9", 0},
    {"\\D", "\\x00-/:-\\x7f[:^ascii:]", 0}, /* a range of all would be slow to fold */
    {"\\s", SPACES, 0},
    {"\\S", "\\S\\x85\\xa0\\x{180e}\\x{2007}\\x{202f}", 0},
    {"[:digit:]", "0-9", 0},
    {"[:xdigit:]", "A-Fa-f0-9", 0}, /* PCRE2 10.43 added their fullwidth forms */
    {"[:space:]", SPACES, 0},
    {"[:punct:]", "\\p{P}\\p{S}", 0},
    {"[:upper:]", "[:alpha:]", PCRE2_CASELESS},
    {"[:lower:]", "[:alpha:]", PCRE2_CASELESS},
};

/* The letters of PostgreSQL's C.UTF-8 are Unicode's alphabetic characters, which include vowel
 * signs, and all digits but 0 to 9. PCRE2's own classes go by general category. A list of members
 * ends with a property, so that a hyphen after it makes no range. */
#define OTHER_DIGITS                                                                               \
    "\\x{660}-\\x{669}\\x{6f0}-\\x{6f9}\\x{7c0}-\\x{7c9}\\x{966}-\\x{96f}\\x{9e6}-\\x{9ef}"        \
    "\\x{a66}-\\x{a6f}\\x{ae6}-\\x{aef}\\x{b66}-\\x{b6f}\\x{be6}-\\x{bef}\\x{c66}-\\x{c6f}"        \
    "\\x{ce6}-\\x{cef}\\x{d66}-\\x{d6f}\\x{de6}-\\x{def}\\x{e50}-\\x{e59}\\x{ed0}-\\x{ed9}"        \
    "\\x{f20}-\\x{f29}\\x{1040}-\\x{1049}\\x{1090}-\\x{1099}\\x{17e0}-\\x{17e9}"                   \
    "\\x{1810}-\\x{1819}\\x{1946}-\\x{194f}\\x{19d0}-\\x{19d9}\\x{1a80}-\\x{1a89}"                 \
    "\\x{1a90}-\\x{1a99}\\x{1b50}-\\x{1b59}\\x{1bb0}-\\x{1bb9}\\x{1c40}-\\x{1c49}"                 \
    "\\x{1c50}-\\x{1c59}\\x{a620}-\\x{a629}\\x{a8d0}-\\x{a8d9}\\x{a900}-\\x{a909}"                 \
    "\\x{a9d0}-\\x{a9d9}\\x{a9f0}-\\x{a9f9}\\x{aa50}-\\x{aa59}\\x{abf0}-\\x{abf9}"                 \
    "\\x{ff10}-\\x{ff19}\\x{104a0}-\\x{104a9}\\x{10d30}-\\x{10d39}\\x{11066}-\\x{1106f}"           \
    "\\x{110f0}-\\x{110f9}\\x{11136}-\\x{1113f}\\x{111d0}-\\x{111d9}\\x{112f0}-\\x{112f9}"         \
    "\\x{11450}-\\x{11459}\\x{114d0}-\\x{114d9}\\x{11650}-\\x{11659}\\x{116c0}-\\x{116c9}"         \
    "\\x{11730}-\\x{11739}\\x{118e0}-\\x{118e9}\\x{11950}-\\x{11959}\\x{11c50}-\\x{11c59}"         \
    "\\x{11d50}-\\x{11d59}\\x{11da0}-\\x{11da9}\\x{16a60}-\\x{16a69}\\x{16ac0}-\\x{16ac9}"         \
    "\\x{16b50}-\\x{16b59}\\x{1d7ce}-\\x{1d7ff}\\x{1e140}-\\x{1e149}\\x{1e2f0}-\\x{1e2f9}"         \
    "\\x{1e950}-\\x{1e959}\\x{1fbf0}-\\x{1fbf9}"
#define ALPHA "\\p{Alphabetic}" OTHER_DIGITS "\\p{Cs}"
#define ALNUM "\\p{Alphabetic}\\p{Nd}"
#define WORD "\\p{Alphabetic}_\\p{Nd}"
#define UNPRINTABLE "\\p{Cc}\\p{Cn}\\p{Zl}\\p{Zp}"

static const struct {
    const char *written, *members;
    uint32_t flags;  /* that must be set */
    bool complement; /* the class has all other characters */
} letter_classes[] = {
    {"\\w", WORD, 0, false},
    {"\\W", WORD, 0, true},
    {"[:word:]", WORD, 0, false},
    {"[:alpha:]", ALPHA, 0, false},
    {"[:alnum:]", ALNUM, 0, false},
    {"[:upper:]", ALPHA, PCRE2_CASELESS, false},
    {"[:lower:]", ALPHA, PCRE2_CASELESS, false},
    {"[:upper:]", "\\p{Uppercase}\\p{Lt}", 0, false},
    {"[:lower:]", "\\p{Lowercase}\\x{1c5}\\x{1c8}\\x{1cb}\\x{1f2}\\p{Cs}", 0, false},
    {"[:punct:]", ALNUM SPACES UNPRINTABLE, 0, true},
    {"[:graph:]", "\\p{Cc}" SPACES UNPRINTABLE, 0, true},
    {"[:print:]", UNPRINTABLE, 0, true},
    {"[:blank:]", "\\t \\p{Cs}", 0, false},
};

#define WORD_START "(?<![" WORD "])(?=[" WORD "])"
#define WORD_END "(?<=[" WORD "])(?![" WORD "])"

#endif
