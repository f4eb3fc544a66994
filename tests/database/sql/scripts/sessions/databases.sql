-- CREATE, ALTER and DROP DATABASE, with the options that frameworks send.
\set VERBOSITY sqlstate
CREATE DATABASE db_one;
CREATE DATABASE db_one;
CREATE DATABASE "db_Two" WITH TEMPLATE = template0 ENCODING = 'unicode' LC_COLLATE = 'C' LC_CTYPE = 'C' TABLESPACE = pg_default CONNECTION LIMIT = -1;
CREATE DATABASE db_three TEMPLATE template0 ENCODING 'utf8' LOCALE_PROVIDER = libc LOCALE = 'C.UTF-8' OWNER DEFAULT IS_TEMPLATE false;
CREATE DATABASE db_bad COLOUR 'red';
CREATE DATABASE db_bad ENCODING 'utf8' ENCODING 'utf8';
BEGIN;
CREATE DATABASE db_bad;
ROLLBACK;
ALTER DATABASE db_one SET default_transaction_isolation TO 'repeatable read';
ALTER DATABASE db_one SET search_path = app, "Other";
ALTER DATABASE db_one SET TIME ZONE 'Europe/Berlin';
ALTER DATABASE db_one SET app.mode = 'a "b"';
ALTER DATABASE db_one SET statement_timeout = 'soon';
ALTER DATABASE db_one SET absent = 1;
ALTER DATABASE db_absent SET app.mode = 1;
\c db_one postgres
SELECT datname, datctype, pg_encoding_to_char(encoding) FROM pg_database WHERE datname ILIKE 'db_t%' ORDER BY 1;
SELECT datname, pg_get_userbyid(datdba), pg_encoding_to_char(encoding), datcollate, datctype, daticulocale, datlocprovider, datacl FROM pg_database WHERE datname = 'db_three';
\drds * db_one
SELECT current_database(), current_setting('transaction_isolation'), current_setting('app.mode');
SET timezone = 'UTC';
RESET timezone;
SHOW timezone;
CREATE SCHEMA app;
CREATE TABLE db_one.app.t (a serial PRIMARY KEY, b text);
INSERT INTO db_one.app.t (b) VALUES ('one');
SELECT 'db_one.app.t'::regclass, * FROM db_one.app.t;
SELECT * FROM db_three.app.t;
SELECT 'db_three.app.t'::regclass;
SELECT pg_database_size(datname) >= 0, pg_database_size(oid) >= 0 FROM pg_database WHERE datname = 'db_three';
DROP DATABASE db_one;
ALTER DATABASE db_one RENAME TO db_four;
\c db_three
SELECT upper('é');
SELECT * FROM app.t;
\dn
ALTER DATABASE db_one RENAME TO db_three;
ALTER DATABASE db_one RENAME TO db_four;
ALTER DATABASE db_four RESET ALL;
\c db_four
SHOW search_path;
SELECT * FROM app.t;
\c "db_Two"
SELECT upper('é');
\c postgres
DROP DATABASE db_one;
DROP DATABASE IF EXISTS db_one;
DROP DATABASE "db_Two";
DROP DATABASE db_three WITH (FORCE);
DROP DATABASE db_four;
SELECT count(*) FROM pg_database WHERE datname LIKE 'db\_%';
