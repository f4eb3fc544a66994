/* transaction.c - after an unknown outcome a client disconnects, which ends its transaction. */
#include "transaction.h"

struct client *transaction_first_client(void) {
    client_sleep(TRANSACTION_TIMEOUT_MS);
    struct client *client = client_new(cluster_random(1, cluster_size()));
    client->timeout_ms = TRANSACTION_TIMEOUT_MS;
    return client;
}

static const char *ask_or_move(struct client *client, const char *request) {
    client->timeout_ms = TRANSACTION_TIMEOUT_MS;
    const char *reply = client_ask(client, request);
    if (reply_is_unknown(reply)) client_reconnect(client, client->node % cluster_size() + 1);
    return reply;
}

const char *transaction_ask(struct client *client, const char *request) {
    const char *reply = ask_or_move(client, request);
    return reply_is_unknown(reply) || reply_matches(reply, "ABORTED") ? NULL : reply;
}

bool transaction_expect(struct client *client, const char *request, const char *expected) {
    const char *reply = transaction_ask(client, request);
    if (reply) client_check(client, request, reply, expected);
    return reply != NULL;
}

const char *transaction_commit(struct client *client) {
    const char *reply = ask_or_move(client, "COMMIT");
    if (reply_is_unknown(reply)) return "UNAVAILABLE";
    if (reply_matches(reply, "ABORTED")) return "ABORTED";
    client_check(client, "COMMIT", reply, "OK");
    return "OK";
}

void transaction_back_off(struct client *client, uint64_t began_ms, const char *goal) {
    if (began_ms < cluster_changed_ms()) began_ms = cluster_changed_ms();
    if (cluster_now_ms() - began_ms > PROGRESS_TIMEOUT_MS)
        grader_fail(FAILURE_NO_PROGRESS, client->topic,
                    "Client %u tried for %d s to %s, and no attempt committed.", client->id,
                    PROGRESS_TIMEOUT_MS / 1000, goal);
    client_sleep(cluster_random(10, 500));
}

const char *transaction_get(struct client *client, const char *key) {
    const char *request = mem_printf("GET %s", key);
    const char *reply = transaction_ask(client, request);
    if (!reply) return NULL;
    if (reply_matches(reply, "NONE")) return "";
    if (strncmp(reply, "VALUE ", 6) != 0) client_check(client, request, reply, "VALUE <value>");
    return reply + 6;
}

void transaction_read(struct client *client, const char *const *keys, size_t count,
                      const char **values) {
    for (uint64_t began_ms = cluster_now_ms();;) {
        bool alive = transaction_expect(client, "BEGIN READ ONLY", "OK");
        for (size_t i = 0; i < count && alive; i++) {
            values[i] = transaction_get(client, keys[i]);
            alive = values[i] != NULL;
        }
        if (alive && transaction_expect(client, "COMMIT", "OK")) return;
        transaction_back_off(client, began_ms, "read all keys");
    }
}

void transaction_write(struct client *client, const char *const *keys, size_t count,
                       const char *value) {
    for (uint64_t began_ms = cluster_now_ms();;) {
        bool alive = transaction_expect(client, "BEGIN", "OK");
        for (size_t i = 0; i < count && alive; i++) {
            const char *request =
                value ? mem_printf("PUT %s %s", keys[i], value) : mem_printf("DEL %s", keys[i]);
            alive = transaction_expect(client, request, "OK");
        }
        if (alive && transaction_expect(client, "COMMIT", "OK")) return;
        transaction_back_off(client, began_ms, "write its keys");
    }
}

void transaction_inject_fault(void) {
    unsigned node = cluster_random(1, cluster_size()), kind = cluster_random(0, 7);
    if (kind == 0)
        cluster_crash_all();
    else if (kind <= 2)
        cluster_crash(node);
    else
        cluster_isolate(node);
    client_sleep(cluster_random(200, 3000));
    cluster_heal();
    cluster_start_all();
}
