/* cairn_node_engine.c - see the header. */
#include "cairn_node_engine.h"

#include <fnmatch.h>
#include <string.h>

#include "mem.h"

static bool has_file(struct env *env, const char *dir, const char *name) {
    char *path = mem_printf("%s/%s", dir, name);
    bool found = env_file_exists(env, path);
    mem_free(path);
    return found;
}

/* RocksDB opens a store that lacks any one of these; its checkpoints have no IDENTITY. */
static void note_rocksdb_file(void *found, const char *name) {
    static const char *const patterns[] = {"IDENTITY", "OPTIONS-[0-9]*", "[0-9]*.log"};
    for (size_t i = 0; i < ARRAY_LEN(patterns); i++)
        if (fnmatch(patterns[i], name, 0) == 0) *(bool *)found = true;
}

bool cairn_node_has_rocksdb_files(struct env *env, const char *dir) {
    bool found = false;
    return env_dir_list(env, dir, note_rocksdb_file, &found, NULL) == STATUS_OK && found;
}

enum status cairn_node_choose_engine(struct env *env, const char *dir, const char **kind,
                                     struct error *error) {
    /* A start without --engine=mem fails there, but leaves RocksDB's files behind. */
    if (*kind != NULL && strcmp(*kind, "mem") == 0 && has_file(env, dir, "engine.map"))
        return STATUS_OK;
    const char *found = has_file(env, dir, "CURRENT") ? "lsm" : NULL;
    if (cairn_node_has_rocksdb_files(env, dir)) found = "rocksdb"; /* it has a CURRENT too */
    /* Older releases opened a B+tree beside the files of another engine, and the reverse. */
    if (has_file(env, dir, "btree.db")) {
        if (found == NULL || (*kind != NULL && strcmp(*kind, "btree") == 0))
            found = "btree";
        else if (*kind == NULL)
            return error_set(error, STATUS_INVALID,
                             "%s has files of two engines; give --engine=btree or --engine=%s, "
                             "whichever wrote the data",
                             dir, found);
    }
    if (*kind == NULL) *kind = found != NULL ? found : "rocksdb";
    if (found == NULL || strcmp(*kind, found) == 0) return STATUS_OK;
    return error_set(error, STATUS_INVALID,
                     "%s was written with --engine=%s; give that flag or none, not --engine=%s",
                     dir, found, *kind);
}
