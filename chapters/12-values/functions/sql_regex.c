/* sql_regex.c - runs a translated pattern with PCRE2, and picks the match that PostgreSQL would. */
#include "sql_regex.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include <stdio.h>

#include "mem.h"
#include "sql_regex_translate.h"

/* Which match the callout lets PCRE2 accept, compared with the one in `spans`. */
enum goal {
    GOAL_ANY,
    GOAL_SAME_END,
    GOAL_BETTER_END,   /* a longer one, or a shorter one if the pattern is non-greedy */
    GOAL_BETTER_GROUPS /* the same end, and groups that are preferred */
};

/* Steps to look for a better match than one that is known: the search can be exponential. */
enum { IMPROVE_STEPS_MAX = 100000 };

struct sql_regex {
    struct arena *arena;
    pcre2_code *code;
    pcre2_match_context *context;
    pcre2_match_data *data;
    int *workspace; /* of the DFA matcher */
    size_t workspace_size;
    struct sql_span *spans;
    struct sql_regex_pattern pattern;
    enum goal goal;
    uint32_t steps_left; /* of IMPROVE_STEPS_MAX */
    size_t called_at;    /* where in the text the last step ended */
};

static void *take_memory(size_t size_bytes, void *arena) {
    return arena_try_alloc(arena, size_bytes);
}

static void leave_memory(void *memory, void *arena) { (void)memory, (void)arena; }

static bool is_better_end(const struct sql_regex *regex, size_t group, size_t end) {
    size_t known = regex->spans[group].end;
    return regex->pattern.shortest[group] ? end < known : end > known;
}

/* The first group that differs decides. */
static bool has_better_groups(const struct sql_regex *regex, const pcre2_callout_block *block) {
    for (size_t i = 1; i < block->capture_top; i++) {
        const PCRE2_SIZE *span = &block->offset_vector[2 * i];
        if (span[0] != regex->spans[i].start) return false;
        if (span[1] != regex->spans[i].end) return is_better_end(regex, i, span[1]);
    }
    return false;
}

static bool may_reach_goal(const struct sql_regex *regex, const pcre2_callout_block *block) {
    bool complete = block->pattern_position == regex->pattern.text.len;
    bool chosen = complete || block->pattern_position == regex->pattern.choices_end;
    if (regex->goal == GOAL_BETTER_GROUPS && chosen && !has_better_groups(regex, block))
        return false;
    if (regex->goal == GOAL_ANY || !complete) return true;
    return regex->goal == GOAL_BETTER_END ? is_better_end(regex, 0, block->current_position)
                                          : block->current_position == regex->spans[0].end;
}

/* At every step of a match. One step, as `a*`, may have gone through all of the text. */
static int call_out(pcre2_callout_block *block, void *arg) {
    enum { STEPS_A_CALL = 200 };
    struct sql_regex *regex = arg;
    size_t at = block->current_position;
    size_t passed = at > regex->called_at ? at - regex->called_at : 0;
    regex->called_at = at;
    if (!pace_step(arena_pace(regex->arena), STEPS_A_CALL + passed)) return PCRE2_ERROR_CALLOUT;
    if (regex->goal >= GOAL_BETTER_END && regex->steps_left-- == 0) return PCRE2_ERROR_NOMATCH;
    return may_reach_goal(regex, block) ? 0 : 1; /* 1: backtrack */
}

static enum status refuse(const struct sql_regex *regex, int code, struct sql_error *error) {
    static const struct {
        int code;
        const char *message;
    } known[] = {{PCRE2_ERROR_CLASS_RANGE_ORDER, "invalid character range"},
                 {PCRE2_ERROR_CLASS_INVALID_RANGE, "invalid character range"},
                 {PCRE2_ERROR_UNKNOWN_POSIX_CLASS, "invalid character class"},
                 {PCRE2_ERROR_BAD_SUBPATTERN_REFERENCE, "invalid backreference number"}};
    char message[120];
    TRY(sql_arena_check(regex->arena, error));
    (void)pcre2_get_error_message(code, (PCRE2_UCHAR *)message, sizeof message);
    for (size_t i = 0; i < ARRAY_LEN(known); i++) {
        if (known[i].code == code) (void)snprintf(message, sizeof message, "%s", known[i].message);
    }
    return sql_error_set(error, SQLSTATE_INVALID_REGULAR_EXPRESSION,
                         "invalid regular expression: %s", message);
}

static enum status compile(struct sql_regex *regex, struct sql_error *error) {
    struct arena *arena = regex->arena;
    int code = PCRE2_ERROR_HEAP_FAILED;
    size_t offset;
    struct slice pattern = regex->pattern.text;
    uint32_t flags = regex->pattern.flags | PCRE2_UTF | PCRE2_NO_UTF_CHECK | PCRE2_AUTO_CALLOUT;
    if (regex->pattern.shortest[0]) flags |= PCRE2_NO_AUTO_POSSESS;
    pcre2_general_context *memory = pcre2_general_context_create(take_memory, leave_memory, arena);
    if (memory == NULL) return refuse(regex, code, error);
    pcre2_compile_context *settings = pcre2_compile_context_create(memory);
    regex->context = pcre2_match_context_create(memory);
    regex->code = pcre2_compile(pattern.data, pattern.len, flags, &code, &offset, settings);
    if (regex->code == NULL || regex->context == NULL) return refuse(regex, code, error);
    (void)pcre2_set_callout(regex->context, call_out, regex);
    regex->data = pcre2_match_data_create(regex->pattern.groups + 1, memory);
    return regex->data != NULL ? STATUS_OK : refuse(regex, PCRE2_ERROR_NOMEMORY, error);
}

static enum status regex_new(struct arena *arena, struct slice pattern, struct slice options,
                             bool unicode, struct sql_regex **out, struct sql_error *error) {
    struct sql_regex *regex = *out = ARENA_NEW(arena, struct sql_regex);
    TRY(sql_regex_translate(arena, pattern, options, unicode, &regex->pattern, error));
    regex->arena = arena;
    regex->spans = ARENA_ARRAY(arena, struct sql_span, regex->pattern.groups + 1);
    return compile(regex, error);
}

enum status sql_regex_compile(struct arena *arena, struct slice pattern, struct slice options,
                              struct sql_regex **out, struct sql_error *error) {
    return regex_new(arena, pattern, options, false, out, error);
}

enum status sql_regex_compile_unicode(struct arena *arena, struct slice pattern,
                                      struct slice options, struct sql_regex **out,
                                      struct sql_error *error) {
    return regex_new(arena, pattern, options, true, out, error);
}

uint32_t sql_regex_groups(const struct sql_regex *regex) { return regex->pattern.groups; }

/* ---- finding -------------------------------------------------------------------------------- */

/* Where the match begins and ends. */
static int find_extent(struct sql_regex *regex, struct slice text, size_t from) {
    uint32_t flags = PCRE2_NO_UTF_CHECK | (regex->pattern.shortest[0] ? PCRE2_DFA_SHORTEST : 0);
    for (size_t size = regex->workspace_size > 0 ? regex->workspace_size : 1000;; size *= 4) {
        if (size > regex->workspace_size) {
            regex->workspace = arena_try_alloc(regex->arena, size * sizeof(int));
            regex->workspace_size = size;
            if (regex->workspace == NULL) return PCRE2_ERROR_NOMEMORY;
        }
        int found = pcre2_dfa_match(regex->code, text.data, text.len, from, flags, regex->data,
                                    regex->context, regex->workspace, size);
        if (found != PCRE2_ERROR_DFA_WSSIZE) return found;
    }
}

/* Copies the first `count` spans of PCRE2's last match. */
static void keep_spans(struct sql_regex *regex, size_t count) {
    const PCRE2_SIZE *places = pcre2_get_ovector_pointer(regex->data);
    for (size_t i = 0; i < count; i++)
        regex->spans[i] = (struct sql_span){places[2 * i], places[2 * i + 1]};
}

/* The matcher sees all of the text, because constraints look beyond the end of the match. */
static int backtrack(struct sql_regex *regex, struct slice text, size_t from, enum goal goal) {
    uint32_t flags = PCRE2_NO_UTF_CHECK | (goal == GOAL_ANY ? 0 : PCRE2_ANCHORED);
    regex->goal = goal;
    int found =
        pcre2_match(regex->code, text.data, text.len, from, flags, regex->data, regex->context);
    regex->goal = GOAL_ANY;
    if (found >= 0) keep_spans(regex, (size_t)regex->pattern.groups + 1);
    return found;
}

/* PCRE2 takes the first alternative that matches, PostgreSQL the longest. */
static int improve(struct sql_regex *regex, struct slice text, enum goal goal) {
    int found;
    regex->steps_left = IMPROVE_STEPS_MAX;
    do
        found = backtrack(regex, text, regex->spans[0].start, goal);
    while (found >= 0);
    return found == PCRE2_ERROR_NOMATCH ? 0 : found;
}

/* The DFA matcher knows neither groups nor back references. */
static int find_match(struct sql_regex *regex, struct slice text, size_t from) {
    if (regex->pattern.refers_back) {
        int found = backtrack(regex, text, from, GOAL_ANY);
        return found < 0 ? found : improve(regex, text, GOAL_BETTER_END);
    }
    int found = find_extent(regex, text, from);
    if (found < 0) return found;
    keep_spans(regex, 1);
    return regex->pattern.groups > 0 ? backtrack(regex, text, regex->spans[0].start, GOAL_SAME_END)
                                     : found;
}

enum status sql_regex_find(struct sql_regex *regex, struct slice text, size_t from,
                           const struct sql_span **out, struct sql_error *error) {
    *out = NULL;
    if (text.data == NULL) text.data = (const uint8_t *)"";
    int found = find_match(regex, text, from);
    if (found >= 0 && regex->pattern.groups > 0 && regex->pattern.choices_end > 0)
        found = improve(regex, text, GOAL_BETTER_GROUPS);
    if (found == PCRE2_ERROR_NOMATCH) return STATUS_OK;
    if (found < 0) return refuse(regex, found, error);
    *out = regex->spans;
    return STATUS_OK;
}

enum status sql_regex_test(struct sql_regex *regex, struct slice text, bool *matches,
                           struct sql_error *error) {
    if (text.data == NULL) text.data = (const uint8_t *)"";
    int found = regex->pattern.refers_back ? backtrack(regex, text, 0, GOAL_ANY)
                                           : find_extent(regex, text, 0);
    *matches = found >= 0;
    return *matches || found == PCRE2_ERROR_NOMATCH ? STATUS_OK : refuse(regex, found, error);
}
