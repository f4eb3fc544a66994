/* sql_client.c - a result is a multiset of rows. */
#include "sql_client.h"

struct rows {
    const char **items;
    size_t count, capacity;
};

static int compare_rows(const void *a, const void *b) {
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Splits what follows ROWS after each parenthesis that is outside a string. */
static struct rows sorted_rows(const char *reply) {
    struct rows rows = {0};
    const char *start = reply + strlen("ROWS");
    bool quoted = false;
    for (const char *at = start; *at; at++) {
        if (*at == '\'') quoted = !quoted;
        if ((quoted || *at != ')') && at[1] != '\0') continue;
        MEM_GROW(rows.items, rows.count, rows.capacity);
        rows.items[rows.count++] = mem_printf("%.*s", (int)(at + 1 - start), start);
        start = at + 1;
    }
    if (rows.count > 0) qsort(rows.items, rows.count, sizeof(*rows.items), compare_rows);
    return rows;
}

void sql_check(struct client *client, const char *statement, const char *reply,
               const char *expected) {
    if (!reply || strncmp(reply, "ROWS", 4) != 0 || strncmp(expected, "ROWS", 4) != 0) {
        client_check(client, statement, reply, expected);
        return;
    }
    struct rows got = sorted_rows(reply), wanted = sorted_rows(expected);
    for (size_t i = 0; i < got.count || i < wanted.count; i++) {
        int order = i == got.count      ? 1
                    : i == wanted.count ? -1
                                        : strcmp(got.items[i], wanted.items[i]);
        if (order == 0) continue;
        grader_fail(FAILURE_WRONG_REPLY, client->topic,
                    "Client %u sent %s to node %u and got %s; expected %s, in any order. %s row:%s",
                    client->id, grader_quote(statement), client->node, grader_quote(reply),
                    grader_quote(expected), order > 0 ? "Missing" : "Unexpected",
                    order > 0 ? wanted.items[i] : got.items[i]);
    }
}

void sql_expect(struct client *client, const char *statement, const char *expected) {
    for (uint64_t began_ms = cluster_now_ms();;) {
        client_reconnect(client, cluster_random(1, cluster_size()));
        const char *reply = client_ask(client, statement);
        bool repeatable = reply_matches(reply, "ABORTED") ||
                          (reply_is_unknown(reply) && strncmp(expected, "OK", 2) != 0);
        if (!repeatable) {
            sql_check(client, statement, reply, expected);
            return;
        }
        transaction_back_off(client, began_ms, mem_printf("run %s", grader_quote(statement)));
    }
}
