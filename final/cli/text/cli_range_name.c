/* cli_range_name.c - see the header. */
#include "cli_range_name.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "cli_text.h"
#include "mem.h"
#include "ranges.h"

static const char *const names[] = {[RANGE_ID_FIRST] = "system", [RANGE_ID_CLOCK] = "clock"};

static bool has_name(uint64_t id) { return id < ARRAY_LEN(names) && names[id] != NULL; }

struct cli_range_text cli_range_name(uint64_t id) {
    struct cli_range_text name;
    if (has_name(id))
        (void)snprintf(name.text, sizeof(name.text), "%s", names[id]);
    else
        (void)snprintf(name.text, sizeof(name.text), "%" PRIu64, id);
    return name;
}

struct cli_range_text cli_range_title(uint64_t id) {
    struct cli_range_text title;
    if (has_name(id))
        (void)snprintf(title.text, sizeof(title.text), "range %" PRIu64 " (%s)", id, names[id]);
    else
        (void)snprintf(title.text, sizeof(title.text), "range %" PRIu64, id);
    return title;
}

bool cli_range_parse(const char *text, unsigned long *id) {
    for (*id = 0; text != NULL && *id < ARRAY_LEN(names); (*id)++)
        if (has_name(*id) && strcmp(text, names[*id]) == 0) return true;
    return cli_parse_number(text, ULONG_MAX, id);
}
