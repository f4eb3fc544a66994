/* sql_tsvector.c - building and reading a tsvector, and its text and binary formats.
 *
 * The stored bytes sort as PostgreSQL orders the values. They are the size that the value has
 * there, the number of lexemes, and for each lexeme: whether it lacks positions, its text, a NUL,
 * the number of its positions, and the positions with their weights. The last two are inverted. */
#include "sql_tsvector.h"

#include <uthash.h>

#include "pace_sort.h"
#include "scan.h"
#include "sql_format.h"

enum { WEIGHT_BITS = 2, WIRE_WEIGHT_SHIFT = 14, HEADER_BYTES = 8, STEPS_PER_LEXEME = 100 };

int sql_weight_of(int letter) {
    return is_letter(letter) && (letter | 0x20) <= 'd' ? 'd' - (letter | 0x20) : -1;
}

static struct sql_position unpack_position(uint32_t packed) {
    return (struct sql_position){packed >> WEIGHT_BITS, packed % (1 << WEIGHT_BITS)};
}

/* ---- reading --------------------------------------------------------------------------------- */

struct reader sql_tsvector_read(struct slice vector) {
    struct reader reader = reader_of(vector);
    (void)get_raw(&reader, HEADER_BYTES);
    return reader;
}

bool sql_tsvector_next(struct reader *reader, struct sql_lexeme *out) {
    if (reader->len == 0) return false;
    (void)get_u8(reader);
    out->text = get_cstring(reader);
    out->position_count = (uint16_t)~get_u16be(reader);
    out->positions = get_raw(reader, out->position_count * sizeof(uint16_t)).data;
    return reader_ok(reader);
}

uint32_t sql_tsvector_count(struct slice vector) {
    struct reader reader = reader_of(vector);
    (void)get_u32be(&reader);
    uint32_t count = get_u32be(&reader);
    return count <= vector.len ? count : 0;
}

struct sql_position sql_lexeme_position(const struct sql_lexeme *lexeme, uint32_t index) {
    return unpack_position((uint16_t)~load_u16be(lexeme->positions + index * sizeof(uint16_t)));
}

/* ---- building -------------------------------------------------------------------------------- */

struct sql_tsvector_entry {
    struct slice text;
    uint16_t *positions;
    uint32_t count;
    UT_hash_handle hh;
};

void sql_tsvector_begin(struct sql_tsvector_builder *builder, struct arena *arena) {
    *builder =
        (struct sql_tsvector_builder){.arena = arena, .positions_max = SQL_LEXEME_POSITIONS_MAX};
    arena_init_from(&builder->scratch, arena->budget);
}

/* Keeps the lowest positions, in order. Most arrive in order. */
static void add_position(struct sql_tsvector_builder *builder, struct sql_tsvector_entry *entry,
                         struct sql_position position) {
    uint32_t number = position.number < SQL_POSITION_MAX ? position.number : SQL_POSITION_MAX;
    uint16_t packed = (uint16_t)(number << WEIGHT_BITS | position.weight);
    uint32_t at = entry->count;
    while (at > 0 && unpack_position(entry->positions[at - 1]).number > number)
        at--;
    if (at > 0 && unpack_position(entry->positions[at - 1]).number == number) {
        if (packed > entry->positions[at - 1]) entry->positions[at - 1] = packed;
        return;
    }
    if (at == builder->positions_max) return;
    if (entry->count < builder->positions_max) {
        ARENA_GROW(&builder->scratch, entry->positions, entry->count);
        builder->size_bytes += sizeof packed;
        entry->count++;
    }
    memmove(&entry->positions[at + 1], &entry->positions[at],
            (entry->count - 1 - at) * sizeof packed);
    entry->positions[at] = packed;
}

enum status sql_tsvector_add(struct sql_tsvector_builder *builder, struct slice text,
                             struct sql_position position, struct sql_error *error) {
    struct sql_tsvector_entry *entry;
    TRY(sql_lexeme_check(text, error));
    HASH_FIND(hh, builder->entries, text.data, (unsigned)text.len, entry);
    if (!entry) {
        entry = ARENA_NEW(&builder->scratch, struct sql_tsvector_entry);
        entry->text = arena_dup_slice(&builder->scratch, text);
        HASH_ADD_KEYPTR(hh, builder->entries, entry->text.data, (unsigned)text.len, entry);
        builder->size_bytes += text.len;
    }
    if (position.number > 0) add_position(builder, entry, position);
    if (builder->size_bytes > SQL_TSVECTOR_MAX_BYTES)
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "string is too long for tsvector (max %d bytes)",
                             SQL_TSVECTOR_MAX_BYTES);
    (void)pace_step(arena_pace(builder->arena), STEPS_PER_LEXEME + text.len);
    return sql_arena_check(&builder->scratch, error);
}

static int compare_entries(const void *a, const void *b) {
    const struct sql_tsvector_entry *const *x = a, *const *y = b;
    return slice_compare((*x)->text, (*y)->text);
}

static struct slice encode(struct sql_tsvector_builder *builder) {
    struct pace *pace = arena_pace(builder->arena);
    uint32_t count = 0;
    void **sorted = ARENA_ARRAY(&builder->scratch, void *, HASH_COUNT(builder->entries) + 1);
    for (struct sql_tsvector_entry *entry = builder->entries; entry; entry = entry->hh.next)
        sorted[count++] = entry;
    pace_sort(pace, sorted, count, sizeof *sorted, compare_entries);
    struct buf bytes = BUF_INIT;
    uint32_t size_bytes = 4 * count;
    put_u32be(&bytes, 0);
    put_u32be(&bytes, count);
    for (uint32_t i = 0; i < count && pace_step(pace, STEPS_PER_LEXEME); i++) {
        const struct sql_tsvector_entry *entry = sorted[i];
        size_bytes += (uint32_t)entry->text.len;
        if (entry->count > 0) size_bytes += size_bytes % 2 + 2 + 2 * entry->count;
        put_u8(&bytes, entry->count == 0);
        buf_append_slice(&bytes, entry->text);
        put_u8(&bytes, 0);
        put_u16be(&bytes, (uint16_t)~entry->count);
        for (uint32_t p = 0; p < entry->count; p++)
            put_u16be(&bytes, (uint16_t)~entry->positions[p]);
    }
    store_u32be(bytes.data, size_bytes);
    struct slice vector = arena_dup_slice(builder->arena, buf_slice(&bytes));
    buf_deinit(&bytes);
    return vector;
}

enum status sql_tsvector_end(struct sql_tsvector_builder *builder, enum status status,
                             struct slice *out, struct sql_error *error) {
    if (status == STATUS_OK) *out = encode(builder);
    HASH_CLEAR(hh, builder->entries);
    arena_deinit(&builder->scratch);
    return status == STATUS_OK ? sql_arena_check(builder->arena, error) : status;
}

/* ---- lexemes --------------------------------------------------------------------------------- */

enum status sql_lexeme_check(struct slice text, struct sql_error *error) {
    if (text.len <= SQL_LEXEME_MAX_BYTES) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, "word is too long (max %d bytes)",
                         SQL_LEXEME_MAX_BYTES);
}

bool sql_lexeme_parse(struct slice *rest, const char *delimiters, struct buf *out) {
    bool quoted = scan_take(rest, '\'');
    buf_clear(out);
    while (out->len <= SQL_LEXEME_MAX_BYTES) {
        uint8_t next = scan_peek(*rest);
        if (next == 0) return !quoted && out->len > 0;
        if (!quoted && (is_blank(next) || (out->len > 0 && strchr(delimiters, next)))) break;
        if (quoted && scan_take(rest, '\'') && scan_peek(*rest) != '\'') break;
        if (scan_take(rest, '\\') && rest->len == 0) return false;
        buf_append_byte(out, rest->data[0]);
        *rest = slice_from(*rest, 1);
    }
    return out->len > 0;
}

void sql_lexeme_print(struct slice text, struct buf *out) {
    buf_append_byte(out, '\'');
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] == '\'' || text.data[i] == '\\') buf_append_byte(out, text.data[i]);
        buf_append_byte(out, text.data[i]);
    }
    buf_append_byte(out, '\'');
}

uint32_t sql_search_take_number(struct slice *rest) {
    uint32_t number = 0;
    for (; is_digit(scan_peek(*rest)); *rest = slice_from(*rest, 1))
        if (number <= UINT16_MAX) number = number * 10 + (uint32_t)(rest->data[0] - '0');
    return number;
}

enum status sql_search_syntax_error(const char *problem, struct slice text,
                                    struct sql_error *error) {
    return sql_error_set(error, SQLSTATE_SYNTAX_ERROR, "%s: \"%.*s\"", problem,
                         sql_shown_bytes(text), (const char *)text.data);
}

/* ---- formats --------------------------------------------------------------------------------- */

static void print_vector(const struct sql_datum *value, const struct sql_clock *clock,
                         struct buf *out) {
    const char *separator = "";
    struct sql_lexeme lexeme;
    for (struct reader at = sql_tsvector_read(value->text); sql_tsvector_next(&at, &lexeme);) {
        buf_append_string(out, separator);
        separator = " ";
        sql_lexeme_print(lexeme.text, out);
        for (uint32_t i = 0; i < lexeme.position_count; i++) {
            struct sql_position position = sql_lexeme_position(&lexeme, i);
            buf_printf(out, "%c%u", i == 0 ? ':' : ',', position.number);
            if (position.weight > 0) put_u8(out, (uint8_t)SQL_WEIGHT_LETTERS[position.weight]);
        }
        pace_give_way(clock ? clock->pace : NULL, STEPS_PER_LEXEME * (1UL + lexeme.position_count));
    }
}

/* PostgreSQL lets a later letter replace a D, and ignores digits after a letter. */
static uint32_t take_weight(struct slice *rest) {
    int weight = 0;
    while (weight == 0) {
        weight = sql_weight_of(scan_peek(*rest) == '*' ? 'A' : scan_peek(*rest));
        if (weight < 0) return 0;
        *rest = slice_from(*rest, 1);
        (void)sql_search_take_number(rest);
    }
    return (uint32_t)weight;
}

/* "1,5A,7", after the colon. */
static enum status parse_positions(struct sql_tsvector_builder *builder, struct slice lexeme,
                                   struct slice text, struct slice *rest, struct sql_error *error) {
    do {
        if (!is_digit(scan_peek(*rest)))
            return sql_search_syntax_error("syntax error in tsvector", text, error);
        struct sql_position position = {sql_search_take_number(rest), 0};
        if (position.number == 0)
            return sql_search_syntax_error("wrong position info in tsvector", text, error);
        position.weight = take_weight(rest);
        TRY(sql_tsvector_add(builder, lexeme, position, error));
    } while (scan_take(rest, ','));
    if (rest->len == 0 || is_blank(rest->data[0])) return STATUS_OK;
    return sql_search_syntax_error("syntax error in tsvector", text, error);
}

static enum status parse_vector(const struct sql_input *input, struct slice text,
                                struct sql_datum *out, struct sql_error *error) {
    struct sql_tsvector_builder builder;
    struct buf lexeme = BUF_INIT;
    enum status status = STATUS_OK;
    sql_tsvector_begin(&builder, input->arena);
    for (struct slice rest = text; status == STATUS_OK && (rest = scan_blanks(rest)).len > 0;) {
        if (!sql_lexeme_parse(&rest, ":", &lexeme))
            status = sql_search_syntax_error("syntax error in tsvector", text, error);
        else if (scan_take(&rest, ':'))
            status = parse_positions(&builder, buf_slice(&lexeme), text, &rest, error);
        else
            status = sql_tsvector_add(&builder, buf_slice(&lexeme), SQL_NO_POSITION, error);
    }
    buf_deinit(&lexeme);
    return sql_tsvector_end(&builder, status, &out->text, error);
}

static void send_vector(const struct sql_datum *value, struct buf *out) {
    struct sql_lexeme lexeme;
    put_u32be(out, sql_tsvector_count(value->text));
    for (struct reader at = sql_tsvector_read(value->text); sql_tsvector_next(&at, &lexeme);) {
        buf_append_slice(out, lexeme.text);
        put_u8(out, 0);
        put_u16be(out, (uint16_t)lexeme.position_count);
        for (uint32_t i = 0; i < lexeme.position_count; i++) {
            struct sql_position position = sql_lexeme_position(&lexeme, i);
            put_u16be(out, (uint16_t)(position.weight << WIRE_WEIGHT_SHIFT | position.number));
        }
    }
}

static enum status recv_lexemes(struct sql_tsvector_builder *builder, struct slice bytes,
                                struct sql_error *error) {
    struct reader reader = reader_of(bytes);
    for (uint32_t lexemes = get_u32be(&reader); lexemes > 0; lexemes--) {
        struct slice text = get_cstring(&reader);
        if (text.len == 0 || !sql_text_valid(text)) return sql_binary_error(SQL_TSVECTOR, error);
        TRY(sql_tsvector_add(builder, text, SQL_NO_POSITION, error));
        for (uint32_t left = get_u16be(&reader); left > 0 && reader_ok(&reader); left--) {
            uint32_t packed = get_u16be(&reader);
            struct sql_position position = {packed & SQL_POSITION_MAX, packed >> WIRE_WEIGHT_SHIFT};
            TRY(sql_tsvector_add(builder, text, position, error));
        }
    }
    return reader_done(&reader) ? STATUS_OK : sql_binary_error(SQL_TSVECTOR, error);
}

static enum status recv_vector(const struct sql_input *input, struct slice bytes,
                               struct sql_datum *out, struct sql_error *error) {
    struct sql_tsvector_builder builder;
    sql_tsvector_begin(&builder, input->arena);
    return sql_tsvector_end(&builder, recv_lexemes(&builder, bytes, error), &out->text, error);
}

const struct sql_format sql_format_tsvector = {print_vector, parse_vector, send_vector, recv_vector,
                                               NULL};
