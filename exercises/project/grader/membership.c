/* membership.c - a JOIN or LEAVE without a reply may still take effect, which limits what can be
 * checked until it has expired. */
#include "membership.h"

struct known_key known_keys[KNOWN_KEYS];

static bool has_left[GROUPS + 1];
/* By group and by whether it joins: when the last attempt with an unknown outcome ended, or 0. */
static uint64_t unknown_ms[GROUPS + 1][2];

static void write_key(struct client *client, struct known_key *key, bool deletes) {
    const char *value = grader_unique_value(cluster_random(0, 3) ? 0 : PROJECT_VALUE_MAX);
    const char *request =
        deletes ? mem_printf("DEL %s", key->name) : mem_printf("PUT %s %s", key->name, value);
    client->topic = key->name;
    client_reconnect(client, cluster_running_node());
    client_expect_retrying(client, client_once(client, request), "OK");
    key->reply = deletes ? "NONE" : mem_printf("VALUE %s", value);
}

struct client *membership_set_up(void) {
    client_set_default_timeout(TRANSACTION_TIMEOUT_MS);
    struct client *client = transaction_first_client();
    for (unsigned i = 0; i < KNOWN_KEYS; i++) {
        known_keys[i].name =
            mem_printf("%c%u-%u", (char)('a' + i % 26), i, cluster_random(0, 9999));
        write_key(client, &known_keys[i], false);
    }
    read_owners(client);
    return client;
}

void change_keys(struct client *client) {
    for (unsigned i = cluster_random(0, 2); i < KNOWN_KEYS; i += 3)
        write_key(client, &known_keys[i], cluster_random(0, 3) == 0);
}

void verify_keys(struct client *client) {
    for (const struct known_key *key = known_keys; key < known_keys + KNOWN_KEYS; key++) {
        client->topic = key->name;
        client_reconnect(client, cluster_running_node());
        client_expect_retrying(client, mem_printf("GET %s", key->name), key->reply);
    }
}

static unsigned ask_owner(struct client *client, const char *key) {
    const char *request = mem_printf("OWNER %s", key);
    client->topic = key;
    client_reconnect(client, cluster_running_node());
    const char *reply = client_retry(client, request);
    for (unsigned group = 1; group <= GROUPS; group++)
        if (reply_matches(reply, mem_printf("GROUP %u", group))) return group;
    grader_fail_on_key(FAILURE_WRONG_REPLY, key,
                       "Client %u sent %s to node %u and got %s; expected GROUP and 1, 2 or 3.",
                       client->id, grader_quote(request), client->node, grader_quote(reply));
}

void read_owners(struct client *client) {
    unsigned counts[GROUPS + 1] = {0};
    for (struct known_key *key = known_keys; key < known_keys + KNOWN_KEYS; key++) {
        key->owner = ask_owner(client, key->name);
        counts[key->owner]++;
        if (has_left[key->owner])
            grader_fail_on_key(FAILURE_WRONG_REPLY, key->name,
                               "Client %u was told that group %u, which has left, owns key %s.",
                               client->id, key->owner, key->name);
    }
    for (unsigned group = 1; group <= GROUPS; group++)
        if (!has_left[group] && counts[group] * 10 < KNOWN_KEYS)
            grader_fail(FAILURE_WRONG_REPLY, "",
                        "Clients were told that group %u owns %u of %d keys; a group that has "
                        "joined must own at least a tenth.",
                        group, counts[group], KNOWN_KEYS);
}

static void probe_step(struct client *client, void *arg) {
    struct known_key *key = arg;
    const char *request = mem_printf("GET %s", key->name);
    client->topic = key->name;
    const char *reply = client_ask_patiently(client, request);
    key->served = !reply_is_unknown(reply);
    if (key->served) client_check(client, request, reply, key->reply);
}

void probe_keys(void) {
    for (unsigned i = 0; i < KNOWN_KEYS; i++)
        workers_add(cluster_running_node(), probe_step, &known_keys[i]);
    workers_stop();
}

const char *membership_request(unsigned group, bool joins) {
    return mem_printf("%s %u", joins ? "JOIN" : "LEAVE", group);
}

const char *membership_ask(struct client *client, unsigned group, bool joins) {
    client->topic = TOPIC_ALWAYS_SHOWN;
    const char *reply = client_ask(client, membership_request(group, joins));
    if (reply_is_unknown(reply)) unknown_ms[group][joins] = cluster_now_ms();
    return reply;
}

void membership_change(struct client *client, unsigned group, bool joins) {
    const char *request = membership_request(group, joins);
    const char *reply = membership_ask(client, group, joins);
    if (reply_is_unknown(reply)) {
        client_reconnect(client, client->node % cluster_size() + 1);
        reply = client_retry(client, request);
        unknown_ms[group][joins] = cluster_now_ms();
    }
    client_check(client, request, reply, "OK");
    has_left[group] = !joins;
}

void membership_set(struct client *client, unsigned group, bool joins) {
    uint64_t since_ms = unknown_ms[group][!joins];
    if (since_ms > 0) {
        if (since_ms < cluster_changed_ms()) since_ms = cluster_changed_ms();
        if (cluster_now_ms() < since_ms + PROGRESS_TIMEOUT_MS)
            client_sleep((unsigned)(since_ms + PROGRESS_TIMEOUT_MS - cluster_now_ms()));
        unknown_ms[group][!joins] = 0;
    }
    client_reconnect(client, cluster_running_node());
    membership_change(client, group, joins);
}

void membership_set_and_check(struct client *client, unsigned group, bool joins) {
    unsigned before[KNOWN_KEYS];
    for (unsigned i = 0; i < KNOWN_KEYS; i++)
        before[i] = known_keys[i].owner;
    bool repeated = has_left[group] == !joins;
    membership_set(client, group, joins);
    read_owners(client);
    for (unsigned i = 0; i < KNOWN_KEYS; i++) {
        unsigned after = known_keys[i].owner;
        if (after != before[i] && (repeated || group != (joins ? after : before[i])))
            grader_fail_on_key(
                FAILURE_WRONG_REPLY, known_keys[i].name,
                "Clients saw %s%s move key %s from group %u to group %u without need.",
                repeated ? "a repeated " : "", membership_request(group, joins), known_keys[i].name,
                before[i], after);
    }
}

bool membership_has_joined(unsigned group) { return !has_left[group]; }

unsigned membership_toggle(struct client *client) {
    unsigned group = cluster_random(2, GROUPS);
    client_reconnect(client, cluster_random(1, cluster_size()));
    membership_change(client, group, has_left[group]);
    return group;
}

void membership_step(struct client *client, void *arg) {
    (void)arg;
    membership_toggle(client);
    client_sleep(cluster_random(0, 1) ? 1 : cluster_random(1, 1000));
}
