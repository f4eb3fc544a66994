/* replica_apply.c - committed entries into the engine, and what follows: answers, reads, flush,
 * compaction.
 *
 * Entries are applied only when they are durable in our own log as well: else a crash could leave
 * an engine that is ahead of the log it recovers from. */
#include <assert.h>
#include <inttypes.h>

#include "codec.h"
#include "mem.h"
#include "replica_internal.h"

/* Of all groups together: one that has much to catch up with holds up neither the loop nor the
 * others. */
enum {
    APPLY_BYTES_PER_TURN = 128 * 1024,
    APPLY_ENTRIES_PER_TURN = 1024,
    CACHE_BYTES = 32 * 1024 * 1024
};

/* ---- the applied index ----------------------------------------------------------------------- */

/* 00 'a' group: below every data key. */
static void put_applied_key(uint64_t group, struct buf *out) {
    put_u8(out, 0);
    put_u8(out, 'a');
    put_u64be(out, group);
}

void replica_put_applied(uint64_t group, uint64_t index, uint64_t term, struct write_batch *batch) {
    struct buf key = BUF_INIT;
    struct buf value = BUF_INIT;
    put_applied_key(group, &key);
    put_u64le(&value, index);
    put_u64le(&value, term);
    write_batch_put(batch, buf_slice(&key), buf_slice(&value));
    buf_deinit(&key);
    buf_deinit(&value);
}

void replica_delete_applied(uint64_t group, struct write_batch *batch) {
    struct buf key = BUF_INIT;
    put_applied_key(group, &key);
    write_batch_delete(batch, buf_slice(&key));
    buf_deinit(&key);
}

void replica_write_applied(const struct replica *replica, uint64_t index, uint64_t term,
                           struct write_batch *batch) {
    replica_put_applied(replica->group, index, term, batch);
}

enum status replica_read_applied(const struct replica *replica, bool flushed, uint64_t *index,
                                 uint64_t *term, struct error *error) {
    struct engine *engine = replica->set->options.engine;
    struct buf key = BUF_INIT;
    struct buf value = BUF_INIT;
    put_applied_key(replica->group, &key);
    enum status status = flushed ? engine_persisted_get(engine, buf_slice(&key), &value, error)
                                 : engine_get(engine, NULL, buf_slice(&key), 0, &value, error);
    struct reader reader = reader_of(buf_slice(&value));
    *index = status == STATUS_OK ? get_u64le(&reader) : 0;
    *term = status == STATUS_OK ? get_u64le(&reader) : 0;
    if (status == STATUS_OK && !reader_done(&reader))
        status = error_set(error, STATUS_CORRUPT,
                           "group %" PRIu64 ": the applied index is malformed", replica->group);
    buf_deinit(&key);
    buf_deinit(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* ---- applying -------------------------------------------------------------------------------- */

static uint64_t within_apply_limit(const struct replica *replica, uint64_t index) {
    if (replica->apply_limit == 0 || replica->apply_limit >= index) return index;
    bool follows =
        raft_status(replica->raft).role != RAFT_LEADER && replica->fate == REPLICA_MEMBER;
    return follows ? replica->apply_limit : index;
}

static uint64_t may_apply_to(const struct replica *replica) {
    if (replica->installing) return replica->collected;
    uint64_t persisted = raft_status(replica->raft).persisted;
    uint64_t index = replica->commit < persisted ? replica->commit : persisted;
    return within_apply_limit(replica, index); /* there is one only while replicas are compared */
}

void replica_limit_apply(struct replica *replica, uint64_t index) {
    replica->apply_limit = index;
    replica_note_due(replica);
}

bool replica_apply_is_idle(const struct replica *replica) {
    return !replica->installing && replica->collected == replica->applied;
}

void replica_note_due(struct replica *replica) {
    struct replica_set *set = replica->set;
    bool idle = may_apply_to(replica) <= replica->collected && replica->ready_barriers == NULL;
    if (replica->due || idle) return;
    replica->due = true;
    replica->next_due = NULL;
    *set->due_end = replica;
    set->due_end = &replica->next_due;
}

static struct replica *take_due(struct replica_set *set) {
    struct replica *replica = set->due;
    set->due = replica->next_due;
    if (set->due == NULL) set->due_end = &set->due;
    replica->due = false;
    return replica;
}

static void apply_entry(struct replica *replica, uint64_t index, struct buf *scratch) {
    struct replica_set *set = replica->set;
    struct raft_entry entry;
    bool is_in_log = raft_entry_at(replica->raft, index, &entry);
    assert(is_in_log && "the log has no such entry");
    if (entry.type == RAFT_ENTRY_NORMAL ||
        (entry.type == RAFT_ENTRY_CONFIGURATION && entry.size_bytes > 0)) {
        bool own = replica->proposals != NULL && replica->proposals->index <= index &&
                   entry.term == replica->leads_term && replica->leads;
        struct applied_entry applied = {.index = index,
                                        .term = entry.term,
                                        .payload = replica_payload(replica, index, scratch),
                                        .own = own};
        struct error error;
        enum status status = replica_expand(replica, &applied, scratch, &error);
        if (status == STATUS_OK)
            status = replica->machine->apply(replica->machine_arg, &applied, set->batch, &error);
        if (status != STATUS_OK) {
            env_fatal(set->env, "group %" PRIu64 ": cannot apply entry %" PRIu64 ": %s",
                      replica->group, index, error.message);
        }
    }
    replica->collected = index;
    replica->collected_term = entry.term;
    counter_add(set->applied_entries, 1);
}

/* One group's view of the turn's write batch. */
struct apply_batch {
    struct replica *replica;
    int *entries_left; /* of the turn's budget, which all groups share */
    struct buf scratch;
};

static bool batch_is_full(const struct apply_batch *batch) { return *batch->entries_left <= 0; }

static void batch_add_entry(struct apply_batch *batch, uint64_t index) {
    struct replica *replica = batch->replica;
    assert(index == replica->collected + 1 && "entries are applied in order, and only once");
    apply_entry(replica, index, &batch->scratch);
    (*batch->entries_left)--;
    if (replica->set->batch->bytes.len > APPLY_BYTES_PER_TURN) *batch->entries_left = 0;
}

static void batch_add_applied_index(struct apply_batch *batch, uint64_t index) {
    struct replica *replica = batch->replica;
    assert(index <= replica->collected && "the applied index covers only entries already added");
    replica_write_applied(replica, index, replica->collected_term, replica->set->batch);
}

/* The entries up to `applied` are applied, and those up to `applicable` are both committed and
 * durable here. Adds the next entries to the batch, as far as there is room, and then the applied
 * index that matches them (invariant 2). */
static void fill_apply_batch(struct apply_batch *batch, uint64_t applied, uint64_t applicable) {
    uint64_t index = applied;
    while (index < applicable && !batch_is_full(batch))
        batch_add_entry(batch, ++index);
    if (index > applied) batch_add_applied_index(batch, index);
}

/* Puts what is due of a group into the turn's batch, as far as the turn's `entries` reach. */
static void collect(struct replica *replica, int *entries) {
    struct apply_batch batch = {replica, entries, BUF_INIT};
    fill_apply_batch(&batch, replica->collected, may_apply_to(replica));
    buf_deinit(&batch.scratch);
}

/* Takes groups off the list until it is empty or the turn has enough. */
static void collect_due(struct replica_set *set) {
    struct replica **end = &set->applying;
    for (int entries = APPLY_ENTRIES_PER_TURN; set->due != NULL && entries > 0;) {
        struct replica *replica = take_due(set);
        collect(replica, &entries);
        replica->next_applying = NULL;
        *end = replica;
        end = &replica->next_applying;
    }
}

/* ---- after the batch is in ------------------------------------------------------------------- */

static void finish_proposals(struct replica *replica) {
    while (replica->proposals != NULL && replica->proposals->index <= replica->applied) {
        struct proposal *proposal = replica->proposals;
        replica->proposals = proposal->next;
        if (replica->proposals == NULL) replica->proposals_tail = &replica->proposals;
        replica->proposal_bytes -= proposal->payload.len;
        replica->set->proposal_bytes -= proposal->payload.len;
        proposal->done(proposal, STATUS_OK, proposal->index);
    }
}

void replica_release_barriers(struct replica *replica) {
    struct read_barrier *waiting = replica->ready_barriers;
    replica->ready_barriers = NULL;
    while (waiting != NULL) {
        struct read_barrier *barrier = waiting;
        waiting = barrier->next;
        if (barrier->index <= replica->applied) {
            barrier->done(barrier, STATUS_OK);
        } else {
            barrier->next = replica->ready_barriers;
            replica->ready_barriers = barrier;
        }
    }
}

void replica_leave_caches(struct replica *replica) {
    struct replica_set *set = replica->set;
    if (set->oldest_cache != replica && replica->older_cache == NULL) return;
    *(replica->older_cache ? &replica->older_cache->newer_cache : &set->oldest_cache) =
        replica->newer_cache;
    *(replica->newer_cache ? &replica->newer_cache->older_cache : &set->newest_cache) =
        replica->older_cache;
    replica->older_cache = replica->newer_cache = NULL;
}

void replica_trim_caches(struct replica *replica) {
    struct replica_set *set = replica->set;
    replica_leave_caches(replica);
    replica->older_cache = set->newest_cache;
    *(set->newest_cache ? &set->newest_cache->newer_cache : &set->oldest_cache) = replica;
    set->newest_cache = replica;
    while (set->cached_bytes > CACHE_BYTES && set->oldest_cache != NULL) {
        struct replica *oldest = set->oldest_cache;
        payload_cache_trim(&oldest->cache, oldest->applied, CACHE_BYTES);
        /* nothing left to give */
        if (set->cached_bytes > CACHE_BYTES) replica_leave_caches(oldest);
    }
}

static void applied(struct replica *replica) {
    if (replica->applied == replica->collected) return;
    replica->applied = replica->collected;
    replica->applied_term = replica->collected_term;
    struct raft_event event = {.type = RAFT_EVENT_APPLIED, .index = replica->applied};
    if (replica_step(replica, &event, NULL) != STATUS_OK) assert(false);
    replica->machine->applied(replica->machine_arg, replica->applied);
    if (replica->proposals != NULL) finish_proposals(replica);
    replica_check_leadership(replica);
    replica_note_written(replica);
    replica_trim_caches(replica);
}

/* An engine without room for its files refuses writes until there is some. Nothing is lost
 * meanwhile: the log has everything. */
static void note_engine(struct replica_set *set, enum status status, const struct error *error) {
    bool full = status == STATUS_NO_SPACE;
    if (full && !set->engine_full) {
        log_warn(env_log(set->env), "replica", "disk full: applying is paused error=\"%s\"",
                 error->message);
    } else if (!full && set->engine_full) {
        log_info(env_log(set->env), "replica", "disk space is available: applying has resumed");
    }
    set->engine_full = full;
}

/* Whether the turn's batch sets the applied index of a group that is not open (replica_put_birth).
 * Such a batch must be atomic. A start opens the new group as soon as it finds its data, so it must
 * find all of it, and the parent must not apply the entry again afterwards. */
static bool batch_creates_group(struct replica_set *set) {
    struct slice rest = write_batch_encoded(set->batch);
    struct write_op op;
    while (write_batch_next(&rest, &op)) {
        struct reader key = reader_of(op.key);
        if (get_u8(&key) == 0 && get_u8(&key) == 'a' && !replica_set_find(set, get_u64be(&key)))
            return true;
    }
    return false;
}

/* Of the turn's batch, what comes next. */
static enum status write_portion(struct replica_set *set, struct error *error) {
    struct slice all = write_batch_encoded(set->batch);
    if (set->ingestion.run.len > 0) return STATUS_BUSY;
    if (set->batch->count <= set->options.writes_per_turn ||
        (set->written_bytes == 0 && batch_creates_group(set))) {
        TRY(engine_write(set->options.engine, set->batch, error));
        set->written_bytes = all.len;
        return STATUS_OK;
    }
    struct slice rest = slice_of(all.data + set->written_bytes, all.len - set->written_bytes);
    TRY(replica_ingest_next(set, &rest));
    struct write_batch portion;
    write_batch_init(&portion);
    write_batch_append_next(&portion, &rest, set->options.writes_per_turn);
    enum status status = engine_write(set->options.engine, &portion, error);
    if (status == STATUS_OK) set->written_bytes += portion.bytes.len;
    write_batch_deinit(&portion);
    return status;
}

/* The timestamp oracle keeps its state in memory, and the log has its entries. So its writes can
 * wait in the batch, and count as applied meanwhile. */
static void serve_without_engine(struct replica *replica) {
    if (replica->wakes_first && raft_status(replica->raft).role == RAFT_LEADER) {
        int entries = APPLY_ENTRIES_PER_TURN;
        collect(replica, &entries);
        applied(replica);
    }
    if (replica->collected == replica->applied) replica_release_barriers(replica);
}

/* A batch that the engine refuses does not hold up reads that need nothing from it. */
static void serve_while_refused(struct replica_set *set) {
    for (struct replica *each = set->applying; each != NULL; each = each->next_applying)
        serve_without_engine(each);
    for (struct replica *each = set->due; each != NULL; each = each->next_due)
        serve_without_engine(each);
    if (set->touched != NULL) env_post(set->env, &set->again_task);
}

/* True: all of it is in the engine. */
static bool write_turn_batch(struct replica_set *set) {
    struct error error;
    enum status status = write_portion(set, &error);
    bool refused = status == STATUS_BUSY || status == STATUS_NO_SPACE;
    note_engine(set, status, &error);
    if (status != STATUS_OK && !refused)
        env_fatal(set->env, "the engine failed: %s", error.message);
    set->batch_pending = set->written_bytes < set->batch->bytes.len;
    if (set->batch_pending) {
        uint64_t pause_ns = !refused ? 0 : set->engine_full ? 200 * NS_PER_MS : 10 * NS_PER_MS;
        env_timer_start(set->env, &set->retry_timer, env_now_ns(set->env) + pause_ns);
        if (status == STATUS_BUSY) serve_while_refused(set);
        return false;
    }
    write_batch_clear(set->batch);
    set->written_bytes = set->ingestion.ordinary_end = 0;
    return true;
}

void replica_turn_apply(void *arg) {
    struct replica_set *set = arg;
    if (!set->batch_pending && replica_lag_may_apply(set)) collect_due(set);
    if (set->batch->bytes.len > 0 && !write_turn_batch(set)) return;
    while (set->applying != NULL) {
        struct replica *replica = set->applying;
        set->applying = replica->next_applying;
        applied(replica);
        if (replica->ready_barriers != NULL) replica_release_barriers(replica);
        if (may_apply_to(replica) > replica->collected) replica_note_due(replica);
    }
    /* Answers may have stepped the core: their updates belong to this turn, too. */
    if (set->touched != NULL || replica_lag_may_apply(set)) env_post(set->env, &set->again_task);
}

/* ---- flush and compaction -------------------------------------------------------------------- */

/* A node that was away for a moment shall not need a snapshot for the entries that it missed. The
 * very newest may not even count as applied: a flush can end between two portions of a batch. */
static uint64_t keep_newest(const struct replica *replica, uint64_t index) {
    struct log_store *log = replica->set->options.log;
    if (index > replica->applied) index = replica->applied;
    if (raft_configuration(replica->raft)->count == 1) return index;
    uint64_t end = log_store_end(log), kept = replica->set->options.flush_log_bytes / 16;
    uint64_t before = log_store_last_before(log, replica->group, end > kept ? end - kept : 0);
    return before < index ? before : index;
}

/* A follower that answers should not need one only because we are tidy; one that is far behind
 * shall. Nor should one that is getting a snapshot need another one when it has it. */
static uint64_t keep_for_followers(const struct replica *replica, uint64_t index) {
    struct raft_progress_view peers[RAFT_MAX_VOTERS];
    size_t count = replica_progress(replica, peers, RAFT_MAX_VOTERS);
    const struct replica_set *set = replica->set;
    index = keep_newest(replica, index);
    if (log_store_size_bytes(set->options.log) > set->options.keep_log_bytes) return index;
    for (size_t i = 0; i < count; i++) {
        uint64_t has = peers[i].snapshot ? replica->sent_index : peers[i].match;
        if (peers[i].active && has < index) index = has;
    }
    return index;
}

void replica_note_written(struct replica *replica) {
    struct replica_set *set = replica->set;
    struct raft_status status = raft_status(replica->raft);
    if (replica->written || status.last_index < status.first_index) return;
    replica->written = true;
    replica->next_written = set->written;
    set->written = replica;
}

/* Drops the entries up to `index`, if any are left, from the log store and from the Raft core. */
static void discard_up_to(struct replica *replica, uint64_t index) {
    struct raft_entry entry;
    if (!raft_entry_at(replica->raft, index, &entry)) return;
    log_store_compact(replica->set->options.log, replica->group, index, entry.term);
    struct raft_event event = {.type = RAFT_EVENT_COMPACT, .index = index};
    if (replica_step(replica, &event, NULL) != STATUS_OK) assert(false);
}

/* `flushed` is the applied index in the engine's files, and `first_needed` the first entry that a
 * follower may still ask for. Discards what neither recovery nor a follower needs (invariant 3). */
static void shorten_log(struct replica *replica, uint64_t flushed, uint64_t first_needed) {
    discard_up_to(replica, flushed < first_needed ? flushed : first_needed - 1);
}

static void compact(struct replica *replica) {
    struct error error;
    uint64_t index, term;
    if (replica_read_applied(replica, true, &index, &term, &error) != STATUS_OK) {
        env_fatal(replica->set->env, "cannot read what is flushed: %s", error.message);
        return;
    }
    if (index == 0 || replica->installing) return;
    replica_snapshot_forget(replica, index);
    shorten_log(replica, index, keep_for_followers(replica, UINT64_MAX) + 1);
}

static void flushed(void *arg, enum status status, const struct error *error) {
    struct replica_set *set = arg;
    mem_free(set->flush);
    set->flush = NULL;
    if (status != STATUS_OK) {
        /* The log still has everything: try again at the next look. */
        set->flushed_log_end = 0;
        log_warn(env_log(set->env), "replica", "cannot flush the engine error=\"%s\"",
                 error->message);
    }
    if (status == STATUS_OK) replica_set_settle_erasures(set);
    while (set->flushing != NULL) {
        struct replica *replica = set->flushing;
        set->flushing = replica->next_written;
        replica->written = false;
        if (status == STATUS_OK) compact(replica);
        replica_note_written(replica); /* if a follower still needs some of it */
    }
}

/* When the disk runs short, at once: the log can be cut behind a flush, and deletions take effect.
 * Unless there is not even room for the flush: an engine may not survive that. */
static bool flush_is_due(const struct replica_set *set, uint64_t log_end) {
    uint64_t written = log_end - set->flushed_log_end;
    if (engine_reserve_writable(set->options.engine) != STATUS_OK) return false;
    if (written == 0 || set->flush_wanted) return set->flush_wanted;
    return written >= set->options.flush_log_bytes ||
           engine_writable(set->options.engine) != STATUS_OK ||
           log_store_writable(set->options.log) == STATUS_NO_SPACE;
}

/* A busy node flushes soon enough, and more flushes would only make for more compactions. */
void replica_set_look_for_garbage(struct replica_set *set) {
    enum { QUIET_BYTES = 64 * 1024 /* of log, since the last look */ };
    uint64_t end = replica_set_uncompressed_log_end(set);
    bool quiet = end - set->watched_log_end < QUIET_BYTES;
    set->watched_log_end = end;
    if (quiet && engine_wants_flush(set->options.engine)) set->flush_wanted = true;
}

void replica_set_maybe_flush(void *arg) {
    struct replica_set *set = arg;
    uint64_t end = replica_set_uncompressed_log_end(set);
    if (set->flush != NULL || !flush_is_due(set, end)) return;
    set->flushed_log_end = end;
    set->flush_wanted = false;
    set->flushing = set->written;
    set->written = NULL;
    set->erased_flushing = set->erased_count;
    set->flush = MEM_NEW(struct engine_flush_op);
    set->flush->done = flushed;
    set->flush->arg = set;
    engine_flush_start(set->options.engine, set->flush);
}

void replica_set_ask_for_flush(struct replica_set *set) {
    if (set->flush != NULL) return;
    set->flush_wanted = true;
    replica_set_maybe_flush(set);
}
