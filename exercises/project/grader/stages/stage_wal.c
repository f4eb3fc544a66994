/* stage_wal.c - stage 1: one node, one client, and power cuts. */
#include "grader.h"

enum { KEYS = 12 };

static void first_reply(void) {
    struct client *client = client_when_ready();
    client_expect(client, "GET stone", "NONE");
    client_reconnect(client, 1);
    client_expect(client, "GET slate", "NONE");
}

/* PUT need not work yet, but its longest value must not be refused where a short one is not. */
static void check_word_limits(struct client *client) {
    const char *key = grader_unique_value(PROJECT_KEY_MAX);
    const char *value = grader_unique_value(PROJECT_VALUE_MAX);
    client_expect(client, mem_printf("GET %s", key), "NONE");
    client_expect(client, mem_printf("GET %sx", key), "ERROR");
    client_expect(client, mem_printf("DEL %sx", key), "ERROR");
    client_expect(client, mem_printf("PUT %sx 1", key), "ERROR");
    client_expect(client, mem_printf("PUT slate %sx", value), "ERROR");
    if (reply_matches(client_ask(client, "PUT slate 1"), "ERROR")) return;
    const char *request = mem_printf("PUT slate %s", value), *reply = client_ask(client, request);
    if (reply_matches(reply, "ERROR")) client_check(client, request, reply, "OK");
}

static void malformed(void) {
    static const char *const requests[] = {"FETCH stone", "", "GET", "PUT stone", "PUT stone a b"};
    struct client *client = client_when_ready();
    for (size_t i = 0; i < ARRAY_LEN(requests); i++)
        client_expect(client, requests[i], "ERROR");
    client_expect(client, "GET stone", "NONE");
    static const char *const more[] = {"GETS stone", "get stone", "GET stone a", "DEL", "DEL a b"};
    for (size_t i = 0; i < ARRAY_LEN(more); i++)
        client_expect(client, more[i], "ERROR");
    check_word_limits(client);
}

/* Enough keys, in no order, that a search meets every position. A third of them is deleted. */
static void scatter_keys(struct client *client) {
    enum { COUNT = 41, STRIDE = 17 };
    for (unsigned i = 0; i < COUNT; i++) {
        unsigned number = i * STRIDE % COUNT;
        const char *key = client->topic = mem_printf("%c%u", (char)('a' + number % 26), number);
        client_expect(client, mem_printf("PUT %s %u", key, number), "OK");
    }
    for (unsigned round = 0; round < 2; round++) {
        for (unsigned number = 0; number < COUNT; number++) {
            const char *key = client->topic = mem_printf("%c%u", (char)('a' + number % 26), number);
            bool deletes = number % 3 == 0;
            client_expect(client, mem_printf("GET %s", key),
                          deletes && round == 1 ? "NONE" : mem_printf("VALUE %u", number));
            if (deletes) client_expect(client, mem_printf("DEL %s", key), "OK");
        }
    }
}

static void commands(void) {
    static const char *const script[][2] = {{"PUT stone granite", "OK"},
                                            {"GET stone", "VALUE granite"},
                                            {"GET ston", "NONE"},
                                            {"GET Stone", "NONE"},
                                            {"PUT stone slate", "OK"},
                                            {"PUT stones %s,\"=;", "OK"},
                                            {"GET stone", "VALUE slate"},
                                            {"DEL stone", "OK"},
                                            {"GET stone", "NONE"},
                                            {"DEL stone", "OK"},
                                            {"FETCH stone", "ERROR"},
                                            {"PUT stones", "ERROR"},
                                            {"GET", "ERROR"},
                                            {"PUT stones a b", "ERROR"},
                                            {"", "ERROR"},
                                            {"GET stones", "VALUE %s,\"=;"}};
    struct client *client = client_when_ready();
    for (size_t i = 0; i < ARRAY_LEN(script); i++)
        client_expect(client, script[i][0], script[i][1]);
    const char *key = grader_unique_value(PROJECT_KEY_MAX);
    const char *value = grader_unique_value(PROJECT_VALUE_MAX);
    client_expect(client, mem_printf("PUT %s %s", key, value), "OK");
    client_expect(client, mem_printf("PUT %s %sx", key, value), "ERROR");
    client_expect(client, mem_printf("PUT %sx 1", key), "ERROR");
    client_expect(client, mem_printf("GET %s", key), mem_printf("VALUE %s", value));
    scatter_keys(client);
    client->topic = key;
    client_expect(client, mem_printf("GET %s", key), mem_printf("VALUE %s", value));
}

static void restart(void) {
    struct client *client = client_when_ready();
    for (unsigned i = 0; i < 400; i++) {
        const char *key = client->topic = mem_printf("k%u", i);
        client_expect(client, mem_printf("PUT %s %u", key, i), "OK");
        if (i % 5 == 4) client_expect(client, mem_printf("DEL %s", key), "OK");
    }
    cluster_crash(1);
    cluster_start(1);
    client = client_when_ready();
    for (unsigned i = 0; i < 400; i++) {
        const char *key = client->topic = mem_printf("k%u", i);
        client_expect(client, mem_printf("GET %s", key),
                      i % 5 == 4 ? "NONE" : mem_printf("VALUE %u", i));
    }
}

/* The replies that a GET may give. */
struct key {
    const char *name;
    const char *acknowledged;
    const char *in_doubt; /* after a write without a reply; otherwise NULL */
};

static bool write_key(struct client *client, struct key *key) {
    const char *value = grader_unique_value(cluster_random(0, PROJECT_VALUE_MAX));
    bool deletes = cluster_random(0, 7) == 0;
    const char *request =
        deletes ? mem_printf("DEL %s", key->name) : mem_printf("PUT %s %s", key->name, value);
    const char *result = deletes ? "NONE" : mem_printf("VALUE %s", value);
    client->topic = key->name;
    const char *reply = client_ask(client, request);
    if (!cluster_is_up(1) && !reply_matches(reply, "OK")) {
        key->in_doubt = result;
        return false;
    }
    client_check(client, request, reply, "OK");
    key->acknowledged = result;
    return true;
}

static void verify_key(struct client *client, struct key *key) {
    const char *request = mem_printf("GET %s", key->name);
    client->topic = key->name;
    const char *reply = client_retry(client, request);
    if (!key->in_doubt)
        client_check(client, request, reply, key->acknowledged);
    else if (!reply_matches(reply, key->acknowledged) && !reply_matches(reply, key->in_doubt))
        grader_fail_on_key(
            FAILURE_WRONG_REPLY, key->name,
            "Client %u sent %s and got %s, which is neither the acknowledged %s nor, byte "
            "for byte, the interrupted write's %s.",
            client->id, grader_quote(request), grader_quote(reply), grader_quote(key->acknowledged),
            grader_quote(key->in_doubt));
    key->acknowledged = reply;
    key->in_doubt = NULL;
}

void scenario_power_cuts(unsigned rounds) {
    struct key keys[KEYS];
    for (unsigned i = 0; i < KEYS; i++)
        keys[i] = (struct key){mem_printf("k%u", i), "NONE", NULL};
    struct client *client = client_when_ready();
    for (unsigned round = 0; round < rounds; round++) {
        if (!cluster_round()) continue;
        cluster_crash_after(1, cluster_random(0, 20));
        for (unsigned writes = cluster_random(1, 20); writes > 0; writes--)
            if (!write_key(client, &keys[cluster_random(0, KEYS - 1)])) break;
        cluster_crash(1);
        if (cluster_random(0, 3) == 0) {
            /* Interrupt the recovery as well. */
            cluster_crash_after(1, cluster_random(0, 6));
            cluster_start(1);
            client_sleep(cluster_random(0, 5));
            cluster_crash(1);
        }
        cluster_start(1);
        client_reconnect(client, 1);
        for (unsigned i = 0; i < KEYS; i++)
            verify_key(client, &keys[i]);
    }
}

static void power_cuts(void) { scenario_power_cuts(40); }

/* The next two are the tests of `make warmup`. */

static void lost_write(void) {
    struct client *client = client_when_ready();
    client->topic = "stone";
    client_expect(client, "PUT stone granite", "OK");
    client_expect(client, "GET stone", "VALUE granite");
    cluster_crash(1);
    cluster_start(1);
    client_reconnect(client, 1);
    client_expect_retrying(client, "GET stone", "VALUE granite");
}

static void torn_write(void) {
    struct client *client = client_when_ready();
    client->topic = "stone";
    client_expect(client, "PUT stone granite", "OK");
    const char *value = grader_unique_value(PROJECT_VALUE_MAX);
    struct key key = {"stone", "VALUE granite", mem_printf("VALUE %s", value)};
    cluster_crash_after(1, 1);
    if (reply_matches(client_ask(client, mem_printf("PUT stone %s", value)), "OK"))
        key = (struct key){key.name, key.in_doubt, NULL};
    cluster_crash(1);
    cluster_start(1);
    client_reconnect(client, 1);
    verify_key(client, &key);
}

const struct scenario wal_scenarios[] = {
    {"first-reply", 1, 1, first_reply, "the node accepts connections and answers GET with NONE"},
    {"malformed", 1, 1, malformed, "a malformed request gets ERROR, and the connection stays open"},
    {"commands", 1, 1, commands, "PUT, GET and DEL work, and malformed requests get ERROR"},
    {"restart", 1, 4, restart, "acknowledged writes survive a restart"},
    {"power-cuts", 1, 8, power_cuts,
     "a power cut during a write or recovery loses nothing acknowledged"},
    {"word-limits", 1, 1, scenario_word_limits,
     "keys and values may have any length and character that is allowed"},
    {"lost-write", 1, 0, lost_write, "an acknowledged write survives a power cut"},
    {"torn-write", 1, 0, torn_write, "an interrupted write happens completely or not at all"},
    {0}};
