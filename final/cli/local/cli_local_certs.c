/* cli_local_certs.c - see the header. */
#include "cli_local_certs.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "certificate.h"
#include "cli_process.h"
#include "mem.h"

bool cli_local_certs_find(const struct cli_dir *dir, char *path) {
    struct stat info;
    (void)snprintf(path, CERTIFICATE_PATH_MAX, "%s/certs", dir->path);
    return lstat(path, &info) == 0;
}

static bool create_missing(const char *dir) {
    struct certificate_request requests[] = {
        {.kind = CERTIFICATE_CA},
        {.kind = CERTIFICATE_NODE},
        {.kind = CERTIFICATE_CLIENT, .user = TLS_NAME_ADMINISTRATOR},
        {.kind = CERTIFICATE_CLIENT, .user = TLS_NAME_MONITOR}};
    for (size_t i = 0; i < ARRAY_LEN(requests); i++) {
        struct error error;
        requests[i].ca_dir = dir;
        requests[i].now_s = time(NULL);
        enum status status = certificate_create(&requests[i], &error);
        if (status == STATUS_OK || status == STATUS_EXISTS) continue;
        fprintf(stderr, "cairn: %s\n", error.message);
        return false;
    }
    return true;
}

static bool link_directory(const char *target, const char *link) {
    char *current = realpath(link, NULL), *wanted = realpath(target, NULL);
    bool linked = wanted != NULL &&
                  ((current != NULL && strcmp(current, wanted) == 0) || symlink(wanted, link) == 0);
    if (!linked)
        fprintf(stderr, "cairn: cannot link %s to %s: %s\n", link, target, strerror(errno));
    free(current);
    free(wanted);
    return linked;
}

bool cli_local_certs_prepare(const struct cli_dir *dir, const char *certs) {
    char path[CERTIFICATE_PATH_MAX];
    (void)cli_local_certs_find(dir, path);
    if (access(path, F_OK) != 0 && cli_process_any_runs(dir)) {
        fprintf(stderr, "cairn: the cluster in %s runs without TLS; run cairn cluster stop first\n",
                dir->path);
        return false;
    }
    if (certs == NULL) return cli_make_dir(path) && create_missing(path);
    return cli_make_dir(dir->path) && link_directory(certs, path);
}

/* Percent-encoding protects the path from both the shell and libpq. */
static void print_parameter(const char *name, const char *path) {
    printf("&%s=", name);
    for (; *path != '\0'; path++)
        printf(strchr(" %&'=?#", *path) != NULL ? "%%%02X" : "%c", *path);
}

void cli_local_certs_print_psql(const struct cli_dir *dir, const char *certs) {
    struct certificate_paths paths;
    (void)certificate_files(certs, CERTIFICATE_CLIENT, TLS_NAME_ADMINISTRATOR, &paths);
    printf("psql 'postgresql://cairn@localhost:%u/cairn?sslmode=verify-full", dir->port);
    print_parameter("sslrootcert", paths.ca);
    print_parameter("sslcert", paths.certificate);
    print_parameter("sslkey", paths.key);
    puts("'");
}
