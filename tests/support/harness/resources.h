/* resources.h - the output, memory and files of a running test, as harness.c sees them from
 * outside.
 *
 * An endless loop must not fill the disk or the memory before its time limit ends it. */
#ifndef CAIRN_RESOURCES_H
#define CAIRN_RESOURCES_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

enum { CAPTURE_KEPT_BYTES = 256 * 1024 };

/* What a test prints. Of a long output, the beginning and the end are kept. Starts zeroed. */
struct capture {
    size_t len;
    char text[3 * CAPTURE_KEPT_BYTES];
};

/* Reads once from a pipe, and returns what read(2) returned. */
ssize_t capture_read(struct capture *capture, int pipe_end);

/* The resident memory of the largest among a process and, on Linux, its descendants. Address space
 * is no measure, because AddressSanitizer reserves terabytes of it. */
uint64_t resources_memory_bytes(pid_t pid);

/* The space that a directory takes, with everything in it. Its files may change meanwhile. */
uint64_t resources_directory_bytes(const char *path);

/* From now on, a write beyond this size fails in any file, and a crash dumps no core. */
void resources_limit_files(uint64_t size_bytes);

#endif
