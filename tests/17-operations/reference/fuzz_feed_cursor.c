/* fuzz_feed_cursor.c - a cursor or timestamp that parses must survive being formatted again. */
#include "fuzz_feed_cursor.h"

#include <stdlib.h>

#include "feed_cursor.h"
#include "mvcc_timestamp.h"

bool fuzz_feed_cursor(struct slice input) {
    hlc_timestamp first = 0, second = 0;
    if (mvcc_timestamp_parse(input, &first) &&
        (!mvcc_timestamp_parse(slice_of_string(mvcc_timestamp_format(first).text), &second) ||
         first != second))
        abort();
    struct feed_cursor cursor = {0};
    struct buf token = BUF_INIT;
    bool valid = feed_cursor_parse(input, &cursor);
    if (valid) feed_cursor_format(&cursor, &token);
    if (valid && !slice_equal(input, buf_slice(&token))) abort();
    buf_deinit(&cursor.key);
    buf_deinit(&token);
    return valid;
}

#ifdef CAIRN_LIBFUZZER
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    (void)fuzz_feed_cursor(slice_of(data, size));
    return 0;
}
#endif
