/* chaos_bank.c - see chaos_bank.h. */
#include "chaos_bank.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "cli_defaults.h"
#include "mem.h"
#include "pg_frontend.h"
#include "sql_client.h"

/* Balances start at zero and may be negative, so the total is always zero. */
enum { ACCOUNTS = 60, AMOUNT_MAX = 20 };
#define POLL_NS (2 * NS_PER_MS)
#define RECONNECT_NS (20 * NS_PER_MS)
#define TIMEOUT_NS (60 * NS_PER_S)

enum outcome { OUTCOME_UNKNOWN, OUTCOME_ACKNOWLEDGED, OUTCOME_ABORTED };

struct client {
    struct chaos_bank *bank;
    struct sql_client *connection;
    bool failed;     /* the last statement; the connection is replaced */
    size_t transfer; /* a teller's latest */
    uint64_t dialled_ns, sent_ns, progress_ns;
};

struct chaos_bank {
    struct env *env;
    uint16_t first_port;
    unsigned nodes;
    struct env_timer timer;
    struct prng prng;
    struct client tellers[CLI_NODES_MAX], auditors[CLI_NODES_MAX];
    struct buf outcomes; /* one byte for each transfer, by ID */
    struct chaos_report report;
    int64_t differences[ACCOUNTS]; /* between the ledger and the balances */
    struct error script_error;
};

static int64_t integer_of(struct slice value) {
    char text[24] = "";
    if (value.data) snprintf(text, sizeof(text), "%.*s", (int)value.len, (const char *)value.data);
    return strtoll(text, NULL, 10);
}

/* ---- clients -------------------------------------------------------------------------------- */

static void on_transfer_complete(void *arg, struct slice tag) {
    struct client *teller = arg;
    if (!slice_equal(tag, SLICE_LITERAL("COMMIT"))) return;
    teller->bank->outcomes.data[teller->transfer] = OUTCOME_ACKNOWLEDGED;
    teller->bank->report.acknowledged++;
    teller->progress_ns = teller->sent_ns;
}

static void on_transfer_message(void *arg, bool is_error, struct slice body) {
    struct client *teller = arg;
    if (!is_error) return;
    teller->failed = true;
    uint8_t *outcome = &teller->bank->outcomes.data[teller->transfer];
    if (*outcome != OUTCOME_UNKNOWN ||
        slice_equal(pg_answer_field(body, 'C'), SLICE_LITERAL("40003")))
        return;
    *outcome = OUTCOME_ABORTED;
    teller->bank->report.aborted++;
}

/* Accounts are locked in ascending order, so that deadlocks do not add to the failover times. */
static void send_transfer(struct client *teller) {
    static const struct sql_client_handler handler = {.complete = on_transfer_complete,
                                                      .message = on_transfer_message};
    struct chaos_bank *bank = teller->bank;
    unsigned source = (unsigned)prng_between(&bank->prng, 0, ACCOUNTS - 2);
    unsigned target = (unsigned)prng_between(&bank->prng, source + 1, ACCOUNTS - 1);
    unsigned amount = (unsigned)prng_between(&bank->prng, 1, AMOUNT_MAX);
    char sql[320];
    teller->transfer = bank->outcomes.len;
    teller->sent_ns = env_now_ns(bank->env);
    buf_append_byte(&bank->outcomes, OUTCOME_UNKNOWN);
    snprintf(sql, sizeof(sql),
             "BEGIN; UPDATE accounts SET balance = balance - %u WHERE id = %u;"
             "UPDATE accounts SET balance = balance + %u WHERE id = %u;"
             "INSERT INTO ledger VALUES (%zu, %u, %u, %u); COMMIT",
             amount, source, amount, target, teller->transfer, source, target, amount);
    sql_client_ask(teller->connection, slice_of_string(sql), &handler, teller);
}

static void on_audit_row(void *arg, const struct slice *values, size_t count) {
    struct chaos_report *report = arg;
    report->audits++;
    if (count != 2 || integer_of(values[0]) != ACCOUNTS || integer_of(values[1]) != 0)
        report->wrong_totals++;
}

static void send_audit(struct client *auditor) {
    static const struct sql_client_handler handler = {.row = on_audit_row};
    sql_client_ask(auditor->connection,
                   SLICE_LITERAL("SELECT count(*), sum(balance) FROM accounts"), &handler,
                   &auditor->bank->report);
}

static void disconnect(struct client *client) {
    if (client->connection) sql_client_close(client->connection);
    client->connection = NULL;
    client->failed = false;
}

/* Reconnects if necessary. Returns true if the client can send its next statement. */
static bool poll_client(struct client *client, uint16_t port) {
    struct env *env = client->bank->env;
    struct error error;
    if (client->connection) {
        enum status status = sql_client_look(client->connection, &error);
        if (status == STATUS_OK && !client->failed) return true;
        if (status != STATUS_WOULD_BLOCK) disconnect(client);
    } else if (env_now_ns(env) - client->dialled_ns >= RECONNECT_NS) {
        client->dialled_ns = env_now_ns(env);
        client->connection = sql_client_dial(env, "127.0.0.1", port, "cairn", "cairn",
                                             SQL_CLIENT_DIRECT, TIMEOUT_NS);
    }
    return false;
}

static void on_timer(void *arg) {
    struct chaos_bank *bank = arg;
    for (unsigned i = 0; i < bank->nodes; i++) {
        uint16_t port = (uint16_t)(bank->first_port + i);
        if (poll_client(&bank->tellers[i], port)) send_transfer(&bank->tellers[i]);
        if (poll_client(&bank->auditors[i], port)) send_audit(&bank->auditors[i]);
    }
    env_timer_start(bank->env, &bank->timer, env_deadline_ns(bank->env, POLL_NS));
}

static void stop_clients(struct chaos_bank *bank) {
    env_timer_stop(&bank->timer);
    for (unsigned i = 0; i < bank->nodes; i++) {
        disconnect(&bank->tellers[i]);
        disconnect(&bank->auditors[i]);
    }
}

/* ---- setup and verification ----------------------------------------------------------------- */

static int64_t *difference_of(struct chaos_bank *bank, struct slice account) {
    return &bank->differences[(uint64_t)integer_of(account) % ACCOUNTS];
}

/* A row of `accounts` has two columns, and a row of `ledger` four. */
static void on_table_row(void *arg, const struct slice *values, size_t count) {
    struct chaos_bank *bank = arg;
    if (count == 2) *difference_of(bank, values[0]) -= integer_of(values[1]);
    if (count != 4) return;
    size_t id = (size_t)integer_of(values[0]);
    if (id >= bank->outcomes.len || bank->outcomes.data[id] == OUTCOME_ABORTED)
        bank->report.unexpected++;
    else if (bank->outcomes.data[id] == OUTCOME_ACKNOWLEDGED)
        bank->report.lost--;
    *difference_of(bank, values[1]) -= integer_of(values[3]);
    *difference_of(bank, values[2]) += integer_of(values[3]);
}

static void on_script_message(void *arg, bool is_error, struct slice body) {
    struct chaos_bank *bank = arg;
    struct slice text = pg_answer_field(body, 'M');
    if (is_error)
        error_set(&bank->script_error, STATUS_INVALID, "%.*s", (int)text.len,
                  (const char *)text.data);
}

static enum status run_script(struct chaos_bank *bank, const char *sql, struct error *error) {
    static const struct sql_client_handler handler = {.row = on_table_row,
                                                      .message = on_script_message};
    struct sql_client *client;
    bool failed = false;
    enum status status = sql_client_connect(bank->env, "127.0.0.1", bank->first_port, "cairn",
                                            "cairn", TIMEOUT_NS, &client, error);
    if (status != STATUS_OK) return status;
    status =
        sql_client_query(client, slice_of_string(sql), &handler, bank, TIMEOUT_NS, &failed, error);
    sql_client_close(client);
    if (status != STATUS_OK || !failed) return status;
    *error = bank->script_error;
    return STATUS_INVALID;
}

struct chaos_bank *chaos_bank_new(struct env *env, uint16_t first_port, unsigned nodes) {
    struct chaos_bank *bank = MEM_NEW(struct chaos_bank);
    *bank = (struct chaos_bank){.env = env, .first_port = first_port, .nodes = nodes};
    env_random(env, "bank", &bank->prng);
    env_timer_init(&bank->timer, on_timer, bank);
    for (unsigned i = 0; i < nodes; i++)
        bank->tellers[i].bank = bank->auditors[i].bank = bank;
    return bank;
}

void chaos_bank_free(struct chaos_bank *bank) {
    stop_clients(bank);
    buf_deinit(&bank->outcomes);
    mem_free(bank);
}

enum status chaos_bank_start(struct chaos_bank *bank, struct error *error) {
    char sql[320];
    snprintf(sql, sizeof(sql),
             "CREATE TABLE accounts (id int PRIMARY KEY, balance bigint) WITH (hash_shards = 6);"
             "CREATE TABLE ledger (id bigint PRIMARY KEY, source int, target int, amount int);"
             "INSERT INTO accounts SELECT generate_series(0, %d), 0",
             ACCOUNTS - 1);
    enum status status = run_script(bank, sql, error);
    if (status == STATUS_OK) on_timer(bank);
    return status;
}

uint64_t chaos_bank_progress_ns(const struct chaos_bank *bank, unsigned node) {
    return bank->tellers[node - 1].progress_ns;
}

enum status chaos_bank_verify(struct chaos_bank *bank, struct chaos_report *out,
                              struct error *error) {
    struct chaos_report *report = &bank->report;
    stop_clients(bank);
    report->unknown = bank->outcomes.len - report->acknowledged - report->aborted;
    report->lost = report->acknowledged; /* until they are found */
    enum status status = run_script(
        bank, "BEGIN READ ONLY; SELECT * FROM ledger; SELECT * FROM accounts; COMMIT", error);
    for (size_t i = 0; i < ACCOUNTS; i++)
        report->wrong_balances += bank->differences[i] != 0;
    *out = *report;
    return status;
}
