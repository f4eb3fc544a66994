-- What graphical clients and drivers read from the catalogs. catalogs.py compares all columns.
CREATE SCHEMA yard;
CREATE TABLE crate (id int PRIMARY KEY, label text);
CREATE VIEW yard.crates AS SELECT id FROM crate;
CREATE SEQUENCE ticket;
SELECT c.relname, t.typname, t.typtype, t.typrelid = c.oid, format_type(t.oid, NULL), t.typarray::regtype, pg_type_is_visible(t.oid)
FROM pg_class c LEFT JOIN pg_type t ON t.oid = c.reltype WHERE c.oid >= 16384 AND c.relname !~ '^pg_toast' ORDER BY 1;
SELECT 'crate'::regtype, 'yard.crates[]'::regtype, to_regtype('ticket'), to_regtype('crates');
SELECT typname, typinput, typreceive, p.proname FROM pg_type t JOIN pg_proc p ON p.oid = typreceive
WHERE typname IN ('bool', 'date', '_int4', 'crate', 'point', 'jsonb') ORDER BY 1;

-- xmin changes with the row.
CREATE TABLE seen AS SELECT xmin::text AS version FROM pg_class WHERE relname = 'crate';
SELECT c.xmin::text = (TABLE seen) FROM pg_class c WHERE relname = 'crate';
ALTER TABLE crate RENAME TO box;
SELECT c.xmin::text = (TABLE seen), n.xmin IS NULL FROM pg_class c LEFT JOIN pg_namespace n ON n.oid = 0 WHERE relname = 'box';

CREATE ROLE "Porter ""Jr""=";
GRANT SELECT, DELETE ON box TO "Porter ""Jr""=" WITH GRANT OPTION;
GRANT INSERT ON box TO PUBLIC;
SELECT grantee::regrole, grantor = relowner, privilege_type, is_grantable FROM pg_class, aclexplode(relacl)
WHERE relname = 'box' AND grantee <> relowner ORDER BY 3;
SELECT (g).privilege_type, (g).is_grantable, (g).grantee = 0 AS public
FROM (SELECT relowner, aclexplode(relacl) AS g FROM pg_class WHERE relname = 'box') s WHERE (g).grantee <> relowner ORDER BY 1;
SELECT count(*) FROM (SELECT (aclexplode(relacl)).grantee FROM pg_class WHERE relname IN ('box', 'ticket')) s;
SELECT objid::regclass, deptype FROM pg_shdepend WHERE refobjid = (SELECT oid FROM pg_roles WHERE rolname LIKE 'Porter%');
REVOKE ALL ON box FROM "Porter ""Jr""=";
DROP ROLE "Porter ""Jr""=";

SET lock_timeout = '2s';
SELECT name, setting, unit, vartype, source, reset_val FROM pg_show_all_settings() WHERE name IN ('lock_timeout', 'array_nulls') ORDER BY 1;
SELECT gss_authenticated, encrypted FROM pg_stat_gssapi WHERE pid = pg_backend_pid();
SELECT CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() ELSE false END;
SELECT relname FROM pg_stat_all_tables WHERE schemaname = 'public' ORDER BY 1;
SELECT oidvectortypes('23 1043 1009'), oidvectortypes('');
ALTER TABLE IF EXISTS box OWNER TO CURRENT_USER;
ALTER TABLE IF EXISTS missing OWNER TO CURRENT_USER;

-- A row type follows a rename, and a built-in type of the same name hides it.
CREATE TABLE barrel (id int);
CREATE VIEW kinds AS SELECT 'barrel'::regtype AS one, 'barrel[]'::regtype AS many;
ALTER TABLE barrel RENAME TO date;
SELECT * FROM kinds;
SELECT pg_type_is_visible(reltype) FROM pg_class WHERE relname = 'date';

CREATE ROLE stevedore;
SET ROLE stevedore;
CLUSTER date;
ALTER TABLE date SET WITHOUT CLUSTER;
RESET ROLE;
DROP ROLE stevedore;

-- A default follows the objects that it names, and depends on them.
CREATE SCHEMA cellar;
CREATE TABLE cask (id int);
CREATE TYPE wood AS ENUM ('oak');
CREATE FUNCTION tap() RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE TABLE label (a regtype DEFAULT 'cask', b text DEFAULT 'int'::regtype::text || 'cask[]'::regtype || 'wood'::regtype,
                    c regproc DEFAULT 'tap'::regproc, d regnamespace DEFAULT 'cellar');
ALTER TABLE cask RENAME TO tun;
ALTER TYPE wood RENAME TO timber;
ALTER FUNCTION tap RENAME TO pour;
ALTER SCHEMA cellar RENAME TO vault;
INSERT INTO label DEFAULT VALUES RETURNING *;
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'label'::regclass AND adnum <> 2 ORDER BY adnum;
SELECT pg_get_serial_sequence('label', 'a');
\set VERBOSITY sqlstate
DROP TABLE tun;
DROP TYPE timber;
DROP FUNCTION pour;
DROP SCHEMA vault;
SET client_min_messages = warning;
DROP TABLE tun CASCADE;
DROP FUNCTION pour CASCADE;
DROP SCHEMA vault CASCADE;
DROP TYPE timber;
INSERT INTO label DEFAULT VALUES RETURNING *;

-- The names of array types avoid those of other types, however pg_type is searched.
CREATE TABLE peg ();
CREATE TABLE _peg ();
SELECT typname, oid::regtype FROM pg_type WHERE typname LIKE '%peg' ORDER BY 1;
SELECT typname FROM pg_type WHERE oid = 'peg[]'::regtype;
SELECT typname FROM pg_type WHERE oid = '_peg[]'::regtype;
SELECT oid::regtype FROM pg_type WHERE typname = '_peg';
SELECT oid::regtype FROM pg_type WHERE typname = '__peg';
SELECT a.typname FROM pg_type t JOIN pg_type a ON a.oid = t.typarray WHERE t.oid = (SELECT reltype FROM pg_class WHERE relname = 'peg');

CREATE VIEW one AS SELECT 1 AS n;
SELECT pg_get_ruledef(oid), pg_get_ruledef(oid, true) FROM pg_rewrite WHERE ev_class = 'one'::regclass;
SELECT pg_get_ruledef(0), pg_get_ruledef('peg'::regclass::oid);
CREATE INDEX ordered ON label (b DESC, lower(b) NULLS FIRST) INCLUDE (a);
CREATE INDEX hashed ON label USING hash (b);
SELECT i, n, array_agg(pg_index_column_has_property(i::regclass, n, p) ORDER BY p)
FROM unnest('{ordered,hashed,label}'::text[]) i, generate_series(0, 4) n,
     unnest('{asc,desc,nulls_first,nulls_last,orderable,returnable,search_nulls,other}'::text[]) p GROUP BY 1, 2 ORDER BY 1, 2;
-- What postgres-meta calls to list tables, columns and views.
CREATE TABLE edited (id serial PRIMARY KEY);
CREATE VIEW counted AS SELECT count(*) FROM edited;
CREATE MATERIALIZED VIEW frozen AS SELECT id FROM edited;
SELECT r, pg_relation_is_updatable(r, false), pg_column_is_updatable(r, 1::int2, true), pg_column_is_updatable(r, 0::int2, true)
FROM unnest('{edited,edited_pkey,edited_id_seq,counted,frozen,1}'::regclass[]) r;
SELECT pg_stat_get_live_tuples('edited'::regclass), pg_stat_get_dead_tuples('edited'::regclass), pg_stat_get_live_tuples(1);
CREATE TEMP TABLE draft (a int);
SELECT pg_is_other_temp_schema(s) FROM unnest(ARRAY[pg_my_temp_schema(), 2200, 11, 0, NULL]) s;
DROP TABLE draft;
-- In FROM, _pg_expandarray has two columns.
SELECT * FROM information_schema._pg_expandarray('[0:2]={a,NULL,c}'::text[]) WITH ORDINALITY;
SELECT e.x, pg_typeof(x), n FROM pg_index, information_schema._pg_expandarray(indkey) e WHERE indrelid = 'edited'::regclass;
CREATE VIEW expanded AS SELECT * FROM information_schema._pg_expandarray(ARRAY[1.5, 2]);
TABLE expanded;
SELECT (e).x, (e).n FROM information_schema._pg_expandarray(ARRAY[5, 6]) e;
