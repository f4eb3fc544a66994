/* wall_clock.c - loaded into a node with LD_PRELOAD, moves its clocks by the seconds in the file
 * $WALL_CLOCK_OFFSET. It holds two native 64-bit integers that a test may overwrite at any time:
 * the error of the wall clock, and the time for which the machine has been suspended. */
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const volatile struct {
    int64_t error_s, suspended_s;
} *offsets;

__attribute__((constructor)) static void map_offset(void) {
    const char *path = getenv("WALL_CLOCK_OFFSET");
    int file = path != NULL ? open(path, O_RDONLY) : -1;
    offsets = mmap(NULL, sizeof *offsets, PROT_READ, MAP_SHARED, file, 0);
    if (offsets == MAP_FAILED) abort();
    close(file);
}

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): libc's are reserved */
int clock_gettime(clockid_t clock, struct timespec *out) {
    int result = (int)syscall(SYS_clock_gettime, clock, out);
    if (result != 0 || offsets == NULL) return result;
    if (clock == CLOCK_REALTIME) out->tv_sec += offsets->error_s + offsets->suspended_s;
#ifdef CLOCK_BOOTTIME
    if (clock == CLOCK_BOOTTIME) out->tv_sec += offsets->suspended_s;
#endif
    return result;
}
