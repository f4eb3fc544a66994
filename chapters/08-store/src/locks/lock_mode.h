/* lock_mode.h - the modes of a row lock. The middle four are PostgreSQL's (manual, 13.3.2).
 *
 *                    CHECK  KEY_SHARE  SHARE  NO_KEY_UPDATE  UPDATE  KEY_WRITE
 *   CHECK                                                               x
 *   KEY_SHARE                                                  x        x
 *   SHARE                                          x           x        x
 *   NO_KEY_UPDATE                        x         x           x        x
 *   UPDATE                      x        x         x           x        x
 *   KEY_WRITE          x        x        x         x           x        x
 *
 * Each mode conflicts with everything that a weaker one does, so it can stand in for it. */
#ifndef CAIRN_LOCK_MODE_H
#define CAIRN_LOCK_MODE_H

/* The numbers are sent between nodes. */
enum lock_mode {
    LOCK_CHECK, /* a uniqueness check: waits only for a transaction that may change the answer */
    LOCK_KEY_SHARE,
    LOCK_SHARE,
    LOCK_NO_KEY_UPDATE,
    LOCK_UPDATE,
    LOCK_KEY_WRITE, /* the key is being inserted or deleted */
    LOCK_RESERVE    /* the same for a key without a row, which no span lock covers; never sent */
};

static inline bool lock_modes_conflict(enum lock_mode a, enum lock_mode b) {
    return a + b >= LOCK_KEY_WRITE;
}

#endif
