/* http_server.h - the node's pages: who may ask for them, and for how long.
 *
 * A page is a function that writes what it has to say at this moment. Without a guard, anyone may
 * ask; so a page costs little, and shows no rows of the database.
 *
 * Invariants
 *  1. Answers come in the order of the requests, each before the next request is read.
 *  2. A connection that has not asked anything for idle_timeout_ns, or has left a request or the
 *     taking of its answers unfinished for request_timeout_ns, ends. So does one whose page keeps
 *     it waiting for so long.
 *  3. At most max_connections are open. The one that has been silent for the longest time makes
 *     room for the next. */
#ifndef CAIRN_HTTP_SERVER_H
#define CAIRN_HTTP_SERVER_H

#include "metrics.h"
#include "port.h"

struct http_server;

enum { HTTP_MAX_PAGES = 16, HTTP_LATER = 0 };

/* A page: GET and HEAD of its path. All strings are static. */
struct http_page {
    const char *path; /* "/health" */
    const char *type; /* "application/json" */
    /* Appends the body, and returns the code: 200, or 503. Nothing that takes time: a page that
     * has to wait returns HTTP_LATER, and is called again after http_server_resume. */
    unsigned (*write)(void *arg, struct buf *body);
    void *arg;
    const char *headers; /* as in struct http_answer */
};

struct http_server_options {
    struct env *env;
    struct metrics *metrics;
    size_t max_connections;      /* 0: 64 */
    uint64_t request_timeout_ns; /* 0: 10 s */
    uint64_t idle_timeout_ns;    /* 0: 2 minutes, longer than between two scrapes */
};

struct http_server *http_server_new(const struct http_server_options *options);
/* Ends all connections. NULL is fine. */
void http_server_free(struct http_server *server);
/* Copied. More than HTTP_MAX_PAGES is an assert. */
void http_server_add(struct http_server *server, const struct http_page *page);
/* Copied. A connection whose next request `protocol` recognizes is handed over to it. */
void http_server_delegate(struct http_server *server, const struct port_protocol *protocol);
/* Decides on each request before its page is looked up. Returns 200 to admit it, HTTP_LATER, or
 * the status of a refusal, whose text it appends. */
typedef unsigned http_guard(void *arg, const struct stream *stream, struct slice path,
                            struct slice authorization, struct buf *body);
void http_server_set_guard(struct http_server *server, http_guard *guard, void *arg);
/* The requests that were put off are tried again, in later steps. */
void http_server_resume(struct http_server *server);
/* Takes over a stream; input may be unread. */
void http_server_accept(struct http_server *server, struct stream *stream);
/* The row for port_add. */
struct port_protocol http_server_protocol(struct http_server *server);

#endif
