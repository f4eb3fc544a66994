/* key_commands.c - put, get, delete and scan. Later chapters replace the store behind them, so the
 * replies stay the same. */
#include <stdio.h>

#include "shell.h"

enum { SCAN_ROWS_MAX = 1000 };

enum status shell_check_pair(struct slice key, struct slice value, struct error *error) {
    if (!shell.limits_keys) return STATUS_OK;
    if (slice_compare(key, SHELL_FIRST_KEY) < 0)
        return error_set(error, STATUS_INVALID, "a key must not be empty or begin with \\x00");
    if (key.len > SHELL_KEY_BYTES_MAX || value.len > SHELL_VALUE_BYTES_MAX)
        return error_set(error, STATUS_TOO_LARGE, "at most %d bytes for a key and %d for a value",
                         SHELL_KEY_BYTES_MAX, SHELL_VALUE_BYTES_MAX);
    return STATUS_OK;
}

struct slice shell_key_after(struct slice key) {
    return slice_of(arena_string(&shell.arena, key), key.len + 1); /* with the zero byte */
}

static enum status run_put(void *arg, const struct slice *words, struct error *error) {
    TRY(shell_check_pair(words[1], words[2], error));
    return shell_acknowledge(shell.top.keys->put(arg, words[1], words[2], error));
}

static enum status run_get(void *arg, const struct slice *words, struct error *error) {
    const struct prompt_store *keys = shell.top.keys;
    struct buf value = BUF_INIT;
    TRY(shell_check_pair(words[1], SLICE_EMPTY, error));
    enum status status = keys->get(arg, words[1], &value, error);
    if (status == STATUS_OK) puts(shell_printable(buf_slice(&value)));
    if (status == STATUS_NOT_FOUND) puts(keys->missing != NULL ? keys->missing : NO_SUCH_KEY);
    buf_deinit(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status run_delete(void *arg, const struct slice *words, struct error *error) {
    TRY(shell_check_pair(words[1], SLICE_EMPTY, error));
    return shell_acknowledge(shell.top.keys->delete_key(arg, words[1], error));
}

static bool print_row(void *arg, struct slice key, struct slice value) {
    size_t *rows = arg;
    if (*rows < SCAN_ROWS_MAX) printf("%s = %s\n", shell_printable(key), shell_printable(value));
    return ++*rows <= SCAN_ROWS_MAX;
}

static enum status print_span(void *arg, struct slice start, struct slice end,
                              struct error *error) {
    size_t *rows = arg;
    if (*rows > SCAN_ROWS_MAX) return STATUS_OK;
    return shell.top.keys->scan(shell.top.keys->arg, start, end, print_row, rows, error);
}

enum status shell_print_scan(struct slice start, struct slice end, struct error *error) {
    size_t rows = 0;
    if (shell.top.divide_scan != NULL)
        TRY(shell.top.divide_scan(start, end, print_span, &rows, error));
    else
        TRY(print_span(&rows, start, end, error));
    if (rows > SCAN_ROWS_MAX) printf("... (more than %d; give a start)\n", SCAN_ROWS_MAX);
    return STATUS_OK;
}

static enum status run_scan(void *arg, const struct slice *words, struct error *error) {
    struct slice start = words[1], end = words[2];
    (void)arg;
    if (shell.limits_keys && start.len == 0) start = SHELL_FIRST_KEY;
    TRY(shell_check_pair(start, SLICE_EMPTY, error));
    if (end.len > 0) TRY(shell_check_pair(end, SLICE_EMPTY, error));
    if (end.len > 0 && slice_compare(start, end) >= 0) return STATUS_OK;
    return shell_print_scan(start, end, error);
}

const struct prompt_command key_commands[] = {
    {"put", 3, 3, run_put, "put KEY VALUE"},
    {"get", 2, 2, run_get, "get KEY"},
    {"delete", 2, 2, run_delete, "delete KEY"},
    {"scan", 1, 3, run_scan, "scan [START [END]]   keys from START up to END, without END"},
    {0},
};
