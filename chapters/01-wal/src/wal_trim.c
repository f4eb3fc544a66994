/* wal_trim.c - the old end of the log. What lives here: giving up segments, one at a time, oldest
 * first. What must not: the records in them, and when to give them up. */
#include "wal_internal.h"

/* The system frees the blocks of a removed file when it is closed. That can take a tenth of a
 * second, so the file is closed here and not on the loop. */
static void trim_run(void *arg) {
    struct wal *wal = arg;
    wal_segment_close(wal->trimming);
    wal->trim_status = env_dir_sync(wal->env, wal->dir, &wal->trim_error);
}

static void trim_done(void *arg) {
    struct wal *wal = arg;
    wal->trimming = NULL;
    if (wal->state == WAL_CLOSED)
        wal_release(wal);
    else if (wal->trim_status != STATUS_OK)
        wal_fail(wal, "cannot sync the directory", &wal->trim_error);
    else
        wal_trim_next(wal);
}

/* One at a time, each removal durable before the next: a crash must not leave a gap. A file that is
 * being synced stays open until the disk has answered. */
void wal_trim_next(struct wal *wal) {
    while (wal->doomed.count > 0 && wal->trimming == NULL && wal->state == WAL_OPEN) {
        if (wal->doomed.items[0] == wal->syncing) return;
        struct wal_segment *segment = wal_segment_list_take(&wal->doomed, 0);
        log_debug(env_log(wal->env), "wal", "removing a segment file=%s", segment->path);
        wal->trim_status = env_file_remove(wal->env, segment->path, &wal->trim_error);
        if (wal->trim_status != STATUS_OK) {
            wal_segment_close(segment);
            wal_fail(wal, "cannot remove a segment", &wal->trim_error);
            return;
        }
        if (wal->options.on_loop) {
            wal->trimming = segment;
            wal->trim_work = (struct env_work){.run = trim_run, .done = trim_done, .arg = wal};
            env_work_submit(wal->env, LANE_BACKGROUND, &wal->trim_work);
            return;
        }
        wal_segment_close(segment);
        if (env_dir_sync(wal->env, wal->dir, &wal->trim_error) != STATUS_OK)
            wal_fail(wal, "cannot sync the directory", &wal->trim_error);
    }
}

void wal_truncate_before(struct wal *wal, uint64_t position) {
    while (wal->segments.count > 1) {
        struct wal_segment *oldest = wal->segments.items[0];
        if (wal_segment_limit(oldest) > position || wal_segment_limit(oldest) > wal->synced) break;
        wal_segment_list_add(&wal->doomed, wal_segment_list_take(&wal->segments, 0));
    }
    wal_trim_next(wal);
}
