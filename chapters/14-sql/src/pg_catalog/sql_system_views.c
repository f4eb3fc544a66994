/* sql_system_views.c - information_schema, and what pg_catalog has for people: queries over the
 * tables of the files beside this one. */
#include "mem.h"
#include "sql_system_internal.h"

/* clang-format off */
#define RELATIONS " FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace "
#define CONSTRAINTS \
    " FROM pg_constraint k JOIN pg_class c ON c.oid = k.conrelid" \
    " JOIN pg_namespace n ON n.oid = c.relnamespace "

/* Columns that most of the standard's views begin with. */
#define OF_TABLE \
    "current_database()::name AS table_catalog, n.nspname AS table_schema, c.relname AS table_name"
#define OF_CONSTRAINT \
    "current_database()::name AS constraint_catalog, " \
    "(SELECT s.nspname FROM pg_namespace s WHERE s.oid = k.connamespace) AS constraint_schema, " \
    "k.conname AS constraint_name"

/* The standard's views show only what the current role owns, or holds one of these privileges
 * on, and no temporary table of another session. */
#define OWNED "pg_has_role(c.relowner, 'USAGE')"
#define HOLDS(privileges) \
    "(c.relpersistence <> 't' OR c.relnamespace = pg_my_temp_schema()) AND " \
    "(" OWNED " OR has_table_privilege(c.oid, '" privileges "'))"
#define BEYOND_SELECT "INSERT, UPDATE, DELETE, TRUNCATE, REFERENCES, TRIGGER"
#define ON_COLUMNS "SELECT, INSERT, UPDATE, REFERENCES"

/* Columns of what Cairn has none of. */
#define NAMES(a, b, c) "NULL::name AS " a ", NULL::name AS " b ", NULL::name AS " c ", "

/* The modifier of a column or of its domain. At least one of them is -1. */
#define TYPMOD "greatest(a.atttypmod, dt.typtypmod)"

/* An option of an identity column's sequence. Other columns do not read the sequences. */
#define IDENTITY(option) \
    "CASE WHEN a.attidentity <> '' THEN (SELECT " option "::varchar FROM pg_sequence " \
    "JOIN pg_depend ON objid = seqrelid AND deptype = 'i' " \
    "WHERE refobjid = c.oid AND refobjsubid = a.attnum) END"
/* What a foreign key does, for a letter of the catalog's. */
#define RULE(letter) \
    "CASE " letter " WHEN 'c' THEN 'CASCADE' WHEN 'n' THEN 'SET NULL' " \
    "WHEN 'd' THEN 'SET DEFAULT' WHEN 'r' THEN 'RESTRICT' ELSE 'NO ACTION' END::varchar"

/* Each serves two views. */
#define TABLE_STATISTICS \
    "SELECT c.oid AS relid, n.nspname AS schemaname, c.relname, i AS seq_scan, " \
    "i AS seq_tup_read, " \
    "i AS idx_scan, i AS idx_tup_fetch, i AS n_tup_ins, i AS n_tup_upd, i AS n_tup_del, " \
    "i AS n_tup_hot_upd, nullif(c.reltuples, -1)::int8 AS n_live_tup, i AS n_dead_tup, " \
    "i AS n_mod_since_analyze, i AS n_ins_since_vacuum, t AS last_vacuum, t AS last_autovacuum, " \
    "t AS last_analyze, t AS last_autoanalyze, i AS vacuum_count, i AS autovacuum_count, " \
    "i AS analyze_count, i AS autoanalyze_count" \
    RELATIONS ", (VALUES (NULL::int8, NULL::timestamptz)) unknown (i, t) " \
    "WHERE c.relkind IN ('r', 'm')"
#define INDEX_STATISTICS \
    "SELECT c.oid AS relid, i.oid AS indexrelid, n.nspname AS schemaname, c.relname, " \
    "i.relname AS indexrelname, NULL::int8 AS idx_scan, NULL::int8 AS idx_tup_read, " \
    "NULL::int8 AS idx_tup_fetch" \
    RELATIONS "JOIN pg_index x ON x.indrelid = c.oid JOIN pg_class i ON i.oid = x.indexrelid"

static const struct system_table for_people[] = {
    {12033, "pg_tables",
     "SELECT n.nspname AS schemaname, c.relname AS tablename, "
     "pg_get_userbyid(c.relowner) AS tableowner, "
     "CASE WHEN c.relisshared THEN 'pg_global' END::name AS tablespace, "
     "c.relhasindex AS hasindexes, c.relhasrules AS hasrules, "
     "c.relhastriggers AS hastriggers, c.relrowsecurity AS rowsecurity"
     RELATIONS "WHERE c.relkind = 'r'", NULL},
    {12043, "pg_indexes",
     "SELECT n.nspname AS schemaname, c.relname AS tablename, i.relname AS indexname, "
     "NULL::name AS tablespace, pg_get_indexdef(i.oid) AS indexdef"
     RELATIONS "JOIN pg_index x ON x.indrelid = c.oid JOIN pg_class i ON i.oid = x.indexrelid",
     NULL},
    /* Tools list tables and indexes through these. Accesses are not counted. */
    {12146, "pg_stat_all_tables", TABLE_STATISTICS, NULL},
    {12161, "pg_stat_user_tables", TABLE_STATISTICS " AND c.oid >= 16384", NULL},
    {12170, "pg_statio_all_tables",
     "SELECT c.oid AS relid, n.nspname AS schemaname, c.relname, i AS heap_blks_read, "
     "i AS heap_blks_hit, i AS idx_blks_read, i AS idx_blks_hit, i AS toast_blks_read, "
     "i AS toast_blks_hit, i AS tidx_blks_read, i AS tidx_blks_hit"
     RELATIONS ", (VALUES (NULL::int8)) unknown (i) WHERE c.relkind IN ('r', 'm')", NULL},
    {12179, "pg_statio_user_tables",
     "SELECT * FROM pg_statio_all_tables WHERE relid >= 16384", NULL},
    {12183, "pg_stat_all_indexes", INDEX_STATISTICS, NULL},
    {12192, "pg_stat_user_indexes", INDEX_STATISTICS, NULL},
    {12196, "pg_statio_all_indexes",
     "SELECT relid, indexrelid, schemaname, relname, indexrelname, NULL::int8 AS idx_blks_read, "
     "NULL::int8 AS idx_blks_hit FROM pg_stat_all_indexes", NULL},
    {12209, "pg_statio_all_sequences",
     "SELECT c.oid AS relid, n.nspname AS schemaname, c.relname, NULL::int8 AS blks_read, "
     "NULL::int8 AS blks_hit" RELATIONS "WHERE c.relkind = 'S'", NULL},
    {12275, "pg_stat_user_functions",
     "funcid oid, schemaname name, funcname, calls int8, total_time float8, self_time", NULL},
    {12010, "pg_group",
     "SELECT rolname AS groname, oid AS grosysid, "
     "ARRAY(SELECT member FROM pg_auth_members WHERE roleid = r.oid) AS grolist "
     "FROM pg_roles r WHERE NOT rolcanlogin", NULL},
    {12028, "pg_views",
     "SELECT n.nspname AS schemaname, c.relname AS viewname, "
     "pg_get_userbyid(c.relowner) AS viewowner, pg_get_viewdef(c.oid) AS definition"
     RELATIONS "WHERE c.relkind = 'v'", NULL},
    {12038, "pg_matviews",
     "SELECT n.nspname AS schemaname, c.relname AS matviewname, "
     "pg_get_userbyid(c.relowner) AS matviewowner, NULL::name AS tablespace, "
     "c.relhasindex AS hasindexes, c.relispopulated AS ispopulated, "
     "pg_get_viewdef(c.oid) AS definition"
     RELATIONS "WHERE c.relkind = 'm'", NULL},
    {12014, "pg_user",
     "SELECT rolname AS usename, oid AS usesysid, rolcreatedb AS usecreatedb, "
     "rolsuper AS usesuper, rolreplication AS userepl, rolbypassrls AS usebypassrls, "
     "'********' AS passwd, rolvaliduntil AS valuntil, rolconfig AS useconfig "
     "FROM pg_roles WHERE rolcanlogin", NULL},
    {12005, "pg_shadow",
     "SELECT usename, usesysid, usecreatedb, usesuper, userepl, usebypassrls, "
     "rolpassword AS passwd, valuntil, useconfig "
     "FROM pg_user JOIN pg_authid a ON a.oid = usesysid", NULL},
};

static const struct system_table standard[] = {
    {13001, "schemata",
     "SELECT current_database()::name AS catalog_name, nspname AS schema_name, "
     "pg_get_userbyid(nspowner) AS schema_owner, "
     NAMES("default_character_set_catalog", "default_character_set_schema",
           "default_character_set_name")
     "NULL::varchar AS sql_path FROM pg_namespace "
     "WHERE pg_has_role(nspowner, 'USAGE') OR has_schema_privilege(oid, 'CREATE, USAGE')", NULL},
    {13002, "tables",
     "SELECT " OF_TABLE ", "
     "CASE c.relkind WHEN 'v' THEN 'VIEW' ELSE 'BASE TABLE' END::varchar AS table_type, "
     "NULL::name AS self_referencing_column_name, NULL::varchar AS reference_generation, "
     NAMES("user_defined_type_catalog", "user_defined_type_schema", "user_defined_type_name")
     "CASE c.relkind WHEN 'v' THEN 'NO' ELSE 'YES' END::varchar(3) AS is_insertable_into, "
     "'NO'::varchar(3) AS is_typed, NULL::varchar AS commit_action"
     RELATIONS "WHERE c.relkind IN ('r', 'v') AND " HOLDS("SELECT, " BEYOND_SELECT), NULL},
    {13003, "views",
     "SELECT " OF_TABLE ", "
     "CASE WHEN " OWNED " THEN pg_get_viewdef(c.oid) END::varchar AS view_definition, "
     "'NONE'::varchar AS check_option, "
     "'NO'::varchar(3) AS is_updatable, 'NO'::varchar(3) AS is_insertable_into, "
     "'NO'::varchar(3) AS is_trigger_updatable, 'NO'::varchar(3) AS is_trigger_deletable, "
     "'NO'::varchar(3) AS is_trigger_insertable_into"
     RELATIONS "WHERE c.relkind = 'v' AND " HOLDS("SELECT, " BEYOND_SELECT), NULL},
    {13004, "columns",
     "SELECT " OF_TABLE ", a.attname AS column_name, a.attnum::int4 AS ordinal_position, "
     "CASE a.attgenerated WHEN '' THEN pg_get_expr(d.adbin, d.adrelid) END::varchar"
     " AS column_default, "
     "CASE WHEN a.attnotnull OR dt.typnotnull THEN 'NO' ELSE 'YES' END::varchar(3) AS is_nullable, "
     "CASE WHEN t.typelem <> 0 AND t.typlen = -1 THEN 'ARRAY' "
     "WHEN t.typtype = 'e' THEN 'USER-DEFINED' ELSE format_type(t.oid, NULL) "
     "END::varchar AS data_type, "
     "_pg_char_max_length(t.oid, " TYPMOD ") AS character_maximum_length, "
     "_pg_char_octet_length(t.oid, " TYPMOD ") AS character_octet_length, "
     "_pg_numeric_precision(t.oid, " TYPMOD ") AS numeric_precision, "
     "_pg_numeric_precision_radix(t.oid, " TYPMOD ") AS numeric_precision_radix, "
     "_pg_numeric_scale(t.oid, " TYPMOD ") AS numeric_scale, "
     "_pg_datetime_precision(t.oid, " TYPMOD ") AS datetime_precision, "
     "CASE t.typname WHEN 'interval' THEN upper(substring(format_type(t.oid, " TYPMOD ") "
     "FROM 'interval[()0-9]* (.*)')) END::varchar AS interval_type, "
     "NULL::int4 AS interval_precision, "
     NAMES("character_set_catalog", "character_set_schema", "character_set_name")
     "CASE WHEN co.oid IS NOT NULL THEN current_database() END::name AS collation_catalog, "
     "CASE WHEN co.oid IS NOT NULL THEN 'pg_catalog' END::name AS collation_schema, "
     "co.collname AS collation_name, "
     "CASE dt.typtype WHEN 'd' THEN current_database() END::name AS domain_catalog, "
     "CASE dt.typtype WHEN 'd' THEN (SELECT nspname FROM pg_namespace WHERE oid = dt.typnamespace)"
     " END AS domain_schema, CASE dt.typtype WHEN 'd' THEN dt.typname END AS domain_name, "
     "current_database()::name AS udt_catalog, tn.nspname AS udt_schema, "
     "t.typname AS udt_name, "
     NAMES("scope_catalog", "scope_schema", "scope_name")
     "NULL::int4 AS maximum_cardinality, a.attnum::text::name AS dtd_identifier, "
     "'NO'::varchar(3) AS is_self_referencing, "
     "CASE WHEN a.attidentity = '' THEN 'NO' ELSE 'YES' END::varchar(3) AS is_identity, "
     "CASE a.attidentity WHEN 'a' THEN 'ALWAYS' WHEN 'd' THEN 'BY DEFAULT' END::varchar"
     " AS identity_generation, "
     IDENTITY("seqstart") " AS identity_start, " IDENTITY("seqincrement") " AS identity_increment, "
     IDENTITY("seqmax") " AS identity_maximum, " IDENTITY("seqmin") " AS identity_minimum, "
     "CASE " IDENTITY("seqcycle") " WHEN 'true' THEN 'YES' ELSE 'NO' END::varchar(3)"
     " AS identity_cycle, "
     "CASE a.attgenerated WHEN '' THEN 'NEVER' ELSE 'ALWAYS' END::varchar AS is_generated, "
     "CASE a.attgenerated WHEN 's' THEN pg_get_expr(d.adbin, d.adrelid) END::varchar"
     " AS generation_expression, "
     "CASE c.relkind WHEN 'v' THEN 'NO' ELSE 'YES' END::varchar(3) AS is_updatable"
     RELATIONS
     "JOIN pg_attribute a ON a.attrelid = c.oid JOIN pg_type dt ON dt.oid = a.atttypid "
     "JOIN pg_type t ON t.oid = CASE dt.typtype WHEN 'd' THEN dt.typbasetype ELSE dt.oid END "
     "JOIN pg_namespace tn ON tn.oid = t.typnamespace "
     "LEFT JOIN pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum "
     "LEFT JOIN pg_collation co ON co.oid = a.attcollation AND co.collname <> 'default' "
     "WHERE c.relkind IN ('r', 'v') AND a.attnum > 0 AND NOT a.attisdropped AND "
     HOLDS(ON_COLUMNS), NULL},
    /* The arrays among the types of columns, domains, parameters and results. */
    {13011, "element_types",
     "SELECT current_database()::name AS object_catalog, x.schema AS object_schema, "
     "x.name AS object_name, x.kind::varchar AS object_type, x.id AS collection_type_identifier, "
     "CASE n.nspname WHEN 'pg_catalog' THEN format_type(e.oid, NULL) ELSE 'USER-DEFINED' "
     "END::varchar AS data_type, "
     "NULL::int4 AS character_maximum_length, NULL::int4 AS character_octet_length, "
     NAMES("character_set_catalog", "character_set_schema", "character_set_name")
     "CASE WHEN x.collates IS NOT NULL THEN current_database() END::name AS collation_catalog, "
     "CASE WHEN x.collates IS NOT NULL THEN 'pg_catalog' END::name AS collation_schema, "
     "x.collates AS collation_name, NULL::int4 AS numeric_precision, "
     "NULL::int4 AS numeric_precision_radix, NULL::int4 AS numeric_scale, "
     "NULL::int4 AS datetime_precision, NULL::varchar AS interval_type, "
     "NULL::int4 AS interval_precision, NULL::varchar AS domain_default, "
     "current_database()::name AS udt_catalog, n.nspname AS udt_schema, e.typname AS udt_name, "
     NAMES("scope_catalog", "scope_schema", "scope_name")
     "NULL::int4 AS maximum_cardinality, ('a' || x.id)::name AS dtd_identifier FROM ("
     "SELECT table_schema, table_name, 'TABLE', dtd_identifier, udt_schema, udt_name, "
     "collation_name FROM information_schema.columns WHERE domain_name IS NULL "
     "UNION ALL SELECT domain_schema, domain_name, 'DOMAIN', dtd_identifier, udt_schema, "
     "udt_name, collation_name FROM information_schema.domains "
     "UNION ALL SELECT specific_schema, specific_name, 'ROUTINE', dtd_identifier, udt_schema, "
     "udt_name, NULL FROM information_schema.parameters "
     "UNION ALL SELECT specific_schema, specific_name, 'ROUTINE', dtd_identifier, "
     "type_udt_schema, type_udt_name, NULL FROM information_schema.routines"
     ") x (schema, name, kind, id, type_schema, type_name, collates) "
     "JOIN pg_namespace n ON n.nspname = x.type_schema "
     "JOIN pg_type a ON a.typnamespace = n.oid AND a.typname = x.type_name AND a.typlen = -1 "
     "JOIN pg_type e ON e.oid = a.typelem", NULL},
    {13010, "sequences",
     "SELECT current_database()::name AS sequence_catalog, schemaname AS sequence_schema, "
     "sequencename AS sequence_name, format_type(t.oid, NULL)::varchar AS data_type, "
     "8 * t.typlen AS numeric_precision, 2 AS numeric_precision_radix, 0 AS numeric_scale, "
     "start_value::varchar AS start_value, min_value::varchar AS minimum_value, "
     "max_value::varchar AS maximum_value, increment_by::varchar AS increment, "
     "CASE WHEN cycle THEN 'YES' ELSE 'NO' END::varchar(3) AS cycle_option "
     "FROM pg_sequences JOIN pg_type t ON t.oid = data_type "
     "WHERE (pg_has_role(sequenceowner, 'USAGE') OR has_sequence_privilege("
     "quote_ident(schemaname) || '.' || quote_ident(sequencename), 'SELECT, UPDATE, USAGE')) "
     "AND (schemaname, sequencename) NOT IN "
     "(SELECT nspname, relname FROM pg_depend JOIN pg_class c ON c.oid = objid "
     "JOIN pg_namespace n ON n.oid = relnamespace WHERE deptype = 'i')", NULL},
    {13005, "table_constraints",
     "SELECT " OF_CONSTRAINT ", " OF_TABLE ", "
     "CASE k.contype WHEN 'p' THEN 'PRIMARY KEY' WHEN 'u' THEN 'UNIQUE' "
     "WHEN 'f' THEN 'FOREIGN KEY' ELSE 'CHECK' END::varchar AS constraint_type, "
     "CASE WHEN k.condeferrable THEN 'YES' ELSE 'NO' END::varchar(3) AS is_deferrable, "
     "CASE WHEN k.condeferred THEN 'YES' ELSE 'NO' END::varchar(3) AS initially_deferred, "
     "'YES'::varchar(3) AS enforced, "
     "CASE k.contype WHEN 'u' THEN (SELECT CASE WHEN indnullsnotdistinct THEN 'NO' ELSE 'YES' END "
     "FROM pg_index WHERE indexrelid = k.conindid) END::varchar(3) AS nulls_distinct"
     CONSTRAINTS "WHERE " HOLDS(BEYOND_SELECT), NULL},
    {13006, "key_column_usage",
     "SELECT " OF_CONSTRAINT ", " OF_TABLE ", a.attname AS column_name, "
     "array_position(k.conkey, a.attnum) AS ordinal_position, "
     "CASE k.contype WHEN 'f' THEN "
     "1 + array_position(x.indkey, k.confkey[array_position(k.conkey, a.attnum)]) END"
     " AS position_in_unique_constraint"
     CONSTRAINTS "LEFT JOIN pg_index x ON x.indexrelid = k.conindid "
     "JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum = ANY (k.conkey) "
     "WHERE k.contype IN ('p', 'u', 'f') AND " HOLDS(ON_COLUMNS), NULL},
    {13007, "constraint_column_usage",
     "SELECT " OF_TABLE ", a.attname AS column_name, " OF_CONSTRAINT
     " FROM pg_constraint k "
     "JOIN pg_class c ON c.oid = CASE k.contype WHEN 'f' THEN k.confrelid ELSE k.conrelid END "
     "JOIN pg_namespace n ON n.oid = c.relnamespace "
     "JOIN pg_attribute a ON a.attrelid = c.oid AND "
     "a.attnum = ANY (CASE k.contype WHEN 'f' THEN k.confkey ELSE k.conkey END) "
     "WHERE " OWNED, NULL},
    {13100, "constraint_table_usage",
     "SELECT " OF_TABLE ", " OF_CONSTRAINT RELATIONS "JOIN pg_constraint k "
     "ON c.oid = CASE k.contype WHEN 'f' THEN k.confrelid ELSE k.conrelid END "
     "WHERE k.contype <> 'c' AND " OWNED, NULL},
    {13008, "check_constraints",
     "SELECT " OF_CONSTRAINT ", substr(pg_get_constraintdef(k.oid), 7)::varchar AS check_clause"
     " FROM pg_constraint k LEFT JOIN pg_class c ON c.oid = k.conrelid WHERE k.contype = 'c' AND "
     "pg_has_role(coalesce(c.relowner, (SELECT typowner FROM pg_type WHERE oid = k.contypid)), "
     "'USAGE')", NULL},
    {13009, "referential_constraints",
     "SELECT " OF_CONSTRAINT ", current_database()::name AS unique_constraint_catalog, "
     "(SELECT s.nspname FROM pg_namespace s WHERE s.oid = u.relnamespace)"
     " AS unique_constraint_schema, "
     "u.relname AS unique_constraint_name, 'NONE'::varchar AS match_option, "
     RULE("k.confupdtype") " AS update_rule, " RULE("k.confdeltype") " AS delete_rule"
     CONSTRAINTS "LEFT JOIN pg_class u ON u.oid = k.conindid WHERE k.contype = 'f' AND "
     HOLDS(BEYOND_SELECT), NULL},
    {13123, "routine_privileges",
     "SELECT pg_get_userbyid(g.grantor) AS grantor, "
     "CASE g.grantee WHEN 0 THEN 'PUBLIC' ELSE pg_get_userbyid(g.grantee) END::name AS grantee, "
     "current_database()::name AS specific_catalog, n.nspname AS specific_schema, "
     "(p.proname || '_' || p.oid)::name AS specific_name, "
     "current_database()::name AS routine_catalog, n.nspname AS routine_schema, "
     "p.proname AS routine_name, g.privilege_type::varchar AS privilege_type, "
     "CASE WHEN g.is_grantable OR g.grantee = p.proowner THEN 'YES' ELSE 'NO' END::varchar(3)"
     " AS is_grantable FROM pg_proc p JOIN pg_namespace n ON n.oid = p.pronamespace, "
     "aclexplode(coalesce(p.proacl, acldefault('f', p.proowner))) g WHERE p.oid >= 16384 AND "
     "(g.grantee = 0 OR pg_has_role(g.grantor, 'USAGE') OR pg_has_role(g.grantee, 'USAGE'))", NULL},
    {13122, "triggered_update_columns",
     "SELECT current_database()::name AS trigger_catalog, n.nspname AS trigger_schema, "
     "t.tgname AS trigger_name, current_database()::name AS event_object_catalog, "
     "n.nspname AS event_object_schema, c.relname AS event_object_table, "
     "a.attname AS event_object_column" RELATIONS "JOIN pg_trigger t ON t.tgrelid = c.oid "
     "JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum = ANY (t.tgattr) "
     "WHERE " HOLDS("INSERT, UPDATE, REFERENCES"), NULL},
    /* Privileges on single columns cannot be granted. */
    {13140, "column_privileges",
     "SELECT p.grantor, p.grantee, p.table_catalog, p.table_schema, p.table_name, "
     "a.attname AS column_name, p.privilege_type, p.is_grantable" RELATIONS
     "JOIN information_schema.table_privileges p"
     " ON p.table_schema = n.nspname AND p.table_name = c.relname "
     "JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped "
     "WHERE p.privilege_type IN ('INSERT', 'SELECT', 'UPDATE', 'REFERENCES')", NULL},
    {13121, "role_table_grants",
     "SELECT * FROM information_schema.table_privileges "
     "WHERE grantee <> 'PUBLIC' OR pg_has_role(grantor, 'USAGE')", NULL},
};
/* clang-format on */

const struct system_schema system_views = {"pg_catalog", for_people, ARRAY_LEN(for_people)};
const struct system_schema system_standard = {"information_schema", standard, ARRAY_LEN(standard)};
