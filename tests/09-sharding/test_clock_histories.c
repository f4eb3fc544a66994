/* test_clock_histories.c - what tickets are for. Transactions run strictly one after the other, and
 * each reads and writes as of its ticket, so that only the clock can put them out of order. Its
 * three cores have wall clocks that disagree and jump, and leaders are deposed without hearing of
 * it. With CAIRN_FILM=folder the story is left there as STEP.json. */
#include "clock_core.h"
#include "graded_seed.h"
#include "harness.h"
#include "history_verdict.h"
#include "prng.h"

#define MS UINT64_C(1000000)
#define NOON (UINT64_C(1700000000) * 1000 * MS)

enum { NODES = 3, LISTS = 2, TXNS = 40, SEEDS = 20, ROUNDS_MAX = 8 };

/* What a transaction has written. */
struct version {
    hlc_timestamp ticket; /* 0: nothing */
    int list;
    struct buf value;
};

struct town {
    struct clock_core cores[NODES];
    uint64_t ahead_ns[NODES]; /* of the wall clocks */
    uint64_t now_ns;
    size_t leader;
    hlc_timestamp bound; /* committed */
    struct prng prng;
    struct version versions[TXNS]; /* by transaction */
    struct history history;
    struct history_txn txns[TXNS];
    uint64_t now;
};

static struct clock_update tell(struct town *town, size_t node, struct clock_event event) {
    struct clock_update update;
    bool lease = node == town->leader && prng_below(&town->prng, 2) == 0;
    event.now_ns = town->now_ns;
    event.wall_ns = NOON + town->now_ns + town->ahead_ns[node];
    event.lease_end_ns = lease ? town->now_ns + MS : 0;
    clock_step(&town->cores[node], &event, &update);
    return update;
}

/* Tells it, and does what the core then demands: only the true leader succeeds. Returns the ticket
 * that came of it, or 0. */
static hlc_timestamp carry_out(struct town *town, size_t node, struct clock_event event) {
    hlc_timestamp ticket = 0, bound = 0;
    bool prove = false, raised = false, leads = node == town->leader;
    for (int round = 0; round < ROUNDS_MAX; round++) {
        struct clock_update update = tell(town, node, event);
        if (update.answer_count > 0) ticket = update.answers[0].first;
        if (update.bound != 0) bound = update.bound;
        prove |= update.prove;
        if (prove) {
            event = (struct clock_event){.type = CLOCK_EVENT_PROVED, .ok = leads};
            prove = false;
        } else if (bound != 0 && leads && !raised) {
            event = (struct clock_event){.type = CLOCK_EVENT_BOUND, .bound = bound};
            for (size_t other = 0; other < NODES; other++)
                if (other != node && !town->cores[other].leads) tell(town, other, event);
            town->bound = bound > town->bound ? bound : town->bound;
            raised = true;
        } else if (bound != 0) {
            event = (struct clock_event){.type = CLOCK_EVENT_RAISED, .ok = leads};
            bound = 0;
            raised = false;
        } else {
            break;
        }
    }
    return ticket;
}

/* The old leader is not told. */
static void elect(struct town *town, size_t node) {
    struct clock_event bound = {.type = CLOCK_EVENT_BOUND, .bound = town->bound};
    tell(town, node, (struct clock_event){.type = CLOCK_EVENT_FOLLOWS});
    tell(town, node, bound);
    town->leader = node;
    carry_out(town, node, (struct clock_event){.type = CLOCK_EVENT_LEADS});
}

static struct slice read_at(const struct town *town, int list, hlc_timestamp ticket) {
    const struct version *newest = NULL;
    for (const struct version *each = town->versions; each < town->versions + TXNS; each++)
        if (each->ticket != 0 && each->list == list && each->ticket <= ticket &&
            (!newest || each->ticket >= newest->ticket))
            newest = each;
    return newest ? buf_slice(&newest->value) : SLICE_EMPTY;
}

/* It reads a list as of its ticket, and every other one appends to it. */
static void run_transaction(struct town *town, size_t node) {
    struct clock_event asked = {.type = CLOCK_EVENT_ASKED, .node = 1, .count = 1};
    int txn = history_begin(&town->history, &town->now), list = (int)prng_below(&town->prng, LISTS);
    hlc_timestamp ticket = carry_out(town, node, asked);
    struct slice value = read_at(town, list, ticket);
    if (ticket != 0) history_read(&town->history, txn, list, value);
    if (ticket != 0 && txn % 2 == 0) {
        town->versions[txn] = (struct version){.ticket = ticket, .list = list};
        buf_append_slice(&town->versions[txn].value, value);
        history_append(&town->history, txn, list, &town->versions[txn].value);
    }
    history_end(&town->history, txn, ticket != 0 ? FATE_COMMITTED : FATE_ABORTED, &town->now);
}

static void play(uint64_t seed) {
    struct town town = {.now_ns = 1000 * MS, .history.txns = town.txns};
    prng_seed(&town.prng, seed);
    elect(&town, 0);
    while (town.history.count < TXNS) {
        size_t node = prng_below(&town.prng, NODES);
        uint64_t dice = prng_below(&town.prng, 10);
        town.now_ns += prng_below(&town.prng, 20 * MS);
        if (dice == 0)
            town.ahead_ns[node] = prng_below(&town.prng, 2000 * MS);
        else if (dice == 1)
            elect(&town, node);
        else
            run_transaction(&town, dice < 4 ? node : town.leader);
    }
    for (int list = 0; list < LISTS; list++)
        history_final_list(&town.history, list, read_at(&town, list, HLC_MAX));
    for (int txn = 0; txn < TXNS; txn++)
        buf_deinit(&town.versions[txn].value);
    assert_serializable(&town.history, seed, "timestamps");
}

RANDOM_TEST("timestamps", 1, a_transaction_sees_what_was_committed_before_it_drew_its_ticket) {
    for (uint64_t seed = graded_seed(1); seed <= graded_seed(SEEDS); seed++)
        play(seed);
}
