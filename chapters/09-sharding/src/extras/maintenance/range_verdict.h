/* range_verdict.h - records in a range's descriptor which of its replicas differ.
 *
 * There the verdicts are replicated, survive restarts, pass to both halves of a split and go with
 * a replica that is removed. A replica that is VERDICT_OUTVOTED is quarantined
 * (replica_quarantine.h). From feature level 9. On the loop. */
#ifndef CAIRN_RANGE_VERDICT_H
#define CAIRN_RANGE_VERDICT_H

#include "ranges.h"

struct held_range;

/* Registers RANGE_SET_VERDICTS, which takes a RangeVerdicts from a node. CONFLICT: the range has
 * another epoch. BUSY: it is being merged or moved. */
void range_verdicts_register(struct held_range *range);
/* Call it after a range has been opened, and whenever it has a new descriptor. */
void range_enforce_verdicts(const struct held_range *range);
/* Each replica of `range` keeps the worse of its verdict and that of its node in `source`. */
void range_inherit_verdicts(struct range_descriptor *range, const struct range_descriptor *source);
/* VERDICT_AGREES also if the node has no replica. */
enum replica_verdict range_verdict_on(const struct range_descriptor *range, uint64_t node_id);

#endif
