/* backup.h - online backup and point-in-time restore, as the command line runs them.
 *
 * A backup copies keys and values below SQL. The catalog consists of keys like any others, so the
 * schema, roles and rows of every database are consistent at each timestamp.
 *
 *   backup_take                       backup_restore
 *     draw T, place the GC hold         backup_verify     every file of the chain
 *     backup_etcd_save                  RESTORE_BEGIN     close the cluster to SQL
 *     BACKUP_READ -> backup_writer      backup_etcd_load
 *     backup_series_add                 backup_merge -> restore_filter -> RESTORE_WRITE
 *     move the hold to T                backup_etcd_finish
 *                                       RESTORE_FINISH    open the cluster
 *
 * Invariants
 *  1. The GC hold moves past an interval only after the file that covers it is durable.
 *  2. A restore writes nothing until it has verified every file that it needs.
 *  3. Either operation may be interrupted at any point and run again.
 *  4. An incremental backup is kept only if the cluster's history includes its parent.
 *
 * Functions that take a client run on a coroutine. File access blocks the loop, so they must not
 * run inside a node. `error` must not be NULL. */
#ifndef CAIRN_BACKUP_H
#define CAIRN_BACKUP_H

#include "backup_client.h"
#include "backup_series.h"

/* A restore reads all files of a chain at once. At this length, the next chain is started. */
enum { BACKUP_CHAIN_MAX = 1000 };

/* Each callback may be NULL. */
struct backup_observer {
    /* Sizes are of backup files; the total is 0 if it is unknown. */
    void (*on_progress)(void *arg, const char *activity, uint64_t done_bytes, uint64_t total_bytes);
    void (*on_warning)(void *arg, const char *consequence, const char *cause);
    void (*on_file)(void *arg, const struct backup_file *written);
    /* The hold for the next backup is in place. Not called if the cluster's disks are full. */
    void (*on_hold)(void *arg, uint64_t series_id, uint32_t ttl_s);
    void *arg;
};

struct backup_options {
    const char *dir;
    bool full;      /* after the incremental backup, write a full one at the same timestamp */
    uint32_t ttl_s; /* of the hold that remains for the next backup */
};

/* Adds an incremental backup to the directory, or a full one if no chain can be continued. IN_USE:
 * another backup is writing there. INVALID: the directory belongs to another cluster. OUTDATED: the
 * snapshot was garbage collected. Also the statuses of files and of backup_call_await. */
enum status backup_take(struct backup_client *client, const struct backup_options *options,
                        const struct backup_observer *observer, struct error *error) MUST_CHECK;

/* Reads and checks the whole file. CORRUPT: it is damaged. IO: it cannot be read. */
enum status backup_verify(struct env *env, const struct backup_file *file,
                          const struct backup_observer *observer, struct error *error) MUST_CHECK;

struct restore_options {
    struct backup_chain chain;
    size_t batch_bytes; /* of one transaction; 0: the default */
};

struct restore_result {
    uint64_t key_count;
    const struct backup_file *etcd_source; /* the latest backup at or before the chain's time */
};

/* EXISTS: the cluster is not empty, or has another unfinished restore. UNSUPPORTED: the backup's
 * feature level is too high. Also the statuses of backup_verify and backup_call_await. */
enum status backup_restore(struct backup_client *client, const struct restore_options *options,
                           const struct backup_observer *observer, struct restore_result *out,
                           struct error *error) MUST_CHECK;

static inline void backup_report_progress(const struct backup_observer *observer,
                                          const char *activity, uint64_t done_bytes,
                                          uint64_t total_bytes) {
    if (observer->on_progress != NULL)
        observer->on_progress(observer->arg, activity, done_bytes, total_bytes);
}

#endif
