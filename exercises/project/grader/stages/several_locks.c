/* several_locks.c - stage 6: a reader meets the locks of an older and of a newer transaction at
 * once.
 *
 * The old transactions begin long before the others. If a design counts its timestamps, theirs have
 * fewer digits, so their order as text differs from their order as numbers. */
#include "transaction.h"

enum { KEYS = 8, ROUNDS = 12, BEGINS_BEFORE = 35, BEGINS_BETWEEN = 55, NEWER_COMMITS = 3 };

struct writer {
    struct client *client;
    const char *keys[KEYS];
};

static void use_up_timestamps(struct client *client, unsigned count) {
    for (unsigned i = 0; i < count; i++)
        if (transaction_expect(client, "BEGIN", "OK") && transaction_get(client, "unused"))
            transaction_commit(client);
}

static void name_keys(struct writer *writer, unsigned number) {
    for (unsigned i = 0; i < KEYS; i++)
        writer->keys[i] = mem_printf("%c%u", (char)('a' + i * 25 / (KEYS - 1)), number);
}

/* Does all but COMMIT. The client is NULL if the transaction was aborted. */
static struct writer begin_writer(unsigned number) {
    struct writer writer = {.client = client_new(number % cluster_size() + 1)};
    name_keys(&writer, number);
    bool alive = transaction_expect(writer.client, "BEGIN", "OK");
    for (unsigned i = 0; i < KEYS && alive; i++)
        alive = transaction_expect(writer.client, mem_printf("PUT %s 1", writer.keys[i]), "OK");
    if (!alive) writer.client = NULL;
    return writer;
}

static void newer_step(struct client *client, void *arg) {
    (void)arg;
    struct writer writer;
    name_keys(&writer, ROUNDS + 1);
    for (unsigned i = 0; i < NEWER_COMMITS; i++)
        transaction_write(client, writer.keys, KEYS, "2");
}

static void read_among_newer_commits(struct client *reader, const struct writer *old) {
    if (!transaction_expect(reader, "BEGIN READ ONLY", "OK")) return;
    workers_add(reader->node, newer_step, NULL);
    workers_finish_step();
    const char *seen = NULL, *missed = NULL;
    for (unsigned i = 0; i < KEYS; i++) {
        const char *value = transaction_get(reader, old->keys[i]);
        if (!value) return;
        if (*value)
            seen = old->keys[i];
        else
            missed = old->keys[i];
    }
    if (!transaction_expect(reader, "COMMIT", "OK") || !seen || !missed) return;
    grader_blame("keys", "%s", missed);
    grader_fail(
        FAILURE_BAD_HISTORY, reader->topic,
        "A reader saw only a part of an older transaction, while newer ones were committing "
        "other keys. Client %u saw its write of %s, and missed its write of %s.",
        reader->id, seen, missed);
}

void scenario_several_locks(void) {
    struct client *client = transaction_first_client();
    struct writer writers[ROUNDS + 1];
    use_up_timestamps(client, BEGINS_BEFORE);
    for (unsigned i = 0; i <= ROUNDS; i++)
        writers[i] = begin_writer(i);
    /* The first commit shows how long one takes. The others are interrupted over that time. */
    uint64_t began_ns = cluster_now_ns();
    if (writers[0].client) transaction_commit(writers[0].client);
    uint64_t commit_ns = cluster_now_ns() - began_ns;
    use_up_timestamps(client, BEGINS_BETWEEN);
    for (unsigned i = ROUNDS; i > 0; i--) {
        struct client *old = writers[i].client;
        if (!old || !cluster_round()) continue;
        struct client *reader = client_new(old->node % cluster_size() + 1);
        old->topic = reader->topic = mem_printf("round %u", i);
        client_send_request(old, "COMMIT");
        cluster_run_until(NULL, NULL, commit_ns * (ROUNDS / 2 + i) / (ROUNDS * 3 / 2));
        cluster_isolate(old->node);
        read_among_newer_commits(reader, &writers[i]);
        cluster_heal();
        workers_stop();
        client_receive(old, "COMMIT");
        client_sleep(1000);
    }
}
