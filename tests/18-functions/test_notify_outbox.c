/* test_notify_outbox.c - what a transaction will send if it commits. */
#include <stdio.h>

#include "buf.h"
#include "harness.h"
#include "notify_outbox.h"

static struct outbox outbox;

static void notify(const char *channel, const char *payload) {
    assert_status(STATUS_OK, outbox_add(&outbox, OUTBOX_NOTIFY, channel, payload));
}

/* Entries as "channel:payload", "+channel" and "-channel". */
static void expect_entries(const char *expected) {
    static const char *const prefixes[] = {
        [OUTBOX_NOTIFY] = "", [OUTBOX_LISTEN] = "+", [OUTBOX_UNLISTEN] = "-"};
    struct buf seen = BUF_INIT;
    for (const struct outbox_entry *entry = outbox.entries; entry; entry = entry->next)
        buf_printf(&seen, "%s%s%s%s%s", seen.len > 0 ? " " : "", prefixes[entry->action],
                   entry->channel, entry->action == OUTBOX_NOTIFY ? ":" : "", entry->payload);
    buf_append_byte(&seen, 0);
    assert_string_equal(expected, (const char *)seen.data);
    buf_deinit(&seen);
}

TEST("outbox.1", 1, a_repeated_notification_keeps_its_first_place) {
    notify("a", "1");
    notify("a", "2");
    notify("b", "1");
    notify("a", "1");
    expect_entries("a:1 a:2 b:1");
}

TEST("outbox.1", 1, listen_and_unlisten_are_never_merged) {
    notify("a", "");
    assert_status(STATUS_OK, outbox_add(&outbox, OUTBOX_LISTEN, "a", ""));
    assert_status(STATUS_OK, outbox_add(&outbox, OUTBOX_UNLISTEN, "a", ""));
    assert_status(STATUS_OK, outbox_add(&outbox, OUTBOX_LISTEN, "a", ""));
    expect_entries("a: +a -a +a");
}

/* With messages of 4 KiB each, to the last byte. */
static const char *fill(void) {
    enum { SIZE_BYTES = 4096 };
    static char payload[SIZE_BYTES];
    for (int i = 0; i < OUTBOX_BYTES_MAX / SIZE_BYTES; i++) {
        (void)snprintf(payload, sizeof payload, "%0*d", SIZE_BYTES - NOTIFY_OVERHEAD_BYTES - 1, i);
        notify("a", payload);
    }
    return payload;
}

TEST("outbox.1", 0, a_full_outbox_refuses_a_new_notification) {
    (void)fill();
    assert_status(STATUS_TOO_LARGE, outbox_add(&outbox, OUTBOX_NOTIFY, "b", ""));
    assert_int_equal(OUTBOX_BYTES_MAX, outbox.size_bytes);
}

TEST("outbox.1", 1, a_full_outbox_accepts_a_repeated_notification) {
    const char *last = fill();
    assert_status(STATUS_OK, outbox_add(&outbox, OUTBOX_NOTIFY, "a", last));
}

TEST("outbox.2", 1, a_rollback_undoes_exactly_what_followed_its_mark) {
    notify("a", "1");
    uint64_t mark = outbox.count;
    notify("a", "2");
    notify("a", "1");
    notify("a", "3");
    outbox_roll_back(&outbox, mark);
    outbox_roll_back(&outbox, mark);
    expect_entries("a:1");
}

TEST("outbox.2", 1, a_notification_that_was_rolled_back_can_be_sent_again) {
    notify("a", "1");
    notify("a", "2");
    outbox_roll_back(&outbox, 0);
    notify("a", "2");
    expect_entries("a:2");
}
