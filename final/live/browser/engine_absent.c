/* engine_absent.c - what takes the place of engine_rocksdb.c on a page: the kind is known, and says
 * why it cannot be opened. */
#include "engine_impl.h"

static enum status refuse(struct env *env, const struct engine_options *options,
                          struct engine **out, struct error *error) {
    (void)env, (void)options, (void)out;
    return error_set(error, STATUS_INVALID, "RocksDB needs a machine of its own, not a page");
}

const struct engine_ops engine_rocksdb_ops = {.kind = "rocksdb", .open = refuse};
