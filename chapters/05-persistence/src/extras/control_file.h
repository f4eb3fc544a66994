/* control_file.h - a small value that is replaced atomically, also on a full disk.
 *
 * The file has two slots of fixed size, which are overwritten in place. The intact slot with the
 * higher sequence number holds the value.
 *
 *   slot: checksum of what follows (8 bytes), sequence (8), length (4) | value; little-endian
 *
 * Invariant: a slot is written only while the other one is durable. After a crash the value is
 * therefore the last one that was synced, or a later one.
 *
 * On the loop; nothing suspends. */
#ifndef CAIRN_CONTROL_FILE_H
#define CAIRN_CONTROL_FILE_H

#include "buf.h"
#include "env.h"

struct control_file;

enum { CONTROL_SLOT_BYTES = 32 * 1024, CONTROL_VALUE_MAX_BYTES = CONTROL_SLOT_BYTES - 20 };

/* Durably creates or replaces `dir`/control with this value, and blocks until that is done. IO or
 * NO_SPACE: the file could not be written. */
enum status control_file_create(struct env *env, const char *dir, struct slice value,
                                struct error *error) MUST_CHECK;
/* Like control_file_create, but does not block, and also opens the file. `done` is called once, in
 * a later step of the event loop. On success it owns `control`; on failure `control` is NULL. `dir`
 * is borrowed until then. */
void control_file_create_start(struct env *env, const char *dir, struct slice value,
                               void (*done)(void *arg, struct control_file *control,
                                            const struct error *error),
                               void *arg);
/* Opens `dir`/control and copies its value into `value`, unless that is NULL. NOT_FOUND: there is
 * no file. CORRUPT: neither slot is intact. IO: the file cannot be read. */
enum status control_file_open(struct env *env, const char *dir, struct buf *value,
                              struct control_file **out, struct error *error) MUST_CHECK;
/* No sync may be in progress. Accepts NULL. */
void control_file_close(struct control_file *control);

/* Replaces the value without waiting for a sync. IO: the write failed. NO_SPACE: the disk is full,
 * and the file system does not overwrite in place. After an error an earlier value is still
 * readable. */
enum status control_file_write(struct control_file *control, struct slice value,
                               struct error *error) MUST_CHECK;
/* Makes the last write durable, and blocks until that is done. No other sync may be in progress.
 * IO: the sync failed. */
enum status control_file_sync(struct control_file *control, struct error *error) MUST_CHECK;
/* Starts a sync on a worker thread; may be called at any time. A failed sync stops the node. */
void control_file_sync_start(struct control_file *control);
bool control_file_is_syncing(const struct control_file *control);

#endif
