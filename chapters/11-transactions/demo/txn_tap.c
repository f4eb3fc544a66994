/* txn_tap.c - see the header. */
#include "txn_tap.h"

#include <inttypes.h>
#include <stdio.h>

#include "leader_commands.h"
#include "leader_internal.h"
#include "mem.h"
#include "prompt.h"

/* A call that goes by. */
struct tapped {
    struct kv_call call;
    struct txn_tap *tap;
    struct kv_call *from;
    bool printed;
    struct tapped *next; /* unheard */
};

/* ---- what is printed ------------------------------------------------------------------------ */

static void append_outcome(struct buf *lines, struct slice bytes) {
    struct arena arena;
    arena_init(&arena, 0);
    const Cairn__TxnCommitReply *reply = (const Cairn__TxnCommitReply *)rpc_unpack(
        &cairn__txn_commit_reply__descriptor, bytes, &arena);
    if (reply) {
        const ProtobufCEnumValue *outcome = protobuf_c_enum_descriptor_get_value(
            &cairn__txn_outcome__descriptor, (int)reply->outcome);
        buf_append_string(lines, outcome ? outcome->name + strlen("TXN_") : "?");
        if (reply->commit_timestamp) buf_printf(lines, " @%" PRIu64, reply->commit_timestamp);
    }
    arena_deinit(&arena);
}

static void print_answer(struct txn_tap *tap, const struct kv_call *call, enum status status,
                         struct slice reply) {
    bool keeps = tap->output == TXN_TAP_KEEP_LAST_COMMIT;
    if (!keeps && (status != STATUS_OK || call->command == TXN_COMMIT)) return;
    const char *message = call->command == TXN_PROBE ? "PROBE" : "PREPARE";
    if (call->command == TXN_COMMIT) message = "COMMIT";
    buf_printf(&tap->lines, "  %s from %s to range %" PRIu64 ": ", message, tap->name,
               kv_locate(tap->to, call->key, false).id);
    if (status == STATUS_OK)
        append_outcome(&tap->lines, reply);
    else
        buf_printf(&tap->lines, "no vote (%s)", status_name(status));
    buf_append_byte(&tap->lines, '\n');
    if (!keeps) prompt_print(&tap->lines);
}

static void forget_earlier_commit(struct txn_tap *tap, struct slice payload) {
    struct arena arena;
    arena_init(&arena, 0);
    const Cairn__TxnCommit *commit =
        (const Cairn__TxnCommit *)rpc_unpack(&cairn__txn_commit__descriptor, payload, &arena);
    struct txn_id id = commit != NULL ? leader_txn_id(commit->commit_id) : tap->last_commit;
    arena_deinit(&arena);
    if (!txn_id_equal(id, tap->last_commit)) buf_clear(&tap->lines);
    tap->last_commit = id;
}

static void print_decision(struct txn_tap *tap, struct slice payload) {
    struct arena arena;
    arena_init(&arena, 0);
    const Cairn__TxnDecide *decide =
        (const Cairn__TxnDecide *)rpc_unpack(&cairn__txn_decide__descriptor, payload, &arena);
    struct txn_id id = leader_txn_id(decide->commit_id);
    if (!txn_id_equal(id, tap->story->decided)) {
        tap->story->decided = id;
        buf_printf(&tap->lines, "  DECIDE from %s to all: ", tap->name);
        if (decide->commit_timestamp)
            buf_printf(&tap->lines, "committed @%" PRIu64 "\n", decide->commit_timestamp);
        else
            buf_append_string(&tap->lines, "aborted\n");
        if (tap->output == TXN_TAP_PRINT) prompt_print(&tap->lines);
    }
    arena_deinit(&arena);
}

/* Nobody else has asked about this transaction. Who goes on to ask while a DECIDE is under way
 * learns nothing new. */
static bool is_first_to_ask(const struct txn_tap *tap, struct slice payload) {
    struct txn_tap_story *story = tap->story;
    struct arena arena;
    arena_init(&arena, 0);
    const Cairn__TxnProbe *probe =
        (const Cairn__TxnProbe *)rpc_unpack(&cairn__txn_probe__descriptor, payload, &arena);
    struct txn_id id = leader_txn_id(probe->commit_id);
    arena_deinit(&arena);
    if (!txn_id_equal(id, story->asked)) {
        story->asked = id;
        story->asks = tap;
    }
    return story->asks == tap && !txn_id_equal(id, story->decided);
}

/* ---- what goes by --------------------------------------------------------------------------- */

static void keep_unheard(struct tapped *tapped) {
    tapped->next = tapped->tap->unheard;
    tapped->tap->unheard = tapped;
}

static void die(struct txn_tap *tap) {
    tap->death = TXN_TAP_DEAD;
    co_cancel(tap->sender);
}

static void answered(struct kv_call *call, enum status status, struct slice reply,
                     const struct error *error) {
    struct tapped *tapped = call->arg;
    struct txn_tap *tap = tapped->tap;
    struct kv_call *from = tapped->from;
    if (tapped->printed) print_answer(tap, call, status, reply);
    if (call->command == TXN_PREPARE && tap->death == TXN_TAP_DIES_HALFWAY) die(tap);
    if (tap->death == TXN_TAP_DEAD) {
        keep_unheard(tapped);
        return;
    }
    mem_free(tapped);
    from->done(from, status, reply, error);
}

/* Not if a range refused: then it may be tried again. */
static bool is_commit(const struct kv_call *call) {
    struct arena arena;
    arena_init(&arena, 0);
    const Cairn__TxnDecide *decide =
        (const Cairn__TxnDecide *)rpc_unpack(&cairn__txn_decide__descriptor, call->payload, &arena);
    bool commits = decide->commit_timestamp > 0;
    arena_deinit(&arena);
    return commits;
}

/* Its sender dies before this one leaves, or has died. */
static bool is_never_sent(struct txn_tap *tap, const struct kv_call *call) {
    if (tap->death == TXN_TAP_DIES_UNDECIDED && call->command == TXN_DECIDE && is_commit(call))
        die(tap);
    if (tap->death == TXN_TAP_DIES_HALFWAY && call->command == TXN_PREPARE)
        return tap->prepares++ > 0;
    return tap->death == TXN_TAP_DEAD;
}

static void start(struct kv *kv, struct kv_call *from) {
    struct txn_tap *tap = CONTAINER_OF(kv, struct txn_tap, kv);
    if (from->command == TXN_PROBE && tap->story->loses_probes) {
        struct error error;
        from->done(from, error_set(&error, STATUS_UNAVAILABLE, "probes are off"), SLICE_EMPTY,
                   &error);
        return;
    }
    struct tapped *tapped = MEM_NEW(struct tapped);
    tapped->tap = tap;
    tapped->from = from;
    tapped->call = *from;
    tapped->call.done = answered;
    tapped->call.arg = tapped;
    if (is_never_sent(tap, from)) {
        keep_unheard(tapped);
        return;
    }
    bool asks_for_vote = from->command == TXN_PREPARE || from->command == TXN_COMMIT;
    if (asks_for_vote && tap->output == TXN_TAP_KEEP_LAST_COMMIT)
        forget_earlier_commit(tap, from->payload);
    tapped->printed =
        asks_for_vote || (from->command == TXN_PROBE && is_first_to_ask(tap, from->payload));
    if (from->command == TXN_DECIDE) print_decision(tap, from->payload);
    kv_start(tap->to, &tapped->call);
}

static void locate(struct kv *kv, struct slice key, bool before, struct kv_range *out) {
    *out = kv_locate(CONTAINER_OF(kv, struct txn_tap, kv)->to, key, before);
}

/* ---- its life ------------------------------------------------------------------------------- */

void txn_tap_init(struct txn_tap *tap, const char *name, struct kv *to,
                  struct txn_tap_story *story) {
    static const struct kv_ops ops = {.start = start, .locate = locate};
    *tap = (struct txn_tap){.kv = {&ops}, .to = to, .story = story};
    snprintf(tap->name, sizeof tap->name, "%s", name);
}

void txn_tap_die(struct txn_tap *tap, enum txn_tap_death death, struct co *sender) {
    tap->death = death;
    tap->sender = sender;
    tap->prepares = 0;
}

void txn_tap_revive(struct txn_tap *tap) {
    tap->death = TXN_TAP_LIVES;
    while (tap->unheard) {
        struct tapped *tapped = tap->unheard;
        struct kv_call *from = tapped->from;
        struct error error;
        tap->unheard = tapped->next;
        mem_free(tapped);
        from->done(from, error_set(&error, STATUS_CANCELLED, "the gateway died"), SLICE_EMPTY,
                   &error);
    }
}
