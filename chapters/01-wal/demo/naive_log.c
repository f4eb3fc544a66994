/* naive_log.c - one write and one sync for each record. What must not live here: any cleverness. */
#include "naive_log.h"

enum status naive_log_put(struct naive_log *log, struct slice key, struct slice value,
                          struct error *error) {
    struct buf line = BUF_INIT;
    buf_append_slice(&line, key);
    buf_append_string(&line, " = ");
    buf_append_slice(&line, value);
    buf_append_byte(&line, '\n');
    enum status status = file_write_at(log->file, log->end, buf_slice(&line), error);
    if (status == STATUS_OK) status = file_sync(log->file, error);
    log->end += line.len;
    buf_deinit(&line);
    return status;
}
