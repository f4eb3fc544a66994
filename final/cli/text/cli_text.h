/* cli_text.h - numbers in arguments, and messages that any command may print. */
#ifndef CAIRN_CLI_TEXT_H
#define CAIRN_CLI_TEXT_H

#include <stdint.h>

#include "status.h"

/* A decimal number from 1 to `max`. False for anything else, NULL included. */
bool cli_parse_number(const char *text, unsigned long max, unsigned long *out);
static inline const char *cli_plural(uint64_t count) { return count == 1 ? "" : "s"; }
/* Prints the message on standard error, and returns the exit status for wrong usage. */
int cli_usage_error(const char *format, ...) PRINTF_LIKE(1, 2);
/* Flushes standard output. False, after a message on standard error, if some of it was lost. */
bool cli_flush_output(void);

#endif
