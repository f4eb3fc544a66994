/* backup_file.h - writes and reads one backup file, a block at a time.
 *
 * Every call blocks. All may return IO; writers also NO_SPACE, and readers CORRUPT or NOT_FOUND.
 * Messages name the file. */
#ifndef CAIRN_BACKUP_FILE_H
#define CAIRN_BACKUP_FILE_H

#include "backup_format.h"
#include "clock_steps.h"
#include "env.h"

struct backup_file {
    const char *path;
    struct backup_manifest manifest;
};

/* Reads the manifest of file->path and checks the file's size. UNSUPPORTED: the file has an unknown
 * format version. */
enum status backup_file_load(struct env *env, struct backup_file *file,
                             struct error *error) MUST_CHECK;

/* The caller sets `file` and the manifest's fields up to `upto`, zeroes the rest, and calls the
 * functions in this order. */
struct backup_writer {
    struct file *file; /* borrowed */
    struct backup_manifest manifest;
    struct buf plain, block;
};

/* Discards anything that was written before. */
enum status backup_writer_begin(struct backup_writer *writer, struct error *error) MUST_CHECK;
enum status backup_writer_add_etcd(struct backup_writer *writer, struct slice page,
                                   size_t key_count, struct error *error) MUST_CHECK;
enum status backup_writer_add(struct backup_writer *writer, const struct backup_version *version,
                              struct error *error) MUST_CHECK;
/* Writes the manifest. The caller syncs the file. */
enum status backup_writer_finish(struct backup_writer *writer, struct error *error) MUST_CHECK;
void backup_writer_deinit(struct backup_writer *writer);

enum backup_section { BACKUP_ETCD, BACKUP_VERSIONS };

/* Keeps no file descriptor between calls, so a long chain needs only one. */
struct backup_reader {
    struct env *env;
    const struct backup_file *file;
    uint64_t offset, end;
    struct buf plain; /* the current block */
    struct reader rest;
    struct backup_version version; /* valid until the next call */
    struct buf previous_key;
    uint64_t version_count;
    bool done;
};

struct backup_reader backup_reader_of(struct env *env, const struct backup_file *file,
                                      enum backup_section section);
/* Reads the next block into `plain`. Requires offset < end. */
enum status backup_reader_next_block(struct backup_reader *reader, struct error *error) MUST_CHECK;
/* Sets `version`, or `done`. Checks the order, the timestamps and the number of versions. */
enum status backup_reader_next(struct backup_reader *reader, struct error *error) MUST_CHECK;
void backup_reader_deinit(struct backup_reader *reader);

/* The steps of the cluster's clock that the file records; normally none. */
enum status backup_file_clock_steps(struct env *env, const struct backup_file *file,
                                    struct clock_steps *out, struct error *error) MUST_CHECK;

#endif
