/* raft_probe.c - the servers' side of `status`, `isolate` and `log`. */
#include "raft_probe.h"

#include <limits.h>

#include "env.h"
#include "raft_wire.h"

static unsigned node_bit(uint64_t node) { return node < CHAR_BIT ? 1U << node : 0; }

void raft_probe_report(uint64_t group, const struct raft *raft, struct buf *reply) {
    struct raft_report report = {.group = group, .status = raft_status(raft)};
    const struct raft_configuration *configuration = raft_configuration(raft);
    for (size_t i = 0; i < configuration->count; i++) {
        const struct raft_member *member = &configuration->members[i];
        unsigned *set = member->suffrage == RAFT_LEARNER ? &report.learners : &report.voters;
        *set |= node_bit(member->node);
    }
    buf_append(reply, &report, sizeof(report));
}

bool raft_probe_drops(const struct raft_isolation *isolation, struct slice message) {
    struct arena arena;
    struct raft_wire_message wire;
    if (isolation->nodes == 0 && isolation->group_nodes == 0) return false;
    arena_init(&arena, RAFT_WIRE_MEMORY_BYTES);
    enum status status = raft_wire_decode(message, &arena, &wire);
    arena_deinit(&arena);
    if (status != STATUS_OK) return true;
    unsigned nodes = isolation->nodes;
    if (wire.group == isolation->group) nodes |= isolation->group_nodes;
    return (nodes & (node_bit(wire.message.from) | node_bit(wire.message.to))) != 0;
}

void raft_log_decision(void *env, const struct raft_decision *decision) {
    struct buf text = BUF_INIT;
    raft_decision_text(decision, &text);
    log_info(env_log(env), "raft", "%.*s", (int)text.len, (const char *)text.data);
    buf_deinit(&text);
}
