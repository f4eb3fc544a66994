/* feed_json.c - values are written as to_json() writes them. */
#include "feed_json.h"

#include "feed_key.h"
#include "mvcc_timestamp.h"
#include "scan.h"
#include "sql_array.h"
#include "sql_entry.h"
#include "sql_enum.h"
#include "sql_json.h"
#include "sql_lexer.h"
#include "sql_registry.h"

void feed_encoder_init(struct feed_encoder *encoder, struct arena *arena, const char *label,
                       const struct sql_table *table) {
    /* No setting applies, because a key must have the same text in every session. */
    *encoder =
        (struct feed_encoder){.label = label, .table = table, .clock.pace = arena_pace(arena)};
    encoder->columns = ARENA_ARRAY(arena, uint32_t, table->column_count);
    enum sql_type *types = ARENA_ARRAY(arena, enum sql_type, table->column_count);
    uint32_t count = 0;
    for (uint32_t i = 0; i < table->column_count; i++) {
        if (!sql_column_is_visible(&table->columns[i]) && i != table->key[0]) continue;
        types[count] = table->columns[i].type.type;
        encoder->columns[count++] = i;
    }
    sql_entry_decoder_init(&encoder->decoder, arena, table, &table->indexes[0], encoder->columns,
                           count);
    sql_batch_init(&encoder->row, arena, types, count, 1);
}

static void put_string(struct buf *out, const char *before, const char *text) {
    buf_append_string(out, before);
    json_put_string(NULL, slice_of_string(text), out);
}

/* The hidden key gets a name that a visible column is unlikely to have. */
static const char *name_of(const struct sql_table_column *column) {
    return column->hidden ? "$rowid" : column->name;
}

static const char *type_name(const struct sql_table *table, struct sql_typed type,
                             struct arena *arena) {
    bool is_array = sql_type_is_array(type.type);
    struct sql_enum_key key = {.type = is_array ? sql_type_element(type.type) : type.type};
    const struct sql_enum *found = sql_copies_find_type(&table->object.copies, key);
    if (found == NULL) return sql_type_format(arena, type.type, type.typmod);
    return arena_printf(arena, "%s%s", sql_quote_qualified(arena, found->schema, found->name),
                        is_array ? "[]" : "");
}

static void end_message(struct buf *out, hlc_timestamp timestamp) {
    buf_printf(out, ",\"timestamp\":\"%s\"}", mvcc_timestamp_format(timestamp).text);
}

void feed_encode_reset(const struct feed_encoder *encoder, hlc_timestamp timestamp,
                       struct arena *scratch, struct buf *out) {
    const struct sql_table *table = encoder->table;
    put_string(out, "{\"table\":", encoder->label);
    buf_append_string(out, ",\"reset\":{\"columns\":[");
    for (uint32_t i = 0; i < encoder->row.column_count; i++) {
        const struct sql_table_column *column = &table->columns[encoder->columns[i]];
        put_string(out, i == 0 ? "{\"name\":" : ",{\"name\":", name_of(column));
        put_string(out, ",\"type\":", type_name(table, column->type, scratch));
        buf_append_byte(out, '}');
    }
    for (uint32_t i = 0; i < table->key_count; i++)
        put_string(out, i == 0 ? "],\"key\":[" : ",", name_of(&table->columns[table->key[i]]));
    buf_append_string(out, "]}");
    end_message(out, timestamp);
}

static void put_name(const struct sql_table_column *column, bool first, struct buf *out) {
    put_string(out, first ? "{" : ",", name_of(column));
    buf_append_byte(out, ':');
}

static bool is_json_null(const struct sql_datum *value) {
    return !value->is_null && (value->type == SQL_JSON || value->type == SQL_JSONB) &&
           slice_has_prefix(scan_blanks(value->text), SLICE_LITERAL("null"));
}

/* A JSON array has no bounds, and its nulls are taken for SQL's. An array that would lose either
 * is replaced by its text in SQL's syntax. */
static enum status keep_array_exact(const struct feed_encoder *encoder, struct sql_datum *value,
                                    struct arena *scratch, struct sql_error *error) {
    struct sql_array array;
    bool is_lossy = false;
    if (value->is_null || !sql_type_is_array(value->type)) return STATUS_OK;
    TRY(sql_array_open(scratch, value, &array, error));
    for (uint32_t d = 0; d < array.dimensions; d++)
        is_lossy |= array.first[d] != 1;
    for (uint32_t i = 0; i < array.count; i++)
        is_lossy |= is_json_null(&array.elements[i]);
    if (!is_lossy) return STATUS_OK;
    struct buf literal = BUF_INIT;
    sql_datum_print(value, &encoder->clock, &literal);
    *value = sql_datum_text(SQL_TEXT, arena_dup_slice(scratch, buf_slice(&literal)));
    buf_deinit(&literal);
    return STATUS_OK;
}

static enum status put_member(const struct feed_encoder *encoder, bool first, uint32_t column,
                              struct sql_datum value, struct arena *scratch, struct buf *out,
                              struct sql_error *error) {
    put_name(&encoder->table->columns[column], first, out);
    size_t start = out->len;
    TRY(keep_array_exact(encoder, &value, scratch, error));
    TRY(sql_put_json(scratch, &encoder->clock, &value, out, error));
    /* A value of type json keeps its white space, which may include line breaks. */
    for (size_t i = start; i < out->len; i++)
        if (out->data[i] == '\n' || out->data[i] == '\r') out->data[i] = ' ';
    return STATUS_OK;
}

static enum status put_key(const struct feed_encoder *encoder, struct slice key,
                           struct arena *scratch, struct buf *out, struct sql_error *error) {
    const struct sql_table *table = encoder->table;
    struct reader reader = reader_of(key);
    (void)get_raw(&reader, ROW_KEY_PREFIX_BYTES);
    for (uint32_t i = 0; i < table->key_count; i++) {
        const struct sql_table_column *column = &table->columns[table->key[i]];
        put_name(column, i == 0, out);
        TRY(feed_key_put_column(&reader, column->type.type, &encoder->clock, scratch, out, error));
    }
    buf_append_byte(out, '}');
    if (reader_done(&reader)) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_DATA_CORRUPTED, "a key of table %s is malformed",
                         encoder->label);
}

/* Names the columns whose null is JSON's, if there are any. */
static void put_json_nulls(const struct feed_encoder *encoder, struct buf *out) {
    bool first = true;
    for (uint32_t i = 0; i < encoder->row.column_count; i++) {
        struct sql_datum datum = sql_column_get(&encoder->row.columns[i], 0);
        if (!is_json_null(&datum)) continue;
        put_string(out, first ? ",\"json_nulls\":[" : ",",
                   encoder->table->columns[encoder->columns[i]].name);
        first = false;
    }
    if (!first) buf_append_byte(out, ']');
}

static enum status put_row(struct feed_encoder *encoder, struct slice key, struct slice value,
                           struct arena *scratch, struct buf *out, struct sql_error *error) {
    struct error cause;
    if (row_decode(&encoder->decoder, key, value, &encoder->row, 0, scratch, &cause) != STATUS_OK)
        return sql_error_from(error, &cause);
    for (uint32_t i = 0; i < encoder->row.column_count; i++) {
        struct sql_datum datum = sql_column_get(&encoder->row.columns[i], 0);
        TRY(put_member(encoder, i == 0, encoder->columns[i], datum, scratch, out, error));
    }
    buf_append_byte(out, '}');
    put_json_nulls(encoder, out);
    return STATUS_OK;
}

enum status feed_encode_change(struct feed_encoder *encoder, struct slice key,
                               const struct slice *value, hlc_timestamp timestamp,
                               struct arena *scratch, struct buf *out, struct sql_error *error) {
    put_string(out, "{\"table\":", encoder->label);
    buf_append_string(out, ",\"key\":");
    TRY(put_key(encoder, key, scratch, out, error));
    buf_append_string(out, value != NULL ? ",\"row\":" : ",\"row\":null");
    if (value != NULL) TRY(put_row(encoder, key, *value, scratch, out, error));
    end_message(out, timestamp);
    return STATUS_OK;
}
