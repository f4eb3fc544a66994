/* locality.h - where a node stands, and how much two nodes have in common that can fail.
 *
 * A region holds zones (buildings with their own power and network), a zone holds hosts, a host
 * runs nodes. Names count only within their parent: zone "a" of Europe is not zone "a" of America.
 * A tier that nobody named has the name "", which is compared like any other. Pure. */
#ifndef CAIRN_LOCALITY_H
#define CAIRN_LOCALITY_H

#include "status.h"

enum { LOCALITY_NAME_MAX = 64, LOCALITY_TEXT_MAX = 3 * (LOCALITY_NAME_MAX + 8) }; /* with the NUL */

/* Zero-filled is "nowhere in particular". Names consist of letters, digits, '.', '-' and '_'. */
struct locality {
    char region[LOCALITY_NAME_MAX];
    char zone[LOCALITY_NAME_MAX];
    char host[LOCALITY_NAME_MAX];
};

/* The largest thing in which two places differ. The larger, the less likely they fail together. */
enum locality_distance {
    LOCALITY_SAME_HOST,
    LOCALITY_OTHER_HOST,
    LOCALITY_OTHER_ZONE,
    LOCALITY_OTHER_REGION
};

/* "region=eu,zone=a,host=x": any of the three, in any order, each at most once; "" is fine too.
 * INVALID, with a message that says what is wrong; `out` is then unchanged. */
enum status locality_parse(const char *text, struct locality *out, struct error *error) MUST_CHECK;
/* The text that parses to `locality`. Returns `out`. */
char *locality_format(const struct locality *locality, char out[LOCALITY_TEXT_MAX]);
enum locality_distance locality_distance(const struct locality *a, const struct locality *b);
/* Whether a region, zone or host may have this name. */
bool locality_name_is_valid(const char *name);

#endif
