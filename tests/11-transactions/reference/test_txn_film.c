/* A transfer over two ranges, in which one reply is lost. With CAIRN_FILM=folder, each test leaves
 * its messages there as a film (exercises/tool/films/film.py), before it checks the outcome. The
 * lessons on two-phase commit and its recovery show them. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "harness.h"
#include "mem.h"
#include "range_kv.h"
#include "txn_stage.h"

enum lane { CLIENT = 1, GATEWAY, APPLE, PEAR };
static const char *const names[] = {"", "the client", "the gateway", "the range of apple",
                                    "the range of pear"};

/* Sees what arrives at a range, and what the range answers. */
static struct tap {
    struct kv kv, *range;
} taps[2];

struct tapped {
    struct kv_call call, *from;
    enum lane lane;
};

static struct buf film;
static bool loses_next_vote; /* of pear */
static bool gateway_crashes; /* when only pear has got its DECIDE */
static enum lane coordinator;

static void record(enum lane from, enum lane to, const char *word, bool lost) {
    if (from == to) return;
    buf_printf(&film,
               "{\"kind\":\"message\",\"node\":%d,\"to\":%d,\"word\":\"%s\",\"lost\":%s,"
               "\"says\":\"%s sends \\\"%s\\\" to %s%s\"}\n",
               from, to, word, lost ? "true,\"fate\":\"lost\"" : "false", names[from], word,
               names[to], lost ? ", but the message is lost" : "");
}

static void answered(struct kv_call *call, enum status status, struct slice reply,
                     const struct error *error) {
    struct tapped tapped = *(struct tapped *)call->arg;
    struct error loss;
    mem_free(call->arg);
    if (status == STATUS_OK && tapped.call.command != TXN_DECIDE) {
        Cairn__TxnCommitReply *vote = cairn__txn_commit_reply__unpack(NULL, reply.len, reply.data);
        bool lost = tapped.lane == PEAR && loses_next_vote;
        const char *word = vote->outcome == OUTCOME(PREPARED) ? "votes yes" : "votes no";
        record(tapped.lane, coordinator, vote->outcome == OUTCOME(COMMITTED) ? "committed" : word,
               lost);
        cairn__txn_commit_reply__free_unpacked(vote, NULL);
        if (lost) loses_next_vote = false;
        if (lost) status = error_set(&loss, STATUS_UNKNOWN_OUTCOME, "the reply is lost");
        if (lost) error = &loss;
    }
    tapped.from->done(tapped.from, status, reply, error);
}

/* Requests for votes are recorded as they are sent, to show that they are concurrent. */
static enum message_fate depart(void *arg, uint32_t command, size_t range) {
    (void)arg;
    if (command == TXN_PREPARE || command == TXN_PROBE)
        record(coordinator, range == 0 ? APPLE : PEAR, command == TXN_PREPARE ? "PREPARE" : "PROBE",
               false);
    bool is_unsent =
        gateway_crashes && coordinator == GATEWAY && command == TXN_DECIDE && range == 0;
    return is_unsent ? MESSAGE_IS_LOST : MESSAGE_ARRIVES;
}

static void arrive(struct kv *kv, struct kv_call *call) {
    struct tap *tap = CONTAINER_OF(kv, struct tap, kv);
    enum lane lane = tap == taps ? APPLE : PEAR;
    if (call->command == TXN_DECIDE) {
        Cairn__TxnDecide *decide =
            cairn__txn_decide__unpack(NULL, call->payload.len, call->payload.data);
        record(coordinator, lane, decide->commit_timestamp ? "DECIDE commit" : "DECIDE abort",
               false);
        cairn__txn_decide__free_unpacked(decide, NULL);
    } else if (call->command != TXN_PREPARE && call->command != TXN_PROBE) {
        kv_start(tap->range, call);
        return;
    }
    struct tapped *tapped = MEM_NEW(struct tapped);
    *tapped = (struct tapped){.call = *call, .from = call, .lane = lane};
    tapped->call.done = answered;
    tapped->call.arg = tapped;
    kv_start(tap->range, &tapped->call);
}

static void save_film(const char *name) {
    char path[PATH_MAX];
    buf_append_string(&film, "{\"kind\":\"note\",\"node\":1,\"says\":\"a reader then finds ");
    buf_printf(&film, "apple = %s", reads(begins(), "apple", 0));
    buf_printf(&film, " and pear = %s\"}\n", reads(begins(), "pear", 0));
    buf_append_string(&film, "{\"seed\":0,\"nodes\":4,\"broken\":\"KEPT\","
                             "\"lanes\":[\"client\",\"gateway\",\"apple\",\"pear\"]}\n");
    if (getenv("CAIRN_FILM")) {
        snprintf(path, sizeof(path), "%s/%s.json", getenv("CAIRN_FILM"), name);
        FILE *file = fopen(path, "w");
        assert_non_null(file);
        assert_int_equal(film.len, fwrite(film.data, 1, film.len, file));
        assert_int_equal(0, fclose(file));
    }
    buf_deinit(&film);
}

/* The range of apple has voted yes, and must find out the outcome by itself. */
static void crash_gateway(void) {
    buf_printf(&film,
               "{\"kind\":\"note\",\"node\":%d,\"says\":\"the gateway crashes before it has sent "
               "DECIDE to the range of apple\"}\n",
               GATEWAY);
    coordinator = APPLE;
    loses_next_vote = true;
    stage_pass_ms(5000);
}

/* With `deposit`, pear changes after the transfer has read it. */
static enum status transfer(bool deposit, const char *name) {
    static const struct kv_ops ops = {.start = arrive};
    stage_open((struct node_options){.borders = {"m"}, .nobody_resolves = !gateway_crashes});
    somebody_writes("apple", "100");
    somebody_writes("pear", "100");
    struct txn *txn = begins();
    assert_string_equal("100", reads(txn, "pear", 0));
    writes(txn, "apple", "50");
    writes(txn, "pear", "150");
    if (deposit) somebody_writes("pear", "101");
    for (size_t i = 0; i < ARRAY_LEN(taps); i++) {
        taps[i] = (struct tap){{&ops}, stage.ranges[i].kv};
        stage.ranges[i].kv = &taps[i].kv;
    }
    range_kv_delay(stage.kv, NS_PER_MS);
    range_kv_judge(stage.kv, depart, NULL);
    coordinator = GATEWAY;
    loses_next_vote = !gateway_crashes;
    record(CLIENT, GATEWAY, "COMMIT", false);
    enum status status = commits(txn);
    record(GATEWAY, CLIENT, status == STATUS_OK ? "committed" : "aborted", false);
    stage_pass_ms(100);
    if (gateway_crashes) crash_gateway();
    for (size_t i = 0; i < ARRAY_LEN(taps); i++)
        stage.ranges[i].kv = taps[i].range;
    save_film(name);
    return status;
}

TEST("2", 1, a_lost_yes_is_requested_again_and_the_transfer_commits) {
    assert_status(STATUS_OK, transfer(false, "lost-yes"));
    expect_read("50", "apple", "A transfer has committed");
    expect_read("150", "pear", "A transfer has committed");
    stage_close();
}

TEST("2", 1, a_lost_no_is_not_taken_for_a_yes) {
    assert_status(STATUS_CONFLICT, transfer(true, "lost-no"));
    expect_read("100", "apple", "A transfer has aborted");
    stage_close();
}

TEST("3", 2, a_lost_reply_to_a_probe_is_not_taken_for_a_no) {
    gateway_crashes = true;
    assert_status(STATUS_OK, transfer(false, "lost-probe"));
    gateway_crashes = false;
    expect_read("50", "apple", "A transfer has committed");
    expect_read("150", "pear", "A transfer has committed");
    stage_close();
}
