/* serializable.h - judges transactions that read lists and append to them.
 *
 * Every transaction appends its own number, so that a list tells who wrote it, and in which order.
 * That order, with what each transaction saw, says who must come before whom (Adya's graph: ww, wr,
 * rw; Kingsbury and Alvaro, "Elle", VLDB 2020). The history is strictly serializable if the graph,
 * with an edge from each transaction to those that began after it had ended, has no cycle.
 *
 * No search and no budget: the answer is always yes or no. Pure, but for the memory of the
 * answer. */
#ifndef CAIRN_SERIALIZABLE_H
#define CAIRN_SERIALIZABLE_H

#include <stddef.h>
#include <stdint.h>

enum { HISTORY_KEYS = 12, HISTORY_OPS = 16, HISTORY_LIST = 512 };

enum history_fate { FATE_ABORTED, FATE_COMMITTED, FATE_UNKNOWN };

struct history_txn {
    enum history_fate fate;
    uint64_t began, ended;  /* a common counter */
    int seen[HISTORY_KEYS]; /* length of the list that it read; -1: not read */
    bool appended[HISTORY_KEYS];
    int last_seen[HISTORY_KEYS]; /* last number in that list; -1: empty */
};

struct history {
    struct history_txn *txns;
    size_t count;
    int lists[HISTORY_KEYS][HISTORY_LIST]; /* final: numbers of transactions */
    int lengths[HISTORY_KEYS];
};

/* NULL if it is strictly serializable, else a sentence that says why not (static memory). */
const char *history_check(const struct history *history);

#endif
