/* cli_json.h - the output of --json: one object on one line, built with Jansson.
 * The table in cli_commands.c lists the fields. */
#ifndef CAIRN_CLI_JSON_H
#define CAIRN_CLI_JSON_H

#include <jansson.h>

#include "cli_table.h"

/* For the "I" of json_pack. */
#define JSON_INT(number) ((json_int_t)(number))

/* If the text is not UTF-8, its bytes from 0x80 on become \xNN. */
json_t *cli_json_slice(struct slice text);
json_t *cli_json_text(const char *text);
/* The bound of a range, as `cairn range split` takes it; null if there is none. */
json_t *cli_json_key(struct slice key);
/* Returns the ID as a JSON number, or JSON null if it is 0. */
json_t *cli_json_id(uint64_t id);
/* A count that is not known is null. */
json_t *cli_json_count(bool is_known, uint64_t count);
/* The name of a state as one word: "disk full" becomes "disk_full". */
json_t *cli_json_state(const char *name);
/* RFC 3339, in UTC and with microseconds. A time of 0 is not known, and so is null. */
json_t *cli_json_time(int64_t unix_us);
/* Writes the object to standard output, and frees it. */
void cli_json_print(json_t *object);
/* Writes the object if `json` is set, and otherwise the table. Frees both. */
void cli_json_print_either(bool json, json_t *object, struct cli_table *table);

#endif
