/* sql_regex.c - runs a translated pattern with PCRE2, and picks the match that PostgreSQL would. */
#include "sql_regex.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include <stdio.h>

#include "mem.h"
#include "sql_regex_translate.h"
#include "sql_text.h"

/* Which match the callout lets PCRE2 accept, compared with the one in `spans`. */
enum goal {
    GOAL_ANY,
    GOAL_SAME_END,
    GOAL_BETTER_END,   /* a longer one, or a shorter one if the pattern is non-greedy */
    GOAL_BETTER_GROUPS /* the same end, and groups that are preferred */
};

/* Steps to look for a better match than one that is known: the search can be exponential. */
enum { IMPROVE_STEPS_MAX = 100000 };
enum { BACKTRACK_STEPS_MAX = 10000000 };
enum { STEPS_A_PATTERN_BYTE = 100 }; /* to translate and compile it */

/* PCRE2 tries a match from one position after another. That is quickest if attempts fail soon, and
 * quadratic if they do not. After an attempt that failed so far from its start, the search tries
 * all positions in a single pass. */
enum { FAILED_ATTEMPT_BYTES_MAX = 64 };
enum { SEARCH_IS_SLOW = -1000 }; /* like PCRE2's error codes, but none of them */

struct lookbehind {
    pcre2_code *one_pass;
    uint8_t *ends; /* a bit for each position in the text: a match of it ends there */
};

struct sql_regex {
    struct arena *arena;
    pcre2_compile_context *settings;
    pcre2_code *code;
    pcre2_code *one_pass, *backtracking;         /* NULL until a search needs them */
    const struct sql_regex_pattern *backtracked; /* the source of `backtracking` */
    pcre2_match_context *context;
    pcre2_match_data *data;
    int *workspace; /* of the DFA matcher */
    size_t workspace_size;
    struct sql_span *spans;   /* of the groups in the translated pattern */
    struct sql_span *written; /* of those that the user wrote */
    bool *in_doubt;           /* by the former: PostgreSQL's may differ */
    struct sql_regex_pattern pattern;
    enum goal goal;
    uint32_t steps_left; /* of IMPROVE_STEPS_MAX */
    size_t called_at;    /* where in the text the last step ended */

    bool may_give_up;  /* the search ends with SEARCH_IS_SLOW after a long attempt */
    size_t furthest;   /* that its attempts have reached */
    size_t last_start; /* a single pass finds no match that begins later */

    struct lookbehind *lookbehinds;
    struct slice marked_text; /* what their `ends` describe */
    size_t ends_bytes;        /* the capacity of each */
    uint8_t *marking;         /* the `ends` that are being filled in; or NULL */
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
    for (uint32_t written = 1; written <= regex->pattern.written_groups; written++) {
        size_t i = regex->pattern.numbers[written];
        if (i >= block->capture_top) break;
        const PCRE2_SIZE *span = &block->offset_vector[2 * i];
        if (span[0] != regex->spans[i].start) return false;
        if (span[1] != regex->spans[i].end) return is_better_end(regex, i, span[1]);
    }
    return false;
}

static bool may_reach_goal(const struct sql_regex *regex, const pcre2_callout_block *block) {
    bool complete = block->callout_number == CALLOUT_COMPLETE;
    bool chosen = complete || block->pattern_position == regex->backtracked->choices_end;
    if (regex->goal == GOAL_BETTER_GROUPS && chosen && !has_better_groups(regex, block))
        return false;
    if (!complete) return true;
    return regex->goal == GOAL_BETTER_END ? is_better_end(regex, 0, block->current_position)
                                          : block->current_position == regex->spans[0].end;
}

static bool lookbehind_holds(const struct sql_regex *regex, uint32_t i, size_t at) {
    bool ends_here = (regex->lookbehinds[i].ends[at / 8] >> at % 8 & 1) != 0;
    return ends_here != regex->pattern.lookbehinds[i].negated;
}

/* One step, as `a*`, may have gone through all of the text. And the DFA matcher compares each of
 * its states with all others, of which a long pattern has many. */
static bool keep_pace(struct sql_regex *regex, size_t at) {
    enum { STEPS_A_CALL = 100 };
    size_t passed = at > regex->called_at ? at - regex->called_at : 0;
    regex->called_at = at;
    if (at > regex->furthest) regex->furthest = at;
    return pace_step(arena_pace(regex->arena), STEPS_A_CALL + regex->pattern.text.len + passed);
}

/* 0: go on. 1: this way to match fails. Negative: the search ends with that code. */
static int call_out(pcre2_callout_block *block, void *arg) {
    struct sql_regex *regex = arg;
    size_t at = block->current_position;
    uint32_t number = block->callout_number;
    if (!keep_pace(regex, at)) return PCRE2_ERROR_CALLOUT;
    if (number >= CALLOUT_LOOKBEHIND && number != CALLOUT_AUTOMATIC)
        return !lookbehind_holds(regex, number - CALLOUT_LOOKBEHIND, at);
    if (number == CALLOUT_SKIP) return at >= regex->last_start;
    if (number == CALLOUT_ATTEMPT && regex->may_give_up &&
        regex->furthest > at + FAILED_ATTEMPT_BYTES_MAX)
        return SEARCH_IS_SLOW;
    if (number == CALLOUT_COMPLETE && regex->marking != NULL) {
        regex->marking[at / 8] |= (uint8_t)(1U << at % 8);
        return 1;
    }
    if (regex->goal == GOAL_ANY) return 0;
    if (number == CALLOUT_AUTOMATIC && block->pattern_position == regex->backtracked->text.len)
        return 0; /* it repeats CALLOUT_COMPLETE */
    if (regex->goal >= GOAL_BETTER_END && regex->steps_left-- == 0) return PCRE2_ERROR_NOMATCH;
    return !may_reach_goal(regex, block);
}

static enum status refuse(const struct sql_regex *regex, int code, struct sql_error *error) {
    static const struct {
        int code;
        const char *message;
    } known[] = {{PCRE2_ERROR_PATTERN_TOO_LARGE, SQL_REGEX_TOO_COMPLEX},
                 {PCRE2_ERROR_CLASS_RANGE_ORDER, "invalid character range"},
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

/* 0, or PCRE2's error code. */
static int compile_with(struct sql_regex *regex, struct slice text, uint32_t flags,
                        pcre2_code **out) {
    flags |= regex->pattern.flags | PCRE2_UTF | PCRE2_NO_UTF_CHECK;
    int code;
    size_t offset;
    *out = pcre2_compile(text.data, text.len, flags, &code, &offset, regex->settings);
    return *out != NULL ? 0 : code;
}

/* A possessive repeat would run without callouts, and anchoring a pattern that begins with .* would
 * ignore the callout of a lookbehind before it. */
static int compile_text(struct sql_regex *regex, struct slice text, pcre2_code **out) {
    uint32_t flags = regex->pattern.lookbehind_count > 0 ? PCRE2_NO_DOTSTAR_ANCHOR : 0;
    return compile_with(regex, text, flags | PCRE2_NO_AUTO_POSSESS, out);
}

/* This form defines the steps that IMPROVE_STEPS_MAX counts, and so what very ambiguous groups
 * capture. Stored indexes depend on that, so it must not change. False: out of memory. */
static bool compile_backtracking(struct sql_regex *regex) {
    const struct sql_regex_pattern *pattern = &regex->pattern;
    uint32_t flags = PCRE2_AUTO_CALLOUT | (pattern->shortest[0] ? PCRE2_NO_AUTO_POSSESS : 0);
    if (pattern->in_one_piece != NULL) pattern = pattern->in_one_piece;
    int code = compile_with(regex, pattern->text, flags, &regex->backtracking);
    if (code == PCRE2_ERROR_HEAP_FAILED) return false;
    /* It may be too large with a callout at every item, or have a lookbehind of varying length. */
    if (code != 0) regex->backtracking = regex->code;
    regex->backtracked = code == 0 ? pattern : &regex->pattern;
    return true;
}

/* The pattern behind any number of characters. Run by the DFA matcher from a single position, it
 * tries all starts at once. */
static int compile_one_pass(struct sql_regex *regex, struct slice text, pcre2_code **out) {
    const char *whole = arena_printf(regex->arena, "(?s:(?C%d).)*%.*s", CALLOUT_SKIP, (int)text.len,
                                     (const char *)text.data);
    return compile_text(regex, slice_of_string(whole), out);
}

static enum status compile(struct sql_regex *regex, struct sql_error *error) {
    struct arena *arena = regex->arena;
    const struct sql_regex_pattern *pattern = &regex->pattern;
    pcre2_general_context *memory = pcre2_general_context_create(take_memory, leave_memory, arena);
    if (memory == NULL) return refuse(regex, PCRE2_ERROR_NOMEMORY, error);
    regex->settings = pcre2_compile_context_create(memory);
    regex->context = pcre2_match_context_create(memory);
    regex->data = pcre2_match_data_create(pattern->groups + 1, memory);
    if (!regex->settings || !regex->context || !regex->data)
        return refuse(regex, PCRE2_ERROR_NOMEMORY, error);
    (void)pcre2_set_callout(regex->context, call_out, regex);
    int code = compile_text(regex, pattern->text, &regex->code);
    regex->lookbehinds = ARENA_ARRAY(arena, struct lookbehind, pattern->lookbehind_count);
    for (uint32_t i = 0; i < pattern->lookbehind_count && code == 0; i++)
        code =
            compile_one_pass(regex, pattern->lookbehinds[i].text, &regex->lookbehinds[i].one_pass);
    (void)pace_step(arena_pace(arena), STEPS_A_PATTERN_BYTE * pattern->text.len);
    return code == 0 ? STATUS_OK : refuse(regex, code, error);
}

enum status sql_regex_compile_with(struct arena *arena, struct slice pattern, struct slice options,
                                   struct sql_regex_rules rules, struct sql_regex **out,
                                   struct sql_error *error) {
    struct sql_regex *regex = *out = ARENA_NEW(arena, struct sql_regex);
    TRY(sql_regex_translate(arena, pattern, options, rules, &regex->pattern, error));
    regex->arena = arena;
    regex->spans = ARENA_ARRAY(arena, struct sql_span, regex->pattern.groups + 1);
    regex->written = ARENA_ARRAY(arena, struct sql_span, regex->pattern.written_groups + 1);
    regex->in_doubt = ARENA_ARRAY(arena, bool, regex->pattern.groups + 1);
    return compile(regex, error);
}

enum status sql_regex_compile(struct arena *arena, struct slice pattern, struct slice options,
                              struct sql_regex **out, struct sql_error *error) {
    return sql_regex_compile_with(arena, pattern, options, (struct sql_regex_rules){0}, out, error);
}

uint32_t sql_regex_groups(const struct sql_regex *regex) { return regex->pattern.written_groups; }

bool sql_regex_may_skip_groups(struct slice pattern) {
    const struct slice syntaxes[] = {SLICE_EMPTY, SLICE_LITERAL("x")};
    struct sql_regex_pattern translated;
    struct sql_error ignored;
    struct arena arena;
    bool skips = false;
    arena_init(&arena, 0);
    for (size_t i = 0; i < ARRAY_LEN(syntaxes) && !skips; i++)
        skips = sql_regex_translate(&arena, pattern, syntaxes[i], (struct sql_regex_rules){0},
                                    &translated, &ignored) == STATUS_OK &&
                translated.skips_groups;
    arena_deinit(&arena);
    return skips;
}

/* ---- finding -------------------------------------------------------------------------------- */

static int run_dfa(struct sql_regex *regex, const pcre2_code *code, struct slice text, size_t from,
                   uint32_t flags) {
    /* This matcher counts every start position as a step, however long the text is. */
    (void)pcre2_set_match_limit(regex->context, UINT32_MAX);
    for (size_t size = regex->workspace_size > 0 ? regex->workspace_size : 1000;; size *= 4) {
        if (size > regex->workspace_size) {
            regex->workspace = arena_try_alloc(regex->arena, size * sizeof(int));
            regex->workspace_size = regex->workspace != NULL ? size : 0;
            if (regex->workspace == NULL) return PCRE2_ERROR_NOMEMORY;
        }
        regex->furthest = from;
        int found = pcre2_dfa_match(code, text.data, text.len, from, flags | PCRE2_NO_UTF_CHECK,
                                    regex->data, regex->context, regex->workspace, size);
        if (found != PCRE2_ERROR_DFA_WSSIZE) return found;
    }
}

/* Of the matches that begin in [first, last], finds where the first one to end does so. */
static int run_one_pass(struct sql_regex *regex, const pcre2_code *code, struct slice text,
                        size_t first, size_t last) {
    regex->last_start = last;
    return run_dfa(regex, code, text, first, PCRE2_ANCHORED | PCRE2_DFA_SHORTEST);
}

/* Finds all positions at which each lookbehind constraint holds. 0, or an error code. */
static int mark_lookbehinds(struct sql_regex *regex, struct slice text, size_t from) {
    if (from > 0 && text.data == regex->marked_text.data && text.len == regex->marked_text.len)
        return 0;
    size_t size_bytes = text.len / 8 + 1;
    bool grows = size_bytes > regex->ends_bytes;
    regex->marked_text = SLICE_EMPTY;
    for (uint32_t i = 0; i < regex->pattern.lookbehind_count; i++) {
        struct lookbehind *lookbehind = &regex->lookbehinds[i];
        uint8_t *ends = grows ? arena_try_alloc(regex->arena, 2 * size_bytes) : lookbehind->ends;
        if (ends == NULL) return PCRE2_ERROR_NOMEMORY;
        regex->marking = lookbehind->ends = memset(ends, 0, size_bytes);
        int found = run_one_pass(regex, lookbehind->one_pass, text, 0, text.len);
        regex->marking = NULL;
        if (found != PCRE2_ERROR_NOMATCH) return found;
    }
    if (grows) regex->ends_bytes = 2 * size_bytes;
    regex->marked_text = text;
    return 0;
}

/* Moves *from to the start of the leftmost match, which is at most `last`: a binary search. */
static int find_start(struct sql_regex *regex, struct slice text, size_t *from, size_t last) {
    while (*from < last) {
        size_t middle = *from + (last - *from) / 2;
        while ((text.data[middle] & 0xc0) == 0x80) /* within a character */
            middle--;
        int found = run_one_pass(regex, regex->one_pass, text, *from, middle);
        if (found >= 0)
            last = middle;
        else if (found == PCRE2_ERROR_NOMATCH)
            *from = middle + sql_utf8_offset(slice_from(text, middle), 1);
        else
            return found;
    }
    return 0;
}

/* Where the match begins and ends; or, unless it is to be `exact`, only whether there is one. */
static int find_extent(struct sql_regex *regex, struct slice text, size_t from, bool exact) {
    uint32_t flags = regex->pattern.shortest[0] || !exact ? PCRE2_DFA_SHORTEST : 0;
    regex->may_give_up = true;
    int found = run_dfa(regex, regex->code, text, from, flags);
    regex->may_give_up = false;
    if (found != SEARCH_IS_SLOW) return found;
    from = regex->called_at; /* all attempts before it have failed */
    if (!regex->one_pass && compile_one_pass(regex, regex->pattern.text, &regex->one_pass) != 0)
        return run_dfa(regex, regex->code, text, from, flags); /* at the limit of its size */
    found = run_one_pass(regex, regex->one_pass, text, from, text.len);
    if (found < 0 || !exact) return found;
    found = find_start(regex, text, &from, pcre2_get_ovector_pointer(regex->data)[1]);
    return found < 0 ? found : run_dfa(regex, regex->code, text, from, flags);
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
    if (regex->backtracking == NULL && !compile_backtracking(regex)) return PCRE2_ERROR_NOMEMORY;
    (void)pcre2_set_match_limit(regex->context, BACKTRACK_STEPS_MAX);
    regex->goal = goal;
    int found = pcre2_match(regex->backtracking, text.data, text.len, from, flags, regex->data,
                            regex->context);
    regex->goal = GOAL_ANY;
    if (found >= 0) keep_spans(regex, (size_t)regex->pattern.groups + 1);
    return found;
}

/* PCRE2 takes the first alternative that matches, PostgreSQL the longest. */
static int improve(struct sql_regex *regex, struct slice text, enum goal goal) {
    int found;
    /* The added groups are steps too. */
    regex->steps_left = regex->pattern.parents != NULL ? 4 * IMPROVE_STEPS_MAX : IMPROVE_STEPS_MAX;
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
    int found = find_extent(regex, text, from, true);
    if (found < 0) return found;
    keep_spans(regex, 1);
    return regex->pattern.groups > 0 ? backtrack(regex, text, regex->spans[0].start, GOAL_SAME_END)
                                     : found;
}

/* PCRE2 ends the repetition (a*)* with an empty iteration, which PostgreSQL does not make. */
static bool is_extra_iteration(const struct sql_regex *regex, uint32_t group) {
    struct sql_span span = regex->spans[group];
    return regex->pattern.repeats_empty[group] && span.start != SIZE_MAX &&
           span.start == span.end && span.start != regex->spans[0].start;
}

/* Unsets each group that lies outside the last match of the one around it, and so is left from an
 * earlier repetition. After an extra iteration, the real last one is unknown. Only a group that
 * ends where the repetition does was certainly in it. */
static void unset_skipped_groups(struct sql_regex *regex) {
    const uint32_t *parents = regex->pattern.parents;
    for (uint32_t i = 1; i <= regex->pattern.groups; i++) {
        struct sql_span *span = &regex->spans[i], around = regex->spans[parents[i]];
        regex->in_doubt[i] = false;
        if (span->start == SIZE_MAX) continue;
        if (regex->in_doubt[parents[i]] || is_extra_iteration(regex, parents[i]))
            regex->in_doubt[i] = span->end != around.end || regex->in_doubt[parents[i]];
        else if (around.start == SIZE_MAX || span->start < around.start || span->end > around.end)
            *span = (struct sql_span){SIZE_MAX, SIZE_MAX};
    }
}

/* Skipped groups are unset only after the match, too late for a back reference. Compiling cannot
 * refuse it: that also checks a JSON path in a definition that keeps older answers. */
static enum status check_back_references(const struct sql_regex *regex, struct sql_error *error) {
    if (!regex->pattern.refers_to_skipped) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "a back reference to a group that a repetition can skip is not supported");
}

enum status sql_regex_find(struct sql_regex *regex, struct slice text, size_t from,
                           const struct sql_span **out, struct sql_error *error) {
    *out = NULL;
    TRY(check_back_references(regex, error));
    if (text.data == NULL) text.data = (const uint8_t *)"";
    int found = mark_lookbehinds(regex, text, from);
    if (found == 0) found = find_match(regex, text, from);
    if (found >= 0 && regex->pattern.groups > 0 && regex->pattern.choices_end > 0)
        found = improve(regex, text, GOAL_BETTER_GROUPS);
    if (found == PCRE2_ERROR_NOMATCH) return STATUS_OK;
    if (found < 0) return refuse(regex, found, error);
    if (regex->pattern.parents != NULL) unset_skipped_groups(regex);
    for (uint32_t i = 0; i <= regex->pattern.written_groups; i++)
        regex->written[i] = regex->spans[regex->pattern.numbers[i]];
    *out = regex->written;
    return STATUS_OK;
}

enum status sql_regex_check_group(const struct sql_regex *regex, uint32_t group,
                                  struct sql_error *error) {
    uint32_t number = regex->pattern.numbers[group];
    if (!regex->in_doubt[number] && !is_extra_iteration(regex, number)) return STATUS_OK;
    (void)sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "reading a repeated group that can match an empty string is not supported");
    sql_error_hint(error,
                   "Let each repetition match at least one character: write (a+)* for (a*)*.");
    return STATUS_UNSUPPORTED;
}

enum status sql_regex_test(struct sql_regex *regex, struct slice text, bool *matches,
                           struct sql_error *error) {
    TRY(check_back_references(regex, error));
    if (text.data == NULL) text.data = (const uint8_t *)"";
    int found = mark_lookbehinds(regex, text, 0);
    if (found == 0)
        found = regex->pattern.refers_back ? backtrack(regex, text, 0, GOAL_ANY)
                                           : find_extent(regex, text, 0, false);
    *matches = found >= 0;
    return *matches || found == PCRE2_ERROR_NOMATCH ? STATUS_OK : refuse(regex, found, error);
}
