/* live.h - a cluster for people who look on: three whole nodes on simulated machines, a terminal
 * that speaks SQL to them, and hands that crash nodes and cut links.
 *
 * The page of the course and the lessons' scenarios run on it (final/live/), and tests/live drives
 * it by the same lines. Virtual time passes only in live_run and in the command `run`: the caller
 * sets the pace.
 *
 * Commands, a line each. NODE is 1, 2, 3, or says whom it means at that moment: `leader`,
 * `follower` (the first that runs and does not lead), `it` (the node of the last crash, start or
 * cut), `other` (the first that runs and is not `it`).
 *
 *   sql NODE STATEMENT    begins a statement there; its answer comes while time passes
 *   stop                  no longer waits for that answer
 *   crash NODE            the power fails: what was not synced is gone
 *   start NODE
 *   cut NODE [NODE]       they no longer hear each other; one NODE: it is alone
 *   heal [NODE NODE]      that link again, or all of them
 *   watch NODE            asks for its /cluster.json, which comes while time passes
 *   run MILLISECONDS      lets time pass at once
 *
 * The same seed and the same calls give the same history. */
#ifndef CAIRN_LIVE_H
#define CAIRN_LIVE_H

#include "buf.h"
#include "status.h"

enum { LIVE_NODES = 3 };

struct live;

/* Returns when the cluster has formed and a node leads. */
struct live *live_new(uint64_t seed);
void live_free(struct live *live);

/* INVALID: not understood, or it makes no sense now ("node 2 is off"); BUSY: the terminal still
 * waits for an answer. */
enum status live_do(struct live *live, const char *line, struct error *error) MUST_CHECK;
void live_run(struct live *live, uint64_t duration_ns);

/* The terminal waits for an answer. */
bool live_is_asking(const struct live *live);
/* What the terminal and the nodes' logs said since they were last taken: the caller clears them. */
struct buf *live_answer(struct live *live);
struct buf *live_log(struct live *live);
/* The answer to the last `watch`, once it is there: the caller clears it. */
struct buf *live_document(struct live *live);
/* Appends a JSON object: time, leader, nodes with their roles and the ends of their logs, cut
 * links, messages on their way. */
void live_state(const struct live *live, struct buf *out);

#endif
