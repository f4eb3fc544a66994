/* function_samples.c - see the header. */
#include "function_samples.h"

#include "harness.h"
#include "mem.h"

/* The text of a value: `first`, then `unit` many times, then `last`. A unit is a format for its
 * number. Without one, the value is `first`. */
struct shape {
    enum sql_type type;
    const char *first, *unit, *last;
};

#define WORD(type, text) {(type), (text), NULL, NULL}
#define LONG(unit) {SQL_TEXT, "", (unit), ""}

/* clang-format off */
static const struct shape shapes[] = {
    WORD(SQL_TEXT, ""), WORD(SQL_TEXT, "x"), WORD(SQL_TEXT, ","), WORD(SQL_TEXT, "g"),
    WORD(SQL_TEXT, "hex"), WORD(SQL_TEXT, "escape"), WORD(SQL_TEXT, "base64"),
    WORD(SQL_TEXT, "UTF8"), WORD(SQL_TEXT, "NFKD"), WORD(SQL_TEXT, "sha256"), WORD(SQL_TEXT, "UTC"),
    WORD(SQL_TEXT, "usage"), WORD(SQL_TEXT, "create"), WORD(SQL_TEXT, "$1$a"),
    WORD(SQL_TEXT, "day"), WORD(SQL_TEXT, "hour"), WORD(SQL_TEXT, "md5"),
    WORD(SQL_TEXT, "((((((((((.*))))))))))"),
    WORD(SQL_TEXT, "(?:(x)|y)*"), WORD(SQL_TEXT, "%200000000s"), WORD(SQL_TEXT, "english_stem"),
    WORD(SQL_TEXT, "MaxFragments=100000, MaxWords=2, MinWords=1"),
    {SQL_TEXT, "StartSel=", "x", ", HighlightAll=true"},
    LONG("x"), LONG(","), LONG("x "), LONG("w%zu "), LONG("x."), LONG("x-"), LONG("9"), LONG("'"),
    LONG("\\"), LONG("\1"), LONG("\xEF\xB7\xBA"), LONG("%%1$s"), LONG("%%1$L"), LONG("\\&"),
    LONG("(x)"), LONG("Month"), LONG("J"), LONG("_"),
    WORD(SQL_NAME, "UTF8"), WORD(SQL_NAME, "LATIN1"), WORD(SQL_CHAR, "a"),
    {SQL_VARCHAR, "", "x", ""}, {SQL_BPCHAR, "", "x", ""}, WORD(SQL_BPCHAR, "x"),
    {SQL_NODE_TREE, "", "x", ""}, {SQL_UNKNOWN, "", "x", ""},
    WORD(SQL_BYTEA, ""), WORD(SQL_BYTEA, "x"), {SQL_BYTEA, "\\x", "ff", ""},
    {SQL_BYTEA, "", "x", ""},
    WORD(SQL_BIT, "1"), {SQL_BIT, "", "1", ""}, WORD(SQL_VARBIT, "1"), {SQL_VARBIT, "", "1", ""},

    WORD(SQL_BOOL, "true"), WORD(SQL_BOOL, "false"), WORD(SQL_INT2, "1"), WORD(SQL_INT2, "32767"),
    WORD(SQL_INT4, "1"), WORD(SQL_INT4, "0"), WORD(SQL_INT4, "10000"), WORD(SQL_INT4, "30000000"),
    WORD(SQL_INT4, "-30000000"), WORD(SQL_INT8, "1"), WORD(SQL_INT8, "30000000"),
    WORD(SQL_FLOAT4, "1"), WORD(SQL_FLOAT8, "1"), WORD(SQL_FLOAT8, "0.5"),
    WORD(SQL_FLOAT8, "1e300"),
    WORD(SQL_NUMERIC, "1"), WORD(SQL_NUMERIC, "2"), WORD(SQL_NUMERIC, "1e100000"),
    WORD(SQL_NUMERIC, "1e-16000"),
    WORD(SQL_OID, "1"), WORD(SQL_XID, "1"), WORD(SQL_TID, "(01020304050607)"),
    WORD(SQL_REGCLASS, "1"),
    WORD(SQL_REGTYPE, "1"), WORD(SQL_REGPROC, "1"), WORD(SQL_REGNAMESPACE, "1"),
    WORD(SQL_REGROLE, "1"), WORD(SQL_REGCONFIG, "english"), WORD(SQL_DATE, "2020-01-01"),
    WORD(SQL_TIME, "12:00"), WORD(SQL_TIMESTAMP, "2020-01-01"), WORD(SQL_TIMESTAMPTZ, "2020-01-01"),
    WORD(SQL_INTERVAL, "1 hour"), WORD(SQL_UUID, "00000000-0000-0000-0000-000000000001"),
    WORD(SQL_INET, "10.0.0.1/8"), WORD(SQL_CIDR, "10.0.0.0/8"), WORD(SQL_LSN, "1/1"),
    WORD(SQL_POINT, "(1,1)"), {SQL_INT2VECTOR, "", "1 ", "1"}, {SQL_OIDVECTOR, "", "1 ", "1"},

    WORD(SQL_ARRAY(SQL_TEXT), "{0}"), WORD(SQL_ARRAY(SQL_TEXT), "{a,b}"),
    {SQL_ARRAY(SQL_TEXT), "{", "NULL,", "x,x}"}, {SQL_ARRAY(SQL_TEXT), "{", "0,0,", "0,0}"},
    {SQL_ARRAY(SQL_TEXT), "{", "w%zu,", "x}"}, {SQL_ARRAY(SQL_TEXT), "{a,", "\1", "}"},
    {SQL_ARRAY(SQL_TEXT), "{", "=r/x,", "=r/x}"},
    WORD(SQL_ARRAY(SQL_TEXT), "{-30000000}"), WORD(SQL_ARRAY(SQL_TEXT), "{a,30000000}"),
    WORD(SQL_ARRAY(SQL_INT4), "{1}"), WORD(SQL_ARRAY(SQL_INT4), "{30000000}"),
    WORD(SQL_ARRAY(SQL_INT4), "{10000}"), {SQL_ARRAY(SQL_INT4), "{", "1,", "1}"},
    {SQL_ARRAY(SQL_NUMERIC), "{", "1e1000,", "1}"}, {SQL_ARRAY(SQL_FLOAT8), "{", "1e300,", "1}"},
    WORD(SQL_ARRAY(SQL_FLOAT8), "{0.5}"), {SQL_ARRAY(SQL_FLOAT8), "{", "0.5,", "1}"},
    WORD(SQL_ARRAY(SQL_FLOAT4), "{0.1,0.2,0.4,1}"),

#define DOCUMENTS(type)                                                                            \
    WORD(type, "1"), WORD(type, "{}"), WORD(type, "[1]"), {type, "[", "0,", "0]"},                 \
    {type, "{", "\"%zu\":0,", "\"a\":[]}"}, {type, "\"", "x ", "\""},                              \
    {type, "{\"a\":\"", "x", "\"}"},                                                               \
    {type, "[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[", "0,", "0]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]"}
    DOCUMENTS(SQL_JSON), DOCUMENTS(SQL_JSONB), {SQL_JSON, "[", "1e100000,", "0]"},
    WORD(SQL_JSONPATH, "$"), WORD(SQL_JSONPATH, "$[*]"), WORD(SQL_JSONPATH, "$.*"),
    WORD(SQL_JSONPATH, "$[*] == $[*]"), WORD(SQL_JSONPATH, "$[*] ? (@ == $[*] || @ < 1e1000)"),
    WORD(SQL_JSONPATH, "$.* ? (@ like_regex \"x\")"), WORD(SQL_JSONPATH, "$[*] ? (@ != $a)"),
    {SQL_JSONPATH, "$", "[*]", ""}, {SQL_JSONPATH, "$ ? (@ == 1", " || @ == 1e1000", ")"},
    WORD(SQL_TSVECTOR, "x:1"), {SQL_TSVECTOR, "", "w%zu:1,2 ", "x"},
    {SQL_TSVECTOR, "", "x:%zu ", "x"},
    WORD(SQL_TSQUERY, "x"), WORD(SQL_TSQUERY, "w:* <-> w:*"), {SQL_TSQUERY, "", "w%zu|", "x"},
    {SQL_TSQUERY, "", "w:*&", "x"}, {SQL_TSQUERY, "", "x<->", "x"},
};
/* clang-format on */

/* A type may limit its values, and the text of one may be shorter than its stored form. */
static bool add(struct arena *arena, enum sql_type type, struct slice text, size_t size_bytes,
                const char *name, struct samples *by_type) {
    struct samples *samples = &by_type[type];
    struct sql_datum value;
    struct sql_error ignored;
    struct arena scratch;
    struct budget budget;
    budget_init(&budget, "samples", 200 * size_bytes + (1 << 20), NULL);
    arena_init_from(&scratch, &budget);
    bool is_bytes = sql_type_storage(type) == SQL_STORE_BYTES;
    bool fits =
        sql_datum_parse(&scratch, NULL, SQL_TYPED(type), text, &value, &ignored) == STATUS_OK &&
        (!is_bytes || value.text.len <= size_bytes + 100);
    if (fits) {
        assert_true(samples->count < SAMPLES_MAX);
        samples->names[samples->count] = name;
        samples->values[samples->count++] = sql_datum_dup(arena, &value);
    }
    arena_deinit(&scratch);
    budget_deinit(&budget);
    return fits;
}

static void write_shape(const struct shape *shape, size_t size_bytes, struct buf *text) {
    buf_clear(text);
    buf_append_string(text, shape->first);
    if (shape->unit == NULL) return;
    bool is_format = strchr(shape->unit, '%') != NULL;
    for (size_t i = 1; text->len < size_bytes; i++) {
        if (is_format)
            buf_printf(text, shape->unit, i);
        else
            buf_append_string(text, shape->unit);
    }
    buf_append_string(text, shape->last);
}

void samples_make(struct arena *arena, size_t size_bytes, struct samples *by_type) {
    struct buf text = BUF_INIT;
    for (size_t i = 0; i < ARRAY_LEN(shapes); i++) {
        const struct shape *shape = &shapes[i];
        const char *name = shape->unit == NULL ? shape->first
                                               : arena_printf(arena, "%s%s...%s", shape->first,
                                                              shape->unit, shape->last);
        for (size_t len = size_bytes;; len /= 2) {
            if (len == 0) fail_msg("%s is no %s", name, sql_type_info(shape->type)->name);
            write_shape(shape, len, &text);
            if (add(arena, shape->type, buf_slice(&text), size_bytes, name, by_type)) break;
        }
    }
    for (enum sql_type type = 0; type < SQL_SCALAR_COUNT; type++) {
        if (by_type[SQL_ARRAY(type)].count > 0 || by_type[type].count == 0) continue;
        struct shape nulls = {SQL_ARRAY(type), "{", "NULL,", "NULL}"};
        write_shape(&nulls, size_bytes, &text);
        (void)add(arena, nulls.type, buf_slice(&text), size_bytes, "{NULL,...}", by_type);
        (void)add(arena, nulls.type, SLICE_LITERAL("{}"), size_bytes, "{}", by_type);
    }
    buf_deinit(&text);
}

void samples_as_texts(struct arena *arena, size_t size_bytes, enum sql_type type,
                      struct samples *out) {
    struct buf text = BUF_INIT;
    out->count = 0;
    for (size_t i = 0; i < ARRAY_LEN(shapes); i++) {
        if (shapes[i].type != (type == SQL_JSONB ? SQL_JSON : type)) continue;
        write_shape(&shapes[i], size_bytes, &text);
        out->names[out->count] = shapes[i].unit ? shapes[i].unit : shapes[i].first;
        out->values[out->count++] =
            sql_datum_text(SQL_TEXT, arena_dup_slice(arena, buf_slice(&text)));
    }
    buf_deinit(&text);
}
