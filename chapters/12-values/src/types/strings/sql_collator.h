/* sql_collator.h - the libraries behind the linguistic collations: glibc and ICU.
 *
 * Their order may change with their version, so it must never be stored. Neither library stands in
 * for the other. A locale is loaded on first use and kept until the process ends. Any thread may
 * call these functions. */
#ifndef CAIRN_SQL_COLLATOR_H
#define CAIRN_SQL_COLLATOR_H

#include "sql_collation.h"

/* Loads a linguistic collation. UNSUPPORTED, with 42704 and the remedy, if this node lacks it. */
enum status sql_collator_load(enum sql_collation collation, struct sql_error *error) MUST_CHECK;
/* Compares two strings under a collation that is loaded. Each must be followed by a NUL, which its
 * length does not count. Ties are broken by bytes, so 0 means identical. */
int sql_collator_compare(enum sql_collation collation, struct slice a, struct slice b);
/* A number that is less for a only if a < b. For sorting in memory; glibc's are all 0. */
int64_t sql_collator_abbreviate(enum sql_collation collation, struct slice text);

enum sql_letter_case { SQL_CASE_LOWER, SQL_CASE_UPPER, SQL_CASE_INITIALS };
/* Appends the text in that case, by the rules of an ICU collation's language. */
enum status sql_collator_map_case(enum sql_collation collation, enum sql_letter_case target,
                                  struct slice text, struct buf *out,
                                  struct sql_error *error) MUST_CHECK;

/* Is this a locale in which the capital of i has a dot? Those rules are not supported. */
bool sql_locale_has_dotted_i(const char *locale);

/* Calls `visit` for each linguistic collation that COLLATE may name. The list is ICU's, also for
 * glibc, so it does not depend on which locales are installed. */
void sql_collator_list(void (*visit)(void *arg, enum sql_collation collation), void *arg);
/* Names the versions of both libraries. Two nodes sort alike if theirs are equal. */
const char *sql_collator_versions(struct arena *arena);

#endif
