/* wal.h - a write-ahead log in one file.
 *
 * A record is a checksum (8 bytes), a length (4 bytes) and a payload. Each record is synced before
 * the next is written, so a power cut can tear only the last one. A failed write stops the node. */
#ifndef PROJECT_WAL_H
#define PROJECT_WAL_H

#include "env.h"

struct wal {
    struct env *env;
    const char *dir;
    char *path;
    struct file *file;
    uint64_t size_bytes;
};

typedef void wal_replay_fn(void *arg, struct slice payload);

/* Opens or creates the log, replays its records in order and removes a torn tail. Returns CORRUPT
 * if an intact record follows a damaged one, which no power cut explains. */
enum status wal_open(struct wal *wal, struct env *env, const char *dir, wal_replay_fn *replay,
                     void *arg, struct error *error) MUST_CHECK;
/* The record is durable on return. */
void wal_append(struct wal *wal, struct slice payload);
#if STAGE >= 4
/* Atomically and durably replaces the whole log with one record. */
void wal_replace(struct wal *wal, struct slice payload);
#endif

#endif
