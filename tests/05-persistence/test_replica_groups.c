/* test_replica_groups.c - one node with many groups: what happens to one costs the others nothing,
 * and limits hold for all of them together. */
#include "harness.h"
#include "replica_bench.h"

enum { GROUPS = 200 };

struct crowd_group {
    struct replica *replica;
    uint64_t applied_calls;
    bool leads;
};

struct crowd {
    struct replica_bench bench;
    struct crowd_group groups[GROUPS];
};

/* ---- the state machine ---------------------------------------------------------------------- */

static enum status apply(void *self, const struct applied_entry *entry, struct write_batch *batch,
                         struct error *error) {
    (void)self, (void)error;
    write_batch_put(batch, entry->payload, SLICE_EMPTY);
    return STATUS_OK;
}

static void applied(void *self, uint64_t index) {
    (void)index;
    ((struct crowd_group *)self)->applied_calls++;
}

static void on_leader(void *self, bool leads, uint64_t term) {
    (void)term;
    ((struct crowd_group *)self)->leads = leads;
}

static void restored(void *self, uint64_t index) { (void)self, (void)index; }

static const struct state_machine_ops machine_ops = {
    .apply = apply, .applied = applied, .on_leader = on_leader, .restored = restored};

/* ---- the crowd ------------------------------------------------------------------------------ */

static bool all_lead(void *arg) {
    const struct crowd *crowd = arg;
    for (int i = 0; i < GROUPS; i++)
        if (!crowd->groups[i].leads) return false;
    return true;
}

static void crowd_open(struct crowd *crowd) {
    bench_open(&crowd->bench, (struct replica_set_options){.proposal_quota_bytes = 1000});
    for (int i = 0; i < GROUPS; i++)
        crowd->groups[i].replica =
            bench_group(&crowd->bench, (uint64_t)i + 1, 1, &machine_ops, &crowd->groups[i]);
    bench_until(&crowd->bench, all_lead, crowd);
}

/* ---- proposals ------------------------------------------------------------------------------ */

static uint64_t ended;

static void on_done(struct proposal *proposal, enum status status, uint64_t index) {
    (void)index;
    *(enum status *)proposal->arg = status;
    ended++;
}

static void propose(struct crowd *crowd, int group, struct slice payload, struct proposal *proposal,
                    enum status *status) {
    struct replicator *replicator = replica_replicator(crowd->groups[group].replica);
    *proposal = (struct proposal){.payload = payload, .done = on_done, .arg = status};
    replicator->ops->propose(replicator, proposal);
}

static bool one_ended(void *arg) {
    (void)arg;
    return ended >= 1;
}

static bool two_ended(void *arg) {
    (void)arg;
    return ended >= 2;
}

TEST("applying", 0, an_entry_of_one_group_does_not_bother_the_others) {
    static struct crowd crowd;
    struct proposal proposal;
    enum status status = STATUS_IO;
    uint64_t calls[GROUPS];
    crowd_open(&crowd);
    for (int i = 0; i < GROUPS; i++)
        calls[i] = crowd.groups[i].applied_calls;
    propose(&crowd, 7, SLICE_LITERAL("key"), &proposal, &status);
    bench_until(&crowd.bench, one_ended, NULL);
    assert_status(STATUS_OK, status);
    for (int i = 0; i < GROUPS; i++)
        assert_int_equal(calls[i] + (i == 7), crowd.groups[i].applied_calls);
    bench_close(&crowd.bench);
}

TEST("applying", 0, proposals_under_way_are_limited_over_all_groups) {
    static struct crowd crowd;
    static const uint8_t payload[800] = {1};
    struct proposal first, second;
    enum status status[2] = {STATUS_IO, STATUS_IO};
    crowd_open(&crowd);
    propose(&crowd, 7, slice_of(payload, sizeof(payload)), &first, &status[0]);
    propose(&crowd, 8, slice_of(payload, sizeof(payload)), &second, &status[1]);
    assert_status(STATUS_OK, first.refusal);
    assert_status(STATUS_BUSY, second.refusal); /* at once, long before `done` */
    bench_until(&crowd.bench, two_ended, NULL);
    assert_status(STATUS_OK, status[0]);
    assert_status(STATUS_BUSY, status[1]);
    bench_close(&crowd.bench);
}
