/* naive_server.c - text in, text out. What must not live here: any idea of where a command ends. */
#include "naive_server.h"

#include <stdio.h>

#include "mem.h"
#include "memtable.h"

struct naive_server {
    struct listener *listener;
    struct memtable *table;
};

static void on_input(void *arg, struct stream *stream) {
    struct memtable *table = arg;
    struct slice input = stream_input(stream), answer = SLICE_LITERAL("no such key or command");
    if (input.len == 0) return;
    char command[256], key[64], value[64];
    (void)snprintf(command, sizeof(command), "%.*s", (int)input.len, (const char *)input.data);
    stream_consume(stream, input.len);
    if (sscanf(command, "get %63s", key) == 1)
        (void)memtable_get(table, slice_of_string(key), &answer);
    else if (sscanf(command, "put %63s %63s", key, value) == 2 &&
             memtable_put(table, slice_of_string(key), slice_of_string(value)) == STATUS_OK)
        answer = SLICE_LITERAL("OK");
    stream_write(stream, answer);
    stream_write(stream, SLICE_LITERAL("\n"));
}

static void on_close(void *arg, struct stream *stream, enum status reason) {
    (void)arg;
    (void)stream;
    (void)reason;
}

static void on_accept(void *arg, struct stream *stream) {
    static const struct stream_handler handler = {NULL, on_input, NULL, on_close};
    stream_set_handler(stream, &handler, ((struct naive_server *)arg)->table);
}

enum status naive_server_new(struct env *env, const char *host, uint16_t port,
                             struct naive_server **out, struct error *error) {
    struct naive_server *server = MEM_NEW(struct naive_server);
    enum status status = env_listen(env, host, port, on_accept, server, &server->listener, error);
    if (status != STATUS_OK) {
        mem_free(server);
        return status;
    }
    server->table = memtable_new(NULL);
    *out = server;
    return STATUS_OK;
}

void naive_server_free(struct naive_server *server) {
    if (!server) return;
    listener_close(server->listener);
    memtable_free(server->table);
    mem_free(server);
}
