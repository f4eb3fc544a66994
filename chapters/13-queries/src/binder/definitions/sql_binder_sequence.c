/* sql_binder_sequence.c - what the options of a sequence amount to. */
#include <inttypes.h>

#include "sql_binder.h"

static enum status set_type(const struct ast_type *written, struct sql_sequence *sequence,
                            struct sql_error *error) {
    bool known = sql_type_by_name(slice_of_string(written->name), &sequence->type);
    bool integer =
        sequence->type == SQL_INT2 || sequence->type == SQL_INT4 || sequence->type == SQL_INT8;
    if (known && integer) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "sequence type must be smallint, integer, or bigint");
}

/* A bound: as written; else as it is; else as far as the type goes. */
static int64_t lowest(enum sql_type type) {
    return type == SQL_INT2 ? INT16_MIN : type == SQL_INT4 ? INT32_MIN : INT64_MIN;
}

static int64_t highest(enum sql_type type) { return -(lowest(type) + 1); }

static enum status set_bound(const struct ast_sequence_number *written, const char *name, bool keep,
                             int64_t otherwise, enum sql_type type, int64_t *bound,
                             struct sql_error *error) {
    if (written->written && !written->none) {
        *bound = written->value;
    } else if (written->written || !keep) {
        *bound = otherwise;
    }
    if (*bound >= lowest(type) && *bound <= highest(type)) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "%s (%" PRId64 ") is out of range for sequence data type %s", name, *bound,
                         sql_type_info(type)->format_name);
}

static enum status set_bounds(const struct ast_sequence_options *options, bool keep,
                              struct sql_sequence *sequence, struct sql_error *error) {
    bool up = sequence->increment > 0;
    enum sql_type type = sequence->type;
    TRY(set_bound(&options->maximum, "MAXVALUE", keep, up ? highest(type) : -1, type,
                  &sequence->maximum, error));
    TRY(set_bound(&options->minimum, "MINVALUE", keep, up ? 1 : lowest(type), type,
                  &sequence->minimum, error));
    if (sequence->minimum < sequence->maximum) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "MINVALUE (%" PRId64 ") must be less than MAXVALUE (%" PRId64 ")",
                         sequence->minimum, sequence->maximum);
}

static enum status check_within(const struct sql_sequence *sequence, const char *name,
                                int64_t value, struct sql_error *error) {
    bool below = value < sequence->minimum;
    if (!below && value <= sequence->maximum) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "%s value (%" PRId64 ") cannot be %s than %s (%" PRId64 ")", name, value,
                         below ? "less" : "greater", below ? "MINVALUE" : "MAXVALUE",
                         below ? sequence->minimum : sequence->maximum);
}

static enum status set_places(const struct ast_sequence_options *options, bool exists,
                              struct sql_sequence *sequence, struct sql_error *error) {
    if (options->start.written) {
        sequence->start = options->start.value;
    } else if (!exists) {
        sequence->start = sequence->increment > 0 ? sequence->minimum : sequence->maximum;
    }
    TRY(check_within(sequence, "START", sequence->start, error));
    if (options->restart.written || !exists) {
        bool given = options->restart.written && !options->restart.none;
        sequence->last_value = given ? options->restart.value : sequence->start;
        sequence->is_called = false;
    }
    return check_within(sequence, "RESTART", sequence->last_value, error);
}

enum status sql_sequence_apply(const struct ast_sequence_options *options,
                               struct sql_sequence *sequence, struct sql_error *error) {
    bool exists = sequence->increment != 0;
    enum sql_type type = sequence->type;
    if (options->type != NULL) TRY(set_type(options->type, sequence, error));
    if (options->increment.written || !exists) {
        sequence->increment = options->increment.written ? options->increment.value : 1;
    }
    if (sequence->increment == 0) {
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "INCREMENT must not be zero");
    }
    if (options->cycle.written) sequence->cycle = !options->cycle.none;
    if (sequence->maximum == highest(type)) sequence->maximum = highest(sequence->type);
    if (sequence->minimum == lowest(type)) sequence->minimum = lowest(sequence->type);
    TRY(set_bounds(options, exists, sequence, error));
    TRY(set_places(options, exists, sequence, error));
    if (options->cache.written || !exists) {
        sequence->cache = options->cache.written ? options->cache.value : 1;
    }
    if (sequence->cache > 0) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "CACHE (%" PRId64 ") must be greater than zero", sequence->cache);
}
