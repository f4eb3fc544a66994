/* The control file under power failures and damage. */
#include <stdlib.h>

#include "control_file.h"
#include "env_fault.h"
#include "env_uv.h"
#include "harness.h"
#include "mem.h"
#include "prng.h"
#include "rollback_internal.h"

enum { VALUE_BYTES = 3000, VERSIONS = 5 };

static struct env *machine_new(void) {
    struct log log;
    log_init_null(&log);
    return env_uv_new(&log);
}

/* Several sectors, all filled with the version. */
static struct slice value_of(uint8_t version) {
    static uint8_t bytes[VALUE_BYTES];
    memset(bytes, version, sizeof(bytes));
    return slice_of(bytes, sizeof(bytes));
}

static uint8_t read_version(struct env *env, const char *dir) {
    struct control_file *control = NULL;
    struct buf value = BUF_INIT;
    struct error error;
    assert_ok(control_file_open(env, dir, &value, &control, &error), &error);
    uint8_t version = value.len > 0 ? value.data[0] : 0;
    assert_slice_equal(value_of(version), buf_slice(&value));
    control_file_close(control);
    buf_deinit(&value);
    return version;
}

/* Returns the last version that was synced. */
static uint8_t write_versions(struct env *env, const char *dir) {
    struct control_file *control = NULL;
    uint8_t synced = 0;
    if (control_file_open(env, dir, NULL, &control, NULL) != STATUS_OK) return 0;
    while (synced < VERSIONS &&
           control_file_write(control, value_of(synced + 1), NULL) == STATUS_OK &&
           control_file_sync(control, NULL) == STATUS_OK)
        synced++;
    control_file_close(control);
    return synced;
}

TEST("1", 0, a_power_failure_leaves_the_synced_value_or_the_next_one) {
    const char *dir = harness_memory_tmpdir();
    struct env *machine = machine_new();
    for (uint64_t seed = 0; seed < 100; seed++) {
        assert_ok(control_file_create(machine, dir, value_of(0), NULL), NULL);
        struct env *env = env_fault_new(machine, seed);
        env_fault_arm(env, FAULT_CRASH, seed % 14);
        uint8_t synced = write_versions(env, dir);
        env_fault_power_loss(env, LOSE_SOME);
        env_fault_free(env);
        uint8_t found = read_version(machine, dir);
        assert_true(found == synced || found == synced + 1);
    }
    env_uv_free(machine);
}

static void flip_byte(struct env *env, const char *dir, uint64_t offset) {
    char *path = mem_printf("%s/control", dir);
    struct file *file = NULL;
    uint8_t byte = 0;
    size_t len;
    assert_ok(env_file_open(env, path, FILE_READ_WRITE, &file, NULL), NULL);
    assert_ok(file_read_at(file, offset, &byte, 1, &len, NULL), NULL);
    byte = (uint8_t)~byte;
    assert_ok(file_write_at(file, offset, slice_of(&byte, 1), NULL), NULL);
    file_close(file);
    mem_free(path);
}

TEST("1", 0, one_damaged_slot_is_survived_and_two_are_reported) {
    const char *dir = harness_memory_tmpdir();
    struct env *env = machine_new();
    struct control_file *control = NULL;
    for (uint64_t offset = 0; offset < 32; offset++) {
        assert_ok(control_file_create(env, dir, value_of(0), NULL), NULL);
        assert_int_equal(VERSIONS, write_versions(env, dir));
        flip_byte(env, dir, CONTROL_SLOT_BYTES + offset);
        assert_int_equal(VERSIONS - 1, read_version(env, dir));
        flip_byte(env, dir, offset);
        assert_status(STATUS_CORRUPT, control_file_open(env, dir, NULL, &control, NULL));
    }
    env_uv_free(env);
}

static uint64_t fuzz_rounds(void) {
    const char *wanted = getenv("CAIRN_FUZZ");
    return wanted ? strtoull(wanted, NULL, 10) : 1000;
}

TEST("1", 0, fuzzed_slots_yield_the_newest_intact_value) {
    TEST_LIMIT(120000);
    enum { HEADER_BYTES = CONTROL_SLOT_BYTES - CONTROL_VALUE_MAX_BYTES };
    const char *dir = harness_memory_tmpdir();
    struct env *env = machine_new();
    for (uint64_t seed = 0; seed < fuzz_rounds(); seed++) {
        struct control_file *control = NULL;
        struct prng prng;
        bool intact[2];
        prng_seed(&prng, seed);
        assert_ok(control_file_create(env, dir, value_of(0), NULL), NULL);
        assert_int_equal(VERSIONS, write_versions(env, dir));
        for (uint64_t slot = 0; slot < 2; slot++) {
            uint64_t offset = prng_below(&prng, CONTROL_SLOT_BYTES >> prng_below(&prng, 12));
            flip_byte(env, dir, slot * CONTROL_SLOT_BYTES + offset);
            intact[slot] = offset >= HEADER_BYTES + VALUE_BYTES;
        }
        if (intact[0] || intact[1])
            assert_int_equal(intact[1] ? VERSIONS : VERSIONS - 1, read_version(env, dir));
        else
            assert_status(STATUS_CORRUPT, control_file_open(env, dir, NULL, &control, NULL));
    }
    env_uv_free(env);
}

/* A state of the rollback guard. Returns whether it is within the guard's limits. */
static bool pack_random_state(struct prng *prng, struct buf *out) {
    Cairn__ControlData data = CAIRN__CONTROL_DATA__INIT;
    Cairn__PeerMark peer = CAIRN__PEER_MARK__INIT;
    struct log_history history = {0};
    struct arena arena;
    arena_init(&arena, 0);
    for (uint64_t starts = 1 + prng_below(prng, LOG_HISTORY_MAX + 8); starts > 0; starts--)
        log_history_begin(&history, prng_u64(prng), UINT64_C(1) << 50);
    peer.node_id = 4095;
    peer.instance_id = prng_u64(prng);
    peer.mark = &history.starts[0];
    data.history = log_history_to_wire(&history, &arena);
    data.n_peers = prng_below(prng, 3);
    if (prng_below(prng, 4) == 0) data.n_peers += GUARD_PEERS_MAX;
    data.peers = ARENA_ARRAY(&arena, Cairn__PeerMark *, data.n_peers);
    for (size_t i = 0; i < data.n_peers; i++)
        data.peers[i] = &peer;
    rpc_pack(out, &data.base);
    arena_deinit(&arena);
    return data.n_peers <= GUARD_PEERS_MAX;
}

/* The checksum is right, so the bytes reach the guard's decoder. A mutation may be valid. */
TEST("1", 0, the_guard_accepts_valid_states_and_survives_fuzzed_ones) {
    TEST_LIMIT(120000);
    const char *dir = harness_memory_tmpdir();
    struct env *env = machine_new();
    struct log_store *log = NULL;
    struct error error;
    uint64_t refused = 0;
    assert_ok(log_store_open(env, dir, 16384, NULL, &log, &error), &error);
    for (uint64_t seed = 0; seed < fuzz_rounds(); seed++) {
        struct buf state = BUF_INIT;
        struct prng prng;
        prng_seed(&prng, seed);
        bool valid = pack_random_state(&prng, &state);
        assert_ok(control_file_create(env, dir, buf_slice(&state), NULL), NULL);
        assert_int_equal(!valid, rollback_guard_suspects(env, log, dir));
        for (uint64_t edits = 1 + prng_below(&prng, 4); edits > 0; edits--) {
            uint64_t offset = prng_below(&prng, state.len);
            state.data[offset] = (uint8_t)prng_u64(&prng);
        }
        if (seed % 4 == 0) state.len = prng_below(&prng, state.len);
        assert_ok(control_file_create(env, dir, buf_slice(&state), NULL), NULL);
        refused += rollback_guard_suspects(env, log, dir) && valid;
        buf_deinit(&state);
    }
    assert_true(refused >= fuzz_rounds() / 10);
    env_uv_settle(env);
    log_store_close(log);
    env_uv_free(env);
}
