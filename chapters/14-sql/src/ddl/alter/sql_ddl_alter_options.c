/* sql_ddl_alter_options.c - ALTER COLUMN: SET STATISTICS, SET STORAGE, SET (n_distinct = ...) and
 * RESET; ALTER INDEX: SET and RESET; and CLUSTER.
 *
 * They tune PostgreSQL's planner and pages. Cairn checks them and keeps them for dumps, and nothing
 * else reads them. */
#include <math.h>
#include <stdlib.h>
#include <strings.h>

#include "mem.h"
#include "sql_ddl_alter.h"
#include "sql_index_method.h"

enum { STATISTICS_TARGET_MAX = 10000, OPTION_VALUE_MAX = 64 };

static enum status find_column(struct alter *alter, const struct sql_table_column **out) {
    *out = alter_find_column(alter, alter->action->name);
    if (*out != NULL) return STATUS_OK;
    (void)sql_error_set(alter->ddl->error, SQLSTATE_UNDEFINED_COLUMN,
                        "column \"%s\" of relation \"%s\" does not exist", alter->action->name,
                        alter->table->object.name);
    return STATUS_INVALID;
}

static enum status save_options(struct alter *alter, const struct sql_table_column *column,
                                struct sql_column_options options) {
    struct sql_table changed = *alter->table;
    struct sql_table_column *columns =
        arena_dup(alter->ddl->arena, changed.columns, changed.column_count * sizeof(*columns));
    columns[column - changed.columns].options = options;
    changed.columns = columns;
    return alter_save(alter, &changed);
}

enum status alter_set_statistics(struct alter *alter) {
    const struct sql_table_column *column;
    int32_t target = alter->action->statistics_target;
    if (target < -1) {
        return sql_error_set(alter->ddl->error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "statistics target %d is too low", (int)target);
    }
    if (target > STATISTICS_TARGET_MAX) {
        target = STATISTICS_TARGET_MAX;
        sql_notice(
            alter->ddl->context, SQL_WARNING, SQLSTATE_INVALID_PARAMETER_VALUE,
            arena_printf(alter->ddl->arena, "lowering statistics target to %d", (int)target));
    }
    TRY(find_column(alter, &column));
    struct sql_column_options options = column->options;
    options.has_statistics_target = target >= 0;
    options.statistics_target = target >= 0 ? (uint32_t)target : 0;
    return save_options(alter, column, options);
}

enum status alter_set_storage(struct alter *alter) {
    static const struct {
        const char *name;
        char letter;
    } modes[] = {{"plain", 'p'}, {"external", 'e'}, {"extended", 'x'}, {"main", 'm'}};
    struct ddl *ddl = alter->ddl;
    const struct sql_table_column *column;
    char letter = 0;
    for (size_t i = 0; i < ARRAY_LEN(modes); i++)
        if (strcasecmp(alter->action->storage, modes[i].name) == 0) letter = modes[i].letter;
    if (letter == 0)
        return sql_error_set(ddl->error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "invalid storage type \"%s\"", alter->action->storage);
    TRY(find_column(alter, &column));
    if (letter != 'p' && sql_type_info(column->type.type)->length_bytes != -1)
        return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "column data type %s can only have storage PLAIN",
                             sql_build_type_name(ddl_build(ddl), column->type.type));
    struct sql_column_options options = column->options;
    options.storage = letter;
    return save_options(alter, column, options);
}

static enum status make_item(struct alter *alter, size_t number, const char **out) {
    struct sql_error *error = alter->ddl->error;
    const struct ast_parameters *written = &alter->action->parameters;
    const char *name = written->names[number], *value = written->values[number];
    const char *invalid = SQLSTATE_INVALID_PARAMETER_VALUE;
    char *end;
    *out = arena_printf(alter->ddl->arena, "%s=%s", name, value);
    if (strcmp(name, "n_distinct") != 0 && strcmp(name, "n_distinct_inherited") != 0)
        return sql_error_set(error, invalid, "unrecognized parameter \"%s\"", name);
    if (ast_parameters_name(written, number, *out))
        return sql_error_set(error, invalid, "parameter \"%s\" specified more than once", name);
    double distinct = strtod(value, &end);
    if (end == value || *end != '\0' || !isfinite(distinct) || end - value > OPTION_VALUE_MAX) {
        return sql_error_set(error, invalid, "invalid value for floating point option \"%s\": %s",
                             name, value);
    }
    if (distinct >= -1) return STATUS_OK;
    return sql_error_set(error, invalid, "value %s out of bounds for option \"%s\"", value, name);
}

enum status alter_column_options(struct alter *alter) {
    const struct ast_alter_action *action = alter->action;
    const struct sql_table_column *column;
    size_t count = action->parameters.count;
    TRY(find_column(alter, &column));
    struct sql_column_options options = column->options;
    const char **items = ARENA_ARRAY(alter->ddl->arena, const char *, options.count + count);
    options.items = items;
    options.count = 0;
    for (uint32_t i = 0; i < column->options.count; i++) {
        if (!ast_parameters_name(&action->parameters, count, column->options.items[i]))
            items[options.count++] = column->options.items[i];
    }
    for (size_t i = 0; i < count && !action->parameters.reset; i++)
        TRY(make_item(alter, i, &items[options.count++]));
    return save_options(alter, column, options);
}

/* The primary key has no descriptor, so its parameters are only checked. */
enum status alter_index_options(struct alter *alter, uint32_t place) {
    struct ddl *ddl = alter->ddl;
    struct sql_table changed = *alter->table;
    struct sql_index *indexes =
        arena_dup(ddl->arena, changed.indexes, changed.index_count * sizeof(*indexes));
    TRY(ddl_lock(ddl, alter->table, AST_LOCK_SHARE_UPDATE_EXCLUSIVE));
    TRY(sql_index_set_options(ddl->arena, &alter->action->parameters, &indexes[place], ddl->error));
    changed.indexes = indexes;
    return alter_save(alter, &changed);
}

/* Marks the index that the action names, and no other. A CLUSTER without one keeps the mark. */
enum status alter_cluster(struct alter *alter) {
    const char *name = alter->action->name;
    bool keeps = !name && alter->action->kind == AST_CLUSTER;
    struct sql_error *error = alter->ddl->error;
    struct sql_table *changed = sql_table_copy(alter->ddl->arena, alter->table);
    const struct sql_index *marked = NULL;
    for (uint32_t i = 0; i < changed->index_count; i++) {
        struct sql_index *index = SQL_EDIT(struct sql_index, changed->indexes[i]);
        if (!keeps) index->clustered = name && index->name && strcmp(index->name, name) == 0;
        if (index->clustered) marked = index;
    }
    if (!marked && keeps)
        return sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT,
                             "there is no previously clustered index for table \"%s\"",
                             changed->object.name);
    if (!marked && name) {
        enum status status = sql_catalog_read_index(alter->ddl->catalog, changed->object.schema,
                                                    name, &(struct sql_catalog_name){0}, error);
        if (status != STATUS_NOT_FOUND) TRY(status);
        if (status == STATUS_OK)
            return sql_error_set(error, SQLSTATE_WRONG_OBJECT_TYPE,
                                 "\"%s\" is not an index for table \"%s\"", name,
                                 changed->object.name);
        return sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT,
                             "index \"%s\" for table \"%s\" does not exist", name,
                             changed->object.name);
    }
    if (marked && (marked->predicate || marked->method != SQL_BTREE || marked->state != SQL_PUBLIC))
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "cannot cluster on index \"%s\", which is not a B-tree of all rows",
                             marked->name);
    return keeps ? STATUS_OK : alter_save(alter, changed);
}
