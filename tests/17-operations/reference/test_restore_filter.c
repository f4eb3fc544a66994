/* The restore phase of each kind of catalog key, by its stored number. */
#include "harness.h"
#include "mem.h"
#include "restore_filter.h"

static enum status classify(uint64_t kind, enum restore_phase *out) {
    struct restore_filter filter = {0};
    struct buf value = BUF_INIT;
    struct error error;
    enum status status =
        restore_filter_classify(&filter, SQL_CATALOG_KEY(kind, 0), &value, out, &error);
    restore_filter_deinit(&filter);
    return status;
}

TEST("1", 0, a_catalog_key_is_restored_only_if_its_kind_says_so) {
    static const unsigned phases[][2] = {
        {1, RESTORE_CATALOG}, {3, RESTORE_NEVER},  {11, RESTORE_NEVER}, {22, RESTORE_CATALOG},
        {23, RESTORE_FINISH}, {30, RESTORE_NEVER}, {31, RESTORE_NEVER}};
    enum restore_phase phase;
    for (size_t i = 0; i < ARRAY_LEN(phases); i++) {
        assert_status(STATUS_OK, classify(phases[i][0], &phase));
        assert_int_equal(phases[i][1], phase);
    }
    assert_status(STATUS_CORRUPT, classify(999, &phase));
}
