/* random_txns.h - clients that read lists and append to them at random, while a nemesis deposes
 * leaders and moves borders. What they saw is judged by serializable.h. */
#ifndef CAIRN_RANDOM_TXNS_H
#define CAIRN_RANDOM_TXNS_H

#include "txn_fixture.h"

enum { RANDOM_CLIENTS_MAX = 12, RANDOM_TXNS_MAX = 40 };

struct random_txns {
    const char *step; /* of the test: it names the film */
    int clients, txns_each;
    bool scans;               /* else they read by key only */
    bool scans_then_inserts;  /* each scans all lists, and then appends to one of its own */
    bool faults;              /* leaders are deposed */
    bool cuts;                /* ranges are split and merged */
    bool collects;            /* old versions go */
    struct node_options node; /* with the seed of everything */
};

struct random_outcomes {
    int committed, aborted, unknown, borders_moved;
};

/* Fails the test, with the story of why, unless the history is strictly serializable. */
struct random_outcomes random_txns_run(const struct random_txns *plan);

#endif
