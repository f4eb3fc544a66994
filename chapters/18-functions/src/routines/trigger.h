/* trigger.h - triggers: what their statements, their firing and the system tables share.
 *
 * A WHEN condition is stored with column IDs in place of names, as in new."3" > 0, so that renaming
 * a column changes no trigger. */
#ifndef CAIRN_TRIGGER_H
#define CAIRN_TRIGGER_H

#include "routine_call.h"

/* The plug-in's `triggers` (sql_plugin.h). */
extern const struct sql_trigger_ops trigger_ops;

/* Returns the WHEN condition with the table's current column names. Fails with 42601 only if the
 * stored text is damaged. */
enum status trigger_condition_text(const struct sql_table *table, const TriggerDescriptor *trigger,
                                   struct arena *arena, const char **out,
                                   struct sql_error *error) MUST_CHECK;
/* A condition runs as a function whose result is the condition between these two strings. The CASE
 * checks that it is boolean. */
#define TRIGGER_WHEN "CASE WHEN "
#define TRIGGER_THEN " THEN true END"
/* Returns the function for a trigger's condition, as routine_acquire does. Release it
 * afterwards. */
enum status trigger_acquire_condition(struct sql_context *context, const struct sql_table *table,
                                      const TriggerDescriptor *trigger, struct arena *arena,
                                      struct routine_entry **out,
                                      struct sql_error *error) MUST_CHECK;
/* Gives NEW, OLD and the TG_ variables of a frame their types, for binding. */
void trigger_pass_no_rows(struct pl_frame *frame, const struct sql_table *table,
                          const TriggerDescriptor *trigger);

/* Returns the event's keyword, such as "INSERT". */
const char *trigger_event_name(enum sql_row_event event);
static inline const char *trigger_level_name(const TriggerDescriptor *trigger) {
    return trigger->per_statement ? "STATEMENT" : "ROW";
}

/* The built-in function of a trigger whose function_id is 0. */
#define TRIGGER_SEARCH_FUNCTION "tsvector_update_trigger"
/* Runs tsvector_update_trigger. `row` is the new row of a BEFORE ROW trigger; if it is NULL, the
 * call fails with 39P01. `update` is NULL for an inserted row. The vector is allocated in
 * eval->arena. */
enum status trigger_update_vector(struct sql_eval_context *eval, const struct sql_table *table,
                                  const TriggerDescriptor *trigger,
                                  const struct sql_plan_write *update, struct sql_datum *row,
                                  struct sql_error *error) MUST_CHECK;

#endif
