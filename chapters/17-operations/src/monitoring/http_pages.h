/* http_pages.h - the node's pages, as a service of the HTTP server.
 *
 * A page is a function that writes its current contents. Without a guard anyone may request it, so
 * a page must be cheap and must show no rows of the database. Loop only. */
#ifndef CAIRN_HTTP_PAGES_H
#define CAIRN_HTTP_PAGES_H

#include "http_server.h"

enum { HTTP_MAX_PAGES = 16, HTTP_PAGE_HEAD_MAX = 8 * 1024, HTTP_LATER = 0 };

/* Serves GET and HEAD of its path. All strings are static. */
struct http_page {
    const char *path; /* "/health" */
    const char *type; /* "application/json" */
    /* Appends the body and returns the status. A page that has to wait returns HTTP_LATER, and is
     * called again after http_server_resume, or earlier. */
    unsigned (*write)(void *arg, struct buf *body);
    void *arg;
    const char *headers; /* more lines, each with its CR LF; or NULL */
    void *redacted_arg;  /* replaces `arg` if the guard hides table data; NULL: the page has none */
};

/* Decides on each request before its page is looked up. Returns 200 to admit it, HTTP_LATER, or
 * the status of a refusal, whose text it appends. It sets `is_redacted` if the caller must see no
 * values from tables. */
typedef unsigned http_guard(void *arg, const struct stream *stream, struct slice path,
                            struct slice authorization, bool *is_redacted, struct buf *body);

/* Owns no memory, and must outlive the server's connections. */
struct http_pages {
    struct http_server *server;
    http_guard *guard; /* NULL: none */
    void *guard_arg;
    struct http_page table[HTTP_MAX_PAGES];
    size_t count;
};

struct http_pages_options {
    struct metrics *metrics;
    size_t max_connections;      /* 0: 64 */
    uint64_t request_timeout_ns; /* 0: 10 s */
    uint64_t idle_timeout_ns;    /* 0: 2 minutes, longer than the time between two scrapes */
};

/* Adds the pages as the server's default service. */
void http_pages_init(struct http_pages *pages, struct http_server *server,
                     const struct http_pages_options *options);
/* Adds a copy of the page. Adding more than HTTP_MAX_PAGES fails an assertion. */
void http_pages_add(struct http_pages *pages, const struct http_page *page);

#endif
