/* plain_plan.c - four operators, their planner, and UPDATE. plain_plan.h has the contracts. */
#include "plain_plan.h"

/* Decodes the table's next pair into a row. */
enum status plain_scan_next(struct plain_operator *op, bool *found, struct error *error) {
    const struct txn_row *pair;
    TRY(plain_next_row(&op->scan, &pair, error));
    *found = pair != NULL;
    if (!*found) return STATUS_OK;
    struct plain_row_reader reader = plain_read_row(op, pair);
    op->row[0] = reader.key;
    for (size_t i = 1; i < op->scope.count; i++)
        op->row[i] = sql_datum_null(op->scope.columns[i].type);
    while (plain_read_field(&reader))
        for (size_t i = 1; i < op->scope.count; i++)
            if (op->table->columns[i].id == reader.field.column_id) op->row[i] = reader.field.value;
    return plain_read_status(&reader, error);
}

/* Finds the input's next row for which the condition is true. */
enum status plain_filter_next(struct plain_operator *op, bool *found, struct error *error) {
    for (;;) {
        struct sql_datum passes;
        TRY(op->input->next(op->input, found, error));
        if (!*found) return STATUS_OK;
        TRY(plain_evaluate(&op->exprs[0], op->row, &passes, error));
        if (!passes.is_null && passes.boolean) return STATUS_OK;
    }
}

/* Computes each column from the input's next row. */
enum status plain_project_next(struct plain_operator *op, bool *found, struct error *error) {
    TRY(op->input->next(op->input, found, error));
    for (size_t i = 0; *found && i < op->scope.count; i++)
        TRY(plain_evaluate(&op->exprs[i], op->input->row, &op->row[i], error));
    return STATUS_OK;
}

/* Reads a join's right input into its hash table. */
enum status plain_join_build(struct plain_operator *op, struct error *error) {
    for (;;) {
        bool found;
        TRY(op->right->next(op->right, &found, error));
        if (!found) return STATUS_OK;
        const struct sql_datum *key = &op->right->row[op->right_key];
        if (key->is_null) continue;
        struct plain_row_list **bucket = &op->buckets[sql_datum_hash(key) % PLAIN_BUCKETS];
        TRY(plain_push_row(op->db, bucket, plain_copy_row(op->right), error));
    }
}

/* Finds the next pair of a left and a right row whose keys are equal. */
enum status plain_join_next(struct plain_operator *op, bool *found, struct error *error) {
    if (!op->is_built) TRY(plain_join_build(op, error));
    op->is_built = true;
    const struct sql_datum *key = &op->input->row[op->left_key], *right;
    do {
        while (op->candidate == NULL) {
            TRY(op->input->next(op->input, found, error));
            if (!*found) return STATUS_OK;
            if (!key->is_null) op->candidate = op->buckets[sql_datum_hash(key) % PLAIN_BUCKETS];
        }
        right = op->candidate->row;
        op->candidate = op->candidate->next;
    } while (sql_datum_compare(key, &right[op->right_key]) != 0);

    size_t width = op->input->scope.count;
    for (size_t i = 0; i < op->scope.count; i++)
        op->row[i] = i < width ? op->input->row[i] : right[i - width];
    *found = true;
    return STATUS_OK;
}

/* Applies WHERE to a plan, and narrows a scan if the condition gives its primary key. */
enum status plain_plan_where(const struct ast_expr *condition, struct plain_operator **plan,
                             struct error *error) {
    if (condition == NULL) return STATUS_OK;
    struct plain_operator *input = *plan;
    struct plain_expr expr;
    TRY(plain_bind_expr(input->db->arena, &input->scope, condition, SQL_BOOL, &expr, error));
    if (input->table != NULL && expr.op == OP_EQUAL && expr.args[0].op == OP_COLUMN &&
        expr.args[0].position == 0 && expr.args[1].op == OP_CONSTANT)
        plain_scan_only(input, &expr.args[1].constant);
    *plan = plain_new_filter(input, expr);
    return STATUS_OK;
}

/* Plans a table, or a join of two such items. */
enum status plain_plan_from(struct plain_sql *db, const struct ast_from *from,
                            struct plain_operator **out, struct error *error) {
    if (from->kind == AST_FROM_TABLE)
        return plain_new_scan(db, from->relation.name, from->alias, out, error);
    struct plain_operator *left, *right;
    TRY(plain_plan_from(db, from->left, &left, error));
    TRY(plain_plan_from(db, from->right, &right, error));
    *out = plain_new_join(left, right);

    struct plain_expr on;
    TRY(plain_bind_expr(db->arena, &(*out)->scope, from->on, SQL_BOOL, &on, error));
    if (on.op == OP_EQUAL && on.args[0].op == OP_COLUMN && on.args[1].op == OP_COLUMN) {
        size_t a = on.args[0].position, b = on.args[1].position, width = left->scope.count;
        (*out)->left_key = a < b ? a : b;
        (*out)->right_key = (a < b ? b : a) - width;
        if ((a < width) != (b < width)) return STATUS_OK;
    }
    return error_set(error, STATUS_INVALID, "ON must equate one column of each input");
}

/* Plans a whole query. */
enum status plain_plan_select(struct plain_sql *db, const struct ast_select *select,
                              struct plain_operator **out, struct error *error) {
    struct plain_operator *input;
    TRY(plain_plan_from(db, select->from[0], &input, error));
    TRY(plain_plan_where(select->where, &input, error));
    return plain_project_targets(input, select, out, error);
}

/* Replaces each matching row with its new version. */
enum status plain_update(struct plain_sql *db, const struct ast_update *update, size_t *count,
                         struct error *error) {
    struct plain_operator *scan, *changed;
    TRY(plain_new_scan(db, update->relation.name, update->alias, &scan, error));
    struct plain_operator *old = scan;
    TRY(plain_plan_where(update->where, &old, error));
    TRY(plain_project_assignments(old, update, &changed, error));

    struct plain_row_list *new_rows = NULL;
    for (*count = 0;; ++*count) {
        bool found;
        TRY(changed->next(changed, &found, error));
        if (!found) break;
        TRY(plain_check_row(scan->table, changed->row, error));
        TRY(plain_push_row(db, &new_rows, plain_copy_row(changed), error));
        TRY(plain_sql_delete(db->txn, plain_row_key(scan, &old->row[0]), error));
    }
    for (; new_rows != NULL; new_rows = new_rows->next)
        TRY(plain_insert_row(db, scan->table, new_rows->row, error));
    return STATUS_OK;
}
