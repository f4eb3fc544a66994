/* live.h - a cluster for people who look on: three or four whole nodes on simulated machines, a
 * terminal that speaks SQL to them, and hands that crash nodes, cut links and move ranges.
 *
 * The page of the course and the lessons' scenarios run on it (final/live/), and tests/course/live
 * drives it by the same lines. Virtual time passes only in live_run and in the command `run`: the
 * caller sets the pace.
 *
 * The commands, a line each, are listed in exercises/AUTHORING.md ("A cluster on the page"). Two
 * more are for the page itself:
 *
 *   stop          no longer waits for what the last line has asked for
 *   watch NODE    asks for its /cluster.json, which comes while time passes
 *
 * The same seed and the same calls give the same history. */
#ifndef CAIRN_LIVE_H
#define CAIRN_LIVE_H

#include "buf.h"
#include "status.h"

/* The terminal says this when the text of a line "= TEXT" has not come within a minute, and when
 * that of a line "!= TEXT" does come. */
#define LIVE_NOT_SEEN "The lesson expected something that has not happened"

struct live;

/* Returns when the cluster has formed and a node leads. */
struct live *live_new(uint64_t seed);
void live_free(struct live *live);

/* INVALID: not understood, or it makes no sense now ("node 2 is off"). */
enum status live_do(struct live *live, const char *line, struct error *error) MUST_CHECK;
/* Ends early, at the very event, if live_is_asking stops being true. So the next line of a scenario
 * can crash a node in the middle of a commit. */
void live_run(struct live *live, uint64_t duration_ns);

/* A line still waits: for an answer, or for the text that it expects. */
bool live_is_asking(const struct live *live);
/* What the terminal and the nodes' logs said since they were last taken: the caller clears them. */
struct buf *live_answer(struct live *live);
struct buf *live_log(struct live *live);
/* The answer to the last `watch`, once it is there: the caller clears it. */
struct buf *live_document(struct live *live);
/* Appends a JSON object: time, leader, nodes with their roles and the ends of their logs, cut
 * links, messages on their way, and the rows of the table that `show` has asked for. */
void live_state(const struct live *live, struct buf *out);

#endif
