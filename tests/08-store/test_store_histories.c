/* test_store_histories.c - clients append to lists: each reads one, and writes it back with its own
 * number by a cas. Whatever chance does, no update may be lost; if one is, the two clients are
 * named. With CAIRN_FILM=folder the story is left there as STEP.json. */
#include "graded_seed.h"
#include "harness.h"
#include "history_verdict.h"
#include "plain_commands.h"
#include "plain_kv.pb-c.h"
#include "prng.h"
#include "rpc.h"
#include "store_fixture.h"

enum { CLIENTS = 4, LISTS = 2, TXNS = 24, SEEDS = 10, MOVES_MAX = 5000 };

enum client_state { CLIENT_IDLE, CLIENT_READS, CLIENT_HAS_READ, CLIENT_WRITES };

struct client {
    struct shop *shop;
    enum client_state state;
    int txn, list;
    struct buf value; /* of its list */
};

struct shop {
    struct box box;
    struct client clients[CLIENTS];
    struct history history;
    struct history_txn txns[TXNS];
    uint64_t now;
    int ended;
};

static void on_result(void *arg, const struct store_result *result) {
    struct client *client = arg;
    struct shop *shop = client->shop;
    struct arena arena;
    arena_init(&arena, 0);
    if (result->status != STATUS_OK)
        fail_msg("a %s is answered %s", client->state == CLIENT_READS ? "get" : "cas",
                 status_name(result->status));
    const Cairn__PlainReply *reply = (const Cairn__PlainReply *)rpc_unpack(
        &cairn__plain_reply__descriptor, result->reply, &arena);
    if (client->state == CLIENT_READS) {
        buf_clear(&client->value);
        if (reply->n_rows > 0) buf_append_slice(&client->value, rpc_slice(reply->rows[0]->value));
        client->state = CLIENT_HAS_READ;
    } else {
        history_end(&shop->history, client->txn, reply->refused ? FATE_ABORTED : FATE_COMMITTED,
                    &shop->now);
        shop->ended++;
        client->state = CLIENT_IDLE;
    }
    arena_deinit(&arena);
    if (--shop->box.open == 0) env_stop(shop->box.env);
}

/* A get, or a cas that expects all of the client's value but the last number. */
static void send_command(struct client *client, uint32_t command) {
    Cairn__PlainRequest message = CAIRN__PLAIN_REQUEST__INIT;
    struct request request = request_init(REQUEST_NO_DEADLINE);
    struct buf payload = BUF_INIT;
    uint8_t key = (uint8_t)('a' + client->list);
    message.key = rpc_bytes((struct slice){&key, 1});
    if (command == PLAIN_CAS) {
        message.expected = message.value = rpc_bytes(buf_slice(&client->value));
        message.expected.len--;
    }
    client->state = command == PLAIN_CAS ? CLIENT_WRITES : CLIENT_READS;
    rpc_pack(&payload, &message.base);
    client->shop->box.open++;
    store_execute(client->shop->box.store, command, buf_slice(&payload), &request, on_result,
                  client);
    buf_deinit(&payload);
}

static void go_on(struct shop *shop, struct client *client, struct prng *prng) {
    if (client->state == CLIENT_IDLE && shop->history.count < TXNS) {
        client->txn = history_begin(&shop->history, &shop->now);
        client->list = (int)prng_below(prng, LISTS);
        send_command(client, PLAIN_GET);
    } else if (client->state == CLIENT_HAS_READ) {
        history_append(&shop->history, client->txn, client->list, &client->value);
        send_command(client, PLAIN_CAS);
    }
}

/* `overlap`: commands are under way together, and the log is slow at times. */
static void play(struct shop *shop, uint64_t seed, bool overlap) {
    struct prng prng;
    prng_seed(&prng, seed);
    for (int move = 0; shop->ended < TXNS; move++) {
        if (move == MOVES_MAX) fail_msg("%zu commands are never answered", shop->box.open);
        go_on(shop, &shop->clients[prng_below(&prng, CLIENTS)], &prng);
        if (!overlap)
            box_settle(&shop->box);
        else if (prng_below(&prng, 2) == 0) {
            solo_replicator_hold(shop->box.solo, prng_below(&prng, 2) == 0);
            box_turns(&shop->box, 1);
        }
    }
    solo_replicator_hold(shop->box.solo, false);
}

static void try_histories(const char *step, bool overlap) {
    for (uint64_t seed = graded_seed(1); seed <= graded_seed(SEEDS); seed++) {
        struct shop shop = {.history.txns = shop.txns};
        struct client *last = &shop.clients[0];
        box_start(&shop.box, NULL, 0);
        plain_commands_register(shop.box.store);
        for (int i = 0; i < CLIENTS; i++)
            shop.clients[i].shop = &shop;
        play(&shop, seed, overlap);
        for (last->list = 0; last->list < LISTS; last->list++) {
            send_command(last, PLAIN_GET);
            box_settle(&shop.box);
            history_final_list(&shop.history, last->list, buf_slice(&last->value));
        }
        assert_serializable(&shop.history, seed, step);
        for (int i = 0; i < CLIENTS; i++)
            buf_deinit(&shop.clients[i].value);
        box_stop(&shop.box);
    }
}

RANDOM_TEST("evaluation", 0, clients_that_read_and_then_cas_in_turn_lose_no_update) {
    try_histories("evaluation", false);
}

RANDOM_TEST("locks", 0, clients_that_read_and_then_cas_at_the_same_time_lose_no_update) {
    try_histories("locks", true);
}
