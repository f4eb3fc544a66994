/* sitting_clients.c - SQL clients that read rows and append their transaction's number to others.
 * A row that is not there is an empty list. */
#include <stdlib.h>

#include "serializable_film.h"
#include "sitting.h"

#define TIMEOUT_NS (2 * NS_PER_S)

static int roll(struct sitting *sitting, int below) {
    return (int)prng_below(sitting->dice, (uint64_t)below);
}

static int number_of(const struct sitting *sitting, const struct examinee *client) {
    return (int)(client->txn - sitting->txns);
}

/* ---- what is asked -------------------------------------------------------------------------- */

static struct statement *plan(struct examinee *client, const char *sql, int first, int last) {
    struct statement *statement = &client->statements[client->count++];
    *statement = (struct statement){.first = first, .last = last};
    snprintf(statement->sql, sizeof(statement->sql), "%s", sql);
    return statement;
}

static void plan_read(struct sitting *sitting, struct examinee *client) {
    int rows = sitting->script->rows, first = roll(sitting, rows), last = first + roll(sitting, 4);
    char sql[96];
    if (last >= rows) last = rows - 1;
    if (first == last)
        snprintf(sql, sizeof(sql), "SELECT k, v FROM lists WHERE k = '%c'", letter_of(first));
    else
        snprintf(sql, sizeof(sql),
                 "SELECT k, v FROM lists WHERE k BETWEEN '%c' AND '%c' ORDER BY k%s",
                 letter_of(first), letter_of(last), roll(sitting, 2) == 0 ? " DESC" : "");
    plan(client, sql, first, last);
}

static void plan_append(struct sitting *sitting, struct examinee *client, int row) {
    char sql[160];
    if (sitting->script->inserts)
        snprintf(sql, sizeof(sql),
                 "INSERT INTO lists VALUES ('%c', ' %d') ON CONFLICT (k) "
                 "DO UPDATE SET v = lists.v || excluded.v RETURNING k, v",
                 letter_of(row), number_of(sitting, client));
    else
        snprintf(sql, sizeof(sql), "UPDATE lists SET v = v || ' %d' WHERE k = '%c' RETURNING k, v",
                 number_of(sitting, client), letter_of(row));
    plan(client, sql, row, row)->appends = true;
    client->txn->appended[row] = true;
}

static void plan_transaction(struct sitting *sitting, struct examinee *client) {
    int rows = sitting->script->rows, row = roll(sitting, rows);
    plan(client, "BEGIN", -1, -1);
    for (int reads = roll(sitting, 3); reads > 0; reads--)
        plan_read(sitting, client);
    plan_append(sitting, client, row);
    if (roll(sitting, 2) == 0)
        plan_append(sitting, client, (row + 1 + roll(sitting, rows - 1)) % rows);
    plan(client, "COMMIT", -1, -1);
}

static void ask(struct examinee *client) {
    sim_client_start(&client->client, client->machine, client->statements[client->at].sql,
                     TIMEOUT_NS);
}

bool clients_begin(struct sitting *sitting) {
    struct examinee *client = sitting->clients;
    if (clients_busy(sitting) == CLIENTS) return false;
    while (client->txn)
        client++;
    client->machine = chaos_machine(&sitting->chaos);
    if (!sim_cluster_ranges(&sitting->chaos.cluster, client->machine)) return true;
    client->txn = &sitting->txns[sitting->history.count++];
    client->txn->began = ++sitting->moment;
    client->began_ns = sim_now_ns(sitting->sim);
    client->at = client->count = 0;
    for (int row = 0; row < HISTORY_KEYS; row++)
        client->txn->seen[row] = -1;
    if (roll(sitting, 3) == 0)
        plan_read(sitting, client);
    else
        plan_transaction(sitting, client);
    ask(client);
    return true;
}

/* ---- what is answered ----------------------------------------------------------------------- */

/* Finds a line such as "c| 17 20" among the rows, and returns the length of its list. */
static int list_of(struct sitting *sitting, const char *rows, int row, int list[HISTORY_LIST]) {
    int length = 0, found = 0;
    for (const char *line = rows; *line; line = strchr(line, '\n') + 1) {
        char *at = strchr(line, '|');
        if (*line != letter_of(row) || !at) continue;
        found++;
        for (at++, length = 0; *at == ' ' && length < HISTORY_LIST; length++)
            list[length] = (int)strtol(at, &at, 10);
    }
    if (found > 1 || (found == 0 && !sitting->script->inserts))
        sitting_fail(sitting, PROMISE_SERIALIZABLE, sitting->chaos.cluster.client_machine, 0,
                     "an answer has list %c %s", letter_of(row), found ? "twice" : "not at all");
    return length;
}

static void put_list(int row, const int *list, int length, struct buf *out) {
    enum { SHOWN = 4 };
    buf_printf(out, "%c = [%s", letter_of(row), length > SHOWN ? "... " : "");
    for (int i = length > SHOWN ? length - SHOWN : 0; i < length; i++)
        buf_printf(out, "T%d%s", list[i], i + 1 < length ? " " : "");
    buf_append_byte(out, ']');
}

static void note_row(struct sitting *sitting, struct examinee *client, int row, bool appends) {
    struct history_txn *txn = client->txn;
    int list[HISTORY_LIST], length = list_of(sitting, buf_string(&client->client.rows), row, list);
    put_list(row, list, length, &client->untold);
    if (appends && length > 0 && list[length - 1] == number_of(sitting, client)) length--;
    if (txn->seen[row] >= 0 && txn->seen[row] != length)
        sitting_fail(sitting, PROMISE_SERIALIZABLE, client->machine, 0,
                     "T%d sees list %c change under it, from %d numbers to %d",
                     number_of(sitting, client), letter_of(row), txn->seen[row], length);
    txn->seen[row] = length;
    txn->last_seen[row] = length > 0 ? list[length - 1] : -1;
}

static void note_rows(struct sitting *sitting, struct examinee *client) {
    const struct statement *statement = &client->statements[client->at];
    if (statement->first < 0) return;
    buf_printf(&client->untold, "%s%s", client->untold.len > 0 ? ", then " : "",
               statement->appends ? "writes " : "reads ");
    for (int row = statement->first; row <= statement->last; row++) {
        if (row > statement->first) buf_append_string(&client->untold, ", ");
        note_row(sitting, client, row, statement->appends);
    }
}

static void tell(struct sitting *sitting, struct examinee *client, const char *kind,
                 const char *verb, const char *end) {
    char word[32];
    snprintf(word, sizeof(word), "T%d %s", number_of(sitting, client), verb);
    struct shot shot = {.kind = kind,
                        .word = word,
                        .machine = client->machine,
                        .other = sitting->chaos.cluster.client_machine,
                        .took_ns = sim_now_ns(sitting->sim) - client->began_ns};
    film_tell(sitting, shot, "T%d %s%s%s", number_of(sitting, client), buf_string(&client->untold),
              client->untold.len > 0 && *end ? ", then " : "", end);
    buf_clear(&client->untold);
}

static void finish(struct sitting *sitting, struct examinee *client, enum history_fate fate) {
    if (fate == FATE_COMMITTED && client->count == 1)
        tell(sitting, client, "committed", "reads", "");
    else if (fate == FATE_COMMITTED)
        tell(sitting, client, "committed", "commits", "is told that it has committed");
    else if (fate == FATE_ABORTED)
        tell(sitting, client, "aborted", "fails", "is rolled back");
    else
        tell(sitting, client, "unknown", "unsure", "never learns how it has ended");
    client->txn->fate = fate;
    client->txn->ended = ++sitting->moment;
    client->txn = NULL;
    sitting->ended++;
    if (fate == FATE_COMMITTED) return;
    sim_client_deinit(&client->client); /* which rolls back */
    sim_client_init(&client->client, &sitting->chaos.cluster);
}

static void advance(struct sitting *sitting, struct examinee *client) {
    enum sim_outcome outcome = sim_client_look(&client->client);
    bool is_last = client->at + 1 == client->count;
    if (outcome == SIM_RUNNING) return;
    if (outcome != SIM_OK) {
        finish(sitting, client, outcome == SIM_UNKNOWN && is_last ? FATE_UNKNOWN : FATE_ABORTED);
        return;
    }
    note_rows(sitting, client);
    if (is_last) {
        finish(sitting, client, FATE_COMMITTED);
        return;
    }
    if (++client->at + 1 == client->count) tell(sitting, client, "work", "works", "asks to commit");
    ask(client);
}

void clients_advance(struct sitting *sitting) {
    for (int i = 0; i < CLIENTS; i++)
        if (sitting->clients[i].txn) advance(sitting, &sitting->clients[i]);
}

bool clients_have_news(const struct sitting *sitting) {
    for (const struct examinee *each = sitting->clients; each < sitting->clients + CLIENTS; each++)
        if (each->txn && (each->client.ready || each->client.broken)) return true;
    return false;
}

size_t clients_busy(const struct sitting *sitting) {
    return sitting->history.count - sitting->ended;
}

/* ---- the verdict ---------------------------------------------------------------------------- */

void clients_judge(struct sitting *sitting, const char *rows) {
    struct history *history = &sitting->history;
    uint64_t lane = sitting->chaos.cluster.client_machine;
    struct buf text = BUF_INIT, cycle = BUF_INIT;
    for (int row = 0; row < sitting->script->rows; row++) {
        history->lengths[row] = list_of(sitting, rows, row, history->lists[row]);
        if (history->lengths[row] == 0) continue;
        buf_append_string(&text, text.len > 0 ? ", " : "");
        put_list(row, history->lists[row], history->lengths[row], &text);
    }
    film_tell(sitting, (struct shot){.kind = "check", .word = "reads all", .machine = lane},
              "in the end the table holds %s", text.len > 0 ? buf_string(&text) : "no numbers");
    buf_deinit(&text);
    if (!history_check(history)) return;
    history_tell(history, sitting->script->seed, &text, &cycle);
    fputs(buf_string(&cycle), sitting->cycle);
    fflush(sitting->cycle);
    const char *story = buf_string(&text);
    sitting_fail(sitting, PROMISE_SERIALIZABLE, lane, 0, "%.*s", (int)strcspn(story, "\n"), story);
}
