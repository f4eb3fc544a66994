/* env_uv_memory.c - how much memory and how many cores this process may use: the machine's, or what
 * its control group (a container, a service) allows. The groups are files of Linux; elsewhere there
 * are none. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "env_uv.h"
#include "env_uv_impl.h"

/* The number after `skipped` words of a file. UINT64_MAX: no such file, or "max" or -1 in it. */
static uint64_t number_in(const char *dir, const char *name, int skipped) {
    char path[1024];
    uint64_t number = UINT64_MAX;
    snprintf(path, sizeof(path), "%.900s/%s", dir, name);
    FILE *file = fopen(path, "re");
    if (file == NULL) return number;
    while (skipped-- > 0 && fscanf(file, "%*s") != EOF) {
    }
    if (fscanf(file, "%" SCNu64, &number) != 1) number = UINT64_MAX;
    fclose(file);
    return number;
}

/* The limit in a group's directory, for version 1 or 2 of control groups. UINT64_MAX: none. */
typedef uint64_t read_limit(const char *dir, int version);

static uint64_t read_memory(const char *dir, int version) {
    if (version == 1) return number_in(dir, "memory.limit_in_bytes", 0);
    uint64_t max = number_in(dir, "memory.max", 0), high = number_in(dir, "memory.high", 0);
    return high < max ? high : max;
}

static uint64_t read_cores(const char *dir, int version) {
    uint64_t quota = number_in(dir, version == 2 ? "cpu.max" : "cpu.cfs_quota_us", 0);
    uint64_t period = number_in(dir, version == 2 ? "cpu.max" : "cpu.cfs_period_us", version == 2);
    return quota == UINT64_MAX || quota == 0 || period == 0 ? UINT64_MAX : (quota - 1) / period + 1;
}

/* The least limit of a group and of those around it. In a container the path may be the host's, and
 * only the outermost directory be there: so each is looked at by itself. */
static uint64_t least_limit(const char *mount, char *group, read_limit *read_one, int version) {
    uint64_t least = UINT64_MAX;
    for (;;) {
        char dir[1024];
        snprintf(dir, sizeof(dir), "%.300s%.600s", mount, group);
        uint64_t limit = read_one(dir, version);
        if (limit < least) least = limit;
        char *slash = strrchr(group, '/');
        if (slash == NULL) return least;
        *slash = '\0';
    }
}

static bool lists_controller(char *list, const char *controller) {
    for (char *name; (name = strsep(&list, ",")) != NULL;)
        if (strcmp(name, controller) == 0) return true;
    return false;
}

static uint64_t group_limit(const char *membership, const char *mount, const char *controller,
                            read_limit *read_one) {
    uint64_t least = UINT64_MAX;
    char line[1024], older[512];
    FILE *file = fopen(membership, "re");
    if (file == NULL) return least;
    snprintf(older, sizeof(older), "%.400s/%s", mount, controller);
    while (fgets(line, sizeof(line), file) != NULL) {
        /* "0::/path" of version 2, "7:cpu,cpuacct:/path" of version 1 */
        line[strcspn(line, "\n")] = '\0';
        char *group = line + strcspn(line, ":");
        if (*group++ == '\0') continue;
        char *controllers = strsep(&group, ":");
        uint64_t limit = UINT64_MAX;
        if (group != NULL && *controllers == '\0')
            limit = least_limit(mount, group, read_one, 2);
        else if (group != NULL && lists_controller(controllers, controller))
            limit = least_limit(older, group, read_one, 1);
        if (limit < least) least = limit;
    }
    fclose(file);
    return least;
}

uint64_t env_uv_group_limit(const char *membership, const char *mount) {
    return group_limit(membership, mount, "memory", read_memory);
}

uint64_t env_uv_group_cores(const char *membership, const char *mount) {
    return group_limit(membership, mount, "cpu", read_cores);
}

unsigned env_uv_cores(void) {
#if UV_VERSION_HEX >= 0x012C00
    unsigned machine = uv_available_parallelism(); /* knows the affinity mask */
#else
    unsigned machine = (unsigned)sysconf(_SC_NPROCESSORS_ONLN);
#endif
    uint64_t group = env_uv_group_cores("/proc/self/cgroup", "/sys/fs/cgroup");
    return group < machine ? (unsigned)group : machine;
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
