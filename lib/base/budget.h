/* budget.h - what work on somebody's behalf may use up: memory, and the time of the loop.
 *
 * The size of a statement's work is chosen by a client, so somebody has to say when it is enough.
 * Memory: budgets form a tree, a statement's below its session's, that below the node's. What is
 * taken from one is taken from all above it, and each has a limit of its own.
 * Time: long computations count their steps, and every millisecond or so their pace asks whether to
 * go on. That is where others get their turn. Whoever computes knows neither clock nor loop.
 *
 * Invariants
 *  1. used_bytes is what was taken from a budget and from those below it, and not given back.
 *  2. Nothing is refused while a tree or a number is being built: taking always succeeds, computing
 *     always returns. Whoever serves the client asks budget_exceeded and pace_stopped before it
 *     uses the outcome, and before it takes much at once. */
#ifndef CAIRN_BUDGET_H
#define CAIRN_BUDGET_H

#include <stddef.h>
#include <stdint.h>

#include "status.h"

/* ---- time ------------------------------------------------------------------------------------ */

/* Of one coroutine's work. */
struct pace {
    /* Lets others run, and says whether the work is still wanted. May suspend the coroutine. */
    enum status (*ask)(void *arg);
    void *arg;
    uint64_t steps;       /* since it asked last */
    uint64_t whole_steps; /* since pace_give_way let others run */
    enum status status;   /* what it was told last; other than OK: stop, for good */
};

/* About a millisecond of additions, or of bytes looked at one by one. */
#define PACE_STEPS UINT64_C(1000000)

/* For pace_step alone. */
bool pace_ask(struct pace *pace);
static inline bool pace_stopped(const struct pace *pace) {
    return pace != NULL && pace->status != STATUS_OK;
}
/* Has done `steps` more; may it go on? If not it returns at once, with any value. NULL: it may. */
static inline bool pace_step(struct pace *pace, uint64_t steps) {
    if (pace == NULL) return true;
    pace->steps += steps;
    return pace->steps < PACE_STEPS || pace_ask(pace);
}
/* For work that cannot stop half way: lets others run all the same. Whether it was still wanted
 * turns out at the next pace_step. */
static inline void pace_give_way(struct pace *pace, uint64_t steps) {
    if (!pace || !pace->ask) return;
    pace->steps += steps;
    pace->whole_steps += steps;
    if (pace->whole_steps < PACE_STEPS) return;
    pace->whole_steps = 0;
    (void)pace->ask(pace->arg);
}

/* ---- memory ---------------------------------------------------------------------------------- */

/* Blocks whose size is a power of two in these bounds are taken again and again: some are kept. */
enum {
    BUDGET_BLOCK_MIN_BYTES = 4 << 10,
    BUDGET_BLOCK_MAX_BYTES = 256 << 10,
    BUDGET_BLOCK_SIZES = 7
};

struct budget_spare;

struct budget {
    struct budget *parent; /* NULL: this is the whole */
    const char *name;      /* "statement" */
    const char *advice;    /* what to do when it is spent: a sentence; may be NULL */
    uint64_t limit_bytes;  /* 0: only those above limit it */
    uint64_t used_bytes;
    struct pace *pace; /* of the work that uses the memory; NULL: it is never long */
    struct budget_spare *spare[BUDGET_BLOCK_SIZES]; /* of the whole: kept blocks, by size */
    uint32_t spare_bytes;
    enum error_cause cause;  /* of the error when it is spent */
    uint64_t reserved_bytes; /* it may use so much even if the budgets above it are spent */
};

/* Takes over the parent's pace. parent may be NULL. */
void budget_init(struct budget *budget, const char *name, uint64_t limit_bytes,
                 struct budget *parent);
/* All must have been given back. */
void budget_deinit(struct budget *budget);

/* Counts memory that is allocated elsewhere. */
void budget_charge(struct budget *budget, uint64_t size_bytes);
void budget_release(struct budget *budget, uint64_t size_bytes);

/* Memory from the budget, uninitialized; it goes back with the size it came with. budget may be
 * NULL: then it comes from mem_alloc. */
void *budget_take(struct budget *budget, size_t size_bytes);
void budget_give(struct budget *budget, void *memory, size_t size_bytes);

/* The lowest budget that is over its limit, or would be with so much more; NULL: all is well, also
 * for budget NULL. */
const struct budget *budget_exceeded(const struct budget *budget, uint64_t more_bytes);

#endif
