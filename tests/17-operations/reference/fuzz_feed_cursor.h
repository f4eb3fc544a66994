/* fuzz_feed_cursor.h - the fuzz target for the cursors that clients send. */
#ifndef CAIRN_FUZZ_FEED_CURSOR_H
#define CAIRN_FUZZ_FEED_CURSOR_H

#include "slice.h"

/* Aborts on a violation. Returns whether the input is a valid token. */
bool fuzz_feed_cursor(struct slice input);

#endif
