/* mvcc_digest.h - rows that do not travel: a scan may say what is to be made of them where they
 * are.
 *
 * The scan carries a program, bytes that mean nothing to this chapter. A *digester* of a layer
 * above reads the rows and makes results of them, which take the rows' place in the page. All else
 * is as for any scan: its moment, its fences, and where the next page begins. But a page of results
 * covers many more rows than one that travels, so it is always read on the scan lane. It also
 * names the middle of what is left, so that the gateway can have both halves read at once.
 *
 * The rows come from the engine, or from the row cache (row_cache.h): the digester cannot tell. */
#ifndef CAIRN_MVCC_DIGEST_H
#define CAIRN_MVCC_DIGEST_H

#include "mvcc_commands.h"

/* The rows of a page. */
struct mvcc_feed;

/* To the next row; valid until the next call. `key` may be NULL, which is faster. False: there is
 * none in this page. Whoever stops earlier finds the rest in the next one. */
bool mvcc_feed_next(struct mvcc_feed *feed, struct slice *key, struct slice *value);
/* True if all rows stay valid until the digester returns, so that it need not copy them. */
bool mvcc_feed_rows_are_stable(const struct mvcc_feed *feed);
/* True once nobody waits for the page. The digester may then return any status. */
bool mvcc_feed_is_cancelled(const struct mvcc_feed *feed);
/* Adds a result to the page. Copied. */
void mvcc_feed_give(struct mvcc_feed *feed, struct slice result);

/* Static. */
struct mvcc_digester {
    /* On a thread of the scan lane, beside others. If it asks for no row there is no further page.
     * TOO_LARGE: the program is too much for here, and the rows have to travel. */
    enum status (*digest)(struct slice program, struct mvcc_feed *feed, struct error *error);
    /* A hash of the columns of one row that the program selects. False if it cannot be computed. On
     * any thread; may be NULL. */
    bool (*fingerprint)(struct slice program, struct slice key, struct slice value, uint64_t *out);
    /* Keeps those of at most MVCC_MAX_PAGE_ROWS rows that pass the program's filter, and returns
     * their number. Keeps all if the filter fails or the pace stops. On any thread; may be NULL. */
    size_t (*filter)(struct slice program, Cairn__KvRow **rows, size_t count, struct pace *pace);
};

/* Reads one page of a scan with a program. WOULD_BLOCK on the loop; TOO_LARGE as above. */
enum status mvcc_evaluate_digest(struct evaluation *evaluation, hlc_timestamp timestamp,
                                 const Cairn__KvScan *request, Cairn__KvScanReply *reply,
                                 struct error *error) MUST_CHECK;

#endif
