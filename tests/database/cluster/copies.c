/* copies.c - where is a value copied? Loaded into a node before all other libraries (LD_PRELOAD),
 * it writes a line to COPIES_TO for every copy, arrival and departure of the bytes in COPIES_OF:
 *
 *     copy FROM TO FRAME...
 *     read (nil) TO FRAME...      from a socket
 *     send FROM (nil) FRAME...    to a socket
 *     disk FROM (nil) FRAME...    to a file
 *
 * FROM and TO are addresses of the value, frames return addresses within the program, innermost
 * first. test_copies.py makes sense of them. */
#include <dlfcn.h>
#include <execinfo.h>
#include <fcntl.h>
#include <link.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { FRAMES_MAX = 48, LINE_MAX_BYTES = 2048 };

static const char *value;
static size_t value_len;
static int output = -1;
static uintptr_t program; /* where it is loaded */
static thread_local int busy;

#define NEXT(name) ((typeof(&(name)))dlsym(RTLD_NEXT, #name))

static const char *find(const void *bytes, size_t len) {
    return value == NULL || busy || len < value_len ? NULL : memmem(bytes, len, value, value_len);
}

static void report(const char *what, const void *from, const void *to) {
    char line[LINE_MAX_BYTES];
    void *frames[FRAMES_MAX];
    busy = 1;
    int count = backtrace(frames, FRAMES_MAX);
    int len = snprintf(line, sizeof line, "%s %p %p", what, from, to);
    for (int i = 2; i < count && len < LINE_MAX_BYTES - 32; i++)
        len += snprintf(line + len, sizeof line - (size_t)len, " %#tx",
                        (intptr_t)((uintptr_t)frames[i] - program));
    line[len++] = '\n';
    static ssize_t (*next)(int, const void *, size_t);
    if (next == NULL) next = NEXT(write);
    if (next(output, line, (size_t)len) != len) abort();
    busy = 0;
}

static int first_object(struct dl_phdr_info *info, size_t size, void *arg) {
    (void)size;
    *(uintptr_t *)arg = info->dlpi_addr;
    return 1;
}

__attribute__((constructor)) static void start(void) {
    void *frames[1];
    busy = 1;
    backtrace(frames, 1); /* loads what it needs now, not inside a copy */
    dl_iterate_phdr(first_object, &program);
    output = open(getenv("COPIES_TO"), O_CREAT | O_WRONLY | O_APPEND, 0600);
    value_len = strlen(getenv("COPIES_OF"));
    value = strdup(getenv("COPIES_OF"));
    busy = 0;
}

/* ---- copies --------------------------------------------------------------------------------- */

/* dlsym may copy before there is anything to copy with. */
static void *copy_slowly(void *to, const void *from, size_t len) {
    for (size_t i = 0; i < len; i++)
        ((volatile char *)to)[i] = ((const char *)from)[i];
    return to;
}

void *memcpy(void *restrict to, const void *restrict from, size_t len) {
    static void *(*next)(void *restrict, const void *restrict, size_t);
    static int looking;
    if (next == NULL && looking) return copy_slowly(to, from, len);
    looking = 1;
    if (next == NULL) next = NEXT(memcpy);
    next(to, from, len);
    const char *found = find(to, len);
    if (found != NULL) report("copy", (const char *)from + (found - (const char *)to), found);
    return to;
}

void *memmove(void *to, const void *from, size_t len) {
    static void *(*next)(void *, const void *, size_t);
    if (next == NULL) next = NEXT(memmove);
    next(to, from, len);
    const char *found = find(to, len);
    if (found != NULL) report("copy", (const char *)from + (found - (const char *)to), found);
    return to;
}

void *realloc(void *old, size_t len) {
    static void *(*next)(void *, size_t);
    if (next == NULL) next = NEXT(realloc);
    uintptr_t before = (uintptr_t)old;
    void *new = next(old, len);
    const char *found = (uintptr_t) new == before || before == 0 ? NULL : find(new, len);
    if (found != NULL) report("copy", (const char *)before + (found - (const char *)new), found);
    return new;
}

/* ---- in and out ------------------------------------------------------------------------------ */

ssize_t read(int file, void *to, size_t len) {
    static ssize_t (*next)(int, void *, size_t);
    if (next == NULL) next = NEXT(read);
    ssize_t got = next(file, to, len);
    const char *found = got > 0 ? find(to, (size_t)got) : NULL;
    if (found != NULL) report("read", NULL, found);
    return got;
}

ssize_t write(int file, const void *from, size_t len) {
    static ssize_t (*next)(int, const void *, size_t);
    if (next == NULL) next = NEXT(write);
    const char *found = find(from, len);
    if (found != NULL) report("send", found, NULL);
    return next(file, from, len);
}

ssize_t pwrite(int file, const void *from, size_t len, off_t offset) {
    static ssize_t (*next)(int, const void *, size_t, off_t);
    if (next == NULL) next = NEXT(pwrite);
    const char *found = find(from, len);
    if (found != NULL) report("disk", found, NULL);
    return next(file, from, len, offset);
}
