/* cli_range_name.h - how commands name a range. Every range has an ID. Two also have a name: the
 * system range is `system`, and the timestamp oracle's group is `clock`. Pure. */
#ifndef CAIRN_CLI_RANGE_NAME_H
#define CAIRN_CLI_RANGE_NAME_H

#include <stdint.h>

struct cli_range_text {
    char text[32];
};

/* For a table's cell: "clock" or "16". */
struct cli_range_text cli_range_name(uint64_t id);
/* For a sentence: "range 2 (clock)" or "range 16". */
struct cli_range_text cli_range_title(uint64_t id);
/* Reads a name or an ID. False for anything else, NULL included. */
bool cli_range_parse(const char *text, unsigned long *id);

#endif
