/* range_measure.h - about how many bytes some keys take, wherever they are.
 *
 *   RANGE_MEASURE   RangeMeasure -> RangeMeasured   of the range that holds the first key
 *
 * The figure is the estimate of the leader's engine (engine_size_estimate), of one replica. */
#ifndef CAIRN_RANGE_MEASURE_H
#define CAIRN_RANGE_MEASURE_H

#include "command_ids.h"
#include "kv.h"

/* Asks one range after the other for its part of [start, end); `end` is not empty. Suspends the
 * coroutine. Statuses as of kv_await; INVALID: an answer is malformed. */
enum status range_measure(struct kv *kv, const struct request *request, struct slice start,
                          struct slice end, uint64_t *bytes, struct error *error) MUST_CHECK;

#endif
