/* test_lock_deadlock.c - the request that would close a cycle is refused, and no other. */
#include "lock_table.h"

#include "harness.h"
#include "lock_desk.h"

TEST("locks.3", 2, a_cycle_of_two_is_refused_to_the_one_who_closes_it) {
    struct desk desk;
    desk_open(&desk, 100);
    desk_takes(&desk, 1, "a");
    desk_takes(&desk, 2, "b");
    desk_queues(&desk, 1, "b");
    desk_is_refused(&desk, 2, "a", "1 holds a and waits for 2");
    desk_close(&desk);
}

TEST("locks.3", 2, a_cycle_of_three_is_refused) {
    struct desk desk;
    desk_open(&desk, 100);
    desk_takes(&desk, 1, "a");
    desk_takes(&desk, 2, "b");
    desk_takes(&desk, 3, "c");
    desk_queues(&desk, 1, "b");
    desk_queues(&desk, 2, "c");
    desk_is_refused(&desk, 3, "a", "1 holds a and waits for 2, which waits for 3");
    desk_close(&desk);
}

TEST("locks.3", 2, a_cycle_through_any_wait_of_a_transaction_is_refused) {
    for (uint64_t closer = 2; closer <= 3; closer++) {
        struct desk desk;
        desk_open(&desk, 100);
        desk_takes(&desk, 1, "a");
        desk_takes(&desk, 2, "b");
        desk_takes(&desk, 3, "c");
        desk_queues(&desk, 1, "b");
        desk_queues(&desk, 1, "c");
        desk_is_refused(&desk, closer, "a", "1 holds a and waits for both 2 and 3");
        desk_close(&desk);
    }
}

TEST("locks.3", 0, a_chain_of_waiters_is_no_cycle) {
    struct desk desk;
    desk_open(&desk, 100);
    desk_takes(&desk, 1, "a");
    desk_takes(&desk, 2, "b");
    desk_takes(&desk, 3, "c");
    desk_takes(&desk, 4, "d");
    desk_queues(&desk, 2, "a");
    desk_queues(&desk, 3, "b");
    desk_queues(&desk, 4, "c");
    desk_queues(&desk, 4, "a");
    desk_queues(&desk, 4, "a"); /* behind itself */
    desk_close(&desk);
}

TEST("locks.3", 2, a_cycle_through_a_place_in_a_queue_is_refused) {
    struct desk desk;
    desk_open(&desk, 100);
    desk_takes(&desk, 1, "a");
    desk_takes(&desk, 3, "b");
    desk_queues(&desk, 2, "a");
    desk_queues(&desk, 3, "a");
    desk_is_refused(&desk, 2, "b", "3 holds b and is behind 2 in the queue for a");
    desk_close(&desk);
}

TEST("locks.3", 0, nobody_waits_for_those_behind_it_in_a_queue) {
    struct desk desk;
    desk_open(&desk, 100);
    desk_takes(&desk, 1, "a");
    desk_takes(&desk, 2, "b");
    desk_takes(&desk, 4, "c");
    desk_queues(&desk, 2, "a");
    desk_queues(&desk, 3, "a");
    desk_queues(&desk, 3, "c");
    desk_queues(&desk, 4, "b"); /* 3 waits for 4, but 2 does not wait for 3 */
    desk_close(&desk);
}

TEST("locks.3", 2, a_queue_reached_at_two_places_is_searched_up_to_the_later) {
    struct desk desk;
    desk_open(&desk, 100);
    desk_takes(&desk, 6, "k1");
    desk_takes(&desk, 4, "k0");
    desk_takes(&desk, 1, "k2");
    desk_queues(&desk, 2, "k1");
    desk_queues(&desk, 3, "k1");
    desk_queues(&desk, 4, "k1");
    desk_queues(&desk, 3, "k2");
    /* 5 leads the search to 2's place in the queue of k1 before it comes to 4's. */
    desk_takes(&desk, 2, "k3");
    desk_queues(&desk, 5, "k3");
    desk_queues(&desk, 5, "k0");
    desk_is_refused(&desk, 1, "k0",
                    "4 holds k0 and is behind 3 in the queue for k1, and 3 also waits for 1");
    desk_close(&desk);
}
