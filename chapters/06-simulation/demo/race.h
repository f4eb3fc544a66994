/* race.h - eight jobs on two threads, and the order in which they end: the smallest program whose
 * history is not decided by its code. It runs on a real machine or on a simulated one.
 *
 * Everything that the program draws comes from the seed. What else decides, the lesson asks. */
#ifndef CAIRN_RACE_H
#define CAIRN_RACE_H

#include "env.h"

enum { RACE_JOBS = 8 };

struct race_job {
    struct race *race;
    struct env_work work;
    char name;       /* 'a' to 'h' */
    uint64_t rounds; /* how long it is */
};

struct race {
    struct env *env;
    struct race_job jobs[RACE_JOBS];
    char order[RACE_JOBS + 1]; /* the names of those that have ended */
    size_t ended;
};

/* Submits the jobs. When all have ended, it stops the env. */
void race_start(struct race *race, struct env *env, uint64_t seed);

/* Runs the race a hundred times under one seed, and prints how many different orders there were,
 * with the most frequent one and the rarest. */
void race_repeat(uint64_t seed, bool simulated);

#endif
