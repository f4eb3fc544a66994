/* The control file under power failures and damage. */
#include "control_file.h"
#include "env_fault.h"
#include "env_uv.h"
#include "harness.h"
#include "mem.h"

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
