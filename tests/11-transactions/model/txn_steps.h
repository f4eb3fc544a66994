/* txn_steps.h - the steps of the game, a function each.
 *
 * Each looks whether the step can happen now, and if so adds the world after it, with the sentence
 * that a story will hold. `dropped` marks the only places where a rule counts. */
#ifndef CAIRN_TXN_STEPS_H
#define CAIRN_TXN_STEPS_H

#include "txn_world.h"

/* For the sentences: transactions are T1, T2, T3, keys a and b. */
#define T(t) ((t) + 1)
#define K(key) ('a' + (key))

#define ADD(search, next, ...) (world_simplify(&(next)), search_add((search), &(next), __VA_ARGS__))

static inline bool dropped(const struct world *world, enum model_rule rule) {
    return world->without == rule;
}
static inline uint8_t new_ticket(const struct world *world) {
    if (world->next_timestamp != 0) return world->next_timestamp;
    return (uint8_t)(world_last_ticket(world) + 1);
}

/* ---- txn_gateway.c: the transaction, where its client is
 * -------------------------------------- */

void begin(struct search *search, const struct world *world, int t);
void read_snapshot(struct search *search, const struct world *world, int t, int key);
void read_newest(struct search *search, const struct world *world, int t, int key);
void read_with_lock(struct search *search, const struct world *world, int t, int key);
void confirm_read(struct search *search, const struct world *world, int t, int key);
void learn_outcome(struct search *search, const struct world *world, int t);
void send_again(struct search *search, const struct world *world, int t);

/* The range answers, and the client hears of it if that settles it. */
void hear_yes(struct world *world, int t, int key);
void hear_no(struct world *world, int t);
/* Its keys lie in two ranges now. */
void send_in_two_parts(struct world *world, int t);

/* ---- txn_leader.c: a commit or PREPARE, at the leader of a range
 * ------------------------------ */

void receive(struct search *search, const struct world *world, int t, int key);
void grant(struct search *search, const struct world *world, int t, int key);
void evaluate(struct search *search, const struct world *world, int t, int key);
void replicate(struct search *search, const struct world *world, int t, int key);
void probe(struct search *search, const struct world *world, int t, int key);
void apply_early(struct search *search, const struct world *world, int t, int key);
void decide(struct search *search, const struct world *world, int t, int key);

void join_queue(struct world *world, int t, int key);
void release(struct world *world, int t, int key);
/* The leader has the version of a prepared write at that ticket; 0: it has none. */
void set_version(struct world *world, int t, int key, uint8_t ticket);
/* A majority has what was proposed. */
void apply(struct world *world, int t, int key);

/* ---- txn_upheaval.c: what happens to ranges
 * --------------------------------------------------- */

void elect(struct search *search, const struct world *world, int key);
void split(struct search *search, const struct world *world);
void raise_floor(struct search *search, const struct world *world, int key);
void forget_record(struct search *search, const struct world *world, int t, int key);

#endif
