/* backup_series.h - a directory of backups, and the chains in it.
 *
 *   000001.backup ...   numbered consecutively; never modified
 *   LATEST              series id | highest number | checksum (u64le each)
 *   partial             a file that is being written
 *
 * A chain is a full backup and the incremental ones that follow it. Without LATEST, the loss of the
 * newest file would go unnoticed. A directory holds one series: the one that LATEST names, or else
 * that of the newest file. A mirror can also hold files of another series, which are never
 * restored.
 *
 * Invariants
 *  1. A file gets its name only when it is complete and synced.
 *  2. LATEST is written after the file that it names, so after a crash it may be behind.
 *
 * Every call blocks. Messages name the file. */
#ifndef CAIRN_BACKUP_SERIES_H
#define CAIRN_BACKUP_SERIES_H

#include "arena.h"
#include "backup_file.h"

struct backup_entry {
    uint64_t number;
    struct backup_file file;
    struct error problem; /* unless its status is OK, the manifest is invalid or foreign */
    bool is_foreign;      /* the file is intact, but not of this series */
};

struct backup_series {
    struct env *env;
    const char *dir, *partial_path, *latest_path;
    uint64_t id;                  /* 0: unknown */
    struct backup_entry *entries; /* ascending; of each run of missing files, the last is listed */
    size_t count;
    struct error latest_problem;
    struct arena arena;
};

/* Borrows from the series, until that is changed. */
struct backup_chain {
    const struct backup_entry *entries;
    size_t count;
    hlc_timestamp at;
};

/* Reads all manifests. Fails only if the directory cannot be listed. Close the series even after a
 * failure. */
enum status backup_series_open(struct env *env, const char *dir, struct backup_series *out,
                               struct error *error) MUST_CHECK;
void backup_series_close(struct backup_series *series);

/* Finds the chain that restores the state at `at`; HLC_MAX means the latest backup. NOT_FOUND: no
 * backup covers that time. If a file that is needed, or one newer than the latest intact backup, is
 * missing or damaged, returns that entry's `problem`. */
enum status backup_series_chain(const struct backup_series *series, hlc_timestamp at,
                                struct backup_chain *out, struct error *error) MUST_CHECK;

/* EXISTS if a first backup into `dir` would replace a file that no backup wrote; IO if such a file
 * cannot be read. Needs no lock. */
enum status backup_series_check_unused(struct env *env, const char *dir,
                                       struct error *error) MUST_CHECK;

uint64_t backup_series_next_number(const struct backup_series *series);
/* For these two, the caller has locked the directory. */
enum status backup_series_write_latest(struct backup_series *series,
                                       struct error *error) MUST_CHECK;
/* Makes the finished file at partial_path the next entry. */
enum status backup_series_add(struct backup_series *series, struct file *partial,
                              struct error *error) MUST_CHECK;

#endif
