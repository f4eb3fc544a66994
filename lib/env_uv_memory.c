/* env_uv_memory.c - how much memory this process may use: the machine's, or what its control group
 * (a container, a service) allows. The groups are files of Linux; elsewhere there are none. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "env_uv.h"
#include "env_uv_impl.h"

/* UINT64_MAX if there is no such file, or no limit in it. */
static uint64_t limit_in(const char *path) {
    uint64_t limit = UINT64_MAX;
    FILE *file = fopen(path, "re");
    if (file == NULL) return limit;
    if (fscanf(file, "%" SCNu64, &limit) != 1) limit = UINT64_MAX; /* "max" */
    fclose(file);
    return limit;
}

/* The least limit of a group and of those around it. In a container the path may be the host's, and
 * only the outermost directory be there: so each is looked at by itself. */
static uint64_t least_limit(const char *mount, char *group, const char *name) {
    uint64_t least = UINT64_MAX;
    for (;;) {
        char path[1024];
        snprintf(path, sizeof(path), "%.300s%.600s/%s", mount, group, name);
        uint64_t limit = limit_in(path);
        if (limit < least) least = limit;
        char *slash = strrchr(group, '/');
        if (slash == NULL) return least;
        *slash = '\0';
    }
}

uint64_t env_uv_group_limit(const char *membership, const char *mount) {
    uint64_t least = UINT64_MAX;
    char line[1024], older[512];
    FILE *file = fopen(membership, "re");
    if (file == NULL) return least;
    snprintf(older, sizeof(older), "%.400s/memory", mount);
    while (fgets(line, sizeof(line), file) != NULL) {
        /* "0::/path" of version 2, "7:memory:/path" of version 1 */
        line[strcspn(line, "\n")] = '\0';
        char *second = strstr(line, "::"), *first = strstr(line, ":memory:");
        uint64_t limit = UINT64_MAX;
        if (second != NULL)
            limit = least_limit(mount, second + 2, "memory.max");
        else if (first != NULL)
            limit = least_limit(older, first + 8, "memory.limit_in_bytes");
        if (limit < least) least = limit;
    }
    fclose(file);
    return least;
}

uint64_t env_uv_cpu_ns(void) {
    uv_rusage_t usage;
    if (uv_getrusage(&usage) != 0) return 0;
    return (uint64_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * NS_PER_S +
           (uint64_t)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) * 1000;
}

uint64_t env_uv_memory_bytes(void) {
    uint64_t machine = uv_get_total_memory();
    uint64_t group = env_uv_group_limit("/proc/self/cgroup", "/sys/fs/cgroup");
    return group < machine ? group : machine;
}
