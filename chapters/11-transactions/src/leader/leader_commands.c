/* leader_commands.c - the table of this chapter's commands, and the small ones.
 *
 * Commit is in leader_commit.c, records are in leader_record.c, and how long they stay in
 * leader_floor.c. */
#include "leader_commands.h"

#include "commit_run.h"
#include "leader_filter.h"
#include "leader_internal.h"
#include "mem.h"
#include "mvcc_gaps.h"
#include "store_held.h"

enum status leader_decode(struct evaluation *evaluation, const ProtobufCMessageDescriptor *type,
                          struct error *error) {
    if (type == &cairn__txn_commit__descriptor)
        evaluation->decoded = commit_unpack(evaluation->payload, evaluation->arena);
    else
        evaluation->decoded = rpc_unpack(type, evaluation->payload, evaluation->arena);
    if (evaluation->decoded != NULL) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "malformed %s", evaluation->command->name);
}

/* ---- locking reads -------------------------------------------------------------------------- */

/* They see the newest versions, as of a new ticket. But the moment at which the transaction has
 * read before must not lie below the threshold of old versions: a row that was deleted since, and
 * whose deletion is collected, would look as if it had never been there. */
static void declare_newest(struct evaluation *evaluation) {
    evaluation->needs_ticket = true;
    evaluation->ticket = 0;
}

/* While a locking read waits with its ticket, for latches, a proof or the disk, the holder of the
 * lock may commit above that ticket and let go. The read would lock a version that is no longer the
 * newest, and its own commit would be refused. */
static bool was_overtaken(struct evaluation *evaluation, struct span span) {
    if (evaluation->rehearsal) return false;
    struct leader_commands *commands = evaluation->command->context;
    recent_writes_enter_term(commands->recent, evaluation->term, evaluation->applied_timestamp);
    return recent_writes_may_follow(commands->recent, &span, evaluation->ticket);
}

static bool any_key_was_overtaken(struct evaluation *evaluation, const Cairn__KvGet *get) {
    for (size_t i = 0; i < get->n_keys; i++)
        if (was_overtaken(evaluation, span_point(STORE_SPACE_DATA, rpc_slice(get->keys[i]))))
            return true;
    return false;
}

static bool any_span_was_overtaken(struct evaluation *evaluation, Cairn__KvScan scan) {
    if (!mvcc_gaps_trim(&scan)) return false;
    for (size_t i = 0; i <= scan.n_gaps / 2; i++)
        if (was_overtaken(evaluation, mvcc_gaps_span(&scan, i))) return true;
    return false;
}

/* An insert that took no lock may have been prepared above our ticket. */
static bool reserves_too_late(struct evaluation *evaluation, const Cairn__TxnLockGet *request) {
    if (evaluation->rehearsal || !request->options ||
        request->options->absent_mode != LOCK_KEY_WRITE)
        return false;
    for (size_t i = 0; i < request->get->n_keys; i++) {
        struct span span = span_point(STORE_SPACE_DATA, rpc_slice(request->get->keys[i]));
        if (evaluation_write_under_way(evaluation, &span)) return true;
    }
    return false;
}

/* Fails if a table has changed, or if the transaction's snapshot has been collected. */
static enum status check_readable(struct evaluation *evaluation, Cairn__KvFence *const *fences,
                                  size_t fence_count, hlc_timestamp snapshot, struct error *error) {
    const struct leader_commands *commands = evaluation->command->context;
    TRY(mvcc_fences_check(evaluation, commands->mvcc, fences, fence_count, evaluation->ticket,
                          error));
    return mvcc_check_moment(evaluation, commands->mvcc, snapshot, error);
}

static enum status lock_get_declare(struct evaluation *evaluation, struct error *error) {
    TRY(leader_decode(evaluation, &cairn__txn_lock_get__descriptor, error));
    const Cairn__TxnLockGet *request = evaluation->decoded;
    TRY(leader_check_lock_options(request->options, error));
    if (request->id == NULL || request->get == NULL)
        return error_set(error, STATUS_INVALID, "a locking read without id or keys");
    TRY(mvcc_check_get(request->get, error));
    const struct leader_commands *commands = evaluation->command->context;
    mvcc_declare_get(evaluation, commands->mvcc, request->get);
    declare_newest(evaluation);
    return STATUS_OK;
}

static enum status lock_get_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__TxnLockGet *request = evaluation->decoded;
    struct txn_id txn = leader_txn_id(request->id);
    const struct leader_commands *commands = evaluation->command->context;
    TRY(check_readable(evaluation, request->get->fences, request->get->n_fences,
                       request->get->read_timestamp, error));
    Cairn__KvGetReply reply;
    TRY(mvcc_evaluate_get_for_update(evaluation, commands->mvcc, request->get, &reply, error));
    if (!leader_lock_keys(evaluation, request, &reply)) return STATUS_OK; /* again when granted */
    if (any_key_was_overtaken(evaluation, request->get) && evaluation_redate(evaluation))
        return STATUS_OK;
    if (reserves_too_late(evaluation, request) && evaluation_redate(evaluation)) return STATUS_OK;
    TRY(leader_give_key_receipts(evaluation, request->id, request->options, request->get, &reply,
                                 error));
    evaluation_touch(evaluation, txn);
    rpc_pack(evaluation->reply, &reply.base);
    return STATUS_OK;
}

static enum status lock_free_declare(struct evaluation *evaluation, struct error *error) {
    TRY(leader_decode(evaluation, &cairn__txn_lock_free__descriptor, error));
    const Cairn__TxnLockFree *request = evaluation->decoded;
    TRY(leader_check_lock_options(request->options, error));
    if (request->id == NULL || request->get == NULL)
        return error_set(error, STATUS_INVALID, "a locking read without id or keys");
    TRY(mvcc_check_get(request->get, error));
    const struct leader_commands *commands = evaluation->command->context;
    mvcc_declare_get(evaluation, commands->mvcc, request->get);
    declare_newest(evaluation);
    return STATUS_OK;
}

/* Locks keys that nobody holds, up to the limit. Lists them in `get` and `reply`, also on error. */
static enum status lock_free_keys(struct evaluation *evaluation, const Cairn__TxnLockFree *request,
                                  Cairn__KvGet *get, Cairn__TxnLockFreeReply *reply,
                                  struct error *error) {
    struct lock_request lock = leader_lock_request(request->id, request->options);
    size_t count = request->get->n_keys, left = request->limit;
    get->keys = ARENA_ARRAY(evaluation->arena, ProtobufCBinaryData, count);
    get->n_keys = 0;
    reply->locked = ARENA_ARRAY(evaluation->arena, uint32_t, count);
    struct mvcc_points points;
    mvcc_points_init(&points, &evaluation->reader);
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < count && left > 0 && status == STATUS_OK; i++) {
        struct slice key = rpc_slice(request->get->keys[i]);
        if (!evaluation_request_lock(evaluation, lock, key, false)) {
            status = leader_check_skip(evaluation, lock, key, error);
            continue;
        }
        get->keys[get->n_keys++] = request->get->keys[i];
        reply->locked[reply->n_locked++] = i;
        struct mvcc_version version = {.found = true};
        if (request->counts_rows_only && request->limit < count)
            status = mvcc_points_read(&points, key, evaluation->ticket, &version, error);
        left -= version.found;
    }
    mvcc_points_deinit(&points);
    return status;
}

static enum status lock_free_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__TxnLockFree *request = evaluation->decoded;
    struct txn_id txn = leader_txn_id(request->id);
    Cairn__KvGet get = *request->get;
    Cairn__TxnLockFreeReply reply = CAIRN__TXN_LOCK_FREE_REPLY__INIT;
    Cairn__KvGetReply got;
    struct lock_request lock = leader_lock_request(request->id, request->options);
    TRY(check_readable(evaluation, get.fences, get.n_fences, get.read_timestamp, error));
    /* Without options no lock can be given back, so all keys are checked beforehand. */
    if (!request->options && any_key_was_overtaken(evaluation, &get) &&
        evaluation_redate(evaluation))
        return STATUS_OK;
    enum status status = lock_free_keys(evaluation, request, &get, &reply, error);
    evaluation_touch(evaluation, txn);
    if (status == STATUS_OK)
        status = mvcc_evaluate_get(evaluation, evaluation->ticket, &get, &got, error);
    bool gives_up = status != STATUS_OK ||
                    (any_key_was_overtaken(evaluation, &get) && evaluation_redate(evaluation));
    for (size_t i = 0; request->options && i < get.n_keys; i++)
        if (gives_up || !got.values[i]->found)
            leader_unlock_key(evaluation, lock, rpc_slice(get.keys[i]), NULL);
    if (gives_up) return status;
    TRY(leader_give_key_receipts(evaluation, request->id, request->options, &get, &got, error));
    reply.got = &got;
    rpc_pack(evaluation->reply, &reply.base);
    return STATUS_OK;
}

static enum status lock_scan_declare(struct evaluation *evaluation, struct error *error) {
    TRY(leader_decode(evaluation, &cairn__txn_lock_scan__descriptor, error));
    const Cairn__TxnLockScan *request = evaluation->decoded;
    TRY(leader_check_lock_options(request->options, error));
    if (request->id == NULL || request->scan == NULL)
        return error_set(error, STATUS_INVALID, "a locking scan without id or bounds");
    TRY(mvcc_check_scan(request->scan, error));
    const struct leader_commands *commands = evaluation->command->context;
    mvcc_declare_scan(evaluation, commands->mvcc, request->scan);
    declare_newest(evaluation);
    return STATUS_OK;
}

/* Which rows there are is known only after reading: those found are locked, and if that took a
 * wait, everything is read again. */
static enum status lock_scan_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__TxnLockScan *request = evaluation->decoded;
    struct txn_id txn = leader_txn_id(request->id);
    Cairn__KvScanReply reply;
    const struct leader_commands *commands = evaluation->command->context;
    TRY(check_readable(evaluation, request->scan->fences, request->scan->n_fences,
                       request->scan->read_timestamp, error));
    if (any_span_was_overtaken(evaluation, *request->scan) && evaluation_redate(evaluation))
        return STATUS_OK;
    TRY(mvcc_evaluate_skip_scan(evaluation, commands->mvcc, request->scan, &reply, error));
    struct lock_request lock = leader_lock_request(request->id, request->options);
    Cairn__KvScanReply locked = leader_rows_to_lock(evaluation, request->options, reply);
    bool granted = true;
    for (size_t i = 0; i < locked.n_rows; i++)
        granted &= evaluation_request_lock(evaluation, lock, rpc_slice(locked.rows[i]->key), true);
    if (granted)
        TRY(leader_give_page_receipts(evaluation, request->id, request->options, &reply, error));
    evaluation_touch(evaluation, txn);
    rpc_pack(evaluation->reply, &reply.base);
    return STATUS_OK;
}

/* ---- refresh -------------------------------------------------------------------------------- */

static enum status refresh_declare(struct evaluation *evaluation, struct error *error) {
    TRY(leader_decode(evaluation, &cairn__txn_refresh__descriptor, error));
    const Cairn__TxnRefresh *refresh = evaluation->decoded;
    evaluation->needs_barrier = true;
    evaluation->ticket = refresh->to;
    const struct leader_commands *commands = evaluation->command->context;
    mvcc_fences_declare(evaluation, commands->mvcc, refresh->fences, refresh->n_fences);
    TRY(leader_check_reads(refresh->reads, refresh->n_reads, error));
    for (size_t i = 0; i < refresh->n_reads; i++)
        declaration_add(evaluation, leader_span_of(refresh->reads[i]), SPAN_READ);
    Cairn__TxnCommit part = {.predicates = refresh->predicates,
                             .n_predicates = refresh->n_predicates};
    return leader_declare_predicates(evaluation, &part, error);
}

static enum status refresh_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__TxnRefresh *refresh = evaluation->decoded;
    const struct leader_commands *commands = evaluation->command->context;
    TRY(mvcc_fences_check(evaluation, commands->mvcc, refresh->fences, refresh->n_fences,
                          refresh->to, error));
    /* What came between the two moments may have been collected if both lie below the threshold. */
    TRY(mvcc_check_moment(evaluation, commands->mvcc, refresh->to, error));
    bool changed;
    struct slice key = SLICE_EMPTY;
    TRY(leader_spans_changed(evaluation, refresh->reads, refresh->n_reads, refresh->from,
                             refresh->to, &changed, &key, error));
    TRY(leader_filters_changed(evaluation, refresh->predicates, refresh->n_predicates,
                               refresh->from, refresh->to, &changed, &key, error));
    Cairn__TxnRefreshReply reply = CAIRN__TXN_REFRESH_REPLY__INIT;
    reply.changed = changed;
    reply.key = rpc_bytes(key);
    rpc_pack(evaluation->reply, &reply.base);
    return STATUS_OK;
}

/* ---- signs of life, and of the end ---------------------------------------------------------- */

static enum status heartbeat_declare(struct evaluation *evaluation, struct error *error) {
    return leader_decode(evaluation, &cairn__txn_ids__descriptor, error);
}

static enum status heartbeat_evaluate(struct evaluation *evaluation, struct error *error) {
    (void)error;
    const Cairn__TxnIds *ids = evaluation->decoded;
    const struct leader_commands *commands = evaluation->command->context;
    for (size_t i = 0; i < ids->n_ids && !evaluation->rehearsal; i++) {
        evaluation_touch(evaluation, leader_txn_id(ids->ids[i]));
        store_held_touch(commands->mvcc->store, leader_txn_id(ids->ids[i]));
    }
    if (!ids->span || evaluation->rehearsal) return STATUS_OK;
    struct span asked = span_range(0, rpc_slice(ids->span->start), rpc_slice(ids->span->end));
    struct slice border = store_span(commands->mvcc->store).end;
    if (border.len == 0 || !span_contains(&asked, border)) return STATUS_OK;
    ids->span->start = rpc_bytes(border);
    rpc_pack(evaluation->reply, &ids->base);
    return STATUS_OK;
}

static enum status release_declare(struct evaluation *evaluation, struct error *error) {
    TRY(leader_decode(evaluation, &cairn__txn_release__descriptor, error));
    const Cairn__TxnRelease *release = evaluation->decoded;
    evaluation->needs_barrier = release->n_claims > 0; /* a deposed leader still has its table */
    const struct leader_commands *commands = evaluation->command->context;
    mvcc_fences_declare(evaluation, commands->mvcc, release->fences, release->n_fences);
    return release->id ? STATUS_OK : error_set(error, STATUS_INVALID, "a release without an id");
}

static enum status release_evaluate(struct evaluation *evaluation, struct error *error) {
    const struct leader_commands *commands = evaluation->command->context;
    Cairn__TxnRelease rest = *(const Cairn__TxnRelease *)evaluation->decoded;
    bool held;
    TRY(leader_check_claims(evaluation, rest.id, rest.claims, rest.n_claims, &held, error));
    if (!held) return error_set(error, STATUS_CONFLICT, LEADER_LOCK_LOST_TEXT);
    TRY(mvcc_fences_check(evaluation, commands->mvcc, rest.fences, rest.n_fences, HLC_MAX, error));
    rest.n_claims = rest.n_fences = 0;
    evaluation_release(evaluation, leader_txn_id(rest.id));
    struct span asked = span_range(0, rpc_slice(rest.start), rpc_slice(rest.end));
    struct slice border = store_span(commands->mvcc->store).end;
    if (border.len == 0 || !span_contains(&asked, border)) return STATUS_OK;
    rest.start = rpc_bytes(border);
    rpc_pack(evaluation->reply, &rest.base);
    return STATUS_OK;
}

/* ---- deadlocks over several ranges (txn_deadlock.c) ------------------------------------------ */

static enum status check_wait(const Cairn__TxnWait *wait, struct error *error) {
    if (wait && wait->id && wait->key.len <= 2 * MVCC_MAX_KEY_BYTES) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "a wait without an id, or at an overlong key");
}

static enum status waits_declare(struct evaluation *evaluation, struct error *error) {
    TRY(leader_decode(evaluation, &cairn__txn_wait__descriptor, error));
    return check_wait(evaluation->decoded, error);
}

static enum status waits_evaluate(struct evaluation *evaluation, struct error *error) {
    (void)error;
    const Cairn__TxnWait *wait = evaluation->decoded;
    lock_table_note_wait(evaluation_locks(evaluation), leader_txn_id(wait->id),
                         rpc_slice(wait->key));
    return STATUS_OK;
}

static enum status chase_declare(struct evaluation *evaluation, struct error *error) {
    TRY(leader_decode(evaluation, &cairn__txn_chase__descriptor, error));
    return check_wait(((const Cairn__TxnChase *)evaluation->decoded)->wait, error);
}

static enum status chase_evaluate(struct evaluation *evaluation, struct error *error) {
    (void)error;
    Cairn__TxnChase chase = *(const Cairn__TxnChase *)evaluation->decoded;
    Cairn__TxnWait wait = CAIRN__TXN_WAIT__INIT;
    Cairn__TxnId id = CAIRN__TXN_ID__INIT;
    struct txn_id blocker;
    struct slice key;
    if (!lock_table_blocker(evaluation_locks(evaluation), leader_txn_id(chase.wait->id), &blocker,
                            &key))
        return STATUS_OK;
    id.begin = blocker.begin;
    id.random = blocker.random;
    wait.id = &id;
    wait.key = rpc_bytes(key);
    chase.wait = &wait;
    chase.steps++;
    rpc_pack(evaluation->reply, &chase.base);
    return STATUS_OK;
}

/* ---- a new leader --------------------------------------------------------------------------- */

static enum status take_over(void *arg, struct error *error) {
    struct leader_commands *commands = arg;
    TRY(mvcc_fences_load(commands->mvcc, error));
    return leader_restore_latches(commands, error);
}

/* ---- the table ------------------------------------------------------------------------------ */

void leader_commands_register(struct leader_commands *commands, struct mvcc_store *mvcc,
                              struct metrics *metrics) {
    *commands = (struct leader_commands){
        .mvcc = mvcc,
        .recent = mvcc->recent,
        .table = {
            {TXN_COMMIT, COMMAND_WRITE, "txn_commit", commands, leader_commit_declare,
             leader_commit_evaluate},
            {TXN_LOCK_GET, COMMAND_LOCK, "txn_lock_get", commands, lock_get_declare,
             lock_get_evaluate},
            {TXN_LOCK_SCAN, COMMAND_LOCK, "txn_lock_scan", commands, lock_scan_declare,
             lock_scan_evaluate},
            {TXN_LOCK_FREE, COMMAND_LOCK, "txn_lock_free", commands, lock_free_declare,
             lock_free_evaluate},
            {TXN_REFRESH, COMMAND_READ, "txn_refresh", commands, refresh_declare, refresh_evaluate},
            {TXN_HEARTBEAT, COMMAND_LOCK, "txn_heartbeat", commands, heartbeat_declare,
             heartbeat_evaluate},
            {TXN_RELEASE, COMMAND_LOCK, "txn_release", commands, release_declare, release_evaluate},
            {TXN_UNLOCK, COMMAND_LOCK, "txn_unlock", commands, leader_unlock_declare,
             leader_unlock_evaluate},
            {TXN_LOCKS, COMMAND_LOCK, "txn_locks", commands, leader_locks_declare,
             leader_locks_evaluate},
            {TXN_WAITS, COMMAND_LOCK, "txn_waits", commands, waits_declare, waits_evaluate},
            {TXN_CHASE, COMMAND_LOCK, "txn_chase", commands, chase_declare, chase_evaluate},
            {TXN_COLLECT, COMMAND_WRITE, "txn_collect", commands, leader_collect_declare,
             leader_collect_evaluate},
            {TXN_PREPARE, COMMAND_WRITE, "txn_prepare", commands, leader_prepare_declare,
             leader_prepare_evaluate},
            {TXN_DECIDE, COMMAND_WRITE, "txn_decide", commands, leader_decide_declare,
             leader_decide_evaluate},
            {TXN_PROBE, COMMAND_WRITE, "txn_probe", commands, leader_probe_declare,
             leader_probe_evaluate},
            {TXN_UNDECIDED, COMMAND_READ, "txn_undecided", commands, leader_undecided_declare,
             leader_undecided_evaluate},
            {TXN_HORIZON, COMMAND_READ, "txn_horizon", commands, leader_horizon_declare,
             leader_horizon_evaluate},
        }};
    commands->recognised = metrics_counter(metrics, "cairn_txn_recognised_total",
                                           "Repeated commits answered from their record.");
    commands->validated_in_memory =
        metrics_counter(metrics, "cairn_txn_validations_in_memory_total",
                        "Validations answered by the ring of recent writes.");
    commands->resolved = metrics_counter(metrics, "cairn_txn_resolved_total",
                                         "In-doubt transactions resolved by a participant.");
    for (size_t i = 0; i < ARRAY_LEN(commands->table); i++)
        store_register(mvcc->store, &commands->table[i]);
    store_on_lead(mvcc->store, take_over, commands);
}
