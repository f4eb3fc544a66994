/* sql_encoding.c - encoding names, and conversion through iconv. */
#include "sql_encoding.h"

#include <errno.h>
#include <iconv.h>
#include <stdio.h>

#include "mem.h"
#include "scan.h"
#include "sql_datetime.h"
#include "sql_text.h"

static const struct encoding {
    const char *name;
    const char *iconv_name; /* NULL: not converted */
    const char *spellings;  /* each between blanks */
} encodings[SQL_ENCODING_COUNT] = {
    {"SQL_ASCII", NULL, " sqlascii "},
#ifdef _LIBICONV_VERSION /* which lacks the variant with vendor characters */
    {"EUC_JP", "EUC-JP", " eucjp "},
#else
    {"EUC_JP", "EUC-JP-MS", " eucjp "},
#endif
    {"EUC_CN", "EUC-CN", " euccn "},
    {"EUC_KR", "EUC-KR", " euckr "},
    {"EUC_TW", "EUC-TW", " euctw "},
    {"EUC_JIS_2004", NULL, " eucjis2004 "},
    {"UTF8", NULL, " utf8 unicode "},
    {"MULE_INTERNAL", NULL, " muleinternal "},
    {"LATIN1", "ISO-8859-1", " latin1 iso88591 "},
    {"LATIN2", "ISO-8859-2", " latin2 iso88592 "},
    {"LATIN3", "ISO-8859-3", " latin3 iso88593 "},
    {"LATIN4", "ISO-8859-4", " latin4 iso88594 "},
    {"LATIN5", "ISO-8859-9", " latin5 iso88599 "},
    {"LATIN6", "ISO-8859-10", " latin6 iso885910 "},
    {"LATIN7", "ISO-8859-13", " latin7 iso885913 "},
    {"LATIN8", "ISO-8859-14", " latin8 iso885914 "},
    {"LATIN9", "ISO-8859-15", " latin9 iso885915 "},
    {"LATIN10", "ISO-8859-16", " latin10 iso885916 "},
    {"WIN1256", "CP1256", " win1256 windows1256 "},
    {"WIN1258", "CP1258", " win1258 windows1258 "},
    {"WIN866", "CP866", " win866 windows866 alt "},
    {"WIN874", "CP874", " win874 windows874 "},
    {"KOI8R", "KOI8-R", " koi8r koi8 "},
    {"WIN1251", "CP1251", " win1251 windows1251 win "},
    {"WIN1252", "CP1252", " win1252 windows1252 "},
    {"ISO_8859_5", "ISO-8859-5", " iso88595 "},
    {"ISO_8859_6", "ISO-8859-6", " iso88596 "},
    {"ISO_8859_7", "ISO-8859-7", " iso88597 "},
    {"ISO_8859_8", "ISO-8859-8", " iso88598 "},
    {"WIN1250", "CP1250", " win1250 windows1250 "},
    {"WIN1253", "CP1253", " win1253 windows1253 "},
    {"WIN1254", "CP1254", " win1254 windows1254 "},
    {"WIN1255", "CP1255", " win1255 windows1255 "},
    {"WIN1257", "CP1257", " win1257 windows1257 "},
    {"KOI8U", "KOI8-U", " koi8u "},
    {"SJIS", "CP932", " sjis shiftjis mskanji win932 windows932 "},
    {"BIG5", "BIG5", " big5 win950 windows950 "},
    {"GBK", "GBK", " gbk win936 windows936 "},
    {"UHC", "CP949", " uhc win949 windows949 "},
    {"GB18030", "GB18030", " gb18030 "},
    {"JOHAB", NULL, " johab "},
    {"SHIFT_JIS_2004", NULL, " shiftjis2004 "},
};

struct sql_converter {
    const char *name;
    iconv_t descriptors[2]; /* by direction */
    /* iconv would merge a letter and its accent in these encodings; PostgreSQL does not. */
    bool decodes_bytewise;
    bool lacks_tags; /* U+E0000 to U+E007F, which iconv would drop without an error */
};

int sql_encoding_find(struct slice name) {
    uint8_t spelling[64];
    size_t len = 0;
    if (name.len >= sizeof spelling) return -1;
    for (size_t i = 0; i < name.len; i++)
        if (is_letter(name.data[i]) || is_digit(name.data[i])) spelling[len++] = name.data[i];
    for (int i = 0; i < SQL_ENCODING_COUNT && len > 0; i++)
        if (sql_is_among(slice_of(spelling, len), encodings[i].spellings)) return i;
    return -1;
}

const char *sql_encoding_name(int64_t encoding) {
    return encoding >= 0 && encoding < SQL_ENCODING_COUNT ? encodings[encoding].name : "";
}

static bool is_open(iconv_t descriptor) { return (intptr_t)descriptor != -1; }

enum status sql_converter_new(int encoding, struct sql_converter **out, struct sql_error *error) {
    const struct encoding *known = &encodings[encoding];
    *out = NULL;
    if (encoding == SQL_ENCODING_UTF8 || encoding == SQL_ENCODING_ASCII) return STATUS_OK;
    if (known->iconv_name) {
        struct sql_converter *converter = MEM_NEW(struct sql_converter);
        converter->name = known->name;
        converter->decodes_bytewise =
            sql_is_among(slice_of_string(known->name), " WIN1255 WIN1258 ");
        converter->lacks_tags = strcmp(known->name, "GB18030") != 0;
        converter->descriptors[SQL_TO_UTF8] = iconv_open("UTF-8", known->iconv_name);
        converter->descriptors[SQL_FROM_UTF8] = iconv_open(known->iconv_name, "UTF-8");
        if (is_open(converter->descriptors[SQL_TO_UTF8]) &&
            is_open(converter->descriptors[SQL_FROM_UTF8])) {
            *out = converter;
            return STATUS_OK;
        }
        sql_converter_free(converter);
    }
    return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "conversion between %s and UTF8 is not supported", known->name);
}

void sql_converter_free(struct sql_converter *converter) {
    if (!converter) return;
    for (size_t i = 0; i < ARRAY_LEN(converter->descriptors); i++)
        if (is_open(converter->descriptors[i])) (void)iconv_close(converter->descriptors[i]);
    mem_free(converter);
}

/* The offset of the first tag character that starts in the first `len` bytes, or `len`. */
static size_t find_tag(struct slice text, size_t len) {
    for (size_t i = 0; i < len && i + 2 < text.len; i++)
        if (text.data[i] == 0xF3 && text.data[i + 1] == 0xA0 && text.data[i + 2] <= 0x81) return i;
    return len;
}

/* Consumes as much of *text as it can. Returns 0, EILSEQ, or EINVAL for an incomplete character. */
static int run_iconv(struct sql_converter *converter, enum sql_direction direction,
                     struct slice *text, struct buf *out) {
    enum { CHUNK_BYTES = 1024, GROWTH_MAX = 4 };
    iconv_t descriptor = converter->descriptors[direction];
    size_t chunk_bytes = converter->decodes_bytewise && direction == SQL_TO_UTF8 ? 1 : CHUNK_BYTES;
    while (text->len > 0) {
        char converted[CHUNK_BYTES * GROWTH_MAX], *to = converted,
                                                  *from = (char *)(uintptr_t)text->data;
        bool last = text->len <= chunk_bytes;
        size_t len = last ? text->len : chunk_bytes;
        if (direction == SQL_FROM_UTF8 && converter->lacks_tags) len = find_tag(*text, len);
        if (len == 0) return EILSEQ;
        size_t left = len, room = sizeof converted;
        int failure = iconv(descriptor, &from, &left, &to, &room) == (size_t)-1 ? errno : 0;
        (void)iconv(descriptor, NULL, NULL, &to, &room);
        buf_append(out, converted, sizeof converted - room);
        *text = slice_from(*text, len - left);
        if (failure != 0 && (last || left == len)) return failure;
    }
    return 0;
}

static enum status refuse_character(const struct sql_converter *converter,
                                    enum sql_direction direction, struct slice rest,
                                    struct sql_error *error) {
    if (direction == SQL_TO_UTF8)
        return sql_error_set(error, "22021", "invalid byte sequence for encoding \"%s\": 0x%02x",
                             converter->name, rest.data[0]);
    struct buf bytes = BUF_INIT;
    for (size_t i = 0; i < sql_utf8_offset(rest, 1); i++)
        buf_printf(&bytes, " 0x%02x", rest.data[i]);
    enum status status = sql_error_set(error, "22P05",
                                       "character with byte sequence%.*s in encoding \"UTF8\" has "
                                       "no equivalent in encoding \"%s\"",
                                       (int)bytes.len, (const char *)bytes.data, converter->name);
    buf_deinit(&bytes);
    return status;
}

enum status sql_convert(struct sql_converter *converter, enum sql_direction direction,
                        struct slice text, struct buf *out, struct sql_error *error) {
    if (sql_text_is_ascii(text))
        buf_append_slice(out, text);
    else if (run_iconv(converter, direction, &text, out) != 0)
        return refuse_character(converter, direction, text, error);
    return STATUS_OK;
}

enum status sql_convert_piece(struct sql_converter *converter, struct slice *text, struct buf *out,
                              struct sql_error *error) {
    if (run_iconv(converter, SQL_TO_UTF8, text, out) != EILSEQ) return STATUS_OK;
    return refuse_character(converter, SQL_TO_UTF8, *text, error);
}

void sql_convert_lossy(struct sql_converter *converter, struct slice text, struct buf *out) {
    while (run_iconv(converter, SQL_FROM_UTF8, &text, out) != 0) {
        buf_append_byte(out, '?');
        do
            text = slice_from(text, 1);
        while (text.len > 0 && (text.data[0] & 0xC0) == 0x80);
    }
}

enum status sql_convert_field(struct sql_converter *converter, enum sql_direction direction,
                              enum sql_type type, struct reader *fields, struct buf *out,
                              struct sql_error *error) {
    uint32_t len = get_u32be(fields);
    struct slice value = get_raw(fields, len == UINT32_MAX ? 0 : len);
    if (!reader_ok(fields)) return sql_binary_error(type, error);
    put_u32be(out, len);
    if (len == UINT32_MAX) return STATUS_OK;
    size_t start = out->len;
    TRY(sql_convert_binary(converter, direction, type, value, out, error));
    store_u32be(out->data + start - sizeof len, (uint32_t)(out->len - start));
    return STATUS_OK;
}

static enum status convert_array(struct sql_converter *converter, enum sql_direction direction,
                                 enum sql_type type, struct slice bytes, struct buf *out,
                                 struct sql_error *error) {
    enum { HEADER_BYTES = 12, DIMENSION_BYTES = 8 };
    struct reader header = reader_of(bytes), elements = header;
    size_t dimensions = get_u32be(&header);
    buf_append_slice(out, get_raw(&elements, HEADER_BYTES + dimensions * DIMENSION_BYTES));
    while (!reader_done(&elements))
        TRY(sql_convert_field(converter, direction, sql_type_element(type), &elements, out, error));
    return STATUS_OK;
}

enum status sql_convert_binary(struct sql_converter *converter, enum sql_direction direction,
                               enum sql_type type, struct slice bytes, struct buf *out,
                               struct sql_error *error) {
    if (sql_type_is_array(type))
        return convert_array(converter, direction, type, bytes, out, error);
    /* The version byte of jsonb is ASCII, and survives. */
    if (sql_type_is_string(type) || sql_type_info(type)->category == 'E' || type == SQL_UNKNOWN ||
        type == SQL_JSON || type == SQL_JSONB || type == SQL_JSONPATH)
        return sql_convert(converter, direction, bytes, out, error);
    buf_append_slice(out, bytes);
    return STATUS_OK;
}

enum status sql_convert_input(struct sql_converter *converter, struct arena *arena,
                              enum sql_type type, struct slice *bytes, struct sql_error *error) {
    if (!converter || sql_text_is_ascii(*bytes)) return STATUS_OK;
    struct buf converted = BUF_INIT;
    TRY(sql_budget_check(arena->budget, 3 * (uint64_t)bytes->len, error));
    enum status status =
        sql_convert_binary(converter, SQL_TO_UTF8, type, *bytes, &converted, error);
    if (status == STATUS_OK) *bytes = arena_dup_slice(arena, buf_slice(&converted));
    buf_deinit(&converted);
    return status;
}
