/* range_report.h - what a node tells of the ranges that it holds: the answer to METHOD_RANGE_LIST.
 *
 * Looking wakes no group. On the loop. */
#ifndef CAIRN_RANGE_REPORT_H
#define CAIRN_RANGE_REPORT_H

#include "range_service.h"

/* A page ends at so many reports, or once their keys have so many bytes. */
enum { RANGE_REPORTS_PER_PAGE = 256, RANGE_REPORT_KEY_BYTES = 256 * 1024 };

/* In the arena; the keys are borrowed until the loop's next event. */
Cairn__RangeReports *range_reports_make(const struct range_service *service,
                                        const Cairn__RangeList *wish, struct arena *arena);

/* The lag of a follower whose log the leader has not matched yet. */
#define RANGE_LAG_UNKNOWN UINT64_MAX

#endif
