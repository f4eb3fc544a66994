/* backup_series.c - lists a backup directory, chooses chains, and installs new files. */
#include "backup_series.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define FILE_NAME "%06" PRIu64 ".backup"
enum { LATEST_FIELDS_BYTES = 16, LATEST_BYTES = 24 };

struct numbers {
    struct arena *arena;
    uint64_t *items;
    size_t count;
};

static void collect_number(void *arg, const char *name) {
    struct numbers *numbers = arg;
    char expected[32];
    uint64_t number = strtoull(name, NULL, 10);
    (void)snprintf(expected, sizeof expected, FILE_NAME, number);
    if (number == 0 || number > UINT32_MAX || strcmp(name, expected) != 0) return;
    ARENA_GROW(numbers->arena, numbers->items, numbers->count);
    numbers->items[numbers->count++] = number;
}

static int compare_numbers(const void *a, const void *b) {
    uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;
    return (left > right) - (left < right);
}

static const char *path_of(struct backup_series *series, uint64_t number) {
    return arena_printf(&series->arena, "%s/" FILE_NAME, series->dir, number);
}

static struct backup_entry load_entry(struct backup_series *series, uint64_t number) {
    struct backup_entry entry = {.number = number, .file.path = path_of(series, number)};
    if (backup_file_load(series->env, &entry.file, &entry.problem) == STATUS_OK &&
        entry.file.manifest.number != number)
        error_set(&entry.problem, STATUS_CORRUPT, "%s: misplaced: it was written as " FILE_NAME,
                  entry.file.path, entry.file.manifest.number);
    return entry;
}

static bool is_incremental(const struct backup_entry *entry) {
    return entry->problem.status == STATUS_OK && !backup_is_full(&entry->file.manifest);
}

static void append_entry(struct backup_series *series, struct backup_entry entry) {
    const struct backup_entry *parent =
        series->count > 0 ? &series->entries[series->count - 1] : NULL;
    const struct backup_manifest *manifest = &entry.file.manifest;
    if (is_incremental(&entry) && parent != NULL && parent->problem.status == STATUS_OK &&
        (manifest->parent_id != parent->file.manifest.id ||
         manifest->after != parent->file.manifest.upto))
        error_set(&entry.problem, STATUS_CORRUPT, "%s: does not continue " FILE_NAME,
                  entry.file.path, parent->number);
    ARENA_GROW(&series->arena, series->entries, series->count);
    series->entries[series->count++] = entry;
}

/* One byte more than LATEST has, so that a longer file is noticed. */
struct file_head {
    uint8_t bytes[LATEST_BYTES + 1];
    size_t len;
};

static enum status read_head(struct env *env, const char *path, struct file_head *out,
                             struct error *error) {
    struct file *file = NULL;
    TRY(env_file_open(env, path, FILE_READ, &file, error));
    enum status status = file_read_at(file, 0, out->bytes, sizeof out->bytes, &out->len, error);
    file_close(file);
    return status;
}

static bool is_latest(const struct file_head *head) {
    return head->len == LATEST_BYTES &&
           load_u64le(head->bytes + LATEST_FIELDS_BYTES) ==
               checksum64(slice_of(head->bytes, LATEST_FIELDS_BYTES), 0);
}

static enum status read_latest(struct backup_series *series, uint64_t *number,
                               struct error *error) {
    struct file_head head;
    if (!env_file_exists(series->env, series->latest_path))
        return error_set(error, STATUS_NOT_FOUND, "%s: missing", series->latest_path);
    TRY(read_head(series->env, series->latest_path, &head, error));
    if (!is_latest(&head))
        return error_set(error, STATUS_CORRUPT, "%s: damaged", series->latest_path);
    series->id = load_u64le(head.bytes);
    *number = load_u64le(head.bytes + sizeof series->id);
    return STATUS_OK;
}

/* Gives a problem to each intact file of another series. Within a series, time never goes back:
 * a file in which it does was written into a copy of the directory. */
static void mark_foreign(struct backup_series *series, struct backup_entry *entries, size_t count) {
    hlc_timestamp newest = 0, newest_own = 0;
    for (size_t i = 0; i < count && series->latest_problem.status != STATUS_OK; i++) {
        const struct backup_manifest *manifest = &entries[i].file.manifest;
        if (entries[i].problem.status != STATUS_OK || manifest->upto < newest) continue;
        newest = manifest->upto;
        series->id = manifest->series_id;
    }
    for (struct backup_entry *entry = entries; entry < entries + count; entry++) {
        const struct backup_manifest *manifest = &entry->file.manifest;
        if (entry->problem.status != STATUS_OK) continue;
        entry->is_foreign = manifest->series_id != series->id || manifest->upto < newest_own;
        if (!entry->is_foreign) newest_own = manifest->upto;
    }
    for (struct backup_entry *entry = entries; entry < entries + count; entry++) {
        if (!entry->is_foreign) continue;
        bool is_newer = newest_own != 0 && entry->file.manifest.upto > newest_own;
        error_set(&entry->problem, STATUS_CORRUPT, "%s: belongs to %s", entry->file.path,
                  is_newer ? "a newer series than LATEST; move that series to another directory, "
                             "and restore it from there with --at"
                           : "another series; move it to another directory");
    }
}

uint64_t backup_series_next_number(const struct backup_series *series) {
    return series->count > 0 ? series->entries[series->count - 1].number + 1 : 1;
}

enum status backup_series_open(struct env *env, const char *dir, struct backup_series *out,
                               struct error *error) {
    *out = (struct backup_series){.env = env, .dir = dir};
    out->partial_path = arena_printf(&out->arena, "%s/partial", dir);
    out->latest_path = arena_printf(&out->arena, "%s/LATEST", dir);
    struct numbers numbers = {.arena = &out->arena};
    uint64_t latest = 0;
    (void)read_latest(out, &latest, &out->latest_problem);
    TRY(env_dir_list(env, dir, collect_number, &numbers, error));
    if (numbers.count > 0)
        qsort(numbers.items, numbers.count, sizeof *numbers.items, compare_numbers);
    struct backup_entry *found = ARENA_ARRAY(&out->arena, struct backup_entry, numbers.count + 1);
    for (size_t i = 0; i < numbers.count; i++)
        found[i] = load_entry(out, numbers.items[i]);
    mark_foreign(out, found, numbers.count);
    for (size_t i = 0; i < numbers.count; i++) {
        struct backup_entry entry = found[i];
        /* The files before the oldest full backup may have been deleted on purpose. */
        if (entry.number > backup_series_next_number(out) && (i > 0 || is_incremental(&entry)))
            append_entry(out, load_entry(out, entry.number - 1));
        append_entry(out, entry);
    }
    if (latest >= backup_series_next_number(out)) append_entry(out, load_entry(out, latest));
    return STATUS_OK;
}

void backup_series_close(struct backup_series *series) { arena_deinit(&series->arena); }

static enum status report(const struct error *problem, struct error *error) {
    if (problem->status != STATUS_OK) *error = *problem;
    return problem->status;
}

struct name_check {
    struct backup_series series;
    struct error problem; /* of a file that would be replaced */
};

/* A first backup that was interrupted can have left a process ID in LOCK, and the contents of
 * LATEST in `partial`. Either can be empty. */
static void check_name(void *arg, const char *name) {
    struct name_check *check = arg;
    bool is_lock = strcmp(name, "LOCK") == 0, is_partial = strcmp(name, "partial") == 0;
    if (!is_lock && !is_partial && strcmp(name, "LATEST") != 0) return;
    const char *path = arena_printf(&check->series.arena, "%s/%s", check->series.dir, name);
    struct file_head head = {0};
    if (read_head(check->series.env, path, &head, &check->problem) != STATUS_OK) return;
    size_t digits = 0;
    while (digits < head.len && isdigit(head.bytes[digits]))
        digits++;
    bool is_pid = digits + 1 == head.len && head.bytes[digits] == '\n';
    if (is_lock && (head.len == 0 || is_pid)) return;
    if (is_partial && (head.len == 0 || is_latest(&head))) return;
    error_set(&check->problem, STATUS_EXISTS,
              "%s is not a file of a backup, and would be replaced; move it, or use another "
              "directory",
              path);
}

enum status backup_series_check_unused(struct env *env, const char *dir, struct error *error) {
    struct name_check check = {0};
    enum status status = backup_series_open(env, dir, &check.series, error);
    if (status == STATUS_OK && check.series.id == 0)
        status = env_dir_list(env, dir, check_name, &check, error);
    if (status == STATUS_OK) status = report(&check.problem, error);
    backup_series_close(&check.series);
    return status;
}

/* The newest entry that covers the time, or else an unreadable one that may have covered it. */
static const struct backup_entry *find_entry(const struct backup_series *series, hlc_timestamp at) {
    const struct backup_entry *unreadable = NULL;
    for (size_t i = series->count; i-- > 0;) {
        const struct backup_entry *entry = &series->entries[i];
        const struct backup_manifest *manifest = &entry->file.manifest;
        if (entry->problem.status != STATUS_OK) {
            unreadable = entry;
            continue;
        }
        if (at > manifest->upto) break;
        if (at == manifest->upto || (is_incremental(entry) && at > manifest->after)) return entry;
        unreadable = NULL;
    }
    return unreadable;
}

enum status backup_series_chain(const struct backup_series *series, hlc_timestamp at,
                                struct backup_chain *out, struct error *error) {
    if (series->count == 0)
        return error_set(error, STATUS_NOT_FOUND, "%s contains no backup", series->dir);
    if (at == HLC_MAX) TRY(report(&series->latest_problem, error));
    const struct backup_entry *last =
        at == HLC_MAX ? &series->entries[series->count - 1] : find_entry(series, at);
    if (last == NULL)
        return error_set(error, STATUS_NOT_FOUND,
                         "no backup in %s covers that time; see cairn backup list", series->dir);
    for (const struct backup_entry *entry = series->entries; at == HLC_MAX && entry < last; entry++)
        if (entry->is_foreign && last->problem.status == STATUS_OK &&
            entry->file.manifest.upto > last->file.manifest.upto)
            return report(&entry->problem, error);
    const struct backup_entry *first = last;
    while (first > series->entries && is_incremental(first))
        first--;
    if (is_incremental(first))
        return error_set(error, STATUS_NOT_FOUND, "%s changed while it was read", series->dir);
    *out = (struct backup_chain){.entries = first,
                                 .count = (size_t)(last - first) + 1,
                                 .at = at == HLC_MAX ? last->file.manifest.upto : at};
    return report(&first->problem, error);
}

static enum status install(const struct backup_series *series, struct file *partial,
                           const char *path, struct error *error) {
    TRY(file_sync(partial, error));
    TRY(env_file_rename(series->env, series->partial_path, path, error));
    return env_dir_sync(series->env, series->dir, error);
}

enum status backup_series_write_latest(struct backup_series *series, struct error *error) {
    uint8_t bytes[LATEST_BYTES];
    struct file *file = NULL;
    store_u64le(bytes, series->id);
    store_u64le(bytes + sizeof series->id, backup_series_next_number(series) - 1);
    store_u64le(bytes + LATEST_FIELDS_BYTES, checksum64(slice_of(bytes, LATEST_FIELDS_BYTES), 0));
    TRY(env_file_open(series->env, series->partial_path, FILE_READ_WRITE, &file, error));
    enum status status = file_truncate(file, 0, error);
    if (status == STATUS_OK) status = file_write_at(file, 0, slice_of(bytes, sizeof bytes), error);
    if (status == STATUS_OK) status = install(series, file, series->latest_path, error);
    if (status == STATUS_OK) series->latest_problem.status = STATUS_OK;
    file_close(file);
    return status;
}

enum status backup_series_add(struct backup_series *series, struct file *partial,
                              struct error *error) {
    uint64_t number = backup_series_next_number(series);
    TRY(install(series, partial, path_of(series, number), error));
    append_entry(series, load_entry(series, number));
    TRY(report(&series->entries[series->count - 1].problem, error));
    return backup_series_write_latest(series, error);
}
