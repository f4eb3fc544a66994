/* backup_etcd.h - the etcd keys in a backup.
 *
 * Their versions have revisions instead of timestamps, so every backup holds a whole snapshot of
 * them. The section is empty if the key space was never used. Functions that take a client suspend
 * the coroutine. */
#ifndef CAIRN_BACKUP_ETCD_H
#define CAIRN_BACKUP_ETCD_H

#include "backup_client.h"
#include "backup_file.h"

/* Calls backup_writer_begin, and writes the etcd section. */
enum status backup_etcd_save(struct backup_client *client, struct backup_writer *writer,
                             struct error *error) MUST_CHECK;
/* Fails with EXISTS if the cluster's etcd key space has been used. */
enum status backup_etcd_require_unused(struct backup_client *client,
                                       struct error *error) MUST_CHECK;
/* The revision of the snapshot in the file. Also the statuses of backup_reader_next_block. */
enum status backup_etcd_revision(struct env *env, const struct backup_file *file, int64_t *out,
                                 struct error *error) MUST_CHECK;
/* Loads all pages but the last, which leaves the key space closed to clients; may be repeated. With
 * a NULL client it only verifies the section. */
enum status backup_etcd_load(struct env *env, const struct backup_file *file,
                             struct backup_client *client, struct error *error) MUST_CHECK;
/* Loads the last page, which opens the key space and starts the leases; may be repeated. */
enum status backup_etcd_finish(struct env *env, const struct backup_file *file,
                               struct backup_client *client, struct error *error) MUST_CHECK;

#endif
