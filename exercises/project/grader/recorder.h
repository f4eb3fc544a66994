/* recorder.h - writes down what the nodes do in the replay of a run. project_record.py in
 * exercises/tool builds that replay, and describes the variables that control it and the records.
 *
 * The recorder draws no random number and schedules nothing, so the run stays the same. Unless one
 * of those variables is set, these functions return at once. */
#ifndef PROJECT_RECORDER_H
#define PROJECT_RECORDER_H

#include "env.h"

/* recorder.c */

void recorder_start(void);
bool recorder_is_on(void);
/* Call it before each line of the trace. */
void recorder_trace(const char *kind, unsigned node);
void recorder_boot(unsigned node);
/* Call it after each report of a node. */
void recorder_report(unsigned node);
void recorder_name_client(const struct stream *stream, unsigned client);
/* Records a disk operation, and returns its `status`. `operation` is write, truncate, sync,
 * sync-start, sync-end, create, rename or remove. */
enum status recorder_disk(unsigned node, enum status status, const char *operation,
                          const char *path, const char *format, ...) PRINTF_LIKE(5, 6);
/* `is_first`: no other node has applied that entry. */
void recorder_apply(unsigned node, uint64_t index, bool is_first, const char *command,
                    const char *reply);
/* The number of the latest event if it was recorded, and otherwise 0. */
uint64_t recorder_last_event(void);
/* Says what a power cut did to the write with that number: `sectors` has a word for each of
 * its sectors, which is data, zeros or lost. */
void recorder_loss(unsigned node, uint64_t event, const char *sectors);

/* recorder_writes.c: finds out which unsynced writes a power cut undid. */

/* `path` must stay valid, and follow renames. */
void recorder_write(unsigned node, const char *const *path, uint64_t offset, struct slice data,
                    enum status status);
/* The file was synced, replaced or removed. */
void recorder_forget_writes(unsigned node, const char *path);
/* Call it after a power cut has changed the node's files. */
void recorder_check_writes(unsigned node);

#endif
