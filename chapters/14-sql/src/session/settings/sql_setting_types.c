/* sql_setting_types.c - one function for each type of setting. */
#include "sql_setting_types.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "mem.h"
#include "sql_datetime.h"

static enum status refuse_value(const struct sql_setting_input *input, struct sql_error *error) {
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "invalid value for parameter \"%s\": \"%s\"", input->name, input->value);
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

/* In the largest unit of which it is a whole number: "60000" is shown as "1min". */
static enum status spell_quantity(struct sql_setting_input *input, const struct unit *units,
                                  size_t count, struct sql_error *error) {
    uint64_t quantity;
    if (!parse_quantity(input->value, units, count, &quantity)) return refuse_value(input, error);
    size_t i = quantity == 0 ? 0 : count - 1;
    while (i > 0 && quantity % units[i].size != 0)
        i--;
    (void)snprintf(input->spelled, sizeof input->spelled, "%" PRIu64 "%s", quantity / units[i].size,
                   units[i].name);
    input->value = input->spelled;
    return STATUS_OK;
}

enum status sql_setting_size(struct sql_setting_input *input, struct sql_error *error) {
    return spell_quantity(input, sizes_bytes, ARRAY_LEN(sizes_bytes), error);
}

enum status sql_setting_duration(struct sql_setting_input *input, struct sql_error *error) {
    return spell_quantity(input, durations_ms, ARRAY_LEN(durations_ms), error);
}

enum status sql_setting_threshold(struct sql_setting_input *input, struct sql_error *error) {
    return strcmp(input->value, "-1") == 0 ? STATUS_OK : sql_setting_duration(input, error);
}

uint64_t sql_setting_quantity(const char *value) {
    /* over a century: deadlines cannot overflow */
    const uint64_t longest_ms = INT64_MAX / 2 / NS_PER_MS;
    uint64_t quantity;
    if (parse_quantity(value, durations_ms, ARRAY_LEN(durations_ms), &quantity))
        return (quantity < longest_ms ? quantity : longest_ms) * NS_PER_MS;
    return parse_quantity(value, sizes_bytes, ARRAY_LEN(sizes_bytes), &quantity) ? quantity
                                                                                 : UINT64_MAX;
}

enum status sql_setting_integer(struct sql_setting_input *input, long low, long high,
                                struct sql_error *error) {
    char *end;
    long number = strtol(input->value, &end, 10);
    if (end == input->value || *end != '\0') return refuse_value(input, error);
    if (number < low || number > high)
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "%ld is outside the valid range for parameter \"%s\" (%ld .. %ld)",
                             number, input->name, low, high);
    (void)snprintf(input->spelled, sizeof input->spelled, "%ld", number);
    input->value = input->spelled;
    return STATUS_OK;
}

enum status sql_setting_float_digits(struct sql_setting_input *input, struct sql_error *error) {
    return sql_setting_integer(input, -15, 3, error);
}

enum status sql_setting_workers(struct sql_setting_input *input, struct sql_error *error) {
    return sql_setting_integer(input, 0, 1024, error);
}

enum status sql_setting_count(struct sql_setting_input *input, struct sql_error *error) {
    return sql_setting_integer(input, 0, INT32_MAX, error);
}

enum status sql_setting_seconds(struct sql_setting_input *input, struct sql_error *error) {
    uint64_t duration_ms;
    const char *text = input->value;
    if (text[strspn(text, "0123456789")] == '\0') return sql_setting_count(input, error);
    if (!parse_quantity(text, durations_ms, ARRAY_LEN(durations_ms), &duration_ms) ||
        duration_ms / 1000 >= INT32_MAX)
        return refuse_value(input, error);
    (void)snprintf(input->spelled, sizeof input->spelled, "%" PRIu64, (duration_ms + 500) / 1000);
    input->value = input->spelled;
    return STATUS_OK;
}

enum status sql_setting_boolean(struct sql_setting_input *input, struct sql_error *error) {
    struct slice word = slice_of_string(input->value);
    bool on = sql_is_among(word, " on true t yes y 1 ");
    if (!on && !sql_is_among(word, " off false f no n 0 "))
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "parameter \"%s\" requires a Boolean value", input->name);
    input->value = on ? "on" : "off";
    return STATUS_OK;
}

enum status sql_setting_choice(struct sql_setting_input *input, const char *const *choices,
                               size_t count, struct sql_error *error) {
    for (size_t i = 0; i < count; i++) {
        if (strcasecmp(input->value, choices[i]) != 0) continue;
        input->value = choices[i];
        return STATUS_OK;
    }
    return refuse_value(input, error);
}

enum status sql_setting_message_level(struct sql_setting_input *input, struct sql_error *error) {
    static const char *const levels[] = {"debug5", "debug4", "debug3", "debug2",  "debug1",
                                         "log",    "info",   "notice", "warning", "error"};
    if (strcasecmp(input->value, "debug") == 0) input->value = "debug2";
    return sql_setting_choice(input, levels, ARRAY_LEN(levels), error);
}

enum status sql_setting_commit_level(struct sql_setting_input *input, struct sql_error *error) {
    static const char *const levels[] = {"local", "remote_write", "remote_apply"};
    struct sql_error ignored;
    if (sql_setting_boolean(input, &ignored) == STATUS_OK) return STATUS_OK;
    return sql_setting_choice(input, levels, ARRAY_LEN(levels), error);
}

enum status sql_setting_bytea_output(struct sql_setting_input *input, struct sql_error *error) {
    static const char *const formats[] = {"escape", "hex"};
    return sql_setting_choice(input, formats, ARRAY_LEN(formats), error);
}

enum status sql_setting_replication_role(struct sql_setting_input *input, struct sql_error *error) {
    static const char *const roles[] = {"origin", "replica", "local"};
    return sql_setting_choice(input, roles, ARRAY_LEN(roles), error);
}

/* In the order of their enums. */
static const char *const interval_styles[] = {"postgres", "iso_8601", "sql_standard",
                                              "postgres_verbose"};
static const char *const date_styles[] = {"ISO", "SQL", "Postgres", "German"};
static const char *const date_orders[] = {"MDY", "DMY", "YMD"};

enum status sql_setting_interval_style(struct sql_setting_input *input, struct sql_error *error) {
    return sql_setting_choice(input, interval_styles, ARRAY_LEN(interval_styles), error);
}

/* False if `word` is in none of the lists, or contradicts an earlier choice. */
static bool choose_word(struct slice word, const char *const *lists, int count, int *chosen) {
    for (int i = 0; i < count; i++) {
        if (!sql_is_among(word, lists[i]) || (*chosen >= 0 && *chosen != i)) continue;
        *chosen = i;
        return true;
    }
    return false;
}

/* An output style and a field order. What is left out stays as it is, but German implies DMY. */
enum status sql_setting_date_style(struct sql_setting_input *input, struct sql_error *error) {
    static const char *const styles[] = {" ISO ", " SQL ", " Postgres PostgreSQL ", " German "};
    static const char *const orders[] = {" MDY US NonEuro NonEuropean ", " DMY Euro European ",
                                         " YMD "};
    struct sql_clock previous = input->session->context.clock;
    int style = -1, order = -1;
    for (const char *at = input->value; *(at += strspn(at, ", ")) != '\0';) {
        struct slice word = slice_of(at, strcspn(at, ", "));
        at += word.len;
        if (sql_is_among(word, " Default "))
            previous = (struct sql_clock){0};
        else if (!choose_word(word, styles, ARRAY_LEN(styles), &style) &&
                 !choose_word(word, orders, ARRAY_LEN(orders), &order))
            return refuse_value(input, error);
    }
    if (order < 0) order = style == SQL_DATE_GERMAN ? SQL_DATE_DMY : (int)previous.date_order;
    if (style < 0) style = (int)previous.date_style;
    (void)snprintf(input->spelled, sizeof input->spelled, "%s, %s", date_styles[style],
                   date_orders[order]);
    input->value = input->spelled;
    return STATUS_OK;
}

void sql_setting_apply_style(const char *value, struct sql_clock *clock) {
    for (unsigned i = 0; i < ARRAY_LEN(date_styles); i++)
        if (strstr(value, date_styles[i])) clock->date_style = (enum sql_date_style)i;
    for (unsigned i = 0; i < ARRAY_LEN(date_orders); i++)
        if (strstr(value, date_orders[i])) clock->date_order = (enum sql_date_order)i;
    for (unsigned i = 0; i < ARRAY_LEN(interval_styles); i++)
        if (strcmp(value, interval_styles[i]) == 0)
            clock->interval_style = (enum sql_interval_style)i;
}

enum status sql_setting_zone(struct sql_setting_input *input, struct sql_error *error) {
    return sql_zone_spell(input->session, &input->value, input->spelled, error);
}

/* Opens the converter now, because applying or restoring a setting must not fail. */
enum status sql_setting_encoding(struct sql_setting_input *input, struct sql_error *error) {
    int encoding = sql_encoding_find(slice_of_string(input->value));
    if (encoding < 0) return refuse_value(input, error);
    input->value = sql_encoding_name(encoding);
    return sql_server_open_converter(input->session->context.server, encoding, error);
}

enum status sql_setting_configuration(struct sql_setting_input *input, struct sql_error *error) {
    struct sql_datum name;
    if (sql_datum_parse(NULL, NULL, SQL_TYPED(SQL_REGCONFIG), slice_of_string(input->value), &name,
                        error) != STATUS_OK)
        return refuse_value(input, error);
    snprintf(input->spelled, sizeof input->spelled, "pg_catalog.%.*s", (int)name.text.len,
             (const char *)name.text.data);
    input->value = input->spelled;
    return STATUS_OK;
}

enum status sql_setting_fraction(struct sql_setting_input *input, struct sql_error *error) {
    char *end;
    double fraction = strtod(input->value, &end);
    if (end == input->value || *end != '\0' || !(fraction >= 0 && fraction <= 1))
        return refuse_value(input, error);
    snprintf(input->spelled, sizeof input->spelled, "%g", fraction);
    input->value = input->spelled;
    return STATUS_OK;
}
