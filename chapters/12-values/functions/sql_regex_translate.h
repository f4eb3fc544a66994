/* sql_regex_translate.h - rewrites a PostgreSQL regular expression in PCRE2's syntax.
 *
 * For sql_regex.c only. It also derives which matches the pattern prefers (PostgreSQL's manual,
 * 9.7.3.5), which PCRE2 has no syntax for. */
#ifndef CAIRN_SQL_REGEX_TRANSLATE_H
#define CAIRN_SQL_REGEX_TRANSLATE_H

#include "arena.h"
#include "sql_error.h"

struct sql_regex_pattern {
    struct slice text;
    uint32_t flags;       /* PCRE2's options */
    uint32_t groups;      /* that capture */
    const bool *shortest; /* non-greedy? [0] is the whole pattern, the groups follow */
    size_t choices_end;   /* where in `text` the last group with alternatives ends; 0: none has */
    bool refers_back;
};

/* Arguments and errors are those of sql_regex_compile. The result lives in `arena`. */
enum status sql_regex_translate(struct arena *arena, struct slice pattern, struct slice options,
                                bool unicode, struct sql_regex_pattern *out,
                                struct sql_error *error) MUST_CHECK;

#endif
