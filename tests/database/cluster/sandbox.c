/* sandbox.c - loaded into a node with LD_PRELOAD, denies it netlink sockets, as some sandboxes do.
 * If $SANDBOX_HIDES_PROC is set, /proc/net is missing too. */
#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): libc's are reserved */
int socket(int family, int type, int protocol) {
    if (family != AF_NETLINK) return (int)syscall(SYS_socket, family, type, protocol);
    errno = EAFNOSUPPORT;
    return -1;
}

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): likewise */
FILE *fopen(const char *path, const char *mode) {
    FILE *(*real_fopen)(const char *, const char *) = dlsym(RTLD_NEXT, "fopen");
    if (getenv("SANDBOX_HIDES_PROC") == NULL || strstr(path, "/proc/net/") != path)
        return real_fopen(path, mode);
    errno = ENOENT;
    return NULL;
}
