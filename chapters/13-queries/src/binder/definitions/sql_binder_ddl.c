/* sql_binder_ddl.c - CREATE TABLE: types, defaults, conditions and the primary key of a table to
 * be. */
#include "mem.h"
#include "sql_binder_internal.h"
#include "sql_index_method.h"
#include "sql_planner.h"
#include "sql_routine.h"

enum { TABLE_COLUMNS_MAX = 1600 };

const char *bind_object_name(struct binder *binder, const char *table, const char *column,
                             const char *label) {
    int lengths[2] = {(int)strlen(table), column != NULL ? (int)strlen(column) : 0};
    const char *parts[2] = {table, column};
    int room = SQL_NAME_MAX - (int)strlen(label) - (column != NULL ? 2 : 1);
    while (lengths[0] + lengths[1] > room)
        lengths[lengths[0] > lengths[1] ? 0 : 1]--;
    for (int i = 0; i < 2 && parts[i] != NULL; i++) { /* whole characters */
        while (lengths[i] > 0 && ((uint8_t)parts[i][lengths[i]] & 0xc0) == 0x80)
            lengths[i]--;
    }
    const char *middle = column == NULL ? "" : "_";
    return arena_printf(binder->arena, "%.*s%s%.*s_%s", lengths[0], table, middle, lengths[1],
                        column == NULL ? "" : column, label);
}

/* ---- columns --------------------------------------------------------------------------------- */

/* A default is kept as its text. What is a date in quotes is read now: 'today' is that of the
 * table's making, and midnight that of its maker's time zone. */
static const char *default_text(struct binder *binder, const struct ast_column_def *def,
                                const struct sql_expr *value) {
    enum sql_type type =
        sql_type_is_array(value->type) ? sql_type_element(value->type) : value->type;
    bool styled =
        type == SQL_INTERVAL && strpbrk(arena_string(binder->arena, def->default_text), "-:");
    bool date = value->kind == SQL_EXPR_CONST && (styled || sql_type_info(type)->category == 'D');
    if (!date || value->constant.is_null) return arena_string(binder->arena, def->default_text);
    struct buf text = BUF_INIT;
    sql_datum_print(&value->constant, NULL, &text);
    const char *kept =
        arena_printf(binder->arena, "'%.*s'::%s", (int)text.len, (const char *)text.data,
                     sql_type_format(binder->arena, value->type, -1));
    buf_deinit(&text);
    return kept;
}

/* Converts the value to the column's type. */
static enum status check_value(struct binder *binder, const struct ast_column_def *def,
                               struct sql_typed type, struct sql_expr **value) {
    struct sql_expr *expr = *value;
    enum sql_type given = expr->type;
    TRY(sql_build_coerce(binder->build, expr, type, SQL_CAST_ASSIGNMENT, value, binder->error));
    if (*value != NULL) return STATUS_OK;
    (void)sql_error_set(binder->error, SQLSTATE_DATATYPE_MISMATCH,
                        "column \"%s\" is of type %s but default expression is of type %s",
                        def->name, sql_build_type_name(binder->build, type.type),
                        sql_build_type_name(binder->build, given));
    sql_error_hint(binder->error, "You will need to rewrite or cast the expression.");
    return STATUS_INVALID;
}

/* The first object that a default names, usually a sequence: 't_id_seq'::regclass. */
static uint64_t find_object(const struct sql_expr *expr) {
    bool is_name = expr->kind == SQL_EXPR_CONST && !expr->constant.is_null &&
                   sql_type_is_object(expr->type) && expr->type != SQL_REGROLE;
    uint32_t oid = is_name ? (uint32_t)expr->constant.integer : 0;
    /* A row type and an array type have OIDs just above that of their descriptor. */
    uint64_t id = sql_table_id(expr->type == SQL_REGTYPE ? oid - oid % 256 : oid);
    for (uint32_t i = 0; i < expr->arg_count && id == 0; i++)
        id = find_object(expr->args[i]);
    return id;
}

enum status check_default(struct binder *binder, const struct ast_column_def *def,
                          struct sql_table_column *column) {
    struct block alone = {
        .clause = "DEFAULT expressions", .no_columns = "DEFAULT expression", .no_queries = true};
    struct sql_expr *expr = NULL;
    binder->block = &alone;
    enum status status = bind_expr(binder, def->default_value, &expr);
    binder->block = NULL;
    if (status != STATUS_OK) return status;
    TRY(sql_type_default(binder->build, column, &expr, binder->error));
    const struct sql_expr *written = expr;
    TRY(check_value(binder, def, column->type, &expr));
    column->sequence_id = find_object(written);
    if (column->sequence_id != 0) { /* by its OID: other sessions have other search paths */
        column->default_text = sql_expr_stored_text(binder->arena, written);
        return STATUS_OK;
    }
    /* DEFAULT NULL overrides the default of a domain. */
    bool null = def->default_value->kind == AST_NULL && column->domain == 0;
    column->default_text = null ? NULL : default_text(binder, def, written);
    if (null) return STATUS_OK;
    /* Dates and enum types inside the expression must not depend on the reader's settings. */
    static const struct sql_table no_columns = {.object.schema = "", .object.name = ""};
    return bind_kept_text(binder, &no_columns, slice_of_string(column->default_text),
                          &column->default_text);
}

/* SERIAL and its kin are no types but a column with a sequence. */
static bool is_serial(const struct ast_type *type, enum sql_type *out) {
    static const struct {
        const char *name;
        enum sql_type type;
    } names[] = {{"serial", SQL_INT4},  {"serial4", SQL_INT4},     {"bigserial", SQL_INT8},
                 {"serial8", SQL_INT8}, {"smallserial", SQL_INT2}, {"serial2", SQL_INT2}};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (type->schema != NULL || strcmp(names[i].name, type->name) != 0) continue;
        *out = names[i].type;
        return true;
    }
    return false;
}

enum status bind_column_sequence(struct binder *binder, const struct ast_column_def *def,
                                 const struct sql_table *table, bool serial,
                                 struct sql_table_column *column, struct bound_sequence *out) {
    static const struct ast_sequence_options none = {0};
    const struct ast_sequence_options *options = def->identity != NULL ? def->identity : &none;
    enum sql_type type = column->type.type;
    if (serial && (def->default_value != NULL || def->generation != AST_DEFAULTED)) {
        return sql_error_set(binder->error, SQLSTATE_SYNTAX_ERROR,
                             "multiple default values specified for column \"%s\" of table \"%s\"",
                             def->name, table->object.name);
    }
    if (def->null) {
        return sql_error_set(
            binder->error, SQLSTATE_SYNTAX_ERROR,
            "conflicting NULL/NOT NULL declarations for column \"%s\" of table \"%s\"", def->name,
            table->object.name);
    }
    if (column->domain || (type != SQL_INT2 && type != SQL_INT4 && type != SQL_INT8)) {
        return sql_error_set(binder->error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "identity column type must be smallint, integer, or bigint");
    }
    column->not_null = true;
    out->name = options->name.name;
    if (out->name == NULL) TRY(bind_free_name(binder, table, def->name, "seq", &out->name));
    out->logging = options->logging;
    out->sequence = (struct sql_sequence){.type = type};
    return sql_sequence_apply(options, &out->sequence, binder->error);
}

static enum status bind_column_def(struct binder *binder, const struct ast_column_def *def,
                                   struct sql_table_column *out, bool *serial) {
    *out = (struct sql_table_column){
        .name = def->name, .not_null = def->not_null, .generation = def->generation};
    *serial = is_serial(def->type, &out->type.type);
    if (*serial && def->type->array) {
        return sql_error_set_at(binder->error, def->type->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "array of serial is not implemented");
    }
    if (*serial) {
        out->type.typmod = -1;
        TRY(bind_collation(binder, def->collate, out->type.type, SQL_COLLATION_NONE,
                           &out->collation));
    } else {
        TRY(bind_column_type(binder, def, out));
    }
    if (def->default_value == NULL) return STATUS_OK;
    if (out->generation != AST_STORED) return check_default(binder, def, out);
    out->default_text = arena_string(binder->arena, def->default_text);
    return STATUS_OK;
}

enum status sql_check_column_name(const char *name, struct sql_error *error) {
    static const char *const taken[] = {"tableoid", "ctid", "xmin", "xmax", "cmin", "cmax"};
    for (size_t i = 0; i < ARRAY_LEN(taken); i++) {
        if (strcmp(name, taken[i]) != 0) continue;
        return sql_error_set(error, SQLSTATE_DUPLICATE_COLUMN,
                             "column name \"%s\" conflicts with a system column name", name);
    }
    return STATUS_OK;
}

enum status bind_columns(struct binder *binder, const struct ast_create_table *create,
                         const struct sql_table *table, struct sql_table_column *columns,
                         struct bound_create_table *out) {
    if (create->column_count > TABLE_COLUMNS_MAX) {
        return sql_error_set(binder->error, SQLSTATE_TOO_MANY_COLUMNS,
                             "tables can have at most %d columns", TABLE_COLUMNS_MAX);
    }
    for (size_t i = 0; i < create->column_count; i++) {
        for (size_t j = 0; j < i; j++) {
            if (strcmp(create->columns[i].name, create->columns[j].name) != 0) continue;
            return sql_error_set(binder->error, SQLSTATE_DUPLICATE_COLUMN,
                                 "column \"%s\" specified more than once", create->columns[i].name);
        }
        bool serial;
        const struct ast_column_def *def = &create->columns[i];
        struct bound_sequence sequence = {.column = (uint32_t)i};
        TRY(sql_check_column_name(def->name, binder->error));
        TRY(bind_column_def(binder, def, &columns[i], &serial));
        if (!serial && def->identity == NULL) continue;
        TRY(bind_column_sequence(binder, def, table, serial, &columns[i], &sequence));
        BIND_APPEND(binder, out->sequences, out->sequence_count, sequence);
    }
    return STATUS_OK;
}

/* ---- generated columns ----------------------------------------------------------------------- */

/* What is wrong with a node of a generated column's value, if anything. */
static enum status check_generated_node(struct binder *binder, const struct sql_table *table,
                                        const struct sql_expr *expr) {
    if (!sql_expr_node_may_be_stored(expr) && !sql_expr_calls_immutable_routine(expr)) {
        return sql_error_set(binder->error, "42P17", "generation expression is not immutable");
    }
    if (expr->kind == SQL_EXPR_COLUMN &&
        table->columns[expr->column.index].generation == AST_STORED) {
        (void)sql_error_set_at(binder->error, expr->position, "42P17",
                               "cannot use generated column \"%s\" in column generation expression",
                               expr->column.name);
        sql_error_detail(binder->error, "A generated column cannot reference another generated "
                                        "column.");
        return STATUS_INVALID;
    }
    for (uint32_t i = 0; i < expr->arg_count; i++)
        TRY(check_generated_node(binder, table, expr->args[i]));
    return STATUS_OK;
}

enum status bind_stored(struct binder *binder, const struct ast_create_table *create,
                        const struct sql_table *table, struct sql_table_column *columns,
                        uint32_t first) {
    for (size_t i = 0; i < create->column_count; i++) {
        const struct ast_column_def *def = &create->columns[i];
        struct sql_expr *expr = NULL;
        if (def->generation != AST_STORED) continue;
        TRY(bind_over_row(binder, table, def->default_value, "column generation expressions",
                          &expr));
        TRY(check_generated_node(binder, table, expr));
        TRY(check_value(binder, def, columns[first + i].type, &expr));
        struct slice text = def->default_value->kind == AST_STRING
                                ? slice_of_string(default_text(binder, def, expr))
                                : def->default_text;
        TRY(bind_kept_text(binder, table, text, &columns[first + i].default_text));
        columns[first + i].answers = binder->build->answers;
    }
    return STATUS_OK;
}

/* ---- CHECK ----------------------------------------------------------------------------------- */

/* The only column that a condition mentions; NULL if there are none or several. */
static const char *only_column(const struct sql_expr *expr, const char *found, bool *several) {
    if (expr->kind == SQL_EXPR_COLUMN) {
        *several |= found != NULL && strcmp(found, expr->column.name) != 0;
        found = expr->column.name;
    }
    for (uint32_t i = 0; i < expr->arg_count; i++)
        found = only_column(expr->args[i], found, several);
    return *several ? NULL : found;
}

static const char *new_check_name(struct binder *binder, const struct sql_table *table,
                                  const struct sql_expr *condition) {
    bool several = false;
    const char *column =
        sql_is_relation(&table->object) ? only_column(condition, NULL, &several) : NULL;
    const char *label = "check";
    for (uint32_t i = 1;; i++) {
        const char *name = bind_object_name(binder, table->object.name, column, label);
        if (sql_table_find_check(table, name) < 0) return name;
        label = arena_printf(binder->arena, "check%u", i);
    }
}

/* PostgreSQL tries them in the order of their names: that shows in errors. */
static void add_check(struct binder *binder, struct sql_table *table,
                      struct sql_table_check check) {
    struct sql_table_check *checks =
        ARENA_ARRAY(binder->arena, struct sql_table_check, table->check_count + 1);
    uint32_t at = 0;
    while (at < table->check_count && strcmp(table->checks[at].name, check.name) < 0)
        at++;
    for (uint32_t i = 0; i < table->check_count; i++)
        checks[i < at ? i : i + 1] = table->checks[i];
    checks[at] = check;
    table->checks = checks;
    table->check_count++;
}

static enum status bind_check(struct binder *binder, const struct ast_constraint *constraint,
                              struct sql_table *table) {
    struct sql_expr *condition = NULL;
    struct sql_table_check check = {.name = constraint->name,
                                    .answers = binder->build->answers,
                                    .not_valid = constraint->not_valid && table->object.id != 0};
    TRY(bind_over_row(binder, table, constraint->check, "check constraints", &condition));
    TRY(sql_build_boolean(binder->build, condition, "CHECK", &condition, binder->error));
    if (check.name == NULL) check.name = new_check_name(binder, table, condition);
    TRY(bind_kept_text(binder, table, constraint->check_text, &check.text));
    add_check(binder, table, check);
    return STATUS_OK;
}

/* ---- the primary key ------------------------------------------------------------------------- */

static enum status find_key(struct binder *binder, const struct ast_create_table *create,
                            const struct ast_constraint **out) {
    *out = NULL;
    for (size_t i = 0; i < create->constraint_count; i++) {
        const struct ast_constraint *constraint = &create->constraints[i];
        if (constraint->index != NULL) {
            return sql_error_set_at(binder->error, constraint->position,
                                    SQLSTATE_FEATURE_NOT_SUPPORTED,
                                    "cannot use an existing index in CREATE TABLE");
        }
        if (constraint->kind != AST_PRIMARY_KEY) continue;
        if (*out != NULL) {
            return sql_error_set_at(
                binder->error, constraint->position, SQLSTATE_INVALID_TABLE_DEFINITION,
                "multiple primary keys for table \"%s\" are not allowed", create->relation.name);
        }
        *out = constraint;
        struct sql_index unkept = {0}; /* the primary key has no descriptor */
        TRY(sql_index_set_options(binder->arena, &constraint->parameters, &unkept, binder->error));
    }
    return STATUS_OK;
}

static enum status bind_key_column(struct binder *binder, struct sql_table *table,
                                   struct sql_table_column *columns, const char *name, int position,
                                   uint32_t *key) {
    int index = sql_table_find_column(table, name);
    if (index < 0) {
        return sql_error_set_at(binder->error, position, SQLSTATE_UNDEFINED_COLUMN,
                                "column \"%s\" named in key does not exist", name);
    }
    for (uint32_t i = 0; i < table->key_count; i++) {
        if (key[i] != (uint32_t)index) continue;
        return sql_error_set_at(binder->error, position, SQLSTATE_DUPLICATE_COLUMN,
                                "column \"%s\" appears twice in primary key constraint", name);
    }
    TRY(bind_check_indexable(binder, columns[index].type.type));
    columns[index].not_null = true;
    key[table->key_count++] = (uint32_t)index;
    return STATUS_OK;
}

static enum status bind_key(struct binder *binder, const struct ast_constraint *constraint,
                            struct sql_table *table, struct sql_table_column *columns) {
    size_t count = constraint == NULL ? 1 : constraint->columns.count;
    uint32_t *key = ARENA_ARRAY(binder->arena, uint32_t, count);
    table->key = key;
    if (constraint == NULL) {
        columns[table->column_count] = (struct sql_table_column){
            .name = SQL_ROWID_NAME, .type = SQL_TYPED(SQL_INT8), .not_null = true, .hidden = true};
        key[0] = table->column_count++;
        table->key_count = 1;
        return STATUS_OK;
    }
    for (size_t i = 0; i < count; i++) {
        TRY(bind_key_column(binder, table, columns, constraint->columns.items[i],
                            constraint->position, key));
    }
    table->key_name = constraint->name;
    if (constraint->name != NULL) return STATUS_OK;
    return bind_free_name(binder, table, NULL, "pkey", &table->key_name);
}

/* ---- the table ------------------------------------------------------------------------------- */

/* Indexes share their names with tables, and are looked for among those too. */
static enum status check_name(struct binder *binder, const struct ast_constraint *constraint,
                              const struct sql_table *table) {
    const char *name = constraint->name;
    if (name == NULL || constraint->kind == AST_PRIMARY_KEY) return STATUS_OK;
    bool is_check = sql_table_find_check(table, name) >= 0;
    bool taken = is_check || sql_table_find_foreign_key(table, name) >= 0;
    for (uint32_t i = 0; i < table->index_count && constraint->kind != AST_UNIQUE; i++)
        taken |= table->indexes[i].constraint && strcmp(table->indexes[i].name, name) == 0;
    if (!taken) return STATUS_OK;
    if (is_check && table->object.id == 0 && constraint->kind == AST_CHECK) {
        return sql_error_set(binder->error, "42710", "check constraint \"%s\" already exists",
                             name);
    }
    return sql_error_set(binder->error, "42710",
                         "constraint \"%s\" for relation \"%s\" already exists", name,
                         table->object.name);
}

enum status bind_constraints(struct binder *binder, const struct ast_create_table *create,
                             struct sql_table *table) {
    for (size_t i = 0; i < create->constraint_count; i++) {
        const struct ast_constraint *constraint = &create->constraints[i];
        /* To find it a name, each earlier one may be tried and compared with all. */
        (void)pace_step(arena_pace(binder->arena), (uint64_t)i * i);
        TRY(sql_arena_check(binder->arena, binder->error));
        TRY(check_name(binder, constraint, table));
        if (constraint->kind == AST_CHECK) {
            TRY(bind_check(binder, constraint, table));
        } else if (constraint->kind == AST_UNIQUE) {
            TRY(bind_unique(binder, constraint, table));
        } else if (constraint->kind == AST_FOREIGN_KEY) {
            TRY(bind_foreign_key(binder, constraint, table));
        }
    }
    return STATUS_OK;
}

enum status bind_create_table(struct binder *binder, const struct ast_create_table *create,
                              struct bound_create_table **out) {
    struct sql_table *table = ARENA_NEW(binder->arena, struct sql_table);
    struct sql_table_column *columns =
        ARENA_ARRAY(binder->arena, struct sql_table_column, create->column_count + 1);
    const struct ast_constraint *key = NULL;
    table->object.schema = create->relation.schema != NULL ? create->relation.schema : "public";
    table->object.name = create->relation.name;
    table->columns = columns;
    TRY(find_key(binder, create, &key));
    *out = ARENA_NEW(binder->arena, struct bound_create_table);
    TRY(bind_columns(binder, create, table, columns, *out));
    table->column_count = (uint32_t)create->column_count;
    TRY(bind_key(binder, key, table, columns));
    TRY(bind_stored(binder, create, table, columns, 0));
    for (uint32_t i = 0; i < table->column_count; i++)
        columns[i].id = i + 1;
    table->next_column_id = table->column_count + 1;
    table->next_index_id = SQL_PRIMARY_INDEX_ID + 1;
    TRY(sql_bind_indexes(binder->arena, table, binder->error));
    TRY(bind_constraints(binder, create, table));
    (*out)->if_not_exists = create->if_not_exists;
    (*out)->table = table;
    (*out)->position = create->relation.position;
    return STATUS_OK;
}
