/* env_uv_peer.h - finds the Unix user at the other end of a TCP connection on this machine.
 *
 * TCP carries no credentials, but the kernel knows who created each socket. Loop only. */
#ifndef CAIRN_ENV_UV_PEER_H
#define CAIRN_ENV_UV_PEER_H

#include <sys/types.h>

#include "env.h"

/* `stream` was accepted by a listener of env_uv_new. NOT_FOUND: no process of this machine has the
 * other end open, for example because the client has closed it already; on macOS, no process of our
 * own user has. UNSUPPORTED: the system does not list its sockets. INVALID: our user namespace
 * hides the user. */
enum status env_uv_peer_user(const struct stream *stream, uid_t *out) MUST_CHECK;

#endif
