/* cairnd_flags.h - the command line of cairnd (final/docs/configuration.md). */
#ifndef CAIRN_CAIRND_FLAGS_H
#define CAIRN_CAIRND_FLAGS_H

#include <getopt.h>

#include "cairn_node.h"
#include "otlp.h"

struct address_list {
    char *items[RAFT_MAX_VOTERS]; /* owned */
    size_t count;
};

struct cairnd_flags {
    struct cairn_node_options node;
    struct address_list founders, join;
    char *host;         /* owns node.host */
    uint16_t host_port; /* of --host=H:P, which overrides --port; else 0 */
    bool insecure, waits_for_address, has_empty_join;
    enum log_level log_level;
    bool logs_json;
    uint64_t hang_timeout_ns, client_wait_ns;
    struct otlp_endpoint collector; /* port 0: tracing is off */
    double trace_sample_rate;
    const char *simulated_network;
};

/* A row of the table from which cairnd and `cairn cluster start` take their flags and their
 * help. */
struct cairnd_flag {
    const char *name;
    const char *value; /* as the help text shows it, "SIZE"; NULL if the flag takes none */
    const char *help;
    enum { FLAG_CUSTOM, FLAG_SWITCH, FLAG_TEXT, FLAG_PATH, FLAG_SIZE, FLAG_DURATION } kind;
    size_t offset; /* of the field in struct cairnd_flags, unless the kind is FLAG_CUSTOM */
    bool (*set)(struct cairnd_flags *flags, const char *value); /* FLAG_CUSTOM; false: invalid */
    /* The help shows whichever of these two defaults is set. */
    const char *preset; /* applied before the command line */
    uint64_t fallback;  /* the constant that the node uses if the flag is absent */
    bool value_is_optional;
    bool forwarded; /* `cairn cluster start` accepts it and passes it on to the nodes */
};

/* Ends with a NULL name. */
extern const struct cairnd_flag cairnd_flag_table[];

enum { CAIRND_FLAG_FIRST_CODE = 1000 };
/* getopt's entry for a row of the table. Its code is CAIRND_FLAG_FIRST_CODE plus the row's
 * index. */
struct option cairnd_flag_option(const struct cairnd_flag *flag);

/* INVALID if `text`, which is --NAME=VALUE, has a value that any build of cairnd would refuse.
 * `certs_dir` is NULL for a node without TLS. */
enum status cairnd_flag_check(const char *text, const char *certs_dir,
                              struct error *error) MUST_CHECK;

/* Fills in `flags`, which borrows from argv and must not be moved. Exits with status 0 after --help
 * or --version, and with status 2 and a message if the command line is wrong. */
void cairnd_flags_parse(int argc, char **argv, struct cairnd_flags *flags);
void cairnd_flags_deinit(struct cairnd_flags *flags);

#endif
