/* test_raft_rules_members.c - each rule of lesson 4.d, for any members and any node's state. */
#include "raft_state.h"
#include "test_raft_members.h"

/* Valid until the case ends. */
static const char *text_of(const struct raft_configuration *configuration) {
    struct buf text = BUF_INIT;
    raft_configuration_dump(configuration, &text);
    const char *copy = quoted(buf_slice(&text));
    buf_deinit(&text);
    return copy;
}

static void expect_configuration(const struct raft_configuration *expected,
                                 const struct raft_configuration *found) {
    assert_holds(0, strcmp(text_of(expected), text_of(found)) == 0,
                 "the members are %s, expected %s", text_of(found), text_of(expected));
    assert_model(0, expected->next_replica, found->next_replica);
    for (size_t i = 0; i < expected->count; i++)
        assert_model(0, expected->members[i].replica, found->members[i].replica);
}

static void add_member(struct raft_configuration *configuration, uint64_t node,
                       enum raft_suffrage suffrage) {
    configuration->members[configuration->count++] =
        (struct raft_member){node, 20 - node, suffrage};
}

EXHAUSTIVE_TEST("membership", 2,
                every_joint_configuration_is_left_with_its_new_voters_and_its_learners) {
    struct raft_configuration joint = {.next_replica = 30}, expected = joint;
    for (uint64_t node = 5; node > 0; node--) {
        enum raft_suffrage suffrage = (enum raft_suffrage)draw_below(4);
        add_member(&joint, node, suffrage);
        if (suffrage != RAFT_OUTGOING)
            add_member(&expected, node, suffrage == RAFT_LEARNER ? RAFT_LEARNER : RAFT_VOTER);
    }
    note("raft_configuration_leave(%s)", text_of(&joint));
    struct raft_configuration next = raft_configuration_leave(&joint);
    expect_configuration(&expected, &next);
}

EXHAUSTIVE_TEST("membership", 2,
                every_member_is_kept_removed_or_promoted_without_changing_the_old_voters) {
    enum { GONE = -1 };
    static const int fates[][3] = {/* now, wanted, in the joint configuration */
                                   {RAFT_VOTER, RAFT_VOTER, RAFT_VOTER},
                                   {RAFT_VOTER, GONE, RAFT_OUTGOING},
                                   {RAFT_LEARNER, RAFT_LEARNER, RAFT_LEARNER},
                                   {RAFT_LEARNER, GONE, GONE},
                                   {RAFT_LEARNER, RAFT_VOTER, RAFT_INCOMING}};
    struct raft_configuration stages[3] = {{.next_replica = 30},
                                           {.next_replica = 30},
                                           {.next_replica = 30}},
                              next;
    for (uint64_t node = 1; node <= 4; node++) {
        const int *fate = node == 2 ? fates[0] : draw_from(fates);
        for (int i = 0; i < 3; i++)
            if (fate[i] != GONE) add_member(&stages[i], node, (enum raft_suffrage)fate[i]);
    }
    for (size_t i = 0; i < stages[1].count; i++)
        stages[1].members[i].replica = 0; /* a request does not know them */
    note("carry_over for each member of %s, on the way to %s", text_of(&stages[0]),
         text_of(&stages[1]));
    assert_status(STATUS_OK, raft_configuration_towards(&stages[0], &stages[1], &next, NULL));
    expect_configuration(&stages[2], &next);
}

static uint64_t match_of(const struct progress *peer) { return peer->match; }

PROPERTY_TEST("membership", 2, any_joint_quorum_needs_a_majority_of_the_old_voters_and_of_the_new,
              3000) {
    static const char *const votes[] = {"has not replied", "has granted its vote",
                                        "has refused its vote"};
    static const char *const results[] = {"RAFT_ELECTION_OPEN", "RAFT_ELECTION_WON",
                                          "RAFT_ELECTION_LOST"};
    struct raft_quorum quorum = {.joint = true, .peer_count = 2 + draw_below(4)};
    uint64_t values[2][6], own = 0;
    size_t counts[2] = {0}, tallies[2][3] = {{0}};
    for (size_t i = 0; i <= quorum.peer_count; i++) {
        enum raft_suffrage suffrage = i == 1   ? RAFT_OUTGOING
                                      : i == 2 ? RAFT_INCOMING
                                               : (enum raft_suffrage)draw_below(4);
        enum raft_vote vote = i == 0 ? RAFT_VOTE_GRANTED : (enum raft_vote)draw_below(3);
        uint64_t value = draw_u64(0, UINT64_MAX);
        note("node %zu (%s) has reached %ju, and %s", i + 1, raft_suffrage_name(suffrage),
             (uintmax_t)value, votes[vote]);
        if (i == 0) {
            quorum.own = suffrage;
            own = value;
        } else {
            quorum.peers[i - 1] =
                (struct progress){.node = i + 1, .match = value, .suffrage = suffrage};
            quorum.votes[i - 1] = vote;
        }
        for (int set = 0; set < 2; set++) {
            if (suffrage != RAFT_VOTER && suffrage != (set == 0 ? RAFT_OUTGOING : RAFT_INCOMING))
                continue;
            values[set][counts[set]++] = value;
            tallies[set][vote]++;
        }
    }
    uint64_t by_old = majority_value(values[0], counts[0]),
             by_new = majority_value(values[1], counts[1]);
    assert_model(2, by_old < by_new ? by_old : by_new, raft_quorum_reached(&quorum, own, match_of));
    enum raft_election expected = RAFT_ELECTION_WON, found = raft_quorum_election(&quorum);
    for (int set = 0; set < 2; set++) {
        if (2 * tallies[set][RAFT_VOTE_GRANTED] <= counts[set] && expected == RAFT_ELECTION_WON)
            expected = RAFT_ELECTION_OPEN;
        if (2 * tallies[set][RAFT_VOTE_REFUSED] >= counts[set]) expected = RAFT_ELECTION_LOST;
    }
    assert_holds(2, found == expected, "election_by_both returns %s, expected %s",
                 results[found % 3], results[expected]);
}

/* ---- a follower's configurations ------------------------------------------------------------ */

enum { ENTRIES_MAX = 8 };

/* Entry 1 is the log's start. Each configuration has a learner of its own. */
struct members_log {
    struct raft_entry entries[ENTRIES_MAX + 1];
    struct raft_configuration in_force[ENTRIES_MAX + 1];
    uint64_t last;
};

/* A new leader: it shares the entries up to `keep`, and has its own after them. */
static void draw_leaders_log(struct members_log *log, uint64_t keep, uint64_t term) {
    for (log->last = keep; draw_more(log->last, ENTRIES_MAX);) {
        uint64_t index = ++log->last;
        bool changes = draw_chance(40);
        log->entries[index] = (struct raft_entry){
            .term = term, .type = changes ? RAFT_ENTRY_CONFIGURATION : RAFT_ENTRY_NOOP};
        log->in_force[index] = log->in_force[index - 1];
        if (!changes) continue;
        log->in_force[index] = members("1 2 3 4l");
        log->in_force[index].members[3].node = 10 * term + index;
    }
}

/* The append carries the leader's entries from `first` to `last`. */
static void send_entries(struct fixture *f, const struct members_log *log, uint64_t term,
                         uint64_t first, uint64_t last) {
    struct raft_change changes[ENTRIES_MAX];
    uint32_t count = 0;
    note("an append in term %ju, with the entries", (uintmax_t)term);
    for (uint64_t index = first; index <= last; index++) {
        bool is_change = log->entries[index].type == RAFT_ENTRY_CONFIGURATION;
        note("  %ju of term %ju%s%s", (uintmax_t)index, (uintmax_t)log->entries[index].term,
             is_change ? ": " : "", is_change ? text_of(&log->in_force[index]) : "");
        if (is_change) changes[count++] = (struct raft_change){index, log->in_force[index]};
    }
    struct raft_message append = {.type = RAFT_MESSAGE_APPEND,
                                  .from = 2,
                                  .to = 1,
                                  .from_replica = 2,
                                  .term = term,
                                  .log_index = first - 1,
                                  .log_term = log->entries[first - 1].term,
                                  .first_index = first,
                                  .entries = &log->entries[first],
                                  .entry_count = (uint32_t)(last + 1 - first),
                                  .changes = changes,
                                  .change_count = count};
    struct raft_event event = {.type = RAFT_EVENT_MESSAGE, .now_ns = f->now_ns, .message = &append};
    assert_status(STATUS_OK, raft_step(f->raft, &event, &f->update));
}

static void expect_recorded(const struct raft *raft, const struct members_log *log) {
    size_t count = 1;
    for (uint64_t index = 2; index <= raft_log_last(&raft->log); index++) {
        if (raft_log_at(&raft->log, index)->type != RAFT_ENTRY_CONFIGURATION) continue;
        assert_holds(3, count < raft->members.count && raft->members.changes[count].index == index,
                     "members.changes[%zu] should be the configuration of entry %ju", count,
                     (uintmax_t)index);
        if (raft_log_has(&raft->log, index, log->entries[index].term))
            expect_configuration(&log->in_force[index],
                                 &raft->members.changes[count].configuration);
        count++;
    }
    assert_model(3, count, raft->members.count);
}

PROPERTY_TEST("membership", 3, recorded_configurations_follow_any_sequence_of_appends, 500) {
    struct fixture f = member_of("1 2 3");
    struct members_log log = {.entries[1].term = 1, .in_force[1] = members("1 2 3"), .last = 1};
    uint64_t match = 1; /* the two logs are equal up to here */
    for (uint64_t term = 2; draw_more(term - 2, 3); term++) {
        match = draw_u64(1, match);
        draw_leaders_log(&log, match, term);
        for (size_t i = 0; log.last > 1 && draw_more(i, 3); i++) {
            uint64_t first = draw_u64(2, match < log.last ? match + 1 : match),
                     last = draw_u64(first, log.last);
            send_entries(&f, &log, term, first, last);
            if (last > match) match = last;
            expect_recorded(f.raft, &log);
        }
    }
    fixture_free(&f);
}

/* Only the result of take_appended makes the quorum follow the log. */
EXHAUSTIVE_TEST("membership", 3, quorum_follows_a_configuration_that_is_added_replaced_or_removed) {
    static const char *const texts[] = {NULL, "1 2 3-", "1 2 3 4l"};
    struct fixture f = member_of("1 2 3");
    for (uint64_t term = 2; term <= 3; term++) {
        const char *text = draw_from(texts);
        note("in term %ju, entry 2 becomes %s", (uintmax_t)term, text ? text : "a no-op");
        get_entry(&f, term, 1, text, 0);
        assert_holds(3, f.raft->quorum.joint == (text == texts[1]),
                     "take_appended must return true when the configurations have changed");
    }
    fixture_free(&f);
}

/* ---- a leader's changes --------------------------------------------------------------------- */

/* In term 2, with `second` (a configuration, or NULL for a no-op) as entry 2 and a no-op as entry
 * 3. Returns whether it is a leader that is ready and is not transferring its leadership. */
static bool draw_member(struct fixture *f, const char *second) {
    struct raft_configuration first = members("1 2 3 4l");
    struct raft_change change = {2, members(second ? second : "")};
    struct raft_entry entries[] = {
        {.term = 1 + draw_below(2), .type = second ? RAFT_ENTRY_CONFIGURATION : RAFT_ENTRY_NOOP},
        {.term = 2, .type = RAFT_ENTRY_NOOP}};
    struct raft_options options = options_for(&first);
    options.hard_state = (struct raft_hard_state){2, 1};
    options.entries = entries;
    options.entry_count = 2;
    options.changes = &change;
    options.change_count = second != NULL;
    *f = fixture_from(&options);
    struct raft *raft = f->raft;
    raft->role = draw_role();
    raft->leader = raft->role == RAFT_LEADER;
    raft->commit = 1 + draw_below(3);
    raft->applied = 1 + draw_below(raft->commit);
    raft->transfer =
        (struct raft_transfer){.heir = 2, .term = 1 + draw_below(2), .give_up_ns = UINT64_MAX};
    note("a %s in term 2, with commit %ju and applied %ju%s", raft_role_name(raft->role),
         (uintmax_t)raft->commit, (uintmax_t)raft->applied,
         raft_heir(raft) ? ", during a leadership transfer" : "");
    note("its log: 1 of term 1 (1 2 3 4l), 2 of term %ju (%s), 3 of term 2",
         (uintmax_t)entries[0].term, second ? second : "a no-op");
    return raft->role == RAFT_LEADER && raft->transfer.term != 2 && raft->commit > 1 &&
           entries[raft->commit - 2].term == 2;
}

static void expect_appended_change(struct fixture *f, bool appended, const char *text,
                                   uint32_t size_bytes) {
    assert_holds(1, raft_log_last(&f->raft->log) == 3u + appended, "%s",
                 appended ? "no configuration is appended"
                          : "a configuration is appended too early");
    if (appended) {
        struct raft_configuration expected = members(text);
        expect_configuration(&expected, raft_configuration(f->raft));
        assert_model(0, size_bytes, raft_log_at(&f->raft->log, 4)->size_bytes);
    }
    raft_update_deinit(&f->update);
    raft_free(f->raft);
}

EXHAUSTIVE_TEST("membership", 1,
                every_request_for_a_change_is_appended_or_gets_the_first_error_that_applies) {
    static const char *const seconds[] = {NULL, "1 2 3 4l", "1 2 3- 4l"};
    const char *second = draw_from(seconds);
    struct fixture f;
    bool ready = draw_member(&f, second), valid = !draw_bool();
    struct raft_configuration wanted = members(valid ? "1 2 4" : "1 2 5");
    enum status expected = valid ? STATUS_OK : STATUS_INVALID;
    if (!ready || second == seconds[2] || (second && f.raft->applied < 2)) expected = STATUS_BUSY;
    if (f.raft->role != RAFT_LEADER || f.raft->transfer.term == 2) expected = STATUS_NOT_LEADER;
    note("raft_on_change(raft, {.change = {.wanted = %s, .size_bytes = 33}})", text_of(&wanted));
    assert_status(expected,
                  raft_on_change(f.raft, &(struct raft_event){.change = {&wanted, 33}}, &f.update));
    expect_appended_change(&f, expected == STATUS_OK, "1 2 3- 4+", 33);
}

EXHAUSTIVE_TEST("membership", 1,
                only_a_ready_leader_leaves_a_joint_configuration_and_only_a_committed_one) {
    struct fixture f;
    bool ready = draw_member(&f, "1 2 3- 4+");
    note("try_to_leave_joint(raft, update)");
    raft_track_members(f.raft, &(struct raft_event){.type = RAFT_EVENT_TICK}, &f.update);
    expect_appended_change(&f, ready, "1 2 4", 0);
}
