-- Owners: default privileges, what a role sees, REASSIGN OWNED and DROP OWNED.
\set VERBOSITY sqlstate
CREATE USER o_app;
CREATE USER o_new;
CREATE USER o_reader;
CREATE DATABASE o_shop OWNER o_app;
\c o_shop postgres

-- Default privileges.
SET ROLE o_app;
CREATE TABLE secret (id int PRIMARY KEY CHECK (id > 0), n serial);
INSERT INTO secret VALUES (42);
CREATE UNIQUE INDEX i ON secret (n);
CREATE SCHEMA hidden;
ALTER DEFAULT PRIVILEGES GRANT USAGE ON SCHEMAS TO o_reader;
CREATE SCHEMA s;
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO o_reader;
ALTER DEFAULT PRIVILEGES IN SCHEMA s FOR USER o_app GRANT INSERT ON TABLES TO o_reader WITH GRANT OPTION;
ALTER DEFAULT PRIVILEGES IN SCHEMA s, public, hidden GRANT USAGE ON SEQUENCES TO o_reader;
ALTER DEFAULT PRIVILEGES IN SCHEMA s REVOKE SELECT ON TABLES FROM o_reader;
ALTER DEFAULT PRIVILEGES REVOKE TRUNCATE ON TABLES FROM o_app;
ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO PUBLIC;
GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA s TO o_reader;
GRANT SELECT ON ALL TABLES IN SCHEMA s TO o_absent;
ALTER DEFAULT PRIVILEGES FOR ROLE o_new GRANT SELECT ON TABLES TO o_app;
ALTER DEFAULT PRIVILEGES IN SCHEMA absent GRANT SELECT ON TABLES TO o_reader;
ALTER DEFAULT PRIVILEGES IN SCHEMA s GRANT USAGE ON SCHEMAS TO o_reader;
ALTER DEFAULT PRIVILEGES GRANT USAGE ON TABLES TO o_reader;
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO o_absent;
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO PUBLIC WITH GRANT OPTION;
BEGIN;
ALTER DEFAULT PRIVILEGES GRANT DELETE ON TABLES TO o_reader;
CREATE TABLE undone (a int);
SELECT has_table_privilege('o_reader', 'undone', 'delete');
ROLLBACK;
\ddp
CREATE TYPE s.mood AS ENUM ('good');
CREATE TABLE s.t (id serial PRIMARY KEY, m s.mood, secret int REFERENCES secret);
CREATE TABLE copied AS SELECT 1 AS a;
ALTER TABLE copied ADD b serial;
CREATE VIEW v AS SELECT n FROM secret;
CREATE SEQUENCE q;
\dp (public|s).*
ALTER DEFAULT PRIVILEGES REVOKE ALL ON TABLES FROM o_reader;
ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO o_app;
RESET ROLE;
CREATE SCHEMA given AUTHORIZATION o_app;
\dn+ given|s|hidden

-- information_schema.
SET ROLE o_reader;
SELECT schema_name FROM information_schema.schemata WHERE schema_name NOT LIKE 'pg%' ORDER BY 1;
SELECT table_name FROM information_schema.tables WHERE table_schema IN ('public', 's') ORDER BY 1;
SELECT DISTINCT table_name FROM information_schema.columns WHERE table_schema IN ('public', 's') ORDER BY 1;
SELECT table_name, view_definition FROM information_schema.views WHERE table_schema = 'public';
SELECT sequence_name FROM information_schema.sequences ORDER BY 1;
SELECT constraint_name FROM information_schema.table_constraints WHERE constraint_type <> 'CHECK' AND table_schema IN ('public', 's') ORDER BY 1;
SELECT constraint_name FROM information_schema.key_column_usage WHERE table_schema IN ('public', 's') ORDER BY 1;
SELECT constraint_name FROM information_schema.referential_constraints;
SELECT count(*) FROM information_schema.check_constraints;
SELECT count(*) FROM information_schema.constraint_column_usage;
SELECT count(*) FROM information_schema.constraint_table_usage;
SELECT * FROM information_schema.role_table_grants ORDER BY table_name, privilege_type;
SELECT count(*) FROM pg_shadow;
SELECT ssl, version FROM pg_stat_ssl WHERE pid = pg_backend_pid() AND ssl;

-- A schema with the role's name comes first in the path.
RESET ROLE;
SELECT usename, passwd FROM pg_shadow WHERE usename = 'o_app';
CREATE SCHEMA AUTHORIZATION o_reader;
CREATE SCHEMA o_new;
SET ROLE o_new;
SELECT current_schemas(false);
SET ROLE o_app;
BEGIN;
CREATE SCHEMA o_app;
SELECT current_schemas(false);
ROLLBACK;
SELECT current_schemas(false);
SET ROLE o_reader;
SELECT current_schemas(false);

-- Dropping one's own index does not uncover another's.
CREATE TABLE own (a int);
CREATE INDEX i ON own (a);
DROP INDEX i, i;
CREATE INDEX i ON own (a);
DROP INDEX IF EXISTS o_reader.i, absent, i;
SELECT schemaname FROM pg_indexes WHERE indexname = 'i';

-- A view does not borrow the privileges of a superuser who reads it.
CREATE SEQUENCE copy;
CREATE VIEW of_secret AS SELECT setval('o_reader.copy', id) FROM secret;
CREATE VIEW of_authid AS SELECT count(rolpassword) FROM pg_authid;
CREATE VIEW of_shadow AS SELECT count(passwd) FROM pg_shadow;
RESET ROLE;
TABLE o_reader.of_secret;
TABLE o_reader.of_authid;
TABLE o_reader.of_shadow;
CREATE TABLE never AS TABLE o_reader.of_secret;
SELECT last_value FROM o_reader.copy;
GRANT SELECT ON secret TO o_reader;
TABLE o_reader.of_secret;

-- REASSIGN OWNED and DROP OWNED.
DROP SCHEMA hidden;
CREATE SCHEMA hidden;
\ddp
SET ROLE o_reader;
GRANT INSERT ON s.t TO PUBLIC;
DROP OWNED BY o_app;
REASSIGN OWNED BY o_app TO o_reader;
REASSIGN OWNED BY o_reader TO o_app;
RESET ROLE;
DROP OWNED BY postgres;
REASSIGN OWNED BY postgres TO o_new;
DROP OWNED BY o_absent;
DROP OWNED BY o_app;
BEGIN;
DROP OWNED BY o_app CASCADE;
SELECT relname FROM pg_class WHERE oid >= 16384 ORDER BY 1;
ROLLBACK;
REASSIGN OWNED BY o_app TO o_new;
SELECT relname, relowner::regrole, relacl FROM pg_class WHERE relnamespace = 's'::regnamespace ORDER BY 1;
SELECT datdba::regrole, typowner::regrole FROM pg_database, pg_type WHERE datname = 'o_shop' AND typname = 'mood';
DROP ROLE o_app;
GRANT CREATE ON DATABASE o_shop TO o_reader;
GRANT CREATE ON SCHEMA public TO o_reader;
DROP OWNED BY o_reader;
DROP ROLE o_reader;
\ddp
\dp s.t
ALTER DEFAULT PRIVILEGES FOR ROLE o_app GRANT SELECT ON TABLES TO o_new;
DROP OWNED BY o_new;
DROP OWNED BY o_app, o_new;
SELECT count(*) FROM pg_class WHERE oid >= 16384;
\ddp

-- Grants do not outlive the schema public.
GRANT CREATE ON SCHEMA public TO o_app;
ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO o_app;
DROP SCHEMA public;
CREATE SCHEMA public;
SELECT has_schema_privilege('o_app', 'public', 'create');
DROP ROLE o_app;
\c postgres
DROP DATABASE o_shop;
DROP ROLE o_new;
