/* txn_marker.c - writes markers, and looks for them by validating a read of their keys. */
#include "txn_marker.h"

#include "codec.h"
#include "txn_internal.h"

#define POLL_SLACK_NS (10 * NS_PER_MS)

/* The last byte of the key spreads the writers, so that they rarely wait for each other's latch. */
enum status txn_put_marker(struct txn *txn, struct slice prefix, struct error *error) {
    struct buf key = BUF_INIT;
    buf_append_slice(&key, prefix);
    put_u8(&key, (uint8_t)txn->id.random);
    enum status status = STATUS_OK;
    if (write_set_find(&txn->writes, buf_slice(&key), UINT64_MAX) == NULL)
        status = write_set_add(&txn->writes, buf_slice(&key), SLICE_EMPTY, true, false, error);
    buf_deinit(&key);
    return status;
}

enum status txn_set_derived(struct txn *txn, struct slice key, bool exists, struct error *error) {
    return write_set_add(&txn->writes, key, SLICE_EMPTY, !exists, false, error);
}

/* CONFLICT: a key with the prefix has a version in (after, until]. */
static enum status validate_prefix(const struct txn *txn, struct slice prefix, hlc_timestamp after,
                                   hlc_timestamp until, struct error *error) {
    struct txn *probe = txn_begin_beside(txn);
    struct buf end = BUF_INIT;
    if (!put_prefix_end(&end, prefix)) buf_clear(&end);
    probe->read_timestamp = probe->unchanged_timestamp = after;
    read_set_add_range(&probe->reads, prefix, buf_slice(&end));
    enum status status = txn_catch_up(probe, until, error);
    txn_free(probe);
    buf_deinit(&end);
    return status;
}

static enum status take_timestamp(struct txn *txn, struct slice prefix, struct error *error) {
    struct buf none = BUF_INIT;
    enum status status = txn_peek(txn, prefix, &none, error);
    buf_deinit(&none);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status txn_has_marker_since(struct txn *txn, struct slice prefix, hlc_timestamp after,
                                 bool *found, struct error *error) {
    if (txn->read_timestamp == 0) TRY(take_timestamp(txn, prefix, error));
    enum status status = after == 0
                             ? STATUS_CONFLICT
                             : validate_prefix(txn, prefix, after, txn->read_timestamp, error);
    *found = status == STATUS_CONFLICT;
    return *found ? STATUS_OK : status;
}

/* Nobody writes the prefix itself, so reading it measures a round trip. */
enum status txn_poll_marker(struct txn *txn, struct slice prefix, hlc_timestamp after, bool *found,
                            struct error *error) {
    struct env *env = txn->manager->options.env;
    uint64_t start_ns = env_now_ns(env);
    TRY(take_timestamp(txn, prefix, error));
    uint64_t deadline_ns = env_deadline_ns(env, 2 * (env_now_ns(env) - start_ns) + POLL_SLACK_NS);
    if (deadline_ns < txn->request.deadline_ns) txn->request.deadline_ns = deadline_ns;
    enum status status = txn_has_marker_since(txn, prefix, after, found, error);
    if (status == STATUS_OK || status == STATUS_CANCELLED) return status;
    *found = true;
    return STATUS_WOULD_BLOCK;
}

bool txn_has_locked_newer(const struct txn *txn) {
    return txn->isolation == TXN_READ_COMMITTED && txn->read_timestamp != 0 &&
           txn->lock_log.newest > txn->read_timestamp;
}

enum status txn_find_marker(struct txn *txn, struct slice prefix, hlc_timestamp *checked,
                            bool *found, struct error *error) {
    hlc_timestamp after = *checked > txn->read_timestamp ? *checked : txn->read_timestamp;
    hlc_timestamp until = txn->lock_log.newest;
    *found = false;
    if (!txn_has_locked_newer(txn) || until <= after) return STATUS_OK;
    enum status status = validate_prefix(txn, prefix, after, until, error);
    if (status == STATUS_OK) *checked = until;
    *found = status == STATUS_CONFLICT;
    return *found ? STATUS_OK : status;
}
