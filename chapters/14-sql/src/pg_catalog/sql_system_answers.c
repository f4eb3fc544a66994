/* sql_system_answers.c - what functions ask about objects (sql_object.h): names, and definitions in
 * SQL as pg_dump wants them. */
#include "mem.h"
#include "mvcc.h"
#include "range_measure.h"
#include "sql_array.h"
#include "sql_catalog_store.h"
#include "sql_datetime.h"
#include "sql_index_method.h"
#include "sql_lexer.h"
#include "sql_path.h"
#include "sql_planner.h"
#include "sql_shards.h"
#include "sql_system_calls.h"
#include "sql_system_globals.h"
#include "txn_rows.h"

/* ---- indexes --------------------------------------------------------------------------------- */

static void put_index_column(struct buf *out, struct sql_system *system,
                             const struct sql_table *table, const struct sql_index_column *stored,
                             bool pretty) {
    struct sql_index_column column = system_index_column(system, table, stored);
    sql_explain_index_column(table, &column, pretty, out);
}

static void put_collation(struct buf *out, const struct sql_index_column *column) {
    if (column->collation == SQL_COLLATION_NONE) return;
    buf_append_string(out, " COLLATE ");
    sql_put_identifier(out, sql_collation_name(column->collation).text);
}

/* What differs from ASC, and from where NULLs are then. */
static void put_order(struct buf *out, const struct sql_index_column *column) {
    if (column->descending) buf_append_string(out, " DESC");
    if (column->nulls_first != column->descending)
        buf_printf(out, " NULLS %s", column->nulls_first ? "FIRST" : "LAST");
}

static void put_included(struct buf *out, const struct sql_table *table,
                         const struct sql_index *index) {
    for (uint32_t i = 0; i < index->included_count; i++) {
        buf_append_string(out, i == 0 ? " INCLUDE (" : ", ");
        sql_put_identifier(out, table->columns[index->included[i]].name);
    }
    if (index->included_count > 0) buf_append_byte(out, ')');
}

/* The class of an extension belongs to the schema public. */
static void put_operator_class(struct buf *out, const struct sql_system *system, const char *name) {
    if (name == NULL) return;
    bool hidden = strcmp(name, "gin_trgm_ops") == 0 && !system_is_visible(system, "public", name);
    buf_printf(out, " %s%s", hidden ? "public." : "", name);
}

static void put_options(struct buf *out, const struct sql_index *index) {
    for (uint32_t i = 0; i < index->option_count; i++) {
        const char *item = index->options[i], *value = strchr(item, '=') + 1;
        const char *quote = strcmp(value, "off") == 0 ? "" : "'"; /* checked: it has no quote */
        buf_printf(out, "%s%.*s%s%s%s", i == 0 ? " WITH (" : ", ", (int)(value - item), item, quote,
                   value, quote);
    }
    if (index->option_count > 0) buf_append_byte(out, ')');
}

/* qualified: also the schema of a table that is found without. */
static void put_index(struct buf *out, struct sql_system *system, const struct sql_table *table,
                      const struct sql_index *index, bool pretty, bool qualified) {
    buf_printf(out, "CREATE %sINDEX ", index->unique ? "UNIQUE " : "");
    sql_put_identifier(out, index->name);
    buf_append_string(out, " ON ");
    sql_put_qualified(out, qualified ? table->object.schema : NULL, table->object.name);
    buf_printf(out, " USING %s (", sql_index_methods[index->method].name);
    for (uint32_t i = 0; i < index->column_count; i++) {
        if (i > 0) buf_append_string(out, ", ");
        put_index_column(out, system, table, &index->columns[i], pretty);
        put_collation(out, &index->columns[i]);
        put_operator_class(out, system, index->columns[i].operator_class);
        put_order(out, &index->columns[i]);
    }
    buf_append_byte(out, ')');
    put_included(out, table, index);
    if (index->nulls_not_distinct) buf_append_string(out, " NULLS NOT DISTINCT");
    put_options(out, index);
    if (index->predicate == NULL) return;
    buf_append_string(out, " WHERE ");
    sql_print_expr(index->bound_predicate, pretty, out);
}

/* ---- answers --------------------------------------------------------------------------------- */

struct question {
    struct sql_system *system;
    const struct sql_datum *args;
    uint32_t arg_count;
    const struct system_relation *relation; /* that the first argument names; NULL if none */
};

/* Appends the answer to `out`; false: there is none. */
typedef bool give_answer(const struct question *question, struct buf *out);

/* pg_get_indexdef(..., true) and its kin. */
static bool is_pretty(const struct question *question) {
    const struct sql_datum *last = &question->args[question->arg_count - 1];
    return last->type == SQL_BOOL && last->boolean;
}

static bool answer_name(const struct question *question, struct buf *out) {
    const char *name = system_name_of(question->system, question->args[0].type,
                                      (uint32_t)question->args[0].integer);
    if (name != NULL) buf_append_string(out, name);
    return name != NULL;
}

static bool answer_column(const struct question *question, struct buf *out) {
    const struct sql_datum *wanted = &question->args[1];
    if (question->relation == NULL) return false;
    const struct sql_table *table = question->relation->table;
    for (uint32_t c = 0; c < table->column_count; c++) {
        const struct sql_table_column *column = &table->columns[c];
        bool found = wanted->type == SQL_TEXT
                         ? slice_equal(wanted->text, slice_of_string(column->name))
                         : wanted->integer == column->id;
        if (!found || !sql_column_is_visible(column)) continue;
        buf_append_string(out, column->name);
        return true;
    }
    return false;
}

static bool answer_index(const struct question *question, struct buf *out) {
    const struct system_relation *relation = question->relation;
    uint64_t column = question->arg_count > 1 ? (uint64_t)question->args[1].integer : 0;
    if (relation == NULL || relation->index == NULL) return false;
    const struct sql_table *table = relation->table;
    const struct sql_index *index = relation->index;
    bool pretty = is_pretty(question);
    if (column == 0) {
        struct sql_index shown = *index;
        shown.bound_predicate = system_condition(question->system, &table->object, index->predicate,
                                                 index->bound_predicate);
        put_index(out, question->system, table, &shown, pretty,
                  !pretty || !system_is_visible(question->system, table->object.schema,
                                                table->object.name));
    } else if (column <= index->column_count) {
        put_index_column(out, question->system, table, &index->columns[column - 1], pretty);
    } else if (column <= index->column_count + index->included_count) {
        sql_put_identifier(out,
                           table->columns[index->included[column - index->column_count - 1]].name);
    }
    return true;
}

/* pg_index_column_has_property. An INCLUDE column has no order, and cannot be searched. */
static enum status answer_property(const struct question *question, struct sql_datum *out) {
    const struct sql_index *index = question->relation ? question->relation->index : NULL;
    int64_t number = question->args[1].integer;
    struct slice name = question->args[2].text;
    out->is_null = !index || number < 1 || number > index->column_count + index->included_count;
    if (out->is_null) return STATUS_OK;
    const struct sql_index_column *key =
        number <= index->column_count ? &index->columns[number - 1] : NULL;
    bool of_keys =
        sql_is_among(name, " asc desc nulls_first nulls_last search_array search_nulls ");
    out->is_null =
        of_keys ? !key : !sql_is_among(name, " orderable distance_orderable returnable ");
    bool key_has = key && (sql_is_among(name, " orderable search_array search_nulls ") ||
                           sql_is_among(name, key->descending ? " desc " : " asc ") ||
                           sql_is_among(name, key->nulls_first ? " nulls_first " : " nulls_last "));
    out->boolean = index->method == SQL_BTREE && (key_has || sql_is_among(name, " returnable "));
    return STATUS_OK;
}

static void put_table(struct buf *out, const struct sql_system *system,
                      const struct sql_table *table) {
    sql_put_qualified(out,
                      system_is_visible(system, table->object.schema, table->object.name)
                          ? NULL
                          : table->object.schema,
                      table->object.name);
}

static void put_columns(struct buf *out, const struct sql_table *table, const uint32_t *ids,
                        uint32_t count) {
    for (uint32_t i = 0; i < count; i++) {
        buf_append_string(out, i == 0 ? "(" : ", ");
        for (uint32_t c = 0; c < table->column_count; c++)
            if (table->columns[c].id == ids[i]) sql_put_identifier(out, table->columns[c].name);
    }
    buf_append_byte(out, ')');
}

static bool put_foreign_key(struct buf *out, const struct sql_system *system,
                            const struct system_constraint *constraint) {
    static const char *const actions[] = {"", "RESTRICT", "CASCADE", "SET NULL", "SET DEFAULT"};
    const struct sql_foreign_key *key = constraint->key;
    const struct system_relation *parent =
        system_find_relation(system, sql_table_oid(key->parent_id));
    if (parent == NULL) return false;
    buf_append_string(out, "FOREIGN KEY ");
    put_columns(out, sql_object_table(constraint->object), key->column_ids, key->column_count);
    buf_append_string(out, " REFERENCES ");
    put_table(out, system, parent->table);
    put_columns(out, parent->table, key->parent_column_ids, key->column_count);
    if (key->on_update != AST_NO_ACTION) buf_printf(out, " ON UPDATE %s", actions[key->on_update]);
    if (key->on_delete != AST_NO_ACTION) buf_printf(out, " ON DELETE %s", actions[key->on_delete]);
    if (key->deferrable) buf_append_string(out, " DEFERRABLE");
    if (key->deferred) buf_append_string(out, " INITIALLY DEFERRED");
    if (key->not_valid) buf_append_string(out, " NOT VALID");
    return true;
}

static bool answer_view(const struct question *question, struct buf *out) {
    const struct system_relation *relation = question->relation;
    if (relation == NULL || relation->index != NULL || relation->table->query == NULL) return false;
    const struct sql_table *view = relation->table;
    buf_printf(out, view->renames ? " SELECT * FROM (%s) renamed " : " %s",
               system_shown_text(question->system, &view->object, view->query));
    for (uint32_t i = 0; view->renames && !view->columns[i].hidden; i++) {
        buf_append_string(out, i == 0 ? "(" : ", ");
        sql_put_identifier(out, view->columns[i].name);
    }
    buf_append_string(out, view->renames ? ");" : ";");
    return true;
}

static bool answer_rule(const struct question *question, struct buf *out) {
    if (question->relation == NULL) return false;
    const struct sql_table *view = question->relation->table;
    bool is_short = is_pretty(question) &&
                    system_is_visible(question->system, view->object.schema, view->object.name);
    buf_append_string(out, "CREATE RULE \"_RETURN\" AS\n    ON SELECT TO ");
    sql_put_qualified(out, is_short ? NULL : view->object.schema, view->object.name);
    buf_append_string(out, " DO INSTEAD ");
    return answer_view(question, out);
}

static bool answer_comment(const struct question *question, struct buf *out) {
    const struct sql_datum *args = question->args;
    bool of_column = question->arg_count > 1 && args[1].type == SQL_INT4;
    bool of_constraint = question->arg_count > 1 && !of_column &&
                         slice_equal(args[1].text, SLICE_LITERAL("pg_constraint"));
    const char *comment = system_comment(question->system, (uint32_t)args[0].integer,
                                         of_column ? (uint32_t)args[1].integer : 0, of_constraint);
    if (comment != NULL) buf_append_string(out, comment);
    return comment != NULL;
}

static bool answer_constraint(const struct question *question, struct buf *out) {
    const struct system_constraint *constraint =
        system_find_constraint(question->system, (uint32_t)question->args[0].integer);
    if (constraint == NULL) return false;
    if (constraint->key != NULL) return put_foreign_key(out, question->system, constraint);
    if (constraint->check != NULL) {
        buf_append_string(out, "CHECK (");
        sql_print_expr(system_condition(question->system, constraint->object,
                                        constraint->check->text, constraint->check->bound),
                       is_pretty(question), out);
        buf_append_string(out, constraint->check->not_valid ? ") NOT VALID" : ")");
        return true;
    }
    const struct sql_index *index = constraint->index;
    buf_append_string(out, constraint->type[0] == 'p'  ? "PRIMARY KEY ("
                           : index->nulls_not_distinct ? "UNIQUE NULLS NOT DISTINCT ("
                                                       : "UNIQUE (");
    for (uint32_t i = 0; i < index->column_count; i++) {
        if (i > 0) buf_append_string(out, ", ");
        put_index_column(out, question->system, sql_object_table(constraint->object),
                         &index->columns[i], true);
    }
    buf_append_byte(out, ')');
    put_included(out, sql_object_table(constraint->object), index);
    return true;
}

/* NULL after the last row. */
static const char *keyword_field(size_t row, size_t column) {
    static const char *const classes[][2] = {
        [SQL_KEYWORD_RESERVED] = {"R", "reserved"},
        [SQL_KEYWORD_TYPE_OR_FUNCTION] = {"T", "reserved (can be function or type name)"},
        [SQL_KEYWORD_COLUMN_NAME] = {"C", "unreserved (cannot be function or type name)"},
        [SQL_KEYWORD_UNRESERVED] = {"U", "unreserved"}};
    if (row + 1 >= KW_COUNT) return NULL;
    enum sql_keyword keyword = (enum sql_keyword)(row + 1);
    const char *const *class = classes[sql_keyword_class(keyword)];
    bool bare = sql_keyword_is_bare_label(keyword);
    const char *fields[] = {sql_keyword_spelling(keyword), class[0], bare ? "t" : "f", class[1],
                            bare ? "can be bare label" : "requires AS"};
    return fields[column];
}

static enum status answer_field(const char *(*field)(size_t row, size_t column),
                                const struct sql_datum *args, struct sql_datum *out) {
    *out = text(field((size_t)args[0].integer, (size_t)args[1].integer));
    return STATUS_OK;
}

static bool answer_arguments(const struct question *question, struct buf *out) {
    const struct sql_function *function = system_function((uint32_t)question->args[0].integer);
    for (uint32_t i = 0; function != NULL && i < function->arg_count; i++) {
        bool repeats = function->variadic && i + 1 == function->arg_count;
        buf_printf(out, "%s%s%s", i > 0 ? ", " : "", repeats ? "VARIADIC " : "",
                   sql_type_info(function->args[i])->format_name);
    }
    return function != NULL;
}

static bool answer_result(const struct question *question, struct buf *out) {
    const struct sql_function *function = system_function((uint32_t)question->args[0].integer);
    if (function != NULL) buf_append_string(out, sql_type_info(function->result)->format_name);
    return function != NULL;
}

static give_answer *const answers[SQL_QUESTIONS] = {
    [SQL_ASK_NAME] = answer_name,           [SQL_ASK_COLUMN] = answer_column,
    [SQL_ASK_INDEX] = answer_index,         [SQL_ASK_CONSTRAINT] = answer_constraint,
    [SQL_ASK_VIEW] = answer_view,           [SQL_ASK_COMMENT] = answer_comment,
    [SQL_ASK_ARGUMENTS] = answer_arguments, [SQL_ASK_RESULT] = answer_result,
    [SQL_ASK_SIGNATURE] = answer_arguments, [SQL_ASK_RULE] = answer_rule,
};

/* ---- schemas --------------------------------------------------------------------------------- */

/* Those of the search path that exist. The temporary one and pg_catalog stand first in it, which is
 * told if args[0] says so. */
static enum status list_path(struct sql_context *context, const struct sql_datum *args,
                             struct arena *arena, struct sql_datum *out, struct sql_error *error) {
    struct sql_datum *schemas = ARENA_ARRAY(arena, struct sql_datum, SQL_PATH_MAX + 2);
    const char *const *at = context->catalog.path;
    uint32_t count = 0;
    if (*at == context->path.temporary && args[0].boolean)
        schemas[count++] = sql_datum_text(SQL_NAME, slice_of_string(*at));
    if (args[0].boolean) schemas[count++] = sql_datum_text(SQL_NAME, SLICE_LITERAL("pg_catalog"));
    for (; *at != NULL; at++) {
        bool exists = strcmp(*at, "pg_catalog") == 0 && !args[0].boolean;
        if (!exists && *at != context->path.temporary)
            TRY(sql_path_has_schema(context, *at, &exists, error));
        if (exists) schemas[count++] = sql_datum_text(SQL_NAME, slice_of_string(*at));
    }
    struct sql_array array = sql_array_of(SQL_NAME, schemas, count);
    return sql_array_close(arena, &array, out, error);
}

static enum status find_temporary_schema(struct sql_context *context, struct sql_datum *out,
                                         struct sql_error *error) {
    const struct system_lookup schemas = {.scope = SYSTEM_SCHEMAS};
    struct sql_system *system;
    out->integer = 0;
    if (context->path.temporary[0] == '\0') return STATUS_OK;
    TRY(system_for(context, &schemas, &system, error));
    out->integer = system_schema_oid(system, context->path.temporary);
    return STATUS_OK;
}

static enum status name_sequence(struct sql_context *context, const struct question *question,
                                 struct arena *arena, struct sql_datum *out,
                                 struct sql_error *error) {
    const struct system_relation *sequence;
    const char *column = arena_string(arena, question->args[1].text);
    TRY(system_serial_sequence(context, arena, question->args[0].text, column, &sequence, error));
    out->is_null = sequence == NULL;
    if (sequence == NULL) return STATUS_OK;
    out->text =
        slice_of_string(sql_quote_qualified(arena, sequence->table->object.schema, sequence->name));
    return STATUS_OK;
}

/* ---- sizes ----------------------------------------------------------------------------------- */

static uint64_t engine_bytes(struct engine *engine, struct slice start, struct slice end) {
    struct buf from = BUF_INIT, to = BUF_INIT;
    mvcc_encode_prefix(&from, start);
    mvcc_encode_prefix(&to, end);
    uint64_t bytes = engine_size_estimate(engine, buf_slice(&from), buf_slice(&to));
    buf_deinit(&from);
    buf_deinit(&to);
    return bytes;
}

/* An engine's estimate omits what it has not flushed, and may be 0 for a table with rows. So a
 * small one is raised to the size of the keys and values, of which at most SCANNED_BYTES_MAX are
 * read. */
static enum status raise_by_scan(struct txn *txn, struct slice start, struct slice end,
                                 uint64_t *bytes, struct error *error) {
    constexpr uint64_t SCANNED_BYTES_MAX = UINT64_C(1) << 20;
    if (*bytes >= SCANNED_BYTES_MAX) return STATUS_OK;
    uint64_t scanned = 0;
    struct txn_scan scan = {
        .start = start, .end = end, .flags = TXN_LOOSE, .page_rows = SQL_BATCH_ROWS};
    struct txn_rows rows = txn_rows_open(txn, scan);
    while (scanned < SCANNED_BYTES_MAX && txn_rows_next(&rows, error))
        scanned += rows.row->key.len + rows.row->value.len;
    if (scanned > *bytes) *bytes = scanned;
    return txn_rows_close(&rows);
}

static enum status add_index_bytes(struct sql_context *context, const struct sql_table *table,
                                   uint32_t id, int64_t *sum, struct sql_error *error) {
    const struct sql_server_options *options = &context->server->options;
    struct buf start = BUF_INIT, end = BUF_INIT;
    struct error lower;
    enum status status = STATUS_OK;
    uint64_t bytes = 0;
    sql_index_span(table, id, &start, &end);
    if (options->kv)
        status = range_measure(options->kv, &context->request, buf_slice(&start), buf_slice(&end),
                               &bytes, &lower);
    else
        bytes = engine_bytes(options->engine, buf_slice(&start), buf_slice(&end));
    if (status == STATUS_OK && sql_has_rows(&table->object))
        status = raise_by_scan(sql_transaction(context), buf_slice(&start), buf_slice(&end), &bytes,
                               &lower);
    *sum += (int64_t)bytes;
    buf_deinit(&start);
    buf_deinit(&end);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

/* The rows are the entries of the primary key; they count for the table. */
static enum status add_relation_bytes(const struct sql_system *system,
                                      const struct system_relation *relation,
                                      enum sql_question asked, int64_t *sum,
                                      struct sql_error *error) {
    const struct sql_table *table = relation->table;
    for (uint32_t i = 0; i < table->index_count && !sql_system_is(&table->object); i++) {
        bool own = i == 0 ? relation->index == NULL : relation->index == &table->indexes[i];
        bool attached = i > 0 && relation->index == NULL;
        if ((own && asked != SQL_ASK_INDEXES_SIZE) || (attached && asked != SQL_ASK_OWN_SIZE))
            TRY(add_index_bytes(system->context, table, table->indexes[i].id, sum, error));
    }
    return STATUS_OK;
}

static enum status measure(const struct question *question, enum sql_question asked,
                           struct sql_datum *out, struct sql_error *error) {
    out->is_null = question->relation == NULL;
    out->integer = 0;
    if (out->is_null) return STATUS_OK;
    return add_relation_bytes(question->system, question->relation, asked, &out->integer, error);
}

static enum status measure_database(struct sql_context *context, const struct sql_datum *args,
                                    struct arena *arena, struct sql_datum *out,
                                    struct sql_error *error) {
    const DatabaseDescriptor *database;
    struct sql_catalog_objects all;
    TRY(system_find_database(context, &args[0], arena, &database, error));
    out->is_null = database == NULL;
    out->integer = 0;
    if (out->is_null) return STATUS_OK;
    struct sql_catalog_view view = context->catalog;
    view.database_id = database->id;
    view.loose = system_reads_loosely(context);
    TRY(sql_catalog_read_all(&view, arena, &all, error));
    for (size_t t = 0; t < all.count; t++) {
        const struct sql_table *table = sql_object_relation(all.items[t]);
        for (uint32_t i = 0; table && i < table->index_count; i++)
            TRY(add_index_bytes(context, table, table->indexes[i].id, &out->integer, error));
    }
    return STATUS_OK;
}

/* ---- any question ---------------------------------------------------------------------------- */

static enum status name_user(struct sql_context *context, const struct sql_datum *args,
                             struct arena *arena, struct sql_datum *out, struct sql_error *error) {
    TRY(system_read_globals(context, error));
    const char *name = sql_role_name(context, (uint32_t)args[0].integer);
    out->is_null = name == NULL;
    if (name != NULL) out->text = arena_dup_slice(arena, slice_of_string(name));
    return STATUS_OK;
}

static enum status answer_is_kind(const struct system_relation *relation,
                                  enum ast_relation_kind kind, struct sql_datum *out) {
    out->boolean = relation && !relation->index && !sql_system_is(&relation->table->object) &&
                   relation->table->object.kind == kind;
    return STATUS_OK;
}

enum status sql_system_answer(struct sql_context *context, enum sql_question asked,
                              const struct sql_datum *args, uint32_t arg_count, struct arena *arena,
                              struct sql_datum *out, struct sql_error *error) {
    enum status plugged = sql_plugins_answer(context, asked, args, arg_count, arena, out, error);
    if (plugged != STATUS_NOT_FOUND) return plugged;
    if (asked == SQL_ASK_DEPTH) {
        out->integer = 0;
        return STATUS_OK;
    }
    if (asked == SQL_ASK_KEYWORD) return answer_field(keyword_field, args, out);
    if (asked == SQL_ASK_EXTENSION) return answer_field(system_extension_field, args, out);
    if (asked == SQL_ASK_PATH) return list_path(context, args, arena, out, error);
    if (asked == SQL_ASK_TEMP_SCHEMA) return find_temporary_schema(context, out, error);
    if (asked == SQL_ASK_TO_CANCEL || asked == SQL_ASK_TO_TERMINATE)
        return system_signal_backend(context, asked, args, arg_count, &out->boolean, error);
    if (asked == SQL_ASK_PRIVILEGE || asked == SQL_ASK_MEMBERSHIP)
        return system_has_privilege(context, asked, args, arena, out, error);
    if (asked == SQL_ASK_DEFAULT_ACL) return system_default_acl(context, args, arena, out, error);
    if (asked == SQL_ASK_USER) return name_user(context, args, arena, out, error);
    if (asked == SQL_ASK_DATABASE_SIZE) return measure_database(context, args, arena, out, error);
    if (asked == SQL_ASK_TO_NOTIFY || asked == SQL_ASK_CHANNEL)
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "notifications are not supported");
    if (asked == SQL_ASK_PID || asked == SQL_ASK_START_TIME) {
        out->integer = asked == SQL_ASK_PID ? context->pid : context->server->started_us;
        return STATUS_OK;
    }
    if (asked == SQL_ASK_IDENTIFIER) {
        out->text = slice_of_string(sql_quote_name(arena, arena_string(arena, args[0].text)));
        return STATUS_OK;
    }
    struct question question = {.args = args, .arg_count = arg_count};
    if (asked == SQL_ASK_OID) {
        uint32_t oid;
        bool is_stored = arg_count > 1 && args[1].integer;
        TRY(system_find_oid(context, arena, out->type, args[0].text, !is_stored, &oid, error));
        out->integer = oid;
        return STATUS_OK;
    }
    if (asked == SQL_ASK_SEQUENCE) return name_sequence(context, &question, arena, out, error);
    TRY(system_about(context, (uint32_t)args[0].integer, &question.system, error));
    question.relation = system_find_relation(question.system, (uint32_t)args[0].integer);
    if (asked >= SQL_ASK_OWN_SIZE) return measure(&question, asked, out, error);
    if (asked == SQL_ASK_PROPERTY) return answer_property(&question, out);
    if (asked == SQL_ASK_LAST_VALUE)
        return system_last_value(context, question.relation, out, error);
    if (asked == SQL_ASK_IS_SEQUENCE) return answer_is_kind(question.relation, AST_SEQUENCE, out);
    if (asked == SQL_ASK_IS_TABLE) return answer_is_kind(question.relation, AST_TABLE, out);
    if (asked == SQL_ASK_ROW_COUNT)
        return system_row_count(question.system, question.relation, &out->integer, error);
    if (asked == SQL_ASK_TYPE_VISIBLE) {
        uint32_t oid = (uint32_t)args[0].integer;
        const struct sql_object *type = system_find_type(question.system, oid);
        const struct system_relation *relation = system_find_row_type(question.system, oid);
        out->is_null = !type && !relation && (oid == 0 || oid >= SQL_USER_TYPES);
        out->boolean = !type || system_is_enum_visible(question.system, sql_object_type(type));
        if (relation) out->boolean = system_is_row_type_visible(question.system, relation);
        return STATUS_OK;
    }
    if (asked == SQL_ASK_VISIBLE) {
        out->is_null = question.relation == NULL;
        out->boolean = question.relation != NULL &&
                       system_is_visible(question.system, question.relation->table->object.schema,
                                         question.relation->name);
        return STATUS_OK;
    }
    struct buf text = BUF_INIT;
    out->is_null = answers[asked] == NULL || !answers[asked](&question, &text);
    if (!out->is_null) out->text = arena_dup_slice(arena, buf_slice(&text));
    buf_deinit(&text);
    return system_check_calls(question.system, error);
}
