/* sql_system_extensions.c - the built-in extensions, and empty views of server-side code.
 *
 * Schema tools read these to learn that there are no policies or rules. */
#include "mem.h"
#include "sql_index_method.h"
#include "sql_system_internal.h"

/* pg_dump treats an extension below 16384 as part of the server. One whose operator classes an
 * index uses gets a higher OID and the schema public, so that the dump creates it for
 * PostgreSQL. */
enum { FIRST_EXTENSION_OID = 13500, FIRST_DUMPED_OID = 16384 };

static const struct {
    const char *name, *version, *comment;
} extensions[] = {
    {"plpgsql", "1.0", "the PL/pgSQL language for functions and triggers"},
    {"pgcrypto", "1.3", "crypt(), digest(), gen_random_bytes(), gen_random_uuid() and gen_salt()"},
    {"uuid-ossp", "1.1", "uuid_generate_v1(), uuid_generate_v1mc() and uuid_generate_v4()"},
    {"pg_trgm", "1.6", "similarity of texts by their trigrams"},
    {"btree_gin", "1.3", "ordinary columns in GIN indexes"},
    {"pg_stat_statements", "1.10", "calls, time and rows of each statement"},
};

bool sql_system_has_extension(const char *name) {
    for (size_t i = 0; i < ARRAY_LEN(extensions); i++) {
        if (strcmp(extensions[i].name, name) == 0) return true;
    }
    return false;
}

const char *system_extension_field(size_t row, size_t column) {
    if (row >= ARRAY_LEN(extensions)) return NULL;
    const char *fields[] = {extensions[row].name, extensions[row].version, extensions[row].comment};
    return fields[column];
}

static bool is_used_by_index(const struct sql_system *system, const char *extension) {
    for (size_t r = 0; r < system->relation_count; r++) {
        const struct sql_index *index = system->relations[r].index;
        for (uint32_t i = 0; index && index->method == SQL_GIN && i < index->column_count; i++) {
            enum sql_gin_class class = sql_gin_class_of(&index->columns[i]);
            if (class == SQL_GIN_TRIGRAM && strcmp(extension, "pg_trgm") == 0) return true;
            if (class == SQL_GIN_SCALAR && strcmp(extension, "btree_gin") == 0) return true;
        }
    }
    return false;
}

static void list_extensions(struct system_rows *rows) {
    for (uint32_t i = 0; i < ARRAY_LEN(extensions); i++) {
        bool dumped = is_used_by_index(rows->system, extensions[i].name);
        ROW(rows, number((dumped ? FIRST_DUMPED_OID : FIRST_EXTENSION_OID) + i),
            text(extensions[i].name), number(dumped ? OID_PUBLIC : OID_PG_CATALOG),
            text(extensions[i].version));
    }
}

static void list_available(struct system_rows *rows) {
    for (size_t i = 0; i < ARRAY_LEN(extensions); i++)
        ROW(rows, text(extensions[i].name), text(extensions[i].version),
            text(extensions[i].version), text(extensions[i].comment));
}

static const struct system_table tables[] = {
    {3079, "pg_extension",
     "oid oid, extname name, extowner oid=10, extnamespace, extrelocatable bool=f, extversion "
     "text, extconfig _oid=NULL, extcondition _text=NULL",
     list_extensions},
    {12081, "pg_available_extensions",
     "name name, default_version text, installed_version, comment", list_available},
    {12085, "pg_available_extension_versions",
     "SELECT name, default_version AS version, true AS installed, false AS superuser, "
     "true AS trusted, false AS relocatable, NULL::name AS schema, NULL::name[] AS requires, "
     "comment FROM pg_available_extensions",
     NULL},
    {12018, "pg_policies",
     "schemaname name, tablename, policyname, permissive text, roles _name, cmd text, qual, "
     "with_check",
     NULL},
    {12023, "pg_rules", "schemaname name, tablename, rulename, definition text", NULL},
    {12090, "pg_prepared_xacts",
     "transaction xid, gid text, prepared timestamptz, owner name, database", NULL},
};

/* The standard's description of a type's modifiers, which those of a function do not have. */
/* clang-format off */
#define MODIFIERS \
    "character_maximum_length int4=NULL, character_octet_length=NULL, " \
    "character_set_catalog name=NULL, character_set_schema=NULL, character_set_name=NULL, " \
    "collation_catalog=NULL, collation_schema=NULL, collation_name=NULL, " \
    "numeric_precision int4=NULL, numeric_precision_radix=NULL, " \
    "numeric_scale=NULL, " \
    "datetime_precision=NULL, interval_type varchar=NULL, interval_precision int4=NULL, "
#define SCOPE \
    "scope_catalog name=NULL, scope_schema=NULL, scope_name=NULL, " \
    "maximum_cardinality int4=NULL, "

static const struct system_table standard[] = {
    {13101, "triggers",
     "trigger_catalog name, trigger_schema, trigger_name, event_manipulation varchar, "
     "event_object_catalog name, event_object_schema, event_object_table, action_order int4, "
     "action_condition varchar, action_statement, action_orientation, action_timing, "
     "action_reference_old_table name=NULL, action_reference_new_table=NULL, "
     "action_reference_old_row=NULL, action_reference_new_row=NULL, created timestamptz=NULL",
     system_list_nothing},
    {13102, "routines",
     "specific_catalog name, specific_schema, specific_name, routine_catalog, routine_schema, "
     "routine_name, routine_type varchar, module_catalog name=NULL, module_schema=NULL, "
     "module_name=NULL, udt_catalog=NULL, udt_schema=NULL, udt_name=NULL, data_type varchar, "
     MODIFIERS "type_udt_catalog name, type_udt_schema, type_udt_name, " SCOPE
     "dtd_identifier name=0, routine_body varchar, routine_definition, external_name=NULL, "
     "external_language, parameter_style=GENERAL, is_deterministic, sql_data_access=MODIFIES, "
     "is_null_call, sql_path=NULL, schema_level_routine=YES, max_dynamic_result_sets int4=0, "
     "is_user_defined_cast varchar=NULL, is_implicitly_invocable=NULL, security_type, "
     "to_sql_specific_catalog name=NULL, to_sql_specific_schema=NULL, "
     "to_sql_specific_name=NULL, as_locator varchar=NO, created timestamptz=NULL, "
     "last_altered=NULL, new_savepoint_level varchar=NULL, is_udt_dependent=NO",
     system_list_nothing},
    {13103, "parameters",
     "specific_catalog name, specific_schema, specific_name, ordinal_position int4, "
     "parameter_mode varchar, is_result=NO, as_locator=NO, parameter_name name, "
     "data_type varchar, " MODIFIERS "udt_catalog name, udt_schema, udt_name, " SCOPE
     "dtd_identifier name, parameter_default varchar",
     system_list_nothing},
    {13104, "domains",
     "domain_catalog name, domain_schema, domain_name, data_type varchar, "
     "character_maximum_length int4, character_octet_length, character_set_catalog name=NULL, "
     "character_set_schema=NULL, character_set_name=NULL, collation_catalog, collation_schema, "
     "collation_name, numeric_precision int4, numeric_precision_radix, numeric_scale, "
     "datetime_precision, interval_type varchar=NULL, interval_precision int4=NULL, "
     "domain_default varchar, udt_catalog name, udt_schema, udt_name, " SCOPE
     "dtd_identifier name=1",
     system_list_domains},
};
/* clang-format on */

const struct system_schema system_extensions = {"pg_catalog", tables, ARRAY_LEN(tables)};
const struct system_schema system_standard_empty = {"information_schema", standard,
                                                    ARRAY_LEN(standard)};
