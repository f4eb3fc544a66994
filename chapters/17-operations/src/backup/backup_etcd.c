/* backup_etcd.c - moves the pages of an etcd snapshot between a cluster and a backup file. */
#include "backup_etcd.h"

enum { SAVE_ATTEMPTS_MAX = 5, UNUSED_REVISION = 1 };

static enum status unpack_page(struct slice bytes, struct arena *arena, Cairn__EtcdPage *out,
                               struct error *error) {
    const Cairn__EtcdPage *page =
        (const Cairn__EtcdPage *)rpc_unpack(&cairn__etcd_page__descriptor, bytes, arena);
    cairn__etcd_page__init(out);
    if (page == NULL || page->revision < 1)
        return error_set(error, STATUS_CORRUPT, "malformed etcd page");
    *out = *page;
    return STATUS_OK;
}

/* Zero-filled is before the first page. */
struct etcd_export {
    struct arena arena;
    struct buf last_key;
    struct slice bytes;
    Cairn__EtcdPage page;
};

static enum status export_next(struct backup_client *client, struct etcd_export *cursor,
                               struct error *error) {
    Cairn__EtcdExportRequest request = CAIRN__ETCD_EXPORT_REQUEST__INIT;
    Cairn__EtcdPage *page = &cursor->page;
    if (page->n_kvs > 0) {
        buf_clear(&cursor->last_key);
        buf_append_slice(&cursor->last_key, rpc_slice(page->kvs[page->n_kvs - 1]->key));
    }
    request.revision = page->revision;
    request.after_key = rpc_bytes(buf_slice(&cursor->last_key));
    enum etcd_op op = page->revision == 0 ? ETCD_OP_EXPORT_LEASES : ETCD_OP_EXPORT_KEYS;
    arena_reset(&cursor->arena);
    TRY(backup_client_etcd(client, op, &request.base, &cursor->arena, &cursor->bytes, error));
    return unpack_page(cursor->bytes, &cursor->arena, page, error);
}

static void export_deinit(struct etcd_export *cursor) {
    arena_deinit(&cursor->arena);
    buf_deinit(&cursor->last_key);
}

static bool is_unused(const Cairn__EtcdPage *first) {
    return first->revision == UNUSED_REVISION && first->n_leases == 0;
}

static enum status save_pages(struct backup_client *client, struct etcd_export *cursor,
                              struct backup_writer *writer, struct error *error) {
    TRY(backup_writer_begin(writer, error));
    TRY(export_next(client, cursor, error));
    if (is_unused(&cursor->page)) return STATUS_OK;
    for (;;) {
        TRY(backup_writer_add_etcd(writer, cursor->bytes, cursor->page.n_kvs, error));
        if (!cursor->page.more) return STATUS_OK;
        TRY(export_next(client, cursor, error));
    }
}

/* A client may compact the revision that is being read. */
enum status backup_etcd_save(struct backup_client *client, struct backup_writer *writer,
                             struct error *error) {
    for (int attempt = 0; attempt < SAVE_ATTEMPTS_MAX; attempt++) {
        struct etcd_export cursor = {0};
        enum status status = save_pages(client, &cursor, writer, error);
        export_deinit(&cursor);
        if (status != STATUS_OUTDATED) return status;
    }
    return error_set(error, STATUS_BUSY,
                     "the etcd keys are compacted faster than they can be read");
}

enum status backup_etcd_require_unused(struct backup_client *client, struct error *error) {
    struct etcd_export cursor = {0};
    enum status status = export_next(client, &cursor, error);
    if (status == STATUS_OK && !is_unused(&cursor.page))
        status = error_set(
            error, STATUS_EXISTS,
            "the cluster is not empty: it has key-value data; restore into a new cluster");
    export_deinit(&cursor);
    return status;
}

enum status backup_etcd_revision(struct env *env, const struct backup_file *file, int64_t *out,
                                 struct error *error) {
    struct backup_reader reader = backup_reader_of(env, file, BACKUP_ETCD);
    *out = UNUSED_REVISION;
    if (reader.offset >= reader.end) return STATUS_OK;
    struct arena arena = {0};
    Cairn__EtcdPage page;
    enum status status = backup_reader_next_block(&reader, error);
    if (status == STATUS_OK) status = unpack_page(buf_slice(&reader.plain), &arena, &page, error);
    if (status == STATUS_OK) *out = page.revision;
    arena_deinit(&arena);
    backup_reader_deinit(&reader);
    return status;
}

static enum status load_page(struct backup_reader *reader, uint64_t number, bool finishing,
                             struct backup_client *client, struct arena *arena,
                             struct error *error) {
    Cairn__EtcdRestoreRequest request = CAIRN__ETCD_RESTORE_REQUEST__INIT;
    Cairn__EtcdPage page;
    struct slice response;
    TRY(backup_reader_next_block(reader, error));
    if (unpack_page(buf_slice(&reader->plain), arena, &page, error) != STATUS_OK ||
        page.more != (reader->offset < reader->end))
        return error_set(error, STATUS_CORRUPT, "%s: damaged etcd page", reader->file->path);
    if (client == NULL || finishing == (bool)page.more) return STATUS_OK;
    request.snapshot_id = reader->file->manifest.id;
    request.page_number = number;
    request.page = &page;
    enum status status =
        backup_client_etcd(client, ETCD_OP_RESTORE, &request.base, arena, &response, error);
    /* An earlier run may have loaded all pages. If the keys are others, the next page fails too. */
    return status == STATUS_EXISTS && number == 0 && page.more ? STATUS_OK : status;
}

static enum status load_pages(struct env *env, const struct backup_file *file, bool finishing,
                              struct backup_client *client, struct error *error) {
    struct backup_reader reader = backup_reader_of(env, file, BACKUP_ETCD);
    enum status status = STATUS_OK;
    for (uint64_t number = 0; status == STATUS_OK && reader.offset < reader.end; number++) {
        struct arena arena = {0};
        status = load_page(&reader, number, finishing, client, &arena, error);
        arena_deinit(&arena);
    }
    backup_reader_deinit(&reader);
    return status;
}

enum status backup_etcd_load(struct env *env, const struct backup_file *file,
                             struct backup_client *client, struct error *error) {
    return load_pages(env, file, false, client, error);
}

enum status backup_etcd_finish(struct env *env, const struct backup_file *file,
                               struct backup_client *client, struct error *error) {
    return load_pages(env, file, true, client, error);
}
