/* ast_print.c - syntax trees as SQL, for tests. Output re-parses to the same tree. */
#include "ast_print.h"

static void print_select(const struct ast_select *select, struct buf *out);

static void print_name(const char *name, struct buf *out) {
    buf_append_byte(out, '"');
    for (; *name != '\0'; name++) {
        if (*name == '"') buf_append_byte(out, '"');
        buf_append_byte(out, (uint8_t)*name);
    }
    buf_append_byte(out, '"');
}

static void print_string(struct slice text, struct buf *out) {
    buf_append_byte(out, '\'');
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] == '\'') buf_append_byte(out, '\'');
        buf_append_byte(out, text.data[i]);
    }
    buf_append_byte(out, '\'');
}

static void print_list(const struct ast_expr *const *items, size_t count, const char *separator,
                       struct buf *out) {
    for (size_t i = 0; i < count; i++) {
        if (i > 0) buf_append_string(out, separator);
        ast_print_expr(items[i], out);
    }
}

static void print_args(const struct ast_expr *expr, const char *separator, struct buf *out) {
    buf_append_byte(out, '(');
    print_list((const struct ast_expr *const *)expr->args.items, expr->args.count, separator, out);
    buf_append_byte(out, ')');
}

static void print_type(const struct ast_type *type, struct buf *out) {
    if (type->schema != NULL) buf_printf(out, "\"%s\".", type->schema);
    buf_printf(out, "\"%s\"", type->name);
    for (size_t i = 0; i < type->modifier_count; i++) {
        buf_printf(out, "%s%lld", i == 0 ? "(" : ", ", (long long)type->modifiers[i]);
    }
    if (type->modifier_count > 0) buf_append_byte(out, ')');
    if (type->array) buf_append_string(out, "[]");
}

static void print_qualified(const struct ast_expr *expr, struct buf *out) {
    if (expr->schema != NULL) print_name(expr->schema, out);
    if (expr->schema != NULL) buf_append_byte(out, '.');
    if (expr->kind != AST_CALL && expr->table != NULL) {
        print_name(expr->table, out);
        buf_append_byte(out, '.');
    }
    if (expr->kind == AST_STAR) {
        buf_append_byte(out, '*');
    } else {
        print_name(expr->name, out);
    }
}

static void print_call(const struct ast_expr *expr, struct buf *out) {
    print_qualified(expr, out);
    buf_append_byte(out, '(');
    if (expr->star) buf_append_byte(out, '*');
    if (expr->distinct) buf_append_string(out, "DISTINCT ");
    print_list((const struct ast_expr *const *)expr->args.items, expr->args.count, ", ", out);
    buf_append_byte(out, ')');
    if (expr->filter != NULL) {
        buf_append_string(out, " FILTER (WHERE ");
        ast_print_expr(expr->filter, out);
        buf_append_byte(out, ')');
    }
}

static void print_case(const struct ast_expr *expr, struct buf *out) {
    buf_append_string(out, "CASE");
    if (expr->operand != NULL) {
        buf_append_byte(out, ' ');
        ast_print_expr(expr->operand, out);
    }
    for (size_t i = 0; i < expr->args.count; i += 2) {
        buf_append_string(out, " WHEN ");
        ast_print_expr(expr->args.items[i], out);
        buf_append_string(out, " THEN ");
        ast_print_expr(expr->args.items[i + 1], out);
    }
    if (expr->else_result != NULL) {
        buf_append_string(out, " ELSE ");
        ast_print_expr(expr->else_result, out);
    }
    buf_append_string(out, " END");
}

static void print_between(const struct ast_expr *expr, struct buf *out) {
    buf_append_byte(out, '(');
    ast_print_expr(expr->args.items[0], out);
    buf_printf(out, " %sBETWEEN %s", expr->negated ? "NOT " : "",
               expr->symmetric ? "SYMMETRIC " : "");
    ast_print_expr(expr->args.items[1], out);
    buf_append_string(out, " AND ");
    ast_print_expr(expr->args.items[2], out);
    buf_append_byte(out, ')');
}

static void print_in(const struct ast_expr *expr, struct buf *out) {
    buf_append_byte(out, '(');
    ast_print_expr(expr->args.items[0], out);
    buf_append_string(out, expr->negated ? " NOT IN (" : " IN (");
    print_list((const struct ast_expr *const *)expr->args.items + 1, expr->args.count - 1, ", ",
               out);
    buf_append_string(out, "))");
}

static void print_test(const struct ast_expr *expr, const char *what, struct buf *out) {
    buf_append_byte(out, '(');
    ast_print_expr(expr->args.items[0], out);
    buf_printf(out, " IS %s%s", expr->negated ? "NOT " : "", what);
    if (expr->kind == AST_DISTINCT_FROM) {
        buf_append_byte(out, ' ');
        ast_print_expr(expr->args.items[1], out);
    }
    buf_append_byte(out, ')');
}

static const char *like_word(const char *op) {
    if (strcmp(op, "~~") == 0) return "LIKE";
    if (strcmp(op, "!~~") == 0) return "NOT LIKE";
    if (strcmp(op, "~~*") == 0) return "ILIKE";
    if (strcmp(op, "!~~*") == 0) return "NOT ILIKE";
    return op;
}

static void print_operator(const struct ast_expr *expr, struct buf *out) {
    buf_append_byte(out, '(');
    if (expr->kind == AST_BINARY) {
        ast_print_expr(expr->args.items[0], out);
        buf_append_byte(out, ' ');
    }
    buf_printf(out, "%s ", like_word(expr->op));
    ast_print_expr(expr->args.items[expr->kind == AST_BINARY ? 1 : 0], out);
    buf_append_byte(out, ')');
}

static void print_leaf(const struct ast_expr *expr, struct buf *out) {
    switch (expr->kind) {
    case AST_INTEGER:
    case AST_NUMERIC:
        buf_append_slice(out, expr->text);
        break;
    case AST_STRING:
        print_string(expr->text, out);
        break;
    case AST_BOOLEAN:
        buf_append_string(out, expr->truth ? "TRUE" : "FALSE");
        break;
    case AST_NULL:
        buf_append_string(out, "NULL");
        break;
    case AST_PARAM:
        buf_printf(out, "$%u", expr->param_number);
        break;
    case AST_DEFAULT:
        buf_append_string(out, "DEFAULT");
        break;
    default:
        print_qualified(expr, out);
        break;
    }
}

static void print_cast(const struct ast_expr *expr, struct buf *out) {
    buf_append_string(out, "CAST(");
    ast_print_expr(expr->args.items[0], out);
    buf_append_string(out, " AS ");
    print_type(expr->type, out);
    buf_append_byte(out, ')');
}

/* A word in front of its arguments in parentheses. */
static bool print_worded(const struct ast_expr *expr, struct buf *out) {
    const char *word = expr->kind == AST_COALESCE   ? "COALESCE"
                       : expr->kind == AST_NULLIF   ? "NULLIF"
                       : expr->kind == AST_GREATEST ? "GREATEST"
                       : expr->kind == AST_LEAST    ? "LEAST"
                                                    : NULL;
    if (word == NULL) return false;
    buf_append_string(out, word);
    print_args(expr, ", ", out);
    return true;
}

static bool print_predicate(const struct ast_expr *expr, struct buf *out) {
    const char *what = expr->kind == AST_IS_NULL         ? "NULL"
                       : expr->kind == AST_IS_TRUE       ? "TRUE"
                       : expr->kind == AST_IS_FALSE      ? "FALSE"
                       : expr->kind == AST_IS_UNKNOWN    ? "UNKNOWN"
                       : expr->kind == AST_DISTINCT_FROM ? "DISTINCT FROM"
                                                         : NULL;
    if (what != NULL) print_test(expr, what, out);
    return what != NULL;
}

static void print_subquery(const struct ast_expr *expr, struct buf *out) {
    if (expr->kind == AST_ANY || expr->kind == AST_ALL) {
        buf_append_byte(out, '(');
        ast_print_expr(expr->args.items[0], out);
        if (expr->negated)
            buf_append_string(out, " NOT IN ");
        else
            buf_printf(out, " %s %s ", expr->op, expr->kind == AST_ANY ? "ANY" : "ALL");
    }
    if (expr->kind == AST_EXISTS) buf_append_string(out, "EXISTS ");
    if (expr->kind == AST_COLLECT) buf_append_string(out, "ARRAY");
    buf_append_byte(out, '(');
    print_select(expr->query, out);
    buf_append_byte(out, ')');
    if (expr->kind == AST_ANY || expr->kind == AST_ALL) buf_append_byte(out, ')');
}

void ast_print_expr(const struct ast_expr *expr, struct buf *out) {
    if (expr->kind <= AST_DEFAULT) {
        print_leaf(expr, out);
        return;
    }
    if (print_worded(expr, out) || print_predicate(expr, out)) return;
    switch (expr->kind) {
    case AST_AND:
        print_args(expr, " AND ", out);
        break;
    case AST_OR:
        print_args(expr, " OR ", out);
        break;
    case AST_NOT:
        buf_append_string(out, "(NOT ");
        ast_print_expr(expr->args.items[0], out);
        buf_append_byte(out, ')');
        break;
    case AST_BETWEEN:
        print_between(expr, out);
        break;
    case AST_IN:
        print_in(expr, out);
        break;
    case AST_CASE:
        print_case(expr, out);
        break;
    case AST_CAST:
        print_cast(expr, out);
        break;
    case AST_CALL:
        print_call(expr, out);
        break;
    case AST_SUBQUERY:
    case AST_EXISTS:
    case AST_COLLECT:
    case AST_ANY:
    case AST_ALL:
        print_subquery(expr, out);
        break;
    case AST_ROW:
        buf_append_string(out, "ROW");
        print_args(expr, ", ", out);
        break;
    default:
        print_operator(expr, out);
        break;
    }
}

static void print_relation(const struct ast_relation *relation, struct buf *out) {
    if (relation->schema != NULL) print_name(relation->schema, out);
    if (relation->schema != NULL) buf_append_byte(out, '.');
    print_name(relation->name, out);
}

static void print_names(const struct ast_names *names, struct buf *out) {
    buf_append_byte(out, '(');
    for (size_t i = 0; i < names->count; i++) {
        if (i > 0) buf_append_string(out, ", ");
        print_name(names->items[i], out);
    }
    buf_append_byte(out, ')');
}

static void print_alias(const char *alias, struct buf *out) {
    if (alias == NULL) return;
    buf_append_string(out, " AS ");
    print_name(alias, out);
}

static void print_from(const struct ast_from *from, struct buf *out) {
    if (from->kind == AST_FROM_JOIN) {
        static const char *const kinds[] = {"", "LEFT ", "RIGHT ", "FULL "};
        bool cross = from->on == NULL && from->using_columns.count == 0 && !from->natural;
        buf_append_byte(out, '(');
        print_from(from->left, out);
        buf_printf(out, " %s%sJOIN ",
                   cross           ? "CROSS "
                   : from->natural ? "NATURAL "
                                   : "",
                   kinds[from->join]);
        print_from(from->right, out);
        if (from->on != NULL) {
            buf_append_string(out, " ON ");
            ast_print_expr(from->on, out);
        } else if (from->using_columns.count > 0) {
            buf_append_string(out, " USING ");
            print_names(&from->using_columns, out);
        }
        buf_append_byte(out, ')');
        return;
    }
    if (from->lateral) buf_append_string(out, "LATERAL ");
    if (from->kind == AST_FROM_TABLE) {
        print_relation(&from->relation, out);
    } else if (from->kind == AST_FROM_FUNCTION) {
        buf_append_string(out, "ROWS FROM (");
        print_list((const struct ast_expr *const *)from->calls.items, from->calls.count, ", ", out);
        buf_printf(out, ")%s", from->ordinality ? " WITH ORDINALITY" : "");
    } else {
        buf_append_byte(out, '(');
        print_select(from->subquery, out);
        buf_append_byte(out, ')');
    }
    print_alias(from->alias, out);
    if (from->alias_columns.count > 0) print_names(&from->alias_columns, out);
}

static void print_targets(const struct ast_target *targets, size_t count, struct buf *out) {
    for (size_t i = 0; i < count; i++) {
        if (i > 0) buf_append_byte(out, ',');
        buf_append_byte(out, ' ');
        ast_print_expr(targets[i].value, out);
        print_alias(targets[i].name, out);
    }
}

static void print_clause(const char *word, const struct ast_expr *expr, struct buf *out) {
    if (expr == NULL) return;
    buf_printf(out, " %s ", word);
    ast_print_expr(expr, out);
}

static void print_direction(const struct ast_order *order, struct buf *out) {
    if (order->descending) buf_append_string(out, " DESC");
    if (order->nulls == AST_NULLS_FIRST) buf_append_string(out, " NULLS FIRST");
    if (order->nulls == AST_NULLS_LAST) buf_append_string(out, " NULLS LAST");
}

static void print_order(const struct ast_select *select, struct buf *out) {
    for (size_t i = 0; i < select->order_count; i++) {
        buf_append_string(out, i == 0 ? " ORDER BY " : ", ");
        ast_print_expr(select->order_by[i].value, out);
        print_direction(&select->order_by[i], out);
    }
}

static void print_set(const struct ast_select *select, struct buf *out) {
    static const char *const names[] = {"", " UNION ", " INTERSECT ", " EXCEPT "};
    for (size_t i = 0; i < select->operand_count; i++) {
        if (i > 0) buf_printf(out, "%s%s", names[select->set], select->all ? "ALL " : "");
        buf_append_byte(out, '(');
        print_select(select->operands[i], out);
        buf_append_byte(out, ')');
    }
}

static void print_select(const struct ast_select *select, struct buf *out) {
    if (select->set != AST_SET_NONE) {
        print_set(select, out);
    } else if (select->rows != NULL) {
        buf_append_string(out, "VALUES");
        for (size_t i = 0; i < select->row_count; i++) {
            buf_append_string(out, i > 0 ? ", (" : " (");
            print_list((const struct ast_expr *const *)select->rows[i].items, select->rows[i].count,
                       ", ", out);
            buf_append_byte(out, ')');
        }
    } else {
        buf_append_string(out, select->distinct ? "SELECT DISTINCT" : "SELECT");
        print_targets(select->targets, select->target_count, out);
    }
    for (size_t i = 0; i < select->from_count; i++) {
        buf_append_string(out, i == 0 ? " FROM " : ", ");
        print_from(select->from[i], out);
    }
    print_clause("WHERE", select->where, out);
    if (select->group_by.count > 0) {
        buf_append_string(out, " GROUP BY ");
        print_list((const struct ast_expr *const *)select->group_by.items, select->group_by.count,
                   ", ", out);
    }
    print_clause("HAVING", select->having, out);
    print_order(select, out);
    print_clause("LIMIT", select->limit, out);
    print_clause("OFFSET", select->offset, out);
}

static void print_returning(const struct ast_target *targets, size_t count, struct buf *out) {
    if (count == 0) return;
    buf_append_string(out, " RETURNING");
    print_targets(targets, count, out);
}

static void print_insert(const struct ast_insert *insert, struct buf *out) {
    buf_append_string(out, "INSERT INTO ");
    print_relation(&insert->relation, out);
    print_alias(insert->alias, out);
    if (insert->columns.count > 0) {
        buf_append_byte(out, ' ');
        print_names(&insert->columns, out);
    }
    buf_append_byte(out, ' ');
    if (insert->source == NULL) {
        buf_append_string(out, "DEFAULT VALUES");
    } else {
        print_select(insert->source, out);
    }
    print_returning(insert->returning, insert->returning_count, out);
}

static void print_update(const struct ast_update *update, struct buf *out) {
    buf_append_string(out, "UPDATE ");
    print_relation(&update->relation, out);
    print_alias(update->alias, out);
    for (size_t i = 0; i < update->assignments.count; i++) {
        buf_append_string(out, i == 0 ? " SET " : ", ");
        print_name(update->assignments.items[i].column, out);
        buf_append_string(out, " = ");
        ast_print_expr(update->assignments.items[i].value, out);
    }
    print_clause("WHERE", update->where, out);
    print_returning(update->returning, update->returning_count, out);
}

static void print_included(const struct ast_names *included, struct buf *out) {
    if (included->count == 0) return;
    buf_append_string(out, " INCLUDE ");
    print_names(included, out);
}

static void print_constraint(const struct ast_constraint *constraint, bool more, struct buf *out) {
    static const char *const actions[] = {"", "RESTRICT", "CASCADE", "SET NULL", "SET DEFAULT"};
    static const char *const kinds[] = {"PRIMARY KEY ", "UNIQUE ", "CHECK ", "FOREIGN KEY "};
    if (more) buf_append_string(out, ", ");
    if (constraint->name != NULL) {
        buf_append_string(out, "CONSTRAINT ");
        print_name(constraint->name, out);
        buf_append_byte(out, ' ');
    }
    buf_append_string(out, kinds[constraint->kind]);
    if (constraint->kind == AST_CHECK) {
        ast_print_expr(constraint->check, out);
        return;
    }
    print_names(&constraint->columns, out);
    print_included(&constraint->included, out);
    if (constraint->kind != AST_FOREIGN_KEY) return;
    buf_append_string(out, " REFERENCES ");
    print_relation(&constraint->references, out);
    if (constraint->referenced.count > 0) print_names(&constraint->referenced, out);
    if (constraint->on_delete != AST_NO_ACTION)
        buf_printf(out, " ON DELETE %s", actions[constraint->on_delete]);
    if (constraint->on_update != AST_NO_ACTION)
        buf_printf(out, " ON UPDATE %s", actions[constraint->on_update]);
    if (constraint->deferrable) buf_append_string(out, " DEFERRABLE");
    if (constraint->deferred) buf_append_string(out, " INITIALLY DEFERRED");
}

/* Those that stand before this column, or after the last one. */
static void print_likes(const struct ast_create_table *create, size_t column, bool *more,
                        struct buf *out) {
    static const char *const options[] = {"COMMENTS", "CONSTRAINTS", "DEFAULTS", "GENERATED",
                                          "IDENTITY", "INDEXES",     "STORAGE",  "COMPRESSION"};
    for (size_t i = 0; i < create->like_count; i++) {
        if (create->likes[i].columns_before != column) continue;
        buf_append_string(out, *more ? ", LIKE " : "LIKE ");
        print_relation(&create->likes[i].relation, out);
        for (size_t bit = 0; bit < sizeof(options) / sizeof(options[0]); bit++)
            if (create->likes[i].including >> bit & 1)
                buf_printf(out, " INCLUDING %s", options[bit]);
        *more = true;
    }
}

static void print_lock(const struct ast_tables *lock, struct buf *out) {
    static const char *const modes[] = {
        "ACCESS SHARE", "ROW SHARE",           "ROW EXCLUSIVE", "SHARE UPDATE EXCLUSIVE",
        "SHARE",        "SHARE ROW EXCLUSIVE", "EXCLUSIVE",     "ACCESS EXCLUSIVE"};
    for (size_t i = 0; i < lock->count; i++) {
        buf_append_string(out, i == 0 ? "LOCK TABLE " : ", ");
        print_relation(&lock->items[i], out);
    }
    buf_printf(out, " IN %s MODE%s", modes[lock->mode - 1], lock->nowait ? " NOWAIT" : "");
}

static void print_create(const struct ast_create_table *create, struct buf *out) {
    static const char *const on_commit[] = {"", " ON COMMIT PRESERVE ROWS",
                                            " ON COMMIT DELETE ROWS", " ON COMMIT DROP"};
    bool more = false;
    buf_printf(out, "CREATE %sTABLE %s",
               create->unlogged    ? "UNLOGGED "
               : create->temporary ? "TEMP "
                                   : "",
               create->if_not_exists ? "IF NOT EXISTS " : "");
    print_relation(&create->relation, out);
    buf_append_string(out, " (");
    for (size_t i = 0; i < create->column_count; i++) {
        const struct ast_column_def *column = &create->columns[i];
        print_likes(create, i, &more, out);
        if (more) buf_append_string(out, ", ");
        more = true;
        print_name(column->name, out);
        buf_append_byte(out, ' ');
        print_type(column->type, out);
        if (column->not_null) buf_append_string(out, " NOT NULL");
        if (column->null) buf_append_string(out, " NULL");
        if (column->default_value != NULL) {
            buf_append_string(out, " DEFAULT ");
            ast_print_expr(column->default_value, out);
        }
    }
    print_likes(create, create->column_count, &more, out);
    for (size_t i = 0; i < create->constraint_count; i++)
        print_constraint(&create->constraints[i], more || i > 0, out);
    buf_printf(out, ")%s", on_commit[create->on_commit]);
}

static void print_create_index(const struct ast_create_index *create, struct buf *out) {
    buf_printf(out, "CREATE %sINDEX %s%s", create->unique ? "UNIQUE " : "",
               create->concurrently ? "CONCURRENTLY " : "",
               create->if_not_exists ? "IF NOT EXISTS " : "");
    if (create->name != NULL) print_name(create->name, out);
    buf_append_string(out, " ON ");
    print_relation(&create->relation, out);
    buf_printf(out, " USING %s (", create->method);
    for (size_t i = 0; i < create->column_count; i++) {
        bool name = create->columns[i].order.value->kind == AST_COLUMN;
        buf_append_string(out, i > 0 ? ", " : "");
        if (!name) buf_append_byte(out, '(');
        ast_print_expr(create->columns[i].order.value, out);
        if (!name) buf_append_byte(out, ')');
        print_direction(&create->columns[i].order, out);
    }
    buf_append_byte(out, ')');
    print_included(&create->included, out);
    print_clause("WHERE", create->where, out);
}

static void print_drop(const char *what, bool if_exists, const struct ast_relation *relations,
                       size_t count, struct buf *out) {
    buf_printf(out, "DROP %s %s", what, if_exists ? "IF EXISTS " : "");
    for (size_t i = 0; i < count; i++) {
        if (i > 0) buf_append_string(out, ", ");
        print_relation(&relations[i], out);
    }
}

static void print_modes(const char *words, const struct ast_transaction *transaction,
                        struct buf *out) {
    static const char *const levels[] = {
        "", " ISOLATION LEVEL READ UNCOMMITTED", " ISOLATION LEVEL READ COMMITTED",
        " ISOLATION LEVEL REPEATABLE READ", " ISOLATION LEVEL SERIALIZABLE"};
    static const char *const accesses[] = {"", " READ WRITE", " READ ONLY"};
    buf_printf(out, "%s%s%s%s", words, levels[transaction->isolation],
               accesses[transaction->access], transaction->chain ? " AND CHAIN" : "");
}

static void print_variable(const char *word, const struct ast_variable *variable, struct buf *out) {
    buf_printf(out, "%s%s ", word, variable->local ? " LOCAL" : "");
    if (strcmp(variable->name, "all") == 0) {
        buf_append_string(out, "ALL");
    } else {
        print_name(variable->name, out);
    }
    if (strcmp(word, "SET") != 0) return;
    buf_append_string(out, " TO ");
    if (variable->value == NULL) {
        buf_append_string(out, "DEFAULT");
    } else {
        print_string(slice_of_string(variable->value), out);
    }
}

static void print_session_statement(const struct ast_statement *statement, struct buf *out) {
    switch (statement->kind) {
    case AST_BEGIN:
        print_modes(statement->transaction->start ? "START TRANSACTION" : "BEGIN",
                    statement->transaction, out);
        break;
    case AST_COMMIT:
        print_modes("COMMIT", statement->transaction, out);
        break;
    case AST_ROLLBACK:
        print_modes("ROLLBACK", statement->transaction, out);
        break;
    case AST_SET_TRANSACTION:
        print_modes("SET TRANSACTION", statement->transaction, out);
        break;
    case AST_SET_SESSION_CHARACTERISTICS:
        print_modes("SET SESSION CHARACTERISTICS AS TRANSACTION", statement->transaction, out);
        break;
    case AST_SET:
        print_variable("SET", statement->variable, out);
        break;
    case AST_RESET:
        print_variable("RESET", statement->variable, out);
        break;
    case AST_SHOW:
        print_variable("SHOW", statement->variable, out);
        break;
    case AST_SHOW_TABLES:
        buf_append_string(out, "SHOW TABLES");
        break;
    case AST_SHOW_JOBS:
    case AST_CANCEL_JOB:
        buf_append_string(out, statement->kind == AST_SHOW_JOBS ? "SHOW JOBS" : "CANCEL JOB");
        break;
    case AST_SHOW_COLUMNS:
        buf_append_string(out, "SHOW COLUMNS FROM ");
        print_relation(statement->relation, out);
        break;
    case AST_DISCARD:
        buf_append_string(out, statement->discard_all ? "DISCARD ALL" : "DISCARD PLANS");
        break;
    default: /* tested by what they do */
        buf_append_slice(out, statement->text);
        break;
    }
}

void ast_print_statement(const struct ast_statement *statement, struct buf *out) {
    static const char *const drops[] = {"TABLE", "SEQUENCE", "VIEW"};
    switch (statement->kind) {
    case AST_SELECT:
        print_select(statement->select, out);
        break;
    case AST_INSERT:
        print_insert(statement->insert, out);
        break;
    case AST_UPDATE:
        print_update(statement->update, out);
        break;
    case AST_DELETE:
        buf_append_string(out, "DELETE FROM ");
        print_relation(&statement->delete_->relation, out);
        print_alias(statement->delete_->alias, out);
        print_clause("WHERE", statement->delete_->where, out);
        print_returning(statement->delete_->returning, statement->delete_->returning_count, out);
        break;
    case AST_CREATE_TABLE:
        print_create(statement->create_table, out);
        break;
    case AST_LOCK_TABLE:
        print_lock(statement->tables, out);
        break;
    case AST_DROP:
        print_drop(drops[statement->drop->kind], statement->drop->if_exists,
                   statement->drop->relations, statement->drop->relation_count, out);
        if (statement->drop->cascade) buf_append_string(out, " CASCADE");
        break;
    case AST_CREATE_INDEX:
        print_create_index(statement->create_index, out);
        break;
    case AST_DROP_INDEX:
        print_drop(statement->drop_index->concurrently ? "INDEX CONCURRENTLY" : "INDEX",
                   statement->drop_index->if_exists, statement->drop_index->relations,
                   statement->drop_index->relation_count, out);
        break;
    case AST_EXPLAIN:
        buf_printf(out, "EXPLAIN (ANALYZE %d, VERBOSE %d, COSTS %d) ", statement->explain->analyze,
                   statement->explain->verbose, statement->explain->costs);
        ast_print_statement(statement->explain->statement, out);
        break;
    default:
        print_session_statement(statement, out);
        break;
    }
}
