/* txn_commands.c - runs put, get or delete in a transaction of its own. */
#include "txn_commands.h"

#include <assert.h>

enum { PRINTED_BYTES = 4096 };

static bool is_word(struct slice word, const char *text) {
    return slice_equal(word, slice_of_string(text));
}

bool txn_command_is_basic(const struct slice *words, size_t count) {
    if (count == 3) return is_word(words[0], "put");
    return count == 2 && (is_word(words[0], "get") || is_word(words[0], "delete"));
}

static enum status get(struct txn *txn, struct slice key, struct buf *answer, struct error *error) {
    struct buf value = BUF_INIT;
    char printed[PRINTED_BYTES];
    enum status status = txn_get(txn, key, 0, &value, error);
    if (status == STATUS_OK)
        buf_printf(answer, "%s\n", slice_print(buf_slice(&value), printed, sizeof(printed)));
    if (status == STATUS_NOT_FOUND) buf_append_string(answer, "(no such key)\n");
    buf_deinit(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status txn_command_run(struct txn_manager *txns, const struct request *request,
                            const struct slice *words, size_t count, struct buf *out,
                            struct error *error) {
    assert(txn_command_is_basic(words, count));
    struct txn *txn = txn_begin(txns, request);
    struct buf answer = BUF_INIT;
    enum status status;
    if (is_word(words[0], "put"))
        status = txn_put(txn, words[1], words[2], error);
    else if (is_word(words[0], "delete"))
        status = txn_delete(txn, words[1], error);
    else
        status = get(txn, words[1], &answer, error);
    if (status == STATUS_OK) status = txn_commit(txn, error);
    if (status == STATUS_OK)
        buf_append_slice(out, answer.len > 0 ? buf_slice(&answer) : SLICE_LITERAL("OK\n"));
    txn_free(txn);
    buf_deinit(&answer);
    return status;
}

void txn_command_failed(struct error *failure, const char *why) {
    if (failure->status != STATUS_OK) return;
    (void)error_set(failure, STATUS_CANCELLED, "rolled back, because a command failed: %s", why);
}
