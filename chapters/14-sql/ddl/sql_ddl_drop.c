/* sql_ddl_drop.c - DROP, and what goes with the dropped, or stands in the way.
 *
 * Nothing in the catalog lists what depends on a table. Descriptors say whom they need
 * (sql_catalog.h: sequence_id, owner_id, uses); so all of them are read, which a DROP can
 * afford. Only those that it changes are validated. */
#include <stdio.h>

#include "buf.h"
#include "sql_catalog_codec.h"
#include "sql_catalog_enum.h"
#include "sql_catalog_routine.h"
#include "sql_ddl_global.h"
#include "sql_expr.h"
#include "sql_system.h"

struct drop {
    struct ddl *ddl;
    bool cascade;
    bool public_schema; /* is named; it has no descriptor, so only its contents go */
    struct sql_catalog_tables all;
    struct sql_catalog_ids named;
    bool *doomed;     /* by their places in `all` */
    struct buf lines; /* one for each that depends on a doomed one */
    size_t line_count;
};

/* ---- what is named --------------------------------------------------------------------------- */

/* table: what the name stands for; NULL: an index. */
static enum status refuse_kind(struct drop *drop, const char *name, const struct sql_table *table,
                               enum ast_relation_kind wanted) {
    static const char *const uses[] = {"DROP TABLE to remove a table",
                                       "DROP SEQUENCE to remove a sequence",
                                       "DROP VIEW to remove a view",
                                       [AST_TYPE] = "DROP TYPE to remove a type",
                                       [AST_FUNCTION] = "DROP FUNCTION to remove a function",
                                       [AST_MATERIALIZED_VIEW] =
                                           "DROP MATERIALIZED VIEW to remove a materialized view"};
    (void)sql_error_set(drop->ddl->error, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a %s", name,
                        sql_relation_kind_name(wanted));
    sql_error_hint(drop->ddl->error, "Use %s.",
                   table == NULL ? "DROP INDEX to remove an index" : uses[table->kind]);
    return STATUS_INVALID;
}

static enum status refuse_identity(struct ddl *ddl, const struct sql_table *sequence) {
    const struct sql_table *owner;
    TRY(sql_catalog_view_read_id(ddl->catalog, sequence->owner_id, &owner, ddl->error));
    for (uint32_t c = 0; c < owner->column_count; c++) {
        const struct sql_table_column *column = &owner->columns[c];
        if (column->sequence_id != sequence->id || column->generation < AST_IDENTITY) continue;
        (void)sql_error_set(ddl->error, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                            "cannot drop sequence %s because column %s of table %s requires it",
                            sequence->name, column->name, owner->name);
        sql_error_hint(ddl->error, "You can drop column %s of table %s instead.", column->name,
                       owner->name);
        return STATUS_INVALID;
    }
    return STATUS_OK;
}

/* These have no stored descriptor, but IF EXISTS must not report them as missing. */
static enum status refuse_built_in(struct ddl *ddl, const struct ast_relation *relation,
                                   bool is_schema) {
    const char *name = relation->name;
    if (is_schema && sql_system_has_schema(name)) {
        return sql_error_set(ddl->error, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                             "cannot drop schema %s because it is required by the database system",
                             name);
    }
    if (is_schema || !sql_system_has_table(ddl->context, relation->schema, name)) return STATUS_OK;
    return sql_error_set(ddl->error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                         "permission denied: \"%s\" is a system catalog", name);
}

static enum status find_named(struct drop *drop, const struct ast_drop *statement,
                              const struct ast_relation *relation) {
    struct ddl *ddl = drop->ddl;
    const struct sql_table *table = NULL;
    const struct ast_relation schema = {.schema = "", .name = relation->name};
    bool is_schema = statement->kind == AST_SCHEMA;
    if (is_schema && strcmp(relation->name, "public") == 0) {
        drop->public_schema = true;
        return STATUS_OK;
    }
    enum status status = ddl_find(ddl, is_schema ? &schema : relation, &table);
    if (status == STATUS_NOT_FOUND) TRY(refuse_built_in(ddl, relation, is_schema));
    const char *name = relation->name;
    if (status == STATUS_NOT_FOUND && relation->schema != NULL &&
        strncmp(relation->schema, "pg_", 3) != 0) {
        bool exists;
        TRY(sql_path_has_schema(ddl->context, relation->schema, &exists, ddl->error));
        is_schema = !exists; /* what is missing */
        if (is_schema) name = relation->schema;
    }
    const char *kind = sql_relation_kind_name(is_schema ? AST_SCHEMA : statement->kind);
    if (status == STATUS_NOT_FOUND && !statement->if_exists) {
        const char *undefined =
            statement->kind == AST_TYPE ? SQLSTATE_UNDEFINED_OBJECT : SQLSTATE_UNDEFINED_TABLE;
        return sql_error_set(ddl->error, is_schema ? "3F000" : undefined,
                             "%s \"%s\" does not exist", kind, name);
    }
    if (status == STATUS_NOT_FOUND) {
        ddl_notice_skip(ddl, "00000", kind, name, "does not exist");
        return STATUS_OK;
    }
    bool index =
        status == STATUS_INVALID && strcmp(ddl->error->sqlstate, SQLSTATE_WRONG_OBJECT_TYPE) == 0;
    if (!index) TRY(status);
    if (index || table->kind != statement->kind)
        return refuse_kind(drop, relation->name, table, statement->kind);
    if (table->owner_id != 0) TRY(refuse_identity(ddl, table));
    ARENA_GROW(ddl->arena, drop->named.items, drop->named.count);
    drop->named.items[drop->named.count++] = table->id;
    return STATUS_OK;
}

static void doom_ids(struct drop *drop, struct sql_catalog_ids ids) {
    drop->doomed = ARENA_ARRAY(drop->ddl->arena, bool, drop->all.count);
    for (size_t i = 0; i < drop->all.count; i++) {
        for (size_t n = 0; n < ids.count; n++)
            drop->doomed[i] |= drop->all.items[i]->id == ids.items[n];
    }
}

/* ---- what depends on it ---------------------------------------------------------------------- */

static void add_line(struct drop *drop, const char *what, const struct sql_table *needed) {
    if (drop->line_count++ > 0) buf_append_byte(&drop->lines, '\n');
    if (drop->cascade) {
        buf_printf(&drop->lines, "drop cascades to %s", what);
    } else {
        buf_printf(&drop->lines, "%s depends on %s %s", what, sql_relation_kind_name(needed->kind),
                   needed->name);
    }
}

/* The table at `place` may lose more yet. */
static enum status change(struct drop *drop, size_t place, const struct sql_table *changed) {
    drop->all.items[place] = arena_dup(drop->ddl->arena, changed, sizeof(*changed));
    TRY(ddl_lock(drop->ddl, changed, AST_LOCK_ACCESS_EXCLUSIVE));
    TRY(ddl_watch(drop->ddl, changed->id));
    return sql_catalog_change_table(drop->ddl->catalog, changed, drop->ddl->error);
}

static bool default_uses(const struct sql_table_column *column, uint64_t sequence_id) {
    const char *text = column->sequence_id != 0 && column->default_text ? column->default_text : "";
    uint64_t id = column->sequence_id;
    while (id != 0 && id != sequence_id)
        id = sql_default_next_relation(&text);
    return id != 0;
}

static bool has_default_from(const struct sql_table *table, uint64_t sequence_id) {
    for (uint32_t i = 0; i < table->column_count; i++) {
        if (default_uses(&table->columns[i], sequence_id)) return true;
    }
    return false;
}

/* Defaults that take values from a sequence go with it; the column stays. */
static enum status drop_defaults(struct drop *drop, size_t place,
                                 const struct sql_table *sequence) {
    const struct sql_table *table = drop->all.items[place];
    struct arena *arena = drop->ddl->arena;
    struct sql_table_column *columns =
        arena_dup(arena, table->columns, table->column_count * sizeof *columns);
    for (uint32_t c = 0; c < table->column_count; c++) {
        if (!default_uses(&columns[c], sequence->id)) continue;
        add_line(drop,
                 arena_printf(arena, "default value for column %s of table %s", columns[c].name,
                              table->name),
                 sequence);
        columns[c].default_text = NULL;
        columns[c].sequence_id = 0;
        columns[c].generation = AST_DEFAULTED;
    }
    struct sql_table changed = *table;
    changed.columns = columns;
    return drop->cascade ? change(drop, place, &changed) : STATUS_OK;
}

/* So do foreign keys to a table. */
static enum status drop_foreign_keys(struct drop *drop, size_t place,
                                     const struct sql_table *parent) {
    const struct sql_table *child = drop->all.items[place];
    struct arena *arena = drop->ddl->arena;
    struct sql_foreign_key *keys =
        ARENA_ARRAY(arena, struct sql_foreign_key, child->foreign_key_count);
    struct sql_table changed = *child;
    changed.foreign_keys = keys;
    changed.foreign_key_count = 0;
    for (uint32_t i = 0; i < child->foreign_key_count; i++) {
        const struct sql_foreign_key *key = &child->foreign_keys[i];
        if (key->parent_id != parent->id) {
            keys[changed.foreign_key_count++] = *key;
            continue;
        }
        add_line(drop, arena_printf(arena, "constraint %s on table %s", key->name, child->name),
                 parent);
    }
    return drop->cascade ? change(drop, place, &changed) : STATUS_OK;
}

/* And triggers that run a function. An expression that calls it must be dropped by hand. */
static enum status drop_callers(struct drop *drop, size_t place, const struct sql_table *function) {
    struct ddl *ddl = drop->ddl;
    struct sql_table changed = *drop->all.items[place];
    for (uint32_t i = 0; i < changed.trigger_count;) {
        const TriggerDescriptor *trigger = changed.triggers[i++];
        if (trigger->function_id != function->id) continue;
        add_line(drop,
                 arena_printf(ddl->arena, "trigger %s on table %s", trigger->name, changed.name),
                 function);
        sql_table_remove_trigger(&changed, --i, ddl->arena);
    }
    TRY(sql_catalog_copy_routines(ddl->catalog, ddl->arena, &changed, ddl->error));
    if (!sql_table_routine(&changed, function->id))
        return drop->cascade ? change(drop, place, &changed) : STATUS_OK;
    add_line(drop, arena_printf(ddl->arena, "an expression of table %s", changed.name), function);
    if (!drop->cascade) return STATUS_OK;
    return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "CASCADE from function %s to an expression of table %s is not supported",
                         function->name, changed.name);
}

static bool checks_typed_column(const struct sql_table *table, const struct sql_table_check *check,
                                enum sql_type type) {
    for (uint32_t c = 0; c < table->column_count; c++) {
        if (sql_column_needs_enum(&table->columns[c], type) &&
            sql_expr_uses_column(check->bound, c))
            return true;
    }
    return false;
}

static enum status drop_typed_checks(struct drop *drop, struct sql_table *table,
                                     const struct sql_table *type) {
    struct ddl *ddl = drop->ddl;
    struct sql_table_check *kept =
        ARENA_ARRAY(ddl->arena, struct sql_table_check, table->check_count);
    uint32_t count = 0;
    for (uint32_t i = 0; i < table->check_count; i++) {
        const struct sql_table_check *check = &table->checks[i];
        bool names;
        TRY(sql_text_names_enum(ddl->catalog, ddl->arena, table, check->text, type->enums->type,
                                &names, ddl->error));
        if (!names || checks_typed_column(table, check, type->enums->type))
            kept[count++] = *check;
        else
            add_line(
                drop,
                arena_printf(ddl->arena, "constraint %s on table %s", check->name, table->name),
                type);
    }
    table->checks = kept;
    table->check_count = count;
    return STATUS_OK;
}

/* Lists the columns of a type, which drop_type drops. Other columns lose the defaults and checks
 * that name it here. */
static enum status drop_typed(struct drop *drop, size_t place, const struct sql_table *type) {
    struct ddl *ddl = drop->ddl;
    struct sql_table changed = *drop->all.items[place];
    struct sql_table_column *columns =
        arena_dup(ddl->arena, changed.columns, changed.column_count * sizeof *columns);
    size_t before = drop->line_count;
    changed.columns = columns;
    for (uint32_t c = changed.column_count; c-- > 0;) {
        bool goes = sql_column_needs_enum(&columns[c], type->enums->type), names;
        TRY(sql_text_names_enum(ddl->catalog, ddl->arena, &changed, columns[c].default_text,
                                type->enums->type, &names, ddl->error));
        if (!goes && (!names || columns[c].generation != AST_DEFAULTED)) continue;
        add_line(drop,
                 arena_printf(ddl->arena, "%scolumn %s of table %s",
                              goes ? "" : "default value for ", columns[c].name, changed.name),
                 type);
        if (goes) continue;
        columns[c].default_text = NULL;
        columns[c].sequence_id = 0;
    }
    TRY(drop_typed_checks(drop, &changed, type));
    if (drop->line_count == before)
        add_line(drop, arena_printf(ddl->arena, "an expression of table %s", changed.name), type);
    return drop->cascade ? change(drop, place, &changed) : STATUS_OK;
}

/* A type goes last, because storing a table that uses it reads its descriptor. */
static enum status drop_type(struct drop *drop, const struct sql_table *type) {
    for (size_t i = 0; i < drop->all.count; i++) {
        if (!drop->doomed[i] && sql_table_has_enum(drop->all.items[i], type->id))
            TRY(ddl_drop_enum_columns(drop->ddl, drop->all.items[i]->id, type));
    }
    return sql_catalog_drop_table(drop->ddl->catalog, type, drop->ddl->error);
}

/* Everything that needs the doomed one at `place` is doomed too, or loses what needs it. */
static enum status follow(struct drop *drop, size_t place) {
    const struct sql_table *gone = drop->all.items[place];
    for (size_t i = 0; i < drop->all.count; i++) {
        const struct sql_table *other = drop->all.items[i];
        if (drop->doomed[i]) continue;
        bool typed = sql_table_has_enum(other, gone->id);
        bool view = sql_table_uses(other, gone->id) || (typed && other->kind != AST_TABLE);
        if (view)
            add_line(drop,
                     arena_printf(drop->ddl->arena, "%s %s", sql_relation_kind_name(other->kind),
                                  other->name),
                     gone);
        if (view || other->owner_id == gone->id) {
            drop->doomed[i] = true;
            TRY(follow(drop, i));
        } else if (typed) {
            TRY(drop_typed(drop, i, gone));
        } else if (sql_table_routine(other, gone->id)) {
            TRY(drop_callers(drop, i, gone));
        } else if (gone->kind == AST_SEQUENCE && has_default_from(other, gone->id)) {
            TRY(drop_defaults(drop, i, gone));
        } else if (gone->kind == AST_TABLE && ddl_refers_to(other, gone->id)) {
            TRY(drop_foreign_keys(drop, i, gone));
        }
    }
    return STATUS_OK;
}

/* First all that is in the schema, so that nothing in it stands in the way of the rest. */
static enum status follow_schema(struct drop *drop, const struct sql_table *schema) {
    const char *qualifier = arena_printf(drop->ddl->arena, "%s.", schema->name);
    for (const char *const *at = drop->ddl->catalog->path; *at != NULL; at++) {
        if (strcmp(*at, schema->name) == 0) qualifier = "";
    }
    struct sql_catalog_tables validated; /* nothing may be added to the schema meanwhile */
    TRY(ddl_find_all(drop->ddl, schema->name, &validated));
    bool *inside = ARENA_ARRAY(drop->ddl->arena, bool, drop->all.count);
    for (size_t i = 0; i < drop->all.count; i++) {
        const struct sql_table *table = drop->all.items[i];
        inside[i] = !drop->doomed[i] && strcmp(table->schema, schema->name) == 0;
        drop->doomed[i] |= inside[i];
        if (!inside[i] || table->owner_id != 0) continue;
        add_line(drop,
                 arena_printf(drop->ddl->arena, "%s %s%s", sql_relation_kind_name(table->kind),
                              qualifier, table->name),
                 schema);
    }
    for (size_t i = 0; i < drop->all.count; i++) {
        if (inside[i]) TRY(follow(drop, i));
    }
    return STATUS_OK;
}

/* ---- the statement --------------------------------------------------------------------------- */

static enum status refuse_dependents(struct drop *drop, const struct sql_table *table) {
    struct sql_error *error = drop->ddl->error;
    (void)sql_error_set(error, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                        "cannot drop %s %s because other objects depend on it",
                        sql_relation_kind_name(table->kind), table->name);
    sql_error_detail(error, "%.*s", (int)drop->lines.len, (const char *)drop->lines.data);
    sql_error_hint(error, "Use DROP ... CASCADE to drop the dependent objects too.");
    return STATUS_INVALID;
}

static void tell_dependents(struct drop *drop) {
    struct sql_error notice = {0};
    char message[SQL_MESSAGE_MAX];
    if (drop->line_count == 0) return;
    if (drop->line_count == 1)
        snprintf(message, sizeof message, "%.*s", (int)drop->lines.len,
                 (const char *)drop->lines.data);
    else
        snprintf(message, sizeof message, "drop cascades to %zu other objects", drop->line_count);
    (void)sql_error_set(&notice, "00000", "%s", message);
    if (drop->line_count > 1)
        sql_error_detail(&notice, "%.*s", (int)drop->lines.len, (const char *)drop->lines.data);
    sql_notice_send(drop->ddl->context, SQL_NOTICE, &notice);
}

static enum status drop_doomed(struct drop *drop) {
    struct ddl *ddl = drop->ddl;
    bool *named = arena_dup(ddl->arena, drop->doomed, drop->all.count * sizeof *named);
    if (drop->public_schema) {
        static const struct sql_table schema = {.kind = AST_SCHEMA, .name = "public"};
        TRY(follow_schema(drop, &schema));
        if (drop->line_count > 0 && !drop->cascade) return refuse_dependents(drop, &schema);
    }
    for (size_t i = 0; i < drop->all.count; i++) {
        if (!named[i]) continue;
        if (drop->all.items[i]->kind == AST_SCHEMA) TRY(follow_schema(drop, drop->all.items[i]));
        TRY(follow(drop, i));
        if (drop->line_count > 0 && !drop->cascade)
            return refuse_dependents(drop, drop->all.items[i]);
    }
    tell_dependents(drop);
    for (size_t i = 0; i < drop->all.count; i++) {
        if (drop->doomed[i]) TRY(ddl_watch(ddl, drop->all.items[i]->id));
    }
    for (size_t i = 0; i < drop->all.count; i++) {
        const struct sql_table *table = drop->all.items[i];
        if (!drop->doomed[i] || table->kind == AST_TYPE) continue;
        TRY(ddl_lock(ddl, table, AST_LOCK_ACCESS_EXCLUSIVE));
        TRY(ddl->context->upcalls->query.refuse_use(ddl->context, table, "DROP TABLE", ddl->arena,
                                                    ddl->error));
        TRY(sql_catalog_drop_table(ddl->catalog, table, ddl->error));
    }
    for (size_t i = 0; i < drop->all.count; i++) {
        if (drop->doomed[i]) TRY(ddl_tell_parents(ddl, drop->all.items[i], NULL));
    }
    for (size_t i = 0; i < drop->all.count; i++) {
        if (drop->doomed[i] && drop->all.items[i]->kind == AST_TYPE)
            TRY(drop_type(drop, drop->all.items[i]));
        if (drop->doomed[i] && drop->all.items[i]->kind == AST_SCHEMA)
            TRY(ddl_forget_schema_grants(ddl, drop->all.items[i]));
    }
    return drop->public_schema ? ddl_forget_schema_grants(ddl, NULL) : STATUS_OK;
}

enum status ddl_drop_ids(struct ddl *ddl, struct sql_catalog_ids ids, bool cascade) {
    struct drop drop = {.ddl = ddl, .cascade = cascade};
    TRY(ddl_search_all(ddl, &drop.all));
    doom_ids(&drop, ids);
    enum status status = drop_doomed(&drop);
    buf_deinit(&drop.lines);
    return status;
}

enum status ddl_drop(struct ddl *ddl) {
    const struct ast_drop *statement = ddl->statement->drop;
    struct drop drop = {.ddl = ddl, .cascade = statement->cascade};
    ddl->catalog->changed = true; /* soon */
    for (size_t i = 0; i < statement->relation_count; i++)
        TRY(find_named(&drop, statement, &statement->relations[i]));
    TRY(ddl_search_all(ddl, &drop.all));
    doom_ids(&drop, drop.named);
    enum status status = drop_doomed(&drop);
    buf_deinit(&drop.lines);
    return status;
}

enum status ddl_drop_owned(struct ddl *ddl, uint64_t table_id, uint32_t column_id, bool cascade) {
    struct drop drop = {.ddl = ddl, .cascade = cascade};
    TRY(ddl_search_all(ddl, &drop.all));
    TRY(ddl_watch(ddl, table_id));
    drop.doomed = ARENA_ARRAY(ddl->arena, bool, drop.all.count);
    for (size_t i = 0; i < drop.all.count; i++) {
        const struct sql_table *table = drop.all.items[i];
        drop.doomed[i] = table->owner_id == table_id && table->owner_column_id == column_id;
    }
    enum status status = drop_doomed(&drop);
    buf_deinit(&drop.lines);
    return status;
}

static enum status doom_views(struct drop *drop, struct sql_catalog_ids views) {
    TRY(ddl_search_all(drop->ddl, &drop->all));
    drop->doomed = ARENA_ARRAY(drop->ddl->arena, bool, drop->all.count);
    for (size_t v = 0; v < views.count; v++) {
        for (size_t i = 0; i < drop->all.count; i++) {
            const struct sql_table *view = drop->all.items[i];
            if (view->id != views.items[v] || drop->doomed[i]) continue;
            add_line(drop,
                     arena_printf(drop->ddl->arena, "%s %s", sql_relation_kind_name(view->kind),
                                  view->name),
                     view);
            drop->doomed[i] = true;
            TRY(follow(drop, i));
        }
    }
    return STATUS_OK;
}

enum status ddl_finish_cascade(struct ddl *ddl, const struct ddl_cascade *cascade) {
    struct drop drop = {.ddl = ddl, .cascade = true};
    for (size_t i = 0; i < cascade->dropped_count; i++)
        buf_printf(&drop.lines, "%sdrop cascades to %s", drop.line_count++ > 0 ? "\n" : "",
                   cascade->dropped[i]);
    enum status status = doom_views(&drop, cascade->views);
    if (status == STATUS_OK) status = drop_doomed(&drop);
    buf_deinit(&drop.lines);
    return status;
}

enum status ddl_drop_objects_of(struct ddl *ddl, const struct sql_role_set *owners,
                                bool public_schema, bool cascade) {
    struct drop drop = {.ddl = ddl, .cascade = cascade, .public_schema = public_schema};
    TRY(ddl_find_all(ddl, NULL, &drop.all));
    drop.doomed = ARENA_ARRAY(ddl->arena, bool, drop.all.count);
    for (size_t i = 0; i < drop.all.count; i++) {
        const struct sql_table *table = drop.all.items[i];
        drop.doomed[i] = sql_roles_list(owners, table->acl.owner) && !ddl_is_temporary(table);
    }
    enum status status = drop_doomed(&drop);
    buf_deinit(&drop.lines);
    return status;
}

static enum status drop_abandoned(struct drop *drop) {
    struct ddl *ddl = drop->ddl;
    for (size_t i = 0; i < drop->all.count; i++) {
        ddl->catalog->database_id = drop->all.items[i]->database_id;
        if (drop->doomed[i]) TRY(follow(drop, i));
    }
    for (size_t i = 0; i < drop->all.count; i++) {
        const struct sql_table *table = drop->all.items[i];
        ddl->catalog->database_id = table->database_id;
        if (drop->doomed[i]) TRY(sql_catalog_drop_table(ddl->catalog, table, ddl->error));
    }
    for (size_t i = 0; i < drop->all.count; i++) {
        ddl->catalog->database_id = drop->all.items[i]->database_id;
        if (drop->doomed[i]) TRY(ddl_tell_parents(ddl, drop->all.items[i], NULL));
    }
    return STATUS_OK;
}

/* Only temporary objects can depend on these. Reading no others avoids conflicts with the schema
 * changes of other sessions. */
enum status ddl_drop_quietly(struct ddl *ddl, struct sql_catalog_ids ids) {
    struct drop drop = {.ddl = ddl, .cascade = true};
    TRY(sql_catalog_read_schema(ddl->catalog, ddl->context->path.temporary, ddl->arena, &drop.all,
                                ddl->error));
    doom_ids(&drop, ids);
    enum status status = drop_abandoned(&drop);
    buf_deinit(&drop.lines);
    return status;
}

enum status sql_ddl_drop_temporary(struct sql_server *server, struct sql_catalog_view *catalog,
                                   bool (*is_abandoned)(struct sql_server *, const char *schema),
                                   struct arena *arena, struct sql_error *error) {
    struct ddl ddl = {.catalog = catalog, .arena = arena, .error = error}; /* has no context */
    struct drop drop = {.ddl = &ddl, .cascade = true};
    TRY(sql_catalog_read_cluster(catalog, arena, &drop.all, error));
    drop.doomed = ARENA_ARRAY(arena, bool, drop.all.count);
    for (size_t i = 0; i < drop.all.count; i++) {
        const struct sql_table *table = drop.all.items[i];
        const char *schema = table->kind == AST_SCHEMA ? table->name : table->schema;
        drop.doomed[i] = is_abandoned(server, schema);
    }
    enum status status = drop_abandoned(&drop);
    buf_deinit(&drop.lines);
    return status;
}
