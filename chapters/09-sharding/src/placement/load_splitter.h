/* load_splitter.h - a range that stays busy is cut by its leader, so that two nodes can share it.
 *
 * Once a second the node looks whether it leads such a range. It watches one at a time, for ten
 * seconds: a few hundred of its commands a second go to a finder (load_finder.h), which says where
 * to cut, or why not. Taking a half elsewhere is the allocator's business (allocator.h).
 *
 * Invariants
 *  1. A cut by itself only costs. So there is none unless leaders are spread over the nodes, and
 *     another node would have less to do with half of the range than this one has now. On up to
 *     three nodes they are usually not spread (colocation.h).
 *  2. A range is cut only if it was busy at every look while it was watched.
 *  3. No other range pays anything, and a node that is not busy does not look at its ranges.
 *
 * On the loop; nothing suspends. */
#ifndef CAIRN_LOAD_SPLITTER_H
#define CAIRN_LOAD_SPLITTER_H

#include "placer.h"

/* The options are copied. Runs on ranges_options.tasks, unless they rule out every such split. */
void load_splitter_start(const struct placer_options *options);

#endif
