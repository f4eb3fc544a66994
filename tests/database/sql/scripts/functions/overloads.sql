-- Stored functions with the names of built-in ones.
\set VERBOSITY sqlstate
CREATE TABLE early (n int CHECK (sqrt(n) > 0), d float8 DEFAULT sqrt(16), g float8 GENERATED ALWAYS AS (sqrt(n)) STORED, fired bool);
CREATE INDEX ON early (sqrt(n));
CREATE VIEW early_view AS SELECT sqrt(n) FROM early;
CREATE FUNCTION bound(n int, m float8 DEFAULT sqrt(9)) RETURNS float8 RETURN sqrt(n) + m;
CREATE FUNCTION quoted(n int) RETURNS float8 STABLE LANGUAGE sql AS 'SELECT sqrt(n)';
CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.fired := true; RETURN NEW; END';
CREATE TRIGGER fire BEFORE INSERT ON early FOR EACH ROW WHEN (sqrt(NEW.n) > 0) EXECUTE FUNCTION fire();
SELECT sqrt(4), bound(4), quoted(4);
CREATE FUNCTION sqrt(n int) RETURNS int IMMUTABLE RETURN -n;
SELECT sqrt(4), sqrt(4.0), sqrt(4::int8), sqrt(4::int2), sqrt('4'), pg_catalog.sqrt(4), bound(4), quoted(4);
SELECT * FROM sqrt(9);
DO 'BEGIN IF sqrt(4) <> -4 THEN RAISE division_by_zero; END IF; END';

-- Earlier definitions, and their copies, keep the built-in function.
INSERT INTO early VALUES (4) RETURNING *;
SELECT * FROM early_view;
SELECT n FROM early WHERE sqrt(n) = -4;
CREATE TABLE copied (LIKE early INCLUDING ALL);
INSERT INTO copied VALUES (9) RETURNING *;
ALTER TABLE copied DROP g;
ALTER TABLE copied ALTER n TYPE int USING n + 7;
ALTER TABLE early RENAME n TO m;
SELECT * FROM early_view, copied;

-- Later ones keep the stored function, in any search path.
CREATE TABLE late (n int CHECK (sqrt(n) < 0), d float8 DEFAULT sqrt(16), g float8 GENERATED ALWAYS AS (sqrt(n)) STORED);
CREATE INDEX ON late (sqrt(n));
CREATE VIEW late_view AS SELECT sqrt(n) FROM late;
CREATE FUNCTION bound_late(n int, m float8 DEFAULT sqrt(9)) RETURNS float8 RETURN sqrt(n) + m;
SET search_path = '';
INSERT INTO public.late VALUES (4) RETURNING *;
SELECT *, public.bound_late(4), public.quoted(4) FROM public.late_view;
RESET search_path;
DROP FUNCTION public.sqrt(int);

-- Ties, special syntax, aggregates, casts, and built-in functions that take any type.
BEGIN;
CREATE FUNCTION lower(text) RETURNS text RETURN 'own';
CREATE FUNCTION btrim(varchar) RETURNS text RETURN 'own';
CREATE FUNCTION count(bool) RETURNS text RETURN 'own';
CREATE FUNCTION concat(int, int) RETURNS text RETURN 'own';
CREATE FUNCTION bool(text) RETURNS text RETURN 'own';
CREATE FUNCTION hmac(int) RETURNS text RETURN 'own';
SELECT lower('A'), lower('A'::varchar), trim(' a'::varchar), btrim(' a'::varchar), count(true), count(1), concat(1, 2), concat(1, 2, 3),
       bool('t'::text), bool('t'), hmac(1);
CREATE FUNCTION "substring"(varchar, int) RETURNS text RETURN 'own';
CREATE FUNCTION "overlay"(varchar, text, int) RETURNS text RETURN 'own';
CREATE VIEW parts AS SELECT substring(v, 2) a, substring(v FROM 2) b, overlay(v, 'x', 1) c FROM (SELECT 'ab'::varchar v) s;
TABLE parts;
ROLLBACK;
SELECT concat(1, 2);

-- A call with a schema runs the function of that schema.
CREATE SCHEMA fixed;
CREATE FUNCTION fixed.gen_random_uuid() RETURNS uuid RETURN '00000000-0000-0000-0000-000000000001'::uuid;
CREATE FUNCTION fixed.similarity(text, text) RETURNS int RETURN 7;
CREATE TABLE keyed (id uuid DEFAULT fixed.gen_random_uuid() CHECK (id = fixed.gen_random_uuid()));
CREATE VIEW key_view AS SELECT fixed.gen_random_uuid();
CREATE FUNCTION bound_key() RETURNS uuid RETURN fixed.gen_random_uuid();
CREATE FUNCTION quoted_key() RETURNS text LANGUAGE plpgsql AS $$ BEGIN RETURN fixed.gen_random_uuid()::text || fixed.similarity('a', 'b'); END $$;
INSERT INTO keyed DEFAULT VALUES RETURNING id;
SELECT *, bound_key(), quoted_key() FROM key_view;
DROP FUNCTION fixed.gen_random_uuid();
DROP FUNCTION public.sqrt(int) CASCADE;
