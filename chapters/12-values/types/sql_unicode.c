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
