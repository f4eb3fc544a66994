/* txn_draw.h - takes values from the window that a row has reserved, without a commit.
 *
 * leader_draw.h explains windows. Nodes know the command from feature level 8 on. */
#ifndef CAIRN_TXN_DRAW_H
#define CAIRN_TXN_DRAW_H

#include "txn.h"

/* As a count: takes nothing, and closes the window. */
#define TXN_DRAW_CLOSE UINT32_MAX

struct txn_draw_request {
    uint32_t count; /* 0: only reports the state */
    /* Unless it is 0, announces that the row's next version will reserve so many values. The
     * transaction must hold the row's lock. */
    uint32_t next_window;
};

struct txn_drawn {
    struct slice value; /* of the newest version, until the next call on `txn`; empty: no row */
    uint32_t left;      /* values in its window before this draw */
    bool taken;         /* false: the window is closed, and `left` is final */
};

/* Draws from the newest version of the row. The draw is not part of the transaction, which only
 * provides the request: nothing is validated or rolled back. A draw whose reply is lost is sent
 * again, which skips values. Suspends; statuses are as for txn_get. */
enum status txn_draw(struct txn *txn, struct slice key, struct txn_draw_request request,
                     struct txn_drawn *out, struct error *error) MUST_CHECK;

#endif
