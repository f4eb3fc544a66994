/* naive_server.h - the server that anybody would write first: what arrives in one piece is one
 * command. Lesson 3.a breaks it in three lines; frame.h says where a message ends. */
#ifndef CAIRN_NAIVE_SERVER_H
#define CAIRN_NAIVE_SERVER_H

#include "env.h"

struct naive_server;

/* Answers "put KEY VALUE" and "get KEY" from memory. The errors are env_listen's. */
enum status naive_server_new(struct env *env, const char *host, uint16_t port,
                             struct naive_server **out, struct error *error) MUST_CHECK;
/* Its streams are closed with `env`. */
void naive_server_free(struct naive_server *server);

#endif
