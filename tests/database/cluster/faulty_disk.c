/* faulty_disk.c - makes one kind of operation on one kind of file hang or fail (LD_PRELOAD).
 *
 * $DISK_FAULT names a symbolic link whose target is "MODE OPERATION PATTERN". MODE is hang, fail
 * (with EIO), refuse (with EPERM), crawl (1 s for each call) or deadlock; PATTERN is matched by
 * fnmatch. The directory $DISK_FAULT_HIT is created when a call is affected. Removing the link ends
 * the fault. */
#undef _FORTIFY_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <semaphore.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum { TEXT_BYTES = 512, POLL_US = 50 * 1000 };

/* The first letter of the mode, or 0. Without a path, the file is `descriptor`. */
static char find_fault(const char *operation, int descriptor, const char *path) {
    char fault[TEXT_BYTES] = "", name[TEXT_BYTES] = "", link[64], *rest = fault;
    const char *control = getenv("DISK_FAULT");
    if (!control || readlink(control, fault, sizeof(fault) - 1) < 0) return 0;
    strsep(&rest, " ");
    if (strcmp(strsep(&rest, " "), operation) != 0) return 0;
    (void)snprintf(link, sizeof(link), "/proc/self/fd/%d", descriptor);
    if (!path && readlink(link, name, sizeof(name) - 1) < 0) return 0;
    if (fnmatch(rest, path ? path : name, 0) != 0) return 0;
    return fault[0];
}

static bool fails(const char *operation, int descriptor, const char *path) {
    int saved = errno;
    char mode = find_fault(operation, descriptor, path);
    const char *hit = getenv("DISK_FAULT_HIT");
    if (mode && hit) mkdir(hit, 0700);
    if (mode == 'c') sleep(1);
    sem_t never;
    if (mode == 'd' && sem_init(&never, 0, 0) == 0) sem_wait(&never);
    while (mode == 'h' && find_fault(operation, descriptor, path))
        usleep(POLL_US);
    errno = mode == 'f' ? EIO : saved;
    if (mode == 'r') errno = EPERM;
    return mode == 'f' || mode == 'r';
}

#define FORWARD(operation, descriptor, path, function, ...)                                        \
    static typeof(function) *next;                                                                 \
    if (!next) *(void **)&next = dlsym(RTLD_NEXT, #function);                                      \
    return fails(operation, descriptor, path) ? -1 : next(__VA_ARGS__)

ssize_t pread(int fd, void *buf, size_t nbytes, off_t offset) {
    FORWARD("read", fd, NULL, pread, fd, buf, nbytes, offset);
}

ssize_t pwrite(int fd, const void *buf, size_t n, off_t offset) {
    FORWARD("write", fd, NULL, pwrite, fd, buf, n, offset);
}

ssize_t write(int fd, const void *buf, size_t n) { FORWARD("write", fd, NULL, write, fd, buf, n); }

int fsync(int fd) { FORWARD("sync", fd, NULL, fsync, fd); }

int fdatasync(int fildes) { FORWARD("sync", fildes, NULL, fdatasync, fildes); }

int fallocate(int fd, int mode, off_t offset, off_t len) {
    FORWARD("allocate", fd, NULL, fallocate, fd, mode, offset, len);
}

int rename(const char *old, const char *new) { FORWARD("rename", -1, new, rename, old, new); }

int link(const char *from, const char *to) { FORWARD("link", -1, to, link, from, to); }

int unlink(const char *name) { FORWARD("remove", -1, name, unlink, name); }

int statvfs(const char *file, struct statvfs *buf) {
    FORWARD("stat", -1, file, statvfs, file, buf);
}

int open(const char *file, int oflag, ...) {
    va_list arguments;
    va_start(arguments, oflag);
    int mode = oflag & O_CREAT ? va_arg(arguments, int) : 0;
    va_end(arguments);
    FORWARD("open", -1, file, open, file, oflag, mode);
}
