/* cli_logs.c - `cairn cluster logs`: finds the log files of a local cluster and runs tail(1). */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli.h"
#include "cli_process.h"
#include "cli_text.h"

enum { TAIL_FIXED_ARGUMENTS = 5 };

int cli_cluster_logs(const struct cli_logs_options *options) {
    const struct cli_dir *dir = options->dir;
    const char *selected = options->node;
    unsigned long id = 0;
    if (selected != NULL && !cli_parse_number(selected, UINT_MAX, &id)) {
        fprintf(stderr, "cairn: \"%s\" is not a node ID\n", selected);
        return 2;
    }

    char lines[16], paths[CLI_NODES_MAX][CLI_PATH_BYTES];
    snprintf(lines, sizeof(lines), "%u", options->lines);
    char *argv[TAIL_FIXED_ARGUMENTS + CLI_NODES_MAX + 1] = {"tail", "-n", lines};
    size_t argc = 3, found = 0;
    if (options->follow) argv[argc++] = "-F";
    argv[argc++] = "--";
    for (unsigned node = 1; node <= dir->nodes; node++) {
        if (id != 0 && cli_process_id(dir, node) != id) continue;
        cli_process_log_path(dir, node, paths[found]);
        if (access(paths[found], F_OK) == 0) argv[argc++] = paths[found++];
    }
    if (found == 0) {
        fprintf(stderr, "cairn: %s has no log of %s node; select another cluster with --dir\n",
                dir->path, id != 0 ? "that" : "any");
        return 1;
    }
    execvp(argv[0], argv);
    fprintf(stderr, "cairn: cannot run tail: %s\n", strerror(errno));
    return 1;
}
