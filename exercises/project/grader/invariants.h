/* invariants.h - checks Raft's rules on the reports of project_report.h. Every function accepts a
 * program that makes no reports. */
#ifndef PROJECT_INVARIANTS_H
#define PROJECT_INVARIANTS_H

#include "grader.h"

/* invariants.c */

void invariants_node_starts(unsigned node);
/* The running node that leads the group's highest term, or 0. */
unsigned invariants_leader(unsigned group);
/* The highest term that a node of the group has reported. */
uint64_t invariants_term(unsigned group);
/* Fails if the first group has held several elections since `term`. Call it after a time without
 * faults. `step` is that of invariants_fail. */
void invariants_expect_stable_leader(const char *step, uint64_t term);
/* Fails unless every running node commits what its group has committed so far, within 30 s. */
void invariants_await_followers(void);
/* Traces each node's state, if it has changed since its last line. */
void invariants_trace_states(void);
/* Adds an entry to the failure that follows, with the time at which the node stored it. */
void invariants_blame_entry(unsigned node, uint64_t index);
/* Ends the run. `step` is the step of the project that teaches the rule, such as "3.2", or "".
 * `node` has just broken it; 0 if that is unknown. */
[[noreturn]] void invariants_fail(const char *step, unsigned node, const char *rule,
                                  const char *format, ...) PRINTF_LIKE(4, 5);

/* applied.c: state machines. */

void applied_node_starts(unsigned node);
uint64_t applied_index_of(unsigned node);
/* Compares what the node has applied with the log that it reports. */
void applied_check(unsigned node, uint64_t snapshot_index, uint64_t commit_index);
/* Call it after each turn. Fails if a replica has applied an entry differently from another. */
void applied_check_agreement(void);

/* No run is long enough to reach this index. */
enum { REPORTED_INDEX_MAX = 10000000 };

#endif
