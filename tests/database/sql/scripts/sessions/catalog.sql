-- What clients ask about tables. Names of objects, never their numbers: those differ.
\c catalog postgres
CREATE TABLE stone (id integer PRIMARY KEY, name text NOT NULL, grams numeric(8,2) DEFAULT 1.5, note varchar(20));
CREATE TABLE quarry (name text, place text, day int, CONSTRAINT quarry_key PRIMARY KEY (name, day));
CREATE TABLE "Odd one" (a int, "B" bigint DEFAULT 7);
-- regclass and its kin
SELECT 'stone'::regclass, 'public.stone_pkey'::regclass, ' public . "Odd one"'::regclass, 'pg_class'::regclass;
SELECT 'nope'::regclass;
SELECT 'a.b'::regclass;
SELECT 'Odd one'::regclass;
SELECT '"Odd one'::regclass;
SELECT ''::regclass;
SELECT 'a.b.c.d.e'::regclass;
SELECT '-'::regclass, 0::regclass, '99999'::regclass, 99999::regclass::text, 25::regtype, 'double precision'::regtype, 'public'::regnamespace;
SELECT 'nope'::regtype;
SELECT 'nope'::regnamespace;
SELECT 'nope'::regrole;
SELECT 'nope'::regproc;
SELECT to_regclass('stone'), to_regclass('nope'), to_regtype('int4');
SELECT 'stone'::regclass = 'stone'::text::regclass, 'pg_class'::regclass::oid, 'stone'::regclass::oid > 16383;
SELECT tableoid::regclass FROM pg_am LIMIT 1;
-- other types
SELECT (-1)::oid, 4294967295::oid, 'abcd'::"char", repeat('x', 70)::name, 1::int2::oid::int4;
SELECT 4294967296::oid;
SELECT '4294967296'::oid;
SELECT 'x'::oid;
SELECT 5::oid < 6, 7::oid = 7::int8, 'a'::name = 'a', 'a'::name || 'b', 'r'::"char" = 'r';
-- tables, columns, indexes, constraints
SELECT relname, relnamespace::regnamespace, relkind, relnatts, relhasindex FROM pg_class WHERE relnamespace = 'public'::regnamespace ORDER BY relname;
SELECT attname, attnum, atttypid::regtype, format_type(atttypid, atttypmod), attlen, attbyval, attalign, attstorage, attnotnull, atthasdef FROM pg_attribute WHERE attrelid = 'stone'::regclass AND attnum > 0 ORDER BY attnum;
SELECT attname, attnum FROM pg_attribute WHERE attrelid = 'quarry_key'::regclass ORDER BY attnum;
SELECT indexrelid::regclass, indrelid::regclass, indnatts, indisunique, indisprimary, indkey, indcollation, indclass, indoption FROM pg_index WHERE indrelid IN ('stone'::regclass, 'quarry'::regclass) ORDER BY indrelid;
SELECT conname, contype, conrelid::regclass, conindid::regclass, conkey, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid >= 16384 ORDER BY conname;
SELECT adrelid::regclass, adnum, pg_get_expr(adbin, adrelid) FROM pg_attrdef ORDER BY adrelid;
SELECT tablename, tableowner, hasindexes FROM pg_tables WHERE schemaname = 'public' ORDER BY 1;
SELECT indexname, indexdef FROM pg_indexes WHERE schemaname = 'public' ORDER BY 1;
SELECT pg_get_indexdef('quarry_key'::regclass, 2, true), pg_get_indexdef('stone'::regclass), pg_get_indexdef(5), pg_get_constraintdef(5);
SELECT nspname, pg_get_userbyid(nspowner) FROM pg_namespace WHERE nspname = 'pg_catalog';
SELECT pg_get_userbyid(5), pg_table_is_visible('stone'::regclass), pg_table_is_visible(5), pg_encoding_to_char(6);
SELECT format_type(1043, 14), format_type(5, NULL), format_type(NULL, 5), format_type(0, NULL);
SELECT pg_size_pretty(10239::int8), pg_size_pretty(10240::int8), pg_size_pretty(-5000000::int8), pg_size_pretty(99999999999::int8);
-- psql's commands
\do
\dc
\dRp
\dt
\di
\dv
\ds
\dm
\dT
\d
\d quarry_key
\d nope
\dp
SELECT rolname, rolsuper, rolinherit, rolcreaterole, rolcreatedb, rolcanlogin, rolconnlimit, rolvaliduntil, rolreplication, rolbypassrls, ARRAY(SELECT roleid::regrole::text FROM pg_auth_members WHERE member = r.oid) FROM pg_roles r WHERE rolname !~ '^pg_' ORDER BY 1;
-- arrays that are numbered from 0, and arrays of what a query finds
SELECT indkey, indkey[0], indkey[2], indkey::int2[], 3 = ANY (indkey), array_to_string(indkey, ',') FROM pg_index WHERE indrelid = 'quarry'::regclass;
SELECT '1 3  4'::int2vector, ''::oidvector, cardinality('7 8'::oidvector);
SELECT '1 x'::oidvector;
SELECT ARRAY(SELECT relname FROM pg_class WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace ORDER BY 1);
SELECT ARRAY(SELECT 1 WHERE false), ARRAY(SELECT a FROM (VALUES (1.5), (NULL)) v(a));
SELECT relname, ARRAY(SELECT attname FROM pg_attribute a WHERE a.attrelid = c.oid AND attnum > 0 ORDER BY attnum) FROM pg_class c WHERE relnamespace = 'public'::regnamespace ORDER BY 1;
SELECT ARRAY(SELECT 1, 2);
-- defaults, checks and indexes come back as PostgreSQL writes them
CREATE TABLE d (a text DEFAULT 'x', b varchar(5) DEFAULT 'yy', c int, d bigint DEFAULT 5, e numeric(5,2) DEFAULT 3, f bool DEFAULT true, g date DEFAULT '2020-01-01', i float8 DEFAULT 1.5, j text DEFAULT NULL, k int NOT NULL DEFAULT -1, l text[] DEFAULT '{}', m timestamptz DEFAULT now(), n int GENERATED ALWAYS AS (c * 2) STORED);
CREATE TABLE ck (a int CHECK (a > 0), b int, "C" text UNIQUE, CONSTRAINT two CHECK (a < b AND "C" <> 'x'));
CREATE INDEX ON ck (lower("C"), (a + b) DESC) INCLUDE (b) WHERE a > 5 AND "C" = 'x';
CREATE UNIQUE INDEX uq ON ck (b DESC NULLS LAST, a NULLS FIRST);
SELECT adnum, pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'd'::regclass ORDER BY 1;
SELECT conname, contype, conkey, pg_get_constraintdef(oid), pg_get_constraintdef(oid, true), connoinherit FROM pg_constraint WHERE conrelid = 'ck'::regclass ORDER BY 1;
SELECT pg_get_indexdef(indexrelid), pg_get_indexdef(indexrelid, 0, true), pg_get_indexdef(indexrelid, 2, true), indkey, indoption, indnkeyatts FROM pg_index WHERE indrelid = 'ck'::regclass ORDER BY 1;
SELECT attname, attnum FROM pg_attribute WHERE attrelid = 'ck_lower_expr_b_idx'::regclass ORDER BY attnum;
SELECT current_setting('search_path'), current_setting('nope.x', true), set_config('a.b', 'c', false), current_setting('a.b');
SELECT current_setting('nope');
SELECT set_config(NULL, NULL, NULL);
BEGIN;
SELECT set_config('application_name', 'x', true), current_setting('application_name');
COMMIT;
SHOW application_name;
-- nobody writes here
CREATE INDEX ON pg_class (relname);
\d uq
\df concat
SELECT collname FROM pg_collation WHERE collnamespace <> 'pg_catalog'::regnamespace;
\dconfig search_path
\d stone
\d quarry
\d "Odd one"
\d ck
\d d
\d+ ck
-- views: the standard's, and PostgreSQL's own
SELECT * FROM information_schema.tables WHERE table_schema = 'public' ORDER BY table_name;
SELECT table_name, column_name, ordinal_position, column_default, is_nullable, data_type, character_maximum_length, character_octet_length, numeric_precision, numeric_precision_radix, numeric_scale, datetime_precision, udt_name, dtd_identifier, is_generated, generation_expression FROM information_schema.columns WHERE table_schema = 'public' ORDER BY table_name, ordinal_position;
SELECT * FROM information_schema.table_constraints WHERE table_schema = 'public' AND constraint_name NOT LIKE '%not_null' ORDER BY constraint_name;
SELECT * FROM information_schema.key_column_usage WHERE table_schema = 'public' ORDER BY constraint_name, ordinal_position;
SELECT * FROM information_schema.constraint_column_usage WHERE table_schema = 'public' ORDER BY constraint_name, column_name;
SELECT * FROM information_schema.check_constraints WHERE constraint_schema = 'public' AND constraint_name NOT LIKE '%not_null' ORDER BY constraint_name;
SELECT * FROM pg_views WHERE schemaname = 'public';
SELECT u.*, a.attname FROM pg_user u, pg_attribute a WHERE attrelid = 'pg_user'::regclass AND attnum = 1;
-- what JDBC asks for the columns of keys
SELECT current_schemas(true), current_schemas(false);
SELECT r.name, (r.keys).x, (r.keys).n FROM (SELECT conname AS name, information_schema._pg_expandarray(conkey) AS keys FROM pg_constraint WHERE conrelid = 'quarry'::regclass) r ORDER BY 3;
SELECT pg_get_indexdef('ck_lower_expr_b_idx'::regclass, 2, false), pg_get_indexdef('ck_lower_expr_b_idx'::regclass, 3, false), pg_get_indexdef('ck_lower_expr_b_idx'::regclass, 4, false);
CREATE TABLE s (id serial PRIMARY KEY, b bigserial, c int GENERATED ALWAYS AS IDENTITY, d int GENERATED BY DEFAULT AS IDENTITY (START 5));
CREATE SEQUENCE free INCREMENT 3 MAXVALUE 100 CYCLE;
SELECT objid::regclass, refobjid::regclass, refobjsubid, deptype FROM pg_depend WHERE classid = 'pg_class'::regclass AND refobjid = 's'::regclass ORDER BY 3;
SELECT seqrelid::regclass, seqtypid::regtype, seqstart, seqincrement, seqmax, seqmin, seqcache, seqcycle FROM pg_sequence ORDER BY seqrelid::regclass::text;
SELECT * FROM pg_sequences ORDER BY sequencename;
SELECT * FROM information_schema.sequences WHERE sequence_name = 'free';
SELECT pg_get_serial_sequence('s', 'id'), pg_get_serial_sequence('public.s', 'c'), pg_get_serial_sequence('stone', 'id');
SELECT pg_get_serial_sequence('s', 'x');
SELECT pg_get_serial_sequence('nope', 'id');
SELECT adnum, pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 's'::regclass ORDER BY 1;
\d s
\d free
\d s_id_seq
\ds
SELECT quote_ident('Select'), quote_ident('a'), quote_ident('a"b'), quote_ident('table'), quote_ident('');
SELECT format('%s %I %L %%', 'a', 'B c', 'd''e\f'), format('%2$s %1$s %s', 'a', 'b'), format('%L', NULL::text), format('%s|%s', NULL::text, 5), format('x'), format(NULL);
SELECT format('%I', NULL::text);
SELECT format('%s');
SELECT format('%3$s', 1);
SELECT quote_literal('a''b\c'), quote_literal(5), quote_nullable(NULL), quote_literal(NULL::text), quote_nullable(1.5);
SELECT relname[0], relname[3], relname[99] FROM pg_class WHERE relname = 'stone';
SELECT * FROM pg_options_to_table(NULL);
\dX
\dAc btree int4
\det
\deu
-- foreign keys, views, schemas
CREATE TABLE parent (id int PRIMARY KEY, a int, b int, UNIQUE (a, b));
CREATE TABLE child (id int PRIMARY KEY, p int REFERENCES parent ON DELETE CASCADE, x int, y int, CONSTRAINT two_fk FOREIGN KEY (y, x) REFERENCES parent (b, a) ON UPDATE SET NULL);
CREATE VIEW v AS SELECT id, a + b AS sum FROM parent WHERE a > 1;
CREATE SCHEMA other;
CREATE TABLE other.t (id serial PRIMARY KEY, r int REFERENCES parent (id));
SELECT conname, contype, conrelid::regclass, confrelid::regclass, conindid::regclass, conkey, confkey, confupdtype, confdeltype, confmatchtype, pg_get_constraintdef(oid) FROM pg_constraint WHERE contype = 'f' ORDER BY conname;
\d parent
\d child
\d other.t
\d v
\dv
\dt other.*
\dn other
\d other.*
SELECT * FROM information_schema.referential_constraints ORDER BY constraint_name;
SELECT * FROM information_schema.key_column_usage WHERE table_name = 'child' ORDER BY constraint_name, ordinal_position;
SELECT * FROM information_schema.constraint_column_usage WHERE constraint_name LIKE '%fk%' ORDER BY constraint_name, column_name;
SELECT table_schema, table_name, table_type FROM information_schema.tables WHERE table_schema IN ('public', 'other') AND table_name IN ('v', 't', 'parent') ORDER BY 1, 2;
SELECT column_name, data_type, ordinal_position FROM information_schema.columns WHERE table_name = 'v' ORDER BY 3;
SELECT relname, relkind, relhasindex, relhastriggers, relhasrules FROM pg_class WHERE relname IN ('parent', 'child', 'v') ORDER BY 1;
-- what Django and JDBC ask besides
SELECT indexrelid::regclass, koi.* FROM pg_index i, unnest(i.indkey, i.indoption) WITH ORDINALITY koi(key, option, place) WHERE indrelid = 'quarry'::regclass ORDER BY place;
SELECT word FROM pg_get_keywords() WHERE word IN ('select', 'table', 'nonsense') ORDER BY 1;
\dn
SELECT rolname, rolsuper, rolinherit, rolcreaterole, rolcreatedb, rolcanlogin, rolconnlimit, rolvaliduntil, rolreplication, rolbypassrls, ARRAY(SELECT roleid::regrole::text FROM pg_auth_members WHERE member = r.oid) FROM pg_roles r WHERE rolname !~ '^pg_' ORDER BY 1;
-- what pg_dump writes, and how it reads a view
ALTER SEQUENCE other.t_id_seq OWNED BY other.t.id;
ALTER SEQUENCE other.t_id_seq OWNED BY t;
SET default_tablespace = '';
SET default_table_access_method = heap;
SET xmloption = content;
SET check_function_bodies = false;
SELECT objid = 'other.t_id_seq'::regclass, refobjid::regclass, refobjsubid, deptype FROM pg_depend WHERE refobjid IN ('other.t'::regclass, 'other.t_id_seq'::regclass) AND deptype IN ('a', 'n') AND classid IN ('pg_class'::regclass, 'pg_attrdef'::regclass) ORDER BY 1, 2::text, 4;
-- The sequence of an identity column is a part of it, and not listed.
CREATE TABLE other.counted (a serial, b int GENERATED ALWAYS AS IDENTITY);
SELECT sequence_name FROM information_schema.sequences WHERE sequence_name LIKE 'counted%';
