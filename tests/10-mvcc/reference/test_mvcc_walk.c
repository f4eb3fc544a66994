/* test_mvcc_walk.c - a walk answers as point reads do, and gives up where those are cheaper. */
#include "mvcc_walk.h"

#include "mvcc_shelf.h"
#include "property.h"
#include "rpc.h"

enum { KEYS = MVCC_WALK_KEYS_MIN };

struct walk_scene {
    struct shelf shelf;
    struct arena arena;
    ProtobufCBinaryData keys[KEYS];
};

static const char *numbered(struct walk_scene *scene, size_t number) {
    return arena_printf(&scene->arena, "%05zu", number);
}

/* Asks for every `stride`-th number. */
static void open_scene(struct walk_scene *scene, void (*open)(struct shelf *), size_t stride) {
    open(&scene->shelf);
    arena_init(&scene->arena, 0);
    for (size_t i = 0; i < KEYS; i++)
        scene->keys[i] = rpc_bytes(slice_of_string(numbered(scene, i * stride)));
}

static void write_numbers(struct walk_scene *scene, size_t count, hlc_timestamp timestamp) {
    for (size_t i = 0; i < count; i++)
        shelf_write(&scene->shelf, numbered(scene, i), timestamp, numbered(scene, i));
}

/* Compares every answer with a point read, and ends the scene. Returns the number of answers. */
static size_t walk_and_close(struct walk_scene *scene, size_t count, hlc_timestamp timestamp) {
    Cairn__KvGet get = {.keys = scene->keys, .n_keys = count};
    struct mvcc_walk walk = mvcc_walk_begin(&scene->shelf.reader, &get, &scene->arena);
    struct mvcc_points points;
    size_t answers = 0;
    mvcc_points_init(&points, &scene->shelf.reader);
    for (size_t i = 0; i < count; i++) {
        struct slice key = rpc_slice(scene->keys[i]);
        struct mvcc_version walked, sought;
        if (!mvcc_walk_read(&walk, key, timestamp, &walked)) continue;
        answers++;
        assert_status(STATUS_OK, mvcc_points_read(&points, key, timestamp, &sought, NULL));
        assert_int_equal(sought.timestamp, walked.timestamp);
        assert_int_equal(sought.found, walked.found);
        assert_slice_equal(sought.value, walked.value);
    }
    mvcc_points_deinit(&points);
    mvcc_walk_end(&walk);
    arena_deinit(&scene->arena);
    shelf_stop(&scene->shelf);
    return answers;
}

PROPERTY_TEST("1", 2, a_walk_finds_the_values_and_tombstones_that_point_reads_find, 200) {
    struct walk_scene scene;
    open_scene(&scene, shelf_start, 1);
    for (size_t i = 0, number = 0; i < KEYS; i++, number += draw_below(3))
        scene.keys[i] = rpc_bytes(slice_of_string(numbered(&scene, number)));
    for (hlc_timestamp timestamp = 1; draw_more(timestamp, 200); timestamp++) {
        const char *key = numbered(&scene, draw_chance(30) ? 7 : draw_below(KEYS + KEYS / 4));
        const char *value = draw_chance(30) ? NULL : numbered(&scene, timestamp);
        note("at %d, %s = %s", (int)timestamp, key, value ? value : "a tombstone");
        shelf_write(&scene.shelf, key, timestamp, value);
    }
    hlc_timestamp snapshot = draw_bool() ? draw_u64(1, 200) : HLC_MAX;
    size_t answers = walk_and_close(&scene, KEYS, snapshot);
    assert_true(answers == KEYS || snapshot != HLC_MAX);
}

TEST("1", 0, a_walk_needs_many_keys_in_ascending_order) {
    struct walk_scene scene;
    open_scene(&scene, shelf_start, 1);
    assert_int_equal(0, walk_and_close(&scene, KEYS - 1, HLC_MAX));
    open_scene(&scene, shelf_start, 1);
    scene.keys[KEYS - 1] = scene.keys[0];
    assert_int_equal(0, walk_and_close(&scene, KEYS, HLC_MAX));
}

TEST("1", 0, a_walk_gives_up_between_distant_keys_even_if_its_snapshot_sees_none_there) {
    struct walk_scene scene;
    open_scene(&scene, shelf_start, 4);
    write_numbers(&scene, (size_t)4 * KEYS, 10);
    assert_int_equal(KEYS, walk_and_close(&scene, KEYS, 10));
    open_scene(&scene, shelf_start, 30);
    write_numbers(&scene, (size_t)30 * KEYS, 20);
    for (size_t i = 0; i < KEYS; i++)
        shelf_write(&scene.shelf, numbered(&scene, 30 * i), 10, "old");
    shelf_write(&scene.shelf, "0", 10, "first");
    scene.keys[0] = rpc_bytes(SLICE_LITERAL("0"));
    assert_int_equal(1, walk_and_close(&scene, KEYS, 10));
}

TEST("1", 0, a_walk_gives_up_at_a_wide_neighbour) {
    static char wide[64 * 1024];
    struct walk_scene scene;
    memset(wide, 'w', sizeof(wide) - 1);
    open_scene(&scene, shelf_start, 2);
    write_numbers(&scene, (size_t)2 * KEYS, 10);
    shelf_write(&scene.shelf, numbered(&scene, 9), 20, wide);
    assert_int_equal(5, walk_and_close(&scene, KEYS, HLC_MAX));
}

TEST("1", 0, a_walk_that_cannot_read_calls_no_key_absent) {
    struct walk_scene scene;
    open_scene(&scene, shelf_start_slow, 1);
    write_numbers(&scene, KEYS, 10);
    assert_int_equal(0, walk_and_close(&scene, KEYS, HLC_MAX));
}
