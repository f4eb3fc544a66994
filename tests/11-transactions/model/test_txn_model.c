/* The protocol of transactions over several ranges, played to the end in small worlds.
 *
 * With -v the second test tells, for each rule, the shortest story that goes wrong without it.
 * CAIRN_WITHOUT=one-ticket picks one rule, and CAIRN_WITHOUT=? lists their names: `make model`. */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness.h"
#include "mem.h"
#include "txn_model.h"

enum { A = 1, B = 2, AB = A | B };
#define TXN(what, to)                                                                              \
    { .reads = (what), .writes = (to) }
#define POINT_READ(what)                                                                           \
    { .reads = (what), .point = true }
#define IN_PIECES(what, to)                                                                        \
    { .reads = (what), .writes = (to), .pieces = true }
/* Reads the one, then locks the other, and writes what it locked. */
#define LOCKING(what, locked)                                                                      \
    { .reads = (what) | (locked), .locks = (locked), .writes = (locked) }
/* A foreign key from b to a. */
#define INSERT_CHILD                                                                               \
    { .reads = A, .locks = A, .checks = A, .writes = B, .matches = B }
#define DELETE_PARENT                                                                              \
    { .reads = B, .writes = A, .deletes = A }
/* The search for children is validated by a predicate. TXN(0, B) writes another parent's child. */
#define SEARCH_AND_DELETE                                                                          \
    { .reads = B, .searches = B, .writes = A, .deletes = A }
/* Scans with a filter. What it writes matches the filters of the others. */
#define FILTERED(what, to)                                                                         \
    { .reads = (what), .filters = (what), .writes = (to), .matches = (to) }
/* It writes nothing, so only the move of its snapshot is validated. */
#define FILTER_AND_LOCK                                                                            \
    { .reads = AB, .filters = A, .locks = B }
#define CHECK_AND_READ                                                                             \
    { .reads = AB, .locks = AB, .checks = A }

/* ---- with all rules ------------------------------------------------------------------------- */

static const struct model_options worlds[] = {
    {.programs = {TXN(AB, AB), TXN(AB, AB)}, .elections = 1, .repeats = true},
    {.programs = {TXN(A, B), TXN(B, A)}, .elections = 1, .repeats = true},
    {.programs = {TXN(0, AB), TXN(AB, 0), POINT_READ(A)}, .elections = 1},
    {.programs = {TXN(AB, AB), TXN(0, A), POINT_READ(A)}, .elections = 1},
    {.programs = {TXN(A, B), TXN(B, A), POINT_READ(A)}, .repeats = true},
    {.programs = {TXN(0, AB), TXN(AB, AB)}, .joined = true, .repeats = true},
    {.programs = {TXN(AB, AB), TXN(B, B), TXN(AB, 0)}, .joined = true},
    {.programs = {IN_PIECES(0, AB), TXN(AB, AB)}, .joined = true, .elections = 1},
    {.programs = {TXN(AB, AB), TXN(0, A)}, .floors = 2, .repeats = true},
    {.programs = {LOCKING(A, B), TXN(0, AB)}, .elections = 1},
    {.programs = {LOCKING(A, B), LOCKING(B, A)}},
    {.programs = {INSERT_CHILD, DELETE_PARENT}, .elections = 1},
    {.programs = {INSERT_CHILD, TXN(AB, A)}},
    {.programs = {INSERT_CHILD, SEARCH_AND_DELETE}, .joined = true, .elections = 1},
    {.programs = {SEARCH_AND_DELETE, INSERT_CHILD}, .joined = true, .elections = 1},
    {.programs = {SEARCH_AND_DELETE, TXN(A, B)}, .elections = 1},
    {.programs = {CHECK_AND_READ, {.writes = AB, .deletes = A}, TXN(0, A)}},
    {.programs = {FILTERED(A, B), FILTERED(B, A)}, .joined = true, .elections = 1},
    {.programs = {FILTERED(AB, A), TXN(A, B)}, .matching = B, .joined = true, .elections = 1},
    {.programs = {FILTERED(AB, A), TXN(A, B)}, .matching = A},
    {.programs = {FILTER_AND_LOCK, FILTERED(0, AB), TXN(0, A)}},
};
/* More of everything, for `make soak`. */
static const struct model_options large_worlds[] = {
    {.programs = {INSERT_CHILD, DELETE_PARENT, TXN(0, A)}},
    {.programs = {TXN(AB, AB), TXN(AB, AB), TXN(AB, 0)}, .repeats = true},
    {.programs = {TXN(A, B), TXN(B, A), TXN(AB, 0)}, .repeats = true},
    {.programs = {TXN(0, AB), TXN(AB, 0), POINT_READ(A)}, .elections = 2, .repeats = true},
    {.programs = {TXN(AB, AB), TXN(AB, AB), TXN(AB, AB)}, .repeats = true},
    {.programs = {TXN(0, AB), TXN(AB, AB), TXN(B, B)}, .joined = true, .elections = 1},
    {.programs = {TXN(0, AB), TXN(AB, AB), TXN(B, B)}, .joined = true, .repeats = true},
    {.programs = {IN_PIECES(0, AB), IN_PIECES(AB, AB), TXN(AB, 0)}, .joined = true, .elections = 1},
    {.programs = {TXN(0, AB), TXN(AB, AB)}, .elections = 1, .floors = 3, .repeats = true},
    {.programs = {LOCKING(A, B), TXN(AB, AB), TXN(0, B)}, .elections = 1},
    {.programs = {INSERT_CHILD, SEARCH_AND_DELETE, TXN(0, B)}, .elections = 1},
    {.programs = {FILTERED(A, B), FILTERED(B, A), TXN(0, A)}, .elections = 1},
    {.programs = {FILTER_AND_LOCK, FILTERED(0, AB), TXN(0, AB)}},
    {.programs = {TXN(AB, AB), TXN(AB, AB), TXN(AB, 0)}, .elections = 1},
};

static void expect_no_wrong_story(const struct model_options *worlds_of, size_t count) {
    for (size_t i = 0; i < count; i++) {
        struct model_options options = worlds_of[i];
        struct buf story = BUF_INIT;
        size_t states;
        options.states_max = 60 * 1000 * 1000;
        enum search_end end = model_run(&options, &states, &story);
        printf("world %zu: %zu states\n", i + 1, states);
        if (end == SEARCH_GAVE_UP) fail_msg("world %zu: no answer after %zu states", i + 1, states);
        if (end != SEARCH_HOLDS)
            fail_msg("world %zu: with all rules a history goes wrong:\n%.*s", i + 1, (int)story.len,
                     (const char *)story.data);
        buf_deinit(&story);
    }
}

TEST("1", 0, whatever_happens_in_a_small_world_is_strictly_serializable) {
    TEST_LIMIT(60000);
    expect_no_wrong_story(worlds, ARRAY_LEN(worlds));
    const char *large = getenv("CAIRN_LARGE"); /* how many of the large worlds */
    size_t count = large ? strtoul(large, NULL, 10) : 0, all = ARRAY_LEN(large_worlds);
    expect_no_wrong_story(large_worlds, count < all ? count : all);
}

/* ---- without one of them -------------------------------------------------------------------- */

static const struct model_rule_case {
    int number;
    const char *name, *sentence, *otherwise;
} rules[] = {[MODEL_ALL_RULES] = {0, "", "", ""},
#define RULE_CASE(name, number, sentence, otherwise)                                               \
    [MODEL_##name] = {number, #name, sentence, otherwise},
             MODEL_RULE_LIST(RULE_CASE)};

/* The first of these in which a story goes wrong is small enough to be read. */
static const struct model_options small_worlds[] = {
    {.programs = {TXN(0, A), TXN(A, 0)}},
    {.programs = {TXN(0, B)}, .joined = true},
    {.programs = {TXN(0, A)}, .floors = 2},
    {.programs = {TXN(0, AB)}, .floors = 2},
    {.programs = {TXN(0, AB), TXN(AB, 0)}},
    {.programs = {TXN(0, AB), TXN(AB, 0)}, .joined = true},
    {.programs = {TXN(0, A), POINT_READ(A)}, .elections = 1},
    {.programs = {TXN(0, AB), TXN(AB, 0)}, .elections = 1},
    {.programs = {TXN(A, A), TXN(A, A)}},
    {.programs = {TXN(A, B), TXN(B, A)}},
    {.programs = {LOCKING(A, B), TXN(0, AB)}},
    {.programs = {LOCKING(A, B), TXN(0, B), TXN(0, B)}},
    {.programs = {TXN(0, AB), TXN(0, AB)}, .repeats = true},
    {.programs = {TXN(AB, AB), TXN(AB, AB)}, .repeats = true},
    {.programs = {TXN(0, AB), TXN(AB, 0), POINT_READ(A)}},
    {.programs = {TXN(A, A), TXN(A, A), POINT_READ(A)}, .elections = 1},
    {.programs = {INSERT_CHILD, DELETE_PARENT}},
    {.programs = {INSERT_CHILD, SEARCH_AND_DELETE}},
    {.programs = {INSERT_CHILD, SEARCH_AND_DELETE}, .elections = 1},
    {.programs = {FILTERED(A, B), FILTERED(B, A)}},
    {.programs = {FILTERED(A, A), TXN(A, A)}, .matching = A},
    {.programs = {FILTER_AND_LOCK, FILTERED(0, AB), TXN(0, AB)}},
};

/* No world suits all rules: one needs an election, another one a third transaction. */
static size_t steps_to_go_wrong(enum model_rule rule, struct buf *story) {
    for (size_t i = 0; i < ARRAY_LEN(small_worlds); i++) {
        struct model_options options = small_worlds[i];
        size_t states, steps = 0;
        if (strstr(rules[rule].name, "FILTERS") && !options.programs[0].filters) continue;
        options.without = rule;
        options.states_max = 1000 * 1000;
        buf_clear(story);
        if (model_run(&options, &states, story) == SEARCH_HOLDS) continue;
        for (size_t at = 0; at < story->len; at++)
            steps += story->data[at] == '\n';
        return steps - 1; /* the last line is the verdict */
    }
    return 0;
}

/* ONE_TICKET is typed as one-ticket. */
static const char *typed_name(int rule) {
    static char name[64];
    size_t len = 0;
    for (const char *at = rules[rule].name; *at; at++)
        name[len++] = *at == '_' ? '-' : (char)tolower(*at);
    name[len] = 0;
    return name;
}

static void tell_story(int rule, const struct buf *story, size_t steps) {
    printf("rule: %s\nwithout it %s, in %zu steps:\n", rules[rule].sentence, rules[rule].otherwise,
           steps);
    const char *line = (const char *)story->data;
    for (size_t step = 1; step <= steps; step++) {
        const char *end = strchr(line, '\n');
        printf("%3zu  %.*s\n", step, (int)(end - line), line);
        line = end + 1;
    }
}

static void expect_distinct_timestamps(const char *story) {
    static const char phrase[] = "gets timestamp ";
    bool issued[UINT8_MAX + 1] = {false};
    for (const char *at = strstr(story, phrase); at != NULL; at = strstr(at + 1, phrase)) {
        uint8_t timestamp = (uint8_t)strtoul(at + strlen(phrase), NULL, 10);
        if (issued[timestamp]) fail_msg("timestamp %d is issued twice:\n%s", timestamp, story);
        issued[timestamp] = true;
    }
}

/* The rule of that name; all of them are listed if there is none. */
static int choose_rule(const char *name) {
    for (int rule = 1; rule < MODEL_RULE_COUNT; rule++)
        if (strcmp(name, typed_name(rule)) == 0) return rule;
    printf("say which rule to drop, as in: make model WITHOUT=one-ticket\n");
    for (int rule = 1; rule < MODEL_RULE_COUNT; rule++)
        printf("%-25s %s\n", typed_name(rule), rules[rule].sentence);
    return MODEL_RULE_COUNT;
}

TEST("1", 0, without_any_one_of_the_rules_some_story_goes_wrong) {
    TEST_LIMIT(60000);
    const char *only = getenv("CAIRN_WITHOUT");
    int first = only ? choose_rule(only) : 1;
    for (int rule = first; rule < MODEL_RULE_COUNT && (!only || rule == first); rule++) {
        struct buf story = BUF_INIT;
        size_t steps = steps_to_go_wrong((enum model_rule)rule, &story);
        if (steps == 0)
            fail_msg("rule %d is not needed: %s", rules[rule].number, rules[rule].sentence);
        tell_story(rule, &story, steps);
        buf_append_byte(&story, 0);
        expect_distinct_timestamps((const char *)story.data);
        if (rule == MODEL_REFUSALS_RECORDED) {
            assert_non_null(strstr((const char *)story.data, "a second request"));
            assert_null(strstr((const char *)story.data, "probe"));
        }
        buf_deinit(&story);
    }
}
