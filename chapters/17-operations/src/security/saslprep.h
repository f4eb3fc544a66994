/* saslprep.h - normalizes a password (RFC 4013) exactly as libpq does. Pure. */
#ifndef CAIRN_SASLPREP_H
#define CAIRN_SASLPREP_H

#include "buf.h"

/* Appends the normalized password. False if it is not UTF-8, has a prohibited character, mixes
 * writing directions, or is empty after mapping; nothing is appended then. */
bool saslprep(struct slice password, struct buf *out) MUST_CHECK;

#endif
