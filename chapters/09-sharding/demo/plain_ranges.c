/* plain_ranges.c - see the header. */
#include "plain_ranges.h"

#include "plain_commands.h"

const struct range_layout plain_layout = {
    .spaces = {STORE_SPACE_DATA}, .encode = buf_append_slice, .decode = buf_append_slice};

static void *open_store(void *arg, const struct range_descriptor *range) {
    struct store_options options = cluster_node_store_options(arg, range);
    struct store *store = store_new(&options);
    plain_commands_register(store);
    return store;
}

static struct store *itself(void *store) { return store; }
static void free_store(void *store) { store_free(store); }

static const struct range_machine machine = {
    .open = open_store, .store = itself, .free = free_store};

static enum status start(void *node, struct error *error) {
    struct range_contents plain = {
        .layout = &plain_layout, .machine = &machine, .machine_arg = node};
    return cluster_node_start(node, &plain, error);
}

const struct node_assembly plain_assembly = {.size_bytes = sizeof(struct cluster_node),
                                             .start = start};
