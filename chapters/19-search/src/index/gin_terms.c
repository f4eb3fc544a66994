/* gin_terms.c - values into terms, by operator class, and terms into keys. */
#include "gin_terms.h"

#include "pace_sort.h"
#include "row_codec.h"
#include "sql_array.h"
#include "sql_json.h"
#include "sql_tsvector.h"
#include "trigram.h"

enum { STEPS_A_TERM = 100 };

void gin_terms_add(struct gin_terms *terms, struct slice term) {
    if (term.len > GIN_TERM_BYTES) {
        uint8_t *cut = arena_alloc(terms->arena, GIN_TERM_BYTES + sizeof(uint64_t));
        memcpy(cut, term.data, GIN_TERM_BYTES);
        store_u64be(cut + GIN_TERM_BYTES, checksum64(term, 0));
        term = slice_of(cut, GIN_TERM_BYTES + sizeof(uint64_t));
    }
    ARENA_GROW(terms->arena, terms->items, terms->count);
    terms->items[terms->count++] = term;
}

static int compare_terms(const void *a, const void *b) {
    return slice_compare(*(const struct slice *)a, *(const struct slice *)b);
}

enum status gin_terms_sort(struct gin_terms *terms, struct sql_error *error) {
    struct pace *pace = arena_pace(terms->arena);
    uint32_t kept = 1;
    while (kept < terms->count && compare_terms(&terms->items[kept - 1], &terms->items[kept]) < 0)
        kept++;
    if (kept >= terms->count) return STATUS_OK; /* as lexemes usually are */
    pace_sort(pace, terms->items, terms->count, sizeof(*terms->items), compare_terms);
    kept = 1;
    for (uint32_t i = 1; i < terms->count && pace_step(pace, STEPS_A_TERM); i++)
        if (!slice_equal(terms->items[kept - 1], terms->items[i]))
            terms->items[kept++] = terms->items[i];
    terms->count = kept;
    return sql_pace_check(pace, error);
}

/* For each turn of a loop over a client's value. */
static enum status step(const struct gin_terms *terms, struct sql_error *error) {
    struct pace *pace = arena_pace(terms->arena);
    if (!pace_step(pace, STEPS_A_TERM)) return sql_pace_check(pace, error);
    return sql_arena_check(terms->arena, error);
}

/* ---- scalars and arrays ---------------------------------------------------------------------- */

/* Equal values have the same term, and terms sort as their values do. */
static void add_scalar(struct gin_terms *terms, const struct sql_datum *value) {
    struct buf key = BUF_INIT;
    row_key_put(&key, value);
    gin_terms_add(terms, arena_dup_slice(terms->arena, buf_slice(&key)));
    buf_deinit(&key);
}

enum status gin_terms_of_elements(struct gin_terms *terms, const struct sql_datum *array,
                                  struct sql_error *error) {
    struct sql_array opened;
    TRY(sql_array_open(terms->arena, array, &opened, error));
    for (uint32_t i = 0; i < opened.count; i++) {
        if (!opened.elements[i].is_null) add_scalar(terms, &opened.elements[i]);
        TRY(step(terms, error));
    }
    return STATUS_OK;
}

/* ---- jsonb ----------------------------------------------------------------------------------- */

enum json_tag { TAG_KEY = 'k', TAG_PATH = 'p' };

void gin_terms_add_json_key(struct gin_terms *terms, struct slice key) {
    uint8_t *term = arena_alloc(terms->arena, key.len + 1);
    term[0] = TAG_KEY;
    if (key.len > 0) memcpy(term + 1, key.data, key.len);
    gin_terms_add(terms, slice_of(term, key.len + 1));
}

/* What the operator ? finds. */
static enum status add_json_keys(struct gin_terms *terms, const struct json *top,
                                 struct sql_error *error) {
    if (top->kind == JSON_STRING) gin_terms_add_json_key(terms, top->text);
    for (const struct json *at = top->kind >= JSON_ARRAY ? top->first : NULL; at; at = at->next) {
        if (at->is_member || at->kind == JSON_STRING)
            gin_terms_add_json_key(terms, at->is_member ? at->name : at->text);
        TRY(step(terms, error));
    }
    return STATUS_OK;
}

/* jsonb prints numbers without an exponent, so equal ones differ only in trailing zeros. */
static struct slice scalar_text(const struct json *node) {
    struct slice text = node->source;
    if (node->kind != JSON_NUMBER || memchr(text.data, '.', text.len) == NULL) return text;
    while (text.data[text.len - 1] == '0')
        text.len--;
    text.len -= text.data[text.len - 1] == '.';
    return text;
}

/* One term for each scalar: a hash of the member names that lead to it, and of its text. Arrays
 * leave no trace in it, because containment ignores positions. */
static enum status add_json_paths(struct gin_terms *terms, const struct json *node,
                                  struct sql_error *error) {
    uint64_t *parents = NULL; /* the hash of the path to each open container */
    size_t depth = 0, depth_max = 0;
    for (;;) {
        uint64_t hash = depth > 0 ? parents[depth - 1] : 0;
        TRY(step(terms, error));
        if (node->is_member) hash = checksum64(node->name, hash + 1);
        if (node->kind < JSON_ARRAY) {
            uint8_t *term = arena_alloc(terms->arena, 1 + sizeof(hash));
            term[0] = TAG_PATH;
            store_u64be(term + 1, checksum64(scalar_text(node), hash));
            gin_terms_add(terms, slice_of(term, 1 + sizeof(hash)));
        } else if (node->first != NULL) {
            if (depth == depth_max) ARENA_GROW(terms->arena, parents, depth_max++);
            parents[depth++] = hash;
            node = node->first;
            continue;
        }
        for (; depth > 0 && node->next == NULL; depth--)
            node = node->parent;
        if (depth == 0) return STATUS_OK;
        node = node->next;
    }
}

static enum status add_json(struct gin_terms *terms, struct slice text, bool with_keys,
                            struct sql_error *error) {
    struct json *top;
    TRY(json_parse(terms->arena, text, &top, error));
    if (with_keys) TRY(add_json_keys(terms, top, error));
    return add_json_paths(terms, top, error);
}

/* ---- any class ------------------------------------------------------------------------------- */

void gin_terms_add_trigrams(struct gin_terms *terms, const struct trigrams *trigrams) {
    for (uint32_t i = 0; i < trigrams->count; i++)
        gin_terms_add(terms, trigram_text(terms->arena, trigrams->items[i]));
}

enum status gin_terms_of_value(struct gin_terms *terms, enum sql_gin_class class,
                               const struct sql_datum *value, struct sql_error *error) {
    struct sql_lexeme lexeme;
    struct trigrams trigrams;
    switch (class) {
    case SQL_GIN_TSVECTOR:
        for (struct reader at = sql_tsvector_read(value->text); sql_tsvector_next(&at, &lexeme);)
            gin_terms_add(terms, lexeme.text);
        break;
    case SQL_GIN_JSONB:
    case SQL_GIN_JSONB_PATH:
        return add_json(terms, value->text, class == SQL_GIN_JSONB, error);
    case SQL_GIN_ARRAY:
        TRY(gin_terms_of_elements(terms, value, error));
        if (terms->count == 0) gin_terms_add(terms, SLICE_EMPTY);
        break;
    case SQL_GIN_TRIGRAM:
        TRY(trigrams_of_text(terms->arena, value->text, &trigrams, error));
        gin_terms_add_trigrams(terms, &trigrams);
        break;
    case SQL_GIN_SCALAR:
        add_scalar(terms, value);
        break;
    }
    return step(terms, error);
}

/* ---- the entries of a row -------------------------------------------------------------------- */

struct entry_maker {
    struct arena *arena;
    const struct sql_table *table;
    const struct sql_index *index;
    const struct sql_datum *row;
    struct sql_batch batch; /* the row again, once an expression has needed it */
    struct buf key, row_key;
};

/* Like those of other indexes, expressions are computed without a session. */
static enum status compute(struct entry_maker *maker, const struct sql_expr *expr,
                           struct sql_datum *out, struct sql_error *error) {
    struct sql_eval_context context = {.arena = maker->arena, .row = &maker->batch};
    uint32_t count = maker->table->column_count;
    if (maker->batch.columns == NULL) {
        maker->batch.columns = ARENA_ARRAY(maker->arena, struct sql_column, count);
        maker->batch.column_count = count;
        for (uint32_t c = 0; c < count; c++) {
            sql_column_init(&maker->batch.columns[c], maker->arena,
                            maker->table->columns[c].type.type, 1);
            sql_column_set(&maker->batch.columns[c], 0, &maker->row[c]);
        }
        sql_batch_set_rows(&maker->batch, 1);
    }
    return sql_expr_eval_datum(expr, &context, out, error);
}

static enum status find_terms(struct entry_maker *maker, const struct sql_index_column *column,
                              struct gin_terms *terms, struct sql_error *error) {
    struct sql_datum value;
    if (column->bound != NULL)
        TRY(compute(maker, column->bound, &value, error));
    else
        value = maker->row[column->column];
    if (value.is_null) return STATUS_OK;
    TRY(gin_terms_of_value(terms, sql_gin_class_of(column), &value, error));
    TRY(gin_terms_sort(terms, error));
    if (terms->count <= GIN_TERMS_MAX) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                         "value has %u terms for index \"%s\", maximum is %d", terms->count,
                         maker->index->name, GIN_TERMS_MAX);
}

void gin_put_column(struct buf *out, const struct sql_table *table, const struct sql_index *index,
                    uint32_t column) {
    row_key_prefix(out, sql_table_storage(table), index->id);
    put_u8(out, (uint8_t)column);
}

static enum status add_column(struct entry_maker *maker, uint32_t column,
                              struct sql_entry_list *out, struct sql_error *error) {
    struct gin_terms terms = {.arena = maker->arena};
    struct buf *key = &maker->key;
    TRY(find_terms(maker, &maker->index->columns[column], &terms, error));
    buf_clear(key);
    gin_put_column(key, maker->table, maker->index, column);
    size_t prefix_bytes = key->len;
    for (uint32_t i = 0; i < terms.count; i++) {
        key->len = prefix_bytes;
        put_ordered_bytes(key, terms.items[i]);
        buf_append_slice(key, buf_slice(&maker->row_key));
        if (key->len > TXN_MAX_KEY_BYTES) {
            return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                                 "index row requires %zu bytes, maximum size is %d", key->len,
                                 TXN_MAX_KEY_BYTES);
        }
        ARENA_GROW(maker->arena, out->keys, out->count);
        out->keys[out->count++] = arena_dup_slice(maker->arena, buf_slice(key));
        TRY(step(&terms, error));
    }
    return STATUS_OK;
}

static enum status make_entries(struct entry_maker *maker, struct sql_entry_list *out,
                                struct sql_error *error) {
    const struct sql_table *table = maker->table;
    if (maker->index->bound_predicate != NULL) {
        struct sql_datum holds;
        TRY(compute(maker, maker->index->bound_predicate, &holds, error));
        if (holds.is_null || !holds.boolean) return STATUS_OK;
    }
    for (uint32_t k = 0; k < table->key_count; k++)
        row_key_put(&maker->row_key, &maker->row[table->key[k]]);
    put_varint(&maker->key, maker->row_key.len); /* as row_entry_put */
    out->value = arena_dup_slice(maker->arena, buf_slice(&maker->key));
    for (uint32_t column = 0; column < maker->index->column_count; column++)
        TRY(add_column(maker, column, out, error));
    return STATUS_OK;
}

enum status gin_entries(struct arena *arena, const struct sql_table *table,
                        const struct sql_index *index, const struct sql_datum *row,
                        struct sql_entry_list *out, struct sql_error *error) {
    struct entry_maker maker = {.arena = arena, .table = table, .index = index, .row = row};
    *out = (struct sql_entry_list){0};
    enum status status = make_entries(&maker, out, error);
    buf_deinit(&maker.key);
    buf_deinit(&maker.row_key);
    return status;
}
