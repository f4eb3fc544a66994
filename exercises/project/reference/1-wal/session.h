/* session.h - executes the requests of one client connection. */
#ifndef PROJECT_SESSION_H
#define PROJECT_SESSION_H

#include "arena.h"
#include "node.h"

struct session *session_new(struct node *node);
void session_free(struct session *session);
/* May suspend the calling coroutine. The reply has no newline and is valid as long as `arena`. */
const char *session_execute(struct session *session, struct arena *arena, const char *line);

#endif
