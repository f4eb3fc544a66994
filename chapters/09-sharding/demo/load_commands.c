/* load_commands.c - see the header. */
#include "load_commands.h"

#include <inttypes.h>
#include <stdio.h>

#include "sharding_prompt.h"
#include "workloads.h"

/* What a run of a workload has found out about each key. */
struct tally {
    unsigned reads[WORKLOAD_KEYS];
    uint64_t range[WORKLOAD_KEYS]; /* 0 if it was not read */
};

static struct {
    enum workload_kind kind;
    uint64_t busiest_range; /* 0 before the first load */
} last_load;

static enum status read_key(unsigned number, struct tally *tally, struct error *error) {
    const struct prompt_store *keys = shell.top.keys;
    struct workload_key text = workload_format_key(number);
    struct slice key = slice_of_string(text.digits);
    struct buf value = BUF_INIT;
    enum status status = keys->get(keys->arg, key, &value, error);
    buf_deinit(&value);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND) return status;
    tally->reads[number]++;
    tally->range[number] = kv_locate(shell_router, key, false).id; /* the get has refreshed it */
    return STATUS_OK;
}

static enum status send_command(struct workload_command command, struct tally *tally,
                                struct error *error) {
    TRY(read_key(command.low, tally, error));
    return command.high == command.low ? STATUS_OK : read_key(command.high, tally, error);
}

/* Prints the ranges in the order of their keys, and returns the busiest. */
static uint64_t print_ranges(const struct tally *tally) {
    uint64_t busiest = 0;
    unsigned most_reads = 0;
    for (size_t key = 0; key < WORKLOAD_KEYS;) {
        uint64_t range = tally->range[key];
        unsigned reads = 0;
        for (; key < WORKLOAD_KEYS && (tally->range[key] == range || tally->reads[key] == 0); key++)
            reads += tally->reads[key];
        if (reads > 0) printf("range %" PRIu64 " served %u reads\n", range, reads);
        if (reads > most_reads) {
            most_reads = reads;
            busiest = range;
        }
    }
    return busiest;
}

enum status load_command_run([[maybe_unused]] void *arg, const struct slice *words,
                             struct error *error) {
    enum workload_kind kind = WORKLOAD_EVEN;
    if (!workload_find(words[1], &kind))
        return error_set(error, STATUS_INVALID, "expected " WORKLOAD_NAMES);
    workload_print(kind);
    struct tally *tally = ARENA_NEW(&shell.arena, struct tally);
    struct workload workload = workload_start(kind);
    for (struct workload_command command; workload_next(&workload, &command);)
        TRY(send_command(command, tally, error));
    last_load.kind = kind;
    last_load.busiest_range = print_ranges(tally);
    return STATUS_OK;
}

/* The finder sees only the keys of the busiest range, as that range's leader would. */
static enum status sample_busiest_range(struct load_finder *finder, struct error *error) {
    struct tally *tally = ARENA_NEW(&shell.arena, struct tally);
    struct workload workload = workload_start(last_load.kind);
    for (struct workload_command command; workload_next(&workload, &command);) {
        TRY(send_command(command, tally, error));
        bool has_low = tally->range[command.low] == last_load.busiest_range;
        bool has_high = tally->range[command.high] == last_load.busiest_range;
        if (!has_low) command.low = command.high;
        if (!has_high) command.high = command.low;
        if (has_low || has_high) workload_count(finder, command);
    }
    return STATUS_OK;
}

enum status load_command_autosplit([[maybe_unused]] void *arg,
                                   [[maybe_unused]] const struct slice *words,
                                   struct error *error) {
    if (last_load.busiest_range == 0)
        return error_set(error, STATUS_INVALID, "no range is busy; try load skewed");
    struct load_finder finder = {0};
    enum status status = sample_busiest_range(&finder, error);
    const struct load_candidate *best = status == STATUS_OK ? workload_print_choice(&finder) : NULL;
    if (best != NULL) status = sharding_split(buf_slice(&best->key), error);
    load_finder_clear(&finder);
    return status;
}
