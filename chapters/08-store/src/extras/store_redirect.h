/* store_redirect.h - redirects the callers of commands that wait for a stalled disk.
 *
 * An evaluation on a lane cannot be interrupted, but it has no effect. So its caller can retry
 * elsewhere, while the operation finishes without a caller. On the loop. */
#ifndef CAIRN_STORE_REDIRECT_H
#define CAIRN_STORE_REDIRECT_H

struct store;

/* If another node now leads the range, answers NOT_LEADER to the callers of commands that are being
 * evaluated on a worker thread. Their callbacks run inside this call. */
void store_redirect_lane_callers(struct store *store);

#endif
