-- Small things that drivers, loaders and schema tools rely on.
\set VERBOSITY sqlstate
CREATE EXTENSION IF NOT EXISTS pgcrypto;
CREATE TABLE invite (id serial PRIMARY KEY, token bytea DEFAULT public.gen_random_bytes(12));
SELECT pg_sequence_last_value('invite_id_seq');
INSERT INTO invite VALUES (DEFAULT), (DEFAULT), (DEFAULT);
SELECT pg_sequence_last_value('invite_id_seq'), count(DISTINCT token), min(length(token)) FROM invite;
SELECT pg_sequence_last_value('invite');
SELECT gen_random_bytes(0);
SELECT gen_random_bytes(1025);
SELECT * FROM pg_get_keywords() WHERE word IN ('abort', 'between', 'left', 'order', 'zone') ORDER BY 1;
SELECT count(*) FROM pg_get_keywords() WHERE catcode IN ('R', 'T');
SELECT name, default_version FROM pg_available_extensions() WHERE name = 'plpgsql';
SELECT TIMESTAMP WITH TIME ZONE '2020-02-03 04:05+01', TIMESTAMP WITHOUT TIME ZONE '2020-02-03 04:05', TIME WITHOUT TIME ZONE '04:05';
VACUUM (ANALYZE) pg_catalog.pg_class, invite;
ANALYZE pg_type;
PREPARE lookup (int) AS SELECT $1, $2::text;
SELECT name, rtrim(statement, ';'), parameter_types, from_sql, prepare_time <= now() FROM pg_prepared_statements;
DEALLOCATE lookup;
SELECT count(*) FROM pg_prepared_statements;
BEGIN;
DECLARE once NO SCROLL CURSOR FOR SELECT 1;
DECLARE held SCROLL CURSOR WITH HOLD FOR SELECT 2;
SELECT name, rtrim(statement, ';'), is_holdable, is_binary, is_scrollable FROM pg_cursors ORDER BY 1;
COMMIT;
SELECT name FROM pg_cursors;
SELECT DISTINCT ON (a) a FROM (VALUES (NULL), (2), (1), (2)) v(a);
CREATE INDEX ON invite (token) TABLESPACE "pg_default" WHERE id > 0;
BEGIN READ ONLY, DEFERRABLE;
SHOW transaction_deferrable;
COMMIT;
SHOW transaction_deferrable;
-- The text of EXECUTE does not come from the client, so it is not converted.
CREATE FUNCTION euro() RETURNS int LANGUAGE plpgsql AS $$ DECLARE n int; BEGIN EXECUTE format('SELECT ascii(%L)', chr(8364)) INTO n; RETURN n; END $$;
SET client_encoding = 'LATIN9';
SELECT euro();
