/* sql_regex_translate.h - rewrites a PostgreSQL regular expression in PCRE2's syntax.
 *
 * For sql_regex.c only. It also derives which matches the pattern prefers (PostgreSQL's manual,
 * 9.7.3.5), which PCRE2 has no syntax for. */
#ifndef CAIRN_SQL_REGEX_TRANSLATE_H
#define CAIRN_SQL_REGEX_TRANSLATE_H

#include "sql_regex.h"

#define SQL_REGEX_TOO_COMPLEX "regular expression is too complex"

/* The numbers of the PCRE2 callouts in a translated pattern. Callouts are frequent enough that a
 * match never runs for long between two of them. */
enum sql_regex_callout {
    CALLOUT_STEP = 1,
    CALLOUT_ATTEMPT,        /* at the beginning: a match is tried from here */
    CALLOUT_COMPLETE,       /* at the end */
    CALLOUT_SKIP,           /* for sql_regex.c: before a character that precedes the match */
    CALLOUT_LOOKBEHIND,     /* plus i: in place of lookbehinds[i] */
    CALLOUT_AUTOMATIC = 255 /* PCRE2's own, wherever the pattern has none */
};

/* A lookbehind constraint whose length may vary, which PCRE2 does not support. */
struct sql_regex_lookbehind {
    struct slice text; /* what must end here; it refers only to earlier lookbehinds */
    bool negated;
};

struct sql_regex_pattern {
    struct slice text;
    uint32_t flags;            /* PCRE2's options */
    uint32_t groups;           /* the number of capturing groups */
    const bool *shortest;      /* non-greedy? [0] is the whole pattern, the groups follow */
    const bool *repeats_empty; /* likewise: it is in a loop that may end with an empty iteration */
    size_t choices_end; /* where in `text` the last group with alternatives ends; 0: none has */
    bool refers_back;
    const struct sql_regex_lookbehind *lookbehinds;
    uint32_t lookbehind_count;
    /* The same pattern with the lookbehinds left in `text`. NULL if lookbehind_count is 0. */
    const struct sql_regex_pattern *in_one_piece;
};

/* Arguments and errors are those of sql_regex_compile_with. The result lives in `arena`. */
enum status sql_regex_translate(struct arena *arena, struct slice pattern, struct slice options,
                                struct sql_regex_rules rules, struct sql_regex_pattern *out,
                                struct sql_error *error) MUST_CHECK;

#endif
