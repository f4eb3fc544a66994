/* trigger_fire.c - runs the triggers of one INSERT, UPDATE, DELETE or TRUNCATE.
 *
 * BEFORE triggers run for a batch before its constraints are checked. AFTER triggers are queued
 * with copies of their rows, and run when the statement's foreign keys have been settled.
 * Statement triggers run before the first row, and after the queued row triggers.
 *
 * A row has a value for each column of the table. The visible columns come first, and are the
 * fields of NEW and OLD. */
#include <assert.h>
#include <utlist.h>

#include "mem.h"
#include "routine_call.h"
#include "sql_array.h"
#include "sql_expect.h"
#include "sql_plugin_api.h"
#include "sql_references.h"
#include "trigger.h"

/* A trigger that this statement can fire. The table is pinned until the transaction ends. */
struct armed {
    const TriggerDescriptor *trigger;
    uint32_t events; /* without UPDATE, if the statement sets none of its columns */
    struct routine_entry *function, *condition;
    struct pl_value variables[PL_TRIGGER_SLOTS]; /* those that are the same for all rows */
};

struct row_event {
    const struct armed *armed;
    const struct sql_datum *old_row, *new_row; /* NULL: there is none */
    enum sql_row_event kind;
};

/* One kind of write to one table, in a sql_trigger_log. Of all such writes, the first fires the
 * BEFORE STATEMENT triggers, and the last the AFTER STATEMENT triggers. */
struct statement_event {
    uint64_t table_id;
    enum sql_row_event kind;
    const struct firing *last;
    struct statement_event *next;
};

struct firing {
    struct sql_context *context;
    const struct sql_table *table;
    const struct sql_plan_write *plan; /* NULL for TRUNCATE, and once the write has ended */
    struct arena arena;
    struct sql_eval_context eval;
    struct pl_shape shape;
    struct armed *armed;
    uint32_t armed_count;
    uint32_t before_events, after_events; /* of row triggers */
    struct row_event *queue;
    size_t queued;
    const struct statement_event *statements[2]; /* an upsert is both an INSERT and an UPDATE */
    uint32_t statement_count;
};

const char *trigger_event_name(enum sql_row_event event) {
    return event == SQL_ON_INSERT   ? "INSERT"
           : event == SQL_ON_UPDATE ? "UPDATE"
           : event == SQL_ON_DELETE ? "DELETE"
                                    : "TRUNCATE";
}

static struct row_event event_of_row(const struct sql_datum *old_row,
                                     const struct sql_datum *new_row) {
    enum sql_row_event kind = !old_row ? SQL_ON_INSERT : new_row ? SQL_ON_UPDATE : SQL_ON_DELETE;
    return (struct row_event){NULL, old_row, new_row, kind};
}

/* ---- one call -------------------------------------------------------------------------------- */

static struct pl_value record_of(struct pl_frame *frame, struct pl_shape shape,
                                 const struct sql_datum *row) {
    struct pl_value record = {.is_record = true, .is_typed = true, .shape = shape};
    if (row) record.fields = ARENA_ARRAY(&frame->values, struct sql_datum, shape.count + 1);
    for (uint32_t i = 0; row && i < shape.count; i++) {
        record.fields[i] = row[i];
        record.fields[i].type = shape.fields[i].type.type;
    }
    return record;
}

static struct pl_value text_of(enum sql_type type, const char *text) {
    return pl_typed_value(sql_datum_text(type, slice_of_string(text)));
}

static void set_variables(struct pl_value *slots, const struct sql_table *table,
                          const TriggerDescriptor *trigger, struct sql_datum args) {
    slots[PL_TG_NAME] = text_of(SQL_NAME, trigger->name);
    slots[PL_TG_WHEN] = text_of(SQL_TEXT, trigger->before ? "BEFORE" : "AFTER");
    slots[PL_TG_LEVEL] = text_of(SQL_TEXT, trigger_level_name(trigger));
    slots[PL_TG_OP] = text_of(SQL_TEXT, "INSERT");
    slots[PL_TG_RELID] = pl_typed_value(sql_datum_int(SQL_OID, sql_table_oid(table->object.id)));
    slots[PL_TG_RELNAME] = slots[PL_TG_TABLE_NAME] = text_of(SQL_NAME, table->object.name);
    slots[PL_TG_TABLE_SCHEMA] = text_of(SQL_NAME, table->object.schema);
    slots[PL_TG_NARGS] = pl_typed_value(sql_datum_int(SQL_INT4, (int64_t)trigger->n_args));
    slots[PL_TG_ARGV] = pl_typed_value(args);
}

void trigger_pass_no_rows(struct pl_frame *frame, const struct sql_table *table,
                          const TriggerDescriptor *trigger) {
    struct pl_shape shape = pl_shape_of_table(&frame->values, table);
    frame->slots[PL_NEW] = frame->slots[PL_OLD] = record_of(frame, shape, NULL);
    set_variables(frame->slots, table, trigger, sql_datum_null(SQL_ARRAY(SQL_TEXT)));
}

static void open_frame(struct firing *firing, struct routine_entry *entry,
                       const struct row_event *event, struct pl_frame *frame,
                       struct sql_error *error) {
    pl_frame_init(frame, &entry->function, firing->context, &firing->eval, error);
    struct pl_value *slots = frame->slots;
    memcpy(slots + PL_TG_NAME, event->armed->variables + PL_TG_NAME,
           (PL_TRIGGER_SLOTS - PL_TG_NAME) * sizeof *slots);
    slots[PL_NEW] = record_of(frame, firing->shape, event->new_row);
    slots[PL_OLD] = record_of(frame, firing->shape, event->old_row);
    slots[PL_TG_OP] = text_of(SQL_TEXT, trigger_event_name(event->kind));
}

/* For pg_trigger_depth. In PostgreSQL a foreign key's action is a trigger too. */
static enum status run_at_depth(struct pl_frame *frame, unsigned levels) {
    struct routine_session *session = routine_session_of(frame->context);
    levels += frame->context->frame.runs_inner;
    session->trigger_depth += levels;
    enum status status = routine_run(frame);
    session->trigger_depth -= levels;
    return status;
}

static enum status is_due(struct firing *firing, const struct row_event *event, bool *due,
                          struct sql_error *error) {
    struct pl_frame frame;
    *due = event->armed->events & event->kind;
    if (!*due || !event->armed->condition) return STATUS_OK;
    uint64_t writes_begun = firing->context->writes_begun;
    open_frame(firing, event->armed->condition, event, &frame, error);
    enum status status = run_at_depth(&frame, 0);
    *due = !frame.result.datum.is_null && frame.result.datum.boolean;
    pl_frame_deinit(&frame);
    /* Release 0.5 let a stored function in if it had the name of a built-in one. */
    if (status != STATUS_OK || firing->context->writes_begun == writes_begun) return status;
    return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "writes in a trigger's WHEN condition are not supported");
}

static enum status take_row(struct pl_frame *frame, struct pl_shape shape, struct arena *arena,
                            struct sql_datum *row) {
    const struct pl_value *result = &frame->result;
    bool matches = result->shape.count == shape.count;
    for (uint32_t i = 0; matches && i < shape.count; i++) {
        matches = result->shape.fields[i].type.type == shape.fields[i].type.type &&
                  (shape.fields[i].type.typmod == -1 ||
                   result->shape.fields[i].type.typmod == shape.fields[i].type.typmod);
        struct sql_datum value = result->fields[i];
        if (matches && result->shape.fields[i].domain != shape.fields[i].domain)
            TRY(pl_check_domain(frame, shape.fields[i].domain, &value));
        row[i] = sql_datum_dup(arena, &value);
    }
    if (matches) return STATUS_OK;
    return sql_error_set(
        frame->error, SQLSTATE_DATATYPE_MISMATCH,
        "returned row structure does not match the structure of the triggering table");
}

/* *keeps: the function has returned a row, which is copied to `row` unless that is NULL. */
static enum status fire(struct firing *firing, const struct row_event *event, struct arena *arena,
                        struct sql_datum *row, bool *keeps, struct sql_error *error) {
    if (!event->armed->function) {
        struct sql_eval_context eval = firing->eval;
        eval.arena = arena;
        *keeps = true;
        return trigger_update_vector(&eval, firing->table, event->armed->trigger,
                                     event->old_row ? firing->plan : NULL, row, error);
    }
    struct pl_frame frame;
    open_frame(firing, event->armed->function, event, &frame, error);
    enum status status = run_at_depth(&frame, 1);
    *keeps = frame.result.fields != NULL;
    if (status == STATUS_OK && !frame.result.is_record && !frame.result.datum.is_null)
        status = sql_error_set(
            error, SQLSTATE_DATATYPE_MISMATCH,
            "cannot return non-composite value from function returning composite type");
    if (status == STATUS_OK && *keeps && row) status = take_row(&frame, firing->shape, arena, row);
    pl_frame_deinit(&frame);
    return status;
}

/* ---- which triggers -------------------------------------------------------------------------- */

static struct firing *new_firing(struct sql_context *context, const struct sql_table *table,
                                 struct budget *memory) {
    struct firing *firing = MEM_NEW(struct firing);
    firing->context = context;
    firing->table = table;
    arena_init_from(&firing->arena, memory);
    firing->eval =
        sql_run_eval_context(context, &(struct sql_execution_request){0}, &firing->arena);
    firing->shape = pl_shape_of_table(&firing->arena, table);
    firing->armed = ARENA_ARRAY(&firing->arena, struct armed, table->trigger_count);
    return firing;
}

static void free_firing(void *arg) {
    struct firing *firing = arg;
    for (uint32_t i = 0; i < firing->armed_count; i++) {
        routine_release(firing->armed[i].function);
        routine_release(firing->armed[i].condition);
    }
    arena_deinit(&firing->arena);
    mem_free(firing);
}

enum status trigger_acquire_condition(struct sql_context *context, const struct sql_table *table,
                                      const TriggerDescriptor *trigger, struct arena *arena,
                                      struct routine_entry **out, struct sql_error *error) {
    RoutineDescriptor routine = ROUTINE_DESCRIPTOR__INIT;
    const char *text;
    TRY(trigger_condition_text(table, trigger, arena, &text, error));
    routine.body =
        arena_printf(arena, "BEGIN RETURN " TRIGGER_WHEN "%s" TRIGGER_THEN "; END", text);
    routine.result_oid = sql_type_oid(SQL_BOOL);
    routine.volatility = SQL_STABLE;
    routine.plpgsql = routine.self_contained = routine.bound_body = true;
    return routine_acquire(context, &routine, out, error);
}

/* TG_ARGV counts from 0, and is NULL without arguments. */
static enum status arm_arguments(struct firing *firing, struct armed *armed, struct sql_datum *args,
                                 struct sql_error *error) {
    uint32_t count = (uint32_t)armed->trigger->n_args;
    *args = sql_datum_null(SQL_ARRAY(SQL_TEXT));
    if (count == 0) return STATUS_OK;
    struct sql_datum *texts = ARENA_ARRAY(&firing->arena, struct sql_datum, count);
    for (uint32_t i = 0; i < count; i++)
        texts[i] = sql_datum_text(SQL_TEXT, slice_of_string(armed->trigger->args[i]));
    struct sql_array array = sql_array_of(SQL_TEXT, texts, count);
    array.first[0] = 0;
    args->is_null = false;
    return sql_array_close(&firing->arena, &array, args, error);
}

static bool sets_a_column(const struct sql_plan_write *plan, const TriggerDescriptor *trigger) {
    for (size_t i = 0; i < trigger->n_update_of; i++) {
        const struct sql_table_column *column =
            sql_table_public_column(plan->table, trigger->update_of[i]);
        for (uint32_t a = 0; a < plan->assignment_count; a++) {
            uint32_t set = plan->assignments[a].column;
            if (&plan->table->columns[set] == column ||
                sql_expr_uses_column(column->bound_value, set))
                return true;
        }
    }
    return trigger->n_update_of == 0;
}

static enum status arm_triggers(struct firing *firing, struct sql_error *error) {
    struct sql_context *context = firing->context;
    const struct sql_table *table = firing->table;
    for (uint32_t i = 0; i < table->trigger_count; i++) {
        const TriggerDescriptor *trigger = table->triggers[i];
        uint32_t events = trigger->events;
        if (!firing->plan)
            events &= SQL_ON_TRUNCATE;
        else if (!sets_a_column(firing->plan, trigger))
            events &= ~(uint32_t)SQL_ON_UPDATE;
        if (events == 0 || !strchr(context->is_replica ? "RA" : "OA", trigger->enabled[0]))
            continue;
        struct armed *armed = &firing->armed[firing->armed_count++];
        armed->trigger = trigger;
        armed->events = events;
        if (!trigger->per_statement)
            *(trigger->before ? &firing->before_events : &firing->after_events) |= events;
        if (trigger->function_id != 0)
            TRY(routine_acquire(context,
                                sql_object_find_routine(&table->object, trigger->function_id),
                                &armed->function, error));
        struct sql_datum args;
        TRY(arm_arguments(firing, armed, &args, error));
        set_variables(armed->variables, table, trigger, args);
        if (trigger->condition[0] == '\0') continue;
        TRY(trigger_acquire_condition(context, table, trigger, &firing->arena, &armed->condition,
                                      error));
    }
    return STATUS_OK;
}

static enum status arm(struct sql_trigger_write *dml, struct firing **out,
                       struct sql_error *error) {
    if ((*out = dml->state)) return STATUS_OK;
    *out = dml->state = new_firing(dml->context, dml->plan->table, dml->request->memory);
    (*out)->plan = dml->plan;
    return arm_triggers(*out, error);
}

/* ---- BEFORE ---------------------------------------------------------------------------------- */

/* Each trigger gets the row that the one before it returned. */
static enum status fire_before(struct firing *firing, const struct sql_datum *old_row,
                               struct sql_datum *new_row, struct arena *arena, bool *keeps,
                               struct sql_error *error) {
    struct row_event event = event_of_row(old_row, new_row);
    *keeps = true;
    for (uint32_t i = 0; i < firing->armed_count && *keeps; i++) {
        event.armed = &firing->armed[i];
        bool due = event.armed->trigger->before && !event.armed->trigger->per_statement;
        if (due) TRY(is_due(firing, &event, &due, error));
        if (due) TRY(fire(firing, &event, arena, new_row, keeps, error));
    }
    return STATUS_OK;
}

/* Generated columns are computed after the triggers, which see NULL there. */
static void read_new_row(const struct firing *firing, const struct sql_batch *rows, uint32_t at,
                         struct sql_datum *row) {
    for (uint32_t c = 0; c < firing->shape.count; c++) {
        const struct sql_table_column *column = &firing->table->columns[c];
        row[c] = column->generation == AST_STORED ? sql_datum_null(column->type.type)
                                                  : sql_column_get(&rows->columns[c], at);
    }
}

/* False: the statement has written this row already, and will leave it alone. */
static bool read_old_row(struct sql_trigger_write *dml, const struct sql_batch *old,
                         const uint32_t *places, uint32_t at, struct sql_datum *row) {
    for (uint32_t c = 0; c < dml->plan->table->column_count; c++)
        row[c] = sql_column_get(&old->columns[places[c]], at);
    return !sql_trigger_row_is_written(dml, row);
}

static enum status before(struct sql_trigger_write *dml, enum sql_row_event event,
                          const struct sql_batch *old, const uint32_t *places,
                          struct sql_batch *rows, struct sql_error *error) {
    struct arena *scratch = dml->scratch;
    struct firing *firing;
    TRY(arm(dml, &firing, error));
    if (!(firing->before_events & event)) return STATUS_OK;
    uint32_t width = event == SQL_ON_DELETE ? 0 : firing->shape.count, kept = 0;
    size_t room = firing->table->column_count + 1;
    struct sql_datum *old_row = old ? ARENA_ARRAY(scratch, struct sql_datum, room) : NULL;
    struct sql_datum *new_row =
        event == SQL_ON_DELETE ? NULL : ARENA_ARRAY(scratch, struct sql_datum, room);
    struct sql_column *columns = ARENA_ARRAY(scratch, struct sql_column, room);
    uint16_t *selected = ARENA_ARRAY(scratch, uint16_t, sql_batch_rows(rows));
    for (uint32_t c = 0; c < width; c++)
        sql_column_init(&columns[c], scratch, firing->shape.fields[c].type.type, rows->row_count);
    for (uint32_t i = 0; i < sql_batch_rows(rows); i++) {
        uint32_t at = sql_selected(rows->selection, i);
        bool keeps = !old || read_old_row(dml, old, places, at, old_row);
        if (new_row) read_new_row(firing, rows, at, new_row);
        if (keeps) TRY(fire_before(firing, old_row, new_row, scratch, &keeps, error));
        if (keeps) selected[kept++] = (uint16_t)at;
        for (uint32_t c = 0; keeps && c < width; c++)
            sql_column_set(&columns[c], at, &new_row[c]);
    }
    for (uint32_t c = 0; c < width; c++)
        rows->columns[c] = columns[c];
    rows->selection = (struct sql_selection){selected, kept};
    /* A trigger that was proven to run no statement has written nothing. */
    SQL_EXPECT(dml->context->writes_begun == dml->writes_begun ||
                   dml->request->prepared->bound->effects == SQL_EFFECTS_INTERLEAVED,
               error);
    return sql_arena_check(scratch, error);
}

/* ---- AFTER ----------------------------------------------------------------------------------- */

static const struct sql_datum *copy_row(struct firing *firing, const struct sql_datum *row) {
    if (!row) return NULL;
    struct sql_datum *copy = ARENA_ARRAY(&firing->arena, struct sql_datum, firing->shape.count + 1);
    for (uint32_t c = 0; c < firing->shape.count; c++)
        copy[c] = sql_datum_dup(&firing->arena, &row[c]);
    return copy;
}

/* A condition is tested now, so a row that fails it costs no memory. */
static enum status after(struct sql_trigger_write *dml, const struct sql_datum *old_row,
                         const struct sql_datum *new_row, struct sql_error *error) {
    struct row_event event = event_of_row(old_row, new_row);
    struct firing *firing;
    bool copied = false;
    TRY(arm(dml, &firing, error));
    if (!(firing->after_events & event.kind)) return STATUS_OK;
    for (uint32_t i = 0; i < firing->armed_count; i++) {
        event.armed = &firing->armed[i];
        bool due = !event.armed->trigger->before && !event.armed->trigger->per_statement;
        if (due) TRY(is_due(firing, &event, &due, error));
        if (!due) continue;
        if (!copied)
            event = (struct row_event){event.armed, copy_row(firing, old_row),
                                       copy_row(firing, new_row), event.kind};
        copied = true;
        ARENA_GROW(&firing->arena, firing->queue, firing->queued);
        firing->queue[firing->queued++] = event;
    }
    return sql_arena_check(&firing->arena, error);
}

/* ---- statements ------------------------------------------------------------------------------ */

static enum status fire_statement(struct firing *firing, enum sql_row_event kind, bool is_before,
                                  struct sql_error *error) {
    for (uint32_t i = 0; i < firing->armed_count; i++) {
        struct row_event event = {.armed = &firing->armed[i], .kind = kind};
        const TriggerDescriptor *trigger = event.armed->trigger;
        bool due = trigger->per_statement && (bool)trigger->before == is_before, ignored;
        if (due) TRY(is_due(firing, &event, &due, error));
        if (due) TRY(fire(firing, &event, NULL, NULL, &ignored, error));
    }
    return STATUS_OK;
}

static bool has_statement_trigger(const struct sql_table *table, enum sql_row_event kind) {
    for (uint32_t i = 0; i < table->trigger_count; i++)
        if (table->triggers[i]->per_statement && (table->triggers[i]->events & kind)) return true;
    return false;
}

static enum status begin_event(struct sql_trigger_write *dml, enum sql_row_event kind,
                               struct sql_error *error) {
    struct sql_trigger_log *log = dml->context->frame.trigger_log;
    const struct sql_table *table = dml->plan->table;
    struct firing *firing;
    if (!log || !has_statement_trigger(table, kind)) return STATUS_OK;
    TRY(arm(dml, &firing, error));
    struct statement_event *event = log->events;
    while (event && (event->table_id != table->object.id || event->kind != kind))
        event = event->next;
    bool is_first = !event;
    if (is_first) {
        event = ARENA_NEW(&log->arena, struct statement_event);
        *event = (struct statement_event){table->object.id, .kind = kind};
        LL_PREPEND(log->events, event);
    }
    event->last = firing;
    assert(firing->statement_count < ARRAY_LEN(firing->statements));
    firing->statements[firing->statement_count++] = event;
    return is_first ? fire_statement(firing, kind, true, error) : STATUS_OK;
}

static enum status begin(struct sql_trigger_write *dml, enum sql_plan_kind kind,
                         struct sql_error *error) {
    if (kind == SQL_PLAN_DELETE) return begin_event(dml, SQL_ON_DELETE, error);
    if (kind == SQL_PLAN_INSERT) TRY(begin_event(dml, SQL_ON_INSERT, error));
    bool updates = kind == SQL_PLAN_UPDATE || (dml->plan->conflict && dml->plan->conflict->update);
    return updates ? begin_event(dml, SQL_ON_UPDATE, error) : STATUS_OK;
}

static enum status fire_truncate(struct sql_context *context, const struct sql_table *table,
                                 bool is_before, struct sql_error *error) {
    if (!has_statement_trigger(table, SQL_ON_TRUNCATE)) return STATUS_OK;
    struct firing *firing = new_firing(context, table, &context->memory);
    enum status status = arm_triggers(firing, error);
    if (status == STATUS_OK) status = fire_statement(firing, SQL_ON_TRUNCATE, is_before, error);
    free_firing(firing);
    return status;
}

static enum status fire_queued(void *arg, struct sql_error *error) {
    struct firing *firing = arg;
    bool ignored;
    for (size_t i = 0; i < firing->queued; i++)
        TRY(fire(firing, &firing->queue[i], NULL, NULL, &ignored, error));
    for (uint32_t i = firing->statement_count; i-- > 0;) {
        const struct statement_event *event = firing->statements[i];
        if (event->last == firing) TRY(fire_statement(firing, event->kind, false, error));
    }
    return STATUS_OK;
}

static void end(struct sql_trigger_write *dml) {
    struct firing *firing = dml->state;
    if (!firing) return;
    firing->plan = NULL;
    if (firing->queued > 0 || firing->statement_count > 0)
        sql_references_add_work(dml->context,
                                (struct sql_queued_work){fire_queued, free_firing, firing,
                                                         firing->table->object.schema});
    else
        free_firing(firing);
}

const struct sql_trigger_ops trigger_ops = {before, after, end, begin, fire_truncate};
