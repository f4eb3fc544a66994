/* sql_parts.c - see sql_parts.h. */
#include "sql_parts.h"

#include "sql_stored_function.h"

bool sql_table_find_constraint(const struct sql_table *table, const char *name,
                               struct sql_part *out) {
    int check = sql_table_find_check(table, name), key = sql_table_find_foreign_key(table, name);
    for (uint32_t i = 0; i < table->index_count; i++) {
        *out = (struct sql_part){table->object.id, SQL_PART_INDEX, i};
        if (table->indexes[i].constraint && strcmp(table->indexes[i].name, name) == 0) return true;
    }
    *out = key >= 0 ? (struct sql_part){table->object.id, SQL_PART_FOREIGN_KEY, (uint32_t)key}
                    : (struct sql_part){table->object.id, SQL_PART_CHECK, (uint32_t)check};
    return key >= 0 || check >= 0;
}

/* NOLINTBEGIN(bugprone-sizeof-expression): protobuf's lists hold pointers */
struct sql_table *sql_table_copy(struct arena *arena, const struct sql_table *table) {
    struct sql_table *copy = arena_dup(arena, table, sizeof(*table));
    SQL_COPY(arena, copy->columns, copy->column_count);
    SQL_COPY(arena, copy->key, copy->key_count);
    SQL_COPY(arena, copy->checks, copy->check_count);
    SQL_COPY(arena, copy->foreign_keys, copy->foreign_key_count);
    SQL_COPY(arena, copy->indexes, copy->index_count);
    for (uint32_t i = 0; i < copy->index_count; i++) {
        struct sql_index *index = SQL_EDIT(struct sql_index, copy->indexes[i]);
        SQL_COPY(arena, index->columns, index->column_count);
        SQL_COPY(arena, index->included, index->included_count);
    }
    SQL_COPY(arena, copy->triggers, copy->trigger_count);
    for (uint32_t i = 0; i < copy->trigger_count; i++)
        SQL_COPY(arena, copy->triggers[i], 1);
    return copy;
}

struct sql_object *sql_object_copy(struct arena *arena, const struct sql_object *object) {
    struct sql_object *copy = sql_object_dup(arena, object);
    if (sql_kind(copy->kind)->copy) sql_kind(copy->kind)->copy(arena, copy);
    return copy;
}

struct sql_shape sql_object_shape(const struct sql_object *object) {
    const struct sql_table *table = sql_object_relation(object);
    if (table)
        return (struct sql_shape){table->columns, table->checks, table->column_count,
                                  table->check_count};
    if (object->kind != AST_DOMAIN) return (struct sql_shape){0};
    const struct sql_domain *domain = sql_object_domain(object);
    return (struct sql_shape){&domain->value, domain->checks, 1, domain->check_count};
}

static void shift(const uint32_t *column, uint32_t place, int by) {
    if (*column >= place) *SQL_EDIT(uint32_t, *column) += (uint32_t)by;
}

void sql_table_shift_columns(struct sql_table *copy, uint32_t place, int by) {
    for (uint32_t k = 0; k < copy->key_count; k++)
        shift(&copy->key[k], place, by);
    for (uint32_t i = 0; i < copy->index_count; i++) {
        for (uint32_t c = 0; c < copy->indexes[i].column_count; c++)
            shift(&copy->indexes[i].columns[c].column, place, by);
        for (uint32_t c = 0; c < copy->indexes[i].included_count; c++)
            shift(&copy->indexes[i].included[c], place, by);
    }
}

void sql_table_use_hidden_key(struct arena *arena, struct sql_table *copy) {
    uint32_t last = copy->column_count++;
    struct sql_table_column *columns =
        ARENA_ARRAY(arena, struct sql_table_column, copy->column_count);
    if (last > 0) memcpy(columns, copy->columns, last * sizeof(*columns));
    columns[last] = (struct sql_table_column){.id = copy->next_column_id++,
                                              .name = SQL_ROWID_NAME,
                                              .type = SQL_TYPED(SQL_INT8),
                                              .not_null = true,
                                              .hidden = true};
    copy->columns = columns;
    copy->key = arena_dup(arena, &last, sizeof(last));
    copy->key_count = 1;
    copy->key_name = NULL;
}

void sql_table_remove(struct arena *arena, struct sql_table *copy, struct sql_part part) {
    if (part.kind == SQL_PART_TRIGGER) {
        SQL_REMOVE(copy->triggers, copy->trigger_count, part.place);
    } else if (part.kind == SQL_PART_FOREIGN_KEY) {
        SQL_REMOVE(copy->foreign_keys, copy->foreign_key_count, part.place);
    } else if (part.kind == SQL_PART_CHECK) {
        SQL_REMOVE(copy->checks, copy->check_count, part.place);
    } else if (part.kind == SQL_PART_INDEX && part.place == 0) {
        sql_table_use_hidden_key(arena, copy);
    } else if (part.kind == SQL_PART_INDEX) {
        SQL_REMOVE(copy->indexes, copy->index_count, part.place);
    } else if (part.kind == SQL_PART_COLUMN) {
        SQL_REMOVE(copy->columns, copy->column_count, part.place);
        sql_table_shift_columns(copy, part.place, -1);
    } else {
        assert(part.kind == SQL_PART_DEFAULT);
        struct sql_table_column *column =
            SQL_EDIT(struct sql_table_column, copy->columns[part.place]);
        column->default_text = NULL;
        column->sequence_id = 0;
        column->generation = AST_DEFAULTED;
    }
}
/* NOLINTEND(bugprone-sizeof-expression) */

const char *sql_object_name(const struct sql_object *object) {
    const RoutineDescriptor *function = sql_object_routine(object);
    return function ? function->name : object->name;
}

const char *sql_object_noun(const struct sql_object *object) {
    const RoutineDescriptor *function = sql_object_routine(object);
    return function ? sql_routine_noun(function->procedure) : sql_kind(object->kind)->name;
}

void sql_object_rename(struct arena *arena, struct sql_object *copy, const char *schema,
                       const char *name) {
    if (schema) copy->schema = schema;
    copy->name = name ? name : sql_object_name(copy);
    if (sql_kind(copy->kind)->rename) sql_kind(copy->kind)->rename(arena, copy);
}

void sql_needs_add(struct arena *arena, struct sql_needs *needs, uint64_t id,
                   enum sql_strength strength) {
    if (id == 0) return;
    ARENA_GROW(arena, needs->items, needs->count);
    needs->items[needs->count++] = (struct sql_need){id, strength};
}

void sql_texts_add(struct arena *arena, struct sql_texts *texts, struct sql_text text) {
    if (*text.text == NULL || **text.text == '\0') return;
    ARENA_GROW(arena, texts->items, texts->count);
    texts->items[texts->count++] = text;
}

struct sql_texts sql_object_texts(struct arena *arena, const struct sql_object *object) {
#define ADD(kind, place, form, text, type, bound)                                                  \
    sql_texts_add(arena, &texts,                                                                   \
                  (struct sql_text){                                                               \
                      {object->id, kind, place}, form, SQL_EDIT(const char *, text), type, bound})
    const struct sql_table *table = sql_object_relation(object);
    struct sql_shape shape = sql_object_shape(object);
    struct sql_texts texts = {0};
    if (table) ADD(SQL_PART_WHOLE, 0, SQL_TEXT_QUERY, table->query, SQL_UNKNOWN, NULL);
    if (sql_kind(object->kind)->list_texts)
        sql_kind(object->kind)->list_texts(arena, object, &texts);
    for (uint32_t i = 0; i < shape.column_count; i++) {
        const struct sql_table_column *column = &shape.columns[i];
        ADD(column->generation == AST_STORED ? SQL_PART_COLUMN : SQL_PART_DEFAULT, i, SQL_TEXT_RULE,
            column->default_text, column->type.type, column->bound_value);
    }
    for (uint32_t i = 0; i < shape.check_count; i++)
        ADD(SQL_PART_CHECK, i, SQL_TEXT_RULE, shape.checks[i].text, SQL_UNKNOWN,
            shape.checks[i].bound);
    if (!table) return texts;
    for (uint32_t i = 1; i < table->index_count; i++) {
        const struct sql_index *index = &table->indexes[i];
        ADD(SQL_PART_INDEX, i, SQL_TEXT_RULE, index->predicate, SQL_UNKNOWN,
            index->bound_predicate);
        for (uint32_t c = 0; c < index->column_count; c++)
            ADD(SQL_PART_INDEX, i, SQL_TEXT_RULE, index->columns[c].expression, SQL_UNKNOWN,
                index->columns[c].bound);
    }
    for (uint32_t i = 0; i < table->trigger_count; i++)
        ADD(SQL_PART_TRIGGER, i, SQL_TEXT_CONDITION, table->triggers[i]->condition, SQL_UNKNOWN,
            NULL);
    return texts;
}
