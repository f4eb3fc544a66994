/* test_mvcc_histories.c - transfers write two accounts at one timestamp, while slow reports read
 * one account after the other. A report that sees half of a transfer has a wrong total. An account
 * is the list of the transfers that touched it, so that the two can be named. With
 * CAIRN_FILM=folder the story is left there as STEP.json. */
#include "graded_seed.h"
#include "harness.h"
#include "history_verdict.h"
#include "mvcc_fixture.h"
#include "mvcc_shelf.h"
#include "prng.h"
#include "rpc.h"

enum { ACCOUNTS = 4, REPORTS = 3, TXNS = 40, SEEDS = 10 };

struct report {
    bool open, scans;
    int txn, next; /* account */
    hlc_timestamp moment;
};

struct bank {
    struct fixture *node; /* NULL: no commands and no collector, only the shelf */
    struct shelf shelf;
    struct prng prng;
    hlc_timestamp newest;
    struct buf accounts[ACCOUNTS];
    struct report reports[REPORTS];
    struct history history;
    struct history_txn txns[TXNS];
    uint64_t now;
};

static const char *const keys[ACCOUNTS + 1] = {"a", "b", "c", "d", "e"};

static void transfer(struct bank *bank) {
    int txn = history_begin(&bank->history, &bank->now);
    int from = (int)prng_below(&bank->prng, ACCOUNTS);
    int both[] = {from, (from + 1 + (int)prng_below(&bank->prng, ACCOUNTS - 1)) % ACCOUNTS};
    bank->newest = bank->node ? write_key(bank->node, "ticket", "") : bank->newest + 1;
    for (size_t i = 0; i < 2; i++) {
        struct buf *account = &bank->accounts[both[i]];
        char text[TXNS + 1] = "";
        history_append(&bank->history, txn, both[i], account);
        memcpy(text, account->data, account->len);
        shelf_write(&bank->shelf, keys[both[i]], bank->newest, text);
    }
    history_end(&bank->history, txn, FATE_COMMITTED, &bank->now);
}

static void read_key(struct bank *bank, const struct report *report) {
    struct mvcc_points points;
    struct mvcc_version version;
    struct error error;
    struct slice key = slice_of_string(keys[report->next]);
    mvcc_points_init(&points, &bank->shelf.reader);
    assert_ok(mvcc_points_read(&points, key, report->moment, &version, &error), &error);
    history_read(&bank->history, report->txn, report->next,
                 version.found ? version.value : SLICE_EMPTY);
    mvcc_points_deinit(&points);
}

/* A page of two accounts. */
static void scan_keys(struct bank *bank, struct report *report) {
    struct mvcc_scan_options options = {.start = slice_of_string(keys[report->next]),
                                        .end = slice_of_string(keys[report->next + 2]),
                                        .timestamp = report->moment};
    struct mvcc_scan *scan = mvcc_scan_new(&bank->shelf.reader, &options);
    history_read(&bank->history, report->txn, report->next++, SLICE_EMPTY);
    history_read(&bank->history, report->txn, report->next, SLICE_EMPTY);
    for (int rows = 0; rows < ACCOUNTS && mvcc_scan_next(scan); rows++)
        for (int account = 0; account < ACCOUNTS; account++)
            if (slice_equal(mvcc_scan_key(scan), slice_of_string(keys[account])))
                history_read(&bank->history, report->txn, account, mvcc_scan_value(scan));
    mvcc_scan_free(scan);
}

/* False: it is refused, as it may be once the collector has passed its moment. */
static bool ask_for_key(struct bank *bank, const struct report *report) {
    Cairn__KvGet get = CAIRN__KV_GET__INIT;
    ProtobufCBinaryData key = rpc_bytes(slice_of_string(keys[report->next]));
    get.read_timestamp = report->moment;
    get.keys = &key;
    get.n_keys = 1;
    if (call(bank->node, MVCC_GET, &get.base) != STATUS_OK) return false;
    const Cairn__KvGetReply *reply = answer(bank->node, &cairn__kv_get_reply__descriptor);
    history_read(&bank->history, report->txn, report->next, rpc_slice(reply->values[0]->value));
    return true;
}

static void go_on(struct bank *bank, struct report *report) {
    bool answered = true;
    if (!report->open)
        *report = (struct report){.open = true,
                                  .scans = prng_below(&bank->prng, 2) == 0,
                                  .txn = history_begin(&bank->history, &bank->now),
                                  .moment = bank->newest};
    if (bank->node)
        answered = ask_for_key(bank, report);
    else if (report->scans)
        scan_keys(bank, report);
    else
        read_key(bank, report);
    report->open = answered && ++report->next < ACCOUNTS;
    if (!report->open)
        history_end(&bank->history, report->txn, answered ? FATE_COMMITTED : FATE_ABORTED,
                    &bank->now);
}

static void play(struct bank *bank, uint64_t seed, const char *step) {
    prng_seed(&bank->prng, seed);
    bank->history.txns = bank->txns;
    history_begin(&bank->history, &bank->now); /* no transfer is number 0: values are C strings */
    transfer(bank);
    while (bank->history.count < TXNS) {
        uint64_t dice = prng_below(&bank->prng, 20);
        if (dice < 5)
            transfer(bank);
        else if (dice == 5 && bank->node)
            collect_up_to(bank->node, bank->newest);
        else
            go_on(bank, &bank->reports[dice % REPORTS]);
    }
    for (int account = 0; account < ACCOUNTS; account++) {
        history_final_list(&bank->history, account, buf_slice(&bank->accounts[account]));
        buf_deinit(&bank->accounts[account]);
    }
    assert_serializable(&bank->history, seed, step);
}

RANDOM_TEST("versions", 2, a_slow_report_sees_each_transfer_whole_or_not_at_all) {
    for (uint64_t seed = graded_seed(1); seed <= graded_seed(SEEDS); seed++) {
        struct bank bank = {0};
        shelf_start(&bank.shelf);
        play(&bank, seed, "versions");
        shelf_stop(&bank.shelf);
    }
}

RANDOM_TEST("garbage", 0, a_slow_report_that_the_collector_overtakes_is_right_or_refused) {
    for (uint64_t seed = graded_seed(1); seed <= graded_seed(SEEDS); seed++) {
        struct fixture node;
        start(&node);
        play(&(struct bank){.node = &node, .shelf.engine = node.node.engine}, seed, "garbage");
        finish(&node);
    }
}
