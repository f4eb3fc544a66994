-- Which of several functions a call means. tests/database/sql/calls.py tries random cases.
\set VERBOSITY sqlstate
CREATE SCHEMA own;
SET search_path = own, public;
CREATE FUNCTION kind(v text) RETURNS text IMMUTABLE RETURN 'text';
CREATE FUNCTION kind(v bigint) RETURNS text IMMUTABLE RETURN 'bigint';
CREATE FUNCTION kind() RETURNS text LANGUAGE sql AS 'SELECT kind(0)';
CREATE FUNCTION kind(other text) RETURNS int RETURN 0;
SELECT kind('x'), kind(2), kind();
SELECT kind(true);
SELECT kind(1) OVER ();
\df kind

-- Statements name an overload by its signature.
DROP FUNCTION kind;
DROP FUNCTION kind(date);
DROP FUNCTION IF EXISTS kind(no_such_type);
COMMENT ON FUNCTION kind(int8) IS 'second';
REVOKE ALL ON FUNCTION kind(v bigint) FROM PUBLIC;
REVOKE ALL ON FUNCTION kind FROM PUBLIC;
REVOKE ALL ON FUNCTION kind(date) FROM PUBLIC;
REVOKE ALL ON PROCEDURE kind(text) FROM PUBLIC;
SELECT pg_get_function_arguments(oid), obj_description(oid, 'pg_proc'), proacl IS NULL, oid = 'kind(bigint)'::regprocedure
FROM pg_proc WHERE proname = 'kind' ORDER BY 1;
SELECT has_function_privilege('public', f, 'execute') FROM unnest('{kind(text),own.kind(int8),lower(text)}'::text[]) f;
SELECT has_function_privilege('own.kind(date)', 'execute');
SELECT 'kind'::regproc;
SELECT to_regproc('kind'), to_regprocedure('kind(date)');

-- Definitions keep their overload when a better one appears, and when it is renamed.
CREATE SEQUENCE numbers;
CREATE DOMAIN label text DEFAULT kind(1);
CREATE TABLE t (n int CHECK (kind(n) = 'bigint'), d text DEFAULT kind(nextval('numbers')::int), l label);
CREATE INDEX t_kind ON t (kind(n));
CREATE VIEW v AS SELECT kind(n), kind(v => kind(n + 1)) AS nested FROM t;
CREATE MATERIALIZED VIEW m AS SELECT * FROM kind(1);
CREATE FUNCTION bound(a text DEFAULT kind(1)) RETURNS text RETURN a || kind(1);
BEGIN;
CREATE FUNCTION kind(v int) RETURNS text IMMUTABLE RETURN 'int';
SELECT kind(1);
COMMIT;
CREATE OR REPLACE FUNCTION kind(v bigint) RETURNS text IMMUTABLE RETURN 'bigint';
INSERT INTO t VALUES (1) RETURNING *;
REFRESH MATERIALIZED VIEW m;
SELECT pg_get_indexdef('t_kind'::regclass), pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 't'::regclass;
DO $$BEGIN EXECUTE 'CREATE VIEW again AS ' || pg_get_viewdef('v'); EXECUTE pg_get_functiondef('bound'::regproc); END$$;
ALTER FUNCTION kind(bigint) RENAME TO sort;
CREATE FUNCTION kind(v date) RETURNS text RETURN 'date';
ALTER FUNCTION sort RENAME TO kind;
ALTER TABLE t RENAME n TO v;
CREATE TABLE copied (LIKE t INCLUDING ALL);
INSERT INTO copied VALUES (1) RETURNING *;
SELECT *, bound() FROM v, again, m;
DROP FUNCTION kind(bigint);
DROP FUNCTION kind(date);

-- A call chooses again when its column gets another type, and the rows are checked again.
CREATE TABLE retyped (n int CHECK (kind(n) = 'int'));
INSERT INTO retyped VALUES (1);
ALTER TABLE retyped ALTER n TYPE bigint;
ALTER TABLE retyped ALTER n TYPE smallint;

-- Named arguments.
CREATE FUNCTION parts(a int, b int DEFAULT 2, c int DEFAULT 3) RETURNS text IMMUTABLE RETURN concat(a, b, c);
SELECT parts(1, c => 9), parts(c := 7, a := 8), p FROM parts(b => 0, a => 0) p;
SELECT parts(b => 1);
SELECT parts(1, a => 1);
SELECT parts(a => 1, a => 1);
SELECT parts(a => 1, 2);
SELECT to_json(a => 1);
SELECT * FROM json_to_record(a => '{}');
SELECT pg_catalog.abs#2(1);
SELECT t.v#2 FROM t;
CREATE INDEX t_parts ON t (parts(c => v, a => 1));
SELECT pg_get_indexdef('t_parts'::regclass);
SELECT make_interval(), make_interval(1, days => 3), pg_catalog.make_interval(secs := 1.5, mins => 2);
SELECT make_interval(day => 1);
CREATE FUNCTION make_interval(fortnights int) RETURNS interval RETURN make_interval(weeks => 2 * fortnights);
SELECT make_interval(fortnights => 1), make_interval(1), own.make_interval(1);
CREATE PROCEDURE halve(n int, OUT half int, OUT rest int) LANGUAGE sql AS 'SELECT n / 2, n % 2';
CREATE PROCEDURE halve(INOUT s text) LANGUAGE sql AS 'SELECT left(s, length(s) / 2)';
CALL halve('abcd');
CREATE FUNCTION halves() RETURNS text LANGUAGE plpgsql AS
    'DECLARE h int; r int; BEGIN CALL halve(rest => r, n := 7, half => h); RETURN concat(h, r); END';
SELECT halves();

-- Beside built-in functions: extensions, domains, aggregates, and a schema before pg_catalog.
CREATE FUNCTION similarity(text, text) RETURNS text RETURN 'own';
CREATE FUNCTION uuid_generate_v4() RETURNS text RETURN 'own';
CREATE FUNCTION initcap(label) RETURNS text RETURN 'own';
CREATE FUNCTION max(int, int) RETURNS text RETURN 'own';
CREATE FUNCTION unnest(text) RETURNS text RETURN 'own';
SELECT similarity('a', 'b'), uuid_generate_v4(), initcap('a'::label), initcap('a'), max(min(1), 0), unnest('a');
CREATE FUNCTION pi() RETURNS float8 RETURN 3;
CREATE FUNCTION circle_of(d int) RETURNS float8 LANGUAGE plpgsql AS 'BEGIN RETURN d * pi(); END';
SELECT pi(), circle_of(1);
SET search_path = own, pg_catalog;
SELECT pi(), circle_of(1);
SET search_path = own;
CREATE VIEW squares AS SELECT"power"(3, 2) AS n;
CREATE FUNCTION power(int, int) RETURNS int RETURN 0;
DO $$BEGIN EXECUTE 'CREATE VIEW squares_again AS ' || pg_get_viewdef('squares'); END$$;
SELECT * FROM squares, squares_again;
SELECT pg_get_function_result('power(int, int)'::regprocedure);
CREATE TABLE words (s varchar);
CREATE INDEX words_lower ON words (lower(s));
CREATE FUNCTION lower(varchar) RETURNS text IMMUTABLE RETURN 'own';
CREATE FUNCTION lower(text) RETURNS text IMMUTABLE RETURN 'own';
CREATE INDEX words_own ON words (lower(s), own.lower(s::text));
SELECT indexdef FROM pg_indexes WHERE tablename = 'words' ORDER BY 1;
SET search_path = own, pg_catalog;
SELECT indexdef FROM pg_indexes WHERE tablename = 'words' ORDER BY 1;
-- As text, a regprocedure names one overload.
CREATE SCHEMA front;
CREATE SCHEMA back;
SET search_path = front, back;
CREATE FUNCTION front.stale(int) RETURNS text RETURN 'front';
CREATE FUNCTION back.stale(int) RETURNS text RETURN 'back';
CREATE FUNCTION back.stale() RETURNS text RETURN 'none';
CREATE FUNCTION back.stale(a varchar(3), OUT b int, c float8[] DEFAULT NULL) LANGUAGE sql AS 'SELECT 1';
SELECT oid::regprocedure::text, format('%s', oid::regprocedure), oid::regprocedure || ';' FROM pg_proc WHERE proname = 'stale' ORDER BY 1;
SELECT NULL::regprocedure::text IS NULL, 0::regprocedure::text, 4000000000::oid::regprocedure::text, to_regprocedure('stale(int)')::text;
DO $$DECLARE r record; BEGIN FOR r IN SELECT oid FROM pg_proc WHERE pronamespace = 'back'::regnamespace
  LOOP EXECUTE 'DROP FUNCTION ' || r.oid::regprocedure; END LOOP; END$$;
SELECT stale(1), count(*) FROM pg_proc WHERE proname = 'stale';
DROP FUNCTION stale;
DROP SCHEMA front, back;
RESET search_path;
