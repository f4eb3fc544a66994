/* test_leader_model.c - random commits, votes, decisions and probes at one range, against a table
 * of values with the logical time of their last write. Sets of keys are masks of bits. */
#include <stdio.h>

#include "mem.h"
#include "property.h"
#include "txn_stage.h"

enum { KEYS = 4, CLIENTS = 3, OPERATIONS = 20 };
static const char *const keys[KEYS + 1] = {"a", "b", "bb", "c", "d"};

static struct database {
    char values[KEYS][8];
    size_t written_at[KEYS], now;
} model;

static void open_range(void) {
    struct node_options options = {.nobody_resolves = true, .borders = {"m"}};
    options.remembered_writes = draw_chance(30) ? 2 : 0;
    if (options.remembered_writes) note("the leader remembers only two recent writes");
    stage_open(options);
    model = (struct database){0};
    for (size_t key = 0; key < KEYS; key++)
        memcpy(model.values[key], NOTHING, sizeof(NOTHING));
}

/* value NULL: a deletion. */
static void model_write(size_t key, const char *value) {
    snprintf(model.values[key], sizeof(model.values[key]), "%s", value ? value : NOTHING);
    model.written_at[key] = ++model.now;
}

static unsigned changed_since(size_t time) {
    unsigned changed = 0;
    for (size_t key = 0; key < KEYS; key++)
        changed |= (unsigned)(model.written_at[key] > time) << key;
    return changed;
}

static void change_leader(void) {
    note("the range gets a new leader");
    stage_change_leader(0);
}

/* ---- whole transactions --------------------------------------------------------------------- */

PROPERTY_TEST("validation.4", 1, a_commit_waits_exactly_if_a_latch_conflicts_with_one_of_its_keys,
              60) {
    size_t latched = draw_below(KEYS), written = draw_below(KEYS);
    bool is_exclusive = draw_bool(), waits = false;
    stage_open((struct node_options){0});
    struct txn *txn = begins();
    for (size_t key = 0; key < KEYS; key++) {
        bool is_read = draw_bool(), is_written = key == written || draw_chance(25);
        if (is_read) note("a transaction reads \"%s\"", keys[key]);
        if (is_read) reads(txn, keys[key], 0);
        if (is_written) note("a transaction writes \"%s\"", keys[key]);
        if (is_written) writes(txn, keys[key], "v");
        waits |= key == latched && (is_written || (is_read && is_exclusive));
    }
    note("another command holds a %s latch on \"%s\"", is_exclusive ? "write" : "read",
         keys[latched]);
    somebody_latches(keys[latched], is_exclusive ? SPAN_WRITE : SPAN_READ);
    expect_commit(waits ? STATUS_DEADLINE : STATUS_OK, txn, "The transaction commits");
    stage_close();
}

struct client {
    struct txn *txn;
    struct database snapshot;
    unsigned read, written, deleted;
};

static void commit_client(struct client *client, int name, const char *value) {
    bool conflicts = client->written != 0 && (client->read & changed_since(client->snapshot.now));
    note("T%d commits", name);
    expect_commit(conflicts ? STATUS_CONFLICT : STATUS_OK, client->txn,
                  conflicts ? "A key that it read has changed"
                            : "Nothing that it must validate has changed");
    for (size_t key = 0; key < KEYS && !conflicts; key++)
        if (client->written >> key & 1) model_write(key, client->deleted >> key & 1 ? NULL : value);
    *client = (struct client){0};
}

static void run_client(struct client *client, int name) {
    const char value[] = {(char)('0' + name), '\0'};
    size_t key = draw_below(KEYS), choice = draw_below(8);
    if (!client->txn) client->txn = begins();
    if (client->written >> key & 1 || choice == 7) {
        commit_client(client, name, value);
    } else if (choice < 4) {
        if (client->read == 0) client->snapshot = model;
        client->read |= 1u << key;
        note("T%d reads \"%s\"", name, keys[key]);
        assert_string_equal(client->snapshot.values[key], reads(client->txn, keys[key], 0));
    } else {
        note("T%d %s \"%s\"", name, choice == 6 ? "deletes" : "writes", keys[key]);
        writes(client->txn, keys[key], choice == 6 ? NULL : value);
        client->written |= 1u << key;
        client->deleted |= (unsigned)(choice == 6) << key;
    }
}

PROPERTY_TEST("validation.4", 2, a_commit_is_rejected_exactly_if_something_that_it_read_has_changed,
              100) {
    struct client clients[CLIENTS] = {{0}};
    open_range();
    for (size_t i = 0; draw_more(i, 2 * OPERATIONS); i++) {
        size_t chosen = draw_below(CLIENTS);
        run_client(&clients[chosen], (int)chosen + 1);
        if (draw_chance(10)) change_leader();
    }
    for (size_t key = 0; key < KEYS; key++)
        expect_read(model.values[key], keys[key], "All commits are over");
    stage_close();
}

static void commit_doctor(void *txn) {
    static int arrivals;
    assert_status(arrivals++ == 0 ? STATUS_OK : STATUS_CONFLICT, txn_commit(txn, NULL));
}

RANDOM_TEST("validation.4", 1,
            of_the_two_concurrent_commits_of_the_worked_trace_the_second_is_rejected) {
    stage_open((struct node_options){0});
    somebody_writes("alice", "on");
    somebody_writes("bob", "on");
    struct txn *alice = begins(), *bob = begins();
    assert_string_equal("on", reads(alice, "bob", 0));
    assert_string_equal("on", reads(bob, "alice", 0));
    writes(alice, "alice", "home");
    writes(bob, "bob", "home");
    node_spawn(&stage, commit_doctor, alice);
    node_spawn(&stage, commit_doctor, bob);
    node_run(&stage);
    expect_read("on", "bob", "Bob's commit was rejected");
    stage_close();
}

/* ---- parts of transactions ------------------------------------------------------------------ */

#define NOT_VOTED ((Cairn__TxnOutcome)99)

struct voter {
    struct part part;
    size_t key, began_at; /* that it writes; the model's time */
    unsigned read, written;
    Cairn__TxnOutcome outcome;
    hlc_timestamp timestamp;
};

/* An earlier voter is older. */
static void draw_voter(struct voter *voter, int name) {
    static const char *const values[] = {"", "1", "2", "3", "4", "5"};
    size_t key = draw_below(KEYS), first = draw_below(KEYS),
           length = draw_below(KEYS + 1 - first) % 3;
    size_t kind = draw_below(6);
    hlc_timestamp now = this_moment();
    *voter = (struct voter){.key = key, .began_at = model.now, .outcome = NOT_VOTED};
    voter->part = (struct part){
        .id = {now, UINT64_MAX - (uint64_t)name}, .value = values[name], .read_timestamp = now};
    *(kind == 4 ? &voter->part.deletes : &voter->part.writes) = keys[key];
    voter->part.skip = kind == 5;
    if (length > 0) voter->part.reads = keys[first];
    if (length > 1) voter->part.reads_end = keys[first + length];
    voter->read = ((1u << length) - 1) << first;
    voter->written = voter->part.skip ? 0 : 1u << key;
    note("T%d %s \"%s\"%s%s%s%s", name,
         kind == 4   ? "deletes"
         : kind == 5 ? "has a skipped write of"
                     : "writes",
         keys[key], length > 0 ? ", and has read " : "", length > 0 ? keys[first] : "",
         length > 1 ? " up to " : "", length > 1 ? keys[first + length] : "");
}

/* The first prepared voter from `from` on whose latches conflict with these; or NULL. */
static const struct voter *blocker(const struct voter *from, const struct voter *end, unsigned read,
                                   unsigned written) {
    for (const struct voter *other = from; other < end; other++)
        if (other->outcome == OUTCOME(PREPARED) &&
            ((other->written & (read | written)) || ((other->read | 1u << other->key) & written)))
            return other;
    return NULL;
}

static void check_reply(struct voter *voter, struct verdict reply) {
    expect_answer(voter->outcome, reply, "That message arrives");
    if (voter->outcome == OUTCOME(PREPARED) && voter->timestamp == 0) {
        assert_holds(2, reply.timestamp > voter->part.read_timestamp,
                     "the yes vote does not carry the timestamp `now`");
        voter->timestamp = reply.timestamp;
    }
    assert_model(0, voter->timestamp, reply.timestamp);
}

static void send_prepare(struct voter *voters, size_t count, size_t i) {
    struct voter *voter = &voters[i];
    unsigned read = voter->read | 1u << voter->key;
    if (blocker(voter + 1, voters + count, read, voter->written)) return; /* it would wait */
    if (voter->outcome == NOT_VOTED)
        voter->outcome = blocker(voters, voter, read, voter->written)   ? OUTCOME(CROWDED)
                         : voter->read & changed_since(voter->began_at) ? OUTCOME(CONFLICT)
                                                                        : OUTCOME(PREPARED);
    note("PREPARE T%zu", i + 1);
    check_reply(voter, sends_prepare(&voter->part));
}

static void send_decide(struct voter *voter, size_t name, bool commits) {
    note("DECIDE T%zu: %s", name,
         commits ? "commit, at a later timestamp than its vote's" : "abort");
    voter->timestamp = commits ? this_moment() : 0;
    voter->outcome = commits ? OUTCOME(COMMITTED) : OUTCOME(ABANDONED);
    sends_decide(&voter->part, voter->timestamp);
    if (commits && voter->written)
        model_write(voter->key, voter->part.deletes ? NULL : voter->part.value);
}

static void try_key(const struct voter *voters, size_t count, size_t key) {
    const char *expected =
        blocker(voters, voters + count, 1u << key, 0) ? WAITS : model.values[key];
    note("another client reads \"%s\", and then writes it", keys[key]);
    expect_read(expected, keys[key], "That client reads");
    struct part blind = {.id = new_id(&stage), .writes = keys[key], .value = "x"};
    bool waits = blocker(voters, voters + count, 0, 1u << key) != NULL;
    bool write_waits_for_a_latch = sends_commit(&blind).status == STATUS_DEADLINE;
    assert_model(3, waits, write_waits_for_a_latch);
    if (!waits) model_write(key, "x");
}

static void run_voters(bool recovers) {
    struct voter voters[5];
    size_t count = 0;
    open_range();
    for (size_t i = 0; draw_more(i, OPERATIONS); i++) {
        size_t chosen = draw_below(count + (count < ARRAY_LEN(voters)));
        if (chosen == count) draw_voter(&voters[count++], (int)chosen + 1);
        struct voter *voter = &voters[chosen];
        size_t choice = draw_below(recovers ? 11 : 8);
        if (choice < 4) {
            send_prepare(voters, count, chosen);
        } else if (choice < 6) {
            if (voter->outcome == OUTCOME(PREPARED))
                send_decide(voter, chosen + 1, !draw_chance(35));
        } else if (choice < 8) {
            try_key(voters, count, draw_bool() ? voter->key : draw_below(KEYS));
        } else if (choice < 10) {
            if (voter->outcome == NOT_VOTED) voter->outcome = OUTCOME(ABANDONED);
            note("PROBE T%zu", chosen + 1);
            check_reply(voter, sends_probe(&voter->part));
        } else {
            change_leader();
        }
        node_check(&stage);
    }
    stage_close();
}

PROPERTY_TEST("two-phase.4", 4, votes_never_change_and_latches_last_until_the_decision, 100) {
    run_voters(false);
}

PROPERTY_TEST("coordinator.1", 1, probes_and_new_leaders_change_no_vote_and_lose_no_latch, 100) {
    run_voters(true);
}
