/* test_swim_rumour_model.c - every kind of update against the lesson's table, and the contents of
 * messages in random clusters. */
#include <inttypes.h>

#include "swim_internal.h" /* first, since its parameters have the name of the fixture's core */

#include "property.h"
#include "swim_fixture.h"

enum { NODES_MAX = 14 };
#define FAR (UINT64_C(1) << 32)

static const enum node_health healths[] = {NODE_ALIVE, NODE_SUSPECT, NODE_DEAD};
static const uint64_t incarnations[] = {1, 2, 5, FAR - 1, FAR + 1};

static void set_entry(struct swim_member *member, enum node_health health, uint64_t incarnation) {
    member->entry.health = health;
    member->entry.incarnation = incarnation;
    member->entry.silent_since_ns = health == NODE_ALIVE ? 0 : 7;
    member->due_ns = health == NODE_ALIVE ? SWIM_NEVER : now_ns + NS_PER_S;
    member->seeded = incarnation == 0;
}

EXHAUSTIVE_TEST("gossip.1", 5, every_update_has_the_effect_that_the_table_prescribes) {
    enum node_health ours = draw_from(healths), theirs = draw_from(healths);
    uint64_t had = ours != NODE_ALIVE && draw_bool() ? 0 : draw_from(incarnations);
    uint64_t heard = draw_from(incarnations);
    begin(3);
    struct swim_member *member = swim_member_find(swim, 3);
    set_entry(member, ours, had);
    struct swim_member expected = *member;
    bool is_suspected = theirs != NODE_ALIVE && ((ours == NODE_ALIVE && heard >= had) ||
                                                 (ours == NODE_SUSPECT && heard > had));
    if (theirs == NODE_ALIVE && heard > had) set_entry(&expected, NODE_ALIVE, heard);
    if (is_suspected) {
        expected.entry.health = NODE_SUSPECT;
        expected.entry.silent_since_ns = now_ns;
        expected.due_ns = now_ns + 4 * NS_PER_S;
    }
    note("our entry is %s/%" PRIu64 ", and the update says %s/%" PRIu64, node_health_name(ours),
         had, node_health_name(theirs), heard);
    hear(entry(3, theirs, heard));
    assert_string_equal(node_health_name(expected.entry.health),
                        node_health_name(member->entry.health));
    assert_model(3, expected.due_ns, member->due_ns);
    assert_model(3, expected.entry.silent_since_ns, member->entry.silent_since_ns);
    assert_model(4, heard > had ? heard : had, member->entry.incarnation);
    bool is_forwarded = member->tellings_left > 0;
    assert_model(7, heard > had || expected.entry.health != ours, is_forwarded);
    end();
}

EXHAUSTIVE_TEST("gossip.2", 6,
                a_node_overrides_every_update_with_the_smallest_incarnation_that_does) {
    struct node_entry rumour = entry(1, draw_from(healths), 0);
    uint64_t own = draw_from(incarnations);
    rumour.incarnation = draw_from(incarnations);
    rumour.edition = 2 + draw_below(3);
    begin(3);
    swim->self.incarnation = own;
    swim->self.edition = 3;
    bool refutes =
        rumour.incarnation > own ||
        (rumour.incarnation == own && (rumour.health != NODE_ALIVE || rumour.edition > 3));
    note("we are in incarnation %" PRIu64 ", edition 3; the update says %s/%" PRIu64
         ", edition %" PRIu64,
         own, node_health_name(rumour.health), rumour.incarnation, rumour.edition);
    hear(rumour);
    assert_model(6, refutes ? rumour.incarnation + 1 : own, swim->self.incarnation);
    if (!refutes) assert_model(4, 3, swim->self.edition);
    assert_model(0, 0, update.letter_count);
    end();
}

static void draw_member(struct swim_member *member) {
    enum node_health health = draw_from(healths);
    bool is_unheard = health != NODE_ALIVE && draw_chance(15);
    set_entry(member, health, is_unheard ? 0 : 1);
    member->is_behind = draw_chance(20);
    member->tellings_left = is_unheard ? 0 : (unsigned)draw_below(5);
    note("member %" PRIu64 " is %s/%" PRIu64 "%s, with %u transmissions left",
         member->entry.record.id, node_health_name(health), member->entry.incarnation,
         member->is_behind ? " and is_behind" : "", member->tellings_left);
}

/* `before` has the members as they were, by ID. */
static void check_updates(const struct node_entry *news, size_t count, const struct swim_member *to,
                          const struct swim_member *before) {
    bool is_sent[NODES_MAX + 1] = {false};
    size_t available = 0, updates_sent = count;
    unsigned fewest_left = UINT32_MAX;
    for (size_t i = 0; i < count; i++) {
        uint64_t id = news[i].record.id;
        assert_holds(7,
                     id >= 2 && id <= swim->directory.count && !is_sent[id] &&
                         swim_member_find(swim, id) != to && before[id].tellings_left > 0,
                     "the entry of node %" PRIu64 " does not belong among the updates", id);
        assert_model(0, before[id].entry.health, news[i].health);
        is_sent[id] = true;
        if (before[id].tellings_left < fewest_left) fewest_left = before[id].tellings_left;
    }
    for (uint64_t id = 2; id <= swim->directory.count; id++) {
        const struct swim_member *member = swim_member_find(swim, id);
        assert_holds(7, member->tellings_left == before[id].tellings_left - is_sent[id],
                     "member %" PRIu64 " was %s as an update, and has %u transmissions left", id,
                     is_sent[id] ? "sent" : "not sent", member->tellings_left);
        assert_holds(7, is_sent[id] || member == to || member->tellings_left <= fewest_left,
                     "member %" PRIu64 " was passed over for one with fewer transmissions left",
                     id);
        available += member != to && before[id].tellings_left > 0;
    }
    if (to && to->entry.health == NODE_DEAD) available = 0;
    assert_model(7, available < SWIM_RUMOURS_MAX ? available : SWIM_RUMOURS_MAX, updates_sent);
}

PROPERTY_TEST("gossip.3", 7, a_message_has_its_fixed_entries_and_then_the_freshest_updates, 400) {
    struct swim_member before[NODES_MAX + 1];
    struct node_entry news[SWIM_NEWS_MAX];
    uint64_t nodes = 2 + draw_below(NODES_MAX - 1);
    begin(nodes);
    for (uint64_t id = 2; id <= nodes; id++) {
        draw_member(swim_member_find(swim, id));
        before[id] = *swim_member_find(swim, id);
    }
    const struct swim_member *to = swim_member_find(swim, 1 + draw_below(nodes));
    if (to)
        note("swim_gather_news(swim, member %" PRIu64 ", out)", to->entry.record.id);
    else
        note("swim_gather_news(swim, NULL, out)");
    size_t count = swim_gather_news(swim, to, news);
    assert_holds(7, count >= 1 && news[0].record.id == 1, "the first entry is not our own");
    bool recipient_gets_its_entry = to && count >= 2 && news[1].record.id == to->entry.record.id;
    assert_model(
        6, to && to->entry.incarnation > 0 && (to->entry.health != NODE_ALIVE || to->is_behind),
        recipient_gets_its_entry);
    size_t fixed = recipient_gets_its_entry ? 2 : 1;
    check_updates(news + fixed, count - fixed, to, before);
    end();
}

static void expect_row(enum node_health health, uint64_t incarnation, unsigned tellings_left) {
    const struct swim_member *member = swim_member_find(swim, 3);
    assert_int_equal(health, member->entry.health);
    assert_int_equal(incarnation, member->entry.incarnation);
    assert_int_equal(tellings_left, member->tellings_left);
}

/* With the roles of nodes 1 and 2 exchanged. */
RANDOM_TEST("gossip.3", 7, the_entry_of_the_worked_trace_changes_as_the_lesson_shows) {
    struct node_entry news[SWIM_NEWS_MAX];
    begin(3);
    expect_row(NODE_ALIVE, 1, 0);
    hear(entry(3, NODE_SUSPECT, 1));
    expect_row(NODE_SUSPECT, 1, 6);
    ping_from(entry(2, NODE_ALIVE, 1));
    expect_row(NODE_SUSPECT, 1, 5);
    hear(entry(3, NODE_ALIVE, 1));
    expect_row(NODE_SUSPECT, 1, 5);
    assert_int_equal(2, swim_gather_news(swim, swim_member_find(swim, 3), news));
    expect_row(NODE_SUSPECT, 1, 5);
    hear(entry(3, NODE_ALIVE, 2));
    expect_row(NODE_ALIVE, 2, 6);
    hear(entry(3, NODE_SUSPECT, 1));
    expect_row(NODE_ALIVE, 2, 6);
    end();
}
