/* txn_model.c - the game: where it begins, and which steps there are. */
#include "txn_model.h"

#include "txn_steps.h"

static void next_worlds(struct search *search, const void *state) {
    static void (*const steps[])(struct search *, const struct world *, int, int) = {
        read_snapshot, read_newest, read_with_lock, confirm_read, receive, grant,
        evaluate,      replicate,   probe,          apply_early,  decide,  forget_record};
    const struct world *world = state;
    split(search, world);
    for (int key = 0; key < MODEL_KEYS; key++) {
        elect(search, world, key);
        raise_floor(search, world, key);
    }
    for (int t = 0; t < MODEL_TXNS; t++) {
        begin(search, world, t);
        learn_outcome(search, world, t);
        send_again(search, world, t);
        for (int key = 0; key < MODEL_KEYS; key++)
            for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++)
                steps[i](search, world, t, key);
    }
}

static struct txn transaction(const struct model_program *program) {
    return (struct txn){.reads = program->reads,
                        .locks = program->locks,
                        .checks = program->checks,
                        .deletes = program->deletes,
                        .searches = program->searches,
                        .filters = program->filters,
                        .matches = program->matches,
                        .writes = program->writes,
                        .point = program->point,
                        .pieces = program->pieces,
                        .phase = program->reads | program->writes ? IDLE : ABORTED};
}

enum search_end model_run(const struct model_options *options, size_t *states, struct buf *story) {
    struct world first = {.joined = options->joined,
                          .matching = options->matching,
                          .elections = options->elections,
                          .floors = options->floors,
                          .without = (uint8_t)options->without};
    for (int t = 0; t < MODEL_TXNS; t++) {
        const struct txn *txn = &first.txn[t];
        first.txn[t] = transaction(&options->programs[t]);
        for (int key = 0; key < MODEL_KEYS && options->repeats; key++)
            if (txn->writes != 0 && has(keys_of(txn), key)) first.repeats[key] |= bit(t);
    }
    struct world first_of_story = first;
    first_of_story.next_timestamp = 1;
    struct search_options search = {.state_bytes = sizeof(first),
                                    .first = &first,
                                    .first_of_story = &first_of_story,
                                    .normalize = world_normalize,
                                    .next = next_worlds,
                                    .is_over = world_is_over,
                                    .verdict = world_verdict,
                                    .states_max = options->states_max};
    return search_run(&search, states, story);
}
