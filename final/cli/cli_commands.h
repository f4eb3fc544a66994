/* cli_commands.h - the commands of `cairn`, and their help. */
#ifndef CAIRN_CLI_COMMANDS_H
#define CAIRN_CLI_COMMANDS_H

#include "cli.h"

/* What a command works on. */
enum cli_target {
    CLI_NODE,         /* the one that --host and --port name */
    CLI_ANY_OF_NODES, /* likewise, and --host may be a list */
    CLI_LOCAL_NODES,  /* those in --dir */
    CLI_LOCAL_FILES,  /* their process IDs and logs, without a connection */
    CLI_CERTIFICATES,
    CLI_NO_CLUSTER /* other files, or temporary nodes of its own */
};

struct cli_command {
    const char *name;      /* "range" */
    const char *action;    /* "merge"; NULL for a command of one word */
    const char *arguments; /* one word for each argument it accepts: "LEFT RIGHT" */
    int (*run)(const struct cli_options *options);
    const char *summary; /* its line in the list of commands */
    const char *details; /* lines that its own help adds; may be empty */
    enum cli_target target;
    const char *flags; /* the names of those that it takes, each between blanks */
    struct {
        const char *name, *help;
    } own_flags[5];      /* further ones, with the meaning that they have here */
    const char *refuses; /* flags of other commands for which a warning is not enough */
    const char *instead; /* what to use instead of a refused flag; or NULL */
    bool starts_nodes;   /* it passes flags on to them */
    void (*append_help)(struct buf *out); /* further lines, made from a table; may be NULL */
    const char *example;                  /* what follows its name in a typical use */
    const char *group; /* a heading in the list of commands, on the first row of a group */
};

/* Ends with a NULL name. */
extern const struct cli_command cli_commands[];

/* The command that the first two words of a command line select, or NULL. `next` may be NULL. */
const struct cli_command *cli_command_find(const char *name, const char *next);
int cli_command_arguments_max(const struct cli_command *command);

/* The command's name, followed by `rest`. */
struct cli_line {
    char text[80];
};
struct cli_line cli_command_line(const struct cli_command *command, const char *rest);

/* These print to standard output. */
void cli_command_print_help(const struct cli_command *command);
/* Lists the commands with this first word, or all if it is NULL. False if there are none. */
bool cli_commands_print(const char *name);

#endif
