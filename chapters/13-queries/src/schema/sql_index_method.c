/* sql_index_method.c - the tables of access methods, operator classes and storage parameters, and
 * the keys of hash indexes. */
#include "sql_index_method.h"

#include "mem.h"
#include "row_codec.h"
#include "sql_datetime.h"

const struct sql_index_method_info sql_index_methods[SQL_INDEX_METHODS] = {
    [SQL_BTREE] = {"btree", 403, true},
    [SQL_HASH] = {"hash", 405, false},
    [SQL_BRIN] = {"brin", 3580, true},
    [SQL_GIN] = {"gin", 2742, true},
};

/* ---- operator classes ------------------------------------------------------------------------ */

#define SCALARS " int2 int4 int8 float4 float8 numeric oid date time timestamp timestamptz interval"
#define STRINGS " text name char bpchar bytea"

/* One class for each of `types`. A name that starts with an underscore follows that of the type. */
static const struct class_family {
    const char *name;
    const char *types; /* for sql_is_among; NULL: those with an ordering in sql_type_list.h */
    enum sql_index_method method;
    bool is_default;
} families[] = {
    {"_ops", NULL, SQL_BTREE, true},
    {"_pattern_ops", " text varchar bpchar ", SQL_BTREE, false},
    {"_ops", " varchar cidr ", SQL_BTREE, false},
    {"_ops", SCALARS STRINGS " bool uuid jsonb inet pg_lsn tid anyarray anyenum ", SQL_HASH, true},
    {"_pattern_ops", " text varchar bpchar ", SQL_HASH, false},
    {"_ops", " varchar cidr ", SQL_HASH, false},
    {"_minmax_ops", SCALARS STRINGS " uuid pg_lsn bit varbit ", SQL_BRIN, true},
    {"_inclusion_ops", " inet ", SQL_BRIN, true},
    {"_minmax_ops", " inet ", SQL_BRIN, false},
    {"_minmax_multi_ops", SCALARS " uuid inet pg_lsn ", SQL_BRIN, false},
    {"_bloom_ops", SCALARS STRINGS " uuid inet pg_lsn ", SQL_BRIN, false},
    {"_ops", " anyarray jsonb tsvector ", SQL_GIN, true},
    {"jsonb_path_ops", " jsonb ", SQL_GIN, false},
    {"gin_trgm_ops", " text ", SQL_GIN, false},
    {"_ops", SCALARS STRINGS " bool uuid inet anyenum ", SQL_GIN, true}, /* btree_gin */
};

enum { TYPE_SLOTS = SQL_ANYCOMPATIBLEARRAY + 1, FIRST_CLASS_OID = 11000 };

bool sql_operator_class_next(struct arena *arena, uint32_t *cursor,
                             struct sql_operator_class *out) {
    while (*cursor < ARRAY_LEN(families) * TYPE_SLOTS) {
        const struct class_family *family = &families[*cursor / TYPE_SLOTS];
        enum sql_type type = (enum sql_type)((*cursor)++ % TYPE_SLOTS);
        const struct sql_type_info *info = sql_type_info(type);
        if (family->types ? !sql_is_among(slice_of_string(info->name), family->types)
                          : info->operator_class == 0)
            continue;
        const char *stem = info->name + (sql_type_is_pseudo(type) ? strlen("any") : 0);
        *out = (struct sql_operator_class){
            .oid = family->types ? FIRST_CLASS_OID + *cursor : info->operator_class,
            .name = arena_printf(arena, "%s%s", family->name[0] == '_' ? stem : "", family->name),
            .method = family->method,
            .type = type,
            .is_default = family->is_default};
        return true;
    }
    return false;
}

/* Types that share their operator classes have the same one here. */
static enum sql_type class_type(enum sql_type type) {
    if (sql_type_is_array(type)) return SQL_ANYARRAY;
    if (sql_type_is_enum(type)) return SQL_ANYENUM;
    if (sql_type_is_object(type)) return SQL_OID;
    return type == SQL_CIDR ? SQL_INET : type == SQL_VARCHAR ? SQL_TEXT : type;
}

enum status sql_operator_class_find(struct arena *arena, enum sql_index_method method,
                                    enum sql_type type, const char *name,
                                    struct sql_operator_class *out, struct sql_error *error) {
    const char *method_name = sql_index_methods[method].name;
    bool exists = false;
    for (uint32_t cursor = 0; sql_operator_class_next(arena, &cursor, out);) {
        if (out->method != method || (name ? strcmp(name, out->name) != 0 : !out->is_default))
            continue;
        if (class_type(out->type) == class_type(type)) return STATUS_OK;
        if (name && out->type == SQL_BPCHAR && class_type(type) == SQL_TEXT) return STATUS_OK;
        exists = true;
    }
    const char *type_name = sql_type_format(arena, type, -1);
    if (name && exists)
        return sql_error_set(error, SQLSTATE_DATATYPE_MISMATCH,
                             "operator class \"%s\" does not accept data type %s", name, type_name);
    if (name)
        return sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT,
                             "operator class \"%s\" does not exist for access method \"%s\"", name,
                             method_name);
    (void)sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT,
                        "data type %s has no default operator class for access method \"%s\"",
                        type_name, method_name);
    sql_error_hint(error, "You must specify an operator class for the index or define a default "
                          "operator class for the data type.");
    return STATUS_INVALID;
}

enum sql_gin_class sql_gin_class_of(const struct sql_index_column *column) {
    const char *name = column->operator_class ? column->operator_class : "";
    if (strcmp(name, "jsonb_path_ops") == 0) return SQL_GIN_JSONB_PATH;
    if (strcmp(name, "gin_trgm_ops") == 0) return SQL_GIN_TRIGRAM;
    if (column->type.type == SQL_TSVECTOR) return SQL_GIN_TSVECTOR;
    if (column->type.type == SQL_JSONB) return SQL_GIN_JSONB;
    return sql_type_is_array(column->type.type) ? SQL_GIN_ARRAY : SQL_GIN_SCALAR;
}

/* ---- storage parameters ---------------------------------------------------------------------- */

static const struct parameter {
    enum sql_index_method method;
    const char *name;
    int32_t min, max; /* both 0: a Boolean */
} parameters[] = {
    {SQL_BTREE, "fillfactor", 10, 100},
    {SQL_BTREE, "deduplicate_items", 0, 0},
    {SQL_HASH, "fillfactor", 10, 100},
    {SQL_BRIN, "pages_per_range", 1, 131072},
    {SQL_BRIN, "autosummarize", 0, 0},
    {SQL_GIN, "fastupdate", 0, 0},
    {SQL_GIN, "gin_pending_list_limit", 64, INT32_MAX},
};

static enum status check_value(struct arena *arena, const struct parameter *parameter,
                               const char *text, struct sql_error *error) {
    enum { TEXT_MAX = 32 };
    bool boolean = parameter->max == 0;
    struct sql_datum value;
    struct sql_error ignored = {0};
    if (strlen(text) > TEXT_MAX ||
        sql_datum_parse(arena, NULL, SQL_TYPED(boolean ? SQL_BOOL : SQL_INT4),
                        slice_of_string(text), &value, &ignored) != STATUS_OK)
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "invalid value for %s option \"%s\": %s",
                             boolean ? "boolean" : "integer", parameter->name, text);
    if (boolean || (value.integer >= parameter->min && value.integer <= parameter->max))
        return STATUS_OK;
    (void)sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "value %s out of bounds for option \"%s\"", text, parameter->name);
    sql_error_detail(error, "Valid values are between \"%d\" and \"%d\".", (int)parameter->min,
                     (int)parameter->max);
    return STATUS_INVALID;
}

static enum status check_parameter(struct arena *arena, enum sql_index_method method,
                                   const char *name, const char *value, struct sql_error *error) {
    for (size_t i = 0; i < ARRAY_LEN(parameters); i++) {
        if (parameters[i].method == method && strcmp(parameters[i].name, name) == 0)
            return check_value(arena, &parameters[i], value, error);
    }
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "unrecognized parameter \"%s\"",
                         name);
}

enum status sql_index_set_options(struct arena *arena, const struct ast_parameters *written,
                                  struct sql_index *index, struct sql_error *error) {
    const char **items = ARENA_ARRAY(arena, const char *, index->option_count + written->count);
    uint32_t count = 0;
    for (uint32_t i = 0; i < index->option_count; i++) {
        if (!ast_parameters_name(written, written->count, index->options[i]))
            items[count++] = index->options[i];
    }
    for (size_t i = 0; i < written->count && !written->reset; i++) {
        TRY(check_parameter(arena, index->method, written->names[i], written->values[i], error));
        items[count] = arena_printf(arena, "%s=%s", written->names[i], written->values[i]);
        if (ast_parameters_name(written, i, items[count++]))
            return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                                 "parameter \"%s\" specified more than once", written->names[i]);
    }
    index->options = items;
    index->option_count = count;
    return STATUS_OK;
}

/* ---- hash indexes ---------------------------------------------------------------------------- */

static enum status hash_key(struct sql_eval_context *context, const struct sql_datum *args,
                            uint32_t arg_count, struct sql_datum *out, struct sql_error *error) {
    const uint32_t oids[] = {sql_type_oid(SQL_BYTEA), sql_type_oid(SQL_BYTEA)};
    const struct sql_function *sha256 = sql_find_function(SLICE_LITERAL("sha256"), oids, 2);
    if (!sha256) /* the browser build */
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED, "hash indexes need OpenSSL");
    struct buf key = BUF_INIT;
    row_key_put(&key, &args[0]);
    struct sql_datum bytes = sql_datum_text(SQL_BYTEA, buf_slice(&key));
    enum status status = sha256->scalar(context, &bytes, arg_count, out, error);
    buf_deinit(&key);
    return status;
}

/* It is not in the registry, so no statement can call it. */
static const struct sql_function hash_function = {
    .name = "hash", .result = SQL_BYTEA, .arg_count = 1, .args = {SQL_ANY}, .scalar = hash_key};

struct sql_expr *sql_hash_wrap(struct arena *arena, struct sql_expr *value) {
    struct sql_expr call = {.kind = SQL_EXPR_CALL, .type = SQL_BYTEA, .typmod = -1, .arg_count = 1};
    call.call.function = &hash_function;
    call.args = ARENA_ARRAY(arena, struct sql_expr *, 1);
    call.args[0] = value;
    return arena_dup(arena, &call, sizeof(call));
}

const struct sql_expr *sql_hash_unwrap(const struct sql_expr *expr) {
    bool hashed = expr && expr->kind == SQL_EXPR_CALL && expr->call.function == &hash_function;
    return hashed ? expr->args[0] : expr;
}

enum status sql_hash_datum(struct sql_eval_context *context, struct sql_datum *value,
                           struct sql_error *error) {
    struct sql_datum plain = *value;
    *value = (struct sql_datum){.type = SQL_BYTEA, .is_null = plain.is_null};
    return plain.is_null ? STATUS_OK : hash_key(context, &plain, 1, value, error);
}

struct sql_index_column sql_index_declared(const struct sql_index_column *column) {
    struct sql_index_column declared = *column;
    declared.bound = sql_hash_unwrap(column->bound);
    if (declared.bound == column->bound) return declared;
    declared.type = (struct sql_typed){declared.bound->type, declared.bound->typmod};
    if (declared.bound->kind != SQL_EXPR_COLUMN) return declared;
    declared.column = declared.bound->column.index;
    declared.expression = NULL;
    declared.bound = NULL;
    return declared;
}
