/* raft_fixture.c - see raft_fixture.h. */
#include "raft_fixture.h"

#include <stdlib.h>
#include <string.h>

enum { MAX_TEST_ENTRIES = 64 };

static uint32_t parse_terms(const char *text, struct raft_entry *out) {
    uint32_t count = 0;
    char *end;
    for (;; text = end) {
        unsigned long term = strtoul(text, &end, 10);
        if (end == text) return count;
        out[count++] =
            (struct raft_entry){.term = term, .type = RAFT_ENTRY_NORMAL, .size_bytes = 8};
    }
}

struct fixture fixture_from(const struct raft_options *options) {
    struct fixture fixture = {.now_ns = options->now_ns, .voters = options->voter_count};
    struct error error;
    assert_ok(raft_new(options, &fixture.raft, &error), &error);
    raft_update_init(&fixture.update);
    return fixture;
}

static struct fixture started(size_t voters, uint64_t term, uint64_t vote, const char *log_terms,
                              uint64_t applied, uint64_t now_ns, bool plain) {
    uint64_t ids[RAFT_MAX_VOTERS];
    struct raft_entry entries[MAX_TEST_ENTRIES];
    for (size_t i = 0; i < voters; i++)
        ids[i] = i + 1;
    struct raft_options options = {.node_id = 1,
                                   .voters = ids,
                                   .voter_count = voters,
                                   .seed = 1,
                                   .now_ns = now_ns,
                                   .hard_state = {term, vote},
                                   .entries = entries,
                                   .entry_count = parse_terms(log_terms, entries),
                                   .applied_index = applied,
                                   .plain = plain};
    return fixture_from(&options);
}

struct fixture fixture_plain(size_t voters, uint64_t term, uint64_t vote, const char *log_terms,
                             uint64_t applied) {
    return started(voters, term, vote, log_terms, applied, 1000 * MS, true);
}

struct fixture fixture_new(size_t voters, uint64_t term, uint64_t vote, const char *log_terms,
                           uint64_t applied) {
    struct fixture fixture = started(voters, term, vote, log_terms, applied, 750 * MS, false);
    fixture.now_ns += 250 * MS;
    return fixture;
}

void fixture_free(struct fixture *fixture) {
    raft_check_invariants(fixture->raft);
    raft_update_deinit(&fixture->update);
    raft_free(fixture->raft);
}

enum status fixture_event(struct fixture *fixture, struct raft_event event) {
    event.now_ns = fixture->now_ns;
    enum status status = raft_step(fixture->raft, &event, &fixture->update);
    raft_check_invariants(fixture->raft);
    return status;
}

enum status fixture_receive(struct fixture *fixture, struct raft_message message) {
    if (message.to == 0) message.to = 1;
    return fixture_event(fixture,
                         (struct raft_event){.type = RAFT_EVENT_MESSAGE, .message = &message});
}

void fixture_pass(struct fixture *fixture, uint64_t ns) {
    fixture->now_ns += ns;
    assert_status(STATUS_OK, fixture_event(fixture, (struct raft_event){.type = RAFT_EVENT_TICK}));
}

enum status fixture_propose(struct fixture *fixture, uint32_t count) {
    struct raft_entry entries[MAX_TEST_ENTRIES];
    for (uint32_t i = 0; i < count; i++)
        entries[i] = (struct raft_entry){.type = RAFT_ENTRY_NORMAL, .size_bytes = 8};
    return fixture_event(
        fixture, (struct raft_event){.type = RAFT_EVENT_PROPOSE, .propose = {entries, count}});
}

void fixture_persisted(struct fixture *fixture) {
    struct raft_status status = raft_status(fixture->raft);
    assert_status(STATUS_OK,
                  fixture_event(fixture, (struct raft_event){.type = RAFT_EVENT_PERSISTED,
                                                             .index = status.last_index,
                                                             .term = status.last_term}));
}

void fixture_applied(struct fixture *fixture, uint64_t index) {
    assert_status(STATUS_OK, fixture_event(fixture, (struct raft_event){.type = RAFT_EVENT_APPLIED,
                                                                        .index = index}));
}

enum status fixture_read(struct fixture *fixture, uint64_t read_id) {
    return fixture_event(fixture, (struct raft_event){.type = RAFT_EVENT_READ, .read_id = read_id});
}

void fixture_finish(struct fixture *fixture) {
    raft_finish(fixture->raft, &fixture->update);
    raft_check_invariants(fixture->raft);
}

void fixture_clear(struct fixture *fixture) { raft_update_clear(&fixture->update); }

enum status fixture_append(struct fixture *fixture, uint64_t term, uint64_t index,
                           uint64_t index_term, const char *terms, uint64_t commit) {
    struct raft_entry entries[MAX_TEST_ENTRIES];
    struct raft_message message = {.type = RAFT_MESSAGE_APPEND,
                                   .from = 2,
                                   .term = term,
                                   .log_index = index,
                                   .log_term = index_term,
                                   .first_index = index + 1,
                                   .entries = entries,
                                   .entry_count = parse_terms(terms, entries),
                                   .commit = commit};
    return fixture_receive(fixture, message);
}

static void receive_answer(struct fixture *fixture, struct raft_message message) {
    if (fixture_receive(fixture, message) == STATUS_OK) return;
    fail_msg("node %d %s the append after entry %d, and reports a match index of %d; the leader's "
             "log ends at %d, and it treats this reply as INVALID",
             (int)message.from, message.reject ? "rejects" : "accepts", (int)message.log_index,
             (int)message.match_index, (int)raft_status(fixture->raft).last_index);
}

void fixture_accept(struct fixture *fixture, uint64_t from, uint64_t match) {
    struct raft_message message = {.type = RAFT_MESSAGE_APPEND_REPLY,
                                   .from = from,
                                   .term = raft_status(fixture->raft).term,
                                   .log_index = match,
                                   .match_index = match};
    receive_answer(fixture, message);
}

void fixture_refuse(struct fixture *fixture, uint64_t from, uint64_t after, uint64_t hint_index,
                    uint64_t hint_term) {
    struct raft_message message = {.type = RAFT_MESSAGE_APPEND_REPLY,
                                   .from = from,
                                   .term = raft_status(fixture->raft).term,
                                   .log_index = after,
                                   .reject = true,
                                   .hint_index = hint_index,
                                   .hint_term = hint_term};
    receive_answer(fixture, message);
}

void fixture_time_out(struct fixture *fixture) { fixture_pass(fixture, 500 * MS); }

static void all_grant(struct fixture *fixture, enum raft_message_type type, uint64_t term) {
    for (uint64_t from = 2; from <= fixture->voters; from++)
        assert_status(STATUS_OK,
                      fixture_receive(fixture, (struct raft_message){
                                                   .type = type, .from = from, .term = term}));
}

void fixture_become_candidate(struct fixture *fixture) {
    uint64_t term = raft_status(fixture->raft).term;
    fixture_time_out(fixture);
    if (raft_status(fixture->raft).role == RAFT_CANDIDATE &&
        raft_status(fixture->raft).term == term)
        fail_msg("the node started an election, but its term is still %d: each election must "
                 "increment it",
                 (int)term);
    if (raft_status(fixture->raft).role != RAFT_PRE_CANDIDATE)
        return; /* a plain core asks nobody */
    fixture_clear(fixture);
    all_grant(fixture, RAFT_MESSAGE_PRE_VOTE_REPLY, raft_status(fixture->raft).term + 1);
}

void fixture_win(struct fixture *fixture) {
    fixture_become_candidate(fixture);
    fixture_clear(fixture);
    all_grant(fixture, RAFT_MESSAGE_VOTE_REPLY, raft_status(fixture->raft).term);
    if (raft_status(fixture->raft).role == RAFT_LEADER) return;
    if (fixture->voters > 1) fail_msg("node 1 has every vote, but did not become leader");
    fail_msg("node 1 is the only voter. It started an election but did not become leader, although "
             "its own vote is a majority");
}

void fixture_become_leader(struct fixture *fixture) {
    fixture_win(fixture);
    fixture_finish(fixture);
}

void fixture_become_ready(struct fixture *fixture) {
    fixture_become_leader(fixture);
    fixture_persisted(fixture);
    uint64_t last = raft_status(fixture->raft).last_index;
    for (uint64_t from = 2; from <= fixture->voters; from++)
        fixture_accept(fixture, from, last);
    if (raft_status(fixture->raft).commit != last)
        fail_msg("every node has the leader's first entry on its disk, but it was not committed: a "
                 "leader must count the copies again when a match index advances");
    fixture_applied(fixture, last);
    fixture_finish(fixture);
    fixture_clear(fixture);
    /* The followers learn that it is committed. */
    fixture_pass(fixture, 50 * MS);
    fixture_finish(fixture);
    fixture_clear(fixture);
    for (uint64_t from = 2; from <= fixture->voters; from++)
        fixture_accept(fixture, from, last);
    fixture_clear(fixture);
}

const struct raft_outgoing *fixture_find(const struct fixture *fixture, enum raft_message_type type,
                                         uint64_t to) {
    const struct raft_outgoing *found = NULL;
    for (size_t i = 0; i < fixture->update.message_count; i++) {
        const struct raft_outgoing *each = &fixture->update.messages[i];
        if (each->message.type != type || each->message.to != to) continue;
        assert_null(found);
        found = each;
    }
    return found;
}

const struct raft_message *fixture_sent(const struct fixture *fixture, enum raft_message_type type,
                                        uint64_t to) {
    const struct raft_outgoing *found = fixture_find(fixture, type, to);
    if (!found) fail_msg("no %s was sent to node %d", raft_message_name(type), (int)to);
    return &found->message;
}

size_t fixture_count(const struct fixture *fixture, enum raft_message_type type) {
    size_t count = 0;
    for (size_t i = 0; i < fixture->update.message_count; i++)
        count += fixture->update.messages[i].message.type == type;
    return count;
}

void assert_role(const struct fixture *fixture, enum raft_role role, uint64_t term) {
    struct raft_status status = raft_status(fixture->raft);
    if (status.role != role || status.term != term)
        fail_msg("the node is a %s in term %d, and should be a %s in term %d",
                 raft_role_name(status.role), (int)status.term, raft_role_name(role), (int)term);
}

void assert_commit(const struct fixture *fixture, uint64_t index) {
    uint64_t commit = raft_status(fixture->raft).commit;
    if (commit != index)
        fail_msg("the node's commit index is %d, and should be %d", (int)commit, (int)index);
}

void assert_persisted(const struct fixture *fixture, uint64_t index) {
    uint64_t persisted = raft_status(fixture->raft).persisted;
    if (persisted != index)
        fail_msg("the node's durable index is %d, and should be %d", (int)persisted, (int)index);
}

void assert_log(const struct fixture *fixture, const char *terms) {
    struct buf text = BUF_INIT;
    struct raft_status status = raft_status(fixture->raft);
    for (uint64_t i = status.first_index; i <= status.last_index; i++) {
        struct raft_entry entry;
        assert_true(raft_entry_at(fixture->raft, i, &entry));
        buf_printf(&text, "%s%llu", text.len > 0 ? " " : "", (unsigned long long)entry.term);
    }
    buf_append_byte(&text, 0);
    if (strcmp((const char *)text.data, terms) != 0)
        fail_msg("the terms of the log's entries are \"%s\", and should be \"%s\"",
                 (const char *)text.data, terms);
    buf_deinit(&text);
}
