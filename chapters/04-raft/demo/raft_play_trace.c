/* raft_play_trace.c - distinguishes pre-votes from votes, which share the core's sentences. */
#include "raft_play_trace.h"

void play_print_decision(const struct raft_decision *decision, bool pre_vote, struct buf *out) {
    buf_append_string(out, "  ");
    raft_decision_format(decision, pre_vote, out);
    buf_append_byte(out, '\n');
}
