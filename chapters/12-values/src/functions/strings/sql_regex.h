/* sql_regex.h - regular expressions as PostgreSQL has them, run by PCRE2.
 *
 * A pattern is translated where the two dialects differ (\y is \b, $ is the end alone), and refused
 * where PostgreSQL refuses it. Which match counts is PostgreSQL's rule, not Perl's: of those that
 * begin first the longest, or the shortest if the first quantifier says so (POSIX 9.1).
 *
 * PCRE2's DFA matcher finds where it is without going back, the backtracking one then only what is
 * in parentheses. Both call out every few steps, at the pace of the arena; memory is the arena's.
 * So no pattern holds the loop or the node's memory. Without back references and lookahead, the
 * time to test a text is linear in its length. */
#ifndef CAIRN_SQL_REGEX_H
#define CAIRN_SQL_REGEX_H

#include "arena.h"
#include "sql_corrections.h"
#include "sql_error.h"

struct sql_regex;

/* Bytes of the text; start SIZE_MAX: that group took no part. */
struct sql_span {
    size_t start, end;
};

struct sql_regex_rules {
    bool unicode; /* letters, and their case, extend beyond ASCII */
    enum sql_answers answers;
};

/* `options`: letters as regexp_match takes them ("i", "n"); 22023 for others, 2201B for a malformed
 * pattern. Lives in `arena`. */
enum status sql_regex_compile(struct arena *arena, struct slice pattern, struct slice options,
                              struct sql_regex **out, struct sql_error *error) MUST_CHECK;
/* The same, under other rules than those of the locale C. */
enum status sql_regex_compile_with(struct arena *arena, struct slice pattern, struct slice options,
                                   struct sql_regex_rules rules, struct sql_regex **out,
                                   struct sql_error *error) MUST_CHECK;
/* How many pairs of parentheses it has. */
uint32_t sql_regex_groups(const struct sql_regex *regex);
/* Under any options: can a repetition in the pattern skip a group within it, as in (?:(a)|b)*? */
bool sql_regex_may_skip_groups(struct slice pattern);
/* The first match from byte `from` on: (*out)[0] is the whole, [1] .. [groups] its parts; valid
 * until the next call. *out is NULL if there is none. A call with the same slice as the last one
 * and `from` above 0 continues that search, so the bytes must not have changed. */
enum status sql_regex_find(struct sql_regex *regex, struct slice text, size_t from,
                           const struct sql_span **out, struct sql_error *error) MUST_CHECK;
/* Call it before reading a group of the last match. 0A000 if PostgreSQL's may differ: PCRE2 ends
 * the repetition (a*)* with an empty iteration, so the group has lost what it matched before. */
enum status sql_regex_check_group(const struct sql_regex *regex, uint32_t group,
                                  struct sql_error *error) MUST_CHECK;
/* Whether there is any match; cheaper than finding out what its groups hold. */
enum status sql_regex_test(struct sql_regex *regex, struct slice text, bool *matches,
                           struct sql_error *error) MUST_CHECK;

#endif
