/* txn_commands.c - each command is a function of an open transaction. txn_command_run begins and
 * commits it. Nothing here knows which ranges hold the keys. */
#include "txn_commands.h"

#include <inttypes.h>
#include <stdlib.h>

#include "mem.h"

enum { PRINTED_BYTES = 4096, SCAN_ROWS_MAX = 1000, NUMBER_DIGITS_MAX = 15, BASIC_COMMANDS = 3 };

struct invocation {
    struct txn *txn;
    const struct slice *words;
    size_t count;
    struct buf value;
    struct buf answer; /* "OK" if the command leaves it empty */
};

static void append_printable(struct buf *out, struct slice bytes, const char *suffix) {
    char printed[PRINTED_BYTES];
    buf_printf(out, "%s%s", slice_print(bytes, printed, sizeof(printed)), suffix);
}

static enum status run_put(struct invocation *call, struct error *error) {
    return txn_put(call->txn, call->words[1], call->words[2], error);
}

static enum status run_get(struct invocation *call, struct error *error) {
    enum status status = txn_get(call->txn, call->words[1], 0, &call->value, error);
    if (status == STATUS_OK) append_printable(&call->answer, buf_slice(&call->value), "\n");
    if (status == STATUS_NOT_FOUND) buf_append_string(&call->answer, "(no such key)\n");
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status run_delete(struct invocation *call, struct error *error) {
    return txn_delete(call->txn, call->words[1], error);
}

static enum status run_scan(struct invocation *call, struct error *error) {
    struct txn_scan scan = {.limit = SCAN_ROWS_MAX};
    if (call->count > 1) scan.start = call->words[1];
    if (call->count > 2) scan.end = call->words[2];
    if (scan.end.len > 0 && slice_compare(scan.start, scan.end) >= 0)
        return error_set(error, STATUS_INVALID, "START must be below END");
    struct txn_cursor *cursor = txn_scan_open(call->txn, &scan);
    const struct txn_row *rows;
    size_t count, total = 0;
    enum status status;
    while ((status = txn_scan_next(cursor, &rows, &count, error)) == STATUS_OK && count > 0) {
        for (size_t i = 0; i < count; i++) {
            append_printable(&call->answer, rows[i].key, " = ");
            append_printable(&call->answer, rows[i].value, "\n");
        }
        total += count;
    }
    txn_scan_close(cursor);
    if (total == 0) buf_append_string(&call->answer, "(no keys)\n");
    if (total == SCAN_ROWS_MAX) buf_printf(&call->answer, "... (the first %d)\n", SCAN_ROWS_MAX);
    return status;
}

static enum status parse_number(struct slice word, int64_t *out, struct error *error) {
    char text[NUMBER_DIGITS_MAX + 5], *end;
    *out = strtoll(slice_print(word, text, sizeof(text)), &end, 10);
    if (end != text && *end == '\0' && word.len <= NUMBER_DIGITS_MAX) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "\"%s\" is not an integer of at most %d characters",
                     text, NUMBER_DIGITS_MAX);
}

static enum status add(struct invocation *call, struct slice key, int64_t amount,
                       struct error *error) {
    int64_t balance;
    enum status status = txn_get(call->txn, key, TXN_FOR_UPDATE, &call->value, error);
    if (status == STATUS_NOT_FOUND) return error_set(error, STATUS_INVALID, "no such account");
    TRY(status);
    TRY(parse_number(buf_slice(&call->value), &balance, error));
    buf_clear(&call->value);
    buf_printf(&call->value, "%" PRId64, balance + amount);
    return txn_put(call->txn, key, buf_slice(&call->value), error);
}

/* If the credit fails, the debit is rolled back with it. */
static enum status run_transfer(struct invocation *call, struct error *error) {
    int64_t amount;
    TRY(parse_number(call->words[3], &amount, error));
    TRY(add(call, call->words[1], -amount, error));
    return add(call, call->words[2], amount, error);
}

static const struct command {
    const char *name;
    size_t words_min, words_max; /* including the name */
    enum status (*run)(struct invocation *call, struct error *error);
    const char *usage;
} commands[] = {
    {"put", 3, 3, run_put, "put KEY VALUE"},
    {"get", 2, 2, run_get, "get KEY"},
    {"delete", 2, 2, run_delete, "delete KEY"},
    {"scan", 1, 3, run_scan, "scan [START [END]]       keys from START up to END, without END"},
    {"transfer", 4, 4, run_transfer,
     "transfer FROM TO AMOUNT  move an amount between two keys that hold integers"},
};

static const struct command *find_command(struct slice name) {
    for (size_t i = 0; i < ARRAY_LEN(commands); i++)
        if (slice_equal(name, slice_of_string(commands[i].name))) return &commands[i];
    return NULL;
}

bool txn_command_is_basic(const struct slice *words, size_t count) {
    const struct command *command = find_command(words[0]);
    return command != NULL && command < commands + BASIC_COMMANDS && count == command->words_min;
}

enum status txn_command_run(struct txn_manager *txns, const struct request *request,
                            const struct slice *words, size_t count, struct buf *out,
                            struct error *error) {
    const struct command *command = find_command(words[0]);
    if (command == NULL) return error_set(error, STATUS_INVALID, "no such command; try help");
    if (count < command->words_min || count > command->words_max)
        return error_set(error, STATUS_INVALID, "usage: %s", command->usage);
    struct invocation call = {.txn = txn_begin(txns, request), .words = words, .count = count};
    enum status status = command->run(&call, error);
    if (status == STATUS_OK) status = txn_commit(call.txn, error);
    if (status == STATUS_OK)
        buf_append_slice(out,
                         call.answer.len > 0 ? buf_slice(&call.answer) : SLICE_LITERAL("OK\n"));
    txn_free(call.txn);
    buf_deinit(&call.value);
    buf_deinit(&call.answer);
    return status;
}

void txn_commands_help(struct buf *out) {
    for (size_t i = 0; i < ARRAY_LEN(commands); i++)
        buf_printf(out, "%s\n", commands[i].usage);
}

void txn_command_failed(struct error *failure, const char *why) {
    if (failure->status != STATUS_OK) return;
    (void)error_set(failure, STATUS_CANCELLED, "rolled back, because a command failed: %s", why);
}
