/* login_throttle.h - slows down password guessing. Pure: the caller passes the time and waits.
 *
 * A failure blocks its pair of client address and user name for a time that doubles with each
 * further failure. Correct attempts must wait too. Otherwise a client could send many guesses at
 * once and take any delay for a refusal. Other addresses are unaffected, so nobody can lock a user
 * out from elsewhere. */
#ifndef CAIRN_LOGIN_THROTTLE_H
#define CAIRN_LOGIN_THROTTLE_H

#include "env.h"

#define LOGIN_DELAY_MIN_NS (100 * NS_PER_MS)
#define LOGIN_DELAY_MAX_NS (2 * NS_PER_S)
#define LOGIN_FORGET_NS (60 * NS_PER_S) /* without a failure */

enum { LOGIN_THROTTLE_ENTRIES = 16384 }; /* beyond this, the oldest pair is forgotten */

/* Zero-filled: empty. */
struct login_throttle {
    struct throttle_entry *entries; /* a hash table, in order of the last failure */
};

void login_throttle_deinit(struct login_throttle *throttle);
/* `peer` is ADDRESS:PORT; the port is ignored. Returns how long the pair is still blocked. */
uint64_t login_throttle_wait_ns(const struct login_throttle *throttle, const char *peer,
                                const char *user, uint64_t now_ns);
/* Records a failure, and returns for how long it blocks the pair. */
uint64_t login_throttle_fail(struct login_throttle *throttle, const char *peer, const char *user,
                             uint64_t now_ns);

#endif
