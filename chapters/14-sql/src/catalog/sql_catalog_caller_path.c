/* sql_catalog_caller_path.c - compares a lookup on an owner's search path with the caller's path
 * (sql_owner_path.h). */
#include "sql_catalog_internal.h"

/* The commit does not depend on the answer. */
static enum status peek_name(const struct sql_catalog_view *view, const char *schema,
                             const char *name, struct sql_error *error) {
    struct buf key = BUF_INIT, value = BUF_INIT;
    struct error lower;
    catalog_put_name_key(&key, view->database_id, schema, name);
    enum status status = txn_peek(view->txn, buf_slice(&key), &value, &lower);
    buf_deinit(&key);
    buf_deinit(&value);
    if (status == STATUS_NOT_FOUND) catalog_note_miss(view, schema, name);
    return status == STATUS_OK || status == STATUS_NOT_FOUND ? status
                                                             : sql_error_from(error, &lower);
}

enum status catalog_check_caller(const struct sql_catalog_view *view, const char *schema,
                                 const char *name, struct sql_error *error) {
    /* A visible temporary object belongs to the owner's code, and hides others on both paths. */
    if (!view->caller_path || strncmp(schema, "pg_temp_", strlen("pg_temp_")) == 0)
        return STATUS_OK;
    for (const char *const *at = view->caller_path; *at && strcmp(*at, schema) != 0; at++) {
        enum status status = peek_name(view, *at, name, error);
        if (status == STATUS_NOT_FOUND) continue;
        TRY(status);
        (void)sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                            "\"%s\" is ambiguous in code that runs as a table's owner", name);
        sql_error_detail(
            error,
            "The owner's search path finds it in schema \"%s\", and the session's in \"%s\".",
            schema, *at);
        sql_error_hint(error, "Qualify the name, or give the function a SET search_path clause.");
        return STATUS_UNSUPPORTED;
    }
    return STATUS_OK;
}
