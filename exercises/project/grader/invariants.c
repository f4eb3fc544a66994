/* invariants.c - compares each report of a node with its previous one, and with those of its group.
 * The rules of elections are here, and those of logs in logs.c.
 *
 * The rules are Figure 3 of the Raft paper, and the rules of Figure 2 from which it follows. The
 * latter break first, so they are checked first. Every check must hold for every correct Raft,
 * also with pre-vote, and with syncs in the background. */
#include "invariants.h"

#include <stdarg.h>
#include <stdio.h>

#include "moments.h"
#include "recorder.h"
#include "replicas.h"

enum { STATE_INTERVAL_MS = 20 };

struct replica replicas[PROJECT_NODES_MAX + 1];
static struct group groups[GROUPS + 1];

static bool is_behind(struct position a, struct position b) {
    return a.term < b.term || (a.term == b.term && a.index < b.index);
}

/* Empty if the node was never seen in that term, or too long ago. */
static struct ballot ballot_of(unsigned node, uint64_t term) {
    struct ballot ballot = replicas[node].ballots[term % TERMS_KEPT];
    return ballot.term == term ? ballot : (struct ballot){0};
}

static void trace_state(unsigned node) {
    static const char *const roles[] = {"follower", "candidate", "leader"};
    struct replica *replica = &replicas[node];
    const struct report *report = &replica->report;
    replica->is_untraced = false;
    replica->traced_ms = cluster_now_ms();
    trace_format("state", node,
                 "role=%s term=%" PRIu64 " vote=%u snapshot=%" PRIu64 " last=%" PRIu64
                 " last_term=%" PRIu64 " commit=%" PRIu64 " applied=%" PRIu64 " us=%" PRIu64,
                 roles[report->role], report->term, report->voted_for, report->snapshot_index,
                 ENTRY_OF(last_of(replica)), report->commit_index, applied_index_of(node),
                 cluster_now_us());
}

void invariants_trace_states(void) {
    for (unsigned node = 1; node <= cluster_size(); node++)
        if (replicas[node].is_untraced) trace_state(node);
}

void invariants_blame_entry(unsigned node, uint64_t index) {
    const struct group *group = &groups[cluster_group_of(node)];
    uint64_t stored_us =
        index < group->slot_count ? group->slots[index].stored_us[node % GROUP_SIZE] : 0;
    grader_blame("entry", "%" PRIu64, index);
    if (stored_us > 0) grader_blame("stored_us", "%" PRIu64, stored_us);
}

void invariants_fail(const char *step, unsigned node, const char *rule, const char *format, ...) {
    char evidence[2048];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(evidence, sizeof(evidence), format, arguments);
    va_end(arguments);
    trace_event("rule", node, step, rule);
    grader_blame("rule", "%s", rule);
    if (node) grader_blame("node", "%u", node);
    grader_fail(FAILURE_BROKEN_RULE, TOPIC_NONE, "Broken rule: %s. %s", rule, evidence);
}

static void check_recovered_vote(const struct change *change) {
    const struct report *now = &change->replica->report;
    struct ballot sent = change->replica->sent_vote;
    if (sent.voted_for == 0 || disks_syncs_in_background(change->node)) return;
    if (now->term < sent.term || (now->term == sent.term && now->voted_for == 0))
        invariants_fail(step_of(change, ""), change->node,
                        "a vote is durable before it is sent, and survives a restart",
                        "Node %u voted for node %u in term %" PRIu64
                        ", and has restarted in term %" PRIu64 " %s. It could vote again.",
                        change->node, sent.voted_for, sent.term, now->term,
                        now->voted_for ? "with an older vote" : "without a vote");
}

static void check_new_vote(const struct change *change) {
    const struct report *now = &change->replica->report, *old = &change->old;
    unsigned node = change->node, candidate = now->voted_for;
    struct ballot theirs = ballot_of(candidate, now->term);
    /* Some designs store the known leader in place of the vote. */
    if (theirs.won) return;
    if (now->term == old->term && old->voted_for != 0)
        invariants_fail("3.2", node, "a node votes once in a term",
                        "In term %" PRIu64 ", node %u had voted for node %u, and has now %s.",
                        now->term, node, old->voted_for,
                        candidate ? mem_printf("voted for node %u", candidate)
                                  : "cleared its vote. Only a higher term may clear it");
    /* The log may have changed in the same turn, before or after the vote. */
    struct position own = last_of(change->replica);
    if (candidate != node && theirs.was_candidate && is_behind(theirs.last, own) &&
        is_behind(theirs.last, change->old_last))
        invariants_fail(own.index == now->snapshot_index ? "" : "3.5", node,
                        "a node votes only for a log that is at least as up to date as its own",
                        "In term %" PRIu64 ", node %u, whose log ends with " ENTRY
                        ", voted for node %u, whose log ends with " ENTRY
                        ". The last terms decide, and the indexes only if those are equal.",
                        now->term, node, ENTRY_OF(own), candidate, ENTRY_OF(theirs.last));
}

/* A node that has moved on may have voted in the turn in which it did so. */
static bool may_have_voted(unsigned voter, unsigned candidate, uint64_t term) {
    unsigned vote = ballot_of(voter, term).voted_for;
    return vote == candidate || (vote == 0 && replicas[voter].report.term > term);
}

static void check_new_leader(const struct change *change) {
    const struct report *now = &change->replica->report;
    const struct group *group = change->group;
    unsigned node = change->node, votes = 0;
    FOR_EACH_MEMBER(member, node) votes += may_have_voted(member, node, now->term);
    bool lacks_votes = votes <= group_size() / 2 && replicas[node].sent_vote.voted_for != 0;
    FOR_EACH_MEMBER(member, node) {
        if (member != node && ballot_of(member, now->term).won)
            invariants_fail("", node, "a term has at most one leader",
                            "Node %u became the leader of term %" PRIu64 ", and now node %u leads "
                            "it too%s.",
                            member, now->term, node,
                            change->old.role == REPORT_LEADER
                                ? ". It has adopted that term without stepping down"
                                : "");
    }
    if (lacks_votes)
        invariants_fail("3.2", node, "a leader has the votes of a majority, in its own term",
                        "Node %u leads term %" PRIu64 ", in which %u of %u nodes voted for it. %s",
                        node, now->term, votes, group_size(),
                        change->old.role == REPORT_LEADER
                            ? "It has adopted that term without stepping down."
                            : "Has it counted a vote twice, or one of an earlier election?");
    if (now->term_at && now->term > group->committed_in_term &&
        !holds(change->replica, group->committed))
        invariants_fail("", node, "a leader has every committed entry",
                        "Node %u has committed " ENTRY ". Node %u lacks it, and leads term %" PRIu64
                        ".",
                        group->committed_by, ENTRY_OF(group->committed), node, now->term);
}

static void check_election(const struct change *change) {
    struct replica *replica = change->replica;
    const struct report *now = &replica->report, *old = &change->old;
    struct ballot *ballot = &replica->ballots[now->term % TERMS_KEPT];
    bool is_new_term = now->term != old->term;
    bool is_new_vote = is_new_term ? now->voted_for != 0 : now->voted_for != old->voted_for;
    if (replica->has_restarted)
        check_recovered_vote(change);
    else if (now->term < old->term)
        invariants_fail("3.2", change->node, "a node's term never decreases",
                        "Node %u went from term %" PRIu64 " to term %" PRIu64 ".", change->node,
                        old->term, now->term);
    else if (is_new_vote)
        check_new_vote(change);

    if (ballot->term != now->term) *ballot = (struct ballot){.term = now->term};
    if (is_new_vote && !replica->has_restarted) {
        if (!ballot_of(now->voted_for, now->term).won) ballot->voted_for = now->voted_for;
        if (moments_is_sending(change->node, now->voted_for)) replica->sent_vote = *ballot;
        moment_happens(MOMENT_VOTES, change->node, now->voted_for);
    }
    if (now->role == old->role && !is_new_term) return;
    if (now->role == REPORT_CANDIDATE) {
        ballot->was_candidate = true;
        ballot->last = last_of(replica);
    } else if (now->role == REPORT_LEADER) {
        check_new_leader(change);
        ballot->won = true;
        moment_happens(MOMENT_ELECTED, change->node, 0);
    }
}

static bool is_valid(const struct report *report) {
    return report->role <= REPORT_LEADER && report->voted_for <= cluster_size() &&
           report->snapshot_index <= report->last_index &&
           report->last_index <= (report->term_at ? REPORTED_INDEX_MAX : 0);
}

void report_raft(struct env *env, const struct report *report) {
    if (env_fault_died(env)) return;
    unsigned node = cluster_node_of(env);
    struct replica *replica = &replicas[node];
    struct change change = {.node = node,
                            .replica = replica,
                            .group = &groups[cluster_group_of(node)],
                            .old = replica->report,
                            .old_last = last_of(replica)};
    const struct report *old = &change.old;
    if (!is_valid(report))
        invariants_fail("", node, "a report follows project_report.h",
                        "Node %u reports a vote for node %u, and a log from %" PRIu64 " to %" PRIu64
                        ".",
                        node, report->voted_for, report->snapshot_index, report->last_index);
    replica->report = *report;
    if (report->term_at) logs_read(&change);
    replica->is_untraced |=
        report->last_index != old->last_index || report->commit_index != old->commit_index;
    if (!replica->has_reported || replica->has_restarted || change.removed.index > 0 ||
        report->role != old->role || report->term != old->term ||
        report->voted_for != old->voted_for || report->snapshot_index != old->snapshot_index ||
        (replica->is_untraced && cluster_now_ms() >= replica->traced_ms + STATE_INTERVAL_MS))
        trace_state(node);
    recorder_report(node);
    check_election(&change);
    if (report->term_at) {
        logs_check(&change);
        applied_check(node, report->snapshot_index, report->commit_index);
    }
    replica->has_reported = true;
    replica->has_restarted = false;
}

void invariants_node_starts(unsigned node) {
    replicas[node].has_restarted = replicas[node].has_reported;
    applied_node_starts(node);
}

unsigned invariants_leader(unsigned group) {
    unsigned leader = 0;
    for (unsigned node = 1; node <= cluster_size(); node++) {
        const struct report *report = &replicas[node].report;
        if (cluster_group_of(node) == group && cluster_is_up(node) &&
            report->role == REPORT_LEADER && report->term >= replicas[leader].report.term)
            leader = node;
    }
    return leader;
}

uint64_t invariants_term(unsigned group) {
    uint64_t term = 0;
    for (unsigned node = 1; node <= cluster_size(); node++)
        if (cluster_group_of(node) == group && replicas[node].report.term > term)
            term = replicas[node].report.term;
    return term;
}

void invariants_expect_stable_leader(const char *step, uint64_t term) {
    if (invariants_term(1) > term + 2)
        invariants_fail(step, 0, "without faults, a leader stays",
                        "The term rose from %" PRIu64 " to %" PRIu64 ". Heartbeats must be more "
                        "frequent than election timeouts, and must restart a follower's timer.",
                        term, invariants_term(1));
}

void invariants_await_followers(void) {
    for (unsigned node = 1; node <= cluster_size(); node++) {
        const struct report *report = &replicas[node].report;
        uint64_t goal = groups[cluster_group_of(node)].committed.index, began_ms = cluster_now_ms();
        while (cluster_is_up(node) && report->commit_index < goal) {
            if (cluster_now_ms() > began_ms + PROGRESS_TIMEOUT_MS)
                grader_fail(FAILURE_NO_PROGRESS, TOPIC_NONE,
                            "A node does not catch up, although all links work. After %d s, node "
                            "%u has committed up to entry %" PRIu64 " of %" PRIu64
                            ", and its log ends with " ENTRY
                            ". Does the leader go back after a rejection, and send again what "
                            "was lost? Does the node learn the commit index?",
                            PROGRESS_TIMEOUT_MS / 1000, node, report->commit_index, goal,
                            ENTRY_OF(last_of(&replicas[node])));
            client_sleep(20);
        }
    }
}
