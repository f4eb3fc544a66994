/* test_notify_listener.c - which notifications a listener receives, when, and in which order. */
#include <stdio.h>

#include "buf.h"
#include "harness.h"
#include "notify_listener.h"

static struct listener listener;

/* Commits a transaction with these commands: "+a" is LISTEN a, and "-a" is UNLISTEN a. */
static void subscribe(hlc_timestamp since, const char *first, const char *second) {
    struct outbox_entry entries[2] = {{.next = second != NULL ? &entries[1] : NULL}};
    const char *commands[] = {first, second};
    for (int i = 0; i < 2 && commands[i] != NULL; i++) {
        entries[i].action = commands[i][0] == '+' ? OUTBOX_LISTEN : OUTBOX_UNLISTEN;
        entries[i].channel = commands[i] + 1;
    }
    listener_subscribe(&listener, &(struct outbox){.entries = entries}, since);
}

static void offer_from(const char *channel, hlc_timestamp committed, uint64_t transaction,
                       uint32_t sequence, const char *payload) {
    listener_offer(&listener, &(struct notification){.committed = committed,
                                                     .transaction = transaction,
                                                     .sequence = sequence,
                                                     .channel = channel,
                                                     .payload = payload});
}

/* Its payload is its timestamp. */
static void offer(const char *channel, hlc_timestamp committed) {
    char payload[24];
    (void)snprintf(payload, sizeof payload, "%u", (unsigned)committed);
    offer_from(channel, committed, 1, 1, payload);
}

static void expect_list(const char *expected, const struct queued_notification *list,
                        const char *what) {
    struct buf seen = BUF_INIT;
    for (; list != NULL; list = list->next)
        buf_printf(&seen, "%s%s", seen.len > 0 ? " " : "", list->notification.payload);
    buf_append_byte(&seen, 0);
    if (strcmp(expected, (const char *)seen.data) != 0)
        fail_msg("%s must be [%s], but are [%s]", what, expected, (const char *)seen.data);
    buf_deinit(&seen);
}

static void expect_pending(const char *expected) {
    expect_list(expected, listener.pending, "the pending payloads");
}

static void expect_ready(const char *expected) {
    expect_list(expected, listener.ready, "the payloads that the client receives");
}

TEST("outbox.3", 2, only_subscribed_channels_are_queued) {
    subscribe(10, "+a", NULL);
    offer("a", 11);
    offer("b", 12);
    expect_pending("11");
}

TEST("outbox.3", 2, each_subscription_begins_after_its_own_timestamp) {
    subscribe(10, "+a", NULL);
    subscribe(15, "+b", "+a");
    offer("b", 12);
    offer("a", 13);
    offer("b", 15);
    offer("b", 16);
    expect_pending("13 16");
}

TEST("outbox.3", 2, what_was_resolved_is_not_queued_again) {
    subscribe(10, "+a", NULL);
    listener.resolved = 20;
    offer("a", 15);
    offer("a", 20);
    offer("a", 21);
    expect_pending("21");
}

TEST("outbox.3", 3, nothing_is_ready_before_its_interval_is_resolved) {
    subscribe(10, "+a", NULL);
    offer("a", 11);
    expect_ready("");
}

/* To the last byte, at timestamp 11. */
static void fill(void) {
    enum { SIZE_BYTES = 4096 };
    static char payload[SIZE_BYTES - NOTIFY_OVERHEAD_BYTES];
    memset(payload, 'x', sizeof payload - 1);
    for (uint32_t i = 0; i < LISTENER_BYTES_MAX / SIZE_BYTES; i++)
        offer_from("a", 11, 1, i, payload);
    if (listener.failed) fail_msg("the listener failed although everything had room");
}

TEST("outbox.3", 4, a_listener_without_room_fails) {
    subscribe(10, "+a", NULL);
    fill();
    offer("a", 12);
    if (!listener.failed) fail_msg("the queue overflowed, but the listener has not failed");
    assert_int_equal(LISTENER_BYTES_MAX, listener.size_bytes);
}

TEST("outbox.3", 4, an_unwanted_notification_cannot_overflow_the_queue) {
    subscribe(10, "+a", NULL);
    fill();
    offer("b", 12);
    offer("a", 10);
    if (listener.failed) fail_msg("the listener failed, although it has missed nothing");
}

TEST("outbox.4", 3, the_order_is_by_timestamp_then_transaction_then_sequence) {
    static const struct notification ascending[] = {
        {.committed = 12, .transaction = 7, .sequence = 2},
        {.committed = 12, .transaction = 7, .sequence = 3},
        {.committed = 12, .transaction = 8, .sequence = 2},
        {.committed = 13, .transaction = 1, .sequence = 1}};
    for (int i = 0; i < 3; i++) {
        assert_true(notification_precedes(&ascending[i], &ascending[i + 1]));
        assert_false(notification_precedes(&ascending[i + 1], &ascending[i]));
    }
}

TEST("outbox.5", 3, an_interval_is_delivered_in_commit_order) {
    subscribe(10, "+a", NULL);
    offer_from("a", 18, 1, 1, "18");
    offer_from("a", 12, 2, 1, "12");
    offer_from("a", 15, 3, 1, "15");
    listener_resolve(&listener, 10, 20);
    expect_ready("12 15 18");
}

TEST("outbox.5", 3, transactions_with_one_timestamp_are_not_interleaved) {
    subscribe(10, "+a", NULL);
    offer_from("a", 12, 8, 1, "y1");
    offer_from("a", 12, 7, 3, "x3");
    offer_from("a", 12, 7, 1, "x1");
    offer_from("a", 12, 8, 2, "y2");
    offer_from("a", 12, 7, 2, "x2");
    listener_resolve(&listener, 10, 20);
    expect_ready("x1 x2 x3 y1 y2");
}

TEST("outbox.5", 2, overlapping_intervals_deliver_nothing_twice) {
    subscribe(10, "+a", NULL);
    offer("a", 15);
    listener_resolve(&listener, 10, 20);
    listener_resolve(&listener, 5, 12);
    offer("a", 15);
    offer("a", 25);
    listener_resolve(&listener, 5, 30);
    expect_ready("15 25");
}

TEST("outbox.5", 2, an_empty_interval_advances_the_listener) {
    subscribe(10, "+a", NULL);
    listener_resolve(&listener, 10, 20);
    assert_int_equal(20, listener.resolved);
}

TEST("outbox.5", 4, a_gap_between_intervals_fails_the_listener) {
    subscribe(10, "+a", NULL);
    offer("a", 15);
    listener_resolve(&listener, 11, 20);
    if (!listener.failed) fail_msg("(11, 20] leaves a gap after 10, but was accepted");
    expect_ready("");
}

TEST("outbox.5", 4, a_failed_listener_resolves_nothing) {
    subscribe(10, "+a", NULL);
    offer("a", 15);
    listener.failed = true;
    listener_resolve(&listener, 10, 20);
    expect_ready("");
    assert_int_equal(10, listener.resolved);
    assert_true(listener.failed);
}

TEST("outbox.6", 2, an_abandoned_interval_is_delivered_once_when_it_is_read_again) {
    subscribe(10, "+a", NULL);
    offer("a", 15);
    listener_resolve(&listener, 10, 20);
    offer("a", 28);
    listener_abandon(&listener);
    offer("a", 28);
    offer("a", 22);
    listener_resolve(&listener, 20, 30);
    expect_ready("15 22 28");
}

TEST("outbox.5", 2, unlisten_drops_what_is_queued_unless_listen_follows_it) {
    subscribe(10, "+a", "+b");
    offer("a", 11);
    offer("b", 12);
    listener_resolve(&listener, 10, 20);
    subscribe(25, "-", "+b");
    offer("a", 21);
    offer("b", 22);
    listener_resolve(&listener, 20, 30);
    expect_ready("12 22");
}

static void expect_state(const char *pending, const char *ready, hlc_timestamp resolved) {
    expect_pending(pending);
    expect_ready(ready);
    assert_int_equal(resolved, listener.resolved);
}

TEST("outbox.6", 4, the_worked_trace_of_the_outbox_lesson_holds) {
    subscribe(10, "+a", NULL);
    offer("a", 18);
    expect_state("18", "", 10);
    listener_abandon(&listener);
    expect_state("", "", 10);
    offer("a", 18);
    offer("b", 14);
    offer("a", 12);
    expect_state("18 12", "", 10);
    listener_resolve(&listener, 10, 20);
    expect_state("", "12 18", 20);
    offer("a", 18);
    offer("a", 25);
    expect_state("25", "12 18", 20);
    listener_resolve(&listener, 15, 30);
    expect_state("", "12 18 25", 30);
    listener_resolve(&listener, 35, 40);
    if (!listener.failed)
        fail_msg("(35, 40] leaves a gap after 30, even if nothing is pending, but was accepted");
    expect_state("", "12 18 25", 30);
}
