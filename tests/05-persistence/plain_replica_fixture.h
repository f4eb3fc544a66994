/* plain_replica_fixture.h - node 1 of three, on a disk that can fail. Tests play the other two. */
#ifndef CAIRN_PLAIN_REPLICA_FIXTURE_H
#define CAIRN_PLAIN_REPLICA_FIXTURE_H

#include <stdio.h>

#include "codec.h"
#include "env_fault.h"
#include "env_uv.h"
#include "mem.h"
#include "plain_replica.h"
#include "property.h"

enum { ENTRIES_MAX = 64, TURNS_MAX = 8, TEXT_BYTES = 2048 };

/* What the replica has done with the current update. */
struct observed {
    const struct raft_update *update;
    uint64_t sent; /* bit i: message i */
    const char *first_acknowledgement;
    uint64_t synced_at_acknowledgement;
};

static struct node {
    struct env *machine, *env;
    const char *dir;
    struct raft_host host;
    struct plain_replica replica;
    struct raft_update next_update;
    bool stepped;
    uint64_t now_ns, applied;
    struct buf payloads[ENTRIES_MAX + 1];
    struct observed turn;
} node;

static struct error error;

static inline struct raft_status core(void) { return raft_status(node.replica.raft); }

/* The host, which checks each call. */

static inline struct buf *payload_at(uint64_t index) {
    assert_holds(0, index >= 1 && index <= ENTRIES_MAX, "there is no entry %ju", (uintmax_t)index);
    return &node.payloads[index];
}

static inline struct slice get_payload(struct raft_host *host, uint64_t index) {
    (void)host;
    return buf_slice(payload_at(index));
}

static inline void set_payload(struct raft_host *host, uint64_t index, struct slice payload) {
    (void)host;
    buf_clear(payload_at(index));
    buf_append_slice(payload_at(index), payload);
}

static inline void step(struct raft_event event) {
    event.now_ns = node.now_ns;
    assert_status(STATUS_OK, raft_step(node.replica.raft, &event, &node.next_update));
    node.stepped = true;
}

static inline void observe_acknowledgement(const char *what) {
    if (node.turn.first_acknowledgement != NULL) return;
    node.turn.first_acknowledgement = what;
    node.turn.synced_at_acknowledgement = wal_synced(node.replica.wal);
}

static inline void host_step(struct raft_host *host, struct raft_event event) {
    (void)host;
    if (event.type == RAFT_EVENT_PERSISTED)
        observe_acknowledgement("RAFT_EVENT_PERSISTED");
    else
        assert_holds(4, event.type == RAFT_EVENT_APPLIED && event.index <= node.applied,
                     "expected RAFT_EVENT_PERSISTED, or RAFT_EVENT_APPLIED for an applied entry");
    step(event);
}

static inline void host_send(struct raft_host *host, const struct raft_message *message) {
    (void)host;
    for (size_t i = 0; i < node.turn.update->message_count; i++) {
        const struct raft_outgoing *outgoing = &node.turn.update->messages[i];
        const struct raft_message *listed = &outgoing->message;
        if ((node.turn.sent >> i & 1) || listed->type != message->type ||
            listed->to != message->to || listed->term != message->term ||
            listed->reject != message->reject || listed->match_index != message->match_index)
            continue;
        node.turn.sent |= UINT64_C(1) << i;
        if (outgoing->after_persist) observe_acknowledgement(raft_message_name(message->type));
        return;
    }
    assert_holds(0, false, "a message was sent twice, or is not in the update");
}

static inline void host_apply(struct raft_host *host, uint64_t index) {
    (void)host;
    assert_holds(4, node.turn.update != NULL && index <= node.turn.update->commit,
                 "entry %ju was applied before an update said that it is committed",
                 (uintmax_t)index);
    assert_holds(4, index == node.applied + 1, "entry %ju was applied, but entry %ju is next",
                 (uintmax_t)index, (uintmax_t)node.applied + 1);
    node.applied = index;
}

/* Starting and stopping. */

static inline struct raft_options core_options(void) {
    static const uint64_t voters[] = {1, 2, 3};
    return (struct raft_options){.node_id = 1, .voters = voters, .voter_count = 3, .plain = true};
}

static inline void set_up(void) {
    struct log log;
    log_init_stderr(&log, LOG_ERROR);
    node = (struct node){.machine = env_uv_new(&log),
                         .dir = harness_memory_tmpdir(),
                         .host = {get_payload, set_payload, host_step, host_send, host_apply},
                         .replica.host = &node.host};
    node.env = env_fault_new(node.machine, 1);
    raft_update_init(&node.next_update);
}

static inline void open_wal(wal_replay replay, void *arg) {
    struct wal **wal = &node.replica.wal;
    assert_ok(wal_open(node.env, node.dir, &plain_wal_options, replay, arg, wal, &error), &error);
}

/* Starts a new node without plain_replica_open, which may not be written yet. */
static inline void start_empty(void) {
    struct raft_options options = core_options();
    set_up();
    open_wal(NULL, NULL);
    assert_ok(raft_new(&options, &node.replica.raft, &error), &error);
}

static inline void cut_power(void) {
    plain_replica_close(&node.replica);
    env_fault_clear(node.env);
    env_fault_power_loss(node.env, LOSE_ALL_UNSYNCED);
    raft_update_deinit(&node.next_update);
    for (uint64_t index = 1; index <= ENTRIES_MAX; index++)
        buf_deinit(payload_at(index));
    node.applied = 0;
    node.turn = (struct observed){0};
}

static inline enum status open_replica(void) {
    return plain_replica_open(&node.replica, node.env, node.dir, core_options(), &error);
}

static inline void restart(void) {
    note("the power fails, and the node restarts");
    cut_power();
    assert_ok(open_replica(), &error);
    assert_holds(0, node.replica.wal && node.replica.raft, "open must set the WAL and the core");
    assert_holds(4, core().commit == 0 && node.replica.applied == 0,
                 "a recovered entry counts as committed or applied, but it is only saved");
}

static inline void tear_down(void) {
    cut_power();
    env_uv_free(node.machine);
    env_fault_free(node.env);
}

/* Events. In a string of payloads, each letter is one entry, and '-' is an empty no-op entry. */

static inline struct raft_entry entry_of(uint64_t term, char letter) {
    if (letter == '-') return (struct raft_entry){.term = term, .type = RAFT_ENTRY_NOOP};
    return (struct raft_entry){.term = term, .type = RAFT_ENTRY_NORMAL, .size_bytes = 1};
}

static inline struct slice payload_of(const char *letter) {
    return *letter == '-' ? SLICE_EMPTY : slice_of(letter, 1);
}

static inline void receive(enum raft_message_type type, struct raft_message message) {
    message.type = type;
    message.to = 1;
    step((struct raft_event){.type = RAFT_EVENT_MESSAGE, .message = &message});
}

static inline void request_vote(uint64_t candidate, uint64_t term) {
    note("node %ju requests a vote in term %ju", (uintmax_t)candidate, (uintmax_t)term);
    receive(RAFT_MESSAGE_VOTE, (struct raft_message){.from = candidate,
                                                     .term = term,
                                                     .log_index = core().last_index,
                                                     .log_term = core().last_term});
}

static inline void append(uint64_t term, uint64_t first, const char *letters, uint64_t commit) {
    struct raft_entry entries[ENTRIES_MAX];
    struct raft_message message = {.from = 2, .term = term, .entries = entries, .commit = commit};
    note("the leader of term %ju sends \"%s\" from index %ju on, with commit index %ju",
         (uintmax_t)term, letters, (uintmax_t)first, (uintmax_t)commit);
    message.first_index = first;
    message.log_index = first - 1;
    if (first > 1) message.log_term = plain_replica_entry(&node.replica, first - 1).term;
    for (size_t i = 0; letters[i] != '\0'; i++) {
        entries[message.entry_count++] = entry_of(term, letters[i]);
        set_payload(&node.host, first + i, payload_of(&letters[i]));
    }
    receive(RAFT_MESSAGE_APPEND, message);
}

/* Carrying out updates. */

static inline struct raft_update take_update(void) {
    raft_finish(node.replica.raft, &node.next_update);
    struct raft_update update = node.next_update;
    raft_update_init(&node.next_update);
    node.stepped = false;
    return update;
}

static inline enum status save(void) {
    struct raft_update update = take_update();
    enum status status = plain_replica_save(&node.replica, &update, &error);
    raft_update_deinit(&update);
    return status;
}

static inline void check_turn(const struct raft_update *update) {
    const struct observed *turn = &node.turn;
    assert_holds(1,
                 turn->first_acknowledgement == NULL ||
                     turn->synced_at_acknowledgement >= wal_end(node.replica.wal),
                 "%s was sent before the update was synced", turn->first_acknowledgement);
    for (size_t i = 0; i < update->message_count; i++)
        assert_holds(0, turn->sent >> i & 1, "the update's %s message was not sent",
                     raft_message_name(update->messages[i].message.type));
    assert_holds(0, core().persisted == core().last_index,
                 "the core needs RAFT_EVENT_PERSISTED with index %ju and that entry's term, %ju",
                 (uintmax_t)core().last_index, (uintmax_t)core().last_term);
    assert_holds(4, node.applied == update->commit, "entry %ju is committed but was not applied",
                 (uintmax_t)node.applied + 1);
    assert_holds(0, core().applied == node.applied,
                 "the core needs RAFT_EVENT_APPLIED with index %ju", (uintmax_t)node.applied);
    assert_model(4, node.applied, node.replica.applied);
}

static inline enum status take_turn(void) {
    struct raft_update update = take_update();
    node.turn = (struct observed){.update = &update};
    enum status status = plain_replica_turn(&node.replica, &update, &error);
    if (status == STATUS_OK) check_turn(&update);
    node.turn.update = NULL;
    raft_update_deinit(&update);
    return status;
}

static inline void run_until_idle(void) {
    for (int turns = 0; node.stepped; turns++) {
        assert_holds(0, turns < TURNS_MAX,
                     "the node never becomes idle: a turn with nothing new passed an event");
        assert_ok(take_turn(), &error);
    }
}

static inline void win_election(void) {
    note("node 1 times out, and wins the election");
    node.now_ns += NS_PER_S;
    step((struct raft_event){.type = RAFT_EVENT_TICK});
    run_until_idle();
    receive(RAFT_MESSAGE_VOTE_REPLY, (struct raft_message){.from = 3, .term = core().term});
    set_payload(&node.host, core().last_index, SLICE_EMPTY);
}

/* State as text, so that a failure shows all of it. */

struct text {
    char chars[TEXT_BYTES];
    size_t len;
};

static inline void describe(struct text *text, struct plain_record record) {
    char *end = text->chars + text->len;
    size_t room = TEXT_BYTES - text->len;
    char payload[32];
    if (record.type == RECORD_HARD_STATE)
        snprintf(end, room, "[term %ju vote %ju]", (uintmax_t)record.hard_state.term,
                 (uintmax_t)record.hard_state.vote);
    else
        snprintf(end, room, "[%ju: term %ju %s%s]", (uintmax_t)record.index,
                 (uintmax_t)record.entry.term, record.entry.type == RAFT_ENTRY_NOOP ? "no-op" : "",
                 slice_print(record.payload, payload, sizeof(payload)));
    text->len += strlen(end);
}

static inline enum status describe_record(void *text, uint64_t position, uint8_t type,
                                          struct slice bytes, struct error *failure) {
    struct plain_record record;
    (void)position;
    TRY(plain_record_decode(type, bytes, &record, failure));
    describe(text, record);
    return STATUS_OK;
}

static inline struct text describe_state(struct recovered_state state) {
    struct text text = {0};
    describe(&text, (struct plain_record){RECORD_HARD_STATE, .hard_state = state.hard_state});
    for (uint64_t index = 1; index <= state.count; index++)
        describe(&text, (struct plain_record){.type = RECORD_ENTRY,
                                              .index = index,
                                              .entry = state.entries[index - 1],
                                              .payload = get_payload(&node.host, index)});
    return text;
}

static inline struct text describe_core(void) {
    struct raft_entry entries[ENTRIES_MAX];
    struct recovered_state state = {.hard_state = {core().term, core().vote}, .entries = entries};
    for (; state.count < core().last_index; state.count++)
        entries[state.count] = plain_replica_entry(&node.replica, state.count + 1);
    return describe_state(state);
}

static inline void assert_text(int invariant, const char *what, const char *expected,
                               struct text actual) {
    assert_holds(invariant, strcmp(expected, actual.chars) == 0, "%s should be %s, but is %s", what,
                 expected, actual.len > 0 ? actual.chars : "empty");
}

static inline void assert_wal_holds(const char *expected) {
    struct text records = {0};
    cut_power();
    open_wal(describe_record, &records);
    assert_text(2, "after a power failure, the WAL", expected, records);
}

static inline enum status replay_entry(uint64_t index, uint64_t term, const char *letter) {
    struct buf bytes = BUF_INIT;
    note("replay entry %ju of term %ju, \"%s\"", (uintmax_t)index, (uintmax_t)term, letter);
    put_u64le(&bytes, index);
    put_u64le(&bytes, term);
    put_u8(&bytes, entry_of(term, *letter).type);
    buf_append_slice(&bytes, payload_of(letter));
    enum status status =
        plain_replica_replay(&node.replica, 0, RECORD_ENTRY, buf_slice(&bytes), &error);
    buf_deinit(&bytes);
    return status;
}

static inline void assert_replay_finds(int invariant, const char *expected) {
    cut_power();
    open_wal(plain_replica_replay, &node.replica);
    assert_text(invariant, "the recovered state", expected, describe_state(node.replica.recovered));
}

static inline void fail_next(enum fault_kind fault) {
    env_fault_arm(node.env, fault, env_fault_operations(node.env));
}

#endif
