/* etcd_snapshot_format.c - writes and reads the framing of a snapshot file. */
#include "etcd_snapshot_format.h"

#include <assert.h>
#include <openssl/evp.h>

#include "codec.h"
#include "mem.h"

#define MAGIC SLICE_LITERAL("cairn etcd snapshot 1\n")
enum { BLOCK_BYTES = 512, DIGEST_BYTES = 32 };

struct etcd_snapshot_writer {
    EVP_MD_CTX *digest;
    uint64_t size_bytes;
};

/* SHA-256 fails only when memory runs out. */
static void require_success(int result) { assert(result == 1); }

static void digest_from(struct etcd_snapshot_writer *writer, const struct buf *out, size_t start) {
    struct slice added = slice_from(buf_slice(out), start);
    require_success(EVP_DigestUpdate(writer->digest, added.data, added.len));
    writer->size_bytes += added.len;
}

struct etcd_snapshot_writer *etcd_snapshot_begin(struct buf *out) {
    struct etcd_snapshot_writer *writer = MEM_NEW(struct etcd_snapshot_writer);
    writer->digest = EVP_MD_CTX_new();
    require_success(writer->digest != NULL &&
                    EVP_DigestInit_ex(writer->digest, EVP_sha256(), NULL));
    buf_append_slice(out, MAGIC);
    digest_from(writer, out, out->len - MAGIC.len);
    return writer;
}

void etcd_snapshot_add_page(struct etcd_snapshot_writer *writer, struct slice page,
                            struct buf *out) {
    size_t start = out->len;
    put_bytes(out, page);
    digest_from(writer, out, start);
}

void etcd_snapshot_end(struct etcd_snapshot_writer *writer, struct buf *out) {
    size_t start = out->len;
    buf_append_zeros(out, BLOCK_BYTES - writer->size_bytes % BLOCK_BYTES);
    digest_from(writer, out, start);
    require_success(EVP_DigestFinal_ex(writer->digest, buf_extend(out, DIGEST_BYTES), NULL));
}

void etcd_snapshot_writer_free(struct etcd_snapshot_writer *writer) {
    EVP_MD_CTX_free(writer->digest);
    mem_free(writer);
}

enum status etcd_snapshot_open(struct slice file, struct etcd_snapshot_reader *out,
                               struct error *error) {
    if (!slice_has_prefix(file, MAGIC))
        return error_set(error, STATUS_INVALID, "not a snapshot of a Cairn cluster");
    if (file.len < BLOCK_BYTES || file.len % BLOCK_BYTES != DIGEST_BYTES)
        return error_set(error, STATUS_CORRUPT, "the snapshot is incomplete");
    struct slice body = slice_of(file.data, file.len - DIGEST_BYTES);
    uint8_t digest[DIGEST_BYTES];
    require_success(EVP_Digest(body.data, body.len, digest, NULL, EVP_sha256(), NULL));
    if (memcmp(digest, body.data + body.len, DIGEST_BYTES) != 0)
        return error_set(error, STATUS_CORRUPT, "the snapshot does not match its checksum");
    *out = (struct etcd_snapshot_reader){.rest = slice_from(body, MAGIC.len),
                                         .snapshot_id = load_u64le(digest) | 1};
    return STATUS_OK;
}

enum status etcd_snapshot_next(struct etcd_snapshot_reader *reader, struct arena *arena,
                               Cairn__EtcdRestoreRequest *out, struct error *error) {
    struct reader input = reader_of(reader->rest);
    struct slice page = get_bytes(&input);
    cairn__etcd_restore_request__init(out);
    if (page.len > 0)
        out->page = (Cairn__EtcdPage *)rpc_unpack(&cairn__etcd_page__descriptor, page, arena);
    if (out->page == NULL)
        return error_set(error, STATUS_CORRUPT, "the snapshot has a malformed page");
    out->snapshot_id = reader->snapshot_id;
    out->page_number = reader->page_number++;
    reader->rest = slice_of(input.data, input.len);
    return STATUS_OK;
}
