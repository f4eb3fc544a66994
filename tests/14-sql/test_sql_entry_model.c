/* test_sql_entry_model.c - entries of generated indexes, and generated statements
 * against an array of rows. */
#include "mem.h"
#include "property.h"
#include "query_checks.h"
#include "sql_entry.h"
#include "sql_memory_catalog.h"

enum { COLUMNS = 3, NO_VALUE = -1 };

static const char *const names[COLUMNS] = {"a", "b", "c"};

static const char *text_of(struct arena *arena, int value) {
    return value == NO_VALUE ? "NULL" : arena_printf(arena, "%d", value);
}

static struct sql_datum datum_of(int value) {
    return value == NO_VALUE ? sql_datum_null(SQL_INT4) : sql_datum_int(SQL_INT4, value);
}

/* ---- one entry ------------------------------------------------------------------------------- */

struct definition {
    size_t key[COLUMNS], key_count, count;
    struct {
        size_t column;
        bool doubled; /* an expression */
        struct row_order order;
    } columns[COLUMNS];
    bool unique;
};

static const char *draw_definition(struct arena *arena, struct definition *d) {
    size_t first = draw_below(COLUMNS);
    *d = (struct definition){.key = {first, (first + 1 + draw_below(2)) % COLUMNS}};
    d->key_count = 1 + draw_below(2);
    d->unique = draw_bool();
    const char *ddl = arena_printf(
        arena,
        "CREATE TABLE t (a int, b int, c int, PRIMARY KEY (%s%s%s)); CREATE %sINDEX i ON t (",
        names[first], d->key_count > 1 ? ", " : "", d->key_count > 1 ? names[d->key[1]] : "",
        d->unique ? "UNIQUE " : "");
    first = draw_below(COLUMNS);
    do {
        size_t column = d->columns[d->count].column = (first + 2 * d->count) % COLUMNS;
        bool doubled = d->columns[d->count].doubled = draw_chance(30);
        struct row_order *order = &d->columns[d->count].order;
        order->descending = draw_bool();
        order->nulls_first = draw_bool();
        ddl =
            arena_printf(arena, "%s%s%s%s%s%s%s", ddl, d->count ? ", " : "", doubled ? "(2 * " : "",
                         names[column], doubled ? ")" : "", order->descending ? " DESC" : "",
                         order->nulls_first ? " NULLS FIRST" : " NULLS LAST");
    } while (draw_more(++d->count, COLUMNS));
    return arena_printf(arena, "%s)", ddl);
}

static void check_entry(const struct definition *d, const struct sql_table *table, const int *cells,
                        const struct sql_entry *entry) {
    struct buf key = BUF_INIT, primary_key = BUF_INIT;
    struct slice stored_primary_key, fields;
    bool unique = d->unique;
    for (size_t i = 0; i < d->key_count; i++) {
        struct sql_datum value = datum_of(cells[d->key[i]]);
        row_key_put(&primary_key, &value);
    }
    row_key_prefix(&key, table->object.id, table->indexes[1].id);
    for (size_t i = 0; i < d->count; i++) {
        int cell = cells[d->columns[i].column];
        struct sql_datum value = datum_of(d->columns[i].doubled && cell > 0 ? 2 * cell : cell);
        row_key_put_ordered(&key, &value, d->columns[i].order);
        unique &= !value.is_null;
    }
    assert_model(2, unique, entry->unique);
    assert_holds(3, slice_has_prefix(buf_slice(&entry->key), buf_slice(&key)),
                 "after its prefix, the key is %s,\nbut must begin with %s",
                 quoted(slice_from(buf_slice(&entry->key), ROW_KEY_PREFIX_BYTES)),
                 quoted(slice_from(buf_slice(&key), ROW_KEY_PREFIX_BYTES)));
    struct slice rest = slice_from(buf_slice(&entry->key), key.len);
    assert_holds(2, slice_equal(rest, unique ? SLICE_EMPTY : buf_slice(&primary_key)),
                 "after the indexed columns, the key has %s instead of %s", quoted(rest),
                 unique ? "nothing" : quoted(buf_slice(&primary_key)));
    assert_holds(1,
                 row_entry_read(buf_slice(&entry->key), buf_slice(&entry->value),
                                &stored_primary_key, &fields) &&
                     slice_equal(stored_primary_key, buf_slice(&primary_key)),
                 "a reader does not find the primary key %s in the entry",
                 quoted(buf_slice(&primary_key)));
    buf_deinit(&key);
    buf_deinit(&primary_key);
}

PROPERTY_TEST("index-entries.2", 2, any_index_has_entries_of_its_columns_and_the_primary_key, 500) {
    struct sql_memory_catalog catalog;
    struct definition d;
    struct sql_entry_maker maker;
    struct sql_entry entry = {0};
    struct sql_error error;
    struct arena *arena = &catalog.arena;
    sql_memory_catalog_init(&catalog);
    const char *ddl = draw_definition(arena, &d);
    note("%s", ddl);
    assert_status(STATUS_OK, sql_memory_catalog_create(&catalog, slice_of_string(ddl), &error));
    sql_entry_maker_init(&maker, arena, catalog.tables[0]);
    for (size_t i = 0; draw_more(i, 4); i++) {
        int cells[COLUMNS];
        struct sql_datum row[COLUMNS];
        for (size_t c = 0; c < COLUMNS; c++) {
            bool is_key = c == d.key[0] || (d.key_count > 1 && c == d.key[1]);
            cells[c] = !is_key && draw_chance(40) ? NO_VALUE : (int)c + 1;
            row[c] = datum_of(cells[c]);
        }
        note("the entry in i of the row (%s, %s, %s)", text_of(arena, cells[0]),
             text_of(arena, cells[1]), text_of(arena, cells[2]));
        assert_status(STATUS_OK, sql_entry_make(&maker, 1, row, &entry, &error));
        check_entry(&d, catalog.tables[0], cells, &entry);
    }
    sql_entry_deinit(&entry);
    sql_entry_maker_deinit(&maker);
    sql_memory_catalog_deinit(&catalog);
}

/* ---- statements ------------------------------------------------------------------------------ */

enum { IDS = 5, VALUES = 3 };

/* Of t (id, a, b), where a and b each have an index. */
struct table_model {
    bool exists[IDS];
    int cells[IDS][2];
};

struct writer {
    struct client *client;
    struct arena arena;
    bool unique[2], partial[2]; /* a partial index has the rows with id > 1 */
    struct table_model table;
};

static void execute(struct writer *w, const char *statement, bool is_duplicate) {
    note("%s", statement);
    const char *answer = run(w->client, statement);
    assert_holds(4, !is_duplicate || strstr(answer, "duplicate key"),
                 "this statement must fail with a duplicate key, but answers %s", answer);
    assert_holds(2, is_duplicate || !strstr(answer, "ERROR"), "this statement fails: %s", answer);
}

/* False if the new row violates a unique index. */
static bool add_row(struct writer *w, size_t id, const int cells[2]) {
    bool is_new = !w->table.exists[id];
    for (size_t other = 0; other < IDS; other++)
        for (size_t c = 0; c < 2 && w->table.exists[other]; c++)
            if (w->unique[c] && cells[c] != NO_VALUE && cells[c] == w->table.cells[other][c] &&
                (!w->partial[c] || (id > 1 && other > 1)))
                is_new = false;
    w->table.exists[id] = true;
    memcpy(w->table.cells[id], cells, sizeof(w->table.cells[id]));
    return is_new;
}

/* False if the statement has failed, as it must. */
static bool write_rows(struct writer *w) {
    struct arena *arena = &w->arena;
    const char *statement = "INSERT INTO t VALUES";
    bool succeeds = true;
    if (draw_chance(35)) {
        size_t id = draw_below(IDS);
        w->table.exists[id] = false;
        execute(w, arena_printf(arena, "DELETE FROM t WHERE id = %zu", id), false);
        return true;
    }
    for (size_t left = draw_chance(25) ? 2 : 1; left > 0; left--) {
        size_t id = draw_below(IDS);
        int cells[2];
        for (size_t c = 0; c < 2; c++)
            cells[c] = (int)draw_below(VALUES + 1) - 1;
        succeeds &= add_row(w, id, cells);
        statement =
            arena_printf(arena, "%s (%zu, %s, %s)%s", statement, id, text_of(arena, cells[0]),
                         text_of(arena, cells[1]), left > 1 ? "," : "");
    }
    execute(w, statement, !succeeds);
    return succeeds;
}

/* Each query reads one index, and no other. */
static void check_indexes(struct writer *w) {
    struct arena *arena = &w->arena;
    for (size_t c = 0; c < 2; c++) {
        const char *rows = "";
        for (int value = 0; value <= VALUES; value++)
            for (size_t id = w->partial[c] ? 2 : 0; id < IDS; id++)
                if (w->table.exists[id] &&
                    w->table.cells[id][c] == (value < VALUES ? value : NO_VALUE))
                    rows = value < VALUES ? arena_printf(arena, "%s %d|%zu", rows, value, id)
                                          : arena_printf(arena, "%s null|%zu", rows, id);
        query_returns(w->client,
                      arena_printf(arena, "SELECT %s, id FROM t%s ORDER BY %s LIMIT 9", names[c],
                                   w->partial[c] ? " WHERE id + 0 > 1" : "", names[c]),
                      rows[0] ? rows + 1 : "no rows");
    }
}

static void check_statements(struct client *client) {
    struct writer w = {.client = client};
    arena_init(&w.arena, 0);
    execute(&w, "BEGIN; CREATE TABLE t (id int PRIMARY KEY, a int, b int)", false);
    for (size_t c = 0; c < 2; c++) {
        w.unique[c] = draw_bool();
        w.partial[c] = draw_bool();
        execute(&w,
                arena_printf(&w.arena, "CREATE %sINDEX ON t (%s)%s", w.unique[c] ? "UNIQUE " : "",
                             names[c], w.partial[c] ? " WHERE id + 0 > 1" : ""),
                false);
    }
    execute(&w, "COMMIT", false);
    for (size_t i = 0; draw_more(i, 24); i++) {
        struct table_model before = w.table;
        bool in_block = draw_chance(40);
        if (in_block) execute(&w, "BEGIN", false);
        bool succeeded = write_rows(&w);
        for (size_t k = 0; in_block && succeeded && draw_more(k, 3); k++)
            succeeded = write_rows(&w);
        if (in_block) execute(&w, succeeded ? "COMMIT" : "ROLLBACK", false);
        if (!succeeded) w.table = before;
        check_indexes(&w);
    }
    arena_deinit(&w.arena);
}

PROPERTY_TEST("index-entries.4", 1,
              after_any_statements_each_index_has_exactly_the_entries_of_its_rows, 20) {
    fixture_test(check_statements);
}
