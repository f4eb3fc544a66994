/* solo_node.c - see solo_node.h: putting the layers up to here together, on one node. */
#include "solo_node.h"

#include <stdio.h>

#include "group_process.h"

static enum status count_up(struct ticket_clock *clock, struct ticket_wait *wait,
                            hlc_timestamp *out) {
    (void)wait;
    *out = clock->known + 1;
    return STATUS_OK;
}

const struct ticket_clock_ops counting_clock = {.draw = count_up};

enum status solo_node_open(struct solo_node *node, struct env *env, const char *engine,
                           const struct engine_options *options, struct error *error) {
    *node = (struct solo_node){.env = env};
    struct engine_options versioned = *options;
    versioned.prefix = &mvcc_engine_prefix;
    TRY(engine_open(env, engine, &versioned, &node->engine, error));
    node->metrics = metrics_new();
    node->tickets = ticket_local_new(env);
    struct store_options store = {.env = env,
                                  .engine = node->engine,
                                  .tickets = node->tickets,
                                  .has_clock_alone = true,
                                  .metrics = node->metrics};
    mvcc_store_init(&node->mvcc, &store, 0);
    node->mvcc.shelf.cache = node->row_cache = row_cache_new(node->metrics, 0);
    node->solo = solo_replicator_new(env, node->engine, &store_state_machine, node->mvcc.store);
    solo_replicator_sync(node->solo, options->own_log);
    enum status status =
        store_attach(node->mvcc.store, solo_replicator_replicator(node->solo), error);
    if (status != STATUS_OK) solo_node_close(node);
    return status;
}

void solo_node_lead(struct solo_node *node) { solo_replicator_lead(node->solo); }

void solo_node_close(struct solo_node *node) {
    solo_replicator_free(node->solo);
    mvcc_store_deinit(&node->mvcc);
    row_cache_free(node->row_cache);
    ticket_local_free(node->tickets);
    metrics_free(node->metrics);
    engine_close(node->engine);
}

bool solo_node_flags(int argc, char **argv, const char **data, const char **engine) {
    const char *value;
    for (int i = 1; i < argc; i++) {
        if ((value = flag_value(argv[i], "--data")) != NULL) {
            *data = value;
        } else if ((value = flag_value(argv[i], "--engine")) != NULL) {
            *engine = value;
        } else {
            fprintf(stderr,
                    "usage: node [--data=DIR] [--engine=KIND]\n"
                    "  --data=DIR     the data directory; %s if not given\n"
                    "  --engine=KIND  the storage engine (%s); %s if not given\n",
                    *data, engine_kinds(), *engine);
            return false;
        }
    }
    return true;
}
