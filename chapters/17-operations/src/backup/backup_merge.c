/* backup_merge.c - a binary heap of readers. */
#include "backup_merge.h"

#include "mem.h"

static bool precedes(const struct backup_merge *merge, size_t a, size_t b) {
    return a < merge->count &&
           backup_version_compare(&merge->heap[a].version, &merge->heap[b].version) < 0;
}

static void sift_down(struct backup_merge *merge) {
    for (size_t parent = 0, child = 1; child < merge->count;
         parent = child, child = 2 * child + 1) {
        if (precedes(merge, child + 1, child)) child++;
        if (!precedes(merge, child, parent)) return;
        struct backup_reader moved = merge->heap[parent];
        merge->heap[parent] = merge->heap[child];
        merge->heap[child] = moved;
    }
}

static enum status advance(struct backup_merge *merge, struct error *error) {
    struct backup_reader *first = &merge->heap[0];
    uint64_t offset = first->offset;
    TRY(backup_reader_next(first, error));
    merge->read_bytes += first->offset - offset;
    if (first->done) {
        backup_reader_deinit(first);
        *first = merge->heap[--merge->count];
    }
    sift_down(merge);
    return STATUS_OK;
}

/* Consumes all versions of the smallest key. They arrive oldest first. */
static enum status read_key(struct backup_merge *merge, bool *exists, struct error *error) {
    const struct backup_version *version = &merge->heap[0].version;
    buf_clear(&merge->key);
    buf_append_slice(&merge->key, version->key);
    do {
        if (version->timestamp <= merge->at) {
            *exists = !version->deleted;
            buf_clear(&merge->value);
            buf_append_slice(&merge->value, version->value);
        }
        TRY(advance(merge, error));
    } while (merge->count > 0 && slice_equal(version->key, buf_slice(&merge->key)));
    return STATUS_OK;
}

enum status backup_merge_next(struct backup_merge *merge, struct error *error) {
    bool exists = false;
    while (!exists && merge->count > 0)
        TRY(read_key(merge, &exists, error));
    merge->done = !exists;
    return STATUS_OK;
}

enum status backup_merge_open(struct env *env, const struct backup_chain *chain,
                              struct backup_merge *out, struct error *error) {
    *out = (struct backup_merge){.at = chain->at, .count = chain->count};
    out->heap = mem_alloc(chain->count * sizeof *out->heap);
    for (size_t i = 0; i < chain->count; i++)
        out->heap[i] = backup_reader_of(env, &chain->entries[i].file, BACKUP_VERSIONS);
    /* A new reader has the empty key, which sorts first, so this advances each of them once. */
    for (size_t i = 0; i < chain->count; i++)
        TRY(advance(out, error));
    return backup_merge_next(out, error);
}

void backup_merge_close(struct backup_merge *merge) {
    for (size_t i = 0; i < merge->count; i++)
        backup_reader_deinit(&merge->heap[i]);
    mem_free(merge->heap);
    buf_deinit(&merge->key);
    buf_deinit(&merge->value);
}
