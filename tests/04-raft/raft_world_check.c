/* raft_world_check.c - what must hold in a world after every step. */
#include <stdio.h>
#include <stdlib.h>

#include "harness.h"
#include "mem.h"
#include "raft_world_impl.h"

void world_violation(const struct world *world, const char *condition, const char *file, int line) {
    struct buf text = BUF_INIT;
    for (size_t i = 1; i <= world->options.nodes; i++)
        if (world->nodes[i].up) raft_dump(world->nodes[i].raft, &text);
    fail_msg("%s\nseed %llu, %zu nodes, %.3f ms (%s:%d)\n%.*s", condition,
             (unsigned long long)world->options.seed, world->options.nodes,
             (double)world->now_ns / 1e6, file, line, (int)text.len, (const char *)text.data);
    abort();
}

/* ---- checks across nodes -------------------------------------------------------------------- */

bool world_same_entry(const struct raft_entry *a, const struct raft_entry *b) {
    return a->term == b->term && a->type == b->type && a->size_bytes == b->size_bytes;
}

/* 3: equal terms at an index mean equal entries there and before. */
static void check_log_matching(struct world *world, const struct node *a, const struct node *b) {
    struct raft_status sa = raft_status(a->raft), sb = raft_status(b->raft);
    uint64_t last = sa.last_index < sb.last_index ? sa.last_index : sb.last_index;
    bool equal = false;
    struct raft_entry ea, eb;
    for (uint64_t i = last; raft_entry_at(a->raft, i, &ea) && raft_entry_at(b->raft, i, &eb); i--) {
        if (equal || ea.term == eb.term) {
            CHECK_RULE(world, world_same_entry(&ea, &eb),
                       "log matching: two logs share an entry, but differ before it");
            equal = true;
        }
    }
}

static void record_commit(struct world *world, const struct node *node) {
    struct raft_status status = raft_status(node->raft);
    for (uint64_t i = world->committed_count + 1; i <= status.commit; i++) {
        struct raft_entry entry;
        CHECK(world, raft_entry_at(node->raft, i, &entry));
        if (world->committed_count == world->committed_capacity) {
            world->committed_capacity =
                world->committed_capacity ? world->committed_capacity * 2 : 1024;
            world->committed = mem_realloc(world->committed,
                                           world->committed_capacity * sizeof(*world->committed));
        }
        world->committed[world->committed_count++] = (struct committed_entry){entry, status.term};
    }
}

/* 4: a new leader has every entry that was committed before its term. */
static void check_leader_completeness(struct world *world, const struct node *node) {
    struct raft_status status = raft_status(node->raft);
    for (uint64_t i = status.first_index; i <= world->committed_count; i++) {
        const struct committed_entry *committed = &world->committed[i - 1];
        if (committed->by_term >= status.term) continue;
        struct raft_entry own;
        CHECK_RULE(world, raft_entry_at(node->raft, i, &own),
                   "leader completeness: a leader lacks a committed entry");
        CHECK_RULE(world, world_same_entry(&own, &committed->entry),
                   "leader completeness: a leader has another entry in place of a committed one");
    }
}

static void check_leader(struct world *world, struct node *node, struct raft_range stored) {
    struct raft_status status = raft_status(node->raft);
    if (status.role != RAFT_LEADER) return;
    CHECK(world, status.term < MAX_TERMS);
    if (world->leaders[status.term] != node->id) { /* 1 */
        CHECK_RULE(world, world->leaders[status.term] == 0,
                   "election safety: a term has two leaders");
        world->leaders[status.term] = node->id;
        world->counts.elections++;
        check_leader_completeness(world, node);
    } else { /* 2 */
        CHECK_RULE(world, status.last_index >= node->seen.last_index,
                   "a leader has removed entries of its own log");
        CHECK(world, stored.first > stored.last || stored.first == node->seen.last_index + 1);
    }
}

void world_check_step(struct world *world, struct node *node) {
    struct raft_status status = raft_status(node->raft);
    struct raft_range stored = raft_stored(node->raft);
    raft_check_invariants(node->raft);
    CHECK_RULE(world, status.term >= node->seen.term && status.commit >= node->seen.commit,
               "a node's term or commit index has decreased");
    CHECK_RULE(world,
               status.term > node->seen.term || node->seen.vote == 0 ||
                   status.vote == node->seen.vote,
               "a node's vote has changed within its term");
    check_leader(world, node, stored);
    if (stored.first <= stored.last) {
        for (size_t i = 1; i <= world->options.nodes; i++)
            if (i != node->id && world->nodes[i].up)
                check_log_matching(world, node, &world->nodes[i]);
    }
    record_commit(world, node);
    if (world->options.founders > 0) world_check_members(world, node);
    node->seen = status;
    world->counts.steps++;
}

void world_check_reads(struct world *world, struct node *node) {
    for (size_t i = 0; i < node->update.read_count; i++) {
        for (size_t j = 0; j < world->read_count; j++) {
            if (world->reads[j].id != node->update.reads[i].read_id) continue;
            CHECK_RULE(world, node->update.reads[i].index >= world->reads[j].least_index,
                       "a read misses an entry that was committed before it arrived");
            world->reads[j] = world->reads[--world->read_count];
            world->counts.reads++;
            break;
        }
    }
}
