/* server.h - client connections. Each has a coroutine that reads a line, executes it and writes the
 * reply, so replies keep the order of the requests and a slow client delays no other. */
#ifndef PROJECT_SERVER_H
#define PROJECT_SERVER_H

#include "node.h"

/* Listens on the node's client port. */
enum status server_start(struct node *node, struct error *error) MUST_CHECK;

#endif
