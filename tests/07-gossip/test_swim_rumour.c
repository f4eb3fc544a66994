/* Rumours and refutation, as one core sees them. */
#include "swim.h"

#include <stdio.h>

#include "swim_fixture.h"

static void expect_incarnation(uint64_t incarnation, const char *when) {
    expect(swim_self(swim)->incarnation == incarnation,
           "%s, node 1 is in incarnation %d, and should be in %d", when,
           (int)swim_self(swim)->incarnation, (int)incarnation);
}

/* ---- of others ------------------------------------------------------------------------------ */

TEST("gossip.1", 0, the_suspicion_of_another_node_becomes_ours) {
    begin(3);
    hear(entry(3, NODE_SUSPECT, 1));
    expect_health(3, NODE_SUSPECT, "after receiving \"3 suspect/1\" while it had \"3 alive/1\"");
    expect_only_change(NODE_SUSPECTED, 3);
    end();
}

TEST("gossip.1", 5, good_news_of_the_same_incarnation_clears_no_suspect) {
    begin(3);
    hear(entry(3, NODE_SUSPECT, 1));
    struct node_entry same = entry(3, NODE_ALIVE, 1);
    same.edition = 50;
    hear(same);
    expect_health(3, NODE_SUSPECT, "after receiving \"3 suspect/1\" and then \"3 alive/1\"");
    end();
}

TEST("gossip.1", 5, a_later_incarnation_clears_a_suspect) {
    begin(3);
    hear(entry(3, NODE_SUSPECT, 1));
    hear(entry(3, NODE_ALIVE, 2));
    expect_health(3, NODE_ALIVE, "after receiving \"3 suspect/1\" and then \"3 alive/2\"");
    expect_only_change(NODE_RETURNED, 3);
    end();
}

TEST("gossip.1", 6, a_suspicion_that_comes_after_its_refutation_is_ignored) {
    begin(3);
    hear(entry(3, NODE_ALIVE, 2));
    hear(entry(3, NODE_SUSPECT, 1));
    expect_health(3, NODE_ALIVE, "after receiving \"3 alive/2\" and then \"3 suspect/1\"");
    end();
}

TEST("gossip.1", 3, death_is_not_taken_on_hearsay_however_often_it_is_said) {
    begin(3);
    for (int i = 0; i < 3; i++)
        hear(entry(3, NODE_DEAD, 1));
    expect_health(3, NODE_SUSPECT,
                  "after receiving \"3 dead/1\", without having waited for a refutation");
    end();
}

TEST("gossip", 3, a_repeated_suspicion_gives_no_more_time_but_a_new_one_does) {
    begin(4);
    hear(entry(3, NODE_SUSPECT, 1));
    hear(entry(4, NODE_SUSPECT, 1));
    wait_in_silence(3 * NS_PER_S);
    hear(entry(3, NODE_SUSPECT, 1));
    hear(entry(4, NODE_SUSPECT, 2));
    wait_in_silence(2 * NS_PER_S);
    expect_health(3, NODE_DEAD, "5 s after \"3 suspect/1\", which was repeated meanwhile");
    expect_health(4, NODE_SUSPECT, "only 2 s after \"4 suspect/2\", which is a new suspicion");
    end();
}

static void begin_with_node_3_dead(void) {
    begin(3);
    hear(entry(3, NODE_SUSPECT, 1));
    for (int i = 0; i < 10; i++) {
        wait_in_silence(NS_PER_S / 2);
        ping_from(entry(2, NODE_ALIVE, 1));
    }
    expect_health(3, NODE_DEAD, "after 5 s without a refutation");
}

TEST("gossip", 6, a_later_incarnation_brings_a_dead_node_back) {
    begin_with_node_3_dead();
    hear(entry(3, NODE_ALIVE, 2));
    expect_health(3, NODE_ALIVE, "after receiving \"3 alive/2\" while it had \"3 dead/1\"");
    end();
}

TEST("gossip", 0, bad_news_brings_no_dead_node_back) {
    begin_with_node_3_dead();
    hear(entry(3, NODE_SUSPECT, 1));
    hear(entry(3, NODE_SUSPECT, 2));
    expect_health(3, NODE_DEAD, "after receiving further suspicions while it had \"3 dead/1\"");
    end();
}

TEST("gossip.1", 6, an_incarnation_that_could_not_be_overruled_is_not_believed) {
    begin(3);
    hear(entry(3, NODE_DEAD, UINT64_MAX));
    hear(entry(1, NODE_DEAD, UINT64_MAX));
    hear(entry(1, NODE_DEAD, UINT64_MAX - 1));
    expect_health(3, NODE_ALIVE, "after receiving the largest incarnation there is");
    assert_int_equal(1, known(3)->incarnation);
    expect_incarnation(1, "after receiving the largest incarnation there is");
    assert_int_equal(3, decisions[SWIM_DISBELIEVES]);
    end();
}

/* ---- of ourselves --------------------------------------------------------------------------- */

TEST("gossip.2", 6, a_suspected_node_objects) {
    begin(2);
    hear(entry(1, NODE_SUSPECT, 1));
    expect_incarnation(2, "after receiving \"1 suspect/1\"");
    hear(entry(1, NODE_DEAD, 2));
    expect_incarnation(3, "after receiving \"1 suspect/1\" and then \"1 dead/2\"");
    end();
}

TEST("gossip.2", 4, a_node_objects_to_a_suspicion_only_once) {
    begin(2);
    hear(entry(1, NODE_SUSPECT, 1));
    hear(entry(1, NODE_SUSPECT, 2));
    hear(entry(1, NODE_DEAD, 1));
    expect_incarnation(3, "after refuting two suspicions and receiving the first one again");
    end();
}

TEST("gossip.2", 0, a_node_does_not_object_to_its_own_words) {
    begin(2);
    hear(*swim_self(swim));
    expect_incarnation(1, "after receiving \"1 alive/1\", which is what it says itself");
    end();
}

TEST("gossip.2", 6, a_node_that_has_restarted_overtakes_its_earlier_life_at_once) {
    begin(2);
    hear(entry(1, NODE_DEAD, 7));
    expect_incarnation(8, "after restarting and receiving \"1 dead/7\"");
    end();
}

TEST("gossip.2", 6, a_node_overrules_a_record_of_its_earlier_life_that_calls_it_alive) {
    begin(2);
    struct node_entry earlier_life = entry(1, NODE_ALIVE, 1);
    earlier_life.edition = 500;
    hear(earlier_life);
    expect_incarnation(
        2,
        "after restarting and receiving \"1 alive/1\" in a later version (edition) than its own");
    end();
}

/* ---- telling -------------------------------------------------------------------------------- */

TEST("gossip.3", 6, a_suspected_node_objects_in_its_very_answer) {
    begin(2);
    hear_in_ping(entry(1, NODE_SUSPECT, 1));
    expect(answer_says_of(1)->incarnation == 2, "the ack says \"1 alive/%d\", not \"1 alive/2\"",
           (int)answer_says_of(1)->incarnation);
    end();
}

TEST("gossip.3", 0, news_rides_on_the_next_message) {
    begin(3);
    hear_in_ping(entry(3, NODE_SUSPECT, 1));
    expect(answer_says_of(3), "node 1 has just begun to suspect node 3, and its ack to node 2 does "
                              "not say so");
    end();
}

TEST("gossip.3", 7, a_message_has_few_rumours_and_each_is_told_equally_often_and_then_no_more) {
    begin(32);
    unsigned told[33] = {0};
    for (uint64_t id = 3; id <= 32; id++)
        hear(entry(id, NODE_ALIVE, 2));
    for (int i = 0; i < 100; i++) {
        ping_from(entry(2, NODE_ALIVE, 1));
        size_t rumours = sent(SWIM_ACK)->message.news_count - 1;
        expect(i == 0 ? rumours == SWIM_RUMOURS_MAX : rumours <= SWIM_RUMOURS_MAX,
               "of 30 updates an ack carries %zu; it can hold %d", rumours, SWIM_RUMOURS_MAX);
        for (uint64_t id = 3; id <= 32; id++)
            told[id] += answer_says_of(id) != NULL;
    }
    for (uint64_t id = 3; id <= 32; id++)
        expect(told[id] == 15,
               "the update about node %d was sent %u times in 100 acks; among 32 nodes an update "
               "is sent 15 times",
               (int)id, told[id]);
    end();
}

TEST("gossip.3", 7, the_rumour_that_was_told_least_often_goes_first) {
    for (uint64_t newest = 3; newest <= 12; newest += 9) {
        begin(12);
        for (uint64_t id = 3; id <= 12; id++) {
            if (id != newest) hear(entry(id, NODE_ALIVE, 2));
        }
        for (int i = 0; i < 3; i++)
            ping_from(entry(2, NODE_ALIVE, 1));
        hear_in_ping(entry(newest, NODE_SUSPECT, 1));
        expect(answer_says_of(newest),
               "the update about node %d has never been sent, but waits behind updates that have",
               (int)newest);
        end();
    }
}

TEST("gossip.3", 6, a_suspect_is_told_by_whoever_talks_to_it_however_old_the_rumour_is) {
    begin(3);
    hear(entry(3, NODE_SUSPECT, 1));
    for (int i = 0; i < 20; i++)
        ping_from(entry(2, NODE_ALIVE, 1));
    ping_from(entry(3, NODE_ALIVE, 1));
    expect(answer_says_of(3), "node 1 responds to node 3 without telling it that it is suspect, so "
                              "node 3 cannot refute that");
    end();
}

TEST("gossip.3", 7, no_node_is_named_twice_in_a_message) {
    begin(3);
    hear(entry(3, NODE_SUSPECT, 1));
    ping_from(entry(3, NODE_ALIVE, 1));
    expect(sent(SWIM_ACK)->message.news_count == 2,
           "the ack to the suspect has %zu entries, and should have two: ours and its own",
           sent(SWIM_ACK)->message.news_count);
    end();
}

TEST("gossip.3", 6, a_node_that_has_restarted_is_told_of_its_earlier_life_where_it_lives_now) {
    begin(3);
    hear(entry(3, NODE_ALIVE, 5));
    struct node_entry reborn = entry(3, NODE_ALIVE, 1);
    snprintf(reborn.record.address, sizeof(reborn.record.address), "elsewhere:1");
    ping_from(reborn);
    assert_string_equal("elsewhere:1", sent(SWIM_ACK)->address);
    expect(answer_says_of(3) && answer_says_of(3)->incarnation == 5,
           "node 3 calls itself \"3 alive/1\", and node 1 does not tell it of incarnation 5");
    reborn.incarnation = 6;
    ping_from(reborn);
    expect_only_change(NODE_CHANGED, 3);
    assert_string_equal("elsewhere:1", known(3)->record.address);
    end();
}

TEST("gossip.3", 7, a_dead_node_is_told_of_its_death_and_no_telling_is_spent_on_it) {
    begin_with_node_3_dead();
    hear(entry(4, NODE_ALIVE, 1));
    ping_from(entry(3, NODE_ALIVE, 1));
    expect(answer_says_of(3),
           "node 1 responds to node 3 without telling it that it was declared dead");
    expect(!answer_says_of(4),
           "node 1 spends a transmission of the update about node 4 on a dead node");
    end();
}

TEST("gossip.3", 0, a_node_that_only_our_owner_has_named_is_not_told_of_incarnation_0) {
    begin(2);
    struct node_record named = entry(3, NODE_ALIVE, 0).record;
    step((struct swim_event){.type = SWIM_SEED, .record = &named});
    receive_from(2, SWIM_PING_REQUEST, (struct swim_probe){.prober = 2, .target = 3});
    expect(sent(SWIM_PING)->message.news_count == 1,
           "node 1 has never heard from node 3, and sends it an entry with incarnation 0");
    end();
}

TEST("gossip.3", 0, a_stranger_that_is_not_let_in_is_answered_all_the_same) {
    begin(2);
    ping_from(entry(7, NODE_ALIVE, UINT64_MAX));
    expect(sent(SWIM_ACK) && !known(7),
           "node 1 should respond, but not add the sender to its members");
    end();
}

TEST("gossip.3", 7, a_new_load_is_noted_but_is_no_news_and_an_old_one_is_ignored) {
    begin(3);
    struct node_entry busy = entry(3, NODE_ALIVE, 1), earlier = busy;
    busy.edition = 1;
    busy.record.load.leaders = 7;
    hear_in_ping(busy);
    expect(update.change_count == 0, "nothing but the load of node 3 is new, and node 1 reports "
                                     "a change");
    expect(!answer_says_of(3), "node 1 forwards an entry that has no transmissions left");
    hear(earlier);
    assert_int_equal(7, known(3)->record.load.leaders);
    end();
}
