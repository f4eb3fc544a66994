/* control_file.c - see the header. */
#include "control_file.h"

#include <assert.h>

#include "codec.h"
#include "mem.h"

enum { SLOTS = 2, CHECKSUM_BYTES = 8 };

enum sync_state {
    SYNC_IDLE,
    SYNC_RUNNING,
    SYNC_OVERTAKEN /* the slot was written again after the running sync began */
};

struct control_file {
    struct env *env;
    struct file *file;
    uint64_t sequence;  /* of the next write, which goes to slot `sequence % SLOTS` */
    bool slot_is_whole; /* that slot holds a value which awaits its sync */
    enum sync_state state;
    struct env_work work;
    enum status sync_status;
    struct error sync_error;
};

static void encode_slot(uint64_t sequence, struct slice value, struct buf *out) {
    assert(out->len == 0 && value.len <= CONTROL_VALUE_MAX_BYTES);
    buf_append_zeros(out, CHECKSUM_BYTES);
    put_u64le(out, sequence);
    put_u32le(out, (uint32_t)value.len);
    buf_append_slice(out, value);
    store_u64le(out->data, checksum64(slice_from(buf_slice(out), CHECKSUM_BYTES), 0));
}

static bool decode_slot(struct slice slot, uint64_t *sequence, struct slice *value) {
    struct reader reader = reader_of(slot);
    uint64_t checksum = get_u64le(&reader);
    *sequence = get_u64le(&reader);
    *value = get_raw(&reader, get_u32le(&reader));
    if (!reader_ok(&reader)) return false;
    struct slice used = slice_of(slot.data, slot.len - reader.len);
    return checksum == checksum64(slice_from(used, CHECKSUM_BYTES), 0);
}

/* ---- creating ------------------------------------------------------------------------------- */

/* The caller closes *out, whatever the status. */
static enum status write_temporary(struct env *env, const char *dir, struct slice value,
                                   struct file **out, struct error *error) {
    char *temporary = mem_printf("%s/control.tmp", dir);
    struct buf bytes = BUF_INIT;
    encode_slot(0, value, &bytes);
    buf_append_zeros(&bytes, (size_t)SLOTS * CONTROL_SLOT_BYTES - bytes.len);
    enum status status = env_file_open(env, temporary, FILE_READ_WRITE, out, error);
    if (status == STATUS_OK) status = file_write_at(*out, 0, buf_slice(&bytes), error);
    buf_deinit(&bytes);
    mem_free(temporary);
    return status;
}

/* Replaces *file, the synced temporary, with the same file under its final name. */
static enum status rename_temporary(struct env *env, const char *dir, struct file **file,
                                    struct error *error) {
    char *path = mem_printf("%s/control", dir);
    enum status status = env_file_rename(env, file_path(*file), path, error);
    file_close(*file);
    *file = NULL;
    if (status == STATUS_OK) status = env_file_open(env, path, FILE_READ_WRITE, file, error);
    mem_free(path);
    return status;
}

enum status control_file_create(struct env *env, const char *dir, struct slice value,
                                struct error *error) {
    struct file *file = NULL;
    enum status status = write_temporary(env, dir, value, &file, error);
    if (status == STATUS_OK) status = file_sync(file, error);
    if (status == STATUS_OK) status = rename_temporary(env, dir, &file, error);
    if (status == STATUS_OK) status = env_dir_sync(env, dir, error);
    file_close(file);
    return status;
}

struct control_creation {
    struct env *env;
    const char *dir;
    struct file *file;
    bool renamed;
    struct env_work work;
    enum status status;
    struct error error;
    void (*done)(void *arg, struct control_file *control, const struct error *error);
    void *arg;
};

static void run_creation_sync(void *arg) {
    struct control_creation *creation = arg;
    if (creation->status != STATUS_OK) return;
    creation->status = creation->renamed
                           ? env_dir_sync(creation->env, creation->dir, &creation->error)
                           : file_sync(creation->file, &creation->error);
}

static void on_creation_synced(void *arg) {
    struct control_creation *creation = arg;
    if (creation->status == STATUS_OK && !creation->renamed) {
        creation->renamed = true;
        creation->status =
            rename_temporary(creation->env, creation->dir, &creation->file, &creation->error);
        env_work_submit(creation->env, LANE_SEGMENT, &creation->work);
        return;
    }
    struct control_file *control = NULL;
    if (creation->status == STATUS_OK) {
        control = MEM_NEW(struct control_file);
        *control =
            (struct control_file){.env = creation->env, .file = creation->file, .sequence = 1};
    } else {
        file_close(creation->file);
    }
    creation->done(creation->arg, control, &creation->error);
    mem_free(creation);
}

void control_file_create_start(struct env *env, const char *dir, struct slice value,
                               void (*done)(void *arg, struct control_file *control,
                                            const struct error *error),
                               void *arg) {
    struct control_creation *creation = MEM_NEW(struct control_creation);
    *creation = (struct control_creation){
        .env = env,
        .dir = dir,
        .work = {.run = run_creation_sync, .done = on_creation_synced, .arg = creation},
        .done = done,
        .arg = arg};
    creation->status = write_temporary(env, dir, value, &creation->file, &creation->error);
    env_work_submit(env, LANE_SEGMENT, &creation->work);
}

/* ---- reading and writing -------------------------------------------------------------------- */

static enum status read_slots(struct control_file *control, uint8_t *slot, struct buf *out,
                              struct error *error) {
    for (uint64_t i = 0; i < SLOTS; i++) {
        uint64_t sequence;
        struct slice value;
        size_t len;
        TRY(file_read_at(control->file, i * CONTROL_SLOT_BYTES, slot, CONTROL_SLOT_BYTES, &len,
                         error));
        if (!decode_slot(slice_of(slot, len), &sequence, &value) || sequence < control->sequence)
            continue;
        control->sequence = sequence + 1;
        if (!out) continue;
        buf_clear(out);
        buf_append_slice(out, value);
    }
    if (control->sequence > 0) return STATUS_OK;
    return error_set(error, STATUS_CORRUPT, "%s is damaged", file_path(control->file));
}

enum status control_file_open(struct env *env, const char *dir, struct buf *value,
                              struct control_file **out, struct error *error) {
    struct control_file *control = MEM_NEW(struct control_file);
    char *path = mem_printf("%s/control", dir);
    uint8_t *slot = mem_alloc(CONTROL_SLOT_BYTES);
    control->env = env;
    enum status status = env_file_exists(env, path)
                             ? env_file_open(env, path, FILE_READ_WRITE, &control->file, error)
                             : error_set(error, STATUS_NOT_FOUND, "%s does not exist", path);
    if (status == STATUS_OK) status = read_slots(control, slot, value, error);
    /* After kill -9 the newer slot, and even the file's name, may be only in the page cache. */
    if (status == STATUS_OK) status = file_sync(control->file, error);
    if (status == STATUS_OK) status = env_dir_sync(env, dir, error);
    mem_free(slot);
    mem_free(path);
    if (status == STATUS_OK)
        *out = control;
    else
        control_file_close(control);
    return status;
}

void control_file_close(struct control_file *control) {
    if (!control) return;
    assert(control->state == SYNC_IDLE);
    file_close(control->file);
    mem_free(control);
}

enum status control_file_write(struct control_file *control, struct slice value,
                               struct error *error) {
    struct buf slot = BUF_INIT;
    uint64_t offset = control->sequence % SLOTS * CONTROL_SLOT_BYTES;
    encode_slot(control->sequence, value, &slot);
    if (control->state == SYNC_RUNNING) control->state = SYNC_OVERTAKEN;
    enum status status = file_write_at(control->file, offset, buf_slice(&slot), error);
    control->slot_is_whole = status == STATUS_OK;
    buf_deinit(&slot);
    return status;
}

static void switch_slots(struct control_file *control) {
    if (control->slot_is_whole) control->sequence++;
    control->slot_is_whole = false;
}

enum status control_file_sync(struct control_file *control, struct error *error) {
    assert(control->state == SYNC_IDLE);
    TRY(file_sync(control->file, error));
    switch_slots(control);
    return STATUS_OK;
}

static void run_control_sync(void *arg) {
    struct control_file *control = arg;
    control->sync_status = file_sync(control->file, &control->sync_error);
}

static void on_control_synced(void *arg) {
    struct control_file *control = arg;
    bool overtaken = control->state == SYNC_OVERTAKEN;
    control->state = SYNC_IDLE;
    if (control->sync_status != STATUS_OK)
        env_fatal(control->env, "%s", control->sync_error.message);
    else if (overtaken)
        control_file_sync_start(control);
    else
        switch_slots(control);
}

/* Commits would wait for it on LANE_SYNC. */
void control_file_sync_start(struct control_file *control) {
    if (control->state != SYNC_IDLE) return;
    control->state = SYNC_RUNNING;
    control->work =
        (struct env_work){.run = run_control_sync, .done = on_control_synced, .arg = control};
    env_work_submit(control->env, LANE_SEGMENT, &control->work);
}

bool control_file_is_syncing(const struct control_file *control) {
    return control->state != SYNC_IDLE;
}
