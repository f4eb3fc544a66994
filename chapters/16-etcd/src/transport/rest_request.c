/* rest_request.c - interprets the path, the parameter and the headers of a REST request. */
#include "rest_request.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "http_server.h"
#include "mem.h"

enum { REVISION_DIGITS_MAX = 18, PRECONDITION_LINES_MAX = 16 };

bool rest_has_path(struct slice path) {
    return slice_has_prefix(path, SLICE_LITERAL("/v3/")) ||
           slice_has_prefix(path, SLICE_LITERAL("/v3beta/")) ||
           slice_has_prefix(path, SLICE_LITERAL("/kv/")) ||
           slice_equal(path, SLICE_LITERAL("/version"));
}

bool rest_request_is_encoded(const struct http_request *request) {
    const char *coding = http_request_header(request, "Content-Encoding", 0);
    if (coding == NULL || request->body.len == 0) return false;
    return (coding[0] != '\0' && strcasecmp(coding, "identity") != 0) ||
           http_request_header(request, "Content-Encoding", 1) != NULL;
}

static bool parse_entity_tag(const char *text, int64_t *revision) {
    size_t len = strlen(text);
    *revision = 0;
    if (len == 1 && text[0] == '*') return true;
    if (len < 3 || len > 2 + REVISION_DIGITS_MAX || text[0] != '"' || text[1] == '0' ||
        text[len - 1] != '"' || strspn(text + 1, "0123456789") != len - 2)
        return false;
    *revision = strtoll(text + 1, NULL, 10);
    return true;
}

enum status rest_request_precondition(const struct http_request *request, const char *name,
                                      int64_t *revision) {
    const char *value = http_request_header(request, name, 0);
    if (value == NULL) return STATUS_NOT_FOUND;
    bool valid = http_request_header(request, name, 1) == NULL && parse_entity_tag(value, revision);
    return valid ? STATUS_OK : STATUS_INVALID;
}

static bool list_has_tag(const char *list, const char *tag, bool allows_weak) {
    static const char separators[] = ", \t";
    for (list += strspn(list, separators); *list != '\0'; list += strspn(list, separators)) {
        if (allows_weak && strncmp(list, "W/", 2) == 0) list += 2;
        struct slice item = slice_of(list, strcspn(list, separators));
        if (slice_equal(item, SLICE_LITERAL("*")) || slice_equal(item, slice_of_string(tag)))
            return true;
        list += item.len;
    }
    return false;
}

static bool header_has_tag(const struct http_request *request, const char *name, const char *tag,
                           bool allows_weak) {
    for (size_t i = 0; i < PRECONDITION_LINES_MAX; i++) {
        const char *list = http_request_header(request, name, i);
        if (list == NULL) break;
        if (list_has_tag(list, tag, allows_weak)) return true;
    }
    return false;
}

unsigned rest_request_read_status(const struct http_request *request, int64_t revision) {
    char tag[24];
    (void)snprintf(tag, sizeof(tag), "\"%" PRId64 "\"", revision);
    if (http_request_header(request, "If-Match", 0) != NULL &&
        !header_has_tag(request, "If-Match", tag, false))
        return 412;
    return header_has_tag(request, "If-None-Match", tag, true) ? 304 : 200;
}

/* Browsers send Origin with every method but GET and HEAD, and a page cannot suppress it. */
bool rest_request_is_cross_origin(const struct http_request *request) {
    static const char scheme[] = "http://";
    const char *origin = http_request_header(request, "Origin", 0);
    const char *host = http_request_header(request, "Host", 0);
    if (origin == NULL) return false;
    return host == NULL || strncmp(origin, scheme, strlen(scheme)) != 0 ||
           strcmp(origin + strlen(scheme), host) != 0 || !http_host_is_independent_of_dns(host);
}

bool ttl_parse(struct slice text, int64_t *seconds) {
    static const char units[] = {'s', 'm', 'h', 'd'};
    static const int64_t unit_seconds[] = {1, 60, 3600, 86400};
    const char *unit = text.len > 0 ? memchr(units, text.data[text.len - 1], sizeof(units)) : NULL;
    if (unit != NULL) text.len--;
    if (text.len > 9) return false;
    int64_t count = 0;
    for (size_t i = 0; i < text.len; i++) {
        if (!isdigit(text.data[i])) return false;
        count = count * 10 + (text.data[i] - '0');
    }
    *seconds = unit != NULL ? count * unit_seconds[unit - units] : count;
    return count > 0;
}
