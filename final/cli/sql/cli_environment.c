/* cli_environment.c - see the header. */
#include "cli_environment.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cli_text.h"
#include "mem.h"

/* As in libpq, an empty variable is not set. */
static const char *variable(const char *name) {
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

static bool is_loopback(const char *host) {
    return strcasecmp(host, "localhost") == 0 || strcmp(host, "127.0.0.1") == 0 ||
           strcmp(host, "::1") == 0;
}

/* Is this the address of a node of the target? An empty host or port matches any. */
static bool is_node(const struct cli_target *target, const char *host, const char *port_text) {
    unsigned long port = 0;
    if (*port_text != '\0' && !cli_parse_number(port_text, UINT16_MAX, &port)) return false;
    for (size_t i = 0; i < target->candidates.count && i < target->known_count; i++) {
        const struct cli_endpoint *node = &target->candidates.items[i];
        bool has_host = *host == '\0' || strcasecmp(host, node->host) == 0 ||
                        (is_loopback(host) && is_loopback(node->host));
        bool has_port = port == 0 || port == node->port ||
                        (target->is_in_dir && cli_target_runs_at(target, (unsigned)port));
        if (has_host && has_port) return true;
    }
    return false;
}

/* Either variable may be a list with commas. A single item applies to all items of the other. */
static bool names_only_nodes(const struct cli_target *target, const char *host_list,
                             const char *port_list) {
    char *hosts = mem_strdup(host_list), *ports = mem_strdup(port_list);
    char *next_hosts = hosts, *next_ports = ports;
    const char *host = "", *port = "";
    bool matches = true;
    while (matches && (next_hosts != NULL || next_ports != NULL)) {
        if (next_hosts != NULL) host = strsep(&next_hosts, ",");
        if (next_ports != NULL) port = strsep(&next_ports, ",");
        matches = is_node(target, host, port);
    }
    mem_free(hosts);
    mem_free(ports);
    return matches;
}

bool cli_environment_apply(const struct cli_target *target, const char **user,
                           const char **database) {
    const char *new_user = *user == NULL ? variable("PGUSER") : NULL;
    const char *new_database = *database == NULL ? variable("PGDATABASE") : NULL;
    if (new_user == NULL && new_database == NULL) return true;
    const char *host = variable("PGHOST"), *port = variable("PGPORT");
    if (!names_only_nodes(target, host != NULL ? host : "", port != NULL ? port : "")) {
        const struct cli_endpoint *node = &target->candidates.items[0];
        (void)fprintf(stderr,
                      "cairn: %s is set, but PGHOST or PGPORT names another server than %s:%u\n"
                      "cairn: to use that server, give --host and --port; to use this one, give "
                      "--user and --database\n",
                      new_database != NULL ? "PGDATABASE" : "PGUSER", node->host, node->port);
        return false;
    }
    if (new_user != NULL) *user = new_user;
    if (new_database != NULL) *database = new_database;
    return true;
}
