/* http_pages.c - finds the page for a request, and sends it. */
#include "http_pages.h"

#include <assert.h>

#include "mem.h"

static void respond(struct http_exchange *exchange, unsigned status, const char *type,
                    const char *more_headers, const struct buf *body) {
    char *headers =
        mem_printf("Content-Type: %s\r\n%s", type, more_headers != NULL ? more_headers : "");
    http_respond(exchange, status, headers, buf_slice(body));
    mem_free(headers);
}

static void refuse(struct http_exchange *exchange, const struct error *error) {
    struct buf body = BUF_INIT;
    buf_printf(&body, "%s\n", error->message);
    respond(exchange, exchange->request.error_status, "text/plain", NULL, &body);
    buf_deinit(&body);
}

/* Returns 200 if the request may go on, otherwise as http_guard. */
static unsigned admit(const struct http_pages *pages, struct http_exchange *exchange,
                      bool *is_redacted, struct buf *body) {
    const struct http_request *request = &exchange->request;
    if (pages->guard == NULL) return 200;
    const char *authorization = http_request_header(request, "Authorization", 0);
    return pages->guard(pages->guard_arg, exchange->socket, request->path,
                        slice_of_string(authorization != NULL ? authorization : ""), is_redacted,
                        body);
}

static const struct http_page *find_page(const struct http_pages *pages, struct slice path) {
    for (size_t i = 0; i < pages->count; i++)
        if (slice_equal(path, slice_of_string(pages->table[i].path))) return &pages->table[i];
    return NULL;
}

static void serve(void *arg, struct http_exchange *exchange) {
    const struct http_pages *pages = arg;
    const struct http_page *page = find_page(pages, exchange->request.path);
    const char *method = exchange->request.method;
    struct buf body = BUF_INIT;
    bool is_redacted = false;
    unsigned status = admit(pages, exchange, &is_redacted, &body);
    if (status != 200) {
        /* With Refresh, a browser asks again by itself. */
        const char *retry = status == 503 ? "Retry-After: 2\r\nRefresh: 2\r\n" : NULL;
        if (status != HTTP_LATER) respond(exchange, status, "text/plain", retry, &body);
    } else if (page == NULL) {
        buf_append_string(&body, "there is no such page; there are:\n");
        for (size_t i = 0; i < pages->count; i++)
            buf_printf(&body, "  %s\n", pages->table[i].path);
        respond(exchange, 404, "text/plain", NULL, &body);
    } else if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0) {
        buf_append_string(&body, "a page can only be read\n");
        respond(exchange, 405, "text/plain", "Allow: GET, HEAD\r\n", &body);
    } else {
        void *page_arg = is_redacted && page->redacted_arg ? page->redacted_arg : page->arg;
        status = page->write(page_arg, &body);
        if (status != HTTP_LATER) respond(exchange, status, page->type, page->headers, &body);
    }
    buf_deinit(&body);
}

void http_pages_init(struct http_pages *pages, struct http_server *server,
                     const struct http_pages_options *options) {
    *pages = (struct http_pages){.server = server};
    struct http_service service = {
        .serve = serve,
        .refuse = refuse,
        .arg = pages,
        .limits = {.head_bytes = HTTP_PAGE_HEAD_MAX},
        .max_connections = options->max_connections ? options->max_connections : 64,
        .max_buffered_bytes = SIZE_MAX,
        .request_timeout_ns =
            options->request_timeout_ns ? options->request_timeout_ns : 10 * NS_PER_S,
        .idle_timeout_ns = options->idle_timeout_ns ? options->idle_timeout_ns : 120 * NS_PER_S};
    service.requests = metrics_counter(options->metrics, "cairn_http_requests_total",
                                       "Monitoring pages requested.");
    service.connections = metrics_gauge(options->metrics, "cairn_http_connections",
                                        "Open connections to the monitoring pages.");
    http_server_add(server, &service);
}

void http_pages_add(struct http_pages *pages, const struct http_page *page) {
    assert(pages->count < HTTP_MAX_PAGES);
    pages->table[pages->count++] = *page;
}
