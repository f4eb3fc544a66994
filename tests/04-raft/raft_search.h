/* raft_search.h - looks for a history in which a core breaks a promise, and makes it short.
 *
 * Cores run in processes of their own: one that fails its own assertion, or does not end, has
 * broken a promise like any other. */
#ifndef CAIRN_RAFT_SEARCH_H
#define CAIRN_RAFT_SEARCH_H

#include "raft_stage.h"

/* What chance may choose from. */
struct search_options {
    unsigned acts;     /* bits 1 << enum act_kind */
    unsigned messages; /* bits 1 << enum raft_message_type: these may arrive */
    bool plain;        /* always; else sometimes with pre-vote, check-quorum and stickiness */
};

struct finding {
    uint64_t seed;
    struct history history;
    struct verdict verdict; /* broken PROMISE_KEPT: none was found */
    bool unwritten;         /* a function is not written yet: the search ended there */
};

/* The first of the seeds from `first` on whose history breaks a promise: a seed is one history, of
 * the acts that chance chose. */
struct finding search_seeds(uint64_t first, uint64_t count, const struct search_options *options);
/* What somebody wants to show. e123 is an election of node 1 by nodes 2 and 3, p1 a proposal, a12
 * an append from node 1 to node 2, r21 the answer, t1 a timeout, c1 a power failure and a new
 * start, s2 the end of a write. In capitals a disk is slow: that of who wins (E) or of who gets
 * (A). v12 is node 1's request for the vote of node 2, and the answer. V12 is the request alone,
 * to a slow disk, and b21 the answer. q1 is a read, k1 a compaction of the log, and n12 a snapshot
 * from node 1 to node 2. With m1145 node 1 is asked
 * to make nodes 1, 4 and 5 the voters; in a story with such a word, nodes 4 and 5 begin as
 * learners. */
struct finding search_story(const char *story);
/* Fewer nodes, fewer acts, plainer ones, as long as the same promise is broken. */
void search_shrink(struct finding *finding);
/* The shortest of what the next seeds have to say about the same promise. */
void search_shorter(struct finding *finding, const struct search_options *options);

/* What happens, a sentence a line, to stdout. */
void search_tell(const struct finding *finding);
/* The same for exercises/tool/films/film.py, and the verdict; false if the file cannot be
 * written. */
bool search_film(const struct finding *finding, const char *path);

#endif
