/* range_walk.c - a walk that remembers a key, and never a list of ranges. */
#include "range_walk.h"

enum status range_walk(const struct range_walk *walk, struct error *error) {
    struct slice from = walk->start, end = walk->end;
    unsigned refusals = 0;
    for (;;) {
        struct slice border = kv_locate(walk->kv, from, false).end;
        bool is_last = border.len == 0 || (end.len > 0 && slice_compare(end, border) <= 0);
        struct slice to = is_last ? end : arena_dup_slice(walk->arena, border);
        enum status status = walk->visit(walk->arg, from, to, error);
        if (status == STATUS_WRONG_RANGE && ++refusals < RANGE_WALK_REFUSALS_MAX) continue;
        if (status != STATUS_OK || is_last) return status;
        from = to;
        refusals = 0;
    }
}
