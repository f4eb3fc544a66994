/* plain_command_calls.h - runs the plain commands on one key of a store, and checks the replies. */
#ifndef CAIRN_PLAIN_COMMAND_CALLS_H
#define CAIRN_PLAIN_COMMAND_CALLS_H

#include <stdio.h>

#include "harness.h"
#include "mem.h"
#include "plain_commands.h"
#include "plain_kv.pb-c.h"
#include "rpc.h"
#include "store_fixture.h"

struct told {
    struct box *box;
    bool answered, refused;
    enum status status;
    char value[64]; /* of the reply's first row */
};

static void on_result(void *arg, const struct store_result *result) {
    struct told *told = arg;
    struct arena arena;
    arena_init(&arena, 0);
    told->answered = true;
    told->status = result->status;
    if (result->status == STATUS_OK) {
        const Cairn__PlainReply *reply = (const Cairn__PlainReply *)rpc_unpack(
            &cairn__plain_reply__descriptor, result->reply, &arena);
        told->refused = reply->refused;
        if (reply->n_rows > 0)
            slice_print(rpc_slice(reply->rows[0]->value), told->value, sizeof(told->value));
    }
    arena_deinit(&arena);
    if (--told->box->open == 0) env_stop(told->box->env);
}

/* On the key "k". */
static void tell(struct box *box, struct told *told, uint32_t command, const char *expected,
                 const char *value) {
    Cairn__PlainRequest message = CAIRN__PLAIN_REQUEST__INIT;
    struct request request = request_init(REQUEST_NO_DEADLINE);
    struct buf payload = BUF_INIT;
    *told = (struct told){.box = box};
    message.key = rpc_bytes(SLICE_LITERAL("k"));
    message.expected = rpc_bytes(slice_of_string(expected));
    message.value = rpc_bytes(slice_of_string(value));
    rpc_pack(&payload, &message.base);
    box->open++;
    store_execute(box->store, command, buf_slice(&payload), &request, on_result, told);
    buf_deinit(&payload);
}

static void start(struct box *box) {
    box_start(box, NULL, 0);
    plain_commands_register(box->store);
}

/* One command, to its end. */
static struct told run(struct box *box, uint32_t command, const char *expected, const char *value) {
    struct told told;
    tell(box, &told, command, expected, value);
    box_settle(box);
    return told;
}

static void expect_stored(struct box *box, const char *expected, const char *after) {
    struct told now = run(box, PLAIN_GET, "", "");
    if (strcmp(expected, now.value) != 0)
        fail_msg("after %s the key holds \"%s\", not \"%s\"", after, now.value, expected);
}

/* The key holds `stored`, or is missing if that is NULL. Another node may lead by now, and the key
 * hold anything there. */
static void expect_no_answer_without_proof(uint32_t command, const char *stored, const char *what) {
    struct box box;
    struct told told;
    start(&box);
    if (stored) run(&box, PLAIN_PUT, "", stored);
    solo_replicator_hold(box.solo, true);
    tell(&box, &told, command, "0", "2");
    box_turns(&box, 5);
    if (told.answered) fail_msg("%s was answered without a leadership check", what);
    solo_replicator_depose(box.solo, false);
    box_settle(&box);
    assert_status(STATUS_UNAVAILABLE, told.status);
    box_stop(&box);
}

/* The engine often says WOULD_BLOCK: the store then evaluates again, on a lane. */
static void count_on_a_slow_disk(uint32_t command, const char *what) {
    struct box box;
    char old[16] = "", sum[16];
    box_start(&box, NULL, 50);
    plain_commands_register(box.store);
    for (int i = 1; i <= 20; i++) {
        snprintf(sum, sizeof(sum), "%d", i);
        struct told told = run(&box, command, old, command == PLAIN_ADD ? "1" : sum);
        if (told.status != STATUS_OK || told.refused ||
            (command == PLAIN_ADD && strcmp(told.value, sum) != 0))
            fail_msg("%s went wrong when read_key said WOULD_BLOCK: that status must be passed on",
                     what);
        memcpy(old, sum, sizeof(old));
    }
    expect_stored(&box, "20", "counting to 20");
    box_stop(&box);
}

#endif
