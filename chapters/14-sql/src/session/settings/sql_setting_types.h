/* sql_setting_types.h - the values that settings accept, and their canonical spellings.
 *
 * For sql_settings.c only. Nothing suspends, and no setting is changed. */
#ifndef CAIRN_SQL_SETTING_TYPES_H
#define CAIRN_SQL_SETTING_TYPES_H

#include "sql_zones.h"

struct sql_setting_input {
    struct sql_session *session;
    const char *name, *value;
    char spelled[SQL_ZONE_SPELLED_MAX]; /* `value` may come to point here */
};

/* Replaces input->value by its canonical spelling. 22023 if it is invalid, 0A000 if only PostgreSQL
 * supports it. */
typedef enum status sql_setting_type(struct sql_setting_input *input, struct sql_error *error);

sql_setting_type sql_setting_boolean, sql_setting_size, sql_setting_duration, sql_setting_workers,
    sql_setting_float_digits, sql_setting_message_level, sql_setting_commit_level,
    sql_setting_encoding, sql_setting_date_style, sql_setting_interval_style, sql_setting_zone,
    sql_setting_bytea_output, sql_setting_replication_role;
sql_setting_type sql_setting_configuration; /* of text search */
sql_setting_type sql_setting_fraction;      /* from 0 to 1 */
sql_setting_type sql_setting_threshold;     /* a duration, or -1 for none */
sql_setting_type sql_setting_count;         /* an integer that is not negative */
sql_setting_type sql_setting_seconds;       /* a duration, shown as a number of seconds */
enum status sql_setting_integer(struct sql_setting_input *input, long low, long high,
                                struct sql_error *error) MUST_CHECK;
enum status sql_setting_choice(struct sql_setting_input *input, const char *const *choices,
                               size_t count, struct sql_error *error) MUST_CHECK;

/* Converts a canonical duration to nanoseconds, or a canonical size to bytes. Returns UINT64_MAX
 * for -1. */
uint64_t sql_setting_quantity(const char *value);
/* Stores a canonical DateStyle or IntervalStyle in the clock. */
void sql_setting_apply_style(const char *value, struct sql_clock *clock);

#endif
