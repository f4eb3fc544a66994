/* plain_plan_support.c - allocates the operators of plain_plan.h, and binds select lists and
 * SET. */
#include "plain_plan.h"
#include "plain_sql_internal.h"

static struct plain_scope new_scope(struct plain_sql *db, size_t count) {
    return (struct plain_scope){ARENA_ARRAY(db->arena, struct plain_column, count), count};
}

/* Allocates the operator, and its row unless it has one. */
static struct plain_operator *new_operator(struct plain_sql *db, struct plain_operator op) {
    op.db = db;
    if (op.row == NULL) op.row = ARENA_ARRAY(db->arena, struct sql_datum, op.scope.count);
    return arena_dup(db->arena, &op, sizeof(op));
}

void plain_scan_only(struct plain_operator *scan, const struct sql_datum *primary_key) {
    struct plain_sql *db = scan->db;
    struct txn_scan *span = ARENA_NEW(db->arena, struct txn_scan);
    span->start = plain_row_key(scan, primary_key);
    buf_clear(&db->key);
    (void)!put_prefix_end(&db->key, span->start);
    span->end = arena_dup_slice(db->arena, buf_slice(&db->key));
    if (primary_key != NULL) plain_span_of_key(span, db->arena);
    scan->scan = (struct plain_table_scan){.txn = db->txn, .spans = span, .span_count = 1};
}

enum status plain_new_scan(struct plain_sql *db, const char *name, const char *alias,
                           struct plain_operator **out, struct error *error) {
    struct plain_statement *statement = plain_statement_of(db);
    const struct sql_object *found;
    enum status status = plain_catalog(db).find_table(db, NULL, name, &found, &statement->failure);
    if (status == STATUS_NOT_FOUND)
        return error_set(error, STATUS_INVALID, "table \"%s\" does not exist", name);
    TRY(plain_report(statement, status, error));
    const struct sql_table *table = sql_object_table(found);
    struct plain_scope scope = new_scope(db, table->column_count);
    for (size_t i = 0; i < scope.count; i++) {
        const struct sql_table_column *column = &table->columns[i];
        enum sql_type type = column->type.type == SQL_TEXT ? SQL_TEXT : SQL_INT8;
        scope.columns[i] = (struct plain_column){alias ? alias : name, column->name, type};
    }
    *out = new_operator(
        db, (struct plain_operator){.next = plain_scan_next, .scope = scope, .table = table});
    (*out)->earlier_scan = statement->last_scan;
    statement->last_scan = *out;
    plain_scan_only(*out, NULL);
    return STATUS_OK;
}

struct plain_operator *plain_new_filter(struct plain_operator *input, struct plain_expr condition) {
    struct plain_operator filter = {
        .next = plain_filter_next, .scope = input->scope, .row = input->row, .input = input};
    filter.exprs = arena_dup(input->db->arena, &condition, sizeof(condition));
    return new_operator(input->db, filter);
}

/* A join may produce rows for a long time without a read, and Raft shares this thread. */
static enum status yield_and_join(struct plain_operator *op, bool *found, struct error *error) {
    struct pace *pace = arena_pace(op->db->arena);
    if (!pace_step(pace, op->scope.count))
        return error_set(error, pace->status, "%s", status_text(pace->status));
    return plain_join_next(op, found, error);
}

struct plain_operator *plain_new_join(struct plain_operator *left, struct plain_operator *right) {
    struct plain_operator join = {.next = yield_and_join, .input = left, .right = right};
    size_t width = left->scope.count;
    join.buckets = ARENA_ARRAY(left->db->arena, struct plain_row_list *, PLAIN_BUCKETS);
    join.scope = new_scope(left->db, width + right->scope.count);
    for (size_t i = 0; i < join.scope.count; i++)
        join.scope.columns[i] =
            i < width ? left->scope.columns[i] : right->scope.columns[i - width];
    return new_operator(left->db, join);
}

static void add_column(struct plain_operator *project, const char *name, struct plain_expr expr) {
    struct arena *arena = project->input->db->arena;
    size_t at = project->scope.count++;
    ARENA_GROW(arena, project->exprs, at);
    ARENA_GROW(arena, project->scope.columns, at);
    project->exprs[at] = expr;
    project->scope.columns[at] = (struct plain_column){"", name, expr.type};
}

static void add_input_columns(struct plain_operator *project) {
    for (size_t i = 0; i < project->input->scope.count; i++) {
        const struct plain_column *column = &project->input->scope.columns[i];
        add_column(project, column->name,
                   (struct plain_expr){.op = OP_COLUMN, .type = column->type, .position = i});
    }
}

enum status plain_project_targets(struct plain_operator *input, const struct ast_select *select,
                                  struct plain_operator **out, struct error *error) {
    struct plain_operator project = {.next = plain_project_next, .input = input};
    for (size_t i = 0; i < select->target_count; i++) {
        const struct ast_expr *tree = select->targets[i].value;
        const char *name = select->targets[i].name;
        TRY(arena_check(input->db->arena, error));
        if (tree->kind == AST_STAR && tree->table == NULL) {
            add_input_columns(&project);
            continue;
        }
        struct plain_expr expr;
        TRY(plain_bind_expr(input->db->arena, &input->scope, tree, SQL_UNKNOWN, &expr, error));
        if (name == NULL) name = plain_is_column(tree) ? tree->name : "?column?";
        add_column(&project, name, expr);
    }
    *out = new_operator(input->db, project);
    return STATUS_OK;
}

enum status plain_project_assignments(struct plain_operator *input, const struct ast_update *update,
                                      struct plain_operator **out, struct error *error) {
    struct plain_operator project = {.next = plain_project_next, .input = input};
    bool *is_set = ARENA_ARRAY(input->db->arena, bool, input->scope.count);
    add_input_columns(&project);
    for (size_t i = 0; i < update->assignments.count; i++) {
        const struct ast_assignment *set = &update->assignments.items[i];
        struct ast_expr name = {.kind = AST_COLUMN, .name = set->column};
        struct plain_expr column;
        TRY(plain_bind_column(&input->scope, &name, &column, error));
        if (is_set[column.position])
            return error_set(error, STATUS_INVALID, "column \"%s\" is set twice", set->column);
        is_set[column.position] = true;
        TRY(plain_bind_expr(input->db->arena, &input->scope, set->value, column.type,
                            &project.exprs[column.position], error));
    }
    *out = new_operator(input->db, project);
    return STATUS_OK;
}
