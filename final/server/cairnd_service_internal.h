/* cairnd_service_internal.h - what cairnd does for a service manager such as systemd. */
#ifndef CAIRN_CAIRND_SERVICE_INTERNAL_H
#define CAIRN_CAIRND_SERVICE_INTERNAL_H

#include "env.h"

/* If standard error is systemd's journal, gives every log line its priority, and returns the prefix
 * for an error that is printed directly. Otherwise returns "". Call it before env_uv_log_start. */
const char *cairnd_service_mark_priorities(void);

/* Runs the event loop until this machine can listen on `host`, however long that takes. */
void cairnd_service_await_address(struct env *env, const char *host);

#endif
