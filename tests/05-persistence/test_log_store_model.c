/* test_log_store_model.c - the log store against one array of entries for each group. */
#include <inttypes.h>
#include <string.h>

#include "log_store_fixture.h"
#include "property.h"

enum { GROUPS = 3, OPERATIONS = 40, LARGE_BYTES = 5000 /* three fill a segment */ };

struct logged {
    struct raft_entry entry;
    uint64_t position;
    uint8_t filler; /* every byte of the payload */
};

struct group_model {
    uint64_t id, start, start_term, snapshot, snapshot_term, term;
    struct raft_hard_state hard_state;
    struct logged entries[OPERATIONS];
    size_t count;
};

static struct slice payload_of(const struct logged *logged) {
    static uint8_t bytes[LARGE_BYTES];
    memset(bytes, logged->filler, logged->entry.size_bytes);
    return slice_of(bytes, logged->entry.size_bytes);
}

/* The entry replaces all but the first `kept`. */
static uint64_t append(struct fixture *f, struct group_model *model, size_t kept, uint32_t size) {
    struct logged *logged = &model->entries[kept];
    uint64_t index = model->start + kept + 1, end = log_store_end(f->store);
    *logged = (struct logged){.entry = {.term = model->term,
                                        .size_bytes = size,
                                        .type = size > 0 ? RAFT_ENTRY_NORMAL : RAFT_ENTRY_NOOP},
                              .filler = (uint8_t)end};
    model->count = kept + 1;
    note("log_store_append(group %" PRIu64 ", index %" PRIu64 ", term %" PRIu64 ", %u bytes)",
         model->id, index, model->term, size);
    assert_ok(log_store_append(f->store, model->id, index, logged->entry, payload_of(logged),
                               &logged->position, &f->error),
              &f->error);
    assert_holds(4, logged->position >= end && logged->position < log_store_end(f->store),
                 "*position is %" PRIu64 ", but the record was appended at %" PRIu64 " or later",
                 logged->position, end);
    assert_ok(log_store_sync_blocking(f->store, &f->error), &f->error);
    return logged->position;
}

static void compact(struct fixture *f, struct group_model *model, size_t dropped) {
    if (dropped > 0) model->start_term = model->entries[dropped - 1].entry.term;
    model->start += dropped;
    model->count -= dropped;
    model->snapshot = model->snapshot_term = 0;
    memmove(model->entries, model->entries + dropped, model->count * sizeof(struct logged));
    note("log_store_compact(group %" PRIu64 ", index %" PRIu64 ", term %" PRIu64 ")", model->id,
         model->start, model->start_term);
    log_store_compact(f->store, model->id, model->start, model->start_term);
}

static void install_snapshot(struct fixture *f, struct group_model *model, uint64_t ahead) {
    model->snapshot = model->start += ahead;
    model->snapshot_term = model->start_term = model->term;
    model->count = 0;
    note("log_store_install_snapshot(group %" PRIu64 ", index %" PRIu64 ", term %" PRIu64 ")",
         model->id, model->start, model->term);
    log_store_install_snapshot(f->store, model->id, model->start, model->term,
                               &log_store_group(f->store, model->id)->configuration);
}

static void begin_term(struct fixture *f, struct group_model *model, uint64_t term) {
    model->term = term;
    model->hard_state = (struct raft_hard_state){.term = term, .vote = 2};
    log_store_set_hard_state(f->store, model->id, model->hard_state);
}

static void restart(struct fixture *f) {
    note("sync, delete the segments that were given up, and restart (replay_entry_at)");
    restart_without_old_segments(f);
}

static void check_payload(struct fixture *f, uint64_t group, uint64_t index,
                          const struct logged *logged) {
    struct buf payload = BUF_INIT;
    enum status status = log_store_read(f->store, group, index, &payload, &f->error);
    assert_holds(3, status == STATUS_OK, "entry %" PRIu64 " of group %" PRIu64 " is unreadable: %s",
                 index, group, f->error.message);
    assert_holds(2, slice_equal(payload_of(logged), buf_slice(&payload)),
                 "entry %" PRIu64 " of group %" PRIu64 " has another payload than was appended",
                 index, group);
    buf_deinit(&payload);
}

static void check_group(struct fixture *f, const struct group_model *model) {
    const struct group_state *state = log_store_group(f->store, model->id);
    size_t entry_count;
    const struct raft_entry *entries = log_store_entries(f->store, model->id, &entry_count);
    assert_model(1, model->start, state->log_start_index);
    assert_model(1, model->start_term, state->log_start_term);
    assert_model(1, model->snapshot, state->snapshot_index);
    assert_model(1, model->snapshot_term, state->snapshot_term);
    assert_model(1, model->hard_state.term, state->hard_state.term);
    assert_model(1, model->hard_state.vote, state->hard_state.vote);
    assert_model(1, 3, state->configuration.count);
    assert_model(2, model->count, entry_count);
    for (size_t i = 0; i < entry_count; i++) {
        assert_model(2, model->entries[i].entry.term, entries[i].term);
        assert_model(2, model->entries[i].entry.type, entries[i].type);
        assert_model(2, model->entries[i].entry.size_bytes, entries[i].size_bytes);
    }
}

static void check_with_payloads(struct fixture *f, const struct group_model *model) {
    check_group(f, model);
    for (size_t i = 0; i < model->count; i++)
        check_payload(f, model->id, model->start + 1 + i, &model->entries[i]);
}

RANDOM_TEST("one-log", 2, the_worked_trace_and_its_replay_end_as_the_lesson_shows) {
    struct group_model seven = {.id = 7, .term = 1}, nine = {.id = 9, .term = 1};
    struct fixture f;
    setup(&f);
    create_group(&f, 7);
    create_group(&f, 9);
    append(&f, &seven, 0, LARGE_BYTES);
    append(&f, &nine, 0, LARGE_BYTES);
    uint64_t second = append(&f, &seven, 1, LARGE_BYTES);
    uint64_t third = append(&f, &seven, 2, LARGE_BYTES);
    assert_true(log_store_segment_start(f.store, third) > second);
    begin_term(&f, &seven, 2);
    append(&f, &seven, 1, LARGE_BYTES);
    compact(&f, &seven, 1);
    run_until_synced(&f);
    check_with_payloads(&f, &seven);
    check_with_payloads(&f, &nine);
    compact(&f, &nine, 1);
    restart(&f);
    assert_holds(3, log_store_end(f.store) - log_store_size_bytes(f.store) > second,
                 "no group needs the first segment, but it was not given up");
    check_with_payloads(&f, &seven);
    check_with_payloads(&f, &nine);
    teardown(&f);
}

static void operate(struct fixture *f, struct group_model *model) {
    static const uint32_t sizes[] = {1, 0, 200, LARGE_BYTES, LARGE_BYTES, LARGE_BYTES};
    size_t choice = draw_below(12);
    if (choice < 6) {
        append(f, model, model->count, draw_from(sizes));
    } else if (choice < 8) {
        size_t kept = draw_u64(0, model->count);
        begin_term(f, model, model->term + draw_u64(1, UINT64_C(1) << 56));
        append(f, model, kept, draw_from(sizes));
    } else if (choice < 11) {
        compact(f, model, draw_u64(0, model->count));
    } else {
        install_snapshot(f, model, draw_u64(1, UINT64_C(1) << 56));
    }
}

PROPERTY_TEST("one-log", 2, every_group_keeps_its_entries_through_compactions_and_restarts, 60) {
    struct group_model models[GROUPS] = {{.id = 7}, {.id = 9}, {.id = (UINT64_C(1) << 32) + 7}};
    size_t groups = 1 + draw_below(GROUPS);
    struct fixture f;
    harness_memory_tmpdir();
    setup(&f);
    for (size_t g = 0; g < groups; g++) {
        create_group(&f, models[g].id);
        begin_term(&f, &models[g], 1);
    }
    for (size_t i = 0; draw_more(i, OPERATIONS); i++) {
        operate(&f, &models[draw_below(groups)]);
        if (draw_chance(5)) restart(&f);
        for (size_t g = 0; g < groups; g++)
            check_group(&f, &models[g]);
    }
    for (size_t g = 0; g < groups; g++)
        check_with_payloads(&f, &models[g]);
    restart(&f);
    for (size_t g = 0; g < groups; g++)
        check_with_payloads(&f, &models[g]);
    teardown(&f);
}
