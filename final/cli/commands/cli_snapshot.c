/* cli_snapshot.c - `cairn snapshot restore`: loads an etcd snapshot into a running cluster. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli_ask.h"
#include "cli_progress.h"
#include "cli_target.h"
#include "env_uv.h"
#include "etcd_request.h"
#include "etcd_snapshot_format.h"

struct restore {
    const struct cli_options *options;
    struct rpc_context rpc;
    struct arena arena;
    size_t key_count, lease_count;
    int64_t revision;
    struct cli_endpoint node;
    struct error error;
};

/* An empty file gives an empty slice, and nothing is mapped. */
static enum status map_file(const char *path, struct slice *out, struct error *error) {
    struct stat info;
    if (stat(path, &info) != 0) return error_set(error, STATUS_IO, "%s", strerror(errno));
    if (!S_ISREG(info.st_mode)) return error_set(error, STATUS_INVALID, "not a regular file");
    if (info.st_size == 0) return STATUS_OK;
    int fd = open(path, O_RDONLY);
    if (fd < 0) return error_set(error, STATUS_IO, "%s", strerror(errno));
    void *data = mmap(NULL, (size_t)info.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    int cause = errno;
    close(fd);
    if (data == MAP_FAILED) return error_set(error, STATUS_IO, "%s", strerror(cause));
    *out = slice_of(data, (size_t)info.st_size);
    return STATUS_OK;
}

static enum status send_page(struct restore *restore, const Cairn__EtcdRestoreRequest *request) {
    const struct cli_options *options = restore->options;
    struct buf payload = BUF_INIT;
    struct cli_ask ask = {0};
    TRY(cli_target_check(options, restore->node.port, &restore->error));
    buf_append_byte(&payload, ETCD_OP_RESTORE);
    rpc_pack(&payload, &request->base);
    cli_tell_node(&restore->rpc, restore->node.host, restore->node.port, METHOD_ETCD_CALL,
                  buf_slice(&payload), options->wait_s * NS_PER_S, &ask);
    enum status status = cli_ask_await(&ask, &restore->error);
    if (status == STATUS_OK) {
        struct etcd_reply reply = etcd_reply_parse(buf_slice(&ask.reply));
        restore->revision = reply.revision;
        /* The text starts with the name of the server, which is left out. */
        if (reply.error != ETCD_OK)
            status = error_set(&restore->error, STATUS_INVALID, "%s", strchr(reply.text, ' ') + 1);
    }
    cli_asks_deinit(&ask, 1);
    buf_deinit(&payload);
    return status;
}

static enum status send_pages(struct restore *restore, struct slice file) {
    struct etcd_snapshot_reader reader;
    TRY(etcd_snapshot_open(file, &reader, &restore->error));
    TRY(cli_target_choose(restore->options, &restore->node, &restore->error));
    for (bool more = true; more; arena_reset(&restore->arena)) {
        Cairn__EtcdRestoreRequest request;
        TRY(etcd_snapshot_next(&reader, &restore->arena, &request, &restore->error));
        cli_progress_set("restored %zu keys", restore->key_count);
        TRY(send_page(restore, &request));
        restore->key_count += request.page->n_kvs;
        restore->lease_count += request.page->n_leases;
        more = request.page->more;
    }
    return STATUS_OK;
}

int cli_snapshot_restore(const struct cli_options *options) {
    const char *path = options->arguments[0];
    if (path == NULL) {
        fputs("cairn: snapshot restore needs a FILE\n", stderr);
        return 1;
    }
    struct restore restore = {.options = options};
    struct metrics *metrics = metrics_new();
    struct slice file = SLICE_EMPTY;
    struct log log;
    log_init_null(&log);
    rpc_context_init(&restore.rpc, env_uv_new(&log), metrics);
    arena_init(&restore.arena, 0);
    enum status status = map_file(path, &file, &restore.error);
    cli_progress_begin(restore.rpc.env, "connecting", NULL, NULL);
    if (status == STATUS_OK) status = send_pages(&restore, file);
    cli_progress_end();
    if (status == STATUS_OK)
        printf("restored keys: %zu, leases: %zu; the revision is now %" PRId64 "\n",
               restore.key_count, restore.lease_count, restore.revision);
    else
        fprintf(stderr, "cairn: cannot restore %s: %s\n", path, restore.error.message);
    if (file.len > 0) munmap((void *)file.data, file.len);
    arena_deinit(&restore.arena);
    metrics_free(metrics);
    env_uv_free(restore.rpc.env);
    return status == STATUS_OK ? 0 : 1;
}
