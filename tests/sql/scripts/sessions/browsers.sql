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
