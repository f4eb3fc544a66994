/* sql_profile.h - what the operators of a plan did in one execution.
 *
 * The executor fills it in and EXPLAIN ANALYZE prints it. It stands beside the plan, because a plan
 * is read-only. Pure. */
#ifndef CAIRN_SQL_PROFILE_H
#define CAIRN_SQL_PROFILE_H

#include "sql_plan.h"

/* One operator, summed over its loops. Times include those of its inputs, and all waiting. */
struct sql_measure {
    const struct sql_plan *plan;
    struct sql_measure *next; /* in its bucket */
    uint64_t loops;           /* how often it started from the beginning */
    uint64_t rows;            /* that it returned, or wrote */
    uint64_t removed;         /* rows that its filter dropped */
    uint64_t first_ns;        /* until its first batch */
    uint64_t total_ns;
    uint64_t memory_bytes;  /* the most that it held at once */
    uint64_t spilled_bytes; /* written to its temporary file */
};

enum { SQL_PROFILE_BUCKETS = 251 };

struct sql_profile {
    struct arena *arena; /* of the measures */
    uint64_t (*now_ns)(void *arg);
    void *arg;
    struct sql_measure *buckets[SQL_PROFILE_BUCKETS]; /* by the address of the plan node */
};

/* The measure of a plan node; all zeros at first. */
static inline struct sql_measure *sql_profile_of(struct sql_profile *profile,
                                                 const struct sql_plan *plan) {
    struct sql_measure **at = &profile->buckets[(uintptr_t)plan % SQL_PROFILE_BUCKETS];
    while (*at && (*at)->plan != plan)
        at = &(*at)->next;
    if (!*at) *at = ARENA_NEW(profile->arena, struct sql_measure);
    (*at)->plan = plan;
    return *at;
}

#endif
