/* replicas.h - what nodes have reported, shared by invariants.c and logs.c. */
#ifndef PROJECT_REPLICAS_H
#define PROJECT_REPLICAS_H

#include "invariants.h"
#include "project_report.h"

enum { TERMS_KEPT = 256 };

struct position {
    uint64_t index, term;
};

#define ENTRY "entry %" PRIu64 " of term %" PRIu64
#define ENTRY_OF(position) (position).index, (position).term

/* What a node did in one term. */
struct ballot {
    uint64_t term;
    unsigned voted_for;
    bool was_candidate, won;
    struct position last; /* when it became a candidate */
};

struct replica {
    bool has_reported, has_restarted; /* the latter since its last report */
    struct report report;
    uint64_t *terms; /* by index; valid from snapshot_index to last_index */
    size_t term_count, term_capacity;
    struct ballot ballots[TERMS_KEPT];
    struct ballot sent_vote; /* the last one that another node may have heard of */
    bool is_untraced;
    uint64_t traced_ms;
};

/* An entry that some node has had at an index. */
struct version {
    uint64_t term, previous_term;
    unsigned node;
    struct version *next;
};

struct slot {
    struct version *versions;
    bool is_committed; /* false also if it was discarded before it could be reported */
    uint64_t committed_term;
    uint64_t stored_us[GROUP_SIZE]; /* by node % GROUP_SIZE: when it last got an entry here */
};

struct group {
    struct slot *slots; /* by index */
    size_t slot_count, slot_capacity;
    struct position committed; /* the highest entry that any node has committed */
    uint64_t committed_in_term;
    unsigned committed_by;
};

/* A new report. The replica already holds it. */
struct change {
    unsigned node;
    struct replica *replica;
    struct group *group;
    struct report old;
    struct position old_last;
    struct position removed; /* the first entry that is gone or replaced; index 0 if none */
    uint64_t first_new;      /* the first index with a new entry */
};

extern struct replica replicas[PROJECT_NODES_MAX + 1];

#define FOR_EACH_MEMBER(member, node)                                                              \
    for (unsigned member = 1; member <= cluster_size(); member++)                                  \
        if (cluster_group_of(member) == cluster_group_of(node))

static inline unsigned group_size(void) { return cluster_size() == 1 ? 1 : GROUP_SIZE; }

static inline struct position last_of(const struct replica *replica) {
    uint64_t index = replica->report.last_index;
    return (struct position){index, index > 0 ? replica->terms[index] : 0};
}

static inline bool holds(const struct replica *replica, struct position entry) {
    if (entry.index == 0 || entry.index < replica->report.snapshot_index) return true;
    return entry.index <= replica->report.last_index && replica->terms[entry.index] == entry.term;
}

/* The step that is at fault if no restart or snapshot is involved. */
static inline const char *step_of(const struct change *change, const char *step) {
    bool has_snapshot = change->old.snapshot_index + change->replica->report.snapshot_index > 0;
    if (change->replica->has_restarted) return has_snapshot ? "" : "4.1";
    return change->replica->report.snapshot_index != change->old.snapshot_index ? "" : step;
}

/* Copies the entries that a correct node can have changed, those from its commit index on, and sets
 * `removed` and `first_new`. */
void logs_read(struct change *change);
void logs_check(const struct change *change);

#endif
