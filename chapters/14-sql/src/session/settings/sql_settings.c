/* sql_settings.c - SET and SHOW: the session's variables.
 *
 * Settings that change nothing here are accepted because drivers set them; a value that would
 * promise something we do not do is refused. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "mem.h"
#include "sql_datetime.h"
#include "sql_modes.h"
#include "sql_path.h"
#include "sql_planner_settings.h"
#include "sql_roles.h"
#include "sql_session_internal.h"
#include "sql_setting_types.h"
#include "sql_settings.h"
#include "sql_zones.h"

enum { CUSTOM_MAX = 1000, TEXT_OVERHEAD_BYTES = 64 };

struct setting {
    const char *name;
    const char *initial;    /* NULL: it is the open transaction's */
    bool reported;          /* clients are told when it changes */
    bool fixed;             /* cannot be changed */
    bool only_initial;      /* no other value is supported */
    sql_setting_type *type; /* NULL: any text */
};

struct sql_setting_value {
    struct sql_setting_value *next; /* custom settings only */
    char *name;
    char *value;
    char *first; /* for RESET; NULL: empty */
};

static enum status check_role(struct sql_setting_input *input, struct sql_error *error) {
    return sql_roles_check_setting(&input->session->context, input->name, input->value, error);
}

static enum status check_log_threshold(struct sql_setting_input *input, struct sql_error *error) {
    if (!input->session->context.identity.applies_defaults)
        TRY(sql_settings_check_privilege(&input->session->context, input->name, error));
    return sql_setting_threshold(input, error);
}

static enum status check_replication_role(struct sql_setting_input *input,
                                          struct sql_error *error) {
    if (!input->session->context.identity.applies_defaults &&
        strcasecmp(input->value, "origin") != 0)
        TRY(sql_settings_check_privilege(&input->session->context, input->name, error));
    return sql_setting_replication_role(input, error);
}

static const struct setting settings[] = {
    {"application_name", "", .reported = true},
    {"array_nulls", "on", .only_initial = true, .type = sql_setting_boolean},
    {"backslash_quote", "safe_encoding", .only_initial = true},
    {"bytea_output", "hex", .type = sql_setting_bytea_output},
    {SQL_SETTING_DIRECT, "off", .type = sql_setting_boolean},
    {"check_function_bodies", "on", .type = NULL},
    {"client_encoding", "UTF8", .reported = true, .type = sql_setting_encoding},
    {"client_min_messages", "notice", .type = sql_setting_message_level},
    {"DateStyle", "ISO, MDY", .reported = true, .type = sql_setting_date_style},
    {"default_table_access_method", "heap", .only_initial = true},
    {"default_tablespace", "", .only_initial = true},
    {"default_text_search_config", "pg_catalog.english", .type = sql_setting_configuration},
    {"default_toast_compression", "pglz", .type = NULL},
    {"default_transaction_deferrable", "off", .type = sql_setting_boolean},
    {"default_transaction_isolation", "serializable", .type = NULL},
    {"default_transaction_read_only", "off", .reported = true},
    {"default_with_oids", "off", .only_initial = true, .type = sql_setting_boolean},
    {"escape_string_warning", "on", .type = sql_setting_boolean},
    {"extra_float_digits", "1", .type = sql_setting_float_digits},
    {"idle_in_transaction_session_timeout", "0", .type = sql_setting_duration},
    {"idle_session_timeout", "0", .type = sql_setting_duration},
    {"in_hot_standby", "off", .fixed = true},
    {"integer_datetimes", "on", .reported = true, .fixed = true},
    {"IntervalStyle", "postgres", .reported = true, .type = sql_setting_interval_style},
    {"is_superuser", "on", .reported = true, .fixed = true},
    {"jit", "off", .type = sql_setting_boolean},
    {"lc_collate", "C", .fixed = true},
    {"lc_ctype", "C", .fixed = true},
    {"lc_messages", "C", .type = NULL},
    {"lc_monetary", "C", .only_initial = true},
    {"lc_numeric", "C", .only_initial = true},
    {"lc_time", "C", .only_initial = true},
    {"lock_timeout", "0", .type = sql_setting_duration},
    {"log_min_duration_statement", "-1", .type = check_log_threshold},
    {"maintenance_work_mem", "64MB", .type = sql_setting_size},
    {"max_connections", "1", .fixed = true},
    {"max_identifier_length", "63", .fixed = true},
    {"max_index_keys", "32", .fixed = true},
    {"max_parallel_maintenance_workers", "0", .type = sql_setting_workers},
    {"max_parallel_workers_per_gather", "0", .type = sql_setting_workers},
    {"max_prepared_transactions", "0", .fixed = true},
    {"password_encryption", "scram-sha-256", .only_initial = true},
    {"pg_trgm.similarity_threshold", "0.3", .type = sql_setting_fraction},
    {"quote_all_identifiers", "off", .type = sql_setting_boolean},
    {"role", "none", .type = check_role},
    {"row_security", "on", .type = NULL},
    {"search_path", SQL_PATH_DEFAULT, .type = NULL},
    {"server_encoding", "UTF8", .reported = true, .fixed = true},
    {"server_version", "15.0 (Cairn)", .reported = true, .fixed = true},
    {"server_version_num", "150000", .fixed = true},
    {"session_authorization", "", .reported = true, .type = check_role},
    {"session_replication_role", "origin", .type = check_replication_role},
    {"ssl_renegotiation_limit", "0", .only_initial = true},
    {"standard_conforming_strings", "on", .reported = true, .type = sql_setting_boolean},
    {"superuser_reserved_connections", "0", .fixed = true},
    {"synchronize_seqscans", "on", .type = NULL},
    {"synchronous_commit", "on", .type = sql_setting_commit_level},
    {"statement_memory", "0", .type = sql_setting_size},
    {"statement_timeout", "0", .type = sql_setting_duration},
    {"tcp_keepalives_count", "0", .type = sql_setting_count},
    {"tcp_keepalives_idle", "0", .type = sql_setting_seconds},
    {"tcp_keepalives_interval", "0", .type = sql_setting_seconds},
    {"TimeZone", "UTC", .reported = true, .type = sql_setting_zone},
    {"trace_statements", "off", .type = sql_setting_boolean},
    {"transaction_deferrable", NULL, .type = sql_setting_boolean},
    {"transaction_isolation", NULL, .type = NULL},
    {"transaction_read_only", NULL, .type = NULL},
    {"transaction_timeout", "0", .type = sql_setting_duration},
    {"transform_null_equals", "off", .only_initial = true, .type = sql_setting_boolean},
    {"work_mem", "0", .type = sql_setting_size},
    {"xmloption", "content", .type = NULL},
    SQL_PLANNER_SETTINGS};

static_assert(ARRAY_LEN(settings) <= SQL_SETTINGS_MAX, "room for every setting");

/* Those that programs know from PostgreSQL and we have not: "unrecognized" would mislead. */
static const char left_out[] = " deadlock_timeout log_statement shared_buffers ";

enum status sql_settings_unknown(const char *name, struct sql_error *error) {
    if (sql_is_among(slice_of_string(name), left_out))
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "parameter \"%s\" is not supported", name);
    return sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT,
                         "unrecognized configuration parameter \"%s\"", name);
}

const char *sql_settings_name(size_t i) {
    return i < ARRAY_LEN(settings) ? settings[i].name : NULL;
}

static int find(const char *name) {
    for (size_t i = 0; i < ARRAY_LEN(settings); i++) {
        if (strcasecmp(settings[i].name, name) == 0) return (int)i;
    }
    return -1;
}

static struct sql_setting_value *find_custom(const struct sql_session *session, const char *name) {
    struct sql_setting_value *value = session->custom;
    while (value != NULL && strcasecmp(value->name, name) != 0)
        value = value->next;
    return value;
}

/* Validates input->value, and replaces it by the spelling that SHOW gives. */
static enum status check(const struct setting *setting, struct sql_setting_input *input,
                         struct sql_error *error) {
    if (setting->fixed) {
        return sql_error_set(error, "55P02", "parameter \"%s\" cannot be changed", setting->name);
    }
    TRY(sql_modes_spell(setting->name, &input->value, error));
    if (setting->type) TRY(setting->type(input, error));
    if (!setting->only_initial) return STATUS_OK;
    if (strcasecmp(setting->initial, input->value) != 0)
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "a value other than \"%s\" for parameter \"%s\" is not supported",
                             setting->initial, setting->name);
    input->value = setting->initial;
    return STATUS_OK;
}

static void role_changed(struct sql_session *session) {
    struct sql_context *context = &session->context;
    sql_roles_settings_changed(context, session->settings[find("session_authorization")],
                               session->settings[find("role")]);
    sql_path_changed(context, sql_session_show(session, "search_path"));
    if (context->sink->parameter != NULL)
        context->sink->parameter(context->sink_arg, "is_superuser",
                                 sql_session_show(session, "is_superuser"));
}

/* Tells whoever has to know: statements, which must not look for it each time, and the client. */
static void changed(struct sql_session *session, int i) {
    struct sql_context *context = &session->context;
    const char *name = settings[i].name;
    const char *value = sql_session_show(session, name);
    struct sql_activity *activity = &session->activity;
    const struct {
        const char *name;
        uint64_t *field;
    } quantities[] = {
        {"statement_timeout", &session->statement_timeout_ns},
        {"lock_timeout", &context->lock_timeout_ns},
        {"transaction_timeout", &activity->transaction_timeout_ns},
        {"idle_session_timeout", &activity->idle_timeout_ns},
        {"idle_in_transaction_session_timeout", &activity->idle_in_transaction_timeout_ns},
        {"log_min_duration_statement", &activity->log_threshold_ns},
        {"statement_memory", &context->statement_memory_bytes},
        {"work_mem", &context->work_bytes},
    };
    context->epoch++;
    for (size_t q = 0; q < ARRAY_LEN(quantities); q++)
        if (strcmp(name, quantities[q].name) == 0)
            *quantities[q].field = sql_setting_quantity(value);
    if (sql_settings_is_role(name)) role_changed(session);
    if (strcmp(name, "DateStyle") == 0 || strcmp(name, "IntervalStyle") == 0) {
        sql_setting_apply_style(value, &context->clock);
    }
    sql_planner_setting_changed(context, name, value);
    if (strcmp(name, "session_replication_role") == 0)
        context->is_replica = strcmp(value, "replica") == 0;
    if (strcmp(name, "bytea_output") == 0)
        context->clock.escapes_bytea = strcmp(value, "escape") == 0;
    if (strcmp(name, "standard_conforming_strings") == 0)
        context->client_text.backslash_escapes = strcmp(value, "off") == 0;
    if (strcmp(name, "extra_float_digits") == 0) {
        context->clock.extra_float_digits = (int)strtol(value, NULL, 10);
        context->clock.rounds_floats = context->clock.extra_float_digits <= 0;
    }
    if (strcmp(name, "trace_statements") == 0)
        activity->traces_statements = strcmp(value, "on") == 0;
    if (strcmp(name, "TimeZone") == 0) sql_zone_changed(session, value);
    if (strcmp(name, "search_path") == 0) sql_path_changed(context, value);
    sql_modes_default_changed(session, name, value);
    if (settings[i].reported && context->sink->parameter)
        context->sink->parameter(context->sink_arg, name, value);
    /* Last, so that the sink can still send its pending output in the old encoding. */
    if (strcmp(name, "client_encoding") == 0)
        context->client_text.converter =
            context->server->converters[sql_encoding_find(slice_of_string(value))];
}

/* A client chooses how many such texts there are, and how long: they count as its memory. */
static char *keep_text(struct sql_session *session, const char *text) {
    if (!text) return NULL;
    budget_charge(&session->context.memory, strlen(text) + TEXT_OVERHEAD_BYTES);
    return mem_strdup(text);
}

static void free_text(struct sql_session *session, char *text) {
    if (text) budget_release(&session->context.memory, strlen(text) + TEXT_OVERHEAD_BYTES);
    mem_free(text);
}

static void set_custom(struct sql_session *session, const char *name, const char *value) {
    struct sql_setting_value *custom = find_custom(session, name);
    if (custom == NULL) {
        custom = MEM_NEW(struct sql_setting_value);
        custom->name = keep_text(session, name);
        session->custom_count++;
        custom->next = session->custom;
        session->custom = custom;
    }
    free_text(session, custom->value);
    custom->value = keep_text(session, value);
}

/* NULL: the default. */
static void put_back(struct sql_session *session, int i, const char *value) {
    mem_free(session->settings[i]);
    session->settings[i] = value ? mem_strdup(value) : NULL;
    changed(session, i);
}

enum status sql_session_set(struct sql_session *session, const char *name, const char *value,
                            struct sql_error *error) {
    int i = find(name);
    if (i < 0 && strchr(name, '.') != NULL) {
        if (session->custom_count >= CUSTOM_MAX && !find_custom(session, name)) {
            return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                                 "a session can have at most %d settings of its own", CUSTOM_MAX);
        }
        TRY(sql_budget_check(&session->context.memory, strlen(name) + strlen(value), error));
        set_custom(session, name, value);
        return STATUS_OK;
    }
    if (i < 0) return sql_settings_unknown(name, error);
    struct sql_setting_input input = {.session = session, .name = settings[i].name, .value = value};
    TRY(check(&settings[i], &input, error));
    value = input.value;
    if (settings[i].initial == NULL)
        return sql_modes_set_named(session, settings[i].name, value, error);
    mem_free(session->settings[i]);
    session->settings[i] = mem_strdup(value);
    changed(session, i);
    return STATUS_OK;
}

void sql_server_report_max_connections(struct sql_server *server, size_t limit) {
    snprintf(server->max_connections, sizeof server->max_connections, "%zu", limit);
}

void sql_server_report_reserved_connections(struct sql_server *server, size_t count) {
    snprintf(server->reserved_connections, sizeof server->reserved_connections, "%zu", count);
}

const char *sql_session_show(const struct sql_session *session, const char *name) {
    const struct sql_context *context = &session->context;
    if (strcasecmp(name, "session_authorization") == 0) return context->identity.session_name;
    if (strcasecmp(name, "max_connections") == 0 && context->server->max_connections[0])
        return context->server->max_connections;
    if (strcasecmp(name, "superuser_reserved_connections") == 0 &&
        context->server->reserved_connections[0])
        return context->server->reserved_connections;
    if (strcasecmp(name, "is_superuser") == 0)
        return sql_role_has(context, SQL_SUPERUSER) ? "on" : "off";
    int i = find(name);
    const char *locale = context->catalog.lc_collate.text;
    if (locale[0] && strcasecmp(name, "lc_collate") == 0) return locale;
    if (context->catalog.locale.unicode && strcasecmp(name, "lc_ctype") == 0)
        return locale[0] ? locale : "C.UTF-8";
    if (i >= 0 && settings[i].initial == NULL) return sql_modes_show(session, settings[i].name);
    if (i >= 0) return session->settings[i] != NULL ? session->settings[i] : settings[i].initial;
    const struct sql_setting_value *custom = find_custom(session, name);
    return custom == NULL ? NULL : custom->value;
}

bool sql_session_is_direct(const struct sql_session *session) {
    return strcmp(sql_session_show(session, SQL_SETTING_DIRECT), "on") == 0;
}

const char *sql_settings_title(const char *name) {
    int i = find(name);
    return i < 0 ? name : sql_settings_name((size_t)i);
}

bool sql_settings_is_set(const struct sql_session *session, const char *name) {
    int i = find(name);
    return i < 0 ? find_custom(session, name) != NULL : session->settings[i] != NULL;
}

struct sql_setting_info sql_settings_describe(const struct sql_session *session, size_t i) {
    const struct setting *setting = &settings[i];
    const char *first = session->first_settings[i], *now = session->settings[i];
    bool is_logged = setting->type == check_log_threshold;
    struct sql_setting_info info = {.type = "string", .context = "user", .source = "session"};
    bool is_own = setting->initial && !setting->fixed; /* and not the node's or the transaction's */
    info.initial = is_own ? setting->initial : sql_session_show(session, setting->name);
    info.reset = first ? first : info.initial;
    if (setting->type == sql_setting_size) info.unit = "kB";
    if (setting->type == sql_setting_seconds) info.unit = "s";
    if (setting->type == sql_setting_duration || is_logged) info.unit = "ms";
    if (sql_is_among(slice_of_string(info.initial), " on off ") &&
        setting->type != sql_setting_commit_level)
        info.type = "bool";
    if (info.unit || (info.initial[0] && !info.initial[strspn(info.initial, "0123456789")]))
        info.type = "integer";
    if (setting->type == sql_setting_fraction) info.type = "real";
    if (is_logged || setting->type == check_replication_role) info.context = "superuser";
    if (setting->fixed) info.context = "internal";
    if (!now || (first && strcmp(now, first) == 0)) info.source = now ? "client" : "default";
    return info;
}

void sql_session_keep_settings(struct sql_session *session) {
    for (size_t i = 0; i < ARRAY_LEN(settings); i++)
        session->first_settings[i] = keep_text(session, session->settings[i]);
    for (struct sql_setting_value *at = session->custom; at; at = at->next)
        at->first = keep_text(session, at->value);
}

static void reset_custom(struct sql_session *session, struct sql_setting_value *custom) {
    free_text(session, custom->value);
    custom->value = keep_text(session, custom->first ? custom->first : "");
}

enum status sql_settings_reset(struct sql_session *session, const char *name,
                               struct sql_error *error) {
    int i = find(name);
    if (i < 0 && find_custom(session, name) != NULL) {
        reset_custom(session, find_custom(session, name));
        return STATUS_OK;
    }
    if (i < 0) return sql_session_set(session, name, "", error); /* a new custom setting, or none */
    if (settings[i].initial == NULL) {
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "parameter \"%s\" cannot be reset", settings[i].name);
    }
    put_back(session, i, session->first_settings[i]);
    return STATUS_OK;
}

void sql_settings_reset_all(struct sql_session *session) {
    for (size_t i = 0; i < ARRAY_LEN(settings); i++) {
        if (session->settings[i] && !sql_settings_is_role(settings[i].name))
            put_back(session, (int)i, session->first_settings[i]);
    }
    for (struct sql_setting_value *at = session->custom; at != NULL; at = at->next)
        reset_custom(session, at);
}

/* ---- jobs ----------------------------------------------------------------------------------- */

static void export_one(struct buf *out, const char *name, const char *value) {
    if (value == NULL) return;
    buf_append(out, name, strlen(name) + 1);
    buf_append(out, value, strlen(value) + 1);
}

void sql_settings_export(const struct sql_session *session, struct buf *out) {
    for (size_t i = 0; i < ARRAY_LEN(settings); i++)
        export_one(out, settings[i].name, session->settings[i]);
    for (const struct sql_setting_value *at = session->custom; at; at = at->next)
        export_one(out, at->name, at->value);
}

/* NULL at the end. */
static const char *take_string(struct slice *rest) {
    const char *text = (const char *)rest->data;
    if (rest->len == 0 || memchr(text, '\0', rest->len) == NULL) return NULL;
    *rest = slice_from(*rest, strlen(text) + 1);
    return text;
}

void sql_settings_import(struct sql_session *session, struct slice exported) {
    static const char effective[] =
        " DateStyle IntervalStyle bytea_output extra_float_digits search_path ";
    for (;;) {
        const char *name = take_string(&exported), *value = take_string(&exported);
        if (value == NULL) return;
        int i = find(name);
        if (i < 0) {
            set_custom(session, name, value);
            continue;
        }
        mem_free(session->settings[i]);
        session->settings[i] = mem_strdup(value);
        if (sql_is_among(slice_of_string(name), effective)) changed(session, i);
    }
}

/* ---- transactions --------------------------------------------------------------------------- */

struct sql_setting_undo {
    struct sql_setting_undo *next;
    char *name;
    char *value; /* NULL: the default */
    bool local;
};

static void remember_one(struct sql_session *session, const char *name, const char *value,
                         bool local) {
    struct sql_setting_undo *undo = MEM_NEW(struct sql_setting_undo);
    *undo = (struct sql_setting_undo){.next = session->setting_undo,
                                      .name = keep_text(session, name),
                                      .value = keep_text(session, value),
                                      .local = local};
    session->setting_undo = undo;
}

void sql_settings_remember(struct sql_session *session, const char *name, bool local) {
    for (size_t i = 0; i < ARRAY_LEN(settings); i++) {
        if (name != NULL && strcasecmp(settings[i].name, name) != 0) continue;
        if (name == NULL && session->settings[i] == NULL) continue; /* RESET ALL changes nothing */
        remember_one(session, settings[i].name, session->settings[i], local);
    }
    for (const struct sql_setting_value *at = session->custom; at && !name; at = at->next)
        remember_one(session, at->name, at->value, local);
    if (name == NULL || find(name) >= 0 || strchr(name, '.') == NULL) return;
    const struct sql_setting_value *custom = find_custom(session, name);
    remember_one(session, name, custom == NULL ? "" : custom->value, local);
}

static void restore(struct sql_session *session, const struct sql_setting_undo *undo) {
    int i = find(undo->name);
    if (i < 0) { /* a SET that was refused has made none */
        if (find_custom(session, undo->name)) set_custom(session, undo->name, undo->value);
        return;
    }
    put_back(session, i, undo->value);
}

static void pop_undo(struct sql_session *session) {
    struct sql_setting_undo *undo = session->setting_undo;
    session->setting_undo = undo->next;
    free_text(session, undo->name);
    free_text(session, undo->value);
    mem_free(undo);
}

void sql_settings_go_back(struct sql_session *session, const struct sql_setting_undo *mark) {
    /* The mark is gone if a schema change of several transactions has committed one. */
    while (session->setting_undo != mark && session->setting_undo != NULL) {
        restore(session, session->setting_undo);
        pop_undo(session);
    }
}

static void keep_oldest_custom(struct sql_session *session, unsigned count) {
    for (; session->custom_count > count; session->custom_count--) {
        struct sql_setting_value *value = session->custom;
        session->custom = value->next;
        free_text(session, value->name);
        free_text(session, value->value);
        free_text(session, value->first);
        mem_free(value);
    }
}

void sql_settings_begin_statement(struct sql_session *session) {
    session->custom_count_before = session->custom_count;
    session->random_before = session->random;
}

void sql_settings_repeat_statement(struct sql_session *session) {
    keep_oldest_custom(session, session->custom_count_before);
    session->random = session->random_before;
}

enum status sql_settings_leave_function(struct sql_session *session,
                                        const struct sql_setting_undo *mark, const char *name,
                                        const char *outer, struct sql_error *error) {
    struct sql_setting_undo *oldest = NULL;
    bool stays = false;
    for (struct sql_setting_undo *at = session->setting_undo; at != mark; at = at->next) {
        if (strcasecmp(at->name, name) != 0) continue;
        stays |= !at->local;
        oldest = at;
    }
    if (oldest) { /* it remembers the clause's value, which must not come back */
        free_text(session, oldest->value);
        oldest->value = keep_text(session, outer);
    }
    return stays ? STATUS_OK : sql_session_set(session, name, outer, error);
}

void sql_settings_end_transaction(struct sql_session *session, bool committed) {
    while (session->setting_undo != NULL) {
        const struct sql_setting_undo *undo = session->setting_undo;
        if (!committed || undo->local) restore(session, undo);
        /* SET overrides an earlier SET LOCAL. */
        for (struct sql_setting_undo *at = undo->next; at != NULL && !undo->local; at = at->next) {
            if (strcasecmp(at->name, undo->name) != 0) continue;
            at->local = false; /* and so it does the same for those before it */
            break;
        }
        pop_undo(session);
    }
    if (session->context.state == TRANSACTION_IDLE) sql_modes_reset(session);
}

void sql_settings_deinit(struct sql_session *session) {
    while (session->setting_undo != NULL)
        pop_undo(session);
    for (size_t i = 0; i < ARRAY_LEN(settings); i++) {
        mem_free(session->settings[i]);
        free_text(session, session->first_settings[i]);
    }
    keep_oldest_custom(session, 0);
}
