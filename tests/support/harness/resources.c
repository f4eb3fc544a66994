/* resources.c - see resources.h. */
#include "resources.h"

#include <ftw.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

enum { ENTRY_BYTES_MIN = 4096 }; /* so that a flood of empty files counts too */

ssize_t capture_read(struct capture *capture, int pipe_end) {
    static const char gap[] = "\n... (output omitted; with --no-fork, the suite prints it all)\n";
    const size_t kept = CAPTURE_KEPT_BYTES;
    if (capture->len == sizeof(capture->text)) {
        memcpy(capture->text + kept, capture->text + 2 * kept, kept);
        memcpy(capture->text + kept, gap, sizeof(gap) - 1);
        capture->len = 2 * kept;
    }
    size_t room = sizeof(capture->text) - capture->len;
    ssize_t count = read(pipe_end, capture->text + capture->len, room);
    if (count > 0) capture->len += (size_t)count;
    return count;
}

#ifdef __linux__

/* Empty if the process has ended. */
static void read_line(const char *path, char *line, int size) {
    FILE *file = fopen(path, "r");
    if (!file || !fgets(line, size, file)) line[0] = '\0';
    if (file) fclose(file);
}

uint64_t resources_memory_bytes(pid_t pid) {
    char path[64], line[256], *next;
    snprintf(path, sizeof(path), "/proc/%d/statm", pid);
    read_line(path, line, sizeof(line));
    uint64_t pages = strtoull(line + strcspn(line, " "), NULL, 10); /* the second number */
    uint64_t largest = pages * (uint64_t)sysconf(_SC_PAGESIZE);
    snprintf(path, sizeof(path), "/proc/%d/task/%d/children", pid, pid);
    read_line(path, line, sizeof(line));
    for (long child = strtol(line, &next, 10); *next == ' '; child = strtol(next, &next, 10)) {
        if (child == 0) break;
        uint64_t bytes = resources_memory_bytes((pid_t)child);
        if (bytes > largest) largest = bytes;
    }
    return largest;
}

#else

uint64_t resources_memory_bytes(pid_t pid) {
    char line[64];
    snprintf(line, sizeof(line), "ps -o rss= -p %d", pid);
    FILE *ps = popen(line, "r");
    if (!ps || !fgets(line, sizeof(line), ps)) line[0] = '\0';
    if (ps) pclose(ps);
    return strtoull(line, NULL, 10) * 1024;
}

#endif

static uint64_t directory_bytes; /* nftw passes no argument of ours */

static int add_entry(const char *path, const struct stat *info, int kind, struct FTW *ftw) {
    (void)path, (void)ftw;
    uint64_t bytes = kind == FTW_F ? (uint64_t)info->st_blocks * 512 : 0;
    directory_bytes += bytes > ENTRY_BYTES_MIN ? bytes : ENTRY_BYTES_MIN;
    return 0;
}

uint64_t resources_directory_bytes(const char *path) {
    directory_bytes = 0;
    nftw(path, add_entry, 16, FTW_PHYS);
    return directory_bytes;
}

void resources_limit_files(uint64_t size_bytes) {
    struct rlimit limit;
    if (getrlimit(RLIMIT_FSIZE, &limit) == 0 && limit.rlim_cur > size_bytes) {
        limit.rlim_cur = size_bytes;
        setrlimit(RLIMIT_FSIZE, &limit);
    }
    signal(SIGXFSZ, SIG_IGN); /* a long debugging log does not make a solution wrong */
    setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
}
