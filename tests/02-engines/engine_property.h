/* engine_property.h - one case of a property test (property.h) on a whole engine. */
#ifndef CAIRN_ENGINE_PROPERTY_H
#define CAIRN_ENGINE_PROPERTY_H

/* Draws batches, snapshots, scans, flushes and crashes, and compares the engine with a map after
 * each. Only if `compacts` is set may an LSM tree merge its tables. */
void check_engine_history(const char *kind, bool compacts);

#endif
