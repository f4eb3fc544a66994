/* connection_url.h - takes the password out of a libpq URL, for `cairn import`. No I/O. */
#ifndef CAIRN_CONNECTION_URL_H
#define CAIRN_CONNECTION_URL_H

#include "arena.h"
#include "buf.h"

bool connection_url_has_scheme(const char *text);

/* Splits postgresql://user:password@host/database?name=value&... where libpq does. `url` must have
 * the scheme. Appends the URL without its passwords to `rest`, and overwrites them in `url`. Sets
 * *password to the last one, decoded, if there is any.
 *
 * False if a password is malformed, or if a parameter may hold another secret. An @ anywhere else
 * is refused too, because it usually follows a password that libpq would take for the host. */
bool connection_url_split(struct arena *arena, char *url, struct buf *rest, const char **password);

#endif
