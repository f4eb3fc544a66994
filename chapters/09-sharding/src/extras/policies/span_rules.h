/* span_rules.h - what the layers above wish for some spans of keys, and how the placer hears of it.
 *
 * This chapter knows no tables. It is told that certain keys are to have ranges of their own, with
 * so many replicas, and that some of these spans are a family, to be spread over the nodes.
 *
 * The rules are never told what has changed, only what holds now. So a change that was rolled back,
 * a table that was dropped and a placer that has just taken over are no special cases. */
#ifndef CAIRN_SPAN_RULES_H
#define CAIRN_SPAN_RULES_H

#include "locality.h"
#include "slice.h"
#include "status.h"

/* A range begins at `start`, and another one at `end`. There may be more borders between them. */
struct span_rule {
    struct slice start, end;               /* end exclusive; neither is empty */
    unsigned factor;                       /* of its ranges; 0: the usual one */
    uint64_t family;                       /* 0: none. The rules of a family follow each other */
    char leader_region[LOCALITY_NAME_MAX]; /* "": the cluster's home region */
};

/* In the order of their keys, and no two share a key. */
struct span_rules {
    struct span_rule *items;
    size_t count;
};

/* Embedded in whoever asks. */
struct span_rules_call {
    /* Once, on the loop or on a coroutine, possibly before `read` returns. With OK come the rules,
     * which are borrowed for the call. */
    void (*done)(struct span_rules_call *call, enum status status, const struct span_rules *rules);
};

/* Where rules come from. Called on the loop; neither suspends. {0}: there are no rules. */
struct span_rule_source {
    /* A number that changes when the rules may have. It costs no message and wakes no group. */
    uint64_t (*progress)(void *arg);
    /* Reads all that hold now; one call at a time. It ends before the placer is freed. */
    void (*read)(void *arg, struct span_rules_call *call);
    void *arg;
};

#endif
