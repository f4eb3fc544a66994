-- Roles, owners, GRANT and REVOKE. Roles outlive a database, so the script drops them at its end.
\set VERBOSITY sqlstate
CREATE USER r_anna PASSWORD 'secret' VALID UNTIL '2100-01-01 00:00+00' CREATEDB;
CREATE ROLE r_staff;
CREATE USER r_bob IN ROLE r_staff;
CREATE USER r_carl NOINHERIT IN ROLE r_staff;
CREATE USER "r_Odd ""one" CREATEROLE;
CREATE ROLE r_anna;
CREATE ROLE pg_mine;
CREATE ROLE public;
CREATE ROLE r_bad LOGIN NOLOGIN;
CREATE ROLE r_bad FLYING;
CREATE ROLE r_bad IN ROLE r_absent;
GRANT r_bob TO r_staff;
GRANT r_staff TO r_bob;
REVOKE r_staff FROM r_anna;
BEGIN;
CREATE ROLE r_kept;
SAVEPOINT s;
CREATE ROLE r_undone;
ROLLBACK TO s;
ALTER ROLE r_kept RENAME TO r_renamed;
SELECT rolname FROM pg_roles WHERE rolname IN ('r_kept', 'r_undone', 'r_renamed');
ROLLBACK;
SELECT rolname, rolsuper, rolinherit, rolcreaterole, rolcreatedb, rolcanlogin, rolconnlimit, rolvaliduntil, rolreplication, rolbypassrls, ARRAY(SELECT roleid::regrole::text FROM pg_auth_members WHERE member = r.oid) FROM pg_roles r WHERE rolname ~ '^r_' ORDER BY 1;
SELECT rolpassword LIKE 'SCRAM-SHA-256$4096:%' FROM pg_authid WHERE rolname = 'r_anna';
CREATE DATABASE r_shop OWNER r_anna;

\c r_shop r_anna
CREATE TYPE mood AS ENUM ('good');
CREATE TABLE t (id serial PRIMARY KEY, v int CHECK (v < 100));
CREATE TABLE child (id int GENERATED ALWAYS AS IDENTITY, t int REFERENCES t ON DELETE CASCADE);
CREATE VIEW v AS SELECT id FROM t;
CREATE SCHEMA s;
CREATE TABLE s.u (a int);
INSERT INTO t (v) VALUES (1), (2);
GRANT SELECT ON v, s.u TO r_staff;
GRANT INSERT ON child TO r_bob, "r_Odd ""one";
GRANT USAGE ON t TO r_bob;
GRANT DELETE ON SEQUENCE t_id_seq TO r_bob;
GRANT USAGE ON SEQUENCE t TO r_bob;
GRANT SELECT ON SCHEMA s TO r_bob;
GRANT FLY ON t TO r_bob;
GRANT SELECT ON t TO r_absent;
GRANT SELECT ON absent TO r_bob;
GRANT USAGE ON SCHEMA absent TO r_bob;
GRANT CONNECT ON DATABASE absent TO r_bob;
GRANT SELECT ON t TO PUBLIC WITH GRANT OPTION;
ALTER TABLE t OWNER TO r_bob;
\dp
\dt

-- Without privileges.
\c - r_bob
SHOW is_superuser;
SELECT count(*) FROM t;
SELECT (SELECT 1 FROM t WHERE false);
WITH w AS (DELETE FROM t) SELECT 1;
EXPLAIN SELECT * FROM t;
COPY t TO STDOUT;
COPY (TABLE t) TO STDOUT;
DECLARE c CURSOR WITH HOLD FOR SELECT * FROM t;
PREPARE p AS SELECT * FROM t;
EXECUTE p;
INSERT INTO t VALUES (9, 9);
UPDATE t SET v = 0;
DELETE FROM t;
TRUNCATE child;
SELECT nextval('t_id_seq');
SELECT setval('child_id_seq', 5);
SELECT * FROM t_id_seq;
SELECT last_value FROM pg_sequences WHERE sequencename = 't_id_seq';
SELECT * FROM s.u;
SELECT * FROM v ORDER BY 1;
INSERT INTO child (t) VALUES (1);
INSERT INTO child (t) VALUES (1) RETURNING id;
CREATE TABLE mine (a int);
CREATE SEQUENCE mine;
CREATE TYPE mine AS ENUM ();
CREATE SCHEMA mine;
CREATE TEMP TABLE copied AS SELECT * FROM t;
CREATE TEMP VIEW through AS SELECT * FROM t;
SELECT * FROM through;
CREATE TEMP VIEW hidden AS SELECT * FROM s.u;
DROP VIEW through;
CREATE INDEX ON t (v);
ALTER TABLE t ADD COLUMN w int;
ALTER INDEX t_pkey RENAME TO other;
ALTER TABLE t OWNER TO r_bob;
ALTER SEQUENCE t_id_seq RESTART;
ALTER TYPE mood ADD VALUE 'bad';
COMMENT ON TABLE t IS 'mine';
DROP TABLE child;
DROP INDEX t_pkey;
DROP TYPE mood;
DROP SCHEMA s CASCADE;
DROP SCHEMA public CASCADE;
ANALYZE t;
GRANT SELECT ON t TO r_bob;
GRANT SELECT ON v TO r_carl;
GRANT CREATE ON SCHEMA public TO r_bob;
CREATE DATABASE r_mine;
ALTER DATABASE r_shop SET app.mode = 1;
DROP DATABASE r_shop;
CREATE ROLE r_mine;
DROP ROLE r_carl;
ALTER ROLE r_bob SUPERUSER;
ALTER ROLE r_bob VALID UNTIL 'infinity';
ALTER ROLE r_anna PASSWORD 'mine';
ALTER ROLE CURRENT_USER PASSWORD 'mine';
GRANT r_anna TO r_bob;
SET ROLE r_anna;
SET ROLE r_absent;
SELECT set_config('role', 'r_anna', false);
SET SESSION AUTHORIZATION r_anna;
SET log_min_duration_statement = 0;
ALTER ROLE r_bob SET log_min_duration_statement = -1;
SELECT * FROM pg_authid;
SELECT rolpassword FROM pg_roles WHERE rolname = 'r_anna';

-- SET ROLE.
\c - r_carl
SELECT count(*) FROM v;
SET ROLE r_staff;
RESET ALL;
SELECT current_user, session_user, count(*) FROM v;
DISCARD ALL;
BEGIN;
SET LOCAL ROLE r_staff;
SHOW role;
COMMIT;
SELECT current_user, pg_has_role('r_staff', 'member'), pg_has_role('r_staff', 'usage'), pg_has_role('r_bob', 'r_staff', 'usage');

-- Writing without reading.
\c - postgres
GRANT INSERT, UPDATE, DELETE ON t TO r_bob;
GRANT USAGE, CREATE ON SCHEMA s, public TO r_staff;
SET SESSION AUTHORIZATION r_bob;
SELECT current_user, session_user, count(*) FROM s.u;
INSERT INTO t (v) VALUES (3);
INSERT INTO t VALUES (7, 7) ON CONFLICT DO NOTHING;
INSERT INTO t VALUES (7, 7) ON CONFLICT (id) DO NOTHING;
UPDATE t SET v = 5;
UPDATE t SET v = v + 1;
UPDATE t SET v = 5 RETURNING to_json(t);
DELETE FROM t WHERE EXISTS (SELECT 1 WHERE t.id = 1);
DELETE FROM t USING (SELECT 1 AS id) o WHERE o.id = t.id;
SELECT * FROM s.u FOR UPDATE;
DELETE FROM t;
CREATE TABLE mine (a int REFERENCES t);
CREATE TABLE mine (a serial, b int);
ALTER TABLE mine ADD FOREIGN KEY (a) REFERENCES t;
ALTER TABLE mine ADD c int REFERENCES t;
GRANT SELECT ON mine TO PUBLIC;
ALTER TABLE mine ALTER b TYPE text USING b::text;
ALTER TABLE mine ADD PRIMARY KEY (a);
TRUNCATE mine;
CREATE OR REPLACE VIEW v AS SELECT 1 AS id;
ALTER TABLE mine OWNER TO r_staff;
SELECT relname, relowner::regrole, relacl FROM pg_class WHERE relname LIKE 'mine%' ORDER BY 1;
RESET SESSION AUTHORIZATION;
GRANT USAGE ON ALL SEQUENCES IN SCHEMA public TO r_bob;
SET ROLE r_bob;
INSERT INTO t (v) VALUES (3);
SELECT currval('t_id_seq');
SELECT setval('t_id_seq', 1);
RESET ROLE;

-- Grant options.
GRANT SELECT ON t TO r_bob WITH GRANT OPTION;
SET ROLE r_bob;
GRANT SELECT, DELETE ON t TO r_carl;
SET ROLE NONE;
\dp t
SELECT has_table_privilege('r_carl', 't', 'select'), has_table_privilege('r_carl', 't', 'delete, select with grant option'),
       has_table_privilege('r_bob', 't', 'select with grant option'), has_table_privilege('public', 'mine', 'select'),
       has_column_privilege('r_carl', 't', 'v', 'update'), has_sequence_privilege('r_bob', 't_id_seq', 'update'),
       has_schema_privilege('r_bob', 's', 'create'), has_schema_privilege('r_carl', 's', 'usage'),
       has_database_privilege('r_bob', 'r_shop', 'create'), has_database_privilege('r_bob', 'r_shop', 'temp');
REVOKE SELECT ON t FROM r_bob;
REVOKE GRANT OPTION FOR SELECT ON t FROM r_bob CASCADE;
REVOKE ALL ON t FROM r_anna;
\dp t
SET ROLE r_bob;
SELECT * FROM v;
RESET ROLE;
REVOKE ALL ON DATABASE r_shop FROM PUBLIC;
GRANT CONNECT, CREATE ON DATABASE r_shop TO r_carl;
GRANT pg_read_all_data TO r_anna;
SELECT datacl, has_table_privilege('r_anna', 't', 'select'), acldefault('s', datdba) FROM pg_database WHERE datname = 'r_shop';
SET ROLE r_carl;
CREATE TEMP TABLE scratch (a int);
CREATE SCHEMA AUTHORIZATION r_anna;
CREATE SCHEMA shared AUTHORIZATION r_staff;
\dn+

-- CREATEROLE.
SET ROLE "r_Odd ""one";
CREATE ROLE r_new SUPERUSER;
CREATE ROLE r_new ADMIN r_bob;
SET ROLE r_bob;
GRANT r_new TO r_carl;
RESET ROLE;
REVOKE ADMIN OPTION FOR r_new FROM r_bob;
SELECT member::regrole, admin_option FROM pg_auth_members WHERE roleid = 'r_new'::regrole ORDER BY member;
DROP ROLE r_new;
DROP ROLE r_bob;
DROP ROLE pg_monitor;
\c postgres
DROP ROLE r_staff;
DROP DATABASE r_shop;
DROP ROLE r_anna, r_staff, r_bob, r_carl, "r_Odd ""one";
DROP ROLE r_anna;
DROP ROLE IF EXISTS r_anna;
