/* recovery.c - finds the write on which a node's recovery fails, without knowing the file's format.
 * Child processes cut the file off before earlier writes, and try to start from what remains. */
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "grader.h"

enum { DESCRIPTORS_MAX = 64 };

struct write {
    const char *const *path;
    uint64_t offset, at_us;
};

static struct writes {
    struct write *items;
    size_t count, capacity;
} writes[PROJECT_NODES_MAX + 1];

static void append(struct writes *list, struct write write) {
    MEM_GROW(list->items, list->count, list->capacity);
    list->items[list->count++] = write;
}

void recovery_note_write(unsigned node, const char *const *path, uint64_t offset) {
    append(&writes[node], (struct write){path, offset, cluster_now_us()});
}

/* The writes that make up the file that was written last, from its end to its beginning. */
static struct writes writes_of_last_file(const struct writes *all) {
    struct writes own = {0};
    for (size_t i = all->count; i-- > 0;) {
        struct write write = all->items[i];
        const struct write *later = own.count > 0 ? &own.items[own.count - 1] : NULL;
        if (!later || (strcmp(*write.path, *later->path) == 0 && write.offset < later->offset))
            append(&own, write);
    }
    return own;
}

static bool starts_without(struct write write, struct env *env, const struct node_config *config) {
    int status;
    pid_t child = fork();
    if (child != 0) return child > 0 && waitpid(child, &status, 0) == child && status == 0;
    for (int descriptor = 0; descriptor < DESCRIPTORS_MAX; descriptor++)
        close(descriptor); /* the trace belongs to the parent */
    struct error error;
    struct file *file;
    if (env_file_open(env, *write.path, FILE_READ_WRITE, &file, &error) != STATUS_OK ||
        file_truncate(file, write.offset, &error) != STATUS_OK)
        _Exit(1);
    file_close(file);
    _Exit(node_start(env, config, &error) != STATUS_OK || env_fault_died(env));
}

void recovery_bisect(unsigned start, struct env *env, const struct node_config *config) {
    const char *wanted = getenv("CAIRN_BISECT_START");
    if (!wanted || strtoul(wanted, NULL, 10) != start) return;
    struct writes own = writes_of_last_file(&writes[config->id]);
    size_t low = 0, high = own.count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (starts_without(own.items[middle], env, config))
            high = middle;
        else
            low = middle + 1;
    }
    if (low < own.count) {
        trace_field("us", "%" PRIu64, own.items[low].at_us);
        trace_format("unreadable", config->id,
                     "node %u writes at offset %" PRIu64
                     " of %s. Recovery succeeds if the file ends there",
                     config->id, own.items[low].offset, *own.items[low].path);
    }
    fflush(NULL);
    _Exit(0);
}
