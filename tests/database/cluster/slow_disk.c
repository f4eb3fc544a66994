/* slow_disk.c - makes a node's syncs slow. It is loaded before all other libraries (LD_PRELOAD).
 *
 * While the file $SLOW_DISK exists, a sync takes as many milliseconds as the file has bytes. Each
 * sync that the main thread makes meanwhile adds a byte to the file $LOOP_SYNCS. */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { POLL_MS = 20 };

static long delay_ms(void) {
    const char *path = getenv("SLOW_DISK");
    struct stat info;
    return path && stat(path, &info) == 0 ? (long)info.st_size : 0;
}

static void note_loop_sync(void) {
    const char *path = getenv("LOOP_SYNCS");
    int log = path ? open(path, O_WRONLY | O_CREAT | O_APPEND, 0600) : -1;
    if (log < 0 || write(log, "x", 1) != 1) abort();
    close(log);
}

static int sync_slowly(long call, int descriptor) {
    if (delay_ms() > 0 && syscall(SYS_gettid) == getpid()) note_loop_sync();
    for (long waited_ms = 0; waited_ms < delay_ms(); waited_ms += POLL_MS)
        usleep(POLL_MS * 1000);
    return (int)syscall(call, descriptor);
}

int fdatasync(int descriptor) { return sync_slowly(SYS_fdatasync, descriptor); }

int fsync(int descriptor) { return sync_slowly(SYS_fsync, descriptor); }
