/* sql_settings.c - SET and SHOW: the session's variables.
 *
 * Settings that change nothing here are accepted because drivers set them; a value that would
 * promise something we do not do is refused. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "mem.h"
#include "scan.h"
#include "sql_datetime.h"
#include "sql_modes.h"
#include "sql_session_internal.h"
#include "sql_settings.h"
#include "sql_zones.h"

enum { CUSTOM_MAX = 1000, TEXT_OVERHEAD_BYTES = 64 };

struct setting {
    const char *name;
    const char *initial; /* NULL: it is the open transaction's */
    bool reported;       /* clients are told when it changes */
    bool fixed;          /* cannot be changed */
    const char *only;    /* the one value that is accepted, NULL: any */
};

struct sql_setting_value {
    struct sql_setting_value *next; /* custom settings only */
    char *name;
    char *value;
    char *first; /* for RESET; NULL: empty */
};

static const struct setting settings[] = {
    {"application_name", "", true, false, NULL},
    {"bytea_output", "hex", false, false, "hex"},
    {"check_function_bodies", "on", false, false, NULL},
    {"client_encoding", "UTF8", true, false, NULL},
    {"client_min_messages", "notice", false, false, NULL},
    {"DateStyle", "ISO, MDY", true, false, "ISO, MDY"},
    {"default_table_access_method", "heap", false, false, "heap"},
    {"default_tablespace", "", false, false, ""},
    {"default_transaction_isolation", "serializable", false, false, NULL},
    {"default_transaction_read_only", "off", true, false, NULL},
    {"extra_float_digits", "1", false, false, NULL},
    {"idle_in_transaction_session_timeout", "0", false, false, NULL},
    {"integer_datetimes", "on", true, true, NULL},
    {"IntervalStyle", "postgres", true, false, "postgres"},
    {"is_superuser", "on", true, true, NULL},
    {"lock_timeout", "0", false, false, NULL},
    {"max_identifier_length", "63", false, true, NULL},
    {"max_index_keys", "32", false, true, NULL},
    {"row_security", "on", false, false, NULL},
    {"search_path", SQL_PATH_DEFAULT, false, false, NULL},
    {"server_encoding", "UTF8", true, true, NULL},
    {"server_version", "15.0 (Cairn)", true, true, NULL},
    {"server_version_num", "150000", false, true, NULL},
    {"standard_conforming_strings", "on", true, false, "on"},
    {"synchronize_seqscans", "on", false, false, NULL},
    {"statement_memory", "0", false, false, NULL},
    {"statement_timeout", "0", false, false, NULL},
    {"TimeZone", "UTC", true, false, NULL},
    {"transaction_isolation", NULL, false, false, NULL},
    {"transaction_read_only", NULL, false, false, NULL},
    {"work_mem", "0", false, false, NULL},
    {"xmloption", "content", false, false, NULL},
};

_Static_assert(ARRAY_LEN(settings) <= SQL_SETTINGS_MAX, "room for every setting");

/* Those that programs know from PostgreSQL and we have not: "unrecognized" would mislead. */
static const char left_out[] =
    " default_statistics_target default_text_search_config default_transaction_deferrable "
    "deadlock_timeout effective_cache_size enable_bitmapscan enable_hashjoin enable_indexscan "
    "enable_mergejoin enable_nestloop enable_seqscan idle_session_timeout jit lc_collate lc_ctype "
    "lc_messages lc_monetary lc_numeric lc_time log_min_duration_statement log_statement "
    "maintenance_work_mem max_connections max_parallel_workers_per_gather plan_cache_mode "
    "random_page_cost role session_replication_role shared_buffers synchronous_commit ";

enum status sql_settings_unknown(const char *name, struct sql_error *error) {
    if (sql_is_among(slice_of_string(name), left_out))
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "parameter \"%s\" is not supported", name);
    return sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT,
                         "unrecognized configuration parameter \"%s\"", name);
}

size_t sql_settings_count(void) { return ARRAY_LEN(settings); }

const char *sql_settings_name(size_t i) { return settings[i].name; }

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

struct unit {
    const char *name; /* "": what a number alone means */
    uint64_t size;
};

/* As PostgreSQL writes them: "10s", "5min", "64 MB". */
static const struct unit durations_ms[] = {{"", 1},        {"ms", 1},      {"s", 1000},
                                           {"min", 60000}, {"h", 3600000}, {"d", 86400000}};
static const struct unit sizes_bytes[] = {
    {"", 1 << 10}, {"B", 1}, {"kB", 1 << 10}, {"MB", 1 << 20}, {"GB", 1 << 30}};

static bool parse_quantity(const char *text, const struct unit *units, size_t count,
                           uint64_t *out) {
    char *end;
    unsigned long long number = strtoull(text, &end, 10);
    if (end == text || *text == '-' || number > INT32_MAX) return false;
    while (*end == ' ')
        end++;
    for (size_t i = 0; i < count; i++) {
        if (strcmp(end, units[i].name) != 0) continue;
        *out = number * units[i].size;
        return true;
    }
    return false;
}

static bool parse_duration_ms(const char *text, uint64_t *out) {
    return parse_quantity(text, durations_ms, ARRAY_LEN(durations_ms), out);
}

static bool parse_size_bytes(const char *text, uint64_t *out) {
    return parse_quantity(text, sizes_bytes, ARRAY_LEN(sizes_bytes), out);
}

/* In the largest unit of which it is a whole number: "60000" is shown as "1min". */
static void spell_quantity(const char **value, const struct unit *units, size_t count,
                           char spelled[SQL_ZONE_SPELLED_MAX]) {
    uint64_t quantity;
    if (!parse_quantity(*value, units, count, &quantity)) return;
    size_t i = quantity == 0 ? 0 : count - 1;
    while (quantity % units[i].size != 0)
        i--;
    snprintf(spelled, SQL_ZONE_SPELLED_MAX, "%" PRIu64 "%s", quantity / units[i].size,
             units[i].name);
    *value = spelled;
}

/* ISO dates, months before days: the style in which values are shown, in any of its spellings. */
static bool same_date_style(const char *value) {
    static const char *const words[] = {"ISO", "MDY", "US", "NonEuro", "NonEuropean"};
    while (*value != 0) {
        size_t len = strcspn(value, ", "), i = 0;
        while (i < ARRAY_LEN(words) &&
               (strlen(words[i]) != len || strncasecmp(words[i], value, len) != 0))
            i++;
        if (i == ARRAY_LEN(words)) return false;
        value += len + strspn(value + len, ", ");
    }
    return true;
}

/* Only the letters and digits of an encoding's name count. Neither encoding needs a conversion:
 * with SQL_ASCII the client's bytes are taken as they are, and must be valid UTF-8. */
static enum status spell_encoding(const char **value, struct sql_error *error) {
    char name[16] = "";
    size_t len = 0;
    for (const char *c = *value; *c != '\0' && len + 1 < sizeof name; c++) {
        if (is_letter(*c) || is_digit(*c)) name[len++] = *c;
    }
    bool utf8 = strcasecmp(name, "utf8") == 0 || strcasecmp(name, "unicode") == 0;
    if (!utf8 && strcasecmp(name, "sqlascii") != 0) {
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "client encoding \"%s\" is not supported: use UTF8", *value);
    }
    *value = utf8 ? "UTF8" : "SQL_ASCII";
    return STATUS_OK;
}

static enum status refuse_value(const char *name, const char *value, struct sql_error *error) {
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "invalid value for parameter \"%s\": \"%s\"", name, value);
}

static enum status spell_float_digits(const char **value, char spelled[SQL_ZONE_SPELLED_MAX],
                                      struct sql_error *error) {
    char *end;
    long digits = strtol(*value, &end, 10);
    if (end == *value || *end != '\0') return refuse_value("extra_float_digits", *value, error);
    if (digits < -15 || digits > 3) {
        return sql_error_set(
            error, SQLSTATE_INVALID_PARAMETER_VALUE,
            "%ld is outside the valid range for parameter \"extra_float_digits\" (-15 .. 3)",
            digits);
    }
    snprintf(spelled, SQL_ZONE_SPELLED_MAX, "%ld", digits);
    *value = spelled;
    return STATUS_OK;
}

static enum status spell_message_level(const char **value, struct sql_error *error) {
    static const char *const levels[] = {"debug5", "debug4", "debug3", "debug2",  "debug1",
                                         "log",    "info",   "notice", "warning", "error"};
    if (strcasecmp(*value, "debug") == 0) *value = "debug2";
    for (size_t i = 0; i < ARRAY_LEN(levels); i++) {
        if (strcasecmp(*value, levels[i]) != 0) continue;
        *value = levels[i];
        return STATUS_OK;
    }
    return refuse_value("client_min_messages", *value, error);
}

bool sql_settings_shows(const struct sql_session *session, enum sql_notice_severity severity) {
    const char *least = sql_session_show(session, "client_min_messages");
    if (strcmp(least, "error") == 0) return false;
    return severity == SQL_WARNING || strcmp(least, "warning") != 0;
}

static enum status check(const struct setting *setting, const char *value,
                         struct sql_error *error) {
    uint64_t parsed;
    if (setting->fixed) {
        return sql_error_set(error, "55P02", "parameter \"%s\" cannot be changed", setting->name);
    }
    bool valid = setting->only == NULL || strcasecmp(setting->only, value) == 0;
    if (strcmp(setting->name, "DateStyle") == 0) valid = same_date_style(value);
    if (strstr(setting->name, "timeout") != NULL) valid = parse_duration_ms(value, &parsed);
    if (strstr(setting->name, "_mem") != NULL) valid = parse_size_bytes(value, &parsed);
    if (valid) return STATUS_OK;
    if (setting->only != NULL)
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "a value other than \"%s\" for parameter \"%s\" is not supported",
                             setting->only, setting->name);
    return refuse_value(setting->name, value, error);
}

/* Tells whoever has to know: statements, which must not look for it each time, and the client. */
static void changed(struct sql_session *session, int i) {
    const char *name = settings[i].name;
    const char *value = sql_session_show(session, name);
    uint64_t ms;
    if (strcmp(name, "statement_timeout") == 0 && parse_duration_ms(value, &ms)) {
        session->statement_timeout_ns = ms * NS_PER_MS;
    }
    if (strcmp(name, "lock_timeout") == 0 && parse_duration_ms(value, &ms))
        session->lock_timeout_ns = ms * NS_PER_MS;
    if (strcmp(name, "statement_memory") == 0) {
        (void)parse_size_bytes(value, &session->statement_memory_bytes);
    }
    if (strcmp(name, "work_mem") == 0) (void)parse_size_bytes(value, &session->work_bytes);
    if (strcmp(name, "extra_float_digits") == 0) {
        session->clock.extra_float_digits = (int)strtol(value, NULL, 10);
        session->clock.rounds_floats = session->clock.extra_float_digits <= 0;
    }
    if (strcmp(name, "TimeZone") == 0) sql_zone_changed(session, value);
    if (strcmp(name, "search_path") == 0) sql_path_changed(session, value);
    sql_modes_default_changed(session, name, value);
    if (!settings[i].reported || session->sink->parameter == NULL) return;
    session->sink->parameter(session->sink_arg, name, value);
}

/* A client chooses how many such texts there are, and how long: they count as its memory. */
static char *keep_text(struct sql_session *session, const char *text) {
    if (!text) return NULL;
    budget_charge(&session->memory, strlen(text) + TEXT_OVERHEAD_BYTES);
    return mem_strdup(text);
}

static void free_text(struct sql_session *session, char *text) {
    if (text) budget_release(&session->memory, strlen(text) + TEXT_OVERHEAD_BYTES);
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
    char spelled[SQL_ZONE_SPELLED_MAX];
    int i = find(name);
    if (i < 0 && strchr(name, '.') != NULL) {
        if (session->custom_count >= CUSTOM_MAX && !find_custom(session, name)) {
            return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                                 "a session can have at most %d settings of its own", CUSTOM_MAX);
        }
        TRY(sql_budget_check(&session->memory, strlen(name) + strlen(value), error));
        set_custom(session, name, value);
        return STATUS_OK;
    }
    if (i < 0) return sql_settings_unknown(name, error);
    TRY(check(&settings[i], value, error));
    TRY(sql_modes_spell(settings[i].name, &value, error));
    if (strcmp(settings[i].name, "client_encoding") == 0) TRY(spell_encoding(&value, error));
    if (strcmp(settings[i].name, "client_min_messages") == 0)
        TRY(spell_message_level(&value, error));
    if (strcmp(settings[i].name, "extra_float_digits") == 0)
        TRY(spell_float_digits(&value, spelled, error));
    if (strcmp(settings[i].name, "TimeZone") == 0)
        TRY(sql_zone_spell(session, &value, spelled, error));
    if (strstr(settings[i].name, "timeout") != NULL)
        spell_quantity(&value, durations_ms, ARRAY_LEN(durations_ms), spelled);
    if (strstr(settings[i].name, "_mem") != NULL)
        spell_quantity(&value, sizes_bytes, ARRAY_LEN(sizes_bytes), spelled);
    if (settings[i].initial == NULL)
        return sql_modes_set_named(session, settings[i].name, value, error);
    mem_free(session->settings[i]);
    session->settings[i] = mem_strdup(settings[i].only != NULL ? settings[i].only : value);
    changed(session, i);
    return STATUS_OK;
}

const char *sql_session_show(const struct sql_session *session, const char *name) {
    int i = find(name);
    if (i >= 0 && settings[i].initial == NULL) return sql_modes_show(session, settings[i].name);
    if (i >= 0) return session->settings[i] != NULL ? session->settings[i] : settings[i].initial;
    const struct sql_setting_value *custom = find_custom(session, name);
    return custom == NULL ? NULL : custom->value;
}

const char *sql_settings_title(const char *name) {
    int i = find(name);
    return i < 0 ? name : sql_settings_name((size_t)i);
}

bool sql_settings_is_set(const struct sql_session *session, const char *name) {
    int i = find(name);
    return i < 0 ? find_custom(session, name) != NULL : session->settings[i] != NULL;
}

bool sql_settings_is_role(const char *name) {
    return strcasecmp(name, "role") == 0 || strcasecmp(name, "session_authorization") == 0;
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
    if (i < 0) return sql_settings_unknown(name, error);
    if (settings[i].initial == NULL) {
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "parameter \"%s\" cannot be reset", settings[i].name);
    }
    put_back(session, i, session->first_settings[i]);
    return STATUS_OK;
}

void sql_settings_reset_all(struct sql_session *session) {
    for (size_t i = 0; i < ARRAY_LEN(settings); i++) {
        if (session->settings[i]) put_back(session, (int)i, session->first_settings[i]);
    }
    for (struct sql_setting_value *at = session->custom; at != NULL; at = at->next)
        reset_custom(session, at);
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
    while (session->setting_undo != mark) {
        restore(session, session->setting_undo);
        pop_undo(session);
    }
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
}

void sql_settings_deinit(struct sql_session *session) {
    while (session->setting_undo != NULL)
        pop_undo(session);
    for (size_t i = 0; i < ARRAY_LEN(settings); i++) {
        mem_free(session->settings[i]);
        free_text(session, session->first_settings[i]);
    }
    while (session->custom != NULL) {
        struct sql_setting_value *value = session->custom;
        session->custom = value->next;
        free_text(session, value->name);
        free_text(session, value->value);
        free_text(session, value->first);
        mem_free(value);
    }
}
