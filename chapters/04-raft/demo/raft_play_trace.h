/* raft_play_trace.h - prints the core's decisions in the playground. */
#ifndef CAIRN_RAFT_PLAY_TRACE_H
#define CAIRN_RAFT_PLAY_TRACE_H

#include "raft.h"

/* Appends one indented line. `pre_vote`: the decision answers a pre-vote request. */
void play_print_decision(const struct raft_decision *decision, bool pre_vote, struct buf *out);

#endif
