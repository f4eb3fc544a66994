/* routine_call.c - see routine_call.h. */
#include "routine_call.h"

#include <assert.h>

#include "co_join.h"
#include "codec.h"
#include "mem.h"
#include "routines.h"
#include "rpc.h"
#include "sql_access.h"
#include "sql_inner.h"
#include "sql_plugin_api.h"
#include "sql_run.h"
#include "trigger.h"

enum {
    CACHE_ENTRIES_MAX = 256,
    HELD_NOTICES_MAX = 256,
    STACKS_MAX = 4096,
    STACK_BYTES = 256 << 10
};

/* ---- notices --------------------------------------------------------------------------------- */

static void send_notice(void *arg, const struct routine_notice *notice) {
    struct sql_context *context = arg;
    context->sink->notice(context->sink_arg, notice->severity, &notice->text);
}

static void hold_notice(struct sql_context *context, enum sql_notice_severity severity,
                        const struct sql_error *text) {
    struct routine_notices *notices = &routine_session_of(context)->notices;
    routine_notices_add(notices, &(struct routine_notice){severity, *text});
    assert(notices->count <= notices->limit); /* invariant 3 */
    if (!notices->sent) return;
    sql_retry_note(&context->retry, SQL_EVENT_OUTPUT_SENT);
    /* A loop must not fill the connection's buffer. If the client is gone, it is cancelled. */
    if (context->sink->flush) (void)context->sink->flush(context->sink_arg);
}

void routine_repeat_statement(struct sql_context *context) {
    if (!context->hold_notice) return;
    struct routine_session *session = routine_session_of(context);
    assert(!session->notices.sent); /* invariant 3 */
    assert(session->depth == 0 && session->trigger_depth == 0);
    routine_notices_retry(&session->notices);
    assert(session->notices.count == 0); /* invariant 2 */
}

void routine_end_statement(struct sql_context *context) {
    aggregate_clear_cache(*sql_plugin_session_state(context, &routines_plugin));
    if (!context->hold_notice) return;
    struct routine_notices *notices = &routine_session_of(context)->notices;
    context->hold_notice = NULL;
    routine_notices_finish(notices);
    mem_free(notices->held);
    notices->held = NULL;
    notices->count = notices->capacity = 0;
}

/* ---- sessions and their caches --------------------------------------------------------------- */

struct routine_session *routine_session_of(struct sql_context *context) {
    void **state = sql_plugin_session_state(context, &routines_plugin);
    if (*state) return *state;
    struct routine_session *session = *state = MEM_NEW(struct routine_session);
    session->notices =
        (struct routine_notices){.limit = HELD_NOTICES_MAX, .send = send_notice, .arg = context};
    return session;
}

enum status routine_check_settings(const struct sql_context *context, const char *body,
                                   struct sql_error *error) {
    static const char *const defaults[][2] = {{"plpgsql.variable_conflict", "error"},
                                              {"plpgsql.extra_errors", "none"},
                                              {"plpgsql.extra_warnings", "none"},
                                              {"plpgsql.check_asserts", "on"},
                                              {"standard_conforming_strings", "on"}};
    size_t count = ARRAY_LEN(defaults) - (strchr(body, '\\') == NULL);
    for (size_t i = 0; context && i < count; i++) {
        const char *value = sql_setting(context, defaults[i][0]);
        if (value && value[0] != '\0' && strcmp(value, defaults[i][1]) != 0)
            return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                 "functions are not supported with %s = %s", defaults[i][0], value);
    }
    return STATUS_OK;
}

struct sql_grammar routine_grammar_of(const struct sql_context *context) {
    return (struct sql_grammar){context ? sql_plugins_parse : NULL,
                                context ? context->server : NULL};
}

enum status routine_parse(struct arena *arena, const struct sql_context *context,
                          const RoutineDescriptor *routine, struct pl_program *out,
                          struct sql_error *error) {
    return pl_parse(arena, routine_grammar_of(context), routine, out, error);
}

void routine_release(struct routine_entry *entry) {
    if (!entry || --entry->references > 0) return;
    pl_free_plans(&entry->function);
    arena_deinit(&entry->arena);
    mem_free(entry);
}

static void evict_oldest(struct routine_session *session) {
    struct routine_entry *oldest = session->cache;
    HASH_DEL(session->cache, oldest);
    routine_release(oldest);
}

void routine_end_session(struct sql_context *context) {
    struct routine_session *session = *sql_plugin_session_state(context, &routines_plugin);
    if (!session) return;
    while (session->cache)
        evict_oldest(session);
    aggregate_clear_cache(session);
    mem_free(session->notices.held);
    mem_free(session);
}

/* `*out` is set after a failure too. */
static enum status parse(const struct sql_context *context, struct slice packed,
                         struct budget *memory, struct routine_entry **out,
                         struct sql_error *error) {
    struct routine_entry *entry = *out = MEM_NEW(struct routine_entry);
    struct pl_function *function = &entry->function;
    entry->references = 1;
    arena_init_from(&entry->arena, memory);
    entry->packed = arena_dup_slice(&entry->arena, packed);
    const RoutineDescriptor *routine = (const RoutineDescriptor *)rpc_unpack(
        &routine_descriptor__descriptor, packed, &entry->arena);
    if (!routine) return sql_error_set(error, SQLSTATE_OUT_OF_MEMORY, "out of memory");
    TRY(sql_stack_check(error));
    TRY(routine_check_settings(context, routine->body, error));
    TRY(routine_parse(&entry->arena, context, routine, &function->program, error));
    function->memory = memory;
    function->plans =
        ARENA_ARRAY(&entry->arena, struct pl_plan *, function->program.query_count + 1);
    return STATUS_OK;
}

/* Likewise. */
static enum status find_cached(struct sql_context *context, struct slice packed,
                               struct routine_entry **out, struct sql_error *error) {
    struct routine_session *session = routine_session_of(context);
    unsigned hash = (unsigned)checksum64(packed, 0); /* several times faster than uthash's own */
    HASH_FIND_BYHASHVALUE(hh, session->cache, packed.data, (unsigned)packed.len, hash, *out);
    if (!*out) {
        TRY(parse(context, packed, &context->memory, out, error));
        if (HASH_COUNT(session->cache) == CACHE_ENTRIES_MAX) evict_oldest(session);
        struct routine_entry *entry = *out;
        HASH_ADD_KEYPTR_BYHASHVALUE(hh, session->cache, entry->packed.data, (unsigned)packed.len,
                                    hash, entry);
    }
    (*out)->references++;
    return STATUS_OK;
}

static void pack(const RoutineDescriptor *routine, struct buf *out) {
    routine_descriptor__pack(routine,
                             buf_extend(out, routine_descriptor__get_packed_size(routine)));
}

enum status routine_acquire(struct sql_context *context, const RoutineDescriptor *routine,
                            struct routine_entry **out, struct sql_error *error) {
    struct buf packed = BUF_INIT;
    pack(routine, &packed);
    enum status status = find_cached(context, buf_slice(&packed), out, error);
    buf_deinit(&packed);
    if (status == STATUS_OK) return STATUS_OK;
    routine_release(*out);
    *out = NULL;
    return status;
}

/* ---- around a frame -------------------------------------------------------------------------- */

/* Applies the function's SET clauses from number `i` on, runs it, and restores the settings. */
static enum status run_with_settings(struct pl_frame *frame, size_t i) {
    const RoutineDescriptor *routine = frame->function->program.routine;
    if (i == routine->n_settings) return pl_run(frame);
    struct sql_session *session = sql_session_of(frame->context);
    char *name = mem_strdup(routine->settings[i]), *value = strchr(name, '=');
    *value++ = '\0';
    const char *shown = sql_session_show(session, name);
    char *old = mem_strdup(shown ? shown : "");
    const struct sql_setting_undo *mark = frame->context->upcalls->settings.mark(frame->context);
    enum status status = sql_session_set(session, name, value, frame->error);
    if (status == STATUS_OK) {
        status = run_with_settings(frame, i + 1);
        enum status restored = sql_settings_leave_function(
            session, mark, name, old, status == STATUS_OK ? frame->error : NULL);
        if (status == STATUS_OK) status = restored;
    }
    mem_free(old);
    mem_free(name);
    return status;
}

static enum status run_as_owner(struct pl_frame *frame) {
    struct sql_context *context = frame->context;
    struct sql_identity caller;
    uint32_t owner;
    TRY(sql_access_find_definer(context, frame->function->program.routine, &owner, frame->error));
    TRY(sql_inner_become(context, owner, &caller, frame->error));
    enum status status = sql_access_find_user_schema(context, frame->error);
    if (status == STATUS_OK) status = run_with_settings(frame, 0);
    sql_inner_return(context, &caller);
    return status;
}

struct call {
    struct pl_frame *frame;
    enum status status;
};

static enum status run_frame(void *arg, struct sql_error *error) {
    struct pl_frame *frame = arg;
    TRY(sql_stack_check(error));
    bool definer = frame->function->program.routine->security_definer;
    return definer ? run_as_owner(frame) : run_with_settings(frame, 0);
}

static void run_here(void *arg) {
    struct call *call = arg;
    struct pl_frame *frame = call->frame;
    call->status = sql_owner_path_call(frame->context, frame->function->program.routine->schema,
                                       run_frame, frame, frame->error);
}

/* The parser, the binder and the executor size their recursion for a whole stack. So a function
 * that runs statements gets a coroutine of its own, and its caller waits. */
static enum status run_on_new_stack(struct call *call) {
    struct pl_frame *frame = call->frame;
    struct co_pool *stacks = sql_plugin_node_state(frame->context->server, &routines_plugin);
    struct budget *memory = &frame->context->memory;
    struct co *child;
    TRY(sql_budget_check(memory, STACK_BYTES, frame->error));
    if (co_spawn(stacks, run_here, call, &child) != STATUS_OK)
        return sql_error_set(frame->error, SQLSTATE_OUT_OF_MEMORY,
                             "too many functions are running on this node");
    budget_charge(memory, STACK_BYTES);
    co_join(child);
    budget_release(memory, STACK_BYTES);
    return call->status;
}

enum status routine_run(struct pl_frame *frame) {
    struct call call = {frame, STATUS_OK};
    if (!frame->context) return pl_run(frame);
    struct routine_session *session = routine_session_of(frame->context);
    if (session->depth == ROUTINE_DEPTH_MAX) {
        (void)sql_error_set(frame->error, SQLSTATE_STATEMENT_TOO_COMPLEX,
                            "stack depth limit exceeded");
        sql_error_hint(frame->error, "Functions and triggers nest at most %d levels deep.",
                       ROUTINE_DEPTH_MAX);
        return STATUS_INVALID;
    }
    frame->context->hold_notice = hold_notice;
    uint64_t outer = session->running, id = frame->function->program.routine->id;
    if (id != 0) session->running = id;
    session->depth++;
    if (frame->function->program.routine->self_contained || !co_self())
        run_here(&call);
    else
        call.status = run_on_new_stack(&call);
    session->depth--;
    session->running = outer;
    /* The row was the function's, and not that of the statement which called it. */
    if (call.status != STATUS_OK && frame->error->cause == CAUSE_CONSTRAINT)
        frame->error->cause = CAUSE_NONE;
    return call.status;
}

/* ---- calls in expressions -------------------------------------------------------------------- */

static enum status take_result(struct pl_frame *frame, struct arena *arena, struct sql_datum *out) {
    const struct pl_program *program = &frame->function->program;
    struct sql_datum value = frame->result.datum;
    if (program->result == PL_VOID) {
        out->text = SLICE_LITERAL("");
        out->is_null = !program->routine->plpgsql; /* as in PostgreSQL */
        return STATUS_OK;
    }
    if (!program->routine->plpgsql && !pl_sql_may_return(value.type, out->type))
        return sql_error_set(frame->error, "42P13",
                             "return type mismatch in function declared to return %s",
                             sql_type_info(out->type)->format_name);
    TRY(pl_convert(frame, SQL_TYPED(out->type), &value));
    /* As in PostgreSQL, an unassigned output or a query without a row is NULL in any domain. */
    if (program->routine->plpgsql ? program->routine->n_outputs == 0 : frame->row_count > 0)
        TRY(pl_check_domain(frame, program->routine->result_domain_oid, &value));
    *out = sql_datum_dup(arena, &value);
    return STATUS_OK;
}

/* Arguments have their declared types. `args` NULL: they are all NULL. */
static void pass_arguments(struct pl_frame *frame, const struct sql_datum *args) {
    const RoutineDescriptor *routine = frame->function->program.routine;
    for (size_t i = 0; i < routine->n_args; i++) {
        frame->slots[i] = pl_typed_value(args ? args[i] : sql_datum_null(SQL_TEXT));
        frame->slots[i].domain = routine->args[i]->domain_oid;
        enum sql_type type;
        if (sql_type_by_oid(routine->args[i]->type_oid, &type)) frame->slots[i].datum.type = type;
    }
}

void routine_open_frame(struct pl_frame *frame, struct routine_entry *entry,
                        struct sql_context *context, struct arena *arena, struct sql_error *error) {
    struct sql_eval_context eval =
        sql_run_eval_context(context, &(struct sql_execution_request){0}, arena);
    pl_frame_init(frame, &entry->function, context, &eval, error);
    pass_arguments(frame, NULL);
}

enum status routine_call_entry(struct sql_context *context, struct routine_entry *entry,
                               const struct sql_eval_context *eval, const struct sql_datum *args,
                               struct sql_datum *out, struct sql_error *error) {
    const struct pl_program *program = &entry->function.program;
    struct pl_frame frame;
    if (program->routine->aggregate) return aggregate_fold(context, entry, eval, args, out, error);
    if (program->result == PL_TRIGGER_ROW)
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "trigger functions can only be called as triggers");
    pl_frame_init(&frame, &entry->function, context, eval, error);
    pass_arguments(&frame, args);
    enum status status = routine_run(&frame);
    if (status == STATUS_OK) status = take_result(&frame, eval->arena, out);
    pl_frame_deinit(&frame);
    return status;
}

struct sql_context *routine_context_of(const struct sql_objects *objects) {
    struct sql_context *context = objects ? sql_session_context(objects->context) : NULL;
    return context && sql_plugin_node_state(context->server, &routines_plugin) ? context : NULL;
}

/* Every call passes here, whoever has bound it: a statement, a table or a schema change. */
static enum status check_execute(struct sql_context *context, struct routine_entry *entry,
                                 struct sql_error *error) {
    if (entry->allowed_role == context->identity.role && entry->allowed_epoch == context->epoch)
        return STATUS_OK;
    const RoutineDescriptor *routine = entry->function.program.routine;
    TRY(sql_access_check_call(context, routine, error));
    if (routine->aggregate) TRY(aggregate_check_owner(context, routine, error));
    entry->allowed_role = context->identity.role;
    entry->allowed_epoch = context->epoch;
    return STATUS_OK;
}

/* See sql_routine_interpreter. Without a session there is no cache. */
static enum status interpret(struct sql_eval_context *eval, const struct sql_datum *args,
                             uint32_t arg_count, struct sql_datum *out, struct sql_error *error) {
    struct sql_context *context = routine_context_of(eval->objects);
    struct slice packed = args[arg_count - 1].text;
    struct routine_entry *entry = NULL;
    enum status status = context ? find_cached(context, packed, &entry, error)
                                 : parse(NULL, packed, eval->arena->budget, &entry, error);
    if (status == STATUS_OK && context) status = check_execute(context, entry, error);
    if (status == STATUS_OK) status = routine_call_entry(context, entry, eval, args, out, error);
    routine_release(entry);
    return status;
}

static enum status compute_rows(struct pl_frame *frame, const struct sql_datum *args) {
    const RoutineDescriptor *routine = frame->function->program.routine;
    for (size_t i = 0; routine->strict && i < routine->n_args; i++)
        if (args[i].is_null) return pl_add_row(frame, NULL); /* the executor skips such a set */
    pass_arguments(frame, args);
    return routine_run(frame);
}

static enum status start_rows(const struct sql_eval_context *eval, struct sql_rows *call,
                              struct sql_error *error) {
    struct sql_context *context = routine_context_of(eval->objects);
    struct pl_rows *rows = call->state = ARENA_NEW(call->arena, struct pl_rows);
    struct routine_entry *entry = NULL;
    if (!context) return sql_error_from_status(error, STATUS_UNSUPPORTED);
    enum status status = find_cached(context, call->args[call->arg_count - 1].text, &entry, error);
    if (status == STATUS_OK) status = check_execute(context, entry, error);
    if (status == STATUS_OK) {
        struct pl_frame frame;
        *rows = (struct pl_rows){call->arena, .width = entry->function.program.routine->n_columns};
        pl_frame_init(&frame, &entry->function, context, eval, error);
        frame.rows = rows;
        status = compute_rows(&frame, call->args);
        pl_frame_deinit(&frame);
    }
    routine_release(entry);
    return status;
}

/* See sql_routine_rows_interpreter. All rows are computed at once, in the statement's memory. */
static enum status interpret_rows(struct sql_eval_context *eval, struct sql_rows *call,
                                  struct sql_datum *out, bool *more, struct sql_error *error) {
    if (!call->state) TRY(start_rows(eval, call, error));
    struct pl_rows *rows = call->state;
    *more = rows->first != NULL;
    if (!rows->first) return STATUS_OK;
    memcpy(out, rows->first->values, rows->width * sizeof *out);
    rows->first = rows->first->next;
    return STATUS_OK;
}

/* See sql_routine_prover. An error is left for the call to report. */
static enum sql_effects prove(const struct sql_objects *objects, const RoutineDescriptor *routine,
                              const struct sql_table *table, const TriggerDescriptor *trigger) {
    struct sql_context *context = routine_context_of(objects);
    struct routine_entry *entry = NULL;
    struct sql_error ignored = {0};
    struct arena arena;
    struct pl_frame frame;
    enum sql_effects effects = SQL_EFFECTS_INTERLEAVED;
    if (!context) return effects;
    arena_init_from(&arena, &context->memory);
    if ((routine ? routine_acquire(context, routine, &entry, &ignored)
                 : trigger_acquire_condition(context, table, trigger, &arena, &entry, &ignored)) ==
        STATUS_OK) {
        routine_open_frame(&frame, entry, context, &arena, &ignored);
        if (table) trigger_pass_no_rows(&frame, table, trigger);
        effects = pl_effects(&frame);
        pl_frame_deinit(&frame);
    }
    routine_release(entry);
    arena_deinit(&arena);
    return effects;
}

/* Descriptors are bound without a session, so there is no cache. */
static bool test_body(const struct sql_build *build, const RoutineDescriptor *routine,
                      bool (*test)(struct pl_frame *frame, const struct sql_build *model)) {
    struct pl_function function = {0};
    struct sql_error ignored = {0};
    struct pl_frame frame;
    struct arena arena;
    bool result = true;
    arena_init_from(&arena, build->arena->budget);
    if (routine_parse(&arena, NULL, routine, &function.program, &ignored) == STATUS_OK) {
        pl_frame_init(&frame, &function, NULL, &(struct sql_eval_context){.arena = &arena},
                      &ignored);
        pass_arguments(&frame, NULL);
        result = test(&frame, build);
        pl_frame_deinit(&frame);
    }
    arena_deinit(&arena);
    return result;
}

static bool varies(const struct sql_build *build, const RoutineDescriptor *routine) {
    return test_body(build, routine, pl_varies);
}

static bool collates(const struct sql_build *build, const RoutineDescriptor *routine) {
    return test_body(build, routine, pl_collates);
}

enum status routine_run_block(struct sql_context *context, const char *body, struct arena *arena,
                              struct sql_error *error) {
    RoutineDescriptor block = ROUTINE_DESCRIPTOR__INIT;
    struct sql_eval_context eval =
        sql_run_eval_context(context, &(struct sql_execution_request){0}, arena);
    struct routine_entry *entry = NULL;
    struct buf packed = BUF_INIT;
    struct sql_datum ignored;
    block.name = arena_strdup(arena, "inline_code_block");
    block.body = arena_strdup(arena, body);
    block.result_oid = SQL_VOID_OID;
    block.volatility = SQL_VOLATILE;
    block.plpgsql = true;
    pack(&block, &packed);
    enum status status = parse(context, buf_slice(&packed), arena->budget, &entry, error);
    if (status == STATUS_OK)
        status = routine_call_entry(context, entry, &eval, NULL, &ignored, error);
    routine_release(entry);
    buf_deinit(&packed);
    return status;
}

/* ---- the node -------------------------------------------------------------------------------- */

void *routine_start(struct sql_server *server) {
    sql_routine_interpreter = interpret;
    sql_routine_rows_interpreter = interpret_rows;
    sql_routine_prover = prove;
    sql_routine_varies = varies;
    sql_routine_collates = collates;
    return co_pool_new(server->options.env, STACKS_MAX);
}

void routine_stop(void *state) { co_pool_free(state); }
