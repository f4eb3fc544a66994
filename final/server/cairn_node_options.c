/* cairn_node_options.c - checks a node's options and copies them, so that the caller's may go. */
#include <stdio.h>
#include <string.h>

#include "address.h"
#include "cairn_node_internal.h"
#include "mem.h"
#include "threshold.h"

static char *keep(struct cairn_node *node, size_t slot, const char *text) {
    node->strings[slot] = text == NULL ? NULL : mem_strdup(text);
    return node->strings[slot];
}

static const char *const *keep_all(struct cairn_node *node, size_t slot, const char *const *texts,
                                   size_t count) {
    for (size_t i = 0; i < count; i++)
        address_canonicalize(keep(node, slot + i, texts[i]));
    return (const char *const *)&node->strings[slot];
}

/* No host has such a name, so a new node would wait for it for ever. A member knows its peers. */
static enum status check_address(const struct cairn_node *node, const char *address,
                                 struct error *error) {
    char host[MEMBER_ADDRESS_MAX];
    uint16_t port;
    if (strpbrk(address, " \t\r\n/@=;,\"'") == NULL)
        return address_parse(address, host, &port, error);
    if (!env_file_exists(node->env, node->folders.log))
        return error_set(error, STATUS_INVALID, "\"%s\" is not an address of the form host:port",
                         address);
    log_warn(env_log(node->env), "node", "\"%s\" is not an address of the form host:port", address);
    return address_parse(address, host, &port, error);
}

static enum status check_addresses(const struct cairn_node *node,
                                   const struct cairn_node_options *options, struct error *error) {
    if (options->found && options->join_count > 0)
        return error_set(error, STATUS_INVALID, "a node takes --found or --join, not both");
    if (options->found && options->gateway)
        return error_set(error, STATUS_INVALID,
                         "a gateway node cannot create a cluster: give it --join=HOST:PORT");
    if (options->founder_count > RAFT_MAX_VOTERS || options->join_count > RAFT_MAX_VOTERS)
        return error_set(error, STATUS_INVALID, "at most %d addresses can be given",
                         RAFT_MAX_VOTERS);
    if (options->advertise != NULL) TRY(check_address(node, options->advertise, error));
    for (size_t i = 0; i < options->founder_count; i++)
        TRY(check_address(node, options->founders[i], error));
    for (size_t i = 0; i < options->join_count; i++)
        TRY(check_address(node, options->join[i], error));
    return STATUS_OK;
}

enum status cairn_node_copy_options(struct cairn_node *node,
                                    const struct cairn_node_options *options, struct error *error) {
    TRY(node_folders_name(options->data_dir, &node->folders, error));
    TRY(check_addresses(node, options, error));
    node->options = *options;
    thresholds_install(node->env, options->thresholds);
    TRY(cairn_node_set_limits(node, error));
    if (options->min_feature_level == 0) node->options.min_feature_level = FEATURE_LEVEL_MIN;
    if (options->max_feature_level == 0) node->options.max_feature_level = FEATURE_LEVEL_MAX;
    node->options.host = keep(node, 0, options->host == NULL ? "127.0.0.1" : options->host);
    node->options.data_dir = keep(node, 1, options->data_dir);
    node->options.engine = keep(node, 2, options->engine);
    node->options.advertise = address_canonicalize(keep(node, 3, options->advertise));
    node->options.founders = keep_all(node, 4, options->founders, options->founder_count);
    node->options.join = keep_all(node, 4 + RAFT_MAX_VOTERS, options->join, options->join_count);
    return STATUS_OK;
}

void cairn_node_set_address(struct cairn_node *node) {
    if (node->options.advertise != NULL) {
        snprintf(node->address, sizeof node->address, "%s", node->options.advertise);
        return;
    }
    bool all = strcmp(node->options.host, "") == 0 || strcmp(node->options.host, "0.0.0.0") == 0;
    snprintf(node->address, sizeof node->address, "%.100s:%u",
             all ? "127.0.0.1" : node->options.host, (unsigned)port_number(node->port));
}

enum status cairn_node_load_certificates(struct cairn_node *node, struct error *error) {
    char host[MEMBER_ADDRESS_MAX];
    uint16_t port;
    if (node->options.certs_dir == NULL) return STATUS_OK;
    TRY(address_parse(node->address, host, &port, error));
    struct security_options options = {.env = node->env,
                                       .metrics = node->metrics,
                                       .port = node->port,
                                       .certs_dir = node->options.certs_dir,
                                       .host = host};
    return security_open(&options, &node->security, error);
}

void cairn_node_reload_certificates(struct cairn_node *node) { security_reload(node->security); }
