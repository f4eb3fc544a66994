/* test_raft_rules_extended.c - each rule of Raft's extensions, on a node in a random state. */
#include "raft_state.h"

enum { CASES = 1000 };

/* ---- pre-vote and check-quorum -------------------------------------------------------------- */

PROPERTY_TEST("pre-vote", 2,
              any_pre_vote_request_gets_the_first_verdict_that_applies_and_changes_nothing,
              2 * CASES) {
    struct drawn_node node;
    draw_node(&node, draw_role(), 2);
    struct raft *raft = node.raft;
    raft->heard_from = draw_below(4);
    raft->heard_from += raft->heard_from == 1;
    raft->heard_ns = draw_past(TIMEOUT_NS);
    expect_unchanged(&node);
    note("heard_from = %ju; heard_ns was %ju ns ago, and election_timeout_ns is %ju",
         (uintmax_t)raft->heard_from, (uintmax_t)(NOW_NS - raft->heard_ns), (uintmax_t)TIMEOUT_NS);
    bool up_to_date;
    struct raft_message request =
        draw_vote_request(&node, draw_near(raft->term + 1) - draw_chance(10), &up_to_date);
    enum raft_decision_type expected = up_to_date ? RAFT_WOULD_VOTE : RAFT_VOTE_LOG_IS_OLDER;
    if (NOW_NS - raft->heard_ns < TIMEOUT_NS)
        expected = raft->heard_from ? RAFT_VOTE_LEADER_IS_ALIVE : RAFT_VOTE_JUST_STARTED;
    if (raft->role == RAFT_LEADER) expected = RAFT_VOTE_LEADS_ITSELF;
    if (request.term <= raft->term) expected = RAFT_VOTE_TERM_IS_OLD;
    note("judge_pre_vote(raft, message)");
    assert_status(STATUS_OK, raft_on_pre_vote(raft, &request, &node.update));
    expect_verdict(&node, expected);
    expect_state(&node, 1);
}

PROPERTY_TEST("pre-vote", 1, any_node_starts_a_pre_vote_without_changing_its_term_or_vote, CASES) {
    struct drawn_node node;
    draw_node(&node, (enum raft_role)draw_below(RAFT_LEADER), 0);
    size_t peers = node.raft->quorum.peer_count;
    for (size_t i = 0; i < peers; i++)
        node.raft->quorum.votes[i] = (enum raft_vote)draw_below(3);
    node.expected.election_deadline_ns = node.raft->election_deadline_ns = NOW_NS;
    note("its election timeout expires: ask_first(raft, update)");
    raft_guard_leader(node.raft, NULL, &node.update);
    if (peers == 0) {
        expect_election(&node, 0);
    } else {
        node.expected.role = RAFT_PRE_CANDIDATE;
        if (node.raft->leader == 0) node.expected.leader = 0; /* to keep it does no harm */
        node.timer = TIMER_RESTARTS;
    }
    for (size_t i = 0; i < peers; i++) {
        const struct raft_message *request = expect_message(&node, i, RAFT_MESSAGE_PRE_VOTE, i + 2);
        assert_model(1, node.expected.term + 1, request->term);
    }
    expect_state(&node, peers);
}

PROPERTY_TEST("pre-vote", 1, any_pre_vote_reply_counts_unless_it_is_stale, 2 * CASES) {
    struct drawn_node node;
    draw_node(&node, draw_chance(30) ? draw_role() : RAFT_PRE_CANDIDATE, 1);
    enum raft_election result;
    struct raft_message reply = draw_vote_reply(&node, &result);
    if (!reply.reject) reply.term = draw_near(reply.term + 1);
    bool counts = node.raft->role == RAFT_PRE_CANDIDATE &&
                  (reply.reject || reply.term == node.raft->term + 1);
    note("raft_on_pre_vote_reply(raft, {.from = 2, .term = %ju, .reject = %d})",
         (uintmax_t)reply.term, reply.reject);
    assert_status(STATUS_OK, raft_on_pre_vote_reply(node.raft, &reply, &node.update));
    bool won = counts && result == RAFT_ELECTION_WON;
    if (won) expect_election(&node, 0);
    if (counts && result == RAFT_ELECTION_LOST) expect_follower(&node, node.expected.term, 0);
    assert_holds(1,
                 (counts && result != RAFT_ELECTION_OPEN) ||
                     (node.raft->quorum.votes[0] != RAFT_VOTE_MISSING) == counts,
                 "the reply %s", counts ? "is not counted" : "is stale, but it is counted");
    expect_state(&node, won ? node.raft->quorum.peer_count : 0);
}

/* Stepping down a moment early is harmless, so no reply is a nanosecond short of the timeout. */
PROPERTY_TEST("pre-vote", 3, any_leader_steps_down_once_a_majority_has_been_silent_for_a_timeout,
              CASES) {
    static const uint64_t ages_ms[] = {0, 125, 249, 250, 251};
    struct drawn_node node;
    draw_node(&node, RAFT_LEADER, 0);
    uint64_t heard_ns[PEERS_MAX + 1] = {NOW_NS};
    for (size_t i = 0; i < node.raft->quorum.peer_count; i++) {
        uint64_t age_ms = draw_from(ages_ms);
        note("node %zu replied %ju ms ago", i + 2, (uintmax_t)age_ms);
        heard_ns[i + 1] = node.raft->quorum.peers[i].heard_ns = NOW_NS - age_ms * MS;
    }
    expect_unchanged(&node);
    note("check_quorum(raft), with an election timeout of 250 ms");
    raft_guard_leader(node.raft, NULL, &node.update);
    if (majority_value(heard_ns, node.raft->quorum.peer_count + 1) + TIMEOUT_NS <= NOW_NS)
        expect_follower(&node, node.expected.term, 0);
    expect_state(&node, 0);
}

/* ---- reads ---------------------------------------------------------------------------------- */

enum { READS_MAX = 30 };

struct reads_model {
    uint64_t rounds[READS_MAX];  /* of each read; 0: none yet */
    uint64_t indexes[READS_MAX]; /* the least that it may be given */
    size_t count, started, released;
    uint64_t echoes[PEERS_MAX + 1]; /* ours first */
};

static uint64_t id_of(size_t read) { return UINT64_MAX - read; }

static void end_turn(struct drawn_node *node, struct reads_model *model) {
    struct raft *raft = node->raft;
    uint64_t before = raft->reads.round;
    bool ready = term_at(node, raft->commit) == raft->term,
         begins = ready && model->started < model->count;
    for (size_t i = 0; i < raft->quorum.peer_count; i++)
        raft->quorum.peers[i].hurry = false;
    note("the iteration ends%s", model->started < model->count ? ": begin_round" : "");
    raft_begin_read_round(raft, &node->update);
    assert_holds(
        ready ? 2 : 3, begins ? raft->reads.round > before : raft->reads.round == before,
        "reads.round went from %ju to %ju, but %s", (uintmax_t)before, (uintmax_t)raft->reads.round,
        begins ? "these reads need a new round" : "no entry of the leader's term is committed");
    for (size_t i = 0; i < raft->quorum.peer_count; i++)
        assert_model(0, begins, raft->quorum.peers[i].hurry);
    for (; begins && model->started < model->count; model->started++) {
        model->rounds[model->started] = raft->reads.round;
        model->indexes[model->started] = raft->commit;
    }
    model->echoes[0] = node->expected.reads.round = raft->reads.round;
}

static void expect_released(struct drawn_node *node, struct reads_model *model) {
    uint64_t confirmed = majority_value(model->echoes, node->raft->quorum.peer_count + 1);
    size_t first = model->released;
    while (model->released < model->started && model->rounds[model->released] <= confirmed)
        model->released++;
    assert_holds(2, node->update.read_count == model->released,
                 "%zu reads have been released, expected %zu", node->update.read_count,
                 model->released);
    for (size_t i = first; i < model->released; i++) {
        const struct raft_read_ready *read = &node->update.reads[i];
        assert_holds(0, read->read_id == id_of(i), "another read is released in place of read %zu",
                     i + 1);
        assert_holds(1, read->index >= model->indexes[i] && read->index <= node->raft->commit,
                     "read %zu is released at index %ju, expected %ju", i + 1,
                     (uintmax_t)read->index, (uintmax_t)model->indexes[i]);
    }
    assert_model(0, model->count - model->released, node->raft->reads.count);
}

PROPERTY_TEST("reads", 2, random_reads_are_released_in_order_when_a_majority_has_echoed_their_round,
              CASES) {
    struct drawn_node node;
    draw_node(&node, RAFT_LEADER, 0);
    struct raft *raft = node.raft;
    struct reads_model model = {.echoes = {draw_bool() ? UINT32_MAX : 0}};
    node.expected.reads.round = raft->reads.round = model.echoes[0];
    for (size_t i = 0; draw_more(i, READS_MAX); i++) {
        size_t operation = draw_below(7);
        if (operation < 2) {
            note("raft_on_read for read %zu", model.count + 1);
            assert_status(STATUS_OK,
                          raft_on_read(raft, &(struct raft_event){.read_id = id_of(model.count++)},
                                       &node.update));
        } else if (operation < 4) {
            end_turn(&node, &model);
        } else if (operation == 4 && raft->commit < node.last) {
            note("entry %ju is committed", (uintmax_t)(node.expected.commit = ++raft->commit));
        } else if (raft->quorum.peer_count > 0) {
            size_t peer = 1 + draw_below(raft->quorum.peer_count);
            uint64_t round =
                draw_bool() ? draw_u64(model.echoes[peer], raft->reads.round) : raft->reads.round;
            note("node %zu acknowledges round %ju", peer + 1, (uintmax_t)round);
            model.echoes[peer] = round;
            raft_hear_echo(raft, &(struct raft_message){.from = peer + 1, .read_round = round},
                           &node.update);
        }
        expect_released(&node, &model);
    }
    expect_state(&node, 0);
}

PROPERTY_TEST("reads", 0, any_node_but_a_leader_rejects_a_read, 50) {
    struct drawn_node node;
    draw_node(&node, (enum raft_role)draw_below(RAFT_LEADER), 1);
    assert_status(STATUS_NOT_LEADER,
                  raft_on_read(node.raft, &(struct raft_event){.read_id = 7}, &node.update));
    assert_model(0, 0, node.raft->reads.count);
    expect_state(&node, 0);
}

/* ---- snapshots ------------------------------------------------------------------------------ */

static void expect_announcement(const struct drawn_node *node, size_t index,
                                const struct progress *progress) {
    const struct raft_message *announcement =
        expect_message(node, index, RAFT_MESSAGE_SNAPSHOT, progress->node);
    assert_model(0, progress->snapshot_index, announcement->log_index);
    assert_model(0, progress->snapshot_term, announcement->log_term);
}

PROPERTY_TEST("snapshots", 0, any_followers_get_their_snapshots_requested_repeated_or_timed_out,
              CASES) {
    struct drawn_node node;
    draw_node(&node, RAFT_LEADER, 1);
    struct raft *raft = node.raft;
    for (struct progress *peer = raft->quorum.peers;
         peer < raft->quorum.peers + raft->quorum.peer_count; peer++) {
        size_t state = draw_below(3);
        if (state == 1 && node.start > 0) {
            peer->next = node.start;
            note("node %ju needs entry %ju, which was compacted", (uintmax_t)peer->node,
                 (uintmax_t)peer->next);
        } else if (state == 2) {
            progress_need_snapshot(peer);
            progress_snapshot_staged(peer, 7, 2, draw_past(10 * TIMEOUT_NS));
            /* either may happen */
            peer->snapshot_ns -= peer->snapshot_ns == NOW_NS - 10 * TIMEOUT_NS;
            peer->sent_ns = NOW_NS - HEARTBEAT_NS;
            note("node %ju is due a heartbeat; its snapshot_ns was %ju ns ago (the timeout is %ju)",
                 (uintmax_t)peer->node, (uintmax_t)(NOW_NS - peer->snapshot_ns),
                 (uintmax_t)(10 * TIMEOUT_NS));
        }
    }
    expect_unchanged(&node);
    note("raft_send_snapshots(raft, update), at now_ns = %ju", (uintmax_t)NOW_NS);
    raft_send_snapshots(raft, &node.update);
    size_t requests = 0, announcements = 0;
    for (size_t i = 0; i < raft->quorum.peer_count; i++) {
        struct progress *expected = &node.expected.quorum.peers[i];
        if (expected->next == node.start) {
            assert_holds(0,
                         requests < node.update.snapshot_to_count &&
                             node.update.snapshot_to[requests] == expected->node,
                         "update->snapshot_to[%zu] should be %ju", requests,
                         (uintmax_t)expected->node);
            requests++;
            progress_need_snapshot(expected);
        } else if (expected->state == PROGRESS_SNAPSHOT &&
                   NOW_NS - expected->snapshot_ns >= 10 * TIMEOUT_NS) {
            progress_snapshot_failed(expected);
        } else if (expected->state == PROGRESS_SNAPSHOT) {
            expect_announcement(&node, announcements++, expected);
        }
    }
    assert_model(0, requests, node.update.snapshot_to_count);
    expect_state(&node, announcements);
}

PROPERTY_TEST("snapshots", 0, any_report_about_a_snapshot_takes_effect_unless_it_is_stale, CASES) {
    struct drawn_node node;
    draw_node(&node, draw_chance(30) ? draw_role() : RAFT_LEADER, 1);
    node.raft->applied = node.raft->commit;
    note("it has applied its log up to the commit index, and compacted it");
    raft_log_compact(&node.raft->log, node.raft->applied);
    struct progress *peer = &node.raft->quorum.peers[0];
    peer->state = draw_chance(40) ? (enum progress_state)draw_below(2) : PROGRESS_SNAPSHOT;
    expect_unchanged(&node);
    struct raft_event event = {.node = draw_chance(15) ? 9 : 2, .index = 7, .term = 3};
    event.ok = !draw_bool();
    note("its progress for node 2: %s; now_ns = %ju", progress_state_name(peer->state),
         (uintmax_t)NOW_NS);
    note("raft_on_snapshot_sent(raft, {.node = %ju, .ok = %d, .index = 7, .term = 3})",
         (uintmax_t)event.node, event.ok);
    bool current =
        node.raft->role == RAFT_LEADER && event.node == 2 && peer->state == PROGRESS_SNAPSHOT;
    assert_status(STATUS_OK, raft_on_snapshot_sent(node.raft, &event, &node.update));
    struct progress *expected = &node.expected.quorum.peers[0];
    if (current && !event.ok) progress_snapshot_failed(expected);
    if (current && event.ok) {
        progress_snapshot_staged(expected, 7, 3, NOW_NS);
        expect_announcement(&node, 0, expected);
    }
    expect_state(&node, current && event.ok);
}

PROPERTY_TEST("snapshots", 2, any_snapshot_is_installed_unless_the_log_has_its_last_entry, CASES) {
    struct drawn_node node;
    draw_node(&node, RAFT_FOLLOWER, 1);
    struct raft *expected = &node.expected;
    struct raft_message snapshot = {.from = 2,
                                    .to = 1,
                                    .term = expected->term,
                                    .log_index = draw_u64(expected->commit + 1, node.last + 2)};
    snapshot.log_term =
        term_at(&node, snapshot.log_index < node.last ? snapshot.log_index : node.last);
    bool may_differ = term_at(&node, node.last) != expected->term; /* else it is the leader's log */
    if (snapshot.log_term == 0 || (draw_chance(30) && may_differ))
        snapshot.log_term = expected->term;
    if (draw_chance(25)) {
        expected->install = node.raft->install =
            (struct raft_install){node.last + 5, expected->term};
        note("it is installing a snapshot up to %ju", (uintmax_t)expected->install.index);
    }
    note("node 2 announces a snapshot up to (%ju, term %ju)", (uintmax_t)snapshot.log_index,
         (uintmax_t)snapshot.log_term);
    assert_status(STATUS_OK, raft_on_snapshot(node.raft, &snapshot, &node.update));
    expected->leader = expected->heard_from = 2;
    expected->heard_ns = NOW_NS;
    node.timer = TIMER_RESTARTS;
    struct raft_install begun = {0};
    if (expected->install.index == 0 && term_at(&node, snapshot.log_index) == snapshot.log_term)
        expected->commit = snapshot.log_index;
    else if (expected->install.index == 0)
        expected->install = begun = (struct raft_install){snapshot.log_index, snapshot.log_term};
    assert_model(2, begun.index, node.update.install.index);
    assert_model(2, begun.term, node.update.install.term);
    if (expected->install.index > 0) {
        const struct raft_message *reply = expect_message(&node, 0, RAFT_MESSAGE_APPEND_REPLY, 2);
        assert_model(3, snapshot.log_index, reply->log_index);
        assert_model(3, expected->install.index, reply->hint_index);
        assert_model(3, 0, reply->match_index);
        assert_model(3, false, reply->reject);
    }
    expect_state(&node, 1);
}

PROPERTY_TEST("snapshots", 4, any_log_restarts_after_an_installed_snapshot, CASES) {
    struct drawn_node node;
    draw_node(&node, RAFT_FOLLOWER, 1);
    struct raft *expected = &node.expected;
    struct raft_event event = {.index = draw_u64(expected->commit + 1, node.last + 2)};
    event.term = expected->term - (expected->term > 1 && draw_bool());
    node.raft->install = (struct raft_install){event.index, event.term};
    note("raft_on_snapshot_installed(raft, {.index = %ju, .term = %ju})", (uintmax_t)event.index,
         (uintmax_t)event.term);
    assert_status(STATUS_OK, raft_on_snapshot_installed(node.raft, &event, &node.update));
    node.start = node.last = expected->commit = expected->applied = expected->durable.index =
        event.index;
    node.terms[0] = event.term;
    expected->durable.term_floor = expected->term;
    if (expected->leader != 0) {
        const struct raft_message *reply = expect_message(&node, 0, RAFT_MESSAGE_APPEND_REPLY, 2);
        assert_model(4, event.index, reply->match_index);
        assert_model(3, true, node.update.messages[0].after_persist);
    }
    expect_state(&node, expected->leader != 0);
}

/* ---- leases and transfers ------------------------------------------------------------------- */

/* A ready leader. Reads may have started rounds between those of its lease, and after them. */
static void draw_lease(struct drawn_node *node) {
    draw_node(node, RAFT_LEADER, 0);
    struct raft *raft = node->raft;
    raft->commit = node->last;
    uint64_t number = raft->reads.round = 40, begun_ns = draw_past(HEARTBEAT_NS / 2);
    note("everything is committed now; reads.round = 40, now_ns = %ju", (uintmax_t)NOW_NS);
    bool full = draw_chance(25);
    for (size_t i = 0; full ? i < RAFT_LEASE_ROUNDS : draw_more(i, 4);
         i++, number--, begun_ns -= 25 * MS) {
        number -= draw_bool();
        raft->lease.rounds[i] = (struct raft_lease_round){number, begun_ns};
        note("rounds[%zu] = {.number = %ju, .begun_ns = %ju}", i, (uintmax_t)number,
             (uintmax_t)begun_ns);
    }
    expect_unchanged(node);
}

PROPERTY_TEST("leases", 1, any_lease_starts_a_new_round_exactly_when_its_newest_is_too_old, CASES) {
    struct drawn_node node;
    draw_lease(&node);
    const struct raft_lease_round *before = node.expected.lease.rounds,
                                  *rounds = node.raft->lease.rounds;
    bool is_due = NOW_NS - before[0].begun_ns >= HEARTBEAT_NS / 2;
    note("keep_asking(raft), with heartbeat_interval_ns = %ju", (uintmax_t)HEARTBEAT_NS);
    raft_begin_lease_round(node.raft);
    assert_model(1, is_due ? NOW_NS : before[0].begun_ns, rounds[0].begun_ns);
    if (is_due) {
        assert_holds(1, rounds[0].number > 40,
                     "the new round has the number %ju, which earlier messages may have carried",
                     (uintmax_t)rounds[0].number);
        node.expected.reads.round = rounds[0].number;
    }
    assert_holds(1, !memcmp(before, rounds + is_due, (RAFT_LEASE_ROUNDS - 1) * sizeof(*rounds)),
                 "earlier rounds have changed");
    expect_state(&node, 0);
}

PROPERTY_TEST("leases", 1,
              any_lease_ends_after_the_newest_recorded_round_that_a_majority_has_echoed,
              2 * CASES) {
    struct drawn_node node;
    draw_lease(&node);
    uint64_t echoes[PEERS_MAX + 1] = {40}, expected = 0, oldest = 34;
    if (node.expected.lease.rounds[RAFT_LEASE_ROUNDS - 1].number > 0)
        oldest = node.expected.lease.rounds[RAFT_LEASE_ROUNDS - 1].number;
    for (size_t i = 0; i < node.raft->quorum.peer_count; i++) {
        echoes[i + 1] = node.raft->quorum.peers[i].read_round =
            draw_chance(10) ? 0 : draw_u64(oldest - 1, 40);
        note("node %zu has acknowledged round %ju", i + 2, (uintmax_t)echoes[i + 1]);
    }
    uint64_t confirmed = majority_value(echoes, node.raft->quorum.peer_count + 1);
    for (size_t i = RAFT_LEASE_ROUNDS; i-- > 0;) {
        struct raft_lease_round round = node.expected.lease.rounds[i];
        if (round.number > 0 && round.number <= confirmed)
            expected = round.begun_ns + TIMEOUT_NS / 8 * 7;
    }
    note("end_of_lease(raft), with lease_length_ns(raft) = %ju", (uintmax_t)(TIMEOUT_NS / 8 * 7));
    assert_model(1, expected, raft_lease_end(node.raft));
    expect_state(&node, 0);
}

PROPERTY_TEST("leases", 0, any_transfer_starts_afresh_or_fails_with_the_first_error_that_applies,
              CASES) {
    struct drawn_node node;
    draw_node(&node, draw_chance(25) ? draw_role() : RAFT_LEADER, 1);
    struct raft *raft = node.raft;
    uint64_t heir = draw_bool() ? 2 : 0, term = raft->term - draw_bool(),
             target = draw_below(PEERS_MAX + 3);
    node.expected.transfer = raft->transfer =
        (struct raft_transfer){heir, term, NOW_NS + 1, draw_bool()};
    note("transfer = {.heir = %ju, .term = %ju, .asked = %d}; now_ns = %ju", (uintmax_t)heir,
         (uintmax_t)term, raft->transfer.asked, (uintmax_t)NOW_NS);
    note("raft_on_transfer(raft, {.node = %ju})", (uintmax_t)target);
    enum status expected = heir && term == raft->term ? STATUS_BUSY : STATUS_OK;
    if (target < 2 || target > raft->quorum.peer_count + 1) expected = STATUS_INVALID;
    if (raft->role != RAFT_LEADER) expected = STATUS_NOT_LEADER;
    assert_status(expected,
                  raft_on_transfer(raft, &(struct raft_event){.node = target}, &node.update));
    if (expected == STATUS_OK)
        node.expected.transfer =
            (struct raft_transfer){target, raft->term, NOW_NS + TIMEOUT_NS, false};
    expect_state(&node, 0);
}

PROPERTY_TEST("leases", 3, any_leader_that_asks_its_target_gives_up_its_lease, 100) {
    struct drawn_node node;
    draw_node(&node, RAFT_LEADER, 1);
    struct raft *raft = node.raft;
    size_t peer = draw_below(raft->quorum.peer_count);
    raft->applied = raft->commit = raft->quorum.peers[peer].match = node.last;
    raft->transfer = (struct raft_transfer){peer + 2, raft->term, NOW_NS + TIMEOUT_NS, false};
    expect_unchanged(&node);
    note("the target, node %zu, has caught up: ask_heir(raft, update)", peer + 2);
    raft_hand_over(raft, &node.update);
    expect_message(&node, 0, RAFT_MESSAGE_TIMEOUT_NOW, peer + 2);
    node.expected.transfer.asked = true;
    node.expected.lease.given_up_term = raft->term;
    expect_state(&node, 1);
}

PROPERTY_TEST("leases", 5, any_target_starts_a_flagged_election_only_for_its_own_leader, CASES) {
    struct drawn_node node;
    draw_node(&node, draw_chance(30) ? draw_role() : RAFT_FOLLOWER, 2);
    struct raft *raft = node.raft;
    if (raft->role == RAFT_PRE_CANDIDATE && draw_bool())
        note("it still knows leader %ju", (uintmax_t)(raft->leader = 2));
    if (draw_chance(20))
        note("it is installing a snapshot up to %ju",
             (uintmax_t)(raft->install.index = node.last + 1));
    expect_unchanged(&node);
    size_t earlier = draw_below(3);
    for (size_t i = 0; i < earlier; i++)
        raft_post(raft, &node.update, i == 0 ? RAFT_MESSAGE_VOTE : RAFT_MESSAGE_APPEND_REPLY, 2);
    struct raft_message message = {.from = draw_chance(25) ? 3 : 2, .to = 1, .term = raft->term};
    note("raft_on_timeout_now(raft, {.from = %ju}), with %zu earlier messages in the update",
         (uintmax_t)message.from, earlier);
    bool obeys =
        raft->role == RAFT_FOLLOWER && raft->leader == message.from && raft->install.index == 0;
    assert_status(STATUS_OK, raft_on_timeout_now(raft, &message, &node.update));
    if (obeys) expect_election(&node, earlier);
    for (size_t i = 0; i < node.update.message_count; i++)
        assert_holds(5, node.update.messages[i].message.transfer == (i >= earlier),
                     "message %zu %s the transfer flag", i + 1, i >= earlier ? "lacks" : "has");
    expect_state(&node, earlier + (obeys ? raft->quorum.peer_count : 0));
}
