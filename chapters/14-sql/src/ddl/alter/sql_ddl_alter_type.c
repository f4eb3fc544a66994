/* sql_ddl_alter_type.c - ALTER TABLE: ALTER COLUMN TYPE.
 *
 * Where the values are not what they were, the rows are written anew (sql_ddl_rewrite.c), once for
 * all columns. Every USING expression therefore sees the row as the statement found it. */
#include "mem.h"
#include "sql_binder.h"
#include "sql_catalog_store.h"
#include "sql_ddl_alter.h"
#include "sql_domain.h"
#include "sql_index_method.h"
#include "sql_overload.h"
#include "sql_planner.h"
#include "sql_tree.h"

static bool only_adds_digits(int32_t from_typmod, int32_t to_typmod) {
    int32_t from_precision, from_scale, to_precision, to_scale;
    return sql_numeric_limits(from_typmod, &from_precision, &from_scale) &&
           sql_numeric_limits(to_typmod, &to_precision, &to_scale) && to_scale == from_scale &&
           to_precision >= from_precision;
}

/* Do all values stay as they are, in rows and in keys? */
static bool only_relabels(struct sql_typed from, struct sql_typed to) {
    const struct sql_cast *cast = sql_find_cast(from.type, to.type, SQL_CAST_ASSIGNMENT);
    bool wider = to.typmod == -1 || to.typmod == from.typmod ||
                 (to.type == SQL_VARCHAR && from.typmod != -1 && to.typmod > from.typmod);
    if (from.type == to.type)
        return wider || (to.type == SQL_NUMERIC && only_adds_digits(from.typmod, to.typmod));
    enum sql_type scalar = sql_type_is_array(to.type) ? sql_type_element(to.type) : to.type;
    /* Values are padded, and keys lose their blanks. */
    if (scalar == SQL_BPCHAR) return false;
    if (scalar == SQL_BIT) return false; /* its modifier is an exact length, not a maximum */
    return wider && cast != NULL && cast->function == NULL &&
           sql_type_storage(from.type) == sql_type_storage(to.type);
}

static void relabel_missing(struct arena *arena, struct sql_table *changed, uint32_t place) {
    struct sql_table_column *column =
        (struct sql_table_column *)(uintptr_t)&changed->columns[place];
    if (column->missing != NULL) {
        struct sql_datum *missing = arena_dup(arena, column->missing, sizeof *missing);
        missing->type = column->type.type;
        column->missing = missing;
    }
}

static bool changes_any(const struct alter *alter, const bool *changed, const uint32_t *ids,
                        uint32_t count) {
    for (uint32_t i = 0; i < count; i++) {
        const struct sql_table_column *column = sql_table_public_column(alter->table, ids[i]);
        if (changed[column - alter->table->columns]) return true;
    }
    return false;
}

/* The check reads the table at the key's other end too, whose writers must therefore wait. */
static enum status check_foreign_key(struct alter *alter, const struct sql_table *child,
                                     const struct sql_foreign_key *key) {
    struct ddl *ddl = alter->ddl;
    const struct sql_table *other = child;
    if (child->object.id == alter->table->object.id)
        TRY(sql_catalog_view_read_id(ddl->catalog, key->parent_id, &other, ddl->error));
    TRY(ddl_lock(ddl, other, AST_LOCK_ACCESS_EXCLUSIVE));
    return ddl_check_foreign_key(ddl, child, key);
}

/* The new values may break them. Other keys may have violations whose check is deferred. */
static enum status check_foreign_keys(struct alter *alter, const bool *changed) {
    const struct sql_table *table = alter->table;
    for (uint32_t i = 0; i < table->foreign_key_count; i++) {
        const struct sql_foreign_key *key = &table->foreign_keys[i];
        if (changes_any(alter, changed, key->column_ids, key->column_count))
            TRY(check_foreign_key(alter, table, key));
    }
    for (uint32_t i = 0; i < table->referrer_count; i++) {
        const struct sql_table *child;
        TRY(sql_catalog_view_read_id(alter->ddl->catalog, table->referrers[i], &child,
                                     alter->ddl->error));
        for (uint32_t k = 0; k < child->foreign_key_count; k++) {
            const struct sql_foreign_key *key = &child->foreign_keys[k];
            if (key->parent_id == table->object.id &&
                changes_any(alter, changed, key->parent_column_ids, key->column_count))
                TRY(check_foreign_key(alter, child, key));
        }
    }
    return STATUS_OK;
}

static enum status refuse_second_change(struct alter *alter,
                                        const struct sql_table_column *column) {
    struct sql_typed was = sql_table_public_column(alter->original, column->id)->type;
    if (was.type == column->type.type && was.typmod == column->type.typmod) return STATUS_OK;
    return sql_error_set(alter->ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "cannot alter type of column \"%s\" twice", column->name);
}

void alter_begin_types(struct alter *alter) {
    struct sql_table *unchecked = arena_dup(alter->ddl->arena, alter->table, sizeof(*unchecked));
    unchecked->check_count = 0;
    unchecked->index_count = 1;
    alter->table = unchecked;
    alter->conversions = ARENA_ARRAY(alter->ddl->arena, struct ast_expr *, unchecked->column_count);
}

static enum status refuse_triggers(struct alter *alter) {
    const struct sql_table *table = alter->table;
    int place = sql_table_find_column(table, alter->action->name);
    for (uint32_t i = 0; place >= 0 && i < table->trigger_count; i++) {
        if (sql_trigger_uses_column(table->triggers[i], table->columns[place].id))
            return sql_error_set(alter->ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                 "cannot alter type of a column used in a trigger definition");
    }
    return STATUS_OK;
}

enum status alter_set_type(struct alter *alter) {
    TRY(refuse_triggers(alter));
    struct bound_create_table *bound;
    struct ddl *ddl = alter->ddl;
    TRY(alter_describe(alter, &bound));
    uint32_t place = (uint32_t)sql_table_find_column(alter->table, alter->action->name);
    TRY(refuse_second_change(alter, &alter->table->columns[place]));
    bool converts =
        alter->action->column.default_value != NULL || alter->conversions[place] != NULL ||
        !only_relabels(alter->table->columns[place].type, bound->table->columns[place].type);
    uint32_t domain = bound->table->columns[place].domain;
    converts |= domain != 0 && domain != alter->table->columns[place].domain;
    /* The collation decides what lower() and ILIKE give in indexes and constraints. */
    converts |= alter->table->columns[place].collation != bound->table->columns[place].collation;
    for (uint32_t i = 0; i < alter->table->column_count; i++) {
        if (!sql_expr_uses_column(alter->table->columns[i].bound_value, place)) continue;
        (void)sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                            "cannot alter type of a column used by a generated column");
        sql_error_detail(ddl->error, "Column \"%s\" is used by generated column \"%s\".",
                         alter->action->name, alter->table->columns[i].name);
        return STATUS_UNSUPPORTED;
    }
    const struct sql_table_column *column = &alter->table->columns[place];
    if (column->generation >= AST_IDENTITY) { /* it counts in the type of its column */
        struct ast_sequence_options options = {.type = alter->action->column.type};
        TRY(alter_sequence(alter, column, &options));
    }
    relabel_missing(ddl->arena, bound->table, place);
    if (!converts) return alter_save(alter, bound->table);
    struct ast_expr *using = alter->action->column.default_value;
    alter->conversions[place] = using ? using : tree_column(ddl->arena, column->name);
    alter->rewrites = true;
    ((struct sql_table_column *)(uintptr_t)bound->table->columns)[place].missing = NULL;
    return alter_save(alter, bound->table);
}

/* The literals of an expression took their types from the old columns. Printing the bound form
 * spells those out, so that `n > '5'` does not silently become a comparison of texts. */
static enum status retype_text(struct alter *alter, const struct sql_table *before,
                               const char **text, const struct sql_expr *bound) {
    struct ddl *ddl = alter->ddl;
    for (uint32_t c = 0; c < before->column_count; c++) {
        const struct sql_table_column *column = &alter->table->columns[c];
        bool switched = false;
        bool keeps_type = before->columns[c].type.type == column->type.type &&
                          before->columns[c].domain == column->domain;
        if (keeps_type || !sql_expr_uses_column(bound, c)) continue;
        /* The form that is evaluated lacks the casts from a domain to its base type. */
        struct sql_build build = {.arena = ddl->arena, .as_written = true};
        struct sql_expr *written;
        TRY(sql_bind_table_text(&build, before, *text, "rules of a table", &written, ddl->error));
        (void)sql_expr_walk(written, sql_build_base_arguments, &build);
        TRY(sql_retype_rule(ddl_build(ddl), alter->table, written, text, &switched, ddl->error));
        /* With another function, entries and checks must be computed again. */
        if (switched && !alter->conversions[c])
            alter->conversions[c] = tree_column(ddl->arena, column->name);
        alter->rewrites |= switched;
        break;
    }
    return STATUS_OK;
}

static enum status restore_index(struct alter *alter, const struct sql_table *before,
                                 struct sql_index *index) {
    struct ddl *ddl = alter->ddl;
    struct sql_index_column *columns =
        arena_dup(ddl->arena, index->columns, index->column_count * sizeof(*columns));
    for (uint32_t c = 0; c < index->column_count; c++) {
        columns[c] = sql_index_declared(&columns[c]);
        TRY(retype_text(alter, before, &columns[c].expression, columns[c].bound));
    }
    index->columns = columns;
    TRY(retype_text(alter, before, &index->predicate, index->bound_predicate));
    return sql_bind_retyped_index(ddl_build(ddl), alter->table, index, ddl->error);
}

static enum status restore_checks_and_indexes(struct alter *alter, const struct sql_table *before) {
    struct arena *arena = alter->ddl->arena;
    struct sql_table changed = *alter->table;
    struct sql_table_check *checks =
        arena_dup(arena, before->checks, before->check_count * sizeof(*checks));
    struct sql_index *indexes =
        arena_dup(arena, before->indexes, before->index_count * sizeof(*indexes));
    for (uint32_t i = 0; i < before->check_count; i++)
        TRY(retype_text(alter, before, &checks[i].text, checks[i].bound));
    for (uint32_t i = 1; i < before->index_count; i++)
        TRY(restore_index(alter, before, &indexes[i]));
    changed.checks = checks;
    changed.check_count = before->check_count;
    changed.indexes = indexes;
    changed.index_count = before->index_count;
    return alter_save(alter, &changed);
}

static bool uses_changed(const struct alter *alter, const bool *changed,
                         const struct sql_expr *expr) {
    for (uint32_t c = 0; c < alter->table->column_count; c++) {
        if (changed[c] && sql_expr_uses_column(expr, c)) return true;
    }
    return false;
}

enum status alter_check_changed(struct alter *alter, const bool *changed) {
    const struct sql_table *table = alter->table;
    for (uint32_t i = 0; i < table->check_count; i++) {
        if (!table->checks[i].not_valid && uses_changed(alter, changed, table->checks[i].bound))
            TRY(alter_check_condition(alter, &table->checks[i], true));
    }
    return check_foreign_keys(alter, changed);
}

enum status alter_end_types(struct alter *alter, const struct sql_table *before) {
    TRY(restore_checks_and_indexes(alter, before));
    if (!alter->rewrites) return STATUS_OK;
    const struct sql_table *after = alter->table;
    /* Functions in USING read the old rows, which have the old types and the old key. */
    bool lost_key = alter->original->key_name && !before->key_name;
    TRY(alter_save(alter, lost_key ? alter->original : before));
    alter->table = alter->original;
    TRY(alter_rewrite(alter, after, alter->conversions));
    bool *converted = ARENA_ARRAY(alter->ddl->arena, bool, after->column_count);
    for (uint32_t c = 0; c < after->column_count; c++)
        converted[c] = alter->conversions[c] != NULL;
    return alter_check_changed(alter, converted);
}
