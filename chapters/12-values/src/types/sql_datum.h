/* sql_datum.h - one SQL value.
 *
 * Where values come one at a time: constants, parameters, defaults, results to be printed. Rows in
 * bulk travel as columns (sql_column.h). A datum borrows text and digits; whoever makes one says
 * from where. Also the conversions that drivers see: PostgreSQL's text and binary formats. */
#ifndef CAIRN_SQL_DATUM_H
#define CAIRN_SQL_DATUM_H

#include "buf.h"
#include "numeric.h"
#include "sql_type.h"

struct time_zone;
struct time_zones;

/* How DateStyle reads 01/02/03. */
enum sql_date_order { SQL_DATE_MDY, SQL_DATE_DMY, SQL_DATE_YMD };
/* The output formats of DateStyle and IntervalStyle. The first of each is the default. */
enum sql_date_style { SQL_DATE_ISO, SQL_DATE_SQL, SQL_DATE_POSTGRES, SQL_DATE_GERMAN };
enum sql_interval_style {
    SQL_INTERVAL_POSTGRES,
    SQL_INTERVAL_ISO_8601,
    SQL_INTERVAL_STANDARD,
    SQL_INTERVAL_VERBOSE
};

/* By which time and zone dates are read and shown. Where one is passed it may be NULL: that is the
 * first moment of 2000, UTC. */
struct sql_clock {
    const struct time_zones *zones; /* that have names; may be NULL */
    const struct time_zone *zone;   /* the session's; NULL: UTC */
    /* When the transaction and the statement began, in microseconds since 2000-01-01 UTC. */
    int64_t transaction_us, statement_us;
    int64_t (*now_us)(void *arg); /* the time that it is */
    void *arg;
    struct pace *pace; /* printing an array may suspend the coroutine at it; may be NULL */
    /* Floats are printed exactly unless the session's extra_float_digits is 0 or less. */
    bool rounds_floats;
    int extra_float_digits;
    enum sql_date_order date_order;
    enum sql_date_style date_style;
    enum sql_interval_style interval_style;
    bool escapes_bytea; /* bytea_output is escape */
    /* The text is a literal of a stored definition. Releases before 0.12 stored ambiguous dates and
     * intervals as they were written. New input is refused, but these keep their values. */
    bool reads_stored_literal;
};

static inline bool sql_has_default_styles(const struct sql_clock *clock) {
    return !clock ||
           (clock->date_style == SQL_DATE_ISO && clock->interval_style == SQL_INTERVAL_POSTGRES);
}

/* Months and days are of different lengths: each part counts for itself. In comparisons a month is
 * 30 days and a day 24 hours. */
struct sql_interval {
    int64_t us;
    int32_t days, months;
};

struct sql_datum {
    enum sql_type type;
    bool is_null;
    union {
        int64_t integer;              /* SQL_STORE_INT */
        double float8;                /* SQL_STORE_FLOAT */
        bool boolean;                 /* SQL_STORE_BOOL */
        struct slice text;            /* SQL_STORE_BYTES; valid UTF-8, no NUL byte */
        struct numeric numeric;       /* SQL_STORE_NUMERIC */
        struct sql_interval interval; /* SQL_STORE_INTERVAL */
    };
};

/* For types whose bytes do not sort as their values do: bytes that do, borrowed from the value or
 * made in `scratch`. The functions below and row_codec.h know of it, nobody else calls it. */
typedef struct slice sql_sorted_bytes(const struct sql_datum *value, struct buf *scratch);
/* NULL: its storage class says it all. */
sql_sorted_bytes *sql_type_sorted_bytes(enum sql_type type);
sql_sorted_bytes sql_array_sorted; /* sql_array_format.c */

struct sql_datum sql_datum_null(enum sql_type type);
struct sql_datum sql_datum_int(enum sql_type type, int64_t value); /* SQL_STORE_INT; in range */
struct sql_datum sql_datum_float(double value);
struct sql_datum sql_datum_bool(bool value);
struct sql_datum sql_datum_numeric(struct numeric value);
struct sql_datum sql_datum_text(enum sql_type type, struct slice text); /* borrows */

/* Copies text and digits into `arena`. */
struct sql_datum sql_datum_dup(struct arena *arena, const struct sql_datum *datum);

/* Order within a type as ORDER BY and the B-tree operators have it: text by bytes, NaN last and
 * equal to itself, false before true. Both not NULL, of types with the same storage. */
int sql_datum_compare(const struct sql_datum *a, const struct sql_datum *b);
/* Stricter than `=`, for two values of one type: 1.0 and 1.00 differ because they print
 * differently, a month and 30 days because they lead to different dates. NULLs are identical. */
bool sql_datum_identical(const struct sql_datum *a, const struct sql_datum *b);
/* The same, but arrays are compared at a pace (pace_give_way), which may suspend the coroutine. */
int sql_datum_compare_at(struct pace *pace, const struct sql_datum *a, const struct sql_datum *b);
/* NaN equals itself and is greater than all else; -0 equals 0. */
int sql_float8_compare(double a, double b);
int sql_interval_compare(struct sql_interval a, struct sql_interval b);
/* Equal intervals have the same length: days, and microseconds that make no day. */
struct sql_length {
    int64_t days, us;
};
struct sql_length sql_interval_length(struct sql_interval interval);
uint64_t sql_float8_hash(double value);
/* A well-mixed hash of an integer, the same for all widths. */
uint64_t sql_integer_hash(int64_t value);
/* Equal values hash equal. NULL hashes too. */
uint64_t sql_datum_hash(const struct sql_datum *datum);
/* What looking at all of the value takes, for the pace of a statement (budget.h). */
uint64_t sql_datum_steps(const struct sql_datum *datum);

/* Text format, as PostgreSQL's type output functions: appends. NULL is the caller's matter. */
void sql_datum_print(const struct sql_datum *datum, const struct sql_clock *clock, struct buf *out);
/* Text format in, as the type input functions; applies the modifier (22001 for a text too long,
 * numeric rounds or 22003). 22P02 with PostgreSQL's wording if malformed, 22003 if out of range,
 * 22021 if not UTF-8. The result may borrow from `text`. */
enum status sql_datum_parse(struct arena *arena, const struct sql_clock *clock,
                            struct sql_typed type, struct slice text, struct sql_datum *out,
                            struct sql_error *error) MUST_CHECK;

/* A number as statements have it: 12, 1.5, 1e3. The first of INT4, INT8 and NUMERIC that holds it.
 * As sql_datum_parse. */
enum status sql_datum_parse_number(struct arena *arena, struct slice text, struct sql_datum *out,
                                   struct sql_error *error) MUST_CHECK;

/* PostgreSQL's binary formats (typsend, typreceive). 22P03 if malformed. recv applies the modifier
 * and may borrow from `bytes`. */
void sql_datum_send(const struct sql_datum *datum, struct buf *out);
void sql_datum_send_at(struct pace *pace, const struct sql_datum *datum, struct buf *out);
enum status sql_datum_recv(struct arena *arena, struct sql_typed type, struct slice bytes,
                           struct sql_datum *out, struct sql_error *error) MUST_CHECK;

/* Makes a value of the right type obey a modifier: varchar(n) cuts when explicit, else only blanks
 * may go (22001); numeric(p,s) rounds or 22003 "numeric field overflow". */
enum status sql_datum_apply_typmod(struct arena *arena, int32_t typmod, bool explicit_cast,
                                   struct sql_datum *datum, struct sql_error *error) MUST_CHECK;

/* The same for a bit string, which an explicit cast truncates or pads with zeros. */
enum status sql_bits_apply_typmod(struct arena *arena, int32_t typmod, bool explicit_cast,
                                  struct sql_datum *datum, struct sql_error *error) MUST_CHECK;
/* 54000 beyond SQL_BITS_MAX. */
enum status sql_bits_check_length(uint64_t count, struct sql_error *error) MUST_CHECK;

/* The part of a text that a type of fixed length holds: NAME 63 bytes, CHAR one character. */
struct slice sql_text_fit(enum sql_type type, struct slice text);

/* Whole UTF-8 as RFC 3629 has it, no NUL byte. */
bool sql_text_valid(struct slice text);

#endif
