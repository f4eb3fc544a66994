/* leader_record.c - what is remembered of a commit, and of a transaction that is not decided yet.
 *
 * A record is written in the batch of its commit: who does not know how a commit ended asks, and
 * learns it from the record. It lies under the first key that the transaction touches in the range,
 * so that it stays with this key when the range is split.
 *
 * Records go by their age, but lie by their keys. To look for old ones among them would cost as
 * much as to write them. So they are laid into three *drawers* in turn, by when their ids began,
 * and a drawer is emptied as a whole when the last id in it may be forgotten (leader_floor.c). */
#include "codec.h"
#include "commit_run.h"
#include "compressed_block.h"
#include "leader_internal.h"

enum { DRAWERS = 3, DRAWER_SHIFT = 41 }; /* ids that began within 512 s lie together */

static uint64_t range_of(const struct evaluation *evaluation) {
    const struct leader_commands *commands = evaluation->command->context;
    return store_range(commands->mvcc->store);
}

static uint8_t space_of_drawer(uint64_t number) {
    return (uint8_t)(STORE_SPACE_RECORDS + number % DRAWERS);
}

hlc_timestamp leader_drawer_start(hlc_timestamp ticket) {
    return ticket >> DRAWER_SHIFT << DRAWER_SHIFT;
}

/* Ordered by when the commit id began. */
static struct slice id_key(uint64_t range, char kind, struct txn_id commit_id,
                           struct arena *arena) {
    uint8_t *key = arena_alloc(arena, STORE_LOCAL_KEY_BYTES + 16);
    (void)store_local_key(range, kind, key);
    store_u64be(key + STORE_LOCAL_KEY_BYTES, commit_id.begin);
    store_u64be(key + STORE_LOCAL_KEY_BYTES + 8, commit_id.random);
    return slice_of(key, STORE_LOCAL_KEY_BYTES + 16);
}

static void put_record_key(struct buf *out, struct txn_id commit_id, struct slice participant) {
    put_u8(out, space_of_drawer(commit_id.begin >> DRAWER_SHIFT));
    put_ordered_bytes(out, participant);
    put_u64be(out, commit_id.begin);
    put_u64be(out, commit_id.random);
}

static struct slice prepared_key(const struct evaluation *evaluation, struct txn_id part_id) {
    return id_key(range_of(evaluation), 'u', part_id, evaluation->arena);
}

struct txn_id leader_part_id(struct txn_id commit_id, struct slice participant) {
    return (struct txn_id){commit_id.begin, checksum64(participant, commit_id.random)};
}

enum status leader_check_participant(struct slice participant, struct error *error) {
    if (participant.len <= MVCC_MAX_KEY_BYTES + 1) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "a participant with an overlong key");
}

void leader_declare_record(struct evaluation *evaluation, struct txn_id commit_id,
                           struct slice participant) {
    struct txn_id part_id = leader_part_id(commit_id, participant);
    struct slice id = id_key(range_of(evaluation), 'i', part_id, evaluation->arena);
    leader_declare_floor(evaluation, SPAN_READ);
    declaration_add(evaluation, span_point(STORE_SPACE_LOCAL, id), SPAN_WRITE);
    declaration_add(evaluation, span_point(STORE_SPACE_RECORDS, participant), SPAN_READ);
}

static enum status read_value(const struct evaluation *evaluation, struct slice key,
                              struct buf *value, struct error *error) {
    return engine_get(evaluation->reader.engine, evaluation->reader.snapshot, key,
                      evaluation->reader.no_wait ? ENGINE_NO_WAIT : 0, value, error);
}

/* ---- records -------------------------------------------------------------------------------- */

enum status leader_record_read(struct evaluation *evaluation, struct txn_id commit_id,
                               struct slice participant, Cairn__TxnRecord **record,
                               struct error *error) {
    *record = NULL;
    /* Whatever writes a record moves the applied timestamp past its id. So a new id has none. */
    if (commit_id.begin >= evaluation->applied_timestamp) return STATUS_OK;
    struct buf key = BUF_INIT, value = BUF_INIT;
    put_record_key(&key, commit_id, participant);
    enum status status = read_value(evaluation, buf_slice(&key), &value, error);
    if (status == STATUS_OK) {
        *record = (Cairn__TxnRecord *)rpc_unpack(&cairn__txn_record__descriptor, buf_slice(&value),
                                                 evaluation->arena);
        if (*record == NULL)
            status = error_set(error, STATUS_CORRUPT, "the record of a commit is malformed");
    }
    buf_deinit(&key);
    buf_deinit(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

void leader_record_write(struct evaluation *evaluation, struct txn_id commit_id,
                         struct slice participant, Cairn__TxnOutcome outcome,
                         hlc_timestamp timestamp) {
    Cairn__TxnRecord record = CAIRN__TXN_RECORD__INIT;
    record.outcome = outcome;
    record.commit_timestamp = timestamp;
    struct buf key = BUF_INIT, value = BUF_INIT;
    put_record_key(&key, commit_id, participant);
    rpc_pack(&value, &record.base);
    /* Also a refusal moves the applied timestamp past its id: see leader_records_forget. */
    if (timestamp == 0) evaluation_stamps(evaluation, evaluation->ticket);
    write_batch_put(evaluation->batch, buf_slice(&key), buf_slice(&value));
    buf_deinit(&key);
    buf_deinit(&value);
}

/* A PROBE that came first, or the floor, may have decided already. */
enum status leader_look_up(struct evaluation *evaluation, struct txn_id commit_id,
                           struct slice participant, bool *decided, Cairn__TxnCommitReply *reply,
                           struct error *error) {
    struct leader_commands *commands = evaluation->command->context;
    if (commit_id.begin >= evaluation->ticket)
        return error_set(error, STATUS_INVALID, "a commit from the future");
    struct leader_floor floor;
    Cairn__TxnRecord *record;
    TRY(leader_floor(evaluation, &floor, error));
    TRY(leader_record_read(evaluation, commit_id, participant, &record, error));
    *decided = true;
    if (record != NULL) {
        reply->outcome = record->outcome;
        reply->commit_timestamp = record->commit_timestamp;
        if (!evaluation->rehearsal) counter_add(commands->recognised, 1);
    } else if (commit_id.begin < floor.refused) {
        reply->outcome = commit_id.begin < floor.forgotten ? CAIRN__TXN_OUTCOME__TXN_FORGOTTEN
                                                           : CAIRN__TXN_OUTCOME__TXN_TOO_OLD;
        reply->commit_timestamp = evaluation->ticket; /* so that the gateway knows a newer one */
    } else {
        *decided = false;
    }
    return STATUS_OK;
}

/* What this range holds of it, and no more: its neighbours lie in the same engine. */
static void empty_drawer(struct evaluation *evaluation, uint64_t number) {
    const struct leader_commands *commands = evaluation->command->context;
    struct span range = store_span(commands->mvcc->store);
    uint8_t space = space_of_drawer(number);
    struct buf start = BUF_INIT, end = BUF_INIT;
    put_u8(&start, space);
    if (range.start.len > 0) put_ordered_bytes(&start, range.start);
    put_u8(&end, range.end.len > 0 ? space : space + 1);
    if (range.end.len > 0) put_ordered_bytes(&end, range.end);
    write_batch_delete_range(evaluation->batch, buf_slice(&start), buf_slice(&end));
    buf_deinit(&start);
    buf_deinit(&end);
}

/* No id begins after this command's ticket. So of the ids that share a drawer the last ones began
 * in one of the latest three turns, and when these may go, all may. Nor does any begin after the
 * applied timestamp: a range that has long been quiet is emptied whatever the turn. */
void leader_records_forget(struct evaluation *evaluation, hlc_timestamp before, hlc_timestamp now) {
    uint64_t latest = evaluation->ticket >> DRAWER_SHIFT;
    bool quiet = evaluation->applied_timestamp < now;
    if (evaluation->rehearsal) return; /* borders belong to the loop */
    for (uint64_t age = 0; age < DRAWERS && age <= latest; age++) {
        hlc_timestamp end = (latest - age + 1) << DRAWER_SHIFT;
        if (quiet || (end > before && end <= now)) empty_drawer(evaluation, latest - age);
    }
}

/* ---- prepared transactions ------------------------------------------------------------------ */

size_t leader_prepared_bytes(struct slice value) {
    struct reader reader = reader_of(value);
    (void)get_bytes(&reader);
    struct slice part = slice_of(reader.data, reader.len);
    return value.len - part.len + compressed_block_original_bytes(part);
}

Cairn__TxnPrepared *leader_prepared_head(struct slice value, struct slice *part,
                                         struct arena *arena) {
    Cairn__TxnPrepared *head =
        (Cairn__TxnPrepared *)rpc_unpack_head(&cairn__txn_prepared__descriptor, value, arena, part);
    return head != NULL && head->commit_id != NULL ? head : NULL;
}

enum status leader_prepared_unpack(struct slice value, struct arena *arena,
                                   struct leader_prepared *prepared, struct error *error) {
    struct slice part;
    struct buf expanded = BUF_INIT;
    *prepared = (struct leader_prepared){.head = leader_prepared_head(value, &part, arena)};
    if (prepared->head != NULL && compressed_block_expand(&part, &expanded, NULL) == STATUS_OK)
        prepared->part = commit_unpack(part, arena);
    buf_deinit(&expanded);
    if (prepared->part != NULL) return STATUS_OK;
    return error_set(error, STATUS_CORRUPT, "a prepared transaction is malformed");
}

/* A leader holds the latches of exactly those that are prepared (rule 3), and with them their
 * parts. A rehearsal cannot look at those, and reads the engine. */
enum status leader_prepared_read(struct evaluation *evaluation, struct txn_id part_id,
                                 struct leader_prepared *prepared, struct error *error) {
    const void *memo = NULL;
    bool may_be_there = evaluation->rehearsal || evaluation_finds_held(evaluation, part_id, &memo);
    *prepared = memo ? *(const struct leader_prepared *)memo : (struct leader_prepared){0};
    if (memo || !may_be_there) return STATUS_OK;
    struct buf value = BUF_INIT;
    enum status status = read_value(evaluation, prepared_key(evaluation, part_id), &value, error);
    if (status == STATUS_OK)
        status = leader_prepared_unpack(buf_slice(&value), evaluation->arena, prepared, error);
    buf_deinit(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* The log would compress it anyway, but the engine gains too. */
static void append_part(const struct evaluation *evaluation, const Cairn__TxnCommit *part,
                        struct buf *value) {
    const struct leader_commands *commands = evaluation->command->context;
    size_t head_bytes = value->len;
    commit_repack(value, part);
    struct buf block = BUF_INIT;
    if (compressed_block_append(commands->mvcc->fences.env, commands->features,
                                slice_from(buf_slice(value), head_bytes), &block)) {
        value->len = head_bytes;
        buf_append_slice(value, buf_slice(&block));
    }
    buf_deinit(&block);
}

const struct leader_prepared *leader_prepared_write(struct evaluation *evaluation,
                                                    const Cairn__TxnCommit *part,
                                                    hlc_timestamp ticket) {
    Cairn__TxnPrepared *head = ARENA_NEW(evaluation->arena, Cairn__TxnPrepared);
    cairn__txn_prepared__init(head);
    head->commit_id = part->commit_id;
    head->ticket = ticket;
    head->participants = part->participants;
    head->n_participants = part->n_participants;
    head->participant = part->participant;
    head->names_parent = part->names_parent;
    head->size_bytes = part->size_bytes;
    struct buf value = BUF_INIT;
    rpc_pack_head(&value, &head->base);
    if (!evaluation->rehearsal) append_part(evaluation, part, &value);
    write_batch_put(evaluation->batch, prepared_key(evaluation, leader_id_of_part(part)),
                    buf_slice(&value));
    buf_deinit(&value);
    struct leader_prepared *prepared = ARENA_NEW(evaluation->arena, struct leader_prepared);
    *prepared = (struct leader_prepared){.head = head, .part = part};
    return prepared;
}

void leader_prepared_delete(struct evaluation *evaluation, struct txn_id part_id) {
    write_batch_delete(evaluation->batch, prepared_key(evaluation, part_id));
}

struct span leader_prepared_span(const struct leader_commands *commands, struct txn_id from,
                                 struct arena *arena) {
    uint64_t range = store_range(commands->mvcc->store);
    struct txn_id last = {UINT64_MAX, UINT64_MAX};
    return span_range(STORE_SPACE_LOCAL, id_key(range, 'u', from, arena),
                      id_key(range, 'u', last, arena));
}
