/* sql_system_index.c - indexes of the system tables, and cursors over their rows.
 *
 * The planner sees ordinary single-column indexes. Nothing is stored for them: the values of an
 * equality select the descriptors to read, and the rows computed from those are then sorted. */
#include <stdlib.h>

#include "mem.h"
#include "sql_datetime.h"
#include "sql_statistics.h"
#include "sql_system_internal.h"

enum { LOOKUP_VALUES_MAX = 64 };
/* The planner takes an indexed table to be this large, so that it prefers lookups. */
#define ASSUMED_ROWS 100000.0
#define SMALL_ROWS 1000.0 /* of one that depends on no descriptor */

/* No indexed column is ever NULL. */
static const struct system_index {
    const char *table, *column;
    enum system_scope scope;
} indexes[] = {
    {"pg_class", "oid", SYSTEM_BY_OID},
    {"pg_class", "relname", SYSTEM_BY_NAME},
    {"pg_attribute", "attrelid", SYSTEM_BY_OID},
    {"pg_attrdef", "adrelid", SYSTEM_BY_OID},
    {"pg_index", "indexrelid", SYSTEM_BY_OID},
    {"pg_index", "indrelid", SYSTEM_BY_OID},
    {"pg_constraint", "oid", SYSTEM_BY_OID},
    {"pg_constraint", "conrelid", SYSTEM_BY_OID},
    {"pg_constraint", "contypid", SYSTEM_BY_OID},
    {"pg_constraint", "confrelid", SYSTEM_BY_PARENT},
    {"pg_sequence", "seqrelid", SYSTEM_BY_OID},
    {"pg_sequences", "sequencename", SYSTEM_BY_NAME},
    {"pg_description", "objoid", SYSTEM_BY_OID},
    {"pg_rewrite", "ev_class", SYSTEM_BY_OID},
    {"pg_type", "oid", SYSTEM_BY_OID},
    {"pg_type", "typname", SYSTEM_BY_NAME},
    {"pg_enum", "enumtypid", SYSTEM_BY_OID},
    {"pg_proc", "oid", SYSTEM_BY_OID},
    {"pg_trigger", "tgrelid", SYSTEM_BY_OID},
    {"pg_proc", "proname", SYSTEM_BY_FUNCTION},
    {"pg_depend", "objid", SYSTEM_WITH_NEEDED},
    {"pg_depend", "refobjid", SYSTEM_WITH_DEPENDENTS},
    /* These save no reading, but a join that cannot look up all of its tables looks up none. */
    {"pg_am", "oid", SYSTEM_NOTHING},
    {"pg_collation", "oid", SYSTEM_NOTHING},
};

/* Tables whose rows depend on no descriptor. */
static const char independent[] =
    " pg_am pg_auth_members pg_authid pg_available_extensions pg_cast pg_collation pg_database "
    "pg_cursors pg_db_role_setting pg_language pg_opclass pg_operator pg_opfamily "
    "pg_roles pg_settings pg_stat_activity pg_stat_archiver pg_stat_bgwriter pg_stat_database "
    "pg_stat_ssl pg_tablespace pg_timezone_abbrevs pg_timezone_names ";

/* An index's id is this plus its position in `indexes`. */
enum { FIRST_INDEX_ID = SQL_PRIMARY_INDEX_ID + 1 };

void system_add_indexes(struct arena *arena, struct sql_table *table,
                        struct sql_table_column *columns) {
    static const struct sql_column_statistics selective = {.distinct = ASSUMED_ROWS};
    struct sql_index *list = NULL;
    for (uint32_t i = 0; i < ARRAY_LEN(indexes); i++) {
        if (strcmp(indexes[i].table, table->object.name) != 0) continue;
        struct sql_index_column *key = ARENA_NEW(arena, struct sql_index_column);
        key->column = (uint32_t)sql_table_find_column(table, indexes[i].column);
        key->type = columns[key->column].type;
        columns[key->column].statistics = &selective;
        ARENA_GROW(arena, list, table->index_count);
        list[table->index_count++] = (struct sql_index){
            .id = FIRST_INDEX_ID + i,
            .name = arena_printf(arena, "%s_%s_index", table->object.name, indexes[i].column),
            .columns = key,
            .column_count = 1};
        table->rows = indexes[i].scope == SYSTEM_NOTHING ? SMALL_ROWS : ASSUMED_ROWS;
    }
    table->indexes = list;
}

/* ---- entries --------------------------------------------------------------------------------- */

struct system_entry {
    struct sql_datum value;
    uint32_t row;
};

void system_index_row(struct system_rows *rows, const struct row_field *fields) {
    struct arena *arena = &rows->system->arena;
    uint32_t row = rows->page.count;
    if (!rows->entries)
        rows->entries = ARENA_ARRAY(arena, struct system_entry *, rows->table->index_count);
    for (uint32_t i = 1; i < rows->table->index_count; i++) {
        const struct sql_datum *value = &fields[rows->table->indexes[i].columns->column].value;
        ARENA_GROW(arena, rows->entries[i], row);
        rows->entries[i][row] = (struct system_entry){sql_datum_dup(arena, value), row};
    }
}

static int compare_entries(const void *a, const void *b) {
    const struct system_entry *left = a, *right = b;
    int order = sql_datum_compare(&left->value, &right->value);
    return order != 0 ? order : (left->row > right->row) - (left->row < right->row);
}

void system_sort_entries(struct system_rows *rows) {
    for (uint32_t i = 1; rows->entries && i < rows->table->index_count; i++)
        qsort(rows->entries[i], rows->page.count, sizeof(struct system_entry), compare_entries);
}

/* The number of entries below `value`, or with `or_equal` not above it. */
static uint32_t count_below(const struct system_entry *entries, uint32_t count,
                            const struct sql_datum *value, bool or_equal) {
    uint32_t low = 0, high = count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        int order = value->is_null ? -1 : sql_datum_compare(&entries[middle].value, value);
        if (order < 0 || (order == 0 && or_equal))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* ---- cursors --------------------------------------------------------------------------------- */

static void select_rows(const struct system_rows *rows, const struct sql_plan_scan *scan,
                        const struct sql_span *spans, size_t span_count, struct arena *arena,
                        struct sql_row_page *out) {
    const struct system_entry *entries = rows->entries[scan->index - scan->table->indexes];
    struct slice *keys = NULL, *values = NULL;
    uint32_t all = rows->page.count, count = 0;
    for (size_t s = 0; s < span_count; s++) {
        struct sql_span span = spans[scan->reverse ? span_count - 1 - s : s];
        if (span.prefix_count > 0)
            span = (struct sql_span){.low = span.prefix,
                                     .high = span.prefix,
                                     .low_inclusive = true,
                                     .high_inclusive = true};
        uint32_t first = span.low ? count_below(entries, all, span.low, !span.low_inclusive) : 0;
        uint32_t end = span.high ? count_below(entries, all, span.high, span.high_inclusive) : all;
        for (uint32_t i = first; i < end; i++, count++) {
            uint32_t row = entries[scan->reverse ? first + end - 1 - i : i].row;
            ARENA_GROW(arena, keys, count);
            ARENA_GROW(arena, values, count);
            keys[count] = rows->keys[row];
            values[count] = rows->values[row];
        }
    }
    *out = (struct sql_row_page){keys, values, count};
}

static bool is_column(const struct sql_plan_scan *scan, const struct sql_expr *expr,
                      const char *name) {
    expr = sql_expr_strip_widening(expr);
    return expr->kind == SQL_EXPR_COLUMN &&
           strcmp(scan->table->columns[scan->columns[expr->column.index]].name, name) == 0;
}

/* Is it a value of pg_type.typtype that no relation's row type and no array type has? */
static bool is_kind_without_relation(const struct sql_expr *value) {
    if (value->kind != SQL_EXPR_CONST || value->constant.is_null ||
        sql_type_storage(value->type) != SQL_STORE_BYTES || value->constant.text.len != 1)
        return false;
    return value->constant.text.data[0] != 'b' && value->constant.text.data[0] != 'c';
}

/* Does the condition reject the rows of all stored objects but enum types and domains? */
static bool wants_only_types(const struct sql_plan_scan *scan, const struct sql_expr *condition) {
    for (uint32_t i = 0; condition->kind == SQL_EXPR_AND && i < condition->arg_count; i++)
        if (wants_only_types(scan, condition->args[i])) return true;
    const char *op =
        condition->kind == SQL_EXPR_IN && !condition->negated ? "=" : sql_expr_operator(condition);
    if (!op || condition->arg_count < 2) return false;
    if (strcmp(op, "<>") == 0 && is_column(scan, condition->args[0], "contypid"))
        return condition->args[1]->kind == SQL_EXPR_CONST &&
               condition->args[1]->constant.integer == 0;
    if (strcmp(op, "=") != 0 || !is_column(scan, condition->args[0], "typtype")) return false;
    for (uint32_t i = 1; i < condition->arg_count; i++)
        if (!is_kind_without_relation(condition->args[i])) return false;
    return true;
}

/* What a scan must read if its bounds do not help. */
static struct system_lookup lookup_of_filter(const struct sql_plan_scan *scan) {
    bool only_types = strcmp(scan->table->object.name, "pg_enum") == 0 ||
                      (scan->filter && wants_only_types(scan, scan->filter));
    return (struct system_lookup){.scope = only_types ? SYSTEM_TYPES : SYSTEM_ALL};
}

/* NULL if the span has room for several. */
static const struct sql_datum *only_value(const struct sql_span *span) {
    if (span->prefix_count > 0) return span->prefix;
    return span->low && span->high && sql_datum_compare(span->low, span->high) == 0 ? span->low
                                                                                    : NULL;
}

static struct system_lookup lookup_of(const struct sql_plan_scan *scan,
                                      const struct sql_span *spans, size_t span_count,
                                      struct arena *arena) {
    const struct system_lookup all = lookup_of_filter(scan);
    const struct sql_table *table = scan->table;
    if (system_is_empty(table) || sql_is_among(slice_of_string(table->object.name), independent))
        return (struct system_lookup){.scope = SYSTEM_NOTHING};
    if (sql_table_oid(table->object.id) == OID_PG_NAMESPACE)
        return (struct system_lookup){.scope = SYSTEM_SCHEMAS};
    if (scan->index->id == SQL_PRIMARY_INDEX_ID || span_count > LOOKUP_VALUES_MAX) return all;
    enum system_scope scope = indexes[scan->index->id - FIRST_INDEX_ID].scope;
    struct sql_datum *values = ARENA_ARRAY(arena, struct sql_datum, span_count + 1);
    if (span_count == 1 && spans->low && spans->high && !only_value(spans) &&
        scope == SYSTEM_BY_NAME && sql_table_oid(table->object.id) != OID_PG_TYPE) {
        values[0] = *spans->low;
        values[1] = *spans->high;
        return (struct system_lookup){SYSTEM_BY_NAME_RANGE, values, 2, false};
    }
    for (size_t i = 0; i < span_count; i++) {
        const struct sql_datum *value = only_value(&spans[i]);
        if (!value || value->is_null) return all;
        values[i] = *value;
        /* Any descriptor may have constraints without a table, a domain or a parent. */
        if (strcmp(table->object.name, "pg_constraint") == 0 && values[i].integer == 0) return all;
    }
    return (struct system_lookup){scope, values, span_count,
                                  strcmp(table->object.name, "pg_type") == 0};
}

/* pg_collation has over a thousand linguistic collations, which most lookups by OID do not need. */
static void add_locales(struct sql_system *system, const struct sql_plan_scan *scan,
                        const struct sql_span *spans, size_t span_count) {
    if (system->has_locales || strcmp(scan->table->object.name, "pg_collation") != 0) return;
    system->has_locales = scan->index->id == SQL_PRIMARY_INDEX_ID;
    for (size_t i = 0; i < span_count; i++) {
        const struct sql_datum *oid = only_value(&spans[i]);
        system->has_locales |= !oid || (!oid->is_null && oid->integer >= SQL_COLLATION_LINGUISTIC);
    }
    for (struct system_rows *rows = system->made; rows && system->has_locales; rows = rows->next)
        if (rows->table == scan->table) rows->table = NULL; /* so they are listed again */
}

enum status sql_system_open(struct sql_context *context, const struct sql_plan_scan *scan,
                            const struct sql_span *spans, size_t span_count, struct arena *arena,
                            struct sql_system_cursor *cursor, struct sql_error *error) {
    struct system_lookup lookup = lookup_of(scan, spans, span_count, arena);
    const struct system_rows *rows;
    *cursor = (struct sql_system_cursor){0};
    TRY(system_for(context, &lookup, &cursor->system, error));
    cursor->system->references++;
    TRY(system_check_repeatable(context, &lookup, error));
    add_locales(cursor->system, scan, spans, span_count);
    TRY(system_make_rows(cursor->system, scan->table, &rows, error));
    cursor->rows = &rows->page;
    if (scan->index->id == SQL_PRIMARY_INDEX_ID || rows->page.count == 0) return STATUS_OK;
    struct sql_row_page *selected = ARENA_NEW(arena, struct sql_row_page);
    select_rows(rows, scan, spans, span_count, arena, selected);
    cursor->rows = selected;
    return STATUS_OK;
}

void sql_system_next(struct sql_system_cursor *cursor, uint32_t max_rows,
                     struct sql_row_page *page) {
    uint32_t left = cursor->rows->count - cursor->next;
    *page = (struct sql_row_page){0};
    if (left == 0) return;
    *page = (struct sql_row_page){cursor->rows->keys + cursor->next,
                                  cursor->rows->values + cursor->next,
                                  left < max_rows ? left : max_rows};
    cursor->next += page->count;
}

void sql_system_close(struct sql_system_cursor *cursor) { sql_system_release(cursor->system); }
