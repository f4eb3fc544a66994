/* limits.c - keys, values, names and numbers from the whole range of each limit in PROTOCOL.md.
 * Every stage that gives them a new format, on disk or in a message, stores them and reads them
 * back. */
#include "transaction.h"

enum { PAIRS_MAX = 300 };

static struct pair {
    const char *key, *value;
} pairs[PAIRS_MAX];
static size_t pair_count;

/* On both sides of where a narrower integer, or a double, stops being exact. */
static const int64_t edges[] = {
    1, 9, 10, 127, 128, 255, 256, 65535, 65536, INT32_MAX, 1LL << 31, UINT32_MAX,
    /* Beyond 32 bits. */
    1LL << 32, (1LL << 32) + 1, 1LL << 53, (1LL << 53) + 1, INT64_MAX - 1, INT64_MAX};

/* So many printable characters, in a cycle of all of them but the space. */
static const char *printable(unsigned len, unsigned first) {
    char *text = mem_printf("%*s", (int)len, "");
    for (unsigned i = 0; i < len; i++)
        text[i] = (char)('!' + (first + i) % ('~' - ' '));
    return text;
}

/* Easier to read in a report, where only the length matters. */
static const char *letters(unsigned len, unsigned first) {
    char *text = mem_printf("%*s", (int)len, "");
    for (unsigned i = 0; i < len; i++)
        text[i] = (char)('a' + (first + i) % 26);
    return text;
}

static void add_pair(const char *key, const char *value) {
    pairs[pair_count++] = (struct pair){key, value};
}

static void choose_pairs(void) {
    static const unsigned lengths[] = {127, 128, 255, 256, 511, 512, 1024, 1999, PROJECT_VALUE_MAX};
    for (unsigned i = 0; i < '~' - ' '; i++)
        add_pair(printable(1, i), printable(1, i + 1));
    /* Each of these keys is a prefix of the next. */
    for (unsigned len = 2; len <= PROJECT_KEY_MAX; len++)
        add_pair(letters(len, 0), letters(len, len));
    /* These differ in their last byte only. */
    for (unsigned i = 0; i < ARRAY_LEN(lengths); i++)
        add_pair(mem_printf("%s%u", letters(PROJECT_KEY_MAX - 1, 10), i), letters(lengths[i], i));
    add_pair(printable(PROJECT_KEY_MAX, 0), printable(PROJECT_VALUE_MAX, 0));
    add_pair("ONCE", "NONE");
    add_pair("GET", "ERROR");
}

/* Reports select requests by topic, and a short one is easier to read than these keys. */
static const struct pair *select_pair(struct client *client, size_t index) {
    client->topic = mem_printf("pair %zu", index);
    return &pairs[index];
}

static void write_pairs(struct client *client, bool once) {
    choose_pairs();
    for (size_t i = 0; i < pair_count; i++) {
        const struct pair *pair = select_pair(client, i);
        const char *request = mem_printf("PUT %s %s", pair->key, pair->value);
        client_expect_retrying(client, once ? client_once(client, request) : request, "OK");
    }
}

static void check_pairs(struct client *client) {
    for (size_t i = 0; i < pair_count; i++) {
        const struct pair *pair = select_pair(client, i);
        client_expect_retrying(client, mem_printf("GET %s", pair->key),
                               mem_printf("VALUE %s", pair->value));
    }
}

/* Each edge has a client whose only request has that sequence number, and adds that amount or its
 * complement. A repetition must get the same reply, and add nothing. */
static void add_edges(struct client *client) {
    for (unsigned i = 0; i < ARRAY_LEN(edges); i++) {
        const char *key = client->topic = mem_printf("%c-sum", (char)('a' + i));
        /* Two clients at a time differ in the last byte only. */
        const char *name = mem_printf("%s%s%u", letters(PROJECT_KEY_MAX - 12, 0),
                                      printable(11, i / 2 * 11 + 15), i % 2);
        int64_t amount = i % 2 ? -edges[i] - 1 : edges[i];
        const char *sum = mem_printf("VALUE %" PRId64, amount);
        client_expect_retrying(
            client, mem_printf("ONCE %s %" PRId64 " ADD %s %" PRId64, name, edges[i], key, amount),
            sum);
        client_expect_retrying(client, mem_printf("GET %s", key), sum);
    }
}

void limits_store(struct client *client) {
    write_pairs(client, true);
    add_edges(client);
}

void limits_verify(struct client *client) {
    check_pairs(client);
    add_edges(client);
}

static void restart_all(struct client *client) {
    cluster_crash_all();
    cluster_start_all();
    client_reconnect(client, 1);
}

/* No valid request of this stage is that long, but it must not cost the client its connection. */
static void send_longest_line(struct client *client) {
    const char *request = mem_printf("PUT stone %s", letters(PROJECT_LINE_MAX - 10, 0));
    client->topic = "stone";
    trace_event("note", 1, client->topic, "the next request has exactly 4,096 bytes");
    client_send(client, request);
    client_sleep(20);
    if (!client->stream)
        grader_fail(FAILURE_WRONG_REPLY, client->topic,
                    "Client %u sent a line of exactly 4,096 bytes, and node 1 closed the "
                    "connection before its newline.",
                    client->id);
    client_send(client, "\nGET stone\n");
    client_check(client, request, client_receive(client, request), "ERROR");
    client_check(client, "GET stone", client_receive(client, "GET stone"), "NONE");
}

void scenario_word_limits(void) {
    const char *long_key = letters(PROJECT_KEY_MAX + 1, 0);
    struct client *client = client_when_ready();
    write_pairs(client, false);
    client->topic = "too long";
    client_expect(client, mem_printf("GET %s", long_key), "ERROR");
    client_expect(client, mem_printf("DEL %s", long_key), "ERROR");
    client_expect(client, "PUT stone ", "ERROR");
    client_expect(client, "GET ", "ERROR");
    send_longest_line(client);
    check_pairs(client);
    restart_all(client);
    check_pairs(client);
}

/* One client passes through all edges. An older request may get any reply, but adds nothing. */
static void climb_sequence(struct client *client) {
    client->topic = "n";
    for (size_t i = 0; i < ARRAY_LEN(edges); i++) {
        const char *sum = mem_printf("VALUE %zu", i + 1);
        for (unsigned tries = 0; tries < 2; tries++)
            client_expect(client, mem_printf("ONCE a %" PRId64 " ADD n 1", edges[i]), sum);
        if (i == 0) continue;
        client_ask(client, mem_printf("ONCE a %" PRId64 " ADD n 1", edges[i - 1]));
        client_ask(client, "ONCE a 1 ADD n 1");
        client_expect(client, "GET n", sum);
    }
}

void scenario_number_limits(void) {
    static const char *const script[][2] = {
        {"ADD m 9223372036854775808", "ERROR"},
        {"ADD m -9223372036854775809", "ERROR"},
        {"ADD m 18446744073709551617", "ERROR"},
        {"ADD m -", "ERROR"},
        {"ONCE b 9223372036854775808 ADD m 1", "ERROR"},
        {"ONCE b 18446744073709551617 ADD m 1", "ERROR"},
        {"ONCE b -1 ADD m 1", "ERROR"},
        {"GET m", "NONE"},
        {"ADD m 0", "VALUE 0"},
        {"ADD m -9223372036854775808", "VALUE -9223372036854775808"},
        {"ADD m -1", "ERROR"},
        {"ADD m -9223372036854775808", "ERROR"},
        {"ADD m 9223372036854775807", "VALUE -1"},
        {"ADD m 9223372036854775807", "VALUE 9223372036854775806"},
        {"ADD m 9223372036854775807", "ERROR"},
        {"ADD m -9223372036854775808", "VALUE -2"}};
    struct client *client = client_when_ready();
    client->topic = "m";
    for (size_t i = 0; i < ARRAY_LEN(script); i++)
        client_expect(client, script[i][0], script[i][1]);
    climb_sequence(client);
    const char *key = printable(PROJECT_KEY_MAX, 7), *value = printable(PROJECT_VALUE_MAX, 7);
    client->topic = "longest";
    client_expect(client, mem_printf("ONCE %s %" PRId64 " PUT %s %s", key, INT64_MAX, key, value),
                  "OK");
    add_edges(client);
    add_edges(client);
    restart_all(client);
    add_edges(client);
    client->topic = "longest";
    client_expect(client, mem_printf("GET %s", key), mem_printf("VALUE %s", value));
}

/* Whichever node has answered so far, another one answers at least once. */
void scenario_replicated_limits(void) {
    struct client *client = client_when_ready();
    limits_store(client);
    for (unsigned node = 1; node <= GROUP_SIZE; node++) {
        cluster_isolate_only(node);
        client_reconnect(client, node % GROUP_SIZE + 1);
        limits_verify(client);
    }
}

void scenario_sharded_limits(void) {
    struct client *client = client_when_ready();
    limits_store(client);
    client_reconnect(client, cluster_size());
    limits_verify(client);
}

void scenario_transaction_limits(void) {
    struct client *client = transaction_first_client();
    choose_pairs();
    for (unsigned reads = 0; reads < 2; reads++) {
        client_expect(client, "BEGIN", "OK");
        for (size_t i = 0; i < pair_count; i++) {
            const struct pair *pair = select_pair(client, i);
            if (!reads)
                client_expect(client, mem_printf("PUT %s %s", pair->key, pair->value), "OK");
            client_expect(client, mem_printf("GET %s", pair->key),
                          mem_printf("VALUE %s", pair->value));
        }
        client_expect(client, "COMMIT", "OK");
        client_sleep(500);
    }
    restart_all(client);
    check_pairs(client);
}
