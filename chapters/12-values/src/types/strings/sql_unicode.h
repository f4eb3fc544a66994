/* sql_unicode.h - case mapping and character classes of the locale C.UTF-8.
 *
 * Each code point maps to exactly one, whatever its context or language. Pure. */
#ifndef CAIRN_SQL_UNICODE_H
#define CAIRN_SQL_UNICODE_H

#include <stdint.h>

uint32_t sql_unicode_lower(uint32_t code);
uint32_t sql_unicode_upper(uint32_t code);
bool sql_unicode_is_alphanumeric(uint32_t code);
/* Combining marks without a width, such as an accent that follows its letter. */
bool sql_unicode_is_mark(uint32_t code);
/* Is this a combining mark that stands for a vowel, as in Hindi, Thai and Arabic? */
bool sql_unicode_is_vowel_sign(uint32_t code);

#endif
