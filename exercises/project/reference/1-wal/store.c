/* store.c - the store of a single node: log a write, then apply it. Recovery applies the log
 * again. */
#include "store.h"

#include "machine.h"
#include "mem.h"
#include "wal.h"

struct store {
    struct wal wal;
    struct machine machine;
};

static void replay(void *arg, struct slice payload) {
    struct store *store = arg;
    struct arena arena;
    arena_init(&arena, 0);
    machine_apply(&store->machine, &arena, arena_string(&arena, payload));
    arena_deinit(&arena);
}

enum status store_start(struct node *node, struct error *error) {
    node->store = MEM_NEW(struct store);
    return wal_open(&node->store->wal, node->env, node->config->dir, replay, node->store, error);
}

const char *store_execute(struct store *store, struct arena *arena, const char *command) {
    if (!text_after(command, "GET ")) wal_append(&store->wal, slice_of_string(command));
    return machine_apply(&store->machine, arena, command);
}
