/* One gossip core, node 1, to which the test plays all other nodes. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "env.h"
#include "harness.h"
#include "mem.h"
#include "swim.h"

#define WALL_NS (UINT64_C(1767225600) * NS_PER_S)

static struct swim *swim;
static struct swim_update update; /* of the last step */
static uint64_t now_ns;
static unsigned decisions[SWIM_DECISION_COUNT];

static struct node_entry entry(uint64_t id, enum node_health health, uint64_t incarnation) {
    struct node_entry made = {.record.id = id, .health = health, .incarnation = incarnation};
    snprintf(made.record.address, sizeof(made.record.address), "node%" PRIu64 ":1", id);
    return made;
}

static const struct node_entry *known(uint64_t id) {
    return node_directory_find(swim_directory(swim), id);
}

static void step(struct swim_event event) {
    swim_update_clear(&update);
    event.now_ns = now_ns;
    event.wall_ns = WALL_NS + now_ns;
    swim_step(swim, &event, &update);
    swim_check_invariants(swim);
}

static void receive(struct swim_message message) {
    step((struct swim_event){.type = SWIM_RECEIVE, .message = &message});
}

static void ping_from(struct node_entry sender) {
    receive((struct swim_message){.type = SWIM_PING, .to = 1, .news = &sender, .news_count = 1});
}

/* Node 2 says it. */
static void hear(struct node_entry rumour) {
    struct node_entry news[] = {entry(2, NODE_ALIVE, 1), rumour};
    receive((struct swim_message){.type = SWIM_PING, .to = 1, .news = news, .news_count = 2});
}

static void tell_owner_news(enum swim_event_type type, uint64_t id) {
    struct node_record record = entry(id, NODE_ALIVE, 0).record;
    step((struct swim_event){.type = type, .record = &record});
}

static void count_decision(void *arg, const struct swim_decision *decision) {
    (void)arg;
    decisions[decision->type]++;
}

/* Node 1 has joined a cluster of so many. */
static void begin(uint64_t nodes) {
    now_ns = NS_PER_S;
    swim = swim_new(&(struct swim_options){.self = entry(1, NODE_ALIVE, 1).record,
                                           .now_ns = now_ns,
                                           .period_ns = NS_PER_S,
                                           .seed = 1,
                                           .listener = count_decision});
    struct node_entry *news = mem_alloc(nodes * sizeof(*news));
    for (uint64_t id = 2; id <= nodes; id++)
        news[id - 2] = entry(id, NODE_ALIVE, 1);
    receive(
        (struct swim_message){.type = SWIM_EXCHANGE_REPLY, .news = news, .news_count = nodes - 1});
    mem_free(news);
}

static void end(void) {
    swim_update_clear(&update);
    swim_free(swim);
}

static void tick(void) {
    now_ns = swim_deadline_ns(swim);
    step((struct swim_event){.type = SWIM_TICK});
}

/* Nobody answers. */
static void wait_in_silence(uint64_t duration_ns) {
    uint64_t end_ns = now_ns + duration_ns;
    while (swim_deadline_ns(swim) <= end_ns)
        tick();
    now_ns = end_ns;
}

static const struct swim_letter *sent(enum swim_message_type type) {
    for (size_t i = 0; i < update.letter_count; i++) {
        if (update.letters[i].message.type == type) return &update.letters[i];
    }
    return NULL;
}

static struct swim_probe next_ping(void) {
    do
        tick();
    while (!sent(SWIM_PING));
    return sent(SWIM_PING)->message.probe;
}

static void ack_from(uint64_t id, struct swim_probe probe) {
    struct node_entry sender = entry(id, NODE_ALIVE, 1);
    receive((struct swim_message){
        .type = SWIM_ACK, .to = 1, .probe = probe, .news = &sender, .news_count = 1});
}

static const struct node_entry *answer_says_of(uint64_t id) {
    const struct swim_message *answer = &sent(SWIM_ACK)->message;
    for (size_t i = 0; i < answer->news_count; i++) {
        if (answer->news[i].record.id == id) return &answer->news[i];
    }
    return NULL;
}

static void assert_only_change(enum node_change change, uint64_t id) {
    assert_int_equal(1, update.change_count);
    assert_int_equal(change, update.changes[0].change);
    assert_int_equal(id, update.changes[0].node.record.id);
}

/* ---- pings and suspicion -------------------------------------------------------------------- */

TEST("1", 0, every_node_is_pinged_once_a_round) {
    begin(10);
    unsigned pings[11] = {0};
    for (unsigned round = 1; round <= 5; round++) {
        for (int i = 0; i < 9; i++) {
            struct swim_probe probe = next_ping();
            assert_int_equal(round, ++pings[probe.target]);
            ack_from(probe.target, probe);
        }
    }
    assert_int_equal(0, decisions[SWIM_ASKS_FOR_HELP]);
    end();
}

TEST("1", 0, without_an_answer_three_others_are_asked_and_the_ack_of_one_is_enough) {
    begin(10);
    struct swim_probe probe = next_ping();
    tick();
    uint64_t helpers = 0, helper = 0;
    for (size_t i = 0; i < update.letter_count; i++) {
        const struct swim_message *message = &update.letters[i].message;
        if (message->type != SWIM_PING_REQUEST) continue;
        assert_int_equal(probe.target, message->probe.target);
        assert_true(message->to != probe.target);
        helper = message->to;
        helpers |= UINT64_C(1) << helper;
    }
    assert_int_equal(3, __builtin_popcountll(helpers));
    ack_from(helper, probe);
    wait_in_silence(2 * NS_PER_S);
    assert_int_equal(NODE_ALIVE, known(probe.target)->health);
    end();
}

TEST("1", 0, an_ack_of_an_earlier_probe_proves_nothing) {
    begin(10);
    struct swim_probe probe = next_ping();
    probe.began_ns -= NS_PER_S;
    ack_from(probe.target == 2 ? 3 : 2, probe);
    wait_in_silence(2 * NS_PER_S);
    assert_int_equal(NODE_SUSPECT, known(probe.target)->health);
    end();
}

TEST("1", 2, a_silent_node_is_suspect_first_and_dead_later_and_silent_since_the_ping) {
    begin(2);
    uint64_t pinged_ns = next_ping().began_ns;
    while (update.change_count == 0)
        tick();
    assert_only_change(NODE_SUSPECTED, 2);
    uint64_t suspected_ns = now_ns;
    do
        tick();
    while (update.change_count == 0);
    assert_only_change(NODE_DIED, 2);
    assert_int_equal(3 * NS_PER_S, now_ns - suspected_ns);
    assert_int_equal(now_ns - pinged_ns, node_silence_ns(known(2), now_ns));
    end();
}

TEST("1", 2, a_node_that_was_paused_itself_blames_nobody) {
    begin(3);
    hear(entry(3, NODE_SUSPECT, 1));
    while (next_ping().target != 2)
        continue;
    now_ns += 60 * NS_PER_S;
    step((struct swim_event){.type = SWIM_TICK});
    assert_int_equal(NODE_ALIVE, known(2)->health);
    assert_int_equal(NODE_SUSPECT, known(3)->health);
    wait_in_silence(10 * NS_PER_S);
    assert_int_equal(NODE_DEAD, known(2)->health);
    end();
}

static uint64_t patience_after_answers_of(uint64_t delay_ns) {
    begin(2);
    for (int i = 0; i < 40; i++) {
        struct swim_probe probe = next_ping();
        wait_in_silence(delay_ns);
        ack_from(2, probe);
    }
    uint64_t pinged_ns = next_ping().began_ns;
    while (known(2)->health == NODE_ALIVE)
        tick();
    end();
    return now_ns - pinged_ns;
}

TEST("1", 0, patience_is_a_period_on_a_good_link_and_grows_with_a_bad_one) {
    assert_int_equal(NS_PER_S, patience_after_answers_of(NS_PER_MS));
    assert_in_range(patience_after_answers_of(300 * NS_PER_MS), 2700 * NS_PER_MS, 2800 * NS_PER_MS);
    assert_in_range(patience_after_answers_of(900 * NS_PER_MS), 4500 * NS_PER_MS, 4700 * NS_PER_MS);
}

TEST("1", 0, a_ping_for_the_earlier_owner_of_our_address_is_not_answered) {
    begin(2);
    struct node_entry stranger = entry(7, NODE_ALIVE, 1);
    receive((struct swim_message){.type = SWIM_PING, .to = 9, .news = &stranger, .news_count = 1});
    assert_int_equal(0, update.letter_count);
    assert_null(known(7));
    end();
}

/* ---- rumours and refutation ----------------------------------------------------------------- */

TEST("2", 1, a_suspected_node_objects_in_its_very_answer_and_only_once) {
    begin(2);
    hear(entry(1, NODE_SUSPECT, 1));
    assert_int_equal(2, answer_says_of(1)->incarnation);
    hear(entry(1, NODE_DEAD, 1));
    hear(*swim_self(swim));
    assert_int_equal(2, swim_self(swim)->incarnation);
    end();
}

TEST("2", 3, only_a_later_incarnation_clears_a_suspect) {
    begin(3);
    hear(entry(3, NODE_SUSPECT, 1));
    assert_only_change(NODE_SUSPECTED, 3);
    struct node_entry same = entry(3, NODE_ALIVE, 1);
    same.edition = 50;
    hear(same);
    assert_int_equal(NODE_SUSPECT, known(3)->health);
    hear(entry(3, NODE_ALIVE, 2));
    assert_only_change(NODE_RETURNED, 3);
    hear(entry(3, NODE_SUSPECT, 1));
    assert_int_equal(NODE_ALIVE, known(3)->health);
    end();
}

TEST("2", 2, death_is_not_taken_on_hearsay_however_often_it_is_said) {
    begin(3);
    for (int i = 0; i < 3; i++)
        hear(entry(3, NODE_DEAD, 1));
    assert_int_equal(NODE_SUSPECT, known(3)->health);
    end();
}

TEST("2", 2, a_repeated_suspicion_gives_no_more_time_but_a_new_one_does) {
    begin(4);
    hear(entry(3, NODE_SUSPECT, 1));
    hear(entry(4, NODE_SUSPECT, 1));
    wait_in_silence(3 * NS_PER_S);
    hear(entry(3, NODE_SUSPECT, 1));
    hear(entry(4, NODE_SUSPECT, 2));
    wait_in_silence(2 * NS_PER_S);
    assert_int_equal(NODE_DEAD, known(3)->health);
    assert_int_equal(NODE_SUSPECT, known(4)->health);
    end();
}

TEST("2", 5, a_node_that_has_restarted_is_told_of_its_earlier_life_where_it_lives_now) {
    begin(3);
    hear(entry(3, NODE_ALIVE, 5));
    struct node_entry reborn = entry(3, NODE_ALIVE, 1);
    snprintf(reborn.record.address, sizeof(reborn.record.address), "elsewhere:1");
    ping_from(reborn);
    assert_string_equal("elsewhere:1", sent(SWIM_ACK)->address);
    assert_int_equal(5, answer_says_of(3)->incarnation);
    reborn.incarnation = 6;
    ping_from(reborn);
    assert_only_change(NODE_CHANGED, 3);
    assert_string_equal("elsewhere:1", known(3)->record.address);
    end();
}

TEST("2", 4, a_message_has_few_rumours_and_each_is_told_equally_often_and_then_no_more) {
    begin(2);
    unsigned told[33] = {0};
    struct node_entry news[31] = {entry(2, NODE_ALIVE, 1)};
    for (uint64_t id = 3; id <= 32; id++)
        news[id - 2] = entry(id, NODE_ALIVE, 1);
    receive((struct swim_message){.type = SWIM_EXCHANGE, .news = news, .news_count = 31});
    for (int i = 0; i < 100; i++) {
        ping_from(entry(2, NODE_ALIVE, 1));
        assert_in_range(sent(SWIM_ACK)->message.news_count, 1, SWIM_NEWS_MAX);
        for (uint64_t id = 3; id <= 32; id++)
            told[id] += answer_says_of(id) != NULL;
    }
    assert_int_equal(1, sent(SWIM_ACK)->message.news_count);
    for (uint64_t id = 3; id <= 32; id++)
        assert_in_range(told[id], 3 * 2, 3 * 5);
    end();
}

TEST("2", 4, a_new_load_is_noted_but_is_no_news_and_an_old_one_is_ignored) {
    begin(3);
    struct node_entry busy = entry(3, NODE_ALIVE, 1), earlier = busy;
    busy.edition = 1;
    busy.record.load.leaders = 7;
    hear(busy);
    assert_int_equal(0, update.change_count);
    assert_null(answer_says_of(3));
    hear(earlier);
    assert_int_equal(7, known(3)->record.load.leaders);
    end();
}

TEST("2", 5, an_incarnation_that_could_not_be_overruled_is_not_believed) {
    begin(3);
    hear(entry(3, NODE_DEAD, UINT64_MAX));
    hear(entry(1, NODE_DEAD, UINT64_MAX));
    hear(entry(1, NODE_DEAD, UINT64_MAX - 1));
    assert_int_equal(NODE_ALIVE, known(3)->health);
    assert_int_equal(1, known(3)->incarnation);
    assert_int_equal(1, swim_self(swim)->incarnation);
    assert_int_equal(3, decisions[SWIM_DISBELIEVES]);
    end();
}

/* ---- who is in the directory ---------------------------------------------------------------- */

TEST("3", 0, a_seeded_node_is_suspect_until_it_is_heard_of_and_is_told_to_nobody) {
    begin(2);
    tell_owner_news(SWIM_SEED, 3);
    assert_int_equal(NODE_SUSPECT, known(3)->health);
    struct node_entry sender = entry(2, NODE_ALIVE, 1);
    receive((struct swim_message){.type = SWIM_EXCHANGE, .news = &sender, .news_count = 1});
    assert_int_equal(2, sent(SWIM_EXCHANGE_REPLY)->message.news_count);

    struct node_entry moved = entry(3, NODE_ALIVE, 1);
    snprintf(moved.record.address, sizeof(moved.record.address), "elsewhere:1");
    hear(moved);
    assert_only_change(NODE_JOINED, 3);
    tell_owner_news(SWIM_SEED, 3);
    assert_int_equal(NODE_ALIVE, known(3)->health);
    assert_string_equal("elsewhere:1", known(3)->record.address);
    end();
}

TEST("3", 0, the_dead_are_dropped_after_an_hour_unless_the_owner_vouches_for_them) {
    begin(4);
    tell_owner_news(SWIM_SEED, 3);
    wait_in_silence(3500 * NS_PER_S);
    assert_int_equal(4, swim_directory(swim)->count);
    tell_owner_news(SWIM_SEED, 4);
    wait_in_silence(200 * NS_PER_S);
    assert_null(known(2));
    assert_int_equal(NODE_DEAD, known(3)->health);
    assert_int_equal(NODE_DEAD, known(4)->health);
    hear(entry(9, NODE_DEAD, 1));
    assert_null(known(9));
    end();
}

TEST("3", 6, a_forgotten_node_does_not_return_by_rumour_by_itself_or_by_seed) {
    begin(3);
    tell_owner_news(SWIM_FORGET, 3);
    assert_only_change(NODE_FORGOTTEN, 3);
    hear(entry(3, NODE_ALIVE, 9));
    tell_owner_news(SWIM_SEED, 3);
    ping_from(entry(3, NODE_ALIVE, 10));
    assert_int_equal(0, update.letter_count);
    assert_null(known(3));
    tell_owner_news(SWIM_FORGET, 1);
    assert_non_null(known(1));
    end();
}

TEST("3", 0, a_million_invented_nodes_neither_push_out_a_real_one_nor_keep_one_out) {
    begin(3);
    tell_owner_news(SWIM_SEED, 3);
    struct node_entry *news = mem_alloc(1001 * sizeof(*news));
    for (size_t i = 0; i <= 1000; i++)
        news[i] = entry(2, NODE_ALIVE, 1);
    for (uint64_t first = 1000; first <= 1000000; first += 1000) {
        for (size_t i = 0; i < 1000; i++)
            news[i + 1].record.id = first + i;
        receive(
            (struct swim_message){.type = SWIM_EXCHANGE_REPLY, .news = news, .news_count = 1001});
    }
    mem_free(news);
    ping_from(entry(4, NODE_ALIVE, 1));
    assert_int_equal(NODE_DIRECTORY_MAX, swim_directory(swim)->count);
    for (uint64_t id = 1; id <= 4; id++)
        assert_non_null(known(id));
    end();
}
