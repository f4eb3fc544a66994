/* fuzz_text.c - a value that parses survives being printed, and decoding does not depend on how the
 * input is divided into messages. */
#include "fuzz_text.h"

#include <assert.h>

#include "mem.h"
#include "sql_encoding.h"
#include "sql_json_internal.h"

bool fuzz_datetime(uint8_t choice, struct slice text) {
    static const enum sql_type types[] = {SQL_INTERVAL, SQL_DATE, SQL_TIMESTAMP, SQL_TIMESTAMPTZ};
    struct sql_typed type = {.type = types[choice % 4], .typmod = -1};
    struct sql_clock clock = {.interval_style = (enum sql_interval_style)(choice / 4 % 2),
                              .date_order = (enum sql_date_order)(choice / 8 % 3)};
    struct arena arena = {0};
    struct buf printed = BUF_INIT;
    struct sql_datum first, second;
    struct sql_error error = {0};
    bool valid = sql_datum_parse(&arena, &clock, type, text, &first, &error) == STATUS_OK;
    if (valid) {
        sql_datum_print(&first, &clock, &printed);
        enum status status =
            sql_datum_parse(&arena, &clock, type, buf_slice(&printed), &second, &error);
        assert(status == STATUS_OK && sql_datum_compare(&first, &second) == 0);
    }
    buf_deinit(&printed);
    arena_deinit(&arena);
    return valid;
}

bool fuzz_round_trip(enum sql_type chosen, struct slice text) {
    struct sql_typed type = SQL_TYPED(chosen);
    struct arena arena = {0};
    struct buf printed = BUF_INIT, sent = BUF_INIT;
    struct sql_datum first, second;
    struct sql_error error = {0};
    bool valid = sql_datum_parse(&arena, NULL, type, text, &first, &error) == STATUS_OK ||
                 sql_datum_recv(&arena, type, text, &first, &error) == STATUS_OK;
    if (valid) {
        sql_datum_print(&first, NULL, &printed);
        enum status status =
            sql_datum_parse(&arena, NULL, type, buf_slice(&printed), &second, &error);
        assert(status == STATUS_OK && sql_datum_identical(&first, &second));
        sql_datum_send(&first, &sent);
        status = sql_datum_recv(&arena, type, buf_slice(&sent), &second, &error);
        assert(status == STATUS_OK && sql_datum_identical(&first, &second));
    }
    buf_deinit(&printed);
    buf_deinit(&sent);
    arena_deinit(&arena);
    return valid;
}

bool fuzz_network(uint8_t choice, struct slice text) {
    static const enum sql_type types[] = {SQL_INET, SQL_CIDR, SQL_LSN, SQL_TID};
    return fuzz_round_trip(types[choice % ARRAY_LEN(types)], text);
}

static bool decode_bytewise(struct sql_converter *converter, struct slice text, struct buf *out) {
    struct slice pending = slice_of(text.data, 0);
    struct sql_error error = {0};
    for (size_t end = 1; end <= text.len; end++) {
        pending = slice_of(text.data + end - pending.len - 1, pending.len + 1);
        if (sql_convert_piece(converter, &pending, out, &error) != STATUS_OK) return false;
    }
    return pending.len == 0;
}

bool fuzz_encoding(uint8_t choice, struct slice text) {
    static struct sql_converter *converters[SQL_ENCODING_COUNT]; /* opening one loads a module */
    int encoding = choice % SQL_ENCODING_COUNT;
    struct sql_error error = {0};
    assert(sql_encoding_find(text) < SQL_ENCODING_COUNT);
    if (!converters[encoding] &&
        sql_converter_new(encoding, &converters[encoding], &error) != STATUS_OK)
        return false;
    struct sql_converter *converter = converters[encoding];
    if (!converter) return false;
    struct buf whole = BUF_INIT, pieces = BUF_INIT;
    bool valid = sql_convert(converter, SQL_TO_UTF8, text, &whole, &error) == STATUS_OK;
    bool valid_in_pieces = decode_bytewise(converter, text, &pieces);
    assert(valid == valid_in_pieces);
    assert(!valid || slice_equal(buf_slice(&whole), buf_slice(&pieces)));
    sql_convert_lossy(converter, text, &pieces);
    enum status status =
        sql_convert_binary(converter, SQL_TO_UTF8, SQL_ARRAY(SQL_TEXT), text, &pieces, &error);
    assert(status == STATUS_OK || status == STATUS_INVALID);
    buf_deinit(&whole);
    buf_deinit(&pieces);
    return valid;
}

static struct slice source_of(const struct json *node) { return node ? node->source : SLICE_EMPTY; }

static void compare_member(struct arena *arena, const struct json *node, struct slice name,
                           bool is_canonical) {
    struct slice found;
    enum status status =
        json_scan_member(arena, node->source, name, is_canonical, &found, &(struct sql_error){0});
    assert(status == STATUS_OK && slice_equal(found, source_of(json_member(node, name))));
}

static void compare_scans(struct arena *arena, const struct json *node, bool is_canonical,
                          unsigned depth) {
    assert(json_kind_of(node->source) == node->kind);
    assert(json_scan_count(NULL, node->source) == node->count);
    for (int64_t i = -6; i < 6; i++)
        assert(slice_equal(json_scan_element(NULL, node->source, i),
                           source_of(json_element(node, i))));
    compare_member(arena, node, SLICE_LITERAL("a"), is_canonical);
    if (node->kind < JSON_ARRAY || depth == 8) return;
    for (const struct json *at = node->first; at; at = at->next) {
        compare_member(arena, node, at->name, is_canonical);
        compare_scans(arena, at, is_canonical, depth + 1);
    }
}

bool fuzz_json_scan(struct slice text) {
    enum { CANONICAL_BYTES_MAX = 1 << 16 }; /* 1e99999 is written out */
    struct arena arena = {0};
    struct sql_error error = {0};
    struct buf canonical = BUF_INIT;
    struct slice found = json_scan_element(NULL, json_trim(text), -1);
    struct json *top;
    enum status status = json_scan_member(&arena, json_trim(text), found, false, &found, &error);
    bool valid = text.len > 0 && !memchr(text.data, 0, text.len) &&
                 json_parse(&arena, text, &top, &error) == STATUS_OK;
    if (valid) {
        assert(status == STATUS_OK && slice_equal(json_trim(text), top->source));
        compare_scans(&arena, top, false, 0);
    }
    if (valid && json_put_canonical(&arena, text, &canonical, &error) == STATUS_OK &&
        canonical.len < CANONICAL_BYTES_MAX) {
        status = json_parse(&arena, buf_slice(&canonical), &top, &error);
        assert(status == STATUS_OK);
        compare_scans(&arena, top, true, 0);
    }
    buf_deinit(&canonical);
    arena_deinit(&arena);
    return valid;
}

#ifdef CAIRN_LIBFUZZER
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    if (size == 0) return 0;
    (void)fuzz_datetime(data[0], slice_of(data + 1, size - 1));
    (void)fuzz_network(data[0], slice_of(data + 1, size - 1));
    (void)fuzz_round_trip(data[0] % 2 ? SQL_JSONPATH : SQL_VARBIT, slice_of(data + 1, size - 1));
    (void)fuzz_encoding(data[0], slice_of(data + 1, size - 1));
    (void)fuzz_json_scan(slice_of(data + 1, size - 1));
    return 0;
}
#endif
