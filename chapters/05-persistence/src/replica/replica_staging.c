/* replica_staging.c - the files in which snapshots wait to be installed: their names, a sync that
 * does not hold the loop, and their removal.
 *
 * A name has the group, the replica and the last entry in it: what was staged for one replica never
 * counts for a later one. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "mem.h"
#include "replica_internal.h"

/* So much, and the last chunk, the loop may wait for. */
enum { UNSYNCED_BYTES_MAX = 64 * 1024 };

void replica_staged_path(const struct replica *replica, uint64_t index, const char *suffix,
                         char out[STAGED_PATH_MAX]) {
    snprintf(out, STAGED_PATH_MAX, "%s/group-%" PRIu64 "-%" PRIu64 "-%" PRIu64 ".%s",
             replica->set->options.snapshot_dir, replica->group, replica->id, index, suffix);
}

static void remove_staged(struct env *env, const char *path) {
    struct error error;
    if (env_file_remove(env, path, &error) != STATUS_OK)
        log_warn(env_log(env), "replica", "%s", error.message);
}

/* ---- the file being written ----------------------------------------------------------------- */

/* Not on the lane of syncs, where commits would wait for it, nor behind compactions. */
struct staging_sync {
    struct env_work work;
    struct replica *replica; /* NULL: it has let go of the file, which is ours to close */
    struct file *file;
    uint64_t offset;
    enum status status;
    struct error error;
};

static void run_staging_sync(void *arg) {
    struct staging_sync *sync = arg;
    sync->status = file_sync(sync->file, &sync->error);
}

static void staging_synced(void *arg) {
    struct staging_sync *sync = arg;
    struct replica *replica = sync->replica;
    if (replica) {
        replica->receiver.sync = NULL;
        replica->receiver.synced_offset = sync->offset;
    } else {
        file_close(sync->file);
    }
    if (replica && sync->status != STATUS_OK) {
        log_warn(env_log(replica->set->env), "replica", "%s", sync->error.message);
        replica_staging_abandon(replica);
    }
    mem_free(sync);
}

bool replica_staging_is_settled(struct replica *replica) {
    struct snapshot_receiver *receiver = &replica->receiver;
    if (receiver->sync) return false;
    if (receiver->offset - receiver->synced_offset <= UNSYNCED_BYTES_MAX) return true;
    struct staging_sync *sync = receiver->sync = MEM_NEW(struct staging_sync);
    *sync = (struct staging_sync){
        .work = {.run = run_staging_sync, .done = staging_synced, .arg = sync},
        .replica = replica,
        .file = receiver->file,
        .offset = receiver->offset};
    env_work_submit(replica->set->env, LANE_REPAIR, &sync->work);
    return false;
}

void replica_staging_close(struct replica *replica) {
    struct snapshot_receiver *receiver = &replica->receiver;
    if (receiver->sync)
        receiver->sync->replica = NULL;
    else if (receiver->file)
        file_close(receiver->file);
    receiver->sync = NULL;
    receiver->file = NULL;
}

void replica_staging_abandon(struct replica *replica) {
    struct snapshot_receiver *receiver = &replica->receiver;
    bool has_file = receiver->file != NULL;
    replica_staging_close(replica);
    receiver->next_sequence = 0;
    if (has_file) remove_staged(replica->set->env, receiver->path);
}

/* ---- tidying -------------------------------------------------------------------------------- */

struct staged_file {
    uint64_t group, replica, index;
    char path[STAGED_PATH_MAX];
};

static bool parse_staged_name(const struct replica_set *set, const char *name,
                              struct staged_file *out) {
    snprintf(out->path, sizeof(out->path), "%s/%s", set->options.snapshot_dir, name);
    return sscanf(name, "group-%" SCNu64 "-%" SCNu64 "-%" SCNu64 ".", &out->group, &out->replica,
                  &out->index) == 3;
}

static void each_staged(const struct replica_set *set, void (*visit)(void *arg, const char *name),
                        void *arg) {
    struct error error;
    if (!env_file_exists(set->env, set->options.snapshot_dir)) return;
    if (env_dir_list(set->env, set->options.snapshot_dir, visit, arg, &error) != STATUS_OK)
        log_warn(env_log(set->env), "replica", "%s", error.message);
}

struct forget {
    struct replica *replica;
    uint64_t up_to;
};

static void forget_staged(void *arg, const char *name) {
    const struct forget *forget = arg;
    struct replica *replica = forget->replica;
    struct staged_file file;
    if (!parse_staged_name(replica->set, name, &file) || file.group != replica->group) return;
    bool is_open = replica->receiver.file && strcmp(replica->receiver.path, file.path) == 0;
    if (file.index > forget->up_to || is_open)
        replica->has_staged = true;
    else
        remove_staged(replica->set->env, file.path);
}

/* Staged files that the engine's own files have caught up with. */
void replica_snapshot_forget(struct replica *replica, uint64_t up_to_index) {
    if (!replica->has_staged) return;
    replica->has_staged = false; /* unless one stays */
    each_staged(replica->set, forget_staged, &(struct forget){replica, up_to_index});
}

static void sweep_staged(void *arg, const char *name) {
    const struct replica_set *set = arg;
    struct staged_file file;
    if (!parse_staged_name(set, name, &file)) return;
    const struct group_state *state = log_store_group(set->options.log, file.group);
    if (!state || state->standing != GROUP_LIVE || state->replica != file.replica)
        remove_staged(set->env, file.path);
}

void replica_set_sweep_staged(struct replica_set *set) { each_staged(set, sweep_staged, set); }
