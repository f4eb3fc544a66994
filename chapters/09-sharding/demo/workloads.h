/* workloads.h - sample workloads on the keys 000 to 999, for trying the split finder. */
#ifndef CAIRN_WORKLOADS_H
#define CAIRN_WORKLOADS_H

#include "load_finder.h"
#include "prng.h"

enum { WORKLOAD_KEYS = 1000, WORKLOAD_COMMANDS = 3000 };

enum workload_kind {
    WORKLOAD_EVEN,
    WORKLOAD_SKEWED,
    WORKLOAD_HOT,
    WORKLOAD_ASCENDING,
    WORKLOAD_TRANSFERS,
    WORKLOAD_WARMUP
};

#define WORKLOAD_NAMES "even, skewed, hot, ascending, transfers or warmup"

/* Generates the same commands every time. */
struct workload {
    enum workload_kind kind;
    struct prng prng;
    unsigned generated;
};

/* A command's keys, which are equal if it has only one. */
struct workload_command {
    unsigned low, high;
};

struct workload_key {
    char digits[sizeof("999")];
};

/* False if no workload has this name; *kind is then unchanged. */
bool workload_find(struct slice name, enum workload_kind *kind);
/* Prints a line that describes its commands. */
void workload_print(enum workload_kind kind);

struct workload workload_start(enum workload_kind kind);
/* False after the last command. */
bool workload_next(struct workload *workload, struct workload_command *command);
struct workload_key workload_format_key(unsigned key);

void workload_count(struct load_finder *finder, struct workload_command command);
/* Prints a line with the candidate's key and shares. It must have counted a command. */
void workload_print_candidate(const char *prefix, const struct load_candidate *candidate);
/* Prints the finder's split key and returns its candidate, or prints why there is none and returns
 * NULL. */
const struct load_candidate *workload_print_choice(const struct load_finder *finder);

#endif
