/* sql_functions_lock.c - pg_advisory_lock and its kin: locks that mean what their users agree on.
 *
 * A family of names, each for one number or two; what they do is up to whoever keeps the locks. */
#include "sql_registry.h"

static enum status ask(struct sql_eval_context *context, const struct sql_datum *args,
                       uint32_t arg_count, unsigned wish, struct sql_datum *out,
                       struct sql_error *error) {
    struct sql_datum key[3] = {sql_datum_int(SQL_INT4, wish)};
    for (uint32_t i = 0; i < arg_count; i++)
        key[i + 1] = args[i];
    return sql_object_ask(context->objects, SQL_ASK_TO_LOCK, key, arg_count + 1, context->arena,
                          out, error);
}

#define FUNCTION(name, wish)                                                                       \
    static enum status name(struct sql_eval_context *context, const struct sql_datum *args,        \
                            uint32_t arg_count, struct sql_datum *out, struct sql_error *error) {  \
        return ask(context, args, arg_count, wish, out, error);                                    \
    }

FUNCTION(lock, 0)
FUNCTION(lock_shared, SQL_LOCK_SHARED)
FUNCTION(try_lock, SQL_LOCK_TRY)
FUNCTION(try_lock_shared, SQL_LOCK_TRY | SQL_LOCK_SHARED)
FUNCTION(xact_lock, SQL_LOCK_TRANSACTION)
FUNCTION(xact_lock_shared, SQL_LOCK_TRANSACTION | SQL_LOCK_SHARED)
FUNCTION(try_xact_lock, SQL_LOCK_TRANSACTION | SQL_LOCK_TRY)
FUNCTION(try_xact_lock_shared, SQL_LOCK_TRANSACTION | SQL_LOCK_TRY | SQL_LOCK_SHARED)
FUNCTION(unlock, SQL_LOCK_RELEASE)
FUNCTION(unlock_shared, SQL_LOCK_RELEASE | SQL_LOCK_SHARED)

/* void is shown as an empty text. */
#define ROWS(spelled, returns, function)                                                           \
    {(spelled), (returns), 1, {SQL_INT8}, false, false, SQL_VOLATILE, .scalar = (function)}, {     \
        (spelled), (returns), 2, {SQL_INT4, SQL_INT4}, false, false, SQL_VOLATILE,                 \
            .scalar = (function)                                                                   \
    }

static const struct sql_function functions[] = {
    ROWS("pg_advisory_lock", SQL_TEXT, lock),
    ROWS("pg_advisory_lock_shared", SQL_TEXT, lock_shared),
    ROWS("pg_try_advisory_lock", SQL_BOOL, try_lock),
    ROWS("pg_try_advisory_lock_shared", SQL_BOOL, try_lock_shared),
    ROWS("pg_advisory_xact_lock", SQL_TEXT, xact_lock),
    ROWS("pg_advisory_xact_lock_shared", SQL_TEXT, xact_lock_shared),
    ROWS("pg_try_advisory_xact_lock", SQL_BOOL, try_xact_lock),
    ROWS("pg_try_advisory_xact_lock_shared", SQL_BOOL, try_xact_lock_shared),
    ROWS("pg_advisory_unlock", SQL_BOOL, unlock),
    ROWS("pg_advisory_unlock_shared", SQL_BOOL, unlock_shared),
    {"pg_advisory_unlock_all", SQL_TEXT, 0, {0}, false, false, SQL_VOLATILE, .scalar = unlock},
};

const struct sql_function_table sql_functions_lock = {functions,
                                                      sizeof functions / sizeof functions[0]};
