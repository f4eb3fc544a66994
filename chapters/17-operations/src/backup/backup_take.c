/* backup_take.c - chooses between a full and an incremental backup, and copies the versions. */
#include "backup.h"
#include "backup_etcd.h"
#include "co.h"
#include "sql_holds.h"

enum { RUNNING_TTL_S = 24 * 3600 }; /* the least that the hold lasts while a backup runs */

struct backup {
    struct backup_client *client;
    const struct backup_options *options;
    const struct backup_observer *observer;
    struct env *env;
    struct backup_series series;
    Cairn__BackupReply cluster; /* its `now` is the timestamp of the backup */
    bool held;                  /* the last request for the hold succeeded */
    bool finished, chain_was_broken;
    struct backup_call read;
    struct arena page_arena;
};

static void warn(const struct backup *backup, const char *consequence, const struct error *cause) {
    const struct backup_observer *observer = backup->observer;
    if (observer->on_warning != NULL)
        observer->on_warning(observer->arg, consequence, cause->message);
}

static uint64_t random_id(struct env *env) {
    uint64_t id = 0;
    env_random_bytes(env, &id, sizeof id);
    return id | 1;
}

/* A cluster whose disks are full can still be backed up. */
static enum status hold(struct backup *backup, hlc_timestamp timestamp, uint32_t ttl_s,
                        struct error *error) {
    Cairn__BackupRequest request = CAIRN__BACKUP_REQUEST__INIT;
    request.id = backup->series.id;
    request.timestamp = timestamp;
    request.ttl_s = ttl_s;
    request.backup_timestamp = backup->cluster.now;
    request.finished = backup->finished;
    request.chain_was_broken = backup->chain_was_broken;
    enum status status = backup_client_run(backup->client, METHOD_BACKUP_HOLD, &request, error);
    backup->held = status == STATUS_OK;
    if (status != STATUS_NO_SPACE) return status;
    warn(backup, "continuing without a GC hold", error);
    return STATUS_OK;
}

/* A backup records its timestamp in its hold, so the next one finds that among the changes, even if
 * the hold has been dropped. A cluster that was reverted to a copy of its disks keeps its id, but
 * lacks this version, and also rows that the chain contains. */
static bool records_backup(const struct backup_version *version, hlc_timestamp timestamp) {
    struct slice value = version->value;
    return slice_has_prefix(version->key, SQL_CATALOG_PREFIX(KEY_HOLD)) &&
           slice_has_prefix(slice_from(version->key, SQL_CATALOG_PREFIX_BYTES),
                            SLICE_LITERAL(BACKUP_HOLD_PREFIX)) &&
           value.len >= sizeof timestamp &&
           load_u64le(value.data + value.len - sizeof timestamp) == timestamp;
}

static enum status write_page(struct backup_writer *writer, struct slice page, bool *parent_found,
                              struct error *error) {
    struct reader input = reader_of(page);
    for (struct backup_version version; input.len > 0;) {
        if (!backup_version_decode(&input, &version))
            return error_set(error, STATUS_INVALID, "the node sent a malformed version");
        *parent_found |= records_backup(&version, writer->manifest.after);
        TRY(backup_writer_add(writer, &version, error));
    }
    return STATUS_OK;
}

/* The cluster reads the next page while this one is compressed. */
static enum status copy_versions(struct backup *backup, struct backup_writer *writer,
                                 struct error *error) {
    Cairn__BackupRequest request = CAIRN__BACKUP_REQUEST__INIT;
    Cairn__BackupReply page;
    bool parent_found = false;
    request.after = writer->manifest.after;
    request.timestamp = writer->manifest.upto;
    backup_call_start(backup->client, METHOD_BACKUP_READ, &request, &backup->read);
    do {
        arena_reset(&backup->page_arena);
        TRY(backup_call_reply(&backup->read, &backup->page_arena, &page, error));
        request.resume_key = page.resume_key;
        request.resume_after = page.resume_after;
        if (page.more)
            backup_call_start(backup->client, METHOD_BACKUP_READ, &request, &backup->read);
        TRY(co_yield()); /* ends the turn, which sends the request */
        TRY(write_page(writer, rpc_slice(page.versions), &parent_found, error));
        backup_report_progress(backup->observer, "backing up", writer->manifest.size_bytes, 0);
    } while (page.more);
    if (parent_found || backup_is_full(&writer->manifest)) return STATUS_OK;
    return error_set(
        error, STATUS_OUTDATED,
        "the cluster has no record of the previous backup (its disks were reverted or full)");
}

static enum status write_clock_steps(const struct backup *backup, struct backup_writer *writer,
                                     struct error *error) {
    const struct backup_manifest *manifest = &writer->manifest;
    struct backup_version version = {.key = BACKUP_CLOCK_STEPS_KEY,
                                     .value = rpc_slice(backup->cluster.clock_steps),
                                     .timestamp = backup_is_full(manifest) ? 0 : manifest->upto};
    return version.value.len > 0 ? backup_writer_add(writer, &version, error) : STATUS_OK;
}

static enum status fill_file(struct backup *backup, struct backup_writer *writer,
                             struct error *error) {
    TRY(backup_etcd_save(backup->client, writer, error));
    TRY(write_clock_steps(backup, writer, error));
    TRY(copy_versions(backup, writer, error));
    TRY(backup_writer_finish(writer, error));
    return backup_series_add(&backup->series, writer->file, error);
}

/* A zero-filled parent gives a full backup. */
static enum status write_file(struct backup *backup, struct backup_manifest parent,
                              struct error *error) {
    struct backup_series *series = &backup->series;
    const struct backup_observer *observer = backup->observer;
    struct backup_writer writer = {.manifest = {.id = random_id(backup->env),
                                                .parent_id = parent.id,
                                                .series_id = series->id,
                                                .number = backup_series_next_number(series),
                                                .cluster_id = backup->client->rpc->self.cluster_id,
                                                .feature_level = backup->cluster.feature_level,
                                                .after = parent.upto,
                                                .upto = backup->cluster.now}};
    TRY(env_file_open(backup->env, series->partial_path, FILE_READ_WRITE, &writer.file, error));
    enum status status = fill_file(backup, &writer, error);
    file_close(writer.file);
    backup_writer_deinit(&writer);
    struct error cleanup;
    if (env_file_exists(backup->env, series->partial_path) &&
        env_file_remove(backup->env, series->partial_path, &cleanup) != STATUS_OK)
        warn(backup, "an incomplete file remains", &cleanup);
    if (status == STATUS_OK && observer->on_file != NULL)
        observer->on_file(observer->arg, &series->entries[series->count - 1].file);
    return status;
}

static enum status check_source(const struct backup *backup, struct error *error) {
    const struct backup_series *series = &backup->series;
    if (backup->cluster.restoring)
        return error_set(error, STATUS_INVALID, "the cluster is being restored");
    for (size_t i = 0; i < series->count; i++) {
        const struct backup_entry *entry = &series->entries[i];
        if (entry->problem.status != STATUS_OK && !entry->is_foreign) continue;
        if (entry->file.manifest.cluster_id != backup->client->rpc->self.cluster_id)
            return error_set(error, STATUS_INVALID,
                             "%s has backups of another cluster; use a new directory", series->dir);
        if (entry->file.manifest.upto >= backup->cluster.now)
            return error_set(error, STATUS_INVALID,
                             "%s is ahead of the cluster's clock; use a new directory",
                             entry->file.path);
    }
    return STATUS_OK;
}

/* An empty chain if none can be continued. */
static struct backup_chain latest_chain(const struct backup *backup) {
    struct backup_chain chain;
    struct error problem;
    if (backup_series_chain(&backup->series, HLC_MAX, &chain, &problem) == STATUS_OK) return chain;
    if (backup->series.count > 0) warn(backup, "taking a full backup", &problem);
    return (struct backup_chain){0};
}

static enum status extend_series(struct backup *backup, struct error *error) {
    struct backup_series *series = &backup->series;
    uint32_t ttl_s = backup->options->ttl_s;
    TRY(backup_client_status(backup->client, &series->arena, &backup->cluster, error));
    TRY(check_source(backup, error));
    /* The id is stored first, so that a run after a crash reuses the hold. */
    if (series->id == 0) series->id = random_id(backup->env);
    if (series->latest_problem.status != STATUS_OK) TRY(backup_series_write_latest(series, error));

    struct backup_chain chain = latest_chain(backup);
    backup->chain_was_broken = chain.count == 0 && series->count > 0;
    bool full = backup->options->full || chain.count == 0 || chain.count + 1 >= BACKUP_CHAIN_MAX;
    TRY(hold(backup, chain.count > 0 ? chain.at : backup->cluster.now,
             ttl_s > RUNNING_TTL_S ? ttl_s : RUNNING_TTL_S, error));
    if (chain.count > 0) {
        enum status status =
            write_file(backup, chain.entries[chain.count - 1].file.manifest, error);
        if (status != STATUS_OUTDATED) TRY(status);
        if (status == STATUS_OUTDATED) {
            warn(backup, "taking a full backup; times since the previous one cannot be restored",
                 error);
            full = backup->chain_was_broken = true;
        }
    }
    if (full) TRY(write_file(backup, (struct backup_manifest){0}, error));
    backup->finished = true;
    TRY(hold(backup, backup->cluster.now, ttl_s, error));
    if (backup->held && backup->observer->on_hold != NULL)
        backup->observer->on_hold(backup->observer->arg, series->id, ttl_s);
    return STATUS_OK;
}

enum status backup_take(struct backup_client *client, const struct backup_options *options,
                        const struct backup_observer *observer, struct error *error) {
    struct backup backup = {
        .client = client, .options = options, .observer = observer, .env = client->rpc->env};
    struct dir_lock *lock = NULL;
    TRY(env_dir_create(backup.env, options->dir, error));
    TRY(backup_series_check_unused(backup.env, options->dir, error));
    enum status status = env_dir_lock(backup.env, options->dir, &lock, error);
    if (status == STATUS_IN_USE)
        return error_set(error, status, "%s is in use by another process", options->dir);
    TRY(status);
    status = backup_series_open(backup.env, options->dir, &backup.series, error);
    if (status == STATUS_OK) status = extend_series(&backup, error);
    backup_call_deinit(&backup.read);
    arena_deinit(&backup.page_arena);
    backup_series_close(&backup.series);
    dir_unlock(lock);
    return status;
}
