/* raft_configuration.h - who the members of a group are, and which of them vote (Thesis 4).
 *
 * A member is a *replica* on a node. A node that leaves a group and joins it again has lost its log
 * and its votes, so it comes back as another replica, and nothing that the old one said counts for
 * the new one.
 *
 *   no member ---> LEARNER ---> INCOMING ---> VOTER ---> OUTGOING ---> no member
 *                     |
 *                     +---> no member
 *
 * A configuration with INCOMING or OUTGOING members is *joint* (Thesis 4.3): every decision needs a
 * majority of the old voters and a majority of the new ones.
 *
 * Invariants
 *  1. A group has at most one replica on a node.
 *  2. Replica ids are given in rising order, so an id below next_replica that no member has is gone
 *     for good.
 *  3. Every member begins as a learner, except for those that the group was born with.
 *
 * Pure; plain data that may be copied. */
#ifndef CAIRN_RAFT_CONFIGURATION_H
#define CAIRN_RAFT_CONFIGURATION_H

#include <stddef.h>
#include <stdint.h>

#include "buf.h"
#include "slice.h"
#include "status.h"

enum { RAFT_MAX_VOTERS = 15 }; /* learners count against it, too */

enum raft_suffrage {
    RAFT_VOTER,
    RAFT_LEARNER,  /* gets the log, but never counts and never stands (Thesis 4.2.1) */
    RAFT_INCOMING, /* votes in C_new only */
    RAFT_OUTGOING  /* votes in C_old only */
};
const char *raft_suffrage_name(enum raft_suffrage suffrage);

struct raft_member {
    uint64_t node;
    uint64_t replica; /* an id that the group never uses again */
    enum raft_suffrage suffrage;
};

/* All zero: the members are not known, as to a replica that has yet to receive anything. */
struct raft_configuration {
    struct raft_member members[RAFT_MAX_VOTERS];
    size_t count;
    uint64_t next_replica;
};

/* A group at its birth: all vote, and nodes[i] holds replica i + 1. count <= RAFT_MAX_VOTERS. */
struct raft_configuration raft_configuration_of(const uint64_t *nodes, size_t count);

/* The member on that node, or NULL. Points into the configuration. */
const struct raft_member *raft_configuration_find(const struct raft_configuration *configuration,
                                                  uint64_t node);
bool raft_configuration_is_joint(const struct raft_configuration *configuration);
/* The same members in the same order, and the same next_replica. */
bool raft_configuration_equal(const struct raft_configuration *a,
                              const struct raft_configuration *b);
/* True if the replica's id has been given out and it is no member. If the configuration is
 * committed, this proves that the replica will never be a member again. */
bool raft_configuration_has_removed(const struct raft_configuration *configuration, uint64_t node,
                                    uint64_t replica);

/* INVALID with a message: no members or too many, an id that is 0, repeated or not yet given out,
 * an unknown suffrage, or no voter in C_old or in C_new. */
enum status raft_configuration_check(const struct raft_configuration *configuration,
                                     struct error *error) MUST_CHECK;

/* The configuration that follows `current` on the way to `wanted`. Of `wanted` only the nodes and
 * their suffrage, VOTER or LEARNER, are read. Members keep their ids and their order, and new ones
 * follow with the next ids. The result is joint if the voters change; raft_configuration_leave then
 * takes the second step. INVALID with a message: `current` is joint, a node would vote without
 * having been a learner, a voter would become a learner, or the result fails the check. */
enum status raft_configuration_towards(const struct raft_configuration *current,
                                       const struct raft_configuration *wanted,
                                       struct raft_configuration *out,
                                       struct error *error) MUST_CHECK;
/* C_new alone: the INCOMING are voters, the OUTGOING are gone. Any other stays as it is. */
struct raft_configuration raft_configuration_leave(const struct raft_configuration *configuration);

/* Appends the bytes for a message or a log record. Unknown members take no bytes. */
void raft_configuration_encode(const struct raft_configuration *configuration, struct buf *out);
/* No bytes: unknown members. INVALID: malformed, or it fails the check. */
enum status raft_configuration_decode(struct slice bytes,
                                      struct raft_configuration *out) MUST_CHECK;
/* Appends "1 2 3(outgoing) 4(incoming) 5(learner)": the nodes, without a line's end. */
void raft_configuration_dump(const struct raft_configuration *configuration, struct buf *out);

#endif
