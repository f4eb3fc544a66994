/* feed_json.h - encodes stored rows as the messages of a feed (final/docs/change-feeds.md). */
#ifndef CAIRN_FEED_JSON_H
#define CAIRN_FEED_JSON_H

#include "hlc.h"
#include "row_codec.h"
#include "sql_catalog.h"

struct feed_encoder {
    const char *label;
    const struct sql_table *table;
    struct sql_clock clock;
    uint32_t *columns; /* that are sent, as indexes into table->columns */
    struct row_decoder decoder;
    struct sql_batch row;
};

/* Borrows the label and the table; allocates in the arena. */
void feed_encoder_init(struct feed_encoder *encoder, struct arena *arena, const char *label,
                       const struct sql_table *table);

/* Both append one message without a line break, and use `scratch` for temporary values. */
void feed_encode_reset(const struct feed_encoder *encoder, hlc_timestamp timestamp,
                       struct arena *scratch, struct buf *out);
/* A NULL `value` is a deletion. Fails if the stored row is corrupt (XX001) or the memory budget is
 * exceeded (53200). May suspend, to let other coroutines run. */
enum status feed_encode_change(struct feed_encoder *encoder, struct slice key,
                               const struct slice *value, hlc_timestamp timestamp,
                               struct arena *scratch, struct buf *out,
                               struct sql_error *error) MUST_CHECK;

#endif
