-- Questions about objects that may not exist, row estimates, and the built-in schemas.
CREATE TABLE t (id serial PRIMARY KEY, "Name" text);
CREATE SCHEMA "Other";
SELECT has_table_privilege('t', 'select, INSERT with grant option'), has_table_privilege(current_user, 'public.t', 'delete'),
       has_table_privilege('t'::regclass, 'update'), has_table_privilege(1, 'select'), has_table_privilege(NULL, 'select');
SELECT has_column_privilege('t', 'Name', 'select'), has_column_privilege('t', 9::int2, 'select'),
       has_column_privilege(current_user, 't', 'id', 'update'), has_any_column_privilege('t', 'insert');
SELECT has_column_privilege(attrelid, attnum, 'select'), has_column_privilege(attrelid, attname, 'select') FROM pg_attribute WHERE attname = 'Name';
SELECT pg_has_role(relowner, 'USAGE'), has_schema_privilege(relnamespace, 'usage'), has_table_privilege(relname, 'select') FROM pg_class WHERE relname = 't';
SELECT has_schema_privilege('Other', 'create'), has_sequence_privilege('t_id_seq', 'usage'), has_type_privilege('int4', 'usage'),
       has_function_privilege('lower(text)', 'execute'), has_database_privilege(current_database(), 'temp'), pg_has_role(current_user, 'member');
SELECT has_table_privilege('absent', 'select');
SELECT has_table_privilege('absent.t', 'select');
SELECT has_table_privilege('t', 'select, usage');
SELECT has_table_privilege('t', '');
SELECT has_column_privilege('t', 'name', 'select');
SELECT has_schema_privilege('other', 'usage');
SELECT has_sequence_privilege('t', 'usage');
SELECT has_type_privilege('absent', 'usage');
SELECT reltuples FROM pg_class WHERE relname = 't';
INSERT INTO t SELECT generate_series(1, 40);
ANALYZE t;
SELECT relname, reltuples FROM pg_class WHERE relname IN ('t', 't_pkey', 't_id_seq') ORDER BY 1;
DELETE FROM t;
ANALYZE t;
SELECT reltuples FROM pg_class WHERE relname = 't';
INSERT INTO t VALUES (1);
ANALYZE t;
TRUNCATE t;
SELECT reltuples FROM pg_class WHERE relname = 't';
DROP SCHEMA public;
CREATE SCHEMA public;
CREATE SCHEMA information_schema;
DROP SCHEMA IF EXISTS pg_catalog CASCADE;
DROP TABLE IF EXISTS pg_class;
BEGIN;
DROP SCHEMA public CASCADE;
ROLLBACK;
\set VERBOSITY sqlstate
SELECT has_function_privilege('absent()', 'execute');
CREATE VIEW "Other".v AS SELECT * FROM t;
CREATE TABLE "Other".child (id int REFERENCES t);
DROP SCHEMA IF EXISTS public CASCADE;
CREATE SCHEMA public;
SELECT relname FROM pg_class WHERE relname IN ('t', 't_id_seq', 'v', 'child');
INSERT INTO "Other".child VALUES (7);
CREATE TABLE t (id int);
-- An array of OIDs shows names, however it becomes a text.
CREATE TABLE "Listed one" (id int PRIMARY KEY, kinds regtype[]);
INSERT INTO "Listed one" VALUES (1, '{int4,NULL,varchar}') RETURNING kinds;
SELECT array_agg(oid::regclass) FROM pg_class WHERE relname = 'Listed one';
SELECT kinds, kinds::text, kinds::varchar(9), concat(kinds), format('%s', kinds), ROW(kinds)::text FROM "Listed one";
SELECT id FROM "Listed one" WHERE kinds::text LIKE '{integer,%';
COPY "Listed one" TO STDOUT;
DO $$ DECLARE shown text := ARRAY['bool'::regtype]; BEGIN RAISE NOTICE '% %', shown, ARRAY['date'::regtype]; END $$;
SELECT pg_postmaster_start_time() <= now(), pg_postmaster_start_time() > '2020-01-01';
