-- Settings that change results take effect.
CREATE TABLE f (id int PRIMARY KEY, d float8, r float4);
INSERT INTO f VALUES (1, 0.30000000000000004, 1.2345678), (2, 123456789012345678, 1234567), (3, '-0', 'NaN'), (4, 1.5e-7, 1250);
PREPARE p AS SELECT count(*) FROM f WHERE d::text = '0.3';
EXECUTE p;
SET extra_float_digits = 0;
EXECUTE p;
SELECT d, r, d::text, ARRAY[d], to_json(d), concat(r), r || '', format('%s', d) FROM f ORDER BY id;
SELECT 0.1::float8 + 0.2, (0.1::float8 + 0.2)::text, ARRAY[pi()]::text[], concat(pi()), to_jsonb(pi());
SELECT json_agg(d), max(d::text) FROM f WHERE id + 0 = 1;
BEGIN;
SET LOCAL extra_float_digits = -13;
COPY (SELECT * FROM f ORDER BY id) TO stdout;
COMMIT;
SELECT pi();
SET extra_float_digits = 4;
SET extra_float_digits = many;
RESET extra_float_digits;
SELECT pi();
SET client_min_messages = WARNING;
DROP TABLE IF EXISTS absent;
CREATE VIEW v AS SELECT * FROM f;
DROP TABLE f CASCADE;
COMMIT;
SET client_min_messages = 'Error';
SHOW client_min_messages;
COMMIT;
RESET ALL;
DROP TABLE IF EXISTS absent;
SET client_encoding = $$'utf-8'$$;
SHOW client_encoding;
SET NAMES 'sql_ascii';
SELECT current_setting('client_encoding'), length('é');
RESET client_encoding;
\set VERBOSITY sqlstate
SET client_min_messages = loud;
\set ECHO none
CREATE SCHEMA :"USER";
SET search_path = "$user";
SELECT current_schema() = current_user;
-- A custom setting can be reset before it has had a value, and is then empty.
\set ECHO queries
SELECT set_config('fresh.a', NULL, false), set_config('fresh.b', NULL, true);
RESET fresh.c;
SET fresh.d TO DEFAULT;
SELECT name, current_setting('fresh.' || name, true) FROM unnest('{a,b,c,d,e}'::text[]) name;
RESET fresh;
