/* random_txns.c - see random_txns.h. */
#include "random_txns.h"

#include "event_log.h"
#include "history_verdict.h"
#include "mem.h"
#include "node_borders.h"
#include "prng.h"
#include "range_kv.h"

struct world {
    struct node node;
    struct history history;
    struct history_txn txns[RANDOM_CLIENTS_MAX * RANDOM_TXNS_MAX];
    size_t next;
    uint64_t clock;
    int clients_left;
    int outcomes[3];
    struct prng prng; /* of the nemesis */
    const struct random_txns *plan;
    int borders_moved;
};

struct client {
    struct world *world;
    struct prng prng;
};

static struct history_txn plain(uint64_t began, uint64_t ended) {
    struct history_txn txn = {.fate = FATE_COMMITTED, .began = began, .ended = ended};
    for (int k = 0; k < HISTORY_KEYS; k++)
        txn.seen[k] = txn.last_seen[k] = -1;
    return txn;
}

/* ---- random transactions -------------------------------------------------------------------- */

static void pause_a_little(struct client *client) {
    for (uint64_t i = prng_below(&client->prng, 3); i > 0; i--)
        assert_status(STATUS_OK, co_yield());
}

/* "3,17,4," -> length and last number. */
static void note_list(struct history_txn *record, int key, struct slice list) {
    if (record->seen[key] >= 0 || record->appended[key]) return;
    int length = 0, last = -1, number = 0;
    for (size_t i = 0; i < list.len; i++) {
        if (list.data[i] == ',') {
            length++;
            last = number;
            number = 0;
        } else {
            number = number * 10 + (list.data[i] - '0');
        }
    }
    record->seen[key] = length;
    record->last_seen[key] = last;
}

static void name_key(int key, char out[4]) { snprintf(out, 4, "k%c", 'a' + key); }

static enum status read_list(struct client *client, struct txn *txn, struct history_txn *record,
                             int key, struct buf *list) {
    char name[4];
    name_key(key, name);
    unsigned flags = prng_below(&client->prng, 3) == 0 ? TXN_FOR_UPDATE : 0;
    enum status status = txn_get(txn, slice_of_string(name), flags, list, NULL);
    if (status == STATUS_NOT_FOUND) {
        buf_clear(list);
        status = STATUS_OK;
    }
    if (status == STATUS_OK) note_list(record, key, buf_slice(list));
    return status;
}

static enum status append(struct client *client, struct txn *txn, struct history_txn *record,
                          int key, size_t number) {
    if (record->appended[key]) return STATUS_OK;
    struct buf list = BUF_INIT;
    enum status status = read_list(client, txn, record, key, &list);
    if (status == STATUS_OK) {
        char name[4];
        name_key(key, name);
        buf_printf(&list, "%zu,", number);
        bool first = record->seen[key] == 0 && prng_below(&client->prng, 2) == 0;
        struct slice text = slice_of_string(name);
        status = first ? txn_put_absent(txn, text, buf_slice(&list), 0, NULL)
                       : txn_put(txn, text, buf_slice(&list), NULL);
        record->appended[key] = status == STATUS_OK;
    }
    buf_deinit(&list);
    return status;
}

/* Every list of a range, those that are not there included: phantoms would show. */
static enum status scan_between(struct client *client, struct txn *txn, struct history_txn *record,
                                int from, int to) {
    char start[4], end[4];
    name_key(from, start);
    name_key(to, end);
    struct txn_scan options = {.start = slice_of_string(start),
                               .end = slice_of_string(end),
                               .reverse = prng_below(&client->prng, 2) == 0,
                               .flags = prng_below(&client->prng, 4) == 0 ? TXN_FOR_UPDATE : 0,
                               .page_rows = 1 + (uint32_t)prng_below(&client->prng, 4)};
    struct txn_cursor *cursor = txn_scan_open(txn, &options);
    enum status status;
    size_t count;
    bool met[HISTORY_KEYS] = {false};
    do {
        const struct txn_row *rows;
        status = txn_scan_next(cursor, &rows, &count, NULL);
        for (size_t i = 0; i < count; i++) {
            int key = rows[i].key.data[1] - 'a';
            met[key] = true;
            note_list(record, key, rows[i].value);
        }
    } while (status == STATUS_OK && count > 0);
    for (int key = from; key < to && status == STATUS_OK; key++) {
        if (!met[key]) note_list(record, key, SLICE_EMPTY);
    }
    txn_scan_close(cursor);
    return status;
}

static enum status scan_lists(struct client *client, struct txn *txn, struct history_txn *record) {
    int from = (int)prng_below(&client->prng, HISTORY_KEYS);
    int to = from + (int)prng_below(&client->prng, 5);
    return scan_between(client, txn, record, from, to < HISTORY_KEYS ? to : HISTORY_KEYS - 1);
}

/* If two such transactions overlap and both commit, each has inserted a phantom for the other. */
static enum status scan_then_insert(struct client *client, struct txn *txn,
                                    struct history_txn *record, size_t number) {
    TRY(scan_between(client, txn, record, 0, HISTORY_KEYS));
    return append(client, txn, record, (int)(number % HISTORY_KEYS), number);
}

static enum status run_operations(struct client *client, struct txn *txn,
                                  struct history_txn *record, size_t number) {
    struct buf list = BUF_INIT;
    enum status status = STATUS_OK;
    size_t operations = 1 + prng_below(&client->prng, 5);
    for (size_t i = 0; i < operations && status == STATUS_OK; i++) {
        int key = (int)prng_below(&client->prng, HISTORY_KEYS);
        pause_a_little(client);
        switch (prng_below(&client->prng, 4)) {
        case 0:
            status = read_list(client, txn, record, key, &list);
            break;
        case 1:
            status = client->world->plan->scans ? scan_lists(client, txn, record)
                                                : read_list(client, txn, record, key, &list);
            break;
        default:
            status = append(client, txn, record, key, number);
        }
    }
    buf_deinit(&list);
    pause_a_little(client);
    return status;
}

static void run_one(struct client *client) {
    struct world *world = client->world;
    size_t number = world->next++;
    struct history_txn *record = &world->txns[number];
    *record = plain(++world->clock, 0);
    struct txn *txn = node_begin(&world->node);
    enum status status = world->plan->scans_then_inserts
                             ? scan_then_insert(client, txn, record, number)
                             : run_operations(client, txn, record, number);
    if (status == STATUS_OK && prng_below(&client->prng, 10) > 0)
        status = txn_commit(txn, NULL);
    else if (status == STATUS_OK)
        status = STATUS_CANCELLED; /* changed its mind */
    record->fate = status == STATUS_OK                ? FATE_COMMITTED
                   : status == STATUS_UNKNOWN_OUTCOME ? FATE_UNKNOWN
                                                      : FATE_ABORTED;
    record->ended = ++world->clock;
    world->outcomes[record->fate]++;
    txn_free(txn);
}

static void run_client(void *arg) {
    struct client *client = arg;
    for (int i = 0; i < client->world->plan->txns_each; i++)
        run_one(client);
    client->world->clients_left--;
}

/* All old versions, up to the last commit: transactions under way lose the ground they stand on. */
static void collect_old_versions(struct node *node, struct node_range *range) {
    range->mvcc.threshold.allowed = store_applied_timestamp(range->mvcc.store);
    struct request request = node_request(node);
    struct buf reply = BUF_INIT;
    (void)!kv_await(
        node->kv,
        &(struct kv_call){
            .command = MVCC_COLLECT, .key = range->start, .idempotent = true, .request = request},
        &reply, NULL);
    buf_deinit(&reply);
}

/* Splits a range, or merges two, at some key. */
static void move_border(struct world *world) {
    static char keys[HISTORY_KEYS][4];
    char *key = keys[prng_below(&world->prng, HISTORY_KEYS)];
    struct node *node = &world->node;
    bool commit_proposed = prng_below(&world->prng, 2) == 0;
    name_key((int)(key - keys[0]) / 4, key);
    bool begins_here =
        slice_equal(node_range_of(node, slice_of_string(key))->start, slice_of_string(key));
    world->borders_moved += begins_here ? node_join_ranges(node, key, commit_proposed)
                                        : node_cut_range(node, key, commit_proposed);
}

static struct node_range *some_range(struct world *world) {
    struct node *node = &world->node;
    for (;;) {
        struct node_range *range = &node->ranges[prng_below(&world->prng, node->range_count)];
        if (!range->retired) return range;
    }
}

/* Deposes the leader now and then, with proposals under way that are or are not committed later. */
static void run_nemesis(void *arg) {
    struct world *world = arg;
    struct node *node = &world->node;
    while (world->clients_left > 0 && node->range_count + 2 <= NODE_RANGES_EVER) {
        /* A leader that is always deposed before a ticket can reach it commits nothing. */
        uint64_t delay_ns = node->options.ticket_delay_max_ns;
        if (world->plan->faults && delay_ns > 0)
            assert_status(STATUS_OK, co_sleep(node->env, prng_below(&world->prng, 4 * delay_ns)));
        struct node_range *range = some_range(world);
        for (uint64_t i = prng_below(&world->prng, 60); i > 0; i--)
            assert_status(STATUS_OK, co_yield());
        node_check(node);
        solo_replicator_hold(range->solo, true);
        for (uint64_t i = prng_below(&world->prng, 4); i > 0; i--)
            assert_status(STATUS_OK, co_yield());
        if (world->plan->faults) {
            event_log_local(range->id, "loses its leader");
            solo_replicator_depose(range->solo, prng_below(&world->prng, 2) == 0);
            assert_status(STATUS_OK, co_yield());
            solo_replicator_lead(range->solo);
        }
        if (world->plan->cuts) move_border(world);
        solo_replicator_hold(range->solo, false);
        if (world->plan->collects && !range->retired) collect_old_versions(node, range);
    }
}

static void read_final_lists(void *arg) {
    struct world *world = arg;
    struct txn *txn = node_begin(&world->node);
    struct buf list = BUF_INIT;
    for (int key = 0; key < HISTORY_KEYS; key++) {
        char name[4];
        name_key(key, name);
        enum status status = txn_get(txn, slice_of_string(name), 0, &list, NULL);
        if (status == STATUS_NOT_FOUND) continue;
        if (status != STATUS_OK)
            fail_msg("all clients are done, and a reader of list %c gets %s: does a transaction "
                     "still hold its latches? (seed %d)",
                     'a' + key, status_name(status), (int)world->plan->node.seed);
        buf_append_byte(&list, '\0');
        for (char *at = (char *)list.data; *at != '\0'; at++)
            world->history.lists[key][world->history.lengths[key]++] = (int)strtol(at, &at, 10);
    }
    buf_deinit(&list);
    txn_free(txn);
}

struct random_outcomes random_txns_run(const struct random_txns *plan) {
    struct world *world = MEM_NEW(struct world);
    uint64_t seed = plan->node.seed;
    node_start(&world->node, &plan->node);
    if (plan->cuts) range_kv_persist(world->node.kv);
    world->plan = plan;
    world->clients_left = plan->clients;
    prng_seed(&world->prng, seed);
    struct client clients[RANDOM_CLIENTS_MAX];
    for (int i = 0; i < plan->clients; i++) {
        clients[i].world = world;
        prng_seed(&clients[i].prng, seed * 1000 + (uint64_t)i);
        node_spawn(&world->node, run_client, &clients[i]);
    }
    node_spawn(&world->node, run_nemesis, world);
    node_run(&world->node);
    node_spawn(&world->node, read_final_lists, world);
    node_run(&world->node);
    world->history.txns = world->txns;
    world->history.count = world->next;
    assert_serializable(&world->history, seed, plan->step);
    struct random_outcomes outcomes = {world->outcomes[FATE_COMMITTED],
                                       world->outcomes[FATE_ABORTED], world->outcomes[FATE_UNKNOWN],
                                       world->borders_moved};
    node_stop(&world->node);
    mem_free(world);
    return outcomes;
}
