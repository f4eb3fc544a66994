/* sql_system_types.c - types, functions, operators and casts: what the registries of values
 * know. */
#include "sql_binder.h"
#include "sql_datetime.h"
#include "sql_globals.h"
#include "sql_index_method.h"
#include "sql_lexer.h"
#include "sql_parser.h"
#include "sql_registry.h"
#include "sql_routine.h"
#include "sql_system_calls.h"
#include "sql_system_globals.h"

/* ---- types ----------------------------------------------------------------------------------- */

static bool is_any_array(const struct sql_type_info *type) {
    return type == sql_type_info(SQL_ANYARRAY) || type == sql_type_info(SQL_ANYCOMPATIBLEARRAY);
}

bool system_type_by_value(const struct sql_type_info *type) {
    return type->length_bytes > 0 && type->length_bytes <= 8 && !is_any_array(type);
}

/* How PostgreSQL aligns a type. */
const char *system_type_alignment(const struct sql_type_info *type) {
    enum sql_type element;
    if (type->name[0] == '_' && sql_type_by_name(slice_of_string(type->name + 1), &element))
        return strcmp(system_type_alignment(sql_type_info(element)), "d") == 0 ? "d" : "i";
    if (is_any_array(type) || type->category == 'T' || type->category == 'G') return "d";
    return type->length_bytes == 2                               ? "s"
           : type->length_bytes == 4 || type->length_bytes == -1 ? "i"
           : type->length_bytes == 8                             ? "d"
                                                                 : "c";
}

const char *system_type_storage(const struct sql_type_info *type) {
    bool stays_inline = type->storage == SQL_STORE_NUMERIC || type->category == 'I';
    if (sql_is_among(slice_of_string(type->name), " int2vector oidvector tid tsquery ")) return "p";
    return type->length_bytes != -1 && !is_any_array(type) ? "p" : stays_inline ? "m" : "x";
}

/* What a row of pg_type says beyond its sql_type_info. */
struct type_row {
    uint32_t oid, namespace, owner, relation, element, array, collation;
    const char *name;
    const char *kind;                /* typtype */
    const char *format;              /* for system_support_function */
    bool of_relation;                /* a row type, or an array of one */
    const struct sql_domain *domain; /* or NULL */
};

static uint32_t modifier_function(struct arena *arena, const struct sql_type_info *info,
                                  const char *suffix) {
    if (info->oid == 0) return 0;
    return system_support_oid(
        arena_printf(arena, "%s%s", info->name + (info->name[0] == '_'), suffix));
}

static void add_type_row(struct system_rows *rows, const struct sql_type_info *info,
                         struct type_row row) {
    struct arena *arena = &rows->system->arena;
    const char category[] = {info->category, '\0'};
    bool array = strcmp(row.format, "array") == 0;
    const char *subscript = info->category == 'A'              ? "array_subscript_handler"
                            : row.element != 0                 ? "raw_array_subscript_handler"
                            : info == sql_type_info(SQL_JSONB) ? "jsonb_subscript_handler"
                                                               : NULL;
    const char *analyze = array                                 ? "array_typanalyze"
                          : info == sql_type_info(SQL_TSVECTOR) ? "ts_typanalyze"
                                                                : NULL;
    const struct sql_table_column *base = row.domain ? &row.domain->value : NULL;
    struct sql_datum initial =
        text(base ? system_default_text(rows, &row.domain->object, base) : NULL);
    ROW(rows, number(row.oid), text(row.name), number(row.namespace), number(row.owner),
        number(is_any_array(info) ? -1 : info->length_bytes), truth(system_type_by_value(info)),
        text(row.kind), text(category), truth(!base && info->preferred), number(row.relation),
        number(subscript && !base ? system_support_oid(subscript) : 0), number(row.element),
        number(row.array),
        number(base ? system_support_oid("domain_in")
                    : system_support_function(row.format, SYSTEM_INPUT)),
        number(system_support_function(row.format, SYSTEM_OUTPUT)),
        number(base ? system_support_oid("domain_recv")
                    : system_support_function(row.format, SYSTEM_RECEIVE)),
        number(system_support_function(row.format, SYSTEM_SEND)),
        number(base ? 0 : modifier_function(arena, info, "typmodin")),
        number(base ? 0 : modifier_function(arena, info, "typmodout")),
        number(analyze ? system_support_oid(analyze) : 0),
        text(row.of_relation ? "d" : system_type_alignment(info)), text(system_type_storage(info)),
        truth(base && base->not_null), number(base ? sql_type_oid(base->type.type) : 0),
        number(base ? base->type.typmod : -1), number(base && array), number(row.collation),
        initial, initial);
}

static void add_built_in_type(struct system_rows *rows, enum sql_type type) {
    const struct sql_type_info *info = sql_type_info(type);
    bool scalar = type < SQL_SCALAR_COUNT;
    enum sql_type element = sql_type_is_array(type) ? sql_type_element(type)
                            : type == SQL_NAME      ? SQL_CHAR
                            : type == SQL_POINT     ? SQL_FLOAT8
                                                    : SQL_UNKNOWN;
    add_type_row(rows, info,
                 (struct type_row){.oid = info->oid,
                                   .name = info->name,
                                   .namespace = OID_PG_CATALOG,
                                   .owner = SQL_ROLE_ADMINISTRATOR,
                                   .element = element == SQL_UNKNOWN ? 0 : sql_type_oid(element),
                                   .array = scalar ? sql_type_oid(SQL_ARRAY(type)) : 0,
                                   .collation = sql_collation_of(type, SQL_COLLATION_NONE),
                                   .kind = strchr("XP", info->category) ? "p" : "b",
                                   .format = info->name[0] == '_' ? "array" : info->name});
}

/* A result type that no value has. */
static void add_pseudo_type(struct system_rows *rows, uint32_t oid) {
    const char *name = system_type_name(rows->system, oid);
    add_type_row(rows, sql_type_info(SQL_ANY),
                 (struct type_row){.oid = oid,
                                   .name = name,
                                   .namespace = OID_PG_CATALOG,
                                   .owner = SQL_ROLE_ADMINISTRATOR,
                                   .kind = "p",
                                   .format = name});
}

/* Types whose names begin with an underscore, and the array types that have got more than one. */
struct taken_names {
    struct taken_name {
        const char *schema, *name;
    } * items;
    size_t count;
};

static void take_name(struct arena *arena, struct taken_names *taken, struct taken_name name) {
    ARENA_GROW(arena, taken->items, taken->count);
    taken->items[taken->count++] = name;
}

/* As in PostgreSQL: the element's name, after as many underscores as make it unique. */
static const char *name_array(struct arena *arena, struct taken_names *taken,
                              const struct sql_object *element) {
    const char *name = element->name;
    for (bool is_free = false; !is_free;) {
        name = arena_printf(arena, "_%s", name);
        is_free = true;
        for (size_t i = 0; i < taken->count; i++)
            is_free &= strcmp(taken->items[i].name, name) != 0 ||
                       strcmp(taken->items[i].schema, element->schema) != 0;
    }
    if (name[1] == '_') take_name(arena, taken, (struct taken_name){element->schema, name});
    return name;
}

/* A domain is stored and printed like its base type. */
static void add_domain(struct system_rows *rows, const struct sql_domain *domain,
                       struct type_row row) {
    enum sql_type base = domain->value.type.type;
    row.domain = domain;
    row.kind = "d";
    row.format = sql_type_is_array(base)  ? "array"
                 : sql_type_is_enum(base) ? "enum"
                                          : sql_type_info(base)->name;
    add_type_row(rows, sql_type_info(base), row);
}

/* An enum type, a domain or the row type of a relation, and its array type. */
static void add_defined_type(struct system_rows *rows, const struct sql_object *descriptor,
                             uint32_t oid, struct taken_names *taken) {
    static const struct sql_type_info record = {.name = "", .length_bytes = -1, .category = 'C'};
    static const struct sql_type_info array = {.name = "", .length_bytes = -1, .category = 'A'};
    bool is_type = !sql_is_relation(descriptor);
    struct type_row row = {.oid = oid,
                           .name = descriptor->name,
                           .namespace = system_schema_oid(rows->system, descriptor->schema),
                           .owner = sql_acl_owner(&descriptor->acl),
                           .relation = is_type ? 0 : sql_table_oid(descriptor->id),
                           .array = oid + 1,
                           .kind = is_type ? "e" : "c",
                           .format = is_type ? "enum" : "record",
                           .of_relation = !is_type};
    if (descriptor->kind == AST_DOMAIN) {
        const struct sql_domain *domain = sql_object_domain(descriptor);
        row.collation = sql_collation_of(domain->value.type.type, domain->value.collation);
        add_domain(rows, domain, row);
    } else {
        add_type_row(rows, is_type ? sql_type_info(sql_object_type(descriptor)->type) : &record,
                     row);
    }
    row.name = name_array(&rows->system->arena, taken, descriptor);
    row.element = row.oid++;
    row.relation = row.array = 0;
    row.kind = "b";
    row.format = "array";
    add_type_row(rows, &array, row);
}

/* A stored relation has its types in the middle of its 256 OIDs. The catalogs have none, because
 * every lookup of a built-in type would compute them. */
enum { ROW_TYPE_OFFSET = 128 };

uint32_t system_row_type(const struct system_relation *relation) {
    const struct sql_table *table = relation->table;
    if (relation->index || !sql_has_row_type(&table->object) || sql_system_is(&table->object))
        return 0;
    return relation->oid + ROW_TYPE_OFFSET;
}

const struct system_relation *system_find_row_type(const struct sql_system *system, uint32_t oid) {
    uint32_t type = oid & ~UINT32_C(1);
    const struct system_relation *found = system_find_relation(system, type - ROW_TYPE_OFFSET);
    return found && system_row_type(found) == type ? found : NULL;
}

static void list_types(struct system_rows *rows) {
    const struct sql_system *system = rows->system;
    struct taken_names taken = {0};
    for (size_t i = 0; i < system->stored.count; i++) {
        const struct sql_object *type = system->stored.items[i];
        if (type->name[0] == '_' && type->kind != AST_SEQUENCE)
            take_name(&rows->system->arena, &taken, (struct taken_name){type->schema, type->name});
    }
    add_pseudo_type(rows, SQL_VOID_OID);
    add_pseudo_type(rows, OID_TRIGGER);
    for (enum sql_type type = SQL_UNKNOWN; type <= SQL_ANYCOMPATIBLEARRAY; type++) {
        bool exists = sql_type_oid(type) != 0; /* some types have no array */
        if (exists && type != SQL_COLLATED) add_built_in_type(rows, type);
    }
    for (size_t i = 0; i < system->type_count; i++)
        add_defined_type(rows, system->types[i],
                         sql_type_oid(sql_object_type(system->types[i])->type), &taken);
    for (size_t i = 0; i < system->relation_count; i++) {
        uint32_t oid = system_row_type(&system->relations[i]);
        if (oid != 0) add_defined_type(rows, &system->relations[i].table->object, oid, &taken);
    }
}

/* For a name that is no other type. */
static enum status find_row_type(struct sql_context *context, struct arena *arena,
                                 const struct ast_type *type, uint32_t *out) {
    const char *name = sql_quote_qualified(arena, type->schema, type->name);
    struct sql_system *system;
    struct sql_error ignored;
    TRY(system_find_oid(context, arena, SQL_REGCLASS, slice_of_string(name), false, out, &ignored));
    TRY(system_about(context, *out, &system, &ignored));
    const struct system_relation *relation = system_find_relation(system, *out);
    if (!relation || system_row_type(relation) == 0) return STATUS_NOT_FOUND;
    *out = system_row_type(relation) + type->array;
    return STATUS_OK;
}

enum status system_parse_type(struct sql_context *context, struct arena *arena, struct slice text,
                              uint32_t *out, struct sql_error *error) {
    struct sql_build build = {.arena = arena, .objects = &context->objects};
    const struct ast_type **types;
    size_t count;
    enum status status = sql_parse_types(arena, text, &types, &count, error);
    if (status == STATUS_OK && count != 1)
        status = sql_error_set(error, SQLSTATE_SYNTAX_ERROR, "invalid type name");
    if (status == STATUS_OK && !types[0]->array && strcmp(types[0]->name, "trigger") == 0)
        *out = OID_TRIGGER;
    else if (status == STATUS_OK && !types[0]->array && strcmp(types[0]->name, "void") == 0)
        *out = SQL_VOID_OID;
    else if (status == STATUS_OK) {
        status = sql_bind_types_in(&build, types, 1, out, error);
        if (status == STATUS_INVALID && find_row_type(context, arena, types[0], out) == STATUS_OK)
            return STATUS_OK;
    }
    if (status != STATUS_OK) error->position = 0; /* it is not one in the statement */
    return status == STATUS_UNSUPPORTED ? STATUS_INVALID : status;
}

/* ---- operator classes: how an index orders a type -------------------------------------------- */

static void list_operator_classes(struct system_rows *rows) {
    struct sql_operator_class one;
    for (uint32_t cursor = 0; sql_operator_class_next(&rows->system->arena, &cursor, &one);)
        ROW(rows, number(one.oid), number(sql_index_methods[one.method].oid), text(one.name),
            number(one.oid), number(sql_type_oid(one.type)), truth(one.is_default));
}

/* Each class is a family of its own. */
static void list_operator_families(struct system_rows *rows) {
    struct sql_operator_class one;
    for (uint32_t cursor = 0; sql_operator_class_next(&rows->system->arena, &cursor, &one);)
        ROW(rows, number(one.oid), number(sql_index_methods[one.method].oid), text(one.name));
}

/* ---- functions and operators ----------------------------------------------------------------- */

/* Their OIDs are their places in the registry, from here on: they may change with the next
 * release. */
enum { FIRST_FUNCTION_OID = 10000 };

static const struct sql_function *function_at(uint32_t place) {
    for (size_t t = 0; sql_function_tables[t]->functions != NULL; t++) {
        if (place < sql_function_tables[t]->count) return &sql_function_tables[t]->functions[place];
        place -= (uint32_t)sql_function_tables[t]->count;
    }
    return NULL;
}

static bool is_operator(const struct sql_function *function) {
    return strpbrk(function->name, "+-*/<>=~!@#%^&|`?") == function->name;
}

uint32_t system_function_oid(const char *name) {
    const struct sql_function *function;
    for (uint32_t i = 0; (function = function_at(i)) != NULL; i++) {
        if (strcmp(function->name, name) == 0) return FIRST_FUNCTION_OID + i;
    }
    return system_support_oid(name);
}

static bool has_signature(const struct sql_function *function, const struct ast_type **types,
                          size_t count) {
    if (function->arg_count != count) return false;
    for (size_t i = 0; i < count; i++) {
        enum sql_type type = function->args[i];
        if (types[i]->array && !sql_type_is_array(type)) return false;
        if (types[i]->array) type = sql_type_element(type);
        if (strcmp(types[i]->name, sql_type_info(type)->name) != 0) return false;
    }
    return true;
}

enum status system_parse_signature(struct arena *arena, struct slice text, uint32_t *out,
                                   struct sql_error *error) {
    char *name = arena_string(arena, slice_of(text.data, text.len - 1));
    char *arguments = strchr(name, '(');
    const struct ast_type **types;
    size_t count;
    if (!arguments) return sql_error_set(error, "22P02", "expected a left parenthesis");
    *arguments++ = '\0';
    if (strncmp(name, "pg_catalog.", strlen("pg_catalog.")) == 0) name += strlen("pg_catalog.");
    TRY(sql_parse_types(arena, slice_of_string(arguments), &types, &count, error));
    *out = system_function_oid(name);
    if (*out != 0 && *out < FIRST_FUNCTION_OID) return STATUS_OK; /* not overloaded */
    for (const struct sql_function *function; (function = system_function(*out)); ++*out) {
        if (strcmp(function->name, name) == 0 && has_signature(function, types, count))
            return STATUS_OK;
    }
    return sql_error_set(error, SQLSTATE_UNDEFINED_FUNCTION, "function \"%s(%s)\" does not exist",
                         name, arguments);
}

const struct sql_function *system_function(uint32_t oid) {
    return oid < FIRST_FUNCTION_OID ? NULL : function_at(oid - FIRST_FUNCTION_OID);
}

const char *system_function_name(uint32_t oid) {
    const struct sql_function *function = system_function(oid);
    return function == NULL ? system_support_name(oid) : function->name;
}

static uint32_t result_oid(const struct sql_function *function) {
    return sql_type_info(function->result)->oid;
}

void system_add_function(struct system_rows *rows, uint32_t oid,
                         const struct sql_function *function) {
    static const char *const volatilities[] = {"i", "s", "v"};
    const char *args = "";
    for (uint32_t a = 0; a < function->arg_count; a++) {
        args = arena_printf(&rows->system->arena, "%s%s%u", args, a == 0 ? "" : " ",
                            sql_type_info(function->args[a])->oid);
    }
    ROW(rows, number(oid), text(function->name), number(OID_PG_CATALOG),
        number(SQL_ROLE_ADMINISTRATOR), number(12), sql_datum_float(1),
        sql_datum_float(function->rows ? 1000 : 0),
        number(function->variadic ? sql_type_oid(function->args[function->arg_count - 1]) : 0),
        text(function->window ? "w" : "f"), truth(false), truth(!function->not_strict),
        truth(function->rows != NULL), text(volatilities[function->volatility]), text("s"),
        number(function->arg_count), number(0), number(result_oid(function)), text(args),
        text(NULL), text(NULL), text(NULL), text(NULL), text(function->name), text(NULL),
        text(NULL), text(NULL));
}

/* Without the operators, and without the binder's own functions, whose names are in upper case. */
static void list_functions(struct system_rows *rows) {
    const struct sql_function *function;
    system_list_support(rows);
    for (uint32_t i = 0; (function = function_at(i)) != NULL; i++) {
        char first = function->name[0];
        if ((first >= 'a' && first <= 'z') || first == '_')
            system_add_function(rows, FIRST_FUNCTION_OID + i, function);
    }
}

static void list_operators(struct system_rows *rows) {
    const struct sql_function *function;
    for (uint32_t i = 0; (function = function_at(i)) != NULL; i++) {
        if (!is_operator(function)) continue;
        bool binary = function->arg_count == 2;
        ROW(rows, number(FIRST_FUNCTION_OID + i), text(function->name), text(binary ? "b" : "l"),
            number(binary ? sql_type_info(function->args[0])->oid : 0),
            number(sql_type_info(function->args[function->arg_count - 1])->oid),
            number(result_oid(function)));
    }
}

/* ---- casts ----------------------------------------------------------------------------------- */

static void list_casts(struct system_rows *rows) {
    static const char *const contexts[] = {"i", "a", "e"};
    const struct sql_cast *cast;
    for (uint32_t i = 0; (cast = sql_cast_at(i)) != NULL; i++) {
        ROW(rows, number(FIRST_FUNCTION_OID + i), number(sql_type_info(cast->from)->oid),
            number(sql_type_info(cast->to)->oid), text(contexts[cast->context]),
            text(cast->function == NULL ? "b" : "f"));
    }
}

/* ---- the tables ------------------------------------------------------------------------------ */

static const struct system_table tables[] = {
    {1247, "pg_type",
     "oid oid, typname name, typnamespace oid, typowner, typlen int2, typbyval bool, "
     "typtype char, typcategory, typispreferred bool, typisdefined=t, typdelim char=,, "
     "typrelid oid, typsubscript regproc, typelem oid, typarray, "
     "typinput regproc, typoutput, typreceive, typsend, typmodin, typmodout, "
     "typanalyze, typalign char, "
     "typstorage, typnotnull bool, typbasetype oid, typtypmod int4, typndims, "
     "typcollation oid, typdefaultbin pg_node_tree, typdefault text, "
     "typacl _aclitem=NULL",
     list_types},
    {1255, "pg_proc",
     "oid oid, proname name, pronamespace oid, proowner, prolang, procost float4, "
     "prorows, provariadic oid, prosupport regproc=0, prokind char, prosecdef bool, "
     "proleakproof=f, proisstrict, proretset, provolatile char, proparallel, pronargs int2, "
     "pronargdefaults, prorettype oid, proargtypes oidvector, proallargtypes _oid, "
     "proargmodes _char, proargnames _text, proargdefaults pg_node_tree, "
     "protrftypes _oid=NULL, prosrc text, probin=NULL, prosqlbody pg_node_tree, "
     "proconfig _text, proacl _aclitem",
     list_functions},
    {2617, "pg_operator",
     "oid oid, oprname name, oprnamespace oid=11, oprowner=10, oprkind char, oprcanmerge bool=f, "
     "oprcanhash=f, oprleft oid, oprright, oprresult, oprcom=0, oprnegate=0, oprcode regproc=0, "
     "oprrest=0, oprjoin=0",
     list_operators},
    {2605, "pg_cast", "oid oid, castsource, casttarget, castfunc=0, castcontext char, castmethod",
     list_casts},
    {2616, "pg_opclass",
     "oid oid, opcmethod, opcname name, opcnamespace oid=11, opcowner=10, opcfamily, "
     "opcintype, opcdefault bool, opckeytype oid=0",
     list_operator_classes},
    {2753, "pg_opfamily", "oid oid, opfmethod, opfname name, opfnamespace oid=11, opfowner=10",
     list_operator_families},
};

const struct system_schema system_types = {"pg_catalog", tables, ARRAY_LEN(tables)};
