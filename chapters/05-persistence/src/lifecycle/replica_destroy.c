/* replica_destroy.c - a group leaves this node for good.
 *
 * Its log and its data lie in two stores, and a crash may come between the two deletions. So the
 * log store's tombstone is a redo record: it carries the batch that erases the data. That batch
 * deletes the applied index, too. An engine that still has this index after a start has lost the
 * batch, and is given it again. One that does not have it is left alone: the keys may belong to
 * another group by now.
 *
 * A later replica of the same group would bring that index back. So it may come only when the
 * engine has flushed the erasure, and the tombstone has given it up for good (GROUP_ERASED).
 *
 *   DRAINING --- nothing is under way, all is flushed: bury ---> BURIED
 *   BURIED ----- the tombstone is synced: erase ---------------> done */
#include <inttypes.h>

#include "mem.h"
#include "replica_internal.h"

#define STEP_INTERVAL_NS (10 * NS_PER_MS)

enum { NO_GROUP = 0 }; /* among the erased: one without a tombstone */

enum demolition_state { DEMOLITION_DRAINING, DEMOLITION_BURIED };

struct demolition {
    struct demolition *next;
    struct replica *replica;
    enum demolition_state state;
    uint64_t position; /* of the tombstone */
    struct env_timer timer;
    void (*done)(void *arg);
    void *arg;
};

/* ---- draining ------------------------------------------------------------------------------- */

/* Nothing of the set points at the replica, but for the lists that `unlink_replica` knows. Nothing
 * new reaches it, so this comes about however busy the other groups are. */
static bool is_quiet(const struct replica *replica) {
    const struct replica_set *set = replica->set;
    for (const struct persist_ticket *ticket = set->tickets; ticket; ticket = ticket->next)
        if (ticket->replica == replica) return false;
    for (const struct replica *each = set->applying; each; each = each->next_applying)
        if (each == replica) return false;
    return !replica->touched && !replica->due && !replica->installing && !replica->ready_barriers;
}

bool replica_has_flushed(struct replica *replica, uint64_t index) {
    struct error error;
    uint64_t flushed_index, term;
    if (replica->installing || replica->applied < index) return false;
    if (replica_read_applied(replica, true, &flushed_index, &term, &error) != STATUS_OK) {
        env_fatal(replica->set->env, "cannot read what is flushed: %s", error.message);
        return false;
    }
    if (flushed_index < index) replica_set_ask_for_flush(replica->set);
    return flushed_index >= index;
}

static void unlink_written(struct replica **at, const struct replica *replica) {
    while (*at && *at != replica)
        at = &(*at)->next_written;
    if (*at) *at = replica->next_written;
}

static void unlink_replica(struct replica *replica) {
    struct replica **at = &replica->set->replicas;
    while (*at != replica)
        at = &(*at)->next;
    *at = replica->next;
    unlink_written(&replica->set->written, replica);
    unlink_written(&replica->set->flushing, replica);
    replica_leave_caches(replica);
}

static void bury(struct demolition *demolition) {
    struct replica *replica = demolition->replica;
    struct write_batch erasure;
    write_batch_init(&erasure);
    replica_delete_data(replica, &erasure);
    replica_delete_applied(replica->group, &erasure);
    replica_step_down(replica);
    replica_snapshot_forget(replica, UINT64_MAX);
    unlink_replica(replica);
    demolition->position = log_store_destroy_group(replica->set->options.log, replica->group,
                                                   replica_committed_configuration(replica),
                                                   write_batch_encoded(&erasure));
    demolition->state = DEMOLITION_BURIED;
    write_batch_deinit(&erasure);
}

/* ---- erasing -------------------------------------------------------------------------------- */

static enum status erase(struct replica_set *set, uint64_t group, struct error *error) {
    struct write_batch erasure;
    write_batch_init(&erasure);
    enum status status = write_batch_append_encoded(
        &erasure, log_store_group(set->options.log, group)->erasure, error);
    if (status == STATUS_OK) status = engine_write(set->options.engine, &erasure, error);
    write_batch_deinit(&erasure);
    return status;
}

static void await_flush(struct replica_set *set, uint64_t group) {
    MEM_GROW(set->erased, set->erased_count, set->erased_capacity);
    set->erased[set->erased_count++] = group;
}

void replica_set_settle_erasures(struct replica_set *set) {
    size_t count = set->erased_flushing;
    if (count == 0) return;
    for (size_t i = 0; i < count; i++)
        if (set->erased[i] != NO_GROUP) log_store_note_erased(set->options.log, set->erased[i]);
    set->erased_count -= count;
    set->erased_flushing = 0;
    memmove(set->erased, set->erased + count, set->erased_count * sizeof(*set->erased));
}

static bool try_to_erase(const struct demolition *demolition) {
    struct replica_set *set = demolition->replica->set;
    struct error error;
    if (log_store_synced(set->options.log) <= demolition->position) return false;
    enum status status = erase(set, demolition->replica->group, &error);
    if (status != STATUS_OK && status != STATUS_BUSY && status != STATUS_NO_SPACE)
        env_fatal(set->env, "the engine failed: %s", error.message);
    if (status == STATUS_OK) await_flush(set, demolition->replica->group);
    return status == STATUS_OK;
}

static enum status erase_again(struct replica_set *set, uint64_t group, struct error *error) {
    uint64_t index, term;
    TRY(replica_read_applied(&(struct replica){.set = set, .group = group}, false, &index, &term,
                             error));
    if (index == 0) return STATUS_OK;
    enum status status;
    while ((status = erase(set, group, error)) == STATUS_BUSY)
        TRY(engine_flush(set->options.engine, error));
    return status;
}

void replica_set_redo_erasures(struct replica_set *set) {
    const struct log_store *log = set->options.log;
    struct error error;
    for (size_t i = 0; i < log_store_group_count(log); i++) {
        uint64_t group = log_store_group_at(log, i);
        if (log_store_group(log, group)->standing != GROUP_ERASING) continue;
        if (erase_again(set, group, &error) == STATUS_OK)
            await_flush(set, group);
        else
            env_fatal(set->env, "cannot erase group %" PRIu64 ": %s", group, error.message);
    }
}

/* ---- groups that were never open here ------------------------------------------------------- */

void replica_set_erase_unborn(struct replica_set *set, uint64_t group,
                              const struct data_span *spans, size_t count) {
    for (size_t i = 0; i < count; i++)
        write_batch_delete_range(&set->unborn, spans[i].start, spans[i].end);
    replica_delete_applied(group, &set->unborn);
    replica_set_write_unborn(set);
}

void replica_set_write_unborn(struct replica_set *set) {
    struct error error;
    if (set->unborn.count == 0) return;
    enum status status = engine_write(set->options.engine, &set->unborn, &error);
    if (status == STATUS_OK) {
        write_batch_clear(&set->unborn);
        await_flush(set, NO_GROUP);
    } else if (status != STATUS_BUSY && status != STATUS_NO_SPACE) {
        env_fatal(set->env, "the engine failed: %s", error.message);
    }
}

bool replica_set_erases_unborn(const struct replica_set *set) {
    for (size_t i = 0; i < set->erased_count; i++)
        if (set->erased[i] == NO_GROUP) return true;
    return set->unborn.count > 0;
}

/* ---- step by step --------------------------------------------------------------------------- */

static void demolition_free(struct demolition *demolition) {
    struct demolition **at = &demolition->replica->set->demolitions;
    while (*at != demolition)
        at = &(*at)->next;
    *at = demolition->next;
    env_timer_stop(&demolition->timer);
    if (demolition->state == DEMOLITION_BURIED) replica_free(demolition->replica);
    mem_free(demolition);
}

static void take_step(void *arg) {
    struct demolition *demolition = arg;
    struct replica *replica = demolition->replica;
    struct env *env = replica->set->env;
    if (demolition->state == DEMOLITION_BURIED && try_to_erase(demolition)) {
        demolition->done(demolition->arg);
        demolition_free(demolition);
        return;
    }
    /* Once all is flushed no start needs the group's log: not for its own data, nor for a group
     * that has grown out of it. */
    if (demolition->state == DEMOLITION_DRAINING && is_quiet(replica) &&
        replica_has_flushed(replica, replica->applied))
        bury(demolition);
    env_timer_start(env, &demolition->timer, env_deadline_ns(env, STEP_INTERVAL_NS));
}

void replica_destroy(struct replica *replica, void (*done)(void *arg), void *arg) {
    struct replica_set *set = replica->set;
    struct demolition *demolition = MEM_NEW(struct demolition);
    *demolition =
        (struct demolition){.next = set->demolitions, .replica = replica, .done = done, .arg = arg};
    set->demolitions = demolition;
    group_map_remove(&set->by_group, replica->group);
    replica->fate = REPLICA_DOOMED;
    replica_watch_forget(replica);
    env_timer_stop(&replica->timer);
    replica_snapshot_abandon_sends(replica);
    replica_staging_abandon(replica);
    env_timer_init(&demolition->timer, take_step, demolition);
    env_timer_start(set->env, &demolition->timer, env_now_ns(set->env));
}

void replica_set_drop_demolitions(struct replica_set *set) {
    while (set->demolitions)
        demolition_free(set->demolitions);
}
