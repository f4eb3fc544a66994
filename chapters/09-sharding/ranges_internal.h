/* ranges_internal.h - what the files that keep a node's ranges share. For no one else. */
#ifndef CAIRN_RANGES_INTERNAL_H
#define CAIRN_RANGES_INTERNAL_H

#include "group_map.h"
#include "ranges.h"

enum range_size_state {
    SIZE_UNKNOWN, /* since the start, or since another node split it */
    SIZE_WANTED,  /* this node is to measure it: it has split it, or has failed to */
    SIZE_MEASURED
};

/* What range_splitter.c knows of a range. */
struct range_size {
    enum range_size_state state;
    uint64_t bytes;           /* at the last survey */
    struct store_churn churn; /* at that time */
    uint64_t due_ns;          /* only growth brings the next survey sooner */
};

struct held_range {
    struct local_range seen; /* by everybody else; the first member */
    struct ranges *ranges;
    struct command commands[4];
    struct range_size size;
    struct command node_commands[3];
    uint64_t published_epoch; /* the directory has a row of at least this one */
};

struct ranges {
    struct ranges_options options;
    struct range_routes routes;
    struct held_range **all; /* ascending by id */
    size_t count, capacity;
    struct group_map by_id;
    bool is_open;   /* ranges_open is done */
    bool some_wait; /* there are groups in the log that are not open yet */
};

/* ---- ranges.c ------------------------------------------------------------------------------- */

/* The group is in the log store. Its data is in the engine, or comes by a snapshot. */
enum status range_open(struct ranges *ranges, const struct range_descriptor *descriptor,
                       struct held_range **out, struct error *error) MUST_CHECK;
/* Those in the log store that are not open, as far as possible: some wait until their parent has
 * applied again what they grew out of (range_changes.c).
 *
 * In the order of ids: a range is younger than the one that it was split off, and so is its data in
 * the engine. The older one may install a snapshot once more, with its old borders, and must not
 * take the younger one's data along. So who waits holds up all behind it. */
enum status ranges_open_groups(struct ranges *ranges, struct error *error) MUST_CHECK;
/* The range's own copy of its descriptor. NOT_FOUND: the entry that writes it is not applied
 * yet. */
enum status range_read_descriptor(const struct ranges *ranges, uint64_t id, struct arena *arena,
                                  struct range_descriptor *out, struct error *error) MUST_CHECK;

/* ---- range_birth.c -------------------------------------------------------------------------- */

/* A group for the range in the log store; of `state` the caller sets where its log begins. */
void range_create_group(struct log_store *log, const struct range_descriptor *range,
                        const struct group_state *state);

/* ---- range_commands.c ----------------------------------------------------------------------- */

void range_commands_register(struct held_range *range);

/* ---- range_rows.c ---------------------------------------------------------------------------- */

/* Names of the first range's own state. They sort behind all that a split copies. */
#define RANGE_ROWS_START "~directory/"
#define RANGE_ROWS_END "~directory0"

enum status range_publish_declare(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status range_publish_evaluate(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status range_lookup_declare(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status range_lookup_evaluate(struct evaluation *evaluation, struct error *error) MUST_CHECK;

/* ---- node_registry.c ------------------------------------------------------------------------ */

void node_commands_register(struct held_range *range);

/* ---- range_changes.c ------------------------------------------------------------------------ */

extern const struct store_owner range_owner; /* its argument: the held_range */

/* Newer news of a range that is open here; else a no-op. */
void range_take_descriptor(struct held_range *range, const struct range_descriptor *descriptor);
/* After a start: ranges in the engine whose group the log has lost. */
enum status ranges_find_lost(struct ranges *ranges, struct error *error) MUST_CHECK;
/* For replica_set_on_stranger. */
enum status ranges_admit(void *ranges, const struct group_state *state, struct error *error);

#endif
