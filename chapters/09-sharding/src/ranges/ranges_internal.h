/* ranges_internal.h - what the files that keep a node's ranges share. For no one else. */
#ifndef CAIRN_RANGES_INTERNAL_H
#define CAIRN_RANGES_INTERNAL_H

#include "group_map.h"
#include "range_verdict.h"
#include "ranges.h"
#include "task.h"

enum range_size_state {
    SIZE_UNKNOWN,  /* since the start, a snapshot, or a change of its borders */
    SIZE_DEFERRED, /* and it seems large, so that its leader measures it at leisure */
    SIZE_WANTED,   /* this node is to measure it: it has split it, or has failed to */
    SIZE_MEASURED
};

/* What range_splitter.c knows of a range. */
struct range_size {
    enum range_size_state state;
    uint64_t bytes;           /* at the last survey */
    struct store_churn churn; /* at that time */
    uint64_t due_ns;          /* only growth brings the next survey sooner */
};

/* Whether this node's replica belongs to its range. The transitions are in range_removal.c. */
enum held_standing { HELD_MEMBER, HELD_DOUBTED, HELD_REMOVED, HELD_ERASING };

/* What is done now and then for the ranges that have changed, by the splitter and the publisher. */
enum chore { CHORE_MEASURE, CHORE_PUBLISH, CHORE_COUNT };

struct agenda_item {
    struct held_range *range; /* NULL: it is not on the agenda */
    struct agenda_item *prev, *next;
};

/* The ranges that wait for one chore, oldest first. */
struct agenda {
    struct agenda_item *first, *last;
    size_t count;
};

struct held_range {
    struct local_range seen; /* by everybody else; the first member */
    struct ranges *ranges;
    enum held_standing standing;
    struct command commands[7], node_commands[5], measure, set_verdicts;
    struct range_size size;
    struct agenda_item items[CHORE_COUNT];
    struct ranges_load load;           /* its share of the node's */
    uint64_t published_epoch;          /* the directory has a row of at least this one */
    struct raft_configuration *wanted; /* while RANGE_SET_MEMBERS is declared; else NULL */
    /* Of the range that has taken over its keys: id, and an entry at which it had them. Or 0. */
    uint64_t heir, heir_index;
    struct held_range *next_erasing;
};

struct ranges {
    struct ranges_options options;
    struct range_routes routes;
    struct held_range **all; /* ascending by id */
    size_t count, capacity;
    struct group_map by_id;
    struct held_range *erasing; /* in neither of these any more */
    struct env_timer removal;
    struct move *moves;
    struct agenda agendas[CHORE_COUNT];
    uint64_t visits;
    struct ranges_load load;
    struct range_merger *merger; /* NULL: none */
    bool is_open;                /* ranges_open is done */
    bool some_wait;              /* there are groups in the log that are not open yet */
};

/* ---- ranges.c ------------------------------------------------------------------------------- */

/* The group is in the log store. Its data is in the engine, or comes by a snapshot. */
enum status range_open(struct ranges *ranges, const struct range_descriptor *descriptor,
                       struct held_range **out, struct error *error) MUST_CHECK;
/* Its replica is gone, and nothing points at it. */
void range_free(struct held_range *range);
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

/* ---- range_agenda.c ------------------------------------------------------------------------- */

/* At the end, unless it is there already. */
void agenda_add(struct held_range *range, enum chore chore);
/* Takes the first one off an agenda that is not empty. Who has more to do for it later adds it
 * again. NULL: that one is leaving the node. */
struct held_range *agenda_take(struct ranges *ranges, enum chore chore);
/* For store_owner. */
void range_note_change(void *range);
void range_note_load(void *range, bool leads, uint64_t commands_per_s);
/* Before it is freed. */
void range_leave_agendas(struct held_range *range);

/* ---- range_birth.c -------------------------------------------------------------------------- */

/* This node's; NULL: the descriptor names none. */
const struct range_replica *range_own_replica(const struct log_store *log,
                                              const struct range_descriptor *range);
/* A group for the range in the log store; of `state` the caller sets where its log begins. */
void range_create_group(struct log_store *log, const struct range_descriptor *range,
                        const struct group_state *state);

/* ---- range_commands.c ----------------------------------------------------------------------- */

/* What this chapter keeps in the first range's own state; no other range inherits it. */
#define RANGE_NEXT_ID_NAME "next id"
/* In a range's own state: its id at birth. Like a ticket, a merge keeps the larger one. */
#define LAST_ID_NAME "last id"

/* Splits and merges copy it on the loop, into one entry. */
enum { RANGE_OWN_STATE_BYTES_MAX = 8 * 1024 * 1024 };

void range_commands_register(struct held_range *range);
/* range_local_key, in the evaluation's arena. */
struct slice range_own_key(struct evaluation *evaluation, uint64_t range, const char *name);
/* declare: all keys of the range, and its own state. BUSY: that would keep others waiting. */
enum status range_latch_everything(struct evaluation *evaluation, struct error *error) MUST_CHECK;
/* BUSY: a transaction is undecided. */
enum status range_check_decided(const struct evaluation *evaluation,
                                struct error *error) MUST_CHECK;
/* BUSY: it has a learner, or as range_check_settled. */
enum status range_check_not_moving(const struct local_range *range, struct error *error) MUST_CHECK;
/* evaluate: the range is these from now on, one or two. They are the reply and the effect, too. */
void range_become(struct evaluation *evaluation, const struct range_descriptor *ranges,
                  size_t count);

/* ---- range_members.c ------------------------------------------------------------------------ */

/* Embedded in its owner, which must live until `done`, or until the ranges are freed. */
struct members_change {
    struct raft_configuration wanted; /* as in struct proposal */
    /* Once, possibly at once. OK: the change is applied, but may still be joint. */
    void (*done)(struct members_change *change, enum status status);
    struct proposal proposal;
};

/* The group has a replica here. */
void ranges_change_members(struct ranges *ranges, uint64_t group, struct members_change *change);
/* declare: for a change of nothing else. */
void range_latch_descriptor(struct evaluation *evaluation);
/* BUSY: a merge is under way; or a change of members, and the descriptor is ahead of Raft. */
enum status range_check_settled(const struct local_range *range, struct error *error) MUST_CHECK;

enum status range_members_declare(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status range_members_evaluate(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status range_describe_declare(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status range_describe_evaluate(struct evaluation *evaluation, struct error *error) MUST_CHECK;

/* ---- range_move.c --------------------------------------------------------------------------- */

/* When no store and no replica answers any more. */
void ranges_end_moves(struct ranges *ranges);

/* ---- range_merge_steps.c -------------------------------------------------------------------- */

/* They stand in messages. What each does is the table in that file. */
enum merge_step {
    MERGE_ANNOUNCE,
    MERGE_FREEZE,
    MERGE_ABSORB,
    MERGE_RELEASE,
    MERGE_FORESTALL,
    MERGE_THAW,
    MERGE_FORGET
};

enum status merge_step_declare(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status merge_step_evaluate(struct evaluation *evaluation, struct error *error) MUST_CHECK;

/* ---- range_merge.c -------------------------------------------------------------------------- */

/* A range here is ABSORBING or RELEASING. NULL is fine. */
void range_merger_notice(struct range_merger *merger);

/* ---- range_absorption.c --------------------------------------------------------------------- */

/* Whether `right` is frozen for the merge that `left` may still carry out. */
bool range_may_absorb(const struct range_descriptor *left, const struct range_descriptor *right);
/* OK: this node will have both ranges as they are now until their merge is over. BUSY: not yet. */
enum status ranges_promise(struct ranges *ranges, const Cairn__RangePromise *question,
                           struct error *error) MUST_CHECK;
/* For replica_options; its argument: the held_range. */
bool range_takes_snapshot(void *range, const struct snapshot_offer *offer);
/* Frozen ranges whose keys a newer range holds here are removed. */
void ranges_remove_absorbed(struct ranges *ranges);
/* Removes a frozen range whose first key now belongs to `newer`. That descriptor must come from a
 * replica of its range, not from the directory. */
void ranges_remove_replaced(struct ranges *ranges, const struct range_descriptor *newer);
/* Of a frozen range that is removed: its left neighbour may still need its data. */
bool range_is_needed_by_heir(const struct held_range *range);
/* Before it is erased: the keys that newer ranges hold here are not its own any more. */
void range_leave_keys_to_heirs(struct held_range *range);

/* ---- range_removal.c ------------------------------------------------------------------------ */

/* For replica_set_on_removed. */
void ranges_remove(void *ranges, uint64_t group);
/* For the timer `removal`. */
void ranges_look_for_removed(void *ranges);

/* ---- range_rows.c ---------------------------------------------------------------------------- */

/* Names of the first range's own state. They sort behind all that a split copies. */
#define RANGE_ROWS_START "~directory/"
#define RANGE_ROWS_END "~directory0"

enum status range_publish_declare(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status range_publish_evaluate(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status range_lookup_declare(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status range_lookup_evaluate(struct evaluation *evaluation, struct error *error) MUST_CHECK;

/* ---- node_registry.c, range_measure.c ------------------------------------------------------- */

void node_commands_register(struct held_range *range);
void range_measure_register(struct held_range *range);

/* ---- range_changes.c ------------------------------------------------------------------------ */

extern const struct store_owner range_owner; /* its argument: the held_range */

/* Newer news of a range that is open here; else a no-op. */
void range_take_descriptor(struct held_range *range, const struct range_descriptor *descriptor);
/* Tells the store and the merger what the descriptor says of a merge. */
void range_enter_phase(const struct held_range *range);
/* After a start: ranges in the engine whose group the log has lost. */
enum status ranges_find_lost(struct ranges *ranges, struct error *error) MUST_CHECK;
/* For replica_set_on_stranger. */
enum status ranges_admit(void *ranges, const struct group_state *state, struct error *error);

#endif
