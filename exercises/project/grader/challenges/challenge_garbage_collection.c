/* challenge_garbage_collection.c - disk space under a steady load. */
#include "retention.h"

enum { WRITERS = 24, DOCUMENTS = 5, TRANSACTIONS = 300, PERIOD_MS = 250 };
enum { REWRITES = DOCUMENTS + TRANSACTIONS / 3, LATE_MAX_MS = 2000 };
enum { MEAN_MAX_MS = 45, WRITTEN_MAX_KB = 30 };

/* Rewrite r goes to document r % DOCUMENTS, so a value shows how far its writer had come. */
static struct writer {
    const char *documents[DOCUMENTS], *values[REWRITES], *job;
    unsigned transactions, rewrites; /* that were acknowledged */
    uint64_t due_ms;
} writers[WRITERS];

static void run_transaction(struct client *client, struct writer *writer) {
    const char *job = retention_new_key(),
               *requests[5] = {"BEGIN", mem_printf("PUT %s waiting", job),
                               mem_printf("DEL %s", writer->job)};
    size_t count = 3;
    bool rewrites = ++writer->transactions % 3 == 0;
    if (rewrites) {
        writer->values[writer->rewrites] = grader_unique_value(DOCUMENT_BYTES);
        requests[count++] = mem_printf("PUT %s %s", writer->documents[writer->rewrites % DOCUMENTS],
                                       writer->values[writer->rewrites]);
    }
    requests[count++] = "COMMIT";
    uint64_t began_ns = cluster_now_ns();
    for (size_t i = 0; i < count;) {
        i = transaction_expect(client, requests[i], "OK") ? i + 1 : 0;
        if (cluster_now_ms() > writer->due_ms + LATE_MAX_MS)
            grader_fail(FAILURE_TOO_SLOW, client->topic,
                        "Client %u could not commit a transaction within %d s of when it was due. "
                        "There were no faults, and no other client writes its keys.",
                        client->id, LATE_MAX_MS / 1000);
    }
    meter_request(began_ns);
    writer->job = job;
    writer->rewrites += rewrites;
}

static void writer_step(struct client *client, void *arg) {
    struct writer *writer = arg;
    client->topic = mem_printf("client %u", client->id);
    writer->due_ms = cluster_now_ms() + cluster_random(0, PERIOD_MS);
    for (; writer->transactions < TRANSACTIONS; writer->due_ms += PERIOD_MS) {
        if (cluster_now_ms() < writer->due_ms)
            client_sleep((unsigned)(writer->due_ms - cluster_now_ms()));
        run_transaction(client, writer);
    }
}

/* The numbers of rewrites that a snapshot can contain, given what it has shown so far. */
struct bounds {
    unsigned low, high;
};

static void read_document(struct client *client, const struct writer *writer, unsigned document,
                          struct bounds *bounds) {
    const char *value = transaction_get(client, writer->documents[document]);
    if (!value)
        grader_fail(FAILURE_WRONG_REPLY, client->topic,
                    "Client %u lost a read-only transaction that was less than %d s old. There "
                    "were no faults, so its snapshot must be kept.",
                    client->id, READER_MS / 1000);
    for (unsigned r = document; r < REWRITES && writer->values[r]; r += DOCUMENTS) {
        if (strcmp(value, writer->values[r]) != 0) continue;
        if (bounds->low < r + 1) bounds->low = r + 1;
        if (bounds->high > r + DOCUMENTS) bounds->high = r + DOCUMENTS;
        if (bounds->low <= bounds->high) return;
    }
    grader_fail(FAILURE_BAD_HISTORY, client->topic,
                "Client %u read a value that is not in its snapshot. Key %s gave %s, which does "
                "not fit what was committed before its BEGIN and what it has read since.",
                client->id, writer->documents[document], grader_quote(*value ? value : "NONE"));
}

/* Reads one document of each writer at once, and the others as late as it may. */
static void run_report(struct client *client) {
    struct bounds bounds[WRITERS];
    for (unsigned i = 0; i < WRITERS; i++)
        bounds[i] = (struct bounds){writers[i].rewrites, REWRITES};
    uint64_t resume_ms = cluster_now_ms() + READER_MS - 2000;
    client_reconnect(client, cluster_random(1, cluster_size()));
    client->topic = "report";
    client_expect(client, "BEGIN READ ONLY", "OK");
    for (unsigned document = 0; document < DOCUMENTS; document++) {
        for (unsigned i = 0; i < WRITERS; i++)
            read_document(client, &writers[i], document, &bounds[i]);
        if (cluster_now_ms() < resume_ms) client_sleep((unsigned)(resume_ms - cluster_now_ms()));
    }
    client_expect(client, "COMMIT", "OK");
}

static void load_documents(struct client *client) {
    for (struct writer *writer = writers; writer < writers + WRITERS; writer++) {
        for (; writer->rewrites < DOCUMENTS; writer->rewrites++) {
            const char **key = &writer->documents[writer->rewrites];
            *key = retention_new_key();
            writer->values[writer->rewrites] = grader_unique_value(DOCUMENT_BYTES);
            transaction_write(client, key, 1, writer->values[writer->rewrites]);
        }
        writer->job = retention_new_key();
    }
}

/* Nobody will ever end this transaction. */
static void abandon_snapshot(struct client *client) {
    client_expect(client, "BEGIN READ ONLY", "OK");
    for (unsigned i = 0; i < WRITERS; i++)
        transaction_get(client, writers[i].documents[0]);
    cluster_crash(client->node);
    cluster_start_all();
    client_sleep(TRANSACTION_TIMEOUT_MS);
    /* Every node finds the leaders again. */
    for (unsigned node = 1; node <= cluster_size(); node++) {
        client_reconnect(client, node);
        for (const struct writer *writer = writers; writer < writers + WRITERS; writer++)
            transaction_write(client, &writer->job, 1, "waiting");
    }
}

/* Returns the peak size of the files, which must not have been bought with time or with writes. */
static uint64_t end_phase(void) {
    struct cost cost = meter_stop();
    if (cost.latency_mean_ns > MEAN_MAX_MS * NS_PER_MS)
        grader_fail(FAILURE_TOO_SLOW, TOPIC_NONE,
                    "Transactions take much longer than with the plain reference. The mean was "
                    "%.0f ms, and the limit is %d ms.",
                    (double)cost.latency_mean_ns / NS_PER_MS, MEAN_MAX_MS);
    if (cost.written_bytes > cost.requests * WRITTEN_MAX_KB * 1000)
        grader_fail(FAILURE_TOO_LARGE, TOPIC_NONE,
                    "The nodes rewrite their files too often. They wrote %" PRIu64 " kB in %" PRIu64
                    " transactions, and the limit is %d kB for each.",
                    cost.written_bytes / 1000, cost.requests, WRITTEN_MAX_KB);
    return cost.disk_peak_bytes;
}

static void steady_load(void) {
    struct client *client = retention_first_client();
    load_documents(client);
    abandon_snapshot(client);
    for (unsigned i = 0; i < WRITERS; i++)
        workers_add(i % cluster_size() + 1, writer_step, &writers[i]);
    workers_finish_step();

    meter_start("first 50 s");
    client_sleep(50000);
    uint64_t peak = end_phase();
    meter_start("with a long reader");
    run_report(client);
    uint64_t with_reader = end_phase();
    meter_start("afterwards");
    workers_stop();
    uint64_t afterwards = end_phase();
    if (with_reader > peak) peak = with_reader;
    if (afterwards > peak) peak = afterwards;

    cluster_crash_all();
    cluster_start_all();
    client_reconnect(client, 1);
    for (const struct writer *writer = writers; writer < writers + WRITERS; writer++) {
        for (unsigned r = REWRITES - DOCUMENTS; r < REWRITES; r++)
            retention_expect_key(client, writer->documents[r % DOCUMENTS], writer->values[r]);
        retention_expect_key(client, writer->job, "waiting");
    }
    challenge_score((double)peak / 1000);
}

static const char *overwritten_keys[KEYS];

static void overwrite_keys(struct client *client) {
    transaction_write(client, overwritten_keys, KEYS, grader_unique_value(DOCUMENT_BYTES));
}

static void overwrite_two_keys(struct client *client) {
    transaction_write(client, overwritten_keys, 2, "small");
}

static uint64_t running_disk_bytes(void) {
    uint64_t bytes = 0;
    for (unsigned node = 1; node <= cluster_size(); node++)
        if (cluster_is_up(node)) bytes += cluster_disk_bytes(node);
    return bytes;
}

/* Two replicas of everything would take twice the bytes that are written. */
static void require_collection(struct client *client) {
    enum { SECONDS = 150, BYTES = SECONDS * KEYS * DOCUMENT_BYTES };
    challenge_require_prompt(client, overwrite_two_keys, MEAN_MAX_MS);
    uint64_t before = running_disk_bytes();
    for (unsigned i = 0; i < SECONDS; i++) {
        overwrite_keys(client);
        client_sleep(1000);
    }
    if (running_disk_bytes() > before + BYTES * 7 / 4)
        grader_fail(FAILURE_TOO_LARGE, TOPIC_NONE,
                    "Old versions are not collected while a node is down. Overwriting %d kB of "
                    "values for %d s made the files grow by %" PRIu64 " kB.",
                    KEYS * DOCUMENT_BYTES / 1000, SECONDS, (running_disk_bytes() - before) / 1000);
}

static void degraded_load(void) {
    retention_first_client();
    for (unsigned i = 0; i < KEYS; i++)
        overwritten_keys[i] = retention_new_key();
    challenge_with_nodes_down(require_collection);
}

static const struct scenario scenarios[] = {
    {"steady-load", 9, 2, steady_load, "writers keep their pace, and a long reader its snapshot"},
    {"degraded-load", 9, 1, degraded_load, "commits and collection go on while nodes are down"},
    {"young-snapshots", 9, 2, scenario_young_snapshots, "many transactions each keep a snapshot"},
    {"cold-data", 9, 1, scenario_cold_data, "old values and replies to ONCE are not garbage"},
    {"old-reader", 9, 2, scenario_old_reader,
     "an old snapshot gives its own values, or is aborted"},
    {"old-writer", 9, 2, scenario_old_writer, "an old transaction still conflicts with a deletion"},
    {"old-locks", 9, 1, scenario_old_locks,
     "a transfer is atomic although nobody looks at it for long"},
    {"old-coordinator", 9, 1, scenario_old_coordinator,
     "a coordinator that wakes up late reports no wrong outcome"},
    {"old-commits", 9, 2, scenario_old_commits,
     "a commit is atomic after a long outage of a group"},
    {0}};

CHALLENGE("garbage-collection", scenarios)
