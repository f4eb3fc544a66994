/* txn_own.c - keys that no other transaction has heard of, as their prefix is named only in what
 * this one will commit.
 *
 * What is read there cannot change, so it is not validated. And rows may be written there by other
 * transactions of the same client, before this one commits: more than a buffer holds. They show
 * when this one catches up with them or adopts them, and to others when it commits. */
#include "codec.h"
#include "txn_internal.h"

void txn_own(struct txn *txn, struct slice prefix) {
    struct txn_owned *owned = ARENA_NEW(&txn->arena, struct txn_owned);
    *owned = (struct txn_owned){.prefix = arena_dup_slice(&txn->arena, prefix),
                                .since = txn_savepoint(txn),
                                .next = txn->owned};
    txn->owned = owned;
}

static struct txn_owned *find_owned(const struct txn *txn, struct slice key) {
    struct txn_owned *owned = txn->owned;
    while (owned != NULL && !slice_has_prefix(key, owned->prefix))
        owned = owned->next;
    return owned;
}

bool txn_owns(const struct txn *txn, struct slice key, txn_savepoint_id *since) {
    const struct txn_owned *owned = find_owned(txn, key);
    if (owned != NULL && since != NULL) *since = owned->since;
    return owned != NULL;
}

bool txn_manager_owns(const struct txn_manager *manager, struct slice key) {
    const struct txn *txn = manager->first;
    while (txn != NULL && !txn_owns(txn, key, NULL))
        txn = txn->next;
    return txn != NULL;
}

struct txn *txn_begin_beside(const struct txn *txn) {
    return txn_begin(txn->manager, &txn->request);
}

enum status txn_take_writes(struct txn *txn, const struct txn *from, struct error *error) {
    struct write_iterator it = write_set_seek(&from->writes, SLICE_EMPTY, false, UINT64_MAX);
    for (; write_iterator_valid(&it); write_iterator_next(&it, false)) {
        const struct write_version *version = write_iterator_version(&it);
        txn_keep_write(txn, write_iterator_key(&it));
        TRY(write_set_add(&txn->writes, write_iterator_key(&it), write_version_value(version),
                          version->deleted, version->must_be_absent, error));
    }
    return STATUS_OK;
}

enum status txn_catch_up(struct txn *txn, hlc_timestamp moment, struct error *error) {
    TRY(txn_enter(txn, error));
    arena_reset(&txn->call_arena);
    enum status status = txn_refresh(txn, moment, error);
    if (status == STATUS_OK) status = txn_snapshot_advance(txn, moment, error);
    return txn_leave(txn, status);
}

/* ---- adopting -------------------------------------------------------------------------------- */

void txn_adopt(struct txn *txn, struct slice prefix, hlc_timestamp moment, bool watched) {
    if (find_owned(txn, prefix) == NULL) txn_own(txn, prefix);
    struct txn_owned *owned = find_owned(txn, prefix);
    owned->adopted = moment;
    owned->watched = watched;
}

hlc_timestamp txn_adopted_at(const struct txn *txn, struct slice key) {
    const struct txn_owned *owned = find_owned(txn, key);
    return owned != NULL ? owned->adopted : 0;
}

/* Validates the prefix up to `until`, and leaves the rest to the commit. */
static enum status confirm(struct txn *txn, const struct txn_owned *owned, hlc_timestamp until,
                           struct error *error) {
    struct txn *probe = txn_begin_beside(txn);
    struct buf end = BUF_INIT;
    if (!put_prefix_end(&end, owned->prefix)) buf_clear(&end);
    probe->read_timestamp = probe->unchanged_timestamp = owned->adopted;
    read_set_add_range(&probe->reads, owned->prefix, buf_slice(&end));
    read_set_add_range(&txn->reads, owned->prefix, buf_slice(&end));
    enum status status = txn_catch_up(probe, until, error);
    txn_free(probe);
    buf_deinit(&end);
    return status;
}

/* A commit validates everything from one timestamp on, so that must first pass the adoptions. */
enum status txn_confirm_adopted(struct txn *txn, struct error *error) {
    hlc_timestamp latest = 0;
    for (const struct txn_owned *owned = txn->owned; owned != NULL; owned = owned->next)
        if (owned->watched && owned->adopted > latest) latest = owned->adopted;
    if (latest == 0 || !txn_has_writes(txn)) return STATUS_OK;
    txn->isolation = TXN_READ_COMMITTED; /* what it has only seen may change from here on */
    TRY(txn_catch_up(txn, latest, error));
    for (const struct txn_owned *owned = txn->owned; owned != NULL; owned = owned->next)
        if (owned->watched) TRY(confirm(txn, owned, txn->unchanged_timestamp, error));
    return STATUS_OK;
}
