/* Pings and suspicion, as one plain core sees them. */
#include "swim.h"

#include "swim_fixture.h"

#define FIFTH_NS (NS_PER_S / 5)

static void ack_from(uint64_t id, struct swim_probe probe) { receive_from(id, SWIM_ACK, probe); }
static uint64_t somebody_but(uint64_t target) { return target == 2 ? 3 : 2; }

static void expect_probe(const struct swim_message *message, struct swim_probe probe) {
    struct swim_probe has = message->probe;
    expect(has.prober == probe.prober && has.target == probe.target,
           "the message to node %d says that node %d probes node %d, and should say that node %d "
           "probes node %d",
           (int)message->to, (int)has.prober, (int)has.target, (int)probe.prober,
           (int)probe.target);
    expect(has.began_ns == probe.began_ns,
           "the message to node %d says that the probe began at %d ms, but it began at %d ms",
           (int)message->to, in_ms(has.began_ns), in_ms(probe.began_ns));
}

static void expect_passed_on(enum swim_message_type type, uint64_t to, struct swim_probe probe) {
    const char *name = type == SWIM_PING ? "ping" : "ack";
    expect(update.letter_count == 1 && sent(type),
           "the helper sends %zu messages, %zu of them %ss; it should send one %s, to node %d",
           update.letter_count, sent_count(type), name, name, (int)to);
    expect(sent(type)->message.to == to, "the helper sends its %s to node %d, and not to node %d",
           name, (int)sent(type)->message.to, (int)to);
    expect_probe(&sent(type)->message, probe);
}

/* Nobody answers. Returns how long it took from `since_ns` until the node's health changed. */
static int ms_until_change(uint64_t id, uint64_t since_ns) {
    enum node_health health = known(id)->health;
    while (known(id)->health == health) {
        expect(now_ns < since_ns + 60 * NS_PER_S,
               "node %d has been silent for a minute, and node 1 still lists it as %s", (int)id,
               node_health_name(health));
        tick();
    }
    return in_ms(now_ns - since_ns);
}

/* ---- the helper ----------------------------------------------------------------------------- */

TEST("suspicion.1", 0, a_helper_pings_the_target_and_says_who_wants_to_know) {
    begin_plain(3);
    struct swim_probe probe = {.prober = 2, .target = 3, .began_ns = 77 * NS_PER_MS};
    receive_from(2, SWIM_PING_REQUEST, probe);
    expect_passed_on(SWIM_PING, 3, probe);
    end();
}

TEST("suspicion.1", 0, a_helper_that_does_not_know_the_target_does_nothing) {
    begin_plain(3);
    receive_from(2, SWIM_PING_REQUEST, (struct swim_probe){.prober = 2, .target = 9});
    expect(update.letter_count == 0, "asked to ping node 9, which it does not know, node 1 sends "
                                     "a message");
    end();
}

TEST("suspicion.5", 2, a_helper_carries_the_ack_back_to_the_prober) {
    begin_plain(3);
    struct swim_probe probe = {.prober = 2, .target = 3, .began_ns = 77 * NS_PER_MS};
    ack_from(3, probe);
    expect_passed_on(SWIM_ACK, 2, probe);
    end();
}

TEST("suspicion.5", 0, an_ack_for_a_stranger_or_of_a_stranger_is_dropped) {
    begin_plain(3);
    ack_from(3, (struct swim_probe){.prober = 9, .target = 3});
    expect(update.letter_count == 0, "node 1 forwards an ack for node 9, which it does not know");
    ack_from(3, (struct swim_probe){.prober = 1, .target = 9});
    expect(update.letter_count == 0, "node 1 responds to an ack");
    end();
}

/* ---- the prober ----------------------------------------------------------------------------- */

TEST("suspicion.4", 1, every_node_is_pinged_once_a_round) {
    begin_plain(10);
    unsigned pings[11] = {0};
    for (unsigned round = 1; round <= 5; round++) {
        for (int i = 0; i < 9; i++) {
            uint64_t target = next_probe().target;
            expect(update.letter_count - sent_count(SWIM_EXCHANGE) == 1,
                   "a probe begins with %zu messages; one ping is enough", update.letter_count);
            expect(++pings[target] == round,
                   "node %d gets its ping number %u while another one still waits for number %u",
                   (int)target, pings[target], round);
            ping_from(entry(target, NODE_ALIVE, 1));
        }
    }
    end();
}

TEST("suspicion.6", 1, a_ping_that_is_answered_costs_nothing_more) {
    begin_plain(10);
    struct swim_probe probe = next_probe();
    ack_from(probe.target, probe);
    tick();
    expect(now_ns - probe.began_ns == NS_PER_S && !sent(SWIM_PING_REQUEST),
           "the ping was acknowledged, and yet node 1 acts again after %d ms",
           in_ms(now_ns - probe.began_ns));
    end();
}

TEST("suspicion.7", 2, without_an_answer_the_ping_is_repeated_and_three_others_are_asked) {
    begin_plain(10);
    struct swim_probe probe = next_probe();
    tick();
    expect(now_ns - probe.began_ns == FIFTH_NS, "node 1 retries after %d ms, not after 200",
           in_ms(now_ns - probe.began_ns));
    expect(sent_count(SWIM_PING) == 1, "the first ping may just have been lost, but node 1 does "
                                       "not ping the target once more");
    uint64_t helpers = 0;
    for (size_t i = 0; i < update.letter_count; i++) {
        const struct swim_message *message = &update.letters[i].message;
        expect_probe(message, probe);
        if (message->type != SWIM_PING_REQUEST) continue;
        expect(message->to != probe.target, "node 1 asks the target to ping itself");
        helpers |= UINT64_C(1) << message->to;
    }
    expect(__builtin_popcountll(helpers) == 3, "node 1 asks %d different helpers, not three",
           __builtin_popcountll(helpers));
    end();
}

TEST("suspicion.7", 2, help_is_asked_for_again_and_again_of_as_many_as_there_are) {
    begin_plain(3);
    struct swim_probe probe = next_probe();
    for (uint64_t attempt = 1; attempt <= 4; attempt++) {
        tick();
        expect(now_ns - probe.began_ns == attempt * FIFTH_NS,
               "retry %d comes %d ms after the first ping, and should come after %d", (int)attempt,
               in_ms(now_ns - probe.began_ns), in_ms(attempt * FIFTH_NS));
        expect(sent_count(SWIM_PING_REQUEST) == 1, "one node can help, and node 1 asks %zu",
               sent_count(SWIM_PING_REQUEST));
    }
    end();
}

TEST("suspicion.7", 2, the_ack_that_one_helper_brings_is_enough) {
    begin_plain(10);
    struct swim_probe probe = next_probe();
    tick();
    ack_from(somebody_but(probe.target), probe);
    wait_in_silence(3 * NS_PER_S);
    expect_health(probe.target, NODE_ALIVE, "although a helper has forwarded the target's ack");
    end();
}

TEST("suspicion.7", 2, an_ack_of_an_earlier_probe_proves_nothing) {
    begin_plain(10);
    struct swim_probe probe = next_probe();
    probe.began_ns -= NS_PER_S;
    ack_from(somebody_but(probe.target), probe);
    wait_in_silence(2 * NS_PER_S);
    expect_health(probe.target, NODE_SUSPECT,
                  "when a helper has forwarded only the ack of an earlier probe");
    end();
}

/* ---- suspicion ------------------------------------------------------------------------------ */

/* The owner names node 3, of which nobody has heard: such a node begins as a suspect. */
static void begin_alone_with_a_suspect(void) {
    begin_plain(2);
    struct node_record gone = {.id = 2}, named = entry(3, NODE_ALIVE, 0).record;
    step((struct swim_event){.type = SWIM_FORGET, .record = &gone});
    step((struct swim_event){.type = SWIM_SEED, .record = &named});
}

TEST("suspicion.2", 0, a_suspect_is_marked_with_the_time_since_which_it_is_silent) {
    begin_alone_with_a_suspect();
    expect_health(3, NODE_SUSPECT, "after swim_suspect");
    expect(known(3)->silent_since_ns == now_ns,
           "node 3 has been silent since %d ms, but its entry says since %d ms", in_ms(now_ns),
           in_ms(known(3)->silent_since_ns));
    end();
}

TEST("suspicion.3", 3, a_suspect_is_pinged_too_and_that_does_not_change_its_time_to_object) {
    begin_alone_with_a_suspect();
    uint64_t suspected_ns = now_ns;
    next_probe();
    int suspect_ms = ms_until_change(3, suspected_ns);
    expect(suspect_ms == 3000, "node 3 had %d ms to refute the suspicion, and should have had 3000",
           suspect_ms);
    end();
}

TEST("suspicion.7", 3, a_silent_node_is_suspect_first_and_dead_later_and_silent_since_the_ping) {
    begin_plain(2);
    uint64_t pinged_ns = next_probe().began_ns;
    ms_until_change(2, pinged_ns);
    expect_health(2, NODE_SUSPECT, "when its probe has failed");
    expect_only_change(NODE_SUSPECTED, 2);
    int suspect_ms = ms_until_change(2, now_ns);
    expect_only_change(NODE_DIED, 2);
    expect(suspect_ms == 3000, "node 2 had %d ms to refute the suspicion, and should have had 3000",
           suspect_ms);
    expect(node_silence_ns(known(2), now_ns) == now_ns - pinged_ns,
           "node 2 has been silent since the ping, %d ms ago, but its entry says %d ms",
           in_ms(now_ns - pinged_ns), in_ms(node_silence_ns(known(2), now_ns)));
    end();
}

static void pause_for(uint64_t duration_ns) {
    now_ns += duration_ns;
    step((struct swim_event){.type = SWIM_TICK});
}

TEST("suspicion.8", 2, a_node_that_was_paused_itself_suspects_nobody_for_that) {
    begin_plain(2);
    next_probe();
    pause_for(60 * NS_PER_S);
    expect_health(2, NODE_ALIVE, "just after a minute in which it was paused itself");
    wait_in_silence(10 * NS_PER_S);
    expect_health(2, NODE_DEAD, "ten seconds without an ack after its own pause");
    end();
}

TEST("suspicion.8", 3, a_suspect_does_not_lose_the_time_in_which_we_were_paused) {
    begin_plain(2);
    ms_until_change(2, next_probe().began_ns);
    pause_for(60 * NS_PER_S);
    expect_health(2, NODE_SUSPECT, "just after a minute in which it was paused itself");
    wait_in_silence(5 * NS_PER_S);
    expect_health(2, NODE_DEAD, "five seconds without an ack after its own pause");
    end();
}

TEST("suspicion.8", 2, a_pause_gives_no_deadline_to_a_node_that_owes_no_answer) {
    begin_plain(3);
    uint64_t idle = somebody_but(next_probe().target);
    pause_for(60 * NS_PER_S);
    expect_health(idle, NODE_ALIVE, "after its own pause, without ever having pinged that node");
    end();
}

/* ---- patience ------------------------------------------------------------------------------- */

static void answer_after(uint64_t delay_ns, struct swim_probe probe) {
    wait_in_silence(delay_ns);
    ack_from(probe.target, probe);
}

/* The next probe is not answered. Ends the test's core. */
static void expect_patience(struct swim_probe probe, int least_ms, int most_ms, const char *after) {
    int patience_ms = ms_until_change(probe.target, probe.began_ns);
    expect(patience_ms >= least_ms && patience_ms <= most_ms,
           "after %s node 1 fails a probe after %d ms, and should wait %d to %d ms", after,
           patience_ms, least_ms, most_ms);
    end();
}

static void answer_forty_after(uint64_t delay_ns) {
    begin_plain(2);
    for (int i = 0; i < 40; i++)
        answer_after(delay_ns, next_probe());
}

TEST("suspicion.7", 2, patience_is_a_period_however_good_the_link_is) {
    answer_forty_after(NS_PER_MS);
    expect_patience(next_probe(), 1000, 1000, "acks that took 1 ms");
}

TEST("suspicion.7", 2, patience_grows_when_answers_are_slow) {
    answer_forty_after(300 * NS_PER_MS);
    expect_patience(next_probe(), 2700, 2800, "acks that took 300 ms");
}

TEST("suspicion.7", 2, an_answer_counts_for_half_a_period_at_most) {
    answer_forty_after(900 * NS_PER_MS);
    expect_patience(next_probe(), 4500, 4700, "acks that took 900 ms");
}

TEST("suspicion.7", 2, only_the_first_answer_to_a_probe_is_measured) {
    begin_plain(2);
    for (int i = 0; i < 40; i++) {
        struct swim_probe probe = next_probe();
        answer_after(NS_PER_MS, probe);
        answer_after(400 * NS_PER_MS, probe);
    }
    expect_patience(next_probe(), 1000, 1000, "acks that took 1 ms, and late copies of them,");
}

TEST("suspicion.7", 2, an_answer_is_measured_also_when_the_next_probe_has_begun) {
    begin_plain(2);
    struct swim_probe probe = next_probe();
    for (int i = 0; i < 40; i++) {
        struct swim_probe earlier = probe;
        ping_from(entry(2, NODE_ALIVE, 1));
        probe = next_probe();
        ack_from(2, earlier);
    }
    expect_patience(next_probe(), 4500, 4700, "acks that each came a whole period late");
}

TEST("suspicion.7", 2, an_answer_to_a_probe_that_was_never_sent_is_not_measured) {
    answer_forty_after(NS_PER_MS);
    for (uint64_t i = 1; i <= 10; i++)
        ack_from(2, (struct swim_probe){1, 2, now_ns + i * NS_PER_S});
    expect_patience(next_probe(), 1000, 1000, "fast acks, and acks of probes in the future,");
}

TEST("suspicion.7", 2, one_slow_link_among_good_ones_gets_its_own_patience) {
    begin_plain(10);
    struct swim_probe probe = next_probe();
    for (int i = 0; i < 300 || probe.target != 2; i++, probe = next_probe())
        answer_after(probe.target == 2 ? 400 * NS_PER_MS : NS_PER_MS, probe);
    expect_patience(probe, 3400, 3700, "acks that took 400 ms on this link and 1 ms on others");
}

TEST("suspicion.7", 2, a_link_that_was_never_tried_gets_the_patience_of_the_others) {
    begin_plain(40);
    for (int i = 0; i < 30; i++)
        answer_after(400 * NS_PER_MS, next_probe());
    expect_patience(next_probe(), 3400, 3700, "acks that took 400 ms on all other links");
}
