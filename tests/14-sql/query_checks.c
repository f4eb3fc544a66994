/* query_checks.c - runs queries and inspects what the printer made of their results. */
#include "query_checks.h"

#include <stdlib.h>

#include "harness.h"
#include "mem.h"

void query_succeeds(struct client *client, const char *query) {
    const char *error = strstr(run(client, query), "ERROR:");
    if (error != NULL) fail_msg("%s\nfails with %s", query, error);
}

const char *query_rows(struct client *client, const char *query) {
    query_succeeds(client, query);
    char *header_end = strchr((char *)client->printer.out.data, '\n');
    char *tag = strstr(header_end, "\nSELECT ");
    if (tag == header_end) return "no rows";
    *tag = '\0';
    for (char *at = header_end; at < tag; at++)
        if (*at == '\n') *at = ' ';
    return header_end + 1;
}

void query_returns(struct client *client, const char *query, const char *expected) {
    const char *actual = query_rows(client, query);
    if (strcmp(expected, actual) != 0)
        fail_msg("%s\nreturns    %.200s\ninstead of %s", query, actual, expected);
}

void query_fails(struct client *client, const char *query, const char *part) {
    const char *error = strstr(run(client, query), "ERROR:");
    if (error == NULL)
        fail_msg("%s\nsucceeds, but must fail with \"%s\"", query, part);
    else if (strstr(error, part) == NULL)
        fail_msg("%s\nmust fail with \"%s\", but fails with %s", query, part, error);
}

long query_memory_kb(struct client *client, const char *query) {
    static const char label[] = "Memory Usage: ";
    char *explain = mem_printf("EXPLAIN ANALYZE %s", query);
    query_succeeds(client, explain);
    mem_free(explain);
    const char *found = strstr((const char *)client->printer.out.data, label);
    return found != NULL ? strtol(found + strlen(label), NULL, 10) : 0;
}
