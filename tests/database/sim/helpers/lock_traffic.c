/* lock_traffic.c - see the header. A client draws a whole transaction, and sends it step by
 * step. */
#include "lock_traffic.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness.h"
#include "mem.h"
#include "prng.h"

enum { CLIENTS = 6, GATEWAYS = 3, ACTIONS_MAX = 3, STEPS_MAX = 16 };
#define TIMEOUT_NS (90 * NS_PER_S)
#define ROUND_NS (300 * NS_PER_MS)
#define ALL_ROWS ((UINT32_C(1) << LOCK_TRAFFIC_ROWS) - 1)

enum step_type {
    PLAIN,        /* it holds `rows` afterwards */
    LOCKING_READ, /* it holds the rows that it returns, and has skipped the other `rows` */
    SAVEPOINT,
    ROLLBACK_TO,
    SEARCH, /* for a round's batch; the next step inserts one */
    COMMIT,
    ROLLBACK
};

struct step {
    enum step_type type;
    enum lock_mode mode;
    uint32_t rows, scanned; /* `scanned`: it may lock these too */
    uint64_t round;
    char sql[200];
};

struct client {
    struct sim_client connection;
    uint64_t node, next_send_ns;
    bool is_waiting;
    struct step steps[STEPS_MAX];
    size_t step_count, next_step; /* equal: it is idle */
    size_t txn, record;           /* indexes into the history; `record` is of the present step */
    size_t savepoint;             /* the history's lock_count at the SAVEPOINT */
};

struct lock_traffic {
    struct sim *sim;
    struct lock_traffic_options options;
    struct sim_client admin;
    struct client clients[CLIENTS];
    struct lock_history history;
    struct lock_traffic_counts counts;
    bool is_traced;
};

static int pick(const struct lock_traffic *traffic, size_t count) {
    return (int)prng_below(sim_prng(traffic->sim), count);
}

struct lock_traffic *lock_traffic_new(struct sim_cluster *cluster,
                                      struct lock_traffic_options options) {
    static const char *const schema[] = {
        "CREATE TABLE item (id int PRIMARY KEY, code int UNIQUE, n int DEFAULT 0)",
        "CREATE TABLE booking (item int, seat int, id serial, PRIMARY KEY (item, id))",
        "CREATE TABLE child (id serial PRIMARY KEY, item int REFERENCES item,"
        " code int REFERENCES item (code))",
        "CREATE TABLE batch (id serial PRIMARY KEY, round int)",
        "CREATE TABLE note (item int);"
        "CREATE INDEX ON batch (round);"
        "INSERT INTO item SELECT i, i FROM generate_series(0, 23) i;"
        "CREATE FUNCTION share() RETURNS trigger LANGUAGE plpgsql AS"
        " 'BEGIN PERFORM FROM item WHERE id = NEW.item FOR SHARE; RETURN NULL; END';"
        "CREATE TRIGGER share BEFORE INSERT ON note FOR EACH ROW EXECUTE FUNCTION share()"};
    struct lock_traffic *traffic = MEM_NEW(struct lock_traffic);
    traffic->sim = cluster->sim;
    traffic->options = options;
    traffic->is_traced = getenv("CAIRN_SIM_LOG") != NULL;
    sim_client_init(&traffic->admin, cluster);
    for (size_t i = 0; i < CLIENTS; i++)
        sim_client_init(&traffic->clients[i].connection, cluster);
    for (size_t i = 0; i < ARRAY_LEN(schema); i++)
        sim_client_surely(&traffic->admin, schema[i]);
    return traffic;
}

void lock_traffic_free(struct lock_traffic *traffic) {
    sim_client_deinit(&traffic->admin);
    for (size_t i = 0; i < CLIENTS; i++)
        sim_client_deinit(&traffic->clients[i].connection);
    lock_history_deinit(&traffic->history);
    mem_free(traffic);
}

/* ---- drawing a transaction ------------------------------------------------------------------- */

__attribute__((format(printf, 3, 4))) static void add(struct client *client, struct step step,
                                                      const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(step.sql, sizeof(step.sql), format, arguments);
    va_end(arguments);
    assert_true(client->step_count < STEPS_MAX);
    client->steps[client->step_count++] = step;
}

static uint32_t rows_between(int first, int last) {
    return (UINT32_C(2) << last) - (UINT32_C(1) << first);
}

static struct step holds(enum lock_mode mode, int id) {
    return (struct step){.type = PLAIN, .mode = mode, .rows = rows_between(id, id)};
}

static void add_locking_read(struct lock_traffic *traffic, struct client *client, int first,
                             int last) {
    static const char *const modes[] = {"KEY SHARE", "SHARE", "NO KEY UPDATE", "UPDATE"};
    int mode = pick(traffic, ARRAY_LEN(modes));
    struct step step = {.type = LOCKING_READ,
                        .mode = (enum lock_mode)(LOCK_KEY_SHARE + mode),
                        .rows = rows_between(first, last)};
    add(client, step, "SELECT id FROM item WHERE id BETWEEN %d AND %d ORDER BY id FOR %s%s", first,
        last, modes[mode], pick(traffic, 2) == 0 ? " SKIP LOCKED" : "");
}

static void add_implicit_lock(struct lock_traffic *traffic, struct client *client, int id) {
    struct step update = holds(LOCK_NO_KEY_UPDATE, id);
    switch (pick(traffic, 6)) {
    case 0:
        add(client, update, "UPDATE item SET n = n + %d WHERE id = %d", pick(traffic, 2), id);
        break;
    case 1:
        update.scanned = ALL_ROWS;
        add(client, update, "UPDATE item SET n = n + 1 WHERE id + 0 = %d", id);
        break;
    case 2:
        add(client, update,
            "INSERT INTO item VALUES (%d, %d) ON CONFLICT (id) DO UPDATE SET n = 0 WHERE false", id,
            id);
        break;
    case 3:
        add(client, holds(LOCK_KEY_SHARE, id), "INSERT INTO child (%s) VALUES (%d)",
            pick(traffic, 2) == 0 ? "item" : "code", id);
        break;
    case 4:
        add(client, holds(LOCK_SHARE, id), "INSERT INTO note VALUES (%d)", id);
        break;
    default: /* the UPDATE scans the row that its subquery locks, and changes another */
        update = holds(LOCK_UPDATE, id);
        update.scanned = ALL_ROWS;
        add(client, update,
            "UPDATE item SET n = (SELECT n FROM item WHERE id = %d FOR UPDATE) WHERE id + 0 = %d",
            id, traffic->options.is_orderly ? id : pick(traffic, LOCK_TRAFFIC_ROWS));
    }
}

static void add_booking(struct client *client, int id) {
    add(client, holds(LOCK_UPDATE, id), "SELECT FROM item WHERE id = %d FOR UPDATE", id);
    add(client, (struct step){.type = PLAIN},
        "INSERT INTO booking SELECT %d, count(*) FROM booking WHERE item = %d", id, id);
}

static void add_search(struct lock_traffic *traffic, struct client *client) {
    static const char *const forms[] = {"", "LIMIT 1", "ORDER BY id LIMIT 1", "ORDER BY -id"};
    uint64_t round = sim_now_ns(traffic->sim) / ROUND_NS;
    add(client, (struct step){.type = SEARCH, .round = round},
        "SELECT id FROM batch WHERE round%s = %" PRIu64 " %s FOR UPDATE SKIP LOCKED",
        pick(traffic, 2) == 0 ? " + 0" : "", round, forms[pick(traffic, ARRAY_LEN(forms))]);
    add(client, (struct step){.type = PLAIN}, "INSERT INTO batch (round) VALUES (%" PRIu64 ")",
        round);
}

/* The rows of an orderly client's action lie in a third of the table each, in ascending order. */
static void add_action(struct lock_traffic *traffic, struct client *client, int number,
                       bool may_book) {
    bool is_orderly = traffic->options.is_orderly;
    int span = is_orderly ? LOCK_TRAFFIC_ROWS / ACTIONS_MAX : LOCK_TRAFFIC_ROWS;
    int first = is_orderly ? number * span : 0, id = first + pick(traffic, (size_t)span);
    int kind = pick(traffic, 8);
    bool is_undone = pick(traffic, 8) == 0;
    if (is_undone) add(client, (struct step){.type = SAVEPOINT}, "SAVEPOINT s");
    if (kind == 0)
        add_locking_read(traffic, client, id, id + pick(traffic, (size_t)(first + span - id)));
    else if (kind <= 2)
        add_locking_read(traffic, client, id, id);
    else if (kind <= 4 && may_book)
        add_booking(client, first + (id - first) / 4 * 4);
    else
        add_implicit_lock(traffic, client, id);
    if (is_undone) add(client, (struct step){.type = ROLLBACK_TO}, "ROLLBACK TO s");
}

static void draw_transaction(struct lock_traffic *traffic, struct client *client) {
    enum { READ_COMMITTED, REPEATABLE_READ, SERIALIZABLE };
    static const char *const levels[] = {"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"};
    bool is_orderly = traffic->options.is_orderly;
    int level = is_orderly || pick(traffic, 3) == 0 ? READ_COMMITTED : pick(traffic, 3);
    int timeout_ms = !is_orderly && pick(traffic, 8) == 0 ? 1 + pick(traffic, 20) : 0;
    client->step_count = client->next_step = 0;
    add(client, (struct step){.type = PLAIN},
        "BEGIN ISOLATION LEVEL %s; SET LOCAL lock_timeout = %d", levels[level], timeout_ms);
    bool searches = level == SERIALIZABLE && pick(traffic, 3) > 0;
    if (searches) add_search(traffic, client);
    for (int i = searches ? ACTIONS_MAX - 1 : pick(traffic, ACTIONS_MAX); i < ACTIONS_MAX; i++)
        /* that level permits overbooking */
        add_action(traffic, client, i, level != REPEATABLE_READ);
    if (pick(traffic, 8) == 0)
        add(client, (struct step){.type = ROLLBACK}, "ROLLBACK");
    else
        add(client, (struct step){.type = COMMIT}, "COMMIT");
}

/* It locks a row that the others never need, so that they go on. */
static void draw_long_transaction(struct lock_traffic *traffic, struct client *client) {
    client->step_count = client->next_step = 0;
    add(client, (struct step){.type = PLAIN}, "BEGIN ISOLATION LEVEL READ COMMITTED");
    add(client, (struct step){.type = PLAIN},
        "SELECT FROM booking WHERE item = %d FOR UPDATE; INSERT INTO batch (round) VALUES (-1)",
        pick(traffic, LOCK_TRAFFIC_ROWS / 4) * 4);
    add(client, (struct step){.type = COMMIT}, "COMMIT");
}

/* ---- sending and recording ------------------------------------------------------------------- */

static bool is_long(const struct lock_traffic *traffic, const struct client *client) {
    return traffic->options.long_ns > 0 && client == &traffic->clients[0];
}

static void begin(struct lock_traffic *traffic, struct client *client) {
    struct lock_history *history = &traffic->history;
    do
        client->node = 1 + (uint64_t)pick(traffic, GATEWAYS);
    while (client->node == traffic->options.without_node);
    MEM_GROW(history->txns, history->txn_count, history->txn_capacity);
    client->txn = history->txn_count++;
    history->txns[client->txn] = (struct history_txn){.end_answered_ns = UINT64_MAX};
    (is_long(traffic, client) ? draw_long_transaction : draw_transaction)(traffic, client);
}

static void send_step(struct lock_traffic *traffic, struct client *client) {
    struct lock_history *history = &traffic->history;
    const struct step *step = &client->steps[client->next_step];
    uint64_t now_ns = sim_now_ns(traffic->sim);
    if (step->type == COMMIT) history->txns[client->txn].commit_sent_ns = now_ns;
    if (step->type == SAVEPOINT) client->savepoint = history->lock_count;
    if (step->type == SEARCH) {
        MEM_GROW(history->searches, history->search_count, history->search_capacity);
        client->record = history->search_count++;
        history->searches[client->record] =
            (struct history_search){.txn = client->txn, .round = step->round, .sent_ns = now_ns};
    } else if (step->rows != 0) {
        MEM_GROW(history->locks, history->lock_count, history->lock_capacity);
        client->record = history->lock_count++;
        history->locks[client->record] =
            (struct history_lock){.txn = client->txn,
                                  .mode = step->mode,
                                  .possible = step->rows | step->scanned,
                                  .sent_ns = now_ns};
    }
    if (traffic->is_traced)
        fprintf(stderr, "%.4f txn %zu node %" PRIu64 ": %s\n", (double)now_ns / NS_PER_S,
                client->txn, client->node, step->sql);
    sim_client_start(&client->connection, client->node, step->sql, TIMEOUT_NS);
    client->is_waiting = true;
}

static uint32_t returned_rows(struct client *client) {
    uint32_t rows = 0;
    buf_append_byte(&client->connection.rows, 0);
    for (char *line = (char *)client->connection.rows.data; *line != '\0'; line++)
        rows |= UINT32_C(1) << strtoul(line, &line, 10);
    return rows;
}

static void record_success(struct lock_traffic *traffic, struct client *client,
                           const struct step *step) {
    struct lock_history *history = &traffic->history;
    uint64_t now_ns = sim_now_ns(traffic->sim);
    if (step->type == SEARCH) {
        history->searches[client->record].replied_ns = now_ns;
        history->searches[client->record].found_none = client->connection.rows.len == 0;
        if (client->connection.rows.len > 0) client->next_step++;
    } else if (step->rows != 0) {
        struct history_lock *lock = &history->locks[client->record];
        lock->replied_ns = now_ns;
        lock->held = step->type == LOCKING_READ ? returned_rows(client) : step->rows;
        lock->skipped = step->rows & ~lock->held;
        traffic->counts.skipped_rows += (size_t)__builtin_popcount(lock->skipped);
    } else if (step->type == ROLLBACK_TO) {
        for (size_t i = client->savepoint; i < history->lock_count; i++)
            if (history->locks[i].txn == client->txn) history->locks[i].held = 0;
    } else if (step->type == COMMIT) {
        history->txns[client->txn].is_committed = true;
        traffic->counts.commits++;
    }
}

/* Often no time at all, so that a statement follows another client's answer closely. */
static uint64_t draw_pause_ns(struct lock_traffic *traffic, const struct client *client) {
    bool commits_next = client->next_step + 1 == client->step_count;
    if (is_long(traffic, client)) return commits_next ? traffic->options.long_ns : NS_PER_S;
    return pick(traffic, 3) == 0 ? 0 : (uint64_t)pick(traffic, 40) * NS_PER_MS;
}

static void take_outcome(struct lock_traffic *traffic, struct client *client,
                         enum sim_outcome outcome) {
    const struct step *step = &client->steps[client->next_step++];
    const char *sqlstate = client->connection.sqlstate;
    uint64_t now_ns = sim_now_ns(traffic->sim);
    bool is_end = step->type == COMMIT || step->type == ROLLBACK;
    if (traffic->is_traced)
        fprintf(stderr, "%.4f txn %zu: %s %s\n", (double)now_ns / NS_PER_S, client->txn,
                outcome == SIM_OK ? "ok" : "failed", sqlstate);
    client->is_waiting = false;
    if (is_end && (outcome == SIM_OK || outcome == SIM_FAILED))
        traffic->history.txns[client->txn].end_answered_ns = now_ns;
    if (outcome == SIM_OK) {
        record_success(traffic, client, step);
    } else {
        traffic->counts.failures += strcmp(sqlstate, "40P01") != 0;
        client->step_count = client->next_step = 0;
        if (!is_end) add(client, (struct step){.type = ROLLBACK}, "ROLLBACK");
    }
    client->next_send_ns = now_ns + draw_pause_ns(traffic, client);
}

/* Returns whether the client is in a transaction. */
static bool advance(struct lock_traffic *traffic, struct client *client, bool may_begin) {
    if (client->is_waiting) {
        enum sim_outcome outcome = sim_client_look(&client->connection);
        if (outcome == SIM_RUNNING) return true;
        take_outcome(traffic, client, outcome);
    }
    bool is_idle = client->next_step == client->step_count;
    if (sim_now_ns(traffic->sim) < client->next_send_ns || (is_idle && !may_begin)) return !is_idle;
    if (is_idle) begin(traffic, client);
    send_step(traffic, client);
    return true;
}

static bool has_answer(void *arg) {
    const struct lock_traffic *traffic = arg;
    for (size_t i = 0; i < CLIENTS; i++)
        if (traffic->clients[i].is_waiting && traffic->clients[i].connection.ready) return true;
    return false;
}

static bool tick(struct lock_traffic *traffic, bool may_begin) {
    bool is_busy = false;
    for (size_t i = 0; i < CLIENTS; i++)
        is_busy |= advance(traffic, &traffic->clients[i], may_begin);
    (void)!sim_run_until(traffic->sim, has_answer, traffic, 2 * NS_PER_MS);
    return is_busy;
}

void lock_traffic_run(struct lock_traffic *traffic, uint64_t duration_ns) {
    for (uint64_t end_ns = sim_now_ns(traffic->sim) + duration_ns;
         sim_now_ns(traffic->sim) < end_ns;)
        tick(traffic, true);
}

void lock_traffic_finish(struct lock_traffic *traffic) {
    while (tick(traffic, false))
        continue;
}

/* ---- the results ----------------------------------------------------------------------------- */

const struct lock_history *lock_traffic_history(const struct lock_traffic *traffic) {
    return &traffic->history;
}

struct lock_traffic_counts lock_traffic_counts(const struct lock_traffic *traffic) {
    return traffic->counts;
}

size_t lock_traffic_count_overbookings(struct lock_traffic *traffic) {
    sim_client_surely(&traffic->admin,
                      "SELECT count(*) - (SELECT count(*) FROM (SELECT DISTINCT item, seat FROM "
                      "booking) s) FROM booking");
    buf_append_byte(&traffic->admin.rows, 0);
    return strtoul((const char *)traffic->admin.rows.data, NULL, 10);
}
