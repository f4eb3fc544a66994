/* txn_keys.c - the shell's commands as calls of txn.h. */
#include "txn_keys.h"

struct shell_gateway shell_gateway;

/* The open transaction, or a new one for this operation. */
static struct txn *enter(void) {
    struct request request = shell_request();
    if (shell_gateway.open == NULL) return txn_begin(shell_gateway.txns, &request);
    txn_set_request(shell_gateway.open, &request);
    return shell_gateway.open;
}

/* Ends a transaction other than the open one. It commits if the operation has succeeded. */
static enum status leave(struct txn *txn, enum status status, struct error *error) {
    if (txn == shell_gateway.open) return status;
    if (status == STATUS_OK) status = txn_commit(txn, error);
    txn_free(txn);
    return status;
}

static enum status put(void *arg, struct slice key, struct slice value, struct error *error) {
    struct txn *txn = enter();
    (void)arg;
    return leave(txn, txn_put(txn, key, value, error), error);
}

static enum status get(void *arg, struct slice key, struct buf *value, struct error *error) {
    struct txn *txn = enter();
    (void)arg;
    return leave(txn, txn_get(txn, key, 0, value, error), error);
}

static enum status delete_key(void *arg, struct slice key, struct error *error) {
    struct txn *txn = enter();
    (void)arg;
    return leave(txn, txn_delete(txn, key, error), error);
}

static enum status scan(void *arg, struct slice start, struct slice end, prompt_visitor *visit,
                        void *visit_arg, struct error *error) {
    struct txn *txn = enter();
    struct txn_cursor *cursor = txn_scan_open(txn, &(struct txn_scan){.start = start, .end = end});
    enum status status = STATUS_OK;
    (void)arg;
    for (bool more = true; more;) {
        const struct txn_row *rows;
        size_t count;
        status = txn_scan_next(cursor, &rows, &count, error);
        more = status == STATUS_OK && count > 0;
        for (size_t i = 0; more && i < count; i++)
            more = visit(visit_arg, rows[i].key, rows[i].value);
    }
    txn_scan_close(cursor);
    return leave(txn, status, error);
}

const struct prompt_store txn_keys = {
    .put = put, .get = get, .delete_key = delete_key, .scan = scan};

/* The commit validates the read, so this needs no command of its own at the leader. */
static enum status cas(struct slice key, struct slice expected, struct slice value,
                       struct cas_result *result, struct error *error) {
    struct txn *txn = enter();
    struct txn_value old = {0};
    enum status status = txn_get_many(txn, &key, 1, 0, &shell.arena, &old, error);
    *result = (struct cas_result){!slice_equal(old.value, expected), old.found, old.value};
    if (status == STATUS_OK && !result->refused) status = txn_put(txn, key, value, error);
    return leave(txn, status, error);
}

static enum status run_cas(void *arg, const struct slice *words, struct error *error) {
    (void)arg;
    return cas_command(cas, words, error);
}

static enum status run_add(void *arg, const struct slice *words, struct error *error) {
    (void)arg;
    return add_command(cas, words, error);
}

static enum status run_begin(void *arg, const struct slice *words, struct error *error) {
    (void)arg, (void)words;
    if (shell_gateway.open != NULL)
        return error_set(error, STATUS_INVALID, "a transaction is open already");
    shell_gateway.open = enter();
    return shell_acknowledge(STATUS_OK);
}

static enum status run_end(void *arg, const struct slice *words, struct error *error) {
    (void)arg;
    if (shell_gateway.open == NULL)
        return error_set(error, STATUS_INVALID, "no transaction is open");
    bool commits = slice_equal(words[0], SLICE_LITERAL("commit"));
    enum status status = commits ? txn_commit(enter(), error) : STATUS_OK;
    txn_free(shell_gateway.open);
    shell_gateway.open = NULL;
    return shell_acknowledge(status);
}

const struct prompt_command transaction_commands[] = {
    {"begin", 1, 1, run_begin, "begin                start a transaction"},
    {"commit", 1, 1, run_end, "commit               apply all of its writes, or none"},
    {"rollback", 1, 1, run_end, "rollback             discard its writes"},
    {"cas", 4, 4, run_cas, NULL},
    {"add", 3, 3, run_add, NULL},
    {0},
};
