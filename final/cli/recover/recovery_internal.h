/* recovery_internal.h - what the files behind recovery.h share. Not for other modules. */
#ifndef CAIRN_RECOVERY_INTERNAL_H
#define CAIRN_RECOVERY_INTERNAL_H

#include "group_map.h"
#include "ranges.h"
#include "recovery.h"
#include "replica_offline.h"

/* A range on one survivor, as of the end of its log. */
struct surviving_replica {
    const struct survivor *survivor;
    struct range_descriptor descriptor; /* id 0: the replica has no data */
    struct replica_end end;
    hlc_timestamp last_write;
    /* Set if it results from a split in that replica's log which may not have been committed. */
    const struct surviving_replica *parent;
    struct surviving_replica *next;
};

struct survivor {
    struct env *env;
    const char *dir;
    struct node_folders folders;
    struct dir_lock *lock;
    struct log_store *log;
    struct engine *engine;
    struct arena arena; /* of the replicas */
    struct surviving_replica *replicas;
    struct group_map by_id;
    bool went_back;       /* the node is known to have lost writes that it had acknowledged */
    hlc_timestamp latest; /* the largest timestamp or clock bound found */
};

struct recovery {
    struct env *env;
    struct survivor *survivors;
    size_t survivor_count;
    struct recovery_span *spans;
    size_t span_count, span_capacity;
};

/* Ranges are numbered anew, in key order. */
static inline uint64_t recovery_range_id(size_t span) {
    return span == 0 ? RANGE_ID_FIRST : RANGE_ID_NEXT + span - 1;
}

/* Whether a span that has a source covers all keys of that replica. */
static inline bool recovery_span_is_whole(const struct recovery_span *span) {
    const struct range_descriptor *range = &span->source->descriptor;
    return slice_equal(span->start, range->start) && slice_equal(span->end, range->end);
}

/* recovery_survivor.c */
/* Opens the engine of a survivor or of the new directory. NO_SPACE: its disk is full. */
enum status recovery_open_engine(struct env *env, const char *kind, const char *dir,
                                 struct engine **out, struct error *error) MUST_CHECK;
/* `survivor` is zero-filled, and must be closed after an error too. */
enum status survivor_open(struct survivor *survivor, struct env *env, const char *dir,
                          struct error *error) MUST_CHECK;
void survivor_close(struct survivor *survivor);
/* NULL if the survivor has no data of that range. */
const struct surviving_replica *survivor_replica(const struct survivor *survivor, uint64_t range);
/* Visits, in order, the writes that would bring the engine to the end of all logs. */
typedef enum status (*survivor_visit)(void *arg, const struct write_op *op, struct error *error);
enum status survivor_replay(struct survivor *survivor, survivor_visit visit, void *arg,
                            struct error *error) MUST_CHECK;

/* recovery_copy.c */
/* Copies the spans that the plan takes from `survivor`, with their range-local keys. */
enum status recovery_copy(const struct recovery *recovery, struct survivor *survivor,
                          struct engine *target, struct error *error) MUST_CHECK;
/* Writes the batch, flushing a busy engine, and clears it. NO_SPACE: no flush would fit. */
enum status recovery_apply(struct engine *target, struct write_batch *batch,
                           struct error *error) MUST_CHECK;

#endif
