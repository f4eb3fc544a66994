/* sql_spill.c - the temporary file, its blocks, and rows as a stream of bytes across them.
 *
 * A row is its length and then its values (row_element_put). The links between blocks and their
 * checksums stay in memory: eight bytes a block. */
#include "sql_spill.h"

#include <inttypes.h>

#include "co.h"
#include "mem.h"
#include "row_codec.h"

enum {
    BLOCK_MIN_BYTES = 4 << 10,
    BLOCK_MAX_BYTES = 128 << 10,
    BLOCKS_IN_BUDGET = 256,
    DISK_RESERVE_BYTES = 512 << 20,
    LENGTH_BYTES = 4
};
#define NO_BLOCK UINT32_MAX

struct block {
    uint32_t next; /* of its tape, or of the free ones */
    uint32_t checksum;
};

struct sql_spill_file {
    struct file *handle; /* NULL until the first block is written */
    size_t block_bytes;
    struct block *blocks;
    size_t count, capacity;
    uint32_t first_free;
    struct env_work closing;
};

struct sql_tape {
    struct sql_spill *spill;
    const enum sql_type *types;
    uint32_t column_count;
    uint64_t *written_bytes;
    uint32_t first, last;  /* its blocks, all full but the last */
    uint64_t stored_bytes; /* in them; 0: there are none */
    struct buf buffer;     /* bytes that are not written yet, or have been read */
    size_t decoded_bytes;  /* of the buffer */
    struct arena arena;    /* of the batch */
    struct sql_batch batch;
};

/* ---- the file -------------------------------------------------------------------------------- */

/* One name serves all files, each for a moment. A crash may have hit that moment. */
void sql_spill_space_init(struct sql_spill_space *space, struct env *env, const char *dir,
                          uint64_t limit_bytes) {
    struct error error;
    struct buf path = BUF_INIT;
    *space = (struct sql_spill_space){
        .env = env,
        .file_limit = SQL_SPILL_FILES_MAX,
        .limit_bytes = limit_bytes > 0 ? limit_bytes : SQL_SPILL_DEFAULT_LIMIT_BYTES};
    if (!dir) return;
    buf_printf(&path, "%s/spill", dir);
    buf_append_byte(&path, 0);
    space->dir = mem_strdup(dir);
    space->path = (char *)path.data;
    if (env_file_exists(env, space->path) && env_file_remove(env, space->path, &error) != STATUS_OK)
        log_warn(env_log(env), "sql", "%s", error.message);
}

void sql_spill_space_deinit(struct sql_spill_space *space) {
    mem_free(space->dir);
    mem_free(space->path);
}

/* Large blocks save trips to the lane, but a few dozen must be a small part of the budget. */
static struct sql_spill_file *file_new(const struct budget *memory) {
    struct sql_spill_file *file = MEM_NEW(struct sql_spill_file);
    file->first_free = NO_BLOCK;
    file->block_bytes = BLOCK_MAX_BYTES;
    while (file->block_bytes > BLOCK_MIN_BYTES &&
           budget_exceeded(memory, file->block_bytes * BLOCKS_IN_BUDGET))
        file->block_bytes /= 2;
    return file;
}

static enum status open_file(struct sql_spill *spill, struct sql_error *error) {
    struct sql_spill_space *space = spill->space;
    struct error lower;
    if (space->file_count >= space->file_limit)
        return sql_error_set(error, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                             "too many statements and cursors hold temporary files");
    enum status status =
        env_file_open(space->env, space->path, FILE_READ_WRITE, &spill->file->handle, &lower);
    if (status == STATUS_OK) {
        space->file_count++;
        status = env_file_remove(space->env, space->path, &lower);
    }
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

static void close_file(void *arg) {
    struct sql_spill_file *file = arg;
    if (file->handle) file_close(file->handle);
}

/* Closing frees all of the file's pages, which takes long. But a node that is stopping has
 * cancelled its coroutines, and its lanes take no more work. */
void sql_spill_deinit(struct sql_spill *spill) {
    struct sql_spill_file *file = spill->file;
    if (!file) return;
    spill->space->used_bytes -= file->count * file->block_bytes;
    if (file->handle) spill->space->file_count--;
    mem_free(file->blocks);
    if (co_self() && !co_cancelled(co_self())) {
        file->closing = (struct env_work){.run = close_file, .done = mem_free, .arg = file};
        env_work_submit(spill->space->env, LANE_READ, &file->closing);
    } else {
        close_file(file);
        mem_free(file);
    }
}

/* Adds a free block. */
static enum status grow_file(struct sql_spill *spill, struct sql_error *error) {
    struct sql_spill_space *space = spill->space;
    struct sql_spill_file *file = spill->file;
    if (space->used_bytes + file->block_bytes > space->limit_bytes) {
        (void)sql_error_set(error, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                            "temporary files exceed the node's limit of %" PRIu64 " bytes",
                            space->limit_bytes);
        sql_error_hint(error, "Sort, group or join fewer rows, or raise the node's --sql-disk.");
        return STATUS_INVALID;
    }
    if (env_disk_free_bytes(space->env, space->dir) < DISK_RESERVE_BYTES) {
        struct error full;
        error_set(&full, STATUS_NO_SPACE, "the disk is too full for temporary files");
        (void)sql_error_from(error, &full);
        return STATUS_INVALID;
    }
    if (!file->handle) TRY(open_file(spill, error));
    space->used_bytes += file->block_bytes;
    MEM_GROW(file->blocks, file->count, file->capacity);
    file->blocks[file->count].next = file->first_free;
    file->first_free = (uint32_t)file->count++;
    return STATUS_OK;
}

/* ---- blocks ---------------------------------------------------------------------------------- */

/* One block on its way to or from the file. */
struct transfer {
    struct sql_spill_file *file;
    uint32_t block;
    uint8_t *data;
    size_t len;
    struct co *waiter; /* NULL: it is done */
    enum status status;
    struct error error;
};

static void write_on_lane(void *arg) {
    struct transfer *io = arg;
    struct slice bytes = slice_of(io->data, io->len);
    io->file->blocks[io->block].checksum = (uint32_t)checksum64(bytes, 0);
    io->status = file_write_at(io->file->handle, (uint64_t)io->block * io->file->block_bytes, bytes,
                               &io->error);
}

static void read_on_lane(void *arg) {
    struct transfer *io = arg;
    size_t len = 0;
    io->status = file_read_at(io->file->handle, (uint64_t)io->block * io->file->block_bytes,
                              io->data, io->len, &len, &io->error);
    uint32_t checksum = (uint32_t)checksum64(slice_of(io->data, len), 0);
    if (io->status == STATUS_OK && checksum != io->file->blocks[io->block].checksum)
        io->status = error_set(&io->error, STATUS_CORRUPT, "a temporary file is damaged");
}

static void on_transferred(void *arg) {
    struct transfer *io = arg;
    co_wake(io->waiter);
    io->waiter = NULL;
}

/* The lane uses this stack frame, so even a cancelled coroutine waits for it. */
static enum status transfer(const struct sql_spill *spill, void (*run)(void *arg),
                            struct transfer io, struct sql_error *error) {
    struct env_work work = {.run = run, .done = on_transferred, .arg = &io};
    io.file = spill->file;
    if (!co_cancelled(co_self())) {
        io.waiter = co_self();
        env_work_submit(spill->space->env, LANE_READ, &work);
    }
    while (io.waiter) {
        if (co_await() != STATUS_OK) continue;
    }
    if (co_cancelled(co_self())) return sql_error_from_status(error, STATUS_CANCELLED);
    return io.status == STATUS_OK ? STATUS_OK : sql_error_from(error, &io.error);
}

/* Writes blocks from the buffer while it has at least `least_bytes` left. */
static enum status write_blocks(struct sql_tape *tape, size_t least_bytes,
                                struct sql_error *error) {
    struct sql_spill_file *file = tape->spill->file;
    size_t done = 0;
    while (tape->buffer.len - done >= least_bytes) {
        if (file->first_free == NO_BLOCK) TRY(grow_file(tape->spill, error));
        struct transfer io = {.block = file->first_free,
                              .data = tape->buffer.data + done,
                              .len = tape->buffer.len - done};
        if (io.len > file->block_bytes) io.len = file->block_bytes;
        TRY(transfer(tape->spill, write_on_lane, io, error));
        file->first_free = file->blocks[io.block].next;
        if (tape->stored_bytes == 0)
            tape->first = io.block;
        else
            file->blocks[tape->last].next = io.block;
        tape->last = io.block;
        tape->stored_bytes += io.len;
        done += io.len;
    }
    if (tape->written_bytes) *tape->written_bytes += done;
    if (done > 0) buf_consume(&tape->buffer, done);
    return STATUS_OK;
}

/* Frees the tape's blocks from its first up to `last`. */
static void free_blocks(struct sql_tape *tape, uint32_t last) {
    struct sql_spill_file *file = tape->spill->file;
    uint32_t rest = file->blocks[last].next;
    file->blocks[last].next = file->first_free;
    file->first_free = tape->first;
    tape->first = rest;
}

static enum status read_block(struct sql_tape *tape, struct sql_error *error) {
    struct transfer io = {.block = tape->first, .len = tape->spill->file->block_bytes};
    size_t charged_bytes = tape->buffer.capacity;
    if (io.len > tape->stored_bytes) io.len = (size_t)tape->stored_bytes;
    if (tape->decoded_bytes > 0) buf_consume(&tape->buffer, tape->decoded_bytes);
    tape->decoded_bytes = 0;
    io.data = buf_extend(&tape->buffer, io.len);
    budget_charge(tape->spill->memory, tape->buffer.capacity - charged_bytes);
    TRY(transfer(tape->spill, read_on_lane, io, error));
    tape->stored_bytes -= io.len;
    free_blocks(tape, io.block);
    return sql_budget_check(tape->spill->memory, 0, error);
}

/* ---- rows ------------------------------------------------------------------------------------ */

struct sql_tape *sql_tape_new(struct sql_spill *spill, const enum sql_type *types,
                              uint32_t column_count, uint64_t *written_bytes) {
    struct sql_tape *tape = budget_take(spill->memory, sizeof(*tape));
    *tape = (struct sql_tape){.spill = spill,
                              .types = types,
                              .column_count = column_count,
                              .written_bytes = written_bytes};
    arena_init_from(&tape->arena, spill->memory);
    if (!spill->file) spill->file = file_new(spill->memory);
    return tape;
}

enum status sql_tape_put(struct sql_tape *tape, const struct sql_column *columns, uint32_t row,
                         struct sql_error *error) {
    struct buf *buffer = &tape->buffer;
    size_t start = buffer->len, charged_bytes = buffer->capacity;
    put_u32be(buffer, 0);
    for (uint32_t c = 0; c < tape->column_count; c++) {
        struct sql_datum value = sql_column_get(&columns[c], row);
        row_element_put(buffer, &value);
    }
    budget_charge(tape->spill->memory, buffer->capacity - charged_bytes);
    if (buffer->len - start > UINT32_MAX) return sql_error_from_status(error, STATUS_TOO_LARGE);
    store_u32be(buffer->data + start, (uint32_t)(buffer->len - start - LENGTH_BYTES));
    return write_blocks(tape, tape->spill->file->block_bytes, error);
}

static void free_buffer(struct sql_tape *tape) {
    budget_release(tape->spill->memory, tape->buffer.capacity);
    buf_deinit(&tape->buffer);
}

enum status sql_tape_finish(struct sql_tape *tape, struct sql_error *error) {
    if (!tape) return STATUS_OK;
    TRY(write_blocks(tape, 1, error));
    free_buffer(tape);
    return STATUS_OK;
}

/* Adds the next row to the batch. False: the buffer does not hold all of it. */
static bool decode_row(struct sql_tape *tape) {
    if (tape->decoded_bytes == tape->buffer.len) return false;
    struct reader reader = reader_of(slice_from(buf_slice(&tape->buffer), tape->decoded_bytes));
    struct slice row = get_raw(&reader, get_u32be(&reader));
    if (!reader_ok(&reader)) return false;
    tape->decoded_bytes += LENGTH_BYTES + row.len;
    reader = reader_of(row);
    for (uint32_t c = 0; c < tape->column_count; c++) {
        struct sql_datum value = row_element_get(&reader, tape->types[c], &tape->arena);
        sql_column_set(&tape->batch.columns[c], tape->batch.row_count, &value);
    }
    sql_batch_set_rows(&tape->batch, tape->batch.row_count + 1);
    return true;
}

/* A batch takes about as much memory as a block. It borrows from the buffer, so it ends where that
 * does. */
enum status sql_tape_next(struct sql_tape *tape, struct sql_batch **out, struct sql_error *error) {
    size_t fitting =
        tape->spill->file->block_bytes / sizeof(struct slice) / (tape->column_count + 1);
    uint32_t capacity = fitting < SQL_BATCH_ROWS ? (uint32_t)fitting + 1 : SQL_BATCH_ROWS;
    arena_reset(&tape->arena);
    sql_batch_init(&tape->batch, &tape->arena, tape->types, tape->column_count, capacity);
    while (tape->batch.row_count < capacity) {
        if (decode_row(tape)) continue;
        if (tape->batch.row_count > 0 || tape->stored_bytes == 0) break;
        TRY(read_block(tape, error));
    }
    *out = tape->batch.row_count > 0 ? &tape->batch : NULL;
    return STATUS_OK;
}

void sql_tape_free(struct sql_tape *tape) {
    if (!tape) return;
    if (tape->stored_bytes > 0) free_blocks(tape, tape->last);
    free_buffer(tape);
    arena_deinit(&tape->arena);
    budget_give(tape->spill->memory, tape, sizeof(*tape));
}
