/* txn_ahead.h - read-ahead: a scan asks for several pages at once and takes them in key order.
 *
 * What the scan has not read yet is a list of pieces. A piece is cut where a range ends, where a
 * page ends, and where a leader says that the middle of the rest lies. The pieces nearest to the
 * cursor are requested first, as far as the window allows. Like TCP's slow start, the window begins
 * closed and grows with each page that the cursor takes: a scan that stops early wastes little, and
 * one that needs a single page wastes nothing.
 *
 * The results of a program are small and slow to make, so a window of nearby pages leaves most
 * leaders idle. Such a scan also requests *far* pages, beyond the window, from every leader that
 * has a scan thread to spare. If it may stop early, it does so only as far as it has earned it.
 *
 * Invariants
 *  1. The pieces follow each other without gaps, in the direction of the scan.
 *  2. A page counts as read, and enters the read set, only when the cursor takes it.
 *  3. The cursor gets only pages of the timestamp that it asks for. If the timestamp has moved or a
 *     request has failed (after a split, say), all pieces are dropped and the window closes.
 *  4. The window holds at most TXN_AHEAD_PAGES and TXN_AHEAD_BYTES, and only the next page is
 *     requested while a gateway has TXN_AHEAD_GATEWAY_BYTES. A page under way counts as a full one.
 *  5. No far page is requested while the gateway has half of that, or if the cursor's far pages
 *     would exceed TXN_AHEAD_FAR_BYTES, those under way being as large as the largest so far.
 *  6. Unless the scan is read to its end, no far page is requested while it has half as many pages
 *     ahead as it has taken. */
#ifndef CAIRN_TXN_AHEAD_H
#define CAIRN_TXN_AHEAD_H

#include "kv.pb-c.h"
#include "txn.h"

enum {
    TXN_AHEAD_PAGES = 32,
    TXN_AHEAD_BYTES = 8 * 1024 * 1024,
    TXN_AHEAD_FAR_BYTES = 16 * 1024 * 1024,
    TXN_AHEAD_GATEWAY_BYTES = 256 * 1024 * 1024
};

/* Pages that are under way or held. */
struct txn_ahead_pages {
    size_t count, bytes;
};

/* Embedded in a cursor. Set the first three members and zero the rest. */
struct txn_ahead {
    struct txn *txn;
    bool to_end;       /* as in txn_scan */
    bool span_by_span; /* no request has gaps, since one with a program may not */
    struct piece *first;
    struct piece *taken; /* holds the page that the cursor has now */
    hlc_timestamp timestamp;
    size_t piece_count, taken_count;
    size_t window; /* in pages */
    struct txn_ahead_pages near, far;
    size_t largest_bytes; /* of the pages so far */
    struct buf middle;    /* as named by the last page that the cursor read itself */
};

/* The first page of `rest`, which is all that the scan has left, over any number of ranges; it says
 * `more` unless it ends the scan. Valid until the next call. NULL: the caller must call
 * txn_ahead_drop and read this page itself. Suspends. CANCELLED, DEADLINE. */
enum status txn_ahead_take(struct txn_ahead *ahead, const Cairn__KvScan *rest,
                           Cairn__KvScanReply **page, struct error *error) MUST_CHECK;
/* The caller has read this page itself: the window opens. */
void txn_ahead_open(struct txn_ahead *ahead, const Cairn__KvScanReply *page);
/* Frees everything, cancels what is under way and closes the window. Never suspends. */
void txn_ahead_drop(struct txn_ahead *ahead);

#endif
