/* disk_report.h - what the watchdog (env_uv_watchdog.h) tells a node about its disk. Plain data. */
#ifndef CAIRN_DISK_REPORT_H
#define CAIRN_DISK_REPORT_H

#include "env.h"

#define DISK_REPORT_INTERVAL_NS (500 * NS_PER_MS)

struct disk_report {
    bool hangs;       /* an operation has been blocked for seconds */
    bool is_flushing; /* a flush or compaction was seen at work since the last report */
    /* The first device error of a file operation; static. NULL: none. */
    const struct error *failure;
};

#endif
