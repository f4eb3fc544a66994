/* test_sql_enum.c - sort keys of enum values. */
#include "harness.h"
#include "sql_enum.h"

TEST("1", 0, a_label_can_be_inserted_anywhere_any_number_of_times) {
    enum { COUNT = 600, PATTERNS = 5 };
    for (size_t pattern = 0; pattern < PATTERNS; pattern++) {
        struct slice values[COUNT + 2] = {0}; /* an empty one at each end */
        struct arena arena;
        arena_init(&arena, 0);
        for (size_t count = 0; count < COUNT; count++) {
            size_t places[PATTERNS] = {0, count, count > 0, count / 2,
                                       sql_integer_hash((int64_t)count) % (count + 1)};
            struct slice *low = &values[places[pattern]];
            struct slice label = slice_of_string(count % 2 ? "" : "zzz");
            struct slice value = sql_enum_between(&arena, low[0], low[1], label);
            assert_true(slice_equal(label, sql_enum_label(value)));
            assert_true(slice_compare(low[0], value) < 0);
            assert_true(low[1].len == 0 || slice_compare(value, low[1]) < 0);
            memmove(low + 2, low + 1, (count - places[pattern]) * sizeof(*low));
            low[1] = value;
        }
        arena_deinit(&arena);
    }
}
