/* sql_ddl_like.c - CREATE TABLE ... LIKE.
 *
 * Each clause becomes the column definitions and constraints that it stands for, so the binder
 * checks the copy like any other table. Indexes and comments are added when the table exists. */
#include "sql_access.h"
#include "sql_binder.h"
#include "sql_ddl_alter.h"
#include "sql_index_method.h"
#include "sql_parser.h"
#include "sql_sequences.h"
#include "sql_system.h"
#include "sql_tree.h"

static enum status parse_stored(struct ddl *ddl, const char *text, struct ast_expr **expr,
                                struct slice *source) {
    TRY(sql_parse_rule(ddl->arena, &text, expr, ddl->error));
    *source = slice_of_string(text);
    return STATUS_OK;
}

static void add_name(struct arena *arena, struct ast_names *names, const char *name) {
    ARENA_GROW(arena, names->items, names->count);
    ARENA_GROW(arena, names->positions, names->count);
    names->positions[names->count] = 0;
    names->items[names->count++] = name;
}

static struct ast_names included_names(struct arena *arena, const struct sql_table *source,
                                       const struct sql_index *index) {
    struct ast_names names = {0};
    for (uint32_t i = 0; i < index->included_count; i++)
        add_name(arena, &names, source->columns[index->included[i]].name);
    return names;
}

static struct ast_parameters parameters_of(struct arena *arena, const struct sql_index *index) {
    struct ast_parameters list = {.names = ARENA_ARRAY(arena, const char *, index->option_count),
                                  .values = ARENA_ARRAY(arena, const char *, index->option_count)};
    for (; list.count < index->option_count; list.count++) {
        const char *item = index->options[list.count];
        size_t length = strcspn(item, "=");
        list.names[list.count] = arena_string(arena, slice_of(item, length));
        list.values[list.count] = item + length + 1;
    }
    return list;
}

/* ---- columns --------------------------------------------------------------------------------- */

static const struct ast_type *type_of(struct arena *arena, const struct sql_table *source,
                                      struct sql_typed typed) {
    bool array = sql_type_is_array(typed.type);
    enum sql_type element = array ? sql_type_element(typed.type) : typed.type;
    const struct sql_enum *enumeration =
        sql_copies_find_type(&source->object.copies, (struct sql_enum_key){.type = element});
    struct ast_type type = {.schema = enumeration ? enumeration->schema : "pg_catalog",
                            .name = enumeration ? enumeration->name : sql_type_info(element)->name,
                            .array = array,
                            .has_typmod = true,
                            .typmod = typed.typmod};
    return arena_dup(arena, &type, sizeof(type));
}

/* The copy gets a new sequence with the same options. */
static enum status copy_identity(struct ddl *ddl, const struct sql_table_column *column,
                                 struct ast_column_def *def) {
    struct sql_sequence sequence;
    TRY(sql_sequence_read(ddl->catalog->txn, column->sequence_id, 0, &sequence, NULL, ddl->error));
    struct ast_sequence_options options = {
        .increment = {.written = true, .value = sequence.increment},
        .minimum = {.written = true, .value = sequence.minimum},
        .maximum = {.written = true, .value = sequence.maximum},
        .start = {.written = true, .value = sequence.start},
        .cache = {.written = true, .value = sequence.cache},
        .cycle = {.written = true, .none = !sequence.cycle, .value = sequence.cycle}};
    def->identity = arena_dup(ddl->arena, &options, sizeof(options));
    return STATUS_OK;
}

static enum status copy_column(struct ddl *ddl, const struct sql_table *source,
                               const struct sql_table_column *column, unsigned including,
                               struct ast_column_def *def) {
    static const unsigned needs[] = {[AST_DEFAULTED] = AST_LIKE_DEFAULTS,
                                     [AST_STORED] = AST_LIKE_GENERATED,
                                     [AST_IDENTITY] = AST_LIKE_IDENTITY,
                                     [AST_IDENTITY_ALWAYS] = AST_LIKE_IDENTITY};
    *def = (struct ast_column_def){
        .name = column->name,
        .type =
            type_of(ddl->arena, source, column->domain ? SQL_TYPED(column->domain) : column->type),
        .collate.collation = column->collation,
        .not_null = column->not_null};
    if (!column->default_text || !(including & needs[column->generation])) return STATUS_OK;
    def->generation = column->generation;
    if (column->generation >= AST_IDENTITY) return copy_identity(ddl, column, def);
    return parse_stored(ddl, column->default_text, &def->default_value, &def->default_text);
}

static struct ast_column_def *add_column(struct arena *arena, struct ast_create_table *create) {
    ARENA_GROW(arena, create->columns, create->column_count);
    return &create->columns[create->column_count++];
}

/* ---- constraints ----------------------------------------------------------------------------- */

static void add_constraint(struct arena *arena, struct ast_create_table *create,
                           struct ast_constraint constraint) {
    ARENA_GROW(arena, create->constraints, create->constraint_count);
    create->constraints[create->constraint_count++] = constraint;
}

static enum status copy_checks(struct ddl *ddl, const struct sql_table *source,
                               struct ast_create_table *create) {
    for (uint32_t i = 0; i < source->check_count; i++) {
        struct ast_constraint check = {.kind = AST_CHECK, .name = source->checks[i].name};
        if (source->checks[i].state != SQL_PUBLIC) continue;
        TRY(parse_stored(ddl, source->checks[i].text, &check.check, &check.check_text));
        add_constraint(ddl->arena, create, check);
    }
    return STATUS_OK;
}

static void copy_keys(struct arena *arena, const struct sql_table *source,
                      struct ast_create_table *create) {
    for (uint32_t i = 0; i < source->index_count; i++) {
        const struct sql_index *index = &source->indexes[i];
        if (!index->constraint || index->state != SQL_PUBLIC) continue;
        struct ast_constraint key = {.kind = i == 0 ? AST_PRIMARY_KEY : AST_UNIQUE,
                                     .included = included_names(arena, source, index),
                                     .nulls_not_distinct = index->nulls_not_distinct,
                                     .parameters = parameters_of(arena, index)};
        for (uint32_t c = 0; c < index->column_count; c++)
            add_name(arena, &key.columns, source->columns[index->columns[c].column].name);
        add_constraint(arena, create, key);
    }
}

/* ---- before the table exists ----------------------------------------------------------------- */

static enum status find_source(struct ddl *ddl, const struct ast_relation *name,
                               const struct sql_table **out) {
    const struct sql_object *found;
    if (sql_system_has_table(ddl->context, name->schema, name->name)) {
        TRY(sql_system_find_table(ddl->context, name->schema, name->name, &found, ddl->error));
        *out = sql_object_table(found);
        return STATUS_OK;
    }
    TRY(ddl_find_relation(ddl, name, out));
    if (!sql_has_row_type(&(*out)->object)) {
        (void)sql_error_set_at(ddl->error, name->position, SQLSTATE_WRONG_OBJECT_TYPE,
                               "relation \"%s\" is invalid in LIKE clause", name->name);
        sql_error_detail(ddl->error, "This operation is not supported for sequences.");
        return STATUS_INVALID;
    }
    if (!sql_role_has(ddl->context, SQL_SUPERUSER))
        TRY(sql_access_check_table(ddl->context, &(*out)->object, SQL_PRIVILEGE_SELECT,
                                   ddl->error));
    return sql_lock_table(ddl->context, *out, AST_LOCK_ACCESS_SHARE, ddl->error);
}

static enum status expand_one(struct ddl *ddl, const struct ast_like *like,
                              const struct sql_table *source, struct ast_create_table *create) {
    for (uint32_t c = 0; c < source->column_count; c++) {
        if (!sql_column_is_visible(&source->columns[c])) continue;
        TRY(copy_column(ddl, source, &source->columns[c], like->including,
                        add_column(ddl->arena, create)));
    }
    if (like->including & AST_LIKE_CONSTRAINTS) TRY(copy_checks(ddl, source, create));
    if (like->including & AST_LIKE_INDEXES) copy_keys(ddl->arena, source, create);
    return sql_arena_check(ddl->arena, ddl->error);
}

enum status ddl_like_expand(struct ddl *ddl, const struct sql_table ***sources) {
    const struct ast_create_table *written = ddl->statement->create_table;
    if (written->like_count == 0) return STATUS_OK;
    struct ast_statement *statement = arena_dup(ddl->arena, ddl->statement, sizeof(*statement));
    struct ast_create_table *create = arena_dup(ddl->arena, written, sizeof(*create));
    create->columns = NULL;
    create->constraints = NULL;
    create->column_count = create->constraint_count = 0;
    for (size_t i = 0; i < written->constraint_count; i++)
        add_constraint(ddl->arena, create, written->constraints[i]);
    *sources = ARENA_ARRAY(ddl->arena, const struct sql_table *, written->like_count);
    size_t copied = 0;
    for (size_t i = 0; i < written->like_count; i++) {
        while (copied < written->likes[i].columns_before)
            *add_column(ddl->arena, create) = written->columns[copied++];
        TRY(find_source(ddl, &written->likes[i].relation, &(*sources)[i]));
        TRY(expand_one(ddl, &written->likes[i], (*sources)[i], create));
    }
    while (copied < written->column_count)
        *add_column(ddl->arena, create) = written->columns[copied++];
    statement->create_table = create;
    ddl->statement = statement;
    return STATUS_OK;
}

/* ---- afterwards ------------------------------------------------------------------------------ */

static enum status index_tree(struct ddl *ddl, const struct sql_table *source,
                              const struct sql_index *index, struct ast_create_index *create) {
    create->method = sql_index_methods[index->method].name;
    create->unique = index->unique;
    create->nulls_not_distinct = index->nulls_not_distinct;
    create->parameters = parameters_of(ddl->arena, index);
    create->included = included_names(ddl->arena, source, index);
    create->columns = ARENA_ARRAY(ddl->arena, struct ast_index_column, index->column_count);
    create->column_count = index->column_count;
    for (uint32_t c = 0; c < index->column_count; c++) {
        const struct sql_index_column declared = sql_index_declared(&index->columns[c]);
        const struct sql_index_column *from = &declared;
        struct ast_index_column *to = &create->columns[c];
        to->collate.collation = from->collation;
        to->order.descending = from->descending;
        to->operator_class = from->operator_class;
        if (from->nulls_first != from->descending)
            to->order.nulls = from->nulls_first ? AST_NULLS_FIRST : AST_NULLS_LAST;
        if (from->expression)
            TRY(parse_stored(ddl, from->expression, &to->order.value, &to->text));
        else
            to->order.value = tree_column(ddl->arena, source->columns[from->column].name);
    }
    if (!index->predicate) return STATUS_OK;
    return parse_stored(ddl, index->predicate, &create->where, &create->where_text);
}

/* The table is empty, so the index needs no entries. */
static enum status copy_index(struct ddl *ddl, const struct sql_table *source,
                              const struct sql_index *index, struct ast_relation name,
                              bool comments) {
    struct sql_catalog catalog = {.context = ddl->context, .find_table = sql_system_find_table};
    struct ast_create_index create = {.relation = name};
    struct ast_statement statement = {.kind = AST_CREATE_INDEX, .create_index = &create};
    struct bound_statement *bound;
    struct sql_table changed;
    TRY(index_tree(ddl, source, index, &create));
    TRY(sql_bind(ddl_build(ddl), &catalog, &statement, &bound, ddl->error));
    if (comments) bound->create_index->index.comment = index->comment;
    return sql_catalog_append_index(ddl->catalog, bound->create_index->table,
                                    &bound->create_index->index, SQL_EXCLUDE_WRITERS, ddl->arena,
                                    &changed, ddl->error);
}

static enum status copy_comments(struct ddl *ddl, const struct sql_table *source,
                                 struct ast_relation name) {
    const struct sql_table *table;
    TRY(ddl_find_relation(ddl, &name, &table));
    struct sql_table *changed = sql_table_copy(ddl->arena, table);
    for (uint32_t c = 0; c < source->column_count; c++) {
        const struct sql_table_column *from = &source->columns[c];
        if (!sql_column_is_visible(from)) continue;
        SQL_EDIT(struct sql_table_column,
                 changed->columns[sql_table_find_column(table, from->name)])
            ->comment = from->comment;
    }
    for (uint32_t i = 0; i < source->check_count; i++) {
        int place = sql_table_find_check(table, source->checks[i].name);
        if (place >= 0)
            SQL_EDIT(struct sql_table_check, changed->checks[place])->comment =
                source->checks[i].comment;
    }
    return sql_catalog_change_table(ddl->catalog, changed, ddl->error);
}

static enum status copy_storage(struct ddl *ddl, const struct sql_table *source,
                                struct ast_relation name) {
    struct sql_table *changed = NULL;
    for (uint32_t c = 0; c < source->column_count; c++) {
        const struct sql_table_column *from = &source->columns[c];
        if (!sql_column_is_visible(from) || !from->options.storage) continue;
        if (!changed) {
            const struct sql_table *table;
            TRY(ddl_find_relation(ddl, &name, &table));
            changed = sql_table_copy(ddl->arena, table);
        }
        int place = sql_table_find_column(changed, from->name);
        SQL_EDIT(struct sql_table_column, changed->columns[place])->options.storage =
            from->options.storage;
    }
    return changed ? sql_catalog_change_table(ddl->catalog, changed, ddl->error) : STATUS_OK;
}

enum status ddl_like_finish(struct ddl *ddl, const struct sql_table *const *sources,
                            const struct sql_table *table) {
    const struct ast_create_table *create = ddl->statement->create_table;
    struct ast_relation name = {.schema = table->object.schema, .name = table->object.name};
    for (size_t i = 0; i < create->like_count; i++) {
        const struct sql_table *source = sources[i];
        unsigned including = create->likes[i].including;
        if (including & AST_LIKE_COMMENTS) TRY(copy_comments(ddl, source, name));
        if (including & AST_LIKE_STORAGE) TRY(copy_storage(ddl, source, name));
        for (uint32_t n = 1; n < source->index_count && (including & AST_LIKE_INDEXES); n++) {
            const struct sql_index *index = &source->indexes[n];
            if (!index->constraint && index->state == SQL_PUBLIC)
                TRY(copy_index(ddl, source, index, name, including & AST_LIKE_COMMENTS));
        }
    }
    return STATUS_OK;
}
