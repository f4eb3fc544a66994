/* cli_snapshot.c - `cairn snapshot restore`: loads an etcd snapshot into a running cluster. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli.h"
#include "cli_progress.h"
#include "etcd_request.h"
#include "etcd_snapshot_format.h"

struct restore {
    struct cli_connection *connection;
    unsigned wait_s;
    size_t key_count, lease_count;
    int64_t revision;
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
    const uint8_t operation = ETCD_OP_RESTORE;
    struct cli_request call = {.method = METHOD_ETCD_CALL,
                               .timeout_ns = restore->wait_s * NS_PER_S,
                               .prefix = slice_of(&operation, 1),
                               .message = &request->base};
    struct cli_reply answer;
    TRY(cli_call_named(restore->connection, &call, &answer));
    struct etcd_reply reply = etcd_reply_parse(answer.payload);
    restore->revision = reply.revision;
    if (reply.error == ETCD_OK) return STATUS_OK;
    /* The text starts with the name of the server, which is left out. */
    return error_set(&restore->connection->error, STATUS_INVALID, "%s",
                     strchr(reply.text, ' ') + 1);
}

static enum status send_pages(struct restore *restore, struct slice file) {
    struct cli_connection *connection = restore->connection;
    struct etcd_snapshot_reader reader;
    TRY(etcd_snapshot_open(file, &reader, &connection->error));
    for (bool more = true; more; arena_reset(&connection->arena)) {
        Cairn__EtcdRestoreRequest request;
        TRY(etcd_snapshot_next(&reader, &connection->arena, &request, &connection->error));
        cli_progress_set("restored %zu keys", restore->key_count);
        TRY(send_page(restore, &request));
        restore->key_count += request.page->n_kvs;
        restore->lease_count += request.page->n_leases;
        more = request.page->more;
    }
    return STATUS_OK;
}

int cli_snapshot_restore(struct cli_connection *connection,
                         const struct cli_snapshot_options *options) {
    const char *path = options->file;
    if (path == NULL) {
        fputs("cairn: snapshot restore needs a FILE\n", stderr);
        return 2;
    }
    struct restore restore = {.connection = connection, .wait_s = options->wait_s};
    struct slice file = SLICE_EMPTY;
    enum status status = map_file(path, &file, &connection->error);
    cli_progress_begin(connection->env, "connecting", NULL, NULL);
    if (status == STATUS_OK) status = send_pages(&restore, file);
    cli_progress_end();
    if (status == STATUS_OK)
        printf("restored keys: %zu, leases: %zu; the revision is now %" PRId64 "\n",
               restore.key_count, restore.lease_count, restore.revision);
    else
        fprintf(stderr, "cairn: cannot restore %s: %s\n", path, connection->error.message);
    if (file.len > 0) munmap((void *)file.data, file.len);
    return status == STATUS_OK ? 0 : 1;
}
