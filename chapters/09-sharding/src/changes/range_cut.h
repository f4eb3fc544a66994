/* range_cut.h - cutting a range in two, from any node: an id for the new half, then the split
 * (range_commands.h), each sent to wherever its leader is.
 *
 * On the loop; nothing suspends. */
#ifndef CAIRN_RANGE_CUT_H
#define CAIRN_RANGE_CUT_H

#include "kv.h"
#include "range_descriptor.h"

/* Embedded in its owner, who keeps it, and the kv, until `done`. */
struct range_cut {
    /* Once; possibly before range_cut_start returns. OK: a range begins at the key, and
     * `description` (a RangeDescription) says which: the last one in it. INVALID: none can begin
     * there. DEADLINE: it may yet happen. `error` is never NULL. */
    void (*done)(struct range_cut *cut, enum status status, struct slice description,
                 const struct error *error);
    void *arg;
    bool pin; /* as in RangeSplit */
    /* its own: */
    struct kv *kv;
    struct kv_call call;
    struct buf key, payload;
};

/* `done`, `arg` and `pin` are set; the rest is 0. */
void range_cut_start(struct range_cut *cut, struct kv *kv, struct slice key,
                     const struct request *request);

#endif
