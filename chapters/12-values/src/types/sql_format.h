/* sql_format.h - how the values of each type are printed, parsed and sorted.
 *
 * Behind sql_datum_print, _parse, _send and _recv; included by sql_format*.c alone. A row of
 * sql_type_list.h names its format, which any of those files may define. */
#ifndef CAIRN_SQL_FORMAT_H
#define CAIRN_SQL_FORMAT_H

#include "sql_datum.h"

/* What reading a value may need beside its text or bytes. */
struct sql_input {
    struct arena *arena;
    const struct sql_clock *clock; /* may be NULL */
    struct sql_typed type;         /* the modifier is applied afterwards, too */
};

struct sql_format {
    void (*print)(const struct sql_datum *value, const struct sql_clock *clock, struct buf *out);
    /* Valid UTF-8. Sets the value of `out`, whose type is set. */
    enum status (*parse)(const struct sql_input *input, struct slice text, struct sql_datum *out,
                         struct sql_error *error);
    void (*send)(const struct sql_datum *value, struct buf *out);
    /* Any bytes. */
    enum status (*recv)(const struct sql_input *input, struct slice bytes, struct sql_datum *out,
                        struct sql_error *error);
    sql_sorted_bytes *sorted; /* NULL if the values sort as their storage does */
};

#define SQL_DECLARE_FORMAT(type, storage, format, ...)                                             \
    extern const struct sql_format sql_format_##format;
SQL_TYPES(SQL_DECLARE_FORMAT)

/* Two's complement, as many bytes as the type has (length_bytes). */
void sql_send_integer(const struct sql_datum *value, struct buf *out);
enum status sql_recv_integer(const struct sql_input *input, struct slice bytes,
                             struct sql_datum *out, struct sql_error *error) MUST_CHECK;

/* Dates, times and timestamps: sql_format_date.c. */
void sql_date_print(const struct sql_datum *value, const struct sql_clock *clock, struct buf *out);
enum status sql_date_parse(const struct sql_input *input, struct slice text, struct sql_datum *out,
                           struct sql_error *error) MUST_CHECK;
enum status sql_date_recv(const struct sql_input *input, struct slice bytes, struct sql_datum *out,
                          struct sql_error *error) MUST_CHECK;

/* sql_interval.c */
void sql_interval_print(const struct sql_datum *value, const struct sql_clock *clock,
                        struct buf *out);
enum status sql_interval_parse(const struct sql_input *input, struct slice text,
                               struct sql_datum *out, struct sql_error *error) MUST_CHECK;
void sql_interval_send(const struct sql_datum *value, struct buf *out);
enum status sql_interval_recv(const struct sql_input *input, struct slice bytes,
                              struct sql_datum *out, struct sql_error *error) MUST_CHECK;

/* sql_format_bytes.c */
void sql_bytea_print(const struct sql_datum *value, const struct sql_clock *clock, struct buf *out);
enum status sql_bytea_parse(const struct sql_input *input, struct slice text, struct sql_datum *out,
                            struct sql_error *error) MUST_CHECK;
void sql_bytes_send(const struct sql_datum *value, struct buf *out);
enum status sql_bytes_recv(const struct sql_input *input, struct slice bytes, struct sql_datum *out,
                           struct sql_error *error) MUST_CHECK;
void sql_uuid_print(const struct sql_datum *value, const struct sql_clock *clock, struct buf *out);
enum status sql_uuid_parse(const struct sql_input *input, struct slice text, struct sql_datum *out,
                           struct sql_error *error) MUST_CHECK;
enum status sql_json_read(const struct sql_input *input, struct slice text, struct sql_datum *out,
                          struct sql_error *error) MUST_CHECK;
void sql_json_send(const struct sql_datum *value, struct buf *out);
enum status sql_json_recv(const struct sql_input *input, struct slice bytes, struct sql_datum *out,
                          struct sql_error *error) MUST_CHECK;

/* sql_format_point.c. Axis 0 is x and axis 1 is y. The coordinates are of type FLOAT8. */
double sql_point_coordinate(const struct sql_datum *point, size_t axis);
struct slice sql_point_bytes(struct arena *arena, const struct sql_datum coordinates[2]);

/* sql_array_format.c */
void sql_array_print(const struct sql_datum *value, const struct sql_clock *clock, struct buf *out);
enum status sql_array_parse(const struct sql_input *input, struct slice text, struct sql_datum *out,
                            struct sql_error *error) MUST_CHECK;
void sql_array_send(const struct sql_datum *value, struct buf *out);
enum status sql_array_recv(const struct sql_input *input, struct slice bytes, struct sql_datum *out,
                           struct sql_error *error) MUST_CHECK;

/* The same for int2vector and oidvector: "1 3". */
void sql_vector_print(const struct sql_datum *value, const struct sql_clock *clock,
                      struct buf *out);
enum status sql_vector_parse(const struct sql_input *input, struct slice text,
                             struct sql_datum *out, struct sql_error *error) MUST_CHECK;

/* 22P02 "invalid input syntax for type integer: "x"". */
enum status sql_syntax_error(enum sql_type type, struct slice text, struct sql_error *error);
/* 22P03 "incorrect binary data format for type integer". */
enum status sql_binary_error(enum sql_type type, struct sql_error *error);
/* What a message has room for, to be printed by %.*s: more of a huge text would only take time. */
int sql_shown_bytes(struct slice text);

#endif
