/* routine_call.h - calls of stored functions: a session's cache of parsed bodies, and what a call
 * needs around its frame: a stack, a role and settings. On the session's coroutine. */
#ifndef CAIRN_ROUTINE_CALL_H
#define CAIRN_ROUTINE_CALL_H

#include <uthash.h>

#include "pl_frame.h"
#include "routine_attempt.h"

enum { ROUTINE_DEPTH_MAX = 32 };

/* A parsed function. The cache's key is the whole definition, so an entry is never stale. */
struct routine_entry {
    struct pl_function function;
    struct arena arena;
    struct slice packed;
    unsigned references;   /* calls, and the cache */
    uint32_t allowed_role; /* this role had EXECUTE when sql_context.epoch was allowed_epoch */
    uint64_t allowed_epoch;
    UT_hash_handle hh;
};

/* The plug-in's state in a session. */
struct routine_session {
    struct routine_entry *cache;
    struct routine_notices notices;
    struct fold_cache *folds; /* of the current statement, or NULL */
    unsigned depth, trigger_depth;
    uint64_t running; /* the ID of the innermost stored function, or 0 */
};

struct routine_session *routine_session_of(struct sql_context *context);
/* NULL without a session, and on a node without this plug-in. */
struct sql_context *routine_context_of(const struct sql_objects *objects);
/* The grammar with the statements of all plug-ins. `context` may be NULL. */
struct sql_grammar routine_grammar_of(const struct sql_context *context);
/* pl_parse with that grammar. */
enum status routine_parse(struct arena *arena, const struct sql_context *context,
                          const RoutineDescriptor *routine, struct pl_program *out,
                          struct sql_error *error) MUST_CHECK;

/* Fails with 0A000 if the session has a setting that pl_parse does not honor, such as a
 * plpgsql.variable_conflict other than "error". */
enum status routine_check_settings(const struct sql_context *context, const char *body,
                                   struct sql_error *error) MUST_CHECK;
/* Finds or parses the function; release it afterwards. May suspend. */
enum status routine_acquire(struct sql_context *context, const RoutineDescriptor *routine,
                            struct routine_entry **out, struct sql_error *error) MUST_CHECK;
void routine_release(struct routine_entry *entry); /* NULL is fine */
/* A frame whose arguments are NULLs, in which to bind the function without running it. */
void routine_open_frame(struct pl_frame *frame, struct routine_entry *entry,
                        struct sql_context *context, struct arena *arena, struct sql_error *error);
/* Calls pl_run with the role and settings that the function's definition asks for. Fails with 54001
 * if calls nest deeper than ROUTINE_DEPTH_MAX. */
enum status routine_run(struct pl_frame *frame) MUST_CHECK;
/* Calls a scalar function, without checking EXECUTE or STRICT. The caller sets out->type. */
enum status routine_call_entry(struct sql_context *context, struct routine_entry *entry,
                               const struct sql_eval_context *eval, const struct sql_datum *args,
                               struct sql_datum *out, struct sql_error *error) MUST_CHECK;
/* Runs the body of a DO. */
enum status routine_run_block(struct sql_context *context, const char *body, struct arena *arena,
                              struct sql_error *error) MUST_CHECK;

/* Computes a user-defined aggregate over one group (aggregate_fold.c). `entry` is that of a bound
 * call. `values` is an array of the group's inputs, or SQL's NULL if the group is empty. Results
 * live in eval->arena. */
enum status aggregate_fold(struct sql_context *context, const struct routine_entry *entry,
                           const struct sql_eval_context *eval, const struct sql_datum *values,
                           struct sql_datum *out, struct sql_error *error) MUST_CHECK;
void aggregate_clear_cache(struct routine_session *session); /* NULL is fine */
enum status aggregate_initial_state(const struct sql_eval_context *eval,
                                    const AggregateDescriptor *aggregate, struct sql_datum *out,
                                    struct sql_error *error) MUST_CHECK;
/* Fails with 42501 unless the aggregate's owner has EXECUTE on its functions. The calling role does
 * not need that privilege. */
enum status aggregate_check_owner(struct sql_context *context, const RoutineDescriptor *routine,
                                  struct sql_error *error) MUST_CHECK;

/* Members of the plug-in (sql_plugin.h). */
void *routine_start(struct sql_server *server);
void routine_stop(void *state);
void routine_end_session(struct sql_context *context);
void routine_repeat_statement(struct sql_context *context);
void routine_end_statement(struct sql_context *context);

#endif
