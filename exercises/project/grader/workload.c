/* workload.c - concurrent clients whose history must be linearizable.
 *
 * Writers retry until they succeed. Readers stay with one node each, so that a deposed leader is
 * still asked. A key's history is checked after every read, which identifies the first wrong reply.
 * The checker takes short histories, so a busy key is retired and a new one takes its place. */
#include <utlist.h>

#include "codec.h"
#include "grader.h"
#include "linearizable.h"

enum { ACTIVE_KEYS = 3, WRITERS = 4, COUNTERS = 2, OPS_PER_KEY = 30, SEARCH_STEPS_MAX = 10000000 };

struct key {
    const char *name;
    struct key_op ops[KEY_OPS_MAX];
    size_t count;
    const char *acknowledged; /* the value of the write that was acknowledged last */
    struct key *older;
};

static struct key *active[ACTIVE_KEYS], *newest;
static uint64_t ticks; /* orders the calls and replies of all clients */

static struct key *pick_key(void) {
    static unsigned count;
    struct key **slot = &active[cluster_random(0, ACTIVE_KEYS - 1)];
    if (!*slot || (*slot)->count >= OPS_PER_KEY) {
        *slot = MEM_NEW(struct key);
        (*slot)->name = mem_printf("%c%u", (char)cluster_random('a', 'z'), ++count);
        LL_PREPEND2(newest, *slot, older);
    }
    return *slot;
}

/* The checker compares numbers, and 0 means an absent key. */
static uint64_t number_of(const char *reply) {
    return reply_matches(reply, "NONE") ? 0 : checksum64(slice_of_string(reply), 0) | 1;
}

static void read_key(struct client *client, struct key *key, bool retry) {
    const char *request = mem_printf("GET %s", key->name), *acknowledged = key->acknowledged;
    uint64_t began = ++ticks;
    client->topic = key->name;
    const char *reply = retry ? client_retry(client, request) : client_ask(client, request);
    if (reply_is_unknown(reply)) return;
    key->ops[key->count++] = (struct key_op){false, number_of(reply), began, ++ticks};
    enum verdict verdict = linearizable(key->ops, key->count, SEARCH_STEPS_MAX);
    if (verdict == VERDICT_UNKNOWN)
        grader_fail_on_key(FAILURE_BAD_HISTORY, key->name,
                           "The checker could not decide the history of key %s.", key->name);
    if (verdict != VERDICT_NO) return;
    bool is_latest = acknowledged && reply_matches(reply, mem_printf("VALUE %s", acknowledged));
    grader_fail_on_key(FAILURE_BAD_HISTORY, key->name,
                       "Clients saw a history of key %s that is not linearizable. Client %u sent "
                       "%s to node %u and got %s. %s "
                       "No order of the requests on this key explains all replies.",
                       key->name, client->id, grader_quote(request), client->node,
                       grader_quote(reply),
                       is_latest ? "That contradicts an earlier read."
                                 : mem_printf("The last value acknowledged before it asked was %s.",
                                              acknowledged ? acknowledged : "none"));
}

static void write_key(struct client *client, struct key *key) {
    const char *value = grader_unique_value(0);
    struct key_op *op = &key->ops[key->count++];
    *op = (struct key_op){true, number_of(mem_printf("VALUE %s", value)), ++ticks, KEY_OP_PENDING};
    client->topic = key->name;
    client_expect_retrying(client, client_once(client, mem_printf("PUT %s %s", key->name, value)),
                           "OK");
    op->answered = ++ticks;
    key->acknowledged = value;
}

static void reader_step(struct client *client, void *arg) {
    (void)arg;
    read_key(client, pick_key(), false);
    client_sleep(cluster_random(1, 40 * cluster_size()));
}

static void writer_step(struct client *client, void *arg) {
    (void)arg;
    write_key(client, pick_key());
    client_sleep(cluster_random(1, 200));
}

/* Each counter has one client, so a lost or repeated increment shows in the very next reply. */
static void counter_step(struct client *client, void *arg) {
    (void)arg;
    client->topic = mem_printf("counter%u", client->id);
    const char *request = client_once(client, mem_printf("ADD %s 1", client->topic));
    for (;;) {
        client_expect_retrying(client, request, mem_printf("VALUE %u", client->sequence));
        client_sleep(cluster_random(1, 100));
        if (cluster_random(0, 3) > 0) break;
        /* Act as if the reply had been lost. */
        client_reconnect(client, cluster_random(1, cluster_size()));
    }
}

void workload_start(void) {
    for (unsigned node = 1; node <= cluster_size(); node++)
        workers_add(node, reader_step, NULL);
    for (unsigned i = 0; i < WRITERS + COUNTERS; i++)
        workers_add(cluster_random(1, cluster_size()), i < WRITERS ? writer_step : counter_step,
                    NULL);
    workload_await_progress();
}

void workload_await_progress(void) {
    struct client *client = client_new(cluster_random(1, cluster_size()));
    write_key(client, pick_key());
    client_reconnect(client, 1);
}

void workload_finish(void) {
    workers_stop();
    struct client *client = client_new(1);
    for (struct key *key = newest; key; key = key->older)
        read_key(client, key, true);
}
