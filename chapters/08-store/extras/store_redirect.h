/* store_redirect.h - redirects the callers of commands that wait for a stalled disk.
 *
 * An evaluation on a lane cannot be interrupted, but it has no effect. So its caller can retry
 * elsewhere, while the operation finishes without a caller. On the loop. */
#ifndef CAIRN_STORE_REDIRECT_H
#define CAIRN_STORE_REDIRECT_H

struct store;

/* If another node leads the range, answers those callers NOT_LEADER, inside this call. */
void store_redirect_lane_callers(struct store *store);

#endif
