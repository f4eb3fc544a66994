/* plain_prompt.h - the client of this chapter's node: get put delete cas add scan, and a race of
 * many clients for one key. */
#ifndef CAIRN_PLAIN_PROMPT_H
#define CAIRN_PLAIN_PROMPT_H

#include "kv_ranges.h"
#include "rpc.h"

/* For group_process. `addresses`: HOST:PORT,... of nodes 1, 2, ... in this order. Returns the exit
 * status: 0, or 2 with a line on stderr if they are malformed. */
int plain_prompt_run(struct rpc_context *context, const char *addresses);

/* ---- the same for a cluster of many ranges --------------------------------------------------- */

struct plain_prompt_verb {
    const char *name;
    size_t words_min, words_max; /* its name included */
    const char *usage;
    /* On a coroutine; prints its answer. The words live until it returns. */
    enum status (*run)(void *arg, const struct slice *words, size_t count, struct error *error);
};

struct plain_prompt_options {
    const char *prompt;
    /* where keys are; each answer then names its range. NULL: one range */
    struct kv_ranges *ranges;
    const struct plain_prompt_verb *verbs; /* beside its own */
    size_t verb_count;
    void *arg;          /* of these */
    struct kv **router; /* for these: set before the first runs. May be NULL */
};

int plain_prompt_run_with(struct rpc_context *context, const char *addresses,
                          const struct plain_prompt_options *options);

#endif
