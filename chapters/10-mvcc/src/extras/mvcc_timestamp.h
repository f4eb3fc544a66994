/* mvcc_timestamp.h - the text form of a timestamp: 1798525200123456789.0000000002.
 *
 * It consists of nanoseconds since 1970 and ten digits of logical counter, as in CockroachDB.
 * Formatting and then parsing returns the same timestamp. Pure. */
#ifndef CAIRN_MVCC_TIMESTAMP_H
#define CAIRN_MVCC_TIMESTAMP_H

#include "hlc.h"
#include "slice.h"

struct mvcc_timestamp_text {
    char text[32];
};
struct mvcc_timestamp_text mvcc_timestamp_format(hlc_timestamp timestamp);
/* The fraction may be shorter or absent. False if the text is malformed or out of range. */
bool mvcc_timestamp_parse(struct slice text, hlc_timestamp *out) MUST_CHECK;

#endif
