/* stage_sharding.c - stage 5: three groups. The placement of a key is inferred from the outage that
 * makes it unavailable, so hashing and ranges both pass. */
#include "moments.h"

enum { KEYS = 78 };

struct key {
    const char *name;
    unsigned outages; /* during which it was unavailable */
    bool served;      /* in the current outage */
};

static void create_keys(struct key *keys) {
    struct client *client = client_when_ready();
    for (unsigned i = 0; i < KEYS; i++) {
        const char *name = client->topic =
            mem_printf("%c%u-%u", (char)('a' + i % 26), i, cluster_random(0, 9999));
        keys[i] = (struct key){.name = name};
        client_reconnect(client, i % cluster_size() + 1);
        client_expect_retrying(client, client_once(client, mem_printf("PUT %s 7", name)), "OK");
    }
}

static void routing(void) {
    struct key keys[KEYS];
    create_keys(keys);
    for (unsigned node = 1; node <= cluster_size(); node++) {
        struct client *client = client_new(node);
        for (unsigned i = 0; i < KEYS; i++) {
            const char *request = mem_printf("GET %s", keys[i].name);
            client->topic = keys[i].name;
            client_check(client, request, client_ask_patiently(client, request), "VALUE 7");
        }
    }
}

/* Adding 0 is a write whose reply shows the value, and which does no harm if it arrives late. */
static void probe_step(struct client *client, void *arg) {
    struct key *key = arg;
    const char *request = client_once(client, mem_printf("ADD %s 0", key->name));
    client->topic = key->name;
    const char *reply = client_ask_patiently(client, request);
    key->served = !reply_is_unknown(reply);
    if (key->served)
        client_check(client, request, reply, "VALUE 7");
    else if (++key->outages > 1)
        grader_fail_on_key(
            FAILURE_NO_PROGRESS, key->name,
            "Client %u got %s for key %s for 30 s, in the outages of two different groups. "
            "In at least one of them, the key's own group was running.",
            client->id, grader_quote(reply), key->name);
}

static void group_loss(void) {
    struct key keys[KEYS];
    create_keys(keys);
    for (unsigned group = 0; group < GROUPS; group++) {
        unsigned first = group * GROUP_SIZE + 1, last = first + GROUP_SIZE - 1, served = 0;
        cluster_crash_group(group + 1);
        for (unsigned i = 0; i < KEYS; i++)
            workers_add((last + i % (cluster_size() - GROUP_SIZE)) % cluster_size() + 1, probe_step,
                        &keys[i]);
        workers_stop();
        for (unsigned i = 0; i < KEYS; i++)
            served += keys[i].served;
        if (served < KEYS / 3 || served == KEYS)
            grader_fail(served == KEYS ? FAILURE_WRONG_REPLY : FAILURE_NO_PROGRESS, "",
                        "Clients could write %u of %d keys while nodes %u to %u were down; each "
                        "group must own some of the keys, and at most two thirds may depend on it.",
                        served, KEYS, first, last);
        cluster_start_all();
    }
    struct client *client = client_new(1);
    for (unsigned i = 0; i < KEYS; i++) {
        client->topic = keys[i].name;
        client_expect_retrying(client, mem_printf("GET %s", keys[i].name), "VALUE 7");
    }
}

/* Each key gets one ADD without ONCE, so its value can never exceed 1. */
static void plain_add_step(struct client *client, void *arg) {
    unsigned *count = arg, number = (*count)++;
    client->topic = mem_printf("%c%u", (char)('a' + number % 26), number);
    const char *request = mem_printf("ADD %s 1", client->topic);
    const char *reply = client_ask(client, request);
    if (!reply_is_unknown(reply)) client_check(client, request, reply, "VALUE 1");
    client_sleep(cluster_random(1, 200));
}

static void check_plain_adds(struct client *client, unsigned first, unsigned end) {
    for (unsigned i = first; i < end; i++) {
        client->topic = mem_printf("%c%u", (char)('a' + i % 26), i);
        const char *request = mem_printf("GET %s", client->topic);
        const char *reply = client_retry(client, request);
        if (!reply_matches(reply, "NONE")) client_check(client, request, reply, "VALUE 1");
    }
}

/* A second PUT or DEL shows only if another write comes between the two. So the owner's reply is
 * lost, and a second client overwrites the key as soon as it has seen the first write. */
static void overwrite_plain_write(unsigned gateway, const char *key, bool deletes) {
    struct client *writer = client_new(gateway), *other = client_new(gateway);
    const char *get = mem_printf("GET %s", key);
    const char *request = deletes ? mem_printf("DEL %s", key) : mem_printf("PUT %s first", key);
    writer->topic = other->topic = key;
    client_expect_retrying(other, client_once(other, mem_printf("PUT %s old", key)), "OK");
    trace_event("note", gateway, key,
                mem_printf("client %u sends \"%s\" to node %u", writer->id, request, gateway));
    client_send(writer, mem_printf("%s\n", request));
    struct trap forwarded = {MOMENT_FORWARDS, .node = gateway};
    if (!moment_await(&forwarded, 100)) return;
    cluster_cut_one_way(forwarded.peer, gateway);
    client_sleep(50);
    client_reconnect(other, forwarded.peer);
    bool is_applied = reply_matches(client_retry(other, get), deletes ? "NONE" : "VALUE first");
    client_expect_retrying(other, client_once(other, mem_printf("PUT %s second", key)), "OK");
    connections_reset(forwarded.peer, gateway);
    cluster_heal();
    client_receive(writer, request);
    const char *reply = client_retry(other, get);
    if (is_applied && !reply_matches(reply, "VALUE second"))
        grader_fail_on_key(
            FAILURE_BAD_HISTORY, key,
            "Clients saw a write without ONCE take effect twice. Client %u sent %s to node "
            "%u, once. Client %u saw its effect, wrote \"second\", and then read %s.",
            writer->id, grader_quote(request), gateway, other->id, grader_quote(reply));
}

static void forwarding(void) {
    unsigned count = 0;
    struct client *client = client_when_ready();
    for (unsigned node = 1; node <= cluster_size(); node++)
        workers_add(node, plain_add_step, &count);
    for (unsigned node = 1; node <= cluster_size(); node++) {
        cluster_isolate(node);
        client_sleep(cluster_random(500, 1800));
        cluster_heal();
        client_sleep(500);
    }
    workers_stop();
    check_plain_adds(client, 0, count);
    for (unsigned i = 0; i < 12; i++)
        if (cluster_round())
            overwrite_plain_write(i % cluster_size() + 1,
                                  mem_printf("%c%u", (char)('a' + i * 7 % 26), count + i), i % 2);
}

/* While this lasts, only the gateway's own group can commit. */
static void stall_other_groups(unsigned gateway) {
    for (unsigned first = 1; first <= cluster_size(); first += GROUP_SIZE)
        if (gateway < first || gateway >= first + GROUP_SIZE) cluster_split(first, GROUP_SIZE);
}

enum { READERS = 6 };

/* Restarts the gateway, and sends it one GET on each of several connections. */
static void restart_and_ask(unsigned gateway, struct client **readers, const struct key *keys) {
    cluster_crash(gateway);
    cluster_start(gateway);
    for (unsigned i = 0; i < READERS; i++) {
        readers[i] = client_new(gateway);
        readers[i]->topic = "restart";
        client_send(readers[i], mem_printf("GET %s\n", keys[i].name));
    }
    trace_event("note", gateway, "restart",
                mem_printf("clients send \"GET %s\" to \"GET %s\" to node %u", keys[0].name,
                           keys[READERS - 1].name, gateway));
    client_sleep(cluster_random(10, 100));
}

/* The replies to a gateway's requests arrive when it has restarted and forwarded other requests.
 * Every key has its own name as its value, so a reply shows which request it belongs to. */
static void gateway_restarts(void) {
    struct key keys[2 * READERS];
    struct client *client = client_when_ready(), *readers[READERS];
    for (unsigned i = 0; i < 2 * READERS; i++) {
        const char *name = keys[i].name = mem_printf("%c%u", (char)('a' + i * 5 % 26), i + 1);
        client_expect_retrying(client, client_once(client, mem_printf("PUT %s %s", name, name)),
                               "OK");
    }
    for (unsigned gateway = 1; gateway <= cluster_size(); gateway++) {
        client_sleep(3000);
        stall_other_groups(gateway);
        restart_and_ask(gateway, readers, keys);
        restart_and_ask(gateway, readers, keys + READERS);
        cluster_heal();
        for (unsigned i = 0; i < READERS; i++) {
            const char *name = keys[READERS + i].name, *request = mem_printf("GET %s", name);
            const char *reply = client_receive(readers[i], request);
            if (!reply_is_unknown(reply))
                client_check(readers[i], request, reply, mem_printf("VALUE %s", name));
        }
    }
}

/* These keys must differ from those of other workloads. */
enum { FIRST_PLAIN_ADD = 100000 };
static unsigned next_plain_add = FIRST_PLAIN_ADD;

void plain_adds_start(unsigned clients) {
    for (unsigned i = 0; i < clients; i++)
        workers_add(cluster_random(1, cluster_size()), plain_add_step, &next_plain_add);
}

void plain_adds_check(void) { check_plain_adds(client_new(1), FIRST_PLAIN_ADD, next_plain_add); }

static void swarm(void) {
    workload_start();
    plain_adds_start(12);
    swarm_run(10, true);
    workload_finish();
    plain_adds_check();
}

const struct scenario sharding_scenarios[] = {
    {"routing", 9, 1, routing, "every node serves every key"},
    {"group-loss", 9, 2, group_loss, "the loss of a group affects only that group's keys"},
    {"forwarding", 9, 2, forwarding, "a forwarded write without ONCE is applied at most once"},
    {"gateway-restarts", 9, 2, gateway_restarts,
     "a restarted gateway does not mistake a late reply for a new one"},
    {"shard-faults", 9, 4, scenario_restarts,
     "every key stays linearizable through partitions and restarts"},
    {"shard-swarm", 9, 24, swarm, "forwarded requests and replies that arrive late do no harm"},
    {"shard-limits", 9, 1, scenario_sharded_limits,
     "requests at the protocol's limits are routed and forwarded"},
    {0}};
