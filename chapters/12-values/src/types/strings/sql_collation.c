/* sql_collation.c - the IDs and names of the collations, and which types have one. */
#include "sql_collation.h"

#include <stdio.h>

#include "mem.h"
#include "sql_collator.h"
#include "sql_datetime.h"

static const struct {
    enum sql_collation collation;
    const char *name;
} collations[] = {{SQL_COLLATION_DEFAULT, "default"},
                  {SQL_COLLATION_C, "C"},
                  {SQL_COLLATION_POSIX, "POSIX"},
                  {SQL_COLLATION_UCS_BASIC, "ucs_basic"}};

/* ---- linguistic IDs ------------------------------------------------------------------------- */

/* From the lowest bit: the region, the language, and the suffix of the name. A language has two or
 * three letters. A region is absent (0), has two letters, or is a number of three digits. */
enum { REGION_BITS = 11, LETTER_BITS = 5, SUFFIX_SHIFT = REGION_BITS + 3 * LETTER_BITS };
enum { LETTERS = 26, NUMERIC_REGIONS = 1000, LETTER_MASK = (1 << LETTER_BITS) - 1 };
enum suffix { PLAIN, UTF8, UTF_8, ICU, UNICODE, SUFFIXES };
static const char *const suffixes[SUFFIXES] = {"", ".utf8", ".UTF-8", "-x-icu", ""};

static enum suffix suffix_of(enum sql_collation collation) {
    return (enum suffix)((collation - SQL_COLLATION_LINGUISTIC) >> SUFFIX_SHIFT);
}

bool sql_collation_is_icu(enum sql_collation collation) {
    return sql_collation_is_linguistic(collation) && suffix_of(collation) >= ICU;
}

/* Packs a language, and a region if `separator` follows. Advances *text behind them. */
static enum sql_collation take_locale(const char **text, char separator, enum suffix suffix) {
    const char *at = *text;
    size_t len = strspn(at, "abcdefghijklmnopqrstuvwxyz");
    uint32_t language = 0, region = 0;
    if (len < 2 || len > 3) return SQL_COLLATION_NONE;
    for (size_t i = 0; i < len; i++)
        language |= (uint32_t)(at[i] - 'a' + 1) << (i * LETTER_BITS);
    at += len;
    if (at[0] == separator && strspn(at + 1, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") == 2) {
        region = (uint32_t)(1 + (at[1] - 'A') * LETTERS + (at[2] - 'A'));
        at += 3;
    } else if (at[0] == separator && strspn(at + 1, "0123456789") == 3) {
        region =
            (uint32_t)(NUMERIC_REGIONS + (at[1] - '0') * 100 + (at[2] - '0') * 10 + at[3] - '0');
        at += 4;
    }
    *text = at;
    return (enum sql_collation)(SQL_COLLATION_LINGUISTIC | (uint32_t)suffix << SUFFIX_SHIFT |
                                language << REGION_BITS | region);
}

static bool is_utf8(const char *suffix) {
    return sql_is_among(slice_of_string(suffix), " .utf8 .utf-8 ");
}

enum sql_collation sql_collation_by_locale(const char *locale, bool is_icu) {
    const char *encoding = locale + strcspn(locale, ".");
    enum suffix suffix = !*encoding ? PLAIN : strchr(encoding, '-') ? UTF_8 : UTF8;
    if (*encoding && !is_utf8(encoding)) return SQL_COLLATION_NONE;
    if (is_icu && !*locale) return sql_collation_by_locale("und", true);
    char separator = is_icu && !strchr(locale, '_') ? '-' : '_';
    enum sql_collation collation = take_locale(&locale, separator, is_icu ? ICU : suffix);
    return locale == encoding ? collation : SQL_COLLATION_NONE;
}

enum sql_collation sql_collation_by_name(const char *name) {
    for (size_t i = 0; i < ARRAY_LEN(collations); i++)
        if (strcmp(collations[i].name, name) == 0) return collations[i].collation;
    if (strcmp(name, "unicode") == 0) return take_locale(&(const char *){"und"}, '-', UNICODE);
    const char *rest = name;
    enum sql_collation collation = take_locale(&rest, '-', ICU);
    if (strcmp(rest, suffixes[ICU]) == 0) return collation;
    rest = name;
    collation = take_locale(&rest, '_', strchr(name, '.') ? UTF8 : PLAIN);
    return !*rest || is_utf8(rest) ? collation : SQL_COLLATION_NONE;
}

static struct sql_collation_name spell(enum sql_collation collation, bool with_suffix) {
    struct sql_collation_name name = {0};
    if (!sql_collation_is_linguistic(collation) || suffix_of(collation) >= SUFFIXES) return name;
    char language[4] = "", region[8] = "", separator = sql_collation_is_icu(collation) ? '-' : '_';
    for (int i = 0; i < 3; i++) {
        unsigned letter = (unsigned)collation >> (REGION_BITS + i * LETTER_BITS) & LETTER_MASK;
        if (letter > 0) language[i] = (char)('a' - 1 + letter);
    }
    int code = (int)(collation % (1U << REGION_BITS));
    if (code >= NUMERIC_REGIONS)
        snprintf(region, sizeof region, "%c%03d", separator, code % NUMERIC_REGIONS);
    else if (code > 0)
        snprintf(region, sizeof region, "%c%c%c", separator, 'A' + (code - 1) / LETTERS,
                 'A' + (code - 1) % LETTERS);
    snprintf(name.text, sizeof name.text, "%.3s%.4s%.6s", language, region,
             with_suffix ? suffixes[suffix_of(collation)] : "");
    return name;
}

struct sql_collation_name sql_collation_locale(enum sql_collation collation) {
    return spell(collation, !sql_collation_is_icu(collation));
}

struct sql_collation_name sql_collation_name(enum sql_collation collation) {
    if (sql_collation_is_icu(collation) && suffix_of(collation) == UNICODE)
        return (struct sql_collation_name){"unicode"};
    struct sql_collation_name name = spell(collation, true);
    for (size_t i = 0; i < ARRAY_LEN(collations); i++)
        if (collations[i].collation == collation)
            snprintf(name.text, sizeof name.text, "%s", collations[i].name);
    return name;
}

bool sql_locale_has_dotted_i(const char *locale) {
    return sql_is_among(slice_of(locale, strcspn(locale, "_-.@")),
                        " tr az crh ku tt turkish azeri azerbaijani ");
}

/* ---- types ---------------------------------------------------------------------------------- */

enum sql_collation sql_collation_of(enum sql_type type, enum sql_collation named) {
    if (sql_type_is_array(type)) type = sql_type_element(type);
    if (!sql_type_is_string(type)) return SQL_COLLATION_NONE;
    if (named != SQL_COLLATION_NONE) return named;
    return type == SQL_NAME ? SQL_COLLATION_C : SQL_COLLATION_DEFAULT;
}

bool sql_collation_orders(enum sql_type type) {
    return type == SQL_JSONB || type == SQL_ARRAY(SQL_JSONB) ||
           sql_collation_of(type, SQL_COLLATION_NONE) != SQL_COLLATION_NONE;
}
