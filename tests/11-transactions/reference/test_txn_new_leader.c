/* test_txn_new_leader.c - a new leader restores the latches of the prepared parts. */
#include "leader_internal.h"
#include "property.h"
#include "rpc.h"
#include "txn_stage.h"

/* One part of a transfer. */
static struct part from;

static void open_two_ranges(void) {
    stage_open((struct node_options){.borders = {"m"}, .nobody_resolves = true});
    somebody_writes("apple", "100");
    from = (struct part){.id = new_id(&stage), .writes = "apple", .value = "50", .other = "pear"};
}

/* It has read "berry", and writes "apple". */
static void prepare_and_change_leader(void) {
    open_two_ranges();
    from.reads = "berry";
    from.read_timestamp = this_moment();
    gets_prepared(&from);
    stage_change_leader(0);
}

TEST("3", 3, a_new_leader_lets_nobody_read_what_a_prepared_transaction_writes) {
    prepare_and_change_leader();
    expect_read(WAITS, "apple",
                "A write to \"apple\" is prepared and not decided, and the range has a new leader");
    stage_close();
}

TEST("3", 3, a_new_leader_lets_nobody_write_what_a_prepared_transaction_has_read) {
    prepare_and_change_leader();
    struct txn *writer = begins();
    writes(writer, "berry", "0");
    expect_commit(
        STATUS_DEADLINE, writer,
        "A prepared transaction has read \"berry\". Under a new leader another one writes it");
    stage_close();
}

TEST("3", 3, a_new_leader_lets_others_read_what_a_prepared_transaction_has_only_read) {
    prepare_and_change_leader();
    expect_read(NOTHING, "berry",
                "A prepared transaction has only read \"berry\", and the range has a new leader");
    stage_close();
}

TEST("3", 3, a_new_leader_latches_the_whole_of_a_span_that_was_read) {
    open_two_ranges();
    from.reads = "b";
    from.reads_end = "d";
    from.read_timestamp = this_moment();
    gets_prepared(&from);
    stage_change_leader(0);
    struct txn *writer = begins();
    writes(writer, "cherry", "0");
    expect_commit(STATUS_DEADLINE, writer,
                  "A prepared transaction has read the span [b, d). Under a new leader another one "
                  "writes \"cherry\"");
    stage_close();
}

/* The transaction inserted the key and deleted it again, so it relies on the key being absent. */
TEST("3", 3, a_skipped_write_is_latched_as_a_read) {
    struct slice key = slice_of_string("apple");
    Cairn__TxnWrite write = CAIRN__TXN_WRITE__INIT, *list[] = {&write};
    write.key = rpc_bytes(key);
    write.skip = write.must_be_absent = true;
    Cairn__TxnCommit part = CAIRN__TXN_COMMIT__INIT;
    part.n_writes = 1;
    part.writes = list;
    struct latch latch = {0};
    if (leader_latches_of(&part, &latch) != 1 || latch.access != SPAN_READ)
        fail_msg("A prepared write with `skip` set needs a read latch on its key");
}

static bool is_same_latch(const struct latch *a, const struct latch *b) {
    return a->access == b->access && a->span.space == b->span.space &&
           a->span.point == b->span.point && slice_equal(a->span.start, b->span.start) &&
           (a->span.point || slice_equal(a->span.end, b->span.end));
}

PROPERTY_TEST("3", 3, a_part_has_one_latch_for_each_read_and_each_write, 200) {
    static const char letters[] = "abcdefghi";
    Cairn__TxnSpan spans[4], *span_list[4];
    Cairn__TxnWrite puts[4], *put_list[4];
    Cairn__TxnCommit part = CAIRN__TXN_COMMIT__INIT;
    struct latch expected[8], latches[8] = {0};
    size_t count = 0;
    part.reads = span_list;
    part.writes = put_list;
    for (size_t i = 0; draw_more(i, 4); i++, count++) {
        struct span span = span_range(STORE_SPACE_DATA, slice_of(&letters[count], 1), SLICE_EMPTY);
        span.point = !draw_bool();
        if (!span.point && draw_bool()) span.end = slice_of(&letters[count + 1], 1);
        spans[i] = (Cairn__TxnSpan)CAIRN__TXN_SPAN__INIT;
        spans[i].start = rpc_bytes(span.start);
        spans[i].end = rpc_bytes(span.end);
        spans[i].point = span.point;
        span_list[part.n_reads++] = &spans[i];
        expected[count] = (struct latch){.span = span, .access = SPAN_READ};
        note("a read {start %s, end %s, point %d}", quoted(span.start), quoted(span.end),
             span.point);
    }
    for (size_t i = 0; draw_more(i, 4); i++, count++) {
        struct slice key = slice_of(&letters[count], 1);
        puts[i] = (Cairn__TxnWrite)CAIRN__TXN_WRITE__INIT;
        puts[i].key = rpc_bytes(key);
        puts[i].skip = draw_bool();
        puts[i].deleted = draw_bool();
        put_list[part.n_writes++] = &puts[i];
        expected[count] = (struct latch){.span = span_point(STORE_SPACE_DATA, key),
                                         .access = puts[i].skip ? SPAN_READ : SPAN_WRITE};
        note("a write {key %s, skip %d, deleted %d}", quoted(key), puts[i].skip, puts[i].deleted);
    }
    assert_model(3, count, leader_latches_of(&part, latches));
    for (size_t i = 0; i < count; i++) {
        bool is_there = false;
        for (size_t j = 0; j < count; j++)
            is_there |= is_same_latch(&expected[i], &latches[j]);
        assert_holds(
            3, is_there,
            "there is no %s latch in STORE_SPACE_DATA with exactly the span that starts at %s",
            expected[i].access == SPAN_READ ? "SPAN_READ" : "SPAN_WRITE",
            quoted(expected[i].span.start));
    }
}
