/* cli_defaults.h - the defaults and limits of cairn's flags. Each default is a plain literal,
 * because the help texts in cli_commands.c quote it. */
#ifndef CAIRN_CLI_DEFAULTS_H
#define CAIRN_CLI_DEFAULTS_H

#include <stdint.h>

enum { CLI_NODES_MAX = 15, CLI_ROUND_TRIP_MAX_MS = 300 };
#define CLI_TTL_MAX_S (UINT64_C(999999999) * 86400)

/* A numeric macro as a string literal, for help texts. */
#define CLI_QUOTE(token) #token
#define CLI_TEXT_OF(macro) CLI_QUOTE(macro)

#define CLI_DEFAULT_HOST "127.0.0.1"
#define CLI_DEFAULT_PORT 9001
#define CLI_DEFAULT_NODES 3
#define CLI_DEFAULT_DIR "data"
#define CLI_DEFAULT_DATABASE "cairn"
#define CLI_DEFAULT_WAIT_S 60
#define CLI_DEFAULT_CLIENT_WAIT_S 75 /* above the common connection lifetime of a minute */
#define CLI_DEFAULT_LOG_LINES 20
#define CLI_DEFAULT_ROUND_TRIP_MS 150
#define CLI_DEFAULT_BACKUP_TTL_HOURS 48
#define CLI_DEFAULT_CHAOS_PORT 9601
#define CLI_DEFAULT_CHAOS_FAULTS 10

#endif
