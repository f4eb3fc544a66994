/* test_store_apply.c - what every node does with a committed entry. */
#include "harness.h"
#include "store_fixture.h"

TEST("evaluation.1", 0, the_writes_of_a_committed_entry_go_into_the_batch) {
    struct box box;
    box_start(&box, NULL, 0);
    size_t count = box_apply_entry(&box, 1, 1, 0);
    if (count != 1) fail_msg("an entry with one put added %zu writes to the batch", count);
    box_stop(&box);
}

TEST("evaluation.1", 4, an_entry_that_was_evaluated_in_another_term_writes_nothing) {
    struct box box;
    box_start(&box, NULL, 0);
    if (box_apply_entry(&box, 1, 2, 0) != 0)
        fail_msg("an entry that was evaluated in term 1 and logged in term 2 was applied: another "
                 "leader may have changed what it read");
    box_stop(&box);
}

TEST("evaluation.1", 0, the_store_takes_note_of_an_entry_only_if_it_takes_effect) {
    struct box box;
    box_start(&box, NULL, 0);
    (void)box_apply_entry(&box, 1, 1, 10);
    (void)box_apply_entry(&box, 1, 2, 20);
    store_state_machine.applied(box.store, 2);
    if (store_applied_timestamp(box.store) != 10)
        fail_msg(
            "an entry with timestamp 10 took effect and one with 20 did not, but the store has "
            "noted %d as the last: see note_writes",
            (int)store_applied_timestamp(box.store));
    box_stop(&box);
}

TEST("evaluation.1", 0, an_entry_whose_writes_are_cut_short_is_corruption) {
    struct box box;
    box_start(&box, NULL, 0);
    struct write_batch batch;
    write_batch_init(&batch);
    struct error error;
    /* A StoreEntry of term 1, and a put that ends in the middle of its key. */
    struct applied_entry entry = {
        .index = 1, .term = 1, .payload = SLICE_LITERAL("\x02\x10\x01\x01\x05k")};
    enum status status = store_state_machine.apply(box.store, &entry, &batch, &error);
    if (status != STATUS_CORRUPT)
        fail_msg("an entry with half a put in it returned %s, not CORRUPT", status_name(status));
    write_batch_deinit(&batch);
    box_stop(&box);
}
