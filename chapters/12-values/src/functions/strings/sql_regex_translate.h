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
    uint32_t flags;  /* PCRE2's options */
    uint32_t groups; /* the number of capturing groups in `text` */
    /* Those that the user wrote, and the number in `text` of each; [0] is 0. */
    uint32_t written_groups;
    const uint32_t *numbers;
    /* A repetition can skip a group within it, which PCRE2 then leaves as an earlier one set it. */
    bool skips_groups;
    /* Then, under the latest answers, `text` also captures every other group and each alternative,
     * and this has the number of the group around each one, or 0. Otherwise NULL. */
    const uint32_t *parents;
    const bool *shortest;      /* non-greedy? [0] is the whole pattern, the groups follow */
    const bool *repeats_empty; /* likewise: it is in a loop that may end with an empty iteration */
    size_t choices_end; /* where in `text` the last group with alternatives ends; 0: none has */
    bool refers_back;
    bool refers_to_skipped; /* a back reference may see what an earlier repetition captured */
    const struct sql_regex_lookbehind *lookbehinds;
    uint32_t lookbehind_count;
    /* The same pattern with the lookbehinds left in `text`. NULL if lookbehind_count is 0. */
    const struct sql_regex_pattern *in_one_piece;
};

/* Applies `options` to *flags, and then those that begin the pattern, which it removes. 22023 for
 * an unknown letter, 0A000 for another syntax. */
enum status sql_regex_read_options(struct slice options, struct slice *pattern, uint32_t *flags,
                                   struct sql_error *error) MUST_CHECK;
/* Arguments and errors are those of sql_regex_compile_with. The result lives in `arena`. */
enum status sql_regex_translate(struct arena *arena, struct slice pattern, struct slice options,
                                struct sql_regex_rules rules, struct sql_regex_pattern *out,
                                struct sql_error *error) MUST_CHECK;

#endif
