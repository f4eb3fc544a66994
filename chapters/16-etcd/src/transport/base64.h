/* base64.h - base64 (RFC 4648) on buffers, by OpenSSL. Inputs are shorter than 1 GiB. Pure. */
#ifndef CAIRN_BASE64_H
#define CAIRN_BASE64_H

#include "buf.h"

/* Appends the standard alphabet, with padding. A NUL follows, which `out->len` does not count. */
void base64_encode(struct slice bytes, struct buf *out);
/* Appends the bytes. Also accepts the URL-safe alphabet, line breaks and missing padding. */
bool base64_decode(struct slice text, struct buf *out) MUST_CHECK;

#endif
