/* executor.c - every query has the same plan: read each table, join by nested loops, filter, and
 * pass each remaining row to the statement's action. */
#include "executor.h"

#include "expr.h"
#include "table.h"

struct query {
    struct txn *txn;
    struct arena *arena;
    struct statement statement;
    struct scope scope;
    struct map writes; /* given to the transaction only if the whole statement succeeds */
    struct buf output;
    struct error error;
};

typedef enum status row_action(struct query *query);

/* The one optimization: "primary key = literal" among the conjuncts replaces a scan by a lookup. */
static const struct value *find_key_condition(const struct expr *where, size_t source) {
    if (!where) return NULL;
    if (where->kind == EXPR_AND) {
        const struct value *key = find_key_condition(where->left, source);
        return key ? key : find_key_condition(where->right, source);
    }
    if (where->kind != EXPR_EQ || where->right->kind != EXPR_LITERAL) return NULL;
    const struct expr *column = where->left;
    bool is_key = column->kind == EXPR_COLUMN && column->source == source && column->position == 0;
    return is_key ? &where->right->literal : NULL;
}

/* One level of recursion per table. */
static enum status join(struct query *query, const struct row_set *inputs, size_t source,
                        row_action *action) {
    if (source == query->scope.count) {
        struct value matches = {.integer = true};
        if (query->statement.where)
            TRY(expr_eval(query->statement.where, &query->scope, &matches, &query->error));
        return matches.integer ? action(query) : STATUS_OK;
    }
    for (size_t i = 0; i < inputs[source].count; i++) {
        query->scope.rows[source] = inputs[source].rows[i];
        TRY(join(query, inputs, source + 1, action));
    }
    return STATUS_OK;
}

static enum status for_each_row(struct query *query, row_action *action) {
    struct expr *where = query->statement.where;
    if (where) TRY(expr_bind_as(where, TYPE_BOOL, &query->scope, &query->error));
    struct row_set inputs[2] = {0};
    for (size_t i = 0; i < query->scope.count; i++)
        inputs[i] = table_read(query->txn, query->arena, &query->scope.tables[i],
                               find_key_condition(where, i));
    return join(query, inputs, 0, action);
}

/* Appends the value and a comma. */
static void print_value(struct buf *out, struct value value) {
    if (!value.text) {
        buf_printf(out, "%" PRId64 ",", value.integer);
        return;
    }
    buf_append_byte(out, '\'');
    for (const char *at = value.text; *at; at++) {
        if (*at == '\'') buf_append_byte(out, '\'');
        buf_append_byte(out, (uint8_t)*at);
    }
    buf_append_string(out, "',");
}

static enum status print_row(struct query *query) {
    const struct expr_list *list = &query->statement.values;
    const struct scope *scope = &query->scope;
    buf_append_string(&query->output, " (");
    if (list->count == 0) {
        for (size_t source = 0; source < scope->count; source++)
            for (size_t i = 0; i < scope->tables[source].column_count; i++)
                print_value(&query->output, scope->rows[source][i]);
    }
    for (size_t i = 0; i < list->count; i++) {
        struct value value;
        TRY(expr_eval(list->items[i], scope, &value, &query->error));
        print_value(&query->output, value);
    }
    query->output.data[query->output.len - 1] = ')'; /* replaces the last comma */
    return STATUS_OK;
}

static enum status run_select(struct query *query) {
    const struct expr_list *list = &query->statement.values;
    for (size_t i = 0; i < list->count; i++)
        TRY(expr_bind(list->items[i], &query->scope, &query->error));
    buf_append_string(&query->output, "ROWS");
    return for_each_row(query, print_row);
}

/* Every assignment sees the old row, so SET a = b, b = a swaps the two. */
static enum status update_row(struct query *query) {
    const struct statement *update = &query->statement;
    const struct table *table = &query->scope.tables[0];
    struct value *row =
        arena_dup(query->arena, query->scope.rows[0], table->column_count * sizeof(*row));
    for (size_t i = 0; i < update->targets.count; i++)
        TRY(expr_eval(update->values.items[i], &query->scope,
                      &row[update->targets.items[i]->position], &query->error));
    map_put(&query->writes, table_row_key(query->arena, table, row[0]),
            table_encode_row(query->arena, table, row));
    return STATUS_OK;
}

static enum status run_update(struct query *query) {
    const struct statement *update = &query->statement;
    for (size_t i = 0; i < update->targets.count; i++) {
        struct expr *target = update->targets.items[i];
        TRY(expr_bind(target, &query->scope, &query->error));
        TRY(expr_bind_as(update->values.items[i], target->type, &query->scope, &query->error));
        if (target->position == 0)
            return error_set(&query->error, STATUS_UNSUPPORTED, "cannot update the primary key");
    }
    return for_each_row(query, update_row);
}

static enum status insert_row(struct query *query, const struct expr_list *values) {
    const struct table *table = &query->scope.tables[0];
    const struct scope no_tables = {0};
    struct value row[COLUMNS_MAX] = {0};
    if (values->count != table->column_count)
        return error_set(&query->error, STATUS_INVALID, "expected %zu values", table->column_count);
    for (size_t i = 0; i < values->count; i++) {
        TRY(expr_bind_as(values->items[i], table->columns[i].type, &no_tables, &query->error));
        TRY(expr_eval(values->items[i], &no_tables, &row[i], &query->error));
    }
    const char *key = table_row_key(query->arena, table, row[0]);
    if (map_get(&query->writes, key) || *txn_get(query->txn, key))
        return error_set(&query->error, STATUS_EXISTS, "duplicate primary key");
    map_put(&query->writes, key, table_encode_row(query->arena, table, row));
    return STATUS_OK;
}

static enum status add_to_scope(struct query *query, const char *name) {
    return table_open(query->txn, query->arena, name, &query->scope.tables[query->scope.count++],
                      &query->error);
}

static enum status run(struct query *query, const char *text) {
    struct statement *statement = &query->statement;
    TRY(parser_parse(query->arena, text, statement, &query->error));
    if (statement->kind != STATEMENT_SELECT && query->txn->read_only)
        return error_set(&query->error, STATUS_INVALID, "the transaction is read-only");
    if (statement->kind == STATEMENT_CREATE) {
        buf_append_string(&query->output, "OK");
        return table_create(query->txn, query->arena, &statement->table, text, &query->error);
    }
    TRY(add_to_scope(query, statement->table.name));
    if (statement->joined) TRY(add_to_scope(query, statement->joined));
    if (statement->kind == STATEMENT_SELECT) return run_select(query);

    if (statement->kind == STATEMENT_UPDATE) TRY(run_update(query));
    for (size_t i = 0; i < statement->row_count; i++)
        TRY(insert_row(query, &statement->rows[i]));
    for (size_t i = 0; i < query->writes.count; i++)
        txn_put(query->txn, query->writes.entries[i].key, query->writes.entries[i].value);
    buf_printf(&query->output, "OK %zu", query->writes.count);
    return STATUS_OK;
}

const char *executor_run(struct txn *txn, struct arena *arena, const char *text) {
    struct query query = {.txn = txn, .arena = arena};
    const char *reply = run(&query, text) == STATUS_OK
                            ? arena_string(arena, buf_slice(&query.output))
                            : arena_printf(arena, "ERROR %s", query.error.message);
    map_clear(&query.writes);
    buf_deinit(&query.output);
    return reply;
}
