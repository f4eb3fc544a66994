/* address.h - the two ways to write an IPv6 address with a port.
 *
 * People write [::1]:9001 (RFC 3986). Nodes store, send and compare the canonical form, ::1:9001,
 * which every release can dial. For other hosts both forms are the same. Pure. */
#ifndef CAIRN_ADDRESS_H
#define CAIRN_ADDRESS_H

#include "rpc.h"

enum { ADDRESS_DISPLAY_MAX = RPC_ADDRESS_MAX + 2 };

/* Removes the brackets of "[HOST]" or "[HOST]:PORT" in place and returns `text`. Any other text,
 * and NULL, is returned as it is. */
char *address_canonicalize(char *text);
/* Writes HOST:PORT as people do, and returns `out`. */
const char *address_display(const char *address, char out[ADDRESS_DISPLAY_MAX]);

#endif
