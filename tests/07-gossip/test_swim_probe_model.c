/* test_swim_probe_model.c - random calls of the probing functions. After each, every field of every
 * member and every message is compared with a model. */
#include <inttypes.h>
#include <string.h>

#include "swim_internal.h" /* first, since its parameters have the name of the fixture's core */

#include "property.h"
#include "swim_fixture.h"

enum { NODES_MAX = 7, HELPERS_MAX = 3 };
#define STRANGER ((UINT64_C(1) << 32) + 2)

static struct swim_member model[NODES_MAX + 1]; /* by ID */
static uint64_t node_count, all_mean_ns;
static size_t messages; /* that the last call should have sent */

static bool is_member(uint64_t id) { return id >= 2 && id <= node_count; }

static void open_core(uint64_t nodes, uint64_t period_ns) {
    begin_plain(nodes);
    swim_update_clear(&update);
    swim->update = &update;
    swim->period_ns = period_ns;
    swim->all_links.mean_ns = all_mean_ns = 0;
    node_count = nodes;
    messages = 0;
    for (uint64_t id = 2; id <= nodes; id++)
        model[id] = *swim_member_find(swim, id);
}

#define check_field(invariant, field)                                                              \
    assert_holds(invariant, member->field == model[id].field,                                      \
                 "the " #field " of member %" PRIu64 " is %" PRIu64 ", expected %" PRIu64, id,     \
                 (uint64_t)member->field, (uint64_t)model[id].field)

static void check_member(uint64_t id) {
    const struct swim_member *member = swim_member_find(swim, id);
    check_field(3, entry.health);
    check_field(3, entry.silent_since_ns);
    check_field(0, entry.incarnation);
    check_field(1, round);
    check_field(1, probed_ns);
    check_field(2, answered_ns);
    check_field(2, link.mean_ns);
    check_field(2, retry_ns);
    check_field(model[id].entry.health == NODE_ALIVE ? 2 : 3, due_ns);
}

static void check_core(void) {
    for (uint64_t id = 2; id <= node_count; id++)
        check_member(id);
    size_t messages_sent = update.letter_count;
    assert_model(2, all_mean_ns, swim->all_links.mean_ns);
    assert_model(0, messages, messages_sent);
    swim_update_clear(&update);
    messages = 0;
}

static size_t count_sent(uint64_t to, enum swim_message_type type, struct swim_probe probe) {
    size_t count = 0;
    for (size_t i = 0; i < update.letter_count; i++) {
        const struct swim_message *message = &update.letters[i].message;
        count += message->to == to && message->type == type &&
                 memcmp(&message->probe, &probe, sizeof(probe)) == 0;
    }
    return count;
}

static void expect_sent(uint64_t to, enum swim_message_type type, struct swim_probe probe) {
    messages++;
    assert_holds(0, count_sent(to, type, probe) == 1,
                 "node %" PRIu64 " should get one %s with the probe {prober %" PRIu64
                 ", target %" PRIu64 ", began_ns %" PRIu64 "}",
                 to, type == SWIM_PING ? "SWIM_PING" : "SWIM_ACK", probe.prober, probe.target,
                 probe.began_ns);
}

/* The core chooses the targets. */
static void probe_next(void) {
    swim_probe_next(swim);
    for (size_t i = 0; i < update.letter_count; i++) {
        uint64_t id = update.letters[i].message.to, period_ns = swim->period_ns;
        struct swim_member *member = &model[id];
        uint64_t mean_ns = member->link.mean_ns > all_mean_ns ? member->link.mean_ns : all_mean_ns;
        uint64_t timeout_ns = 4 * mean_ns * 2303 / 1000;
        note("at %" PRIu64 ": begin_probe(%s member %" PRIu64 "), with a mean of %" PRIu64
             " for its link and %" PRIu64 " for all",
             swim->now_ns, node_health_name(member->entry.health), id, member->link.mean_ns,
             all_mean_ns);
        expect_sent(id, SWIM_PING, (struct swim_probe){1, id, swim->now_ns});
        member->round = swim->round;
        member->probed_ns = swim->now_ns;
        if (member->entry.health != NODE_ALIVE) continue;
        member->retry_ns = swim->now_ns + period_ns / 5;
        member->due_ns = swim->now_ns + (timeout_ns > period_ns ? timeout_ns : period_ns);
    }
}

static void model_suspect(uint64_t id, uint64_t since_ns) {
    note("at %" PRIu64 ": swim_suspect(member %" PRIu64 ", %" PRIu64 ")", swim->now_ns, id,
         since_ns);
    model[id].entry.health = NODE_SUSPECT;
    model[id].entry.silent_since_ns = since_ns;
    model[id].retry_ns = SWIM_NEVER;
    model[id].due_ns = swim->now_ns + (2 + swim_spread_periods(swim)) * swim->period_ns;
}

static void check_retry(uint64_t id) {
    struct swim_probe probe = {1, id, model[id].probed_ns};
    size_t suitable = 0, helpers_asked = 0;
    expect_sent(id, SWIM_PING, probe);
    for (uint64_t other = 2; other <= node_count; other++) {
        if (model[other].entry.health != NODE_ALIVE || model[other].retry_ns != SWIM_NEVER)
            continue;
        suitable++;
        helpers_asked += count_sent(other, SWIM_PING_REQUEST, probe) == 1;
    }
    assert_model(2, suitable < HELPERS_MAX ? suitable : HELPERS_MAX, helpers_asked);
    messages += helpers_asked;
    model[id].retry_ns = swim->now_ns + swim->period_ns / 5;
}

static void reach_deadline(uint64_t id) {
    struct swim_member *member = swim_member_find(swim, id);
    bool retries = model[id].due_ns > swim->now_ns;
    if (retries) note("at %" PRIu64 ": ask_for_help(member %" PRIu64 ")", swim->now_ns, id);
    swim_probe_tick(swim, member);
    if (retries)
        check_retry(id);
    else if (model[id].entry.health == NODE_ALIVE)
        model_suspect(id, model[id].probed_ns);
    else
        model[id] = *member; /* it is declared dead */
    check_core();
}

static void pass_time(uint64_t duration_ns) {
    for (uint64_t end_ns = swim->now_ns + duration_ns;;) {
        uint64_t next = 0, next_ns = end_ns + 1;
        for (uint64_t id = 2; id <= node_count; id++) {
            if (model[id].retry_ns < next_ns) next = id, next_ns = model[id].retry_ns;
            if (model[id].due_ns < next_ns) next = id, next_ns = model[id].due_ns;
        }
        swim->now_ns = next ? next_ns : end_ns;
        if (next == 0) return;
        reach_deadline(next);
    }
}

static void receive_probe(enum swim_message_type type, uint64_t from, struct swim_probe probe) {
    struct node_entry sender = entry(from, NODE_ALIVE, 1);
    struct swim_message message = {type, 1, probe, &sender, 1};
    note("at %" PRIu64 ": swim_receive_%s from node %" PRIu64 ", with the probe {prober %" PRIu64
         ", target %" PRIu64 ", began_ns %" PRIu64 "}",
         swim->now_ns, type == SWIM_ACK ? "ack" : "ping_request", from, probe.prober, probe.target,
         probe.began_ns);
    if (type == SWIM_PING_REQUEST) {
        swim_receive_ping_request(swim, &message);
        if (is_member(probe.target)) expect_sent(probe.target, SWIM_PING, probe);
        return;
    }
    swim_receive_ack(swim, &message);
    if (is_member(probe.prober)) expect_sent(probe.prober, SWIM_ACK, probe);
    if (probe.prober != 1 || !is_member(probe.target)) return;
    struct swim_member *target = &model[probe.target];
    if (probe.began_ns == target->probed_ns && target->entry.health == NODE_ALIVE)
        target->retry_ns = target->due_ns = SWIM_NEVER;
    if (probe.began_ns <= target->answered_ns || probe.began_ns > target->probed_ns) return;
    uint64_t sample_ns = swim->now_ns - probe.began_ns;
    if (sample_ns > swim->period_ns / 2) sample_ns = swim->period_ns / 2;
    target->answered_ns = probe.began_ns;
    target->link.mean_ns = (7 * target->link.mean_ns + sample_ns) / 8;
    all_mean_ns = (7 * all_mean_ns + sample_ns) / 8;
}

static void draw_ack(uint64_t id) {
    const struct swim_member *target = &model[id];
    uint64_t began[] = {target->probed_ns, target->probed_ns, target->answered_ns,
                        target->probed_ns - (target->probed_ns > 0), target->probed_ns + 1};
    struct swim_probe probe = {.prober = 1, .target = id, .began_ns = draw_from(began)};
    if (draw_chance(20)) probe.prober = draw_chance(25) ? STRANGER : 2 + draw_below(node_count - 1);
    if (probe.prober == 1 && draw_chance(10)) probe.target = STRANGER;
    receive_probe(SWIM_ACK, 2 + draw_below(node_count - 1), probe);
}

static void excuse_silence(uint64_t lost_ns) {
    note("swim_excuse_silence(swim, %" PRIu64 ")", lost_ns);
    swim_excuse_silence(swim, lost_ns);
    for (uint64_t id = 2; id <= node_count; id++) {
        if (model[id].due_ns != SWIM_NEVER) model[id].due_ns += lost_ns;
        /* Postponing the retry as well does no harm. */
        uint64_t retry_ns = swim_member_find(swim, id)->retry_ns;
        if (model[id].retry_ns != SWIM_NEVER && retry_ns == model[id].retry_ns + lost_ns)
            model[id].retry_ns = retry_ns;
    }
}

PROPERTY_TEST("suspicion", 2, every_call_changes_exactly_the_fields_that_its_contract_names, 300) {
    static const uint64_t periods[] = {NS_PER_S, 1000, 60 * NS_PER_S};
    uint64_t period_ns = draw_from(periods);
    open_core(2 + draw_below(NODES_MAX - 1), period_ns);
    note("node 1 of %" PRIu64 ", with a period of %" PRIu64, node_count, period_ns);
    swim->all_links.mean_ns = all_mean_ns = draw_u64(0, period_ns / 2);
    for (uint64_t id = 2; id <= node_count; id++)
        swim_member_find(swim, id)->link.mean_ns = model[id].link.mean_ns =
            draw_u64(0, period_ns / 2);
    for (size_t i = 0; draw_more(i, 30); i++) {
        uint64_t id = 2 + draw_below(node_count - 1);
        size_t choice = draw_below(12);
        if (choice < 4) {
            probe_next();
        } else if (choice < 9) {
            draw_ack(id);
        } else if (choice < 10) {
            receive_probe(SWIM_PING_REQUEST, 2,
                          (struct swim_probe){2, draw_chance(25) ? STRANGER : id, 77});
        } else if (choice < 11) {
            excuse_silence(draw_u64(1, 10 * period_ns));
        } else if (model[id].entry.health != NODE_DEAD) {
            model_suspect(id, swim->now_ns - draw_u64(0, NS_PER_S));
            swim_suspect(swim, swim_member_find(swim, id), model[id].entry.silent_since_ns);
        }
        check_core();
        pass_time(draw_u64(1, period_ns));
    }
    end();
}

/* ---- the worked trace, which begins when the clock shows a second --------------------------- */

static void expect_row(enum node_health health, int probed_ms, int retry_ms, int due_ms) {
    const struct swim_member *member = swim_member_find(swim, 3);
    check_core();
    assert_int_equal(health, member->entry.health);
    assert_int_equal(probed_ms, in_ms(member->probed_ns - NS_PER_S));
    assert_int_equal(retry_ms,
                     member->retry_ns == SWIM_NEVER ? -1 : in_ms(member->retry_ns - NS_PER_S));
    assert_int_equal(due_ms, member->due_ns == SWIM_NEVER ? -1 : in_ms(member->due_ns - NS_PER_S));
}

static void probe_node_3(void) {
    swim_member_find(swim, 2)->round = model[2].round = ++swim->round;
    probe_next();
}

RANDOM_TEST("suspicion", 2, the_probes_of_the_worked_trace_go_as_the_lesson_shows) {
    open_core(3, NS_PER_S);
    probe_node_3();
    expect_row(NODE_ALIVE, 0, 200, 1000);
    pass_time(208 * NS_PER_MS);
    expect_row(NODE_ALIVE, 0, 400, 1000);
    receive_probe(SWIM_ACK, 2, (struct swim_probe){1, 3, NS_PER_S});
    expect_row(NODE_ALIVE, 0, -1, -1);
    pass_time(1792 * NS_PER_MS);
    probe_node_3();
    expect_row(NODE_ALIVE, 2000, 2200, 3000);
    pass_time(800 * NS_PER_MS);
    expect_row(NODE_ALIVE, 2000, 3000, 3000);
    pass_time(200 * NS_PER_MS);
    expect_row(NODE_SUSPECT, 2000, -1, 7000);
    pass_time(4000 * NS_PER_MS);
    expect_row(NODE_DEAD, 2000, -1, 7000 + 3600 * 1000);
    end();
}
