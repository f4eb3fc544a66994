/* sql_unicode.c - the only user of utf8proc, so that the browser build can replace it. */
#include "sql_unicode.h"

#include <utf8proc.h>

enum { SHARP_S = 0xDF };

uint32_t sql_unicode_lower(uint32_t code) { return (uint32_t)utf8proc_tolower((int32_t)code); }

/* utf8proc maps the sharp s to its capital; Unicode's simple mapping and PostgreSQL do not. */
uint32_t sql_unicode_upper(uint32_t code) {
    return code == SHARP_S ? code : (uint32_t)utf8proc_toupper((int32_t)code);
}

bool sql_unicode_is_alphanumeric(uint32_t code) {
    utf8proc_category_t category = utf8proc_category((int32_t)code);
    return (category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_LO) ||
           category == UTF8PROC_CATEGORY_MC || category == UTF8PROC_CATEGORY_ND ||
           category == UTF8PROC_CATEGORY_NL;
}

bool sql_unicode_is_mark(uint32_t code) {
    utf8proc_category_t category = utf8proc_category((int32_t)code);
    return category == UTF8PROC_CATEGORY_MN || category == UTF8PROC_CATEGORY_ME;
}

/* utf8proc lacks the property Other_Alphabetic. Combining classes come close: they set apart the
 * viramas and nuktas, the tone marks and the accents. */
bool sql_unicode_is_vowel_sign(uint32_t code) {
    enum { FIRST_POINT = 10, THAI_TONE = 107, LAO_TONE = 122, FIRST_ACCENT = 200 };
    const utf8proc_property_t *property = utf8proc_get_property((int32_t)code);
    int class = property->combining_class;
    if (property->category != UTF8PROC_CATEGORY_MN || property->ignorable) return false;
    return class == 0 || (class >= FIRST_POINT && class < FIRST_ACCENT && class != THAI_TONE &&
                          class != LAO_TONE);
}
