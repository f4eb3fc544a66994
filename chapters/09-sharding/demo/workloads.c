/* workloads.c - see the header. */
#include "workloads.h"

#include <stdio.h>

#include "mem.h"

enum { SEED = 9, BUSY_KEYS = 100, HOT_KEY = 700, WARMUP_KEYS = 50 };

static const struct {
    const char *name, *text;
} kinds[] = {
    [WORKLOAD_EVEN] = {"even", "each for any key"},
    [WORKLOAD_SKEWED] = {"skewed", "nine in ten for the keys 900 to 999"},
    [WORKLOAD_HOT] = {"hot", "nine in ten for the key 700"},
    [WORKLOAD_ASCENDING] = {"ascending", "from the key 000 up to the key 999"},
    [WORKLOAD_TRANSFERS] = {"transfers", "each for two keys anywhere"},
    [WORKLOAD_WARMUP] = {"warmup", "the keys 000 to 049 in order, and then each for any key"},
};

bool workload_find(struct slice name, enum workload_kind *kind) {
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        if (!slice_equal(name, slice_of_string(kinds[i].name))) continue;
        *kind = (enum workload_kind)i;
        return true;
    }
    return false;
}

void workload_print(enum workload_kind kind) {
    printf("%d commands, %s\n", WORKLOAD_COMMANDS, kinds[kind].text);
}

struct workload workload_start(enum workload_kind kind) {
    struct workload workload = {.kind = kind};
    prng_seed(&workload.prng, SEED);
    return workload;
}

static unsigned any_key(struct workload *workload) {
    return (unsigned)prng_below(&workload->prng, WORKLOAD_KEYS);
}

static unsigned next_key(struct workload *workload) {
    unsigned key = any_key(workload);
    bool is_usual = prng_below(&workload->prng, 10) > 0;
    switch (workload->kind) {
    case WORKLOAD_SKEWED:
        return is_usual ? WORKLOAD_KEYS - BUSY_KEYS + key % BUSY_KEYS : key;
    case WORKLOAD_HOT:
        return is_usual ? HOT_KEY : key;
    case WORKLOAD_ASCENDING:
        return workload->generated * WORKLOAD_KEYS / WORKLOAD_COMMANDS;
    case WORKLOAD_WARMUP:
        return workload->generated < WARMUP_KEYS ? workload->generated : key;
    default:
        return key;
    }
}

bool workload_next(struct workload *workload, struct workload_command *command) {
    if (workload->generated == WORKLOAD_COMMANDS) return false;
    unsigned key = next_key(workload);
    unsigned other = workload->kind == WORKLOAD_TRANSFERS ? any_key(workload) : key;
    command->low = key < other ? key : other;
    command->high = key < other ? other : key;
    workload->generated++;
    return true;
}

struct workload_key workload_format_key(unsigned key) {
    struct workload_key text;
    snprintf(text.digits, sizeof(text.digits), "%03u", key % WORKLOAD_KEYS);
    return text;
}

void workload_count(struct load_finder *finder, struct workload_command command) {
    struct workload_key low = workload_format_key(command.low);
    struct workload_key high = workload_format_key(command.high);
    struct span first = span_point(0, slice_of_string(low.digits));
    struct span last = span_point(0, slice_of_string(high.digits));
    load_finder_count(finder, &first, &last);
}

void workload_print_candidate(const char *prefix, const struct load_candidate *candidate) {
    printf("%sat %.*s: %3u %% left, %3u %% right, %3u %% across\n", prefix, (int)candidate->key.len,
           (const char *)candidate->key.data, load_percent(candidate, candidate->left),
           load_percent(candidate, candidate->right), load_percent(candidate, candidate->across));
}

const struct load_candidate *workload_print_choice(const struct load_finder *finder) {
    const struct load_candidate *best = NULL;
    enum load_verdict verdict = load_finder_judge(finder, &best);
    if (best != NULL)
        workload_print_candidate("split ", best);
    else
        printf("no split: %s\n", load_verdict_text(verdict));
    return best;
}
