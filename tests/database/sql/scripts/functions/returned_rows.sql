-- Functions that return rows or have OUT parameters.
\set VERBOSITY sqlstate
SET client_min_messages = warning;
CREATE TYPE urgency AS ENUM ('low', 'high');
CREATE TABLE chore (id int PRIMARY KEY, title varchar(5), cost numeric(5, 2), urgency urgency);
INSERT INTO chore VALUES (1, 'wash', 1.5, 'low'), (2, 'dry', 2, 'high'), (3, NULL, NULL, NULL);

-- Outputs. Only PL/pgSQL counts them in $n.
CREATE FUNCTION doubled(OUT result bigint, int) IMMUTABLE LANGUAGE sql AS 'SELECT 2 * $1';
CREATE FUNCTION tripled(OUT int, int) IMMUTABLE LANGUAGE plpgsql AS 'BEGIN $1 := 3 * $2; END';
CREATE FUNCTION divided(INOUT n int, OUT text, d int DEFAULT 2, OUT rest int) STRICT LANGUAGE plpgsql AS $$
BEGIN rest := n % d; n := n / d; IF rest = 0 THEN RETURN; END IF; $2 := 'odd'; END $$;
CREATE FUNCTION chore_of(id int, OUT id int, OUT title text) RETURNS record LANGUAGE sql
    AS 'SELECT id, title FROM chore WHERE id >= $1 ORDER BY 1';
SELECT doubled(2), tripled(2), *, d FROM doubled(4) d, tripled(4) t;
SELECT * FROM (VALUES (7), (8), (NULL)) v (x), divided(x) ORDER BY x;
SELECT * FROM chore_of(2), chore_of(9) AS missing (a, b);
CREATE INDEX chore_tripled ON chore (tripled(id));
SELECT id FROM chore WHERE tripled(id) = 6;
DROP INDEX chore_tripled;

-- Sets.
CREATE FUNCTION up_to(n int) RETURNS SETOF int STRICT ROWS 5 LANGUAGE plpgsql AS $$
BEGIN FOR i IN 1..n LOOP RETURN NEXT i + 0.1; END LOOP; END $$;
CREATE FUNCTION down_from(n int) RETURNS TABLE (step int) STABLE LANGUAGE plpgsql AS $$
BEGIN IF n = 0 THEN RETURN; END IF; step := n; RETURN NEXT; RETURN QUERY SELECT down_from(n - 1); END $$;
CREATE FUNCTION evens(n int) RETURNS SETOF bigint RETURN 2 * up_to(n);
SELECT up_to(2), down_from(3) + 10, up_to(NULL), evens(1);
SELECT id, u FROM chore LEFT JOIN LATERAL up_to(id - 1) u ON true ORDER BY 1, 2;
SELECT * FROM ROWS FROM (down_from(2), divided(5), up_to(3)) WITH ORDINALITY;
SELECT count(*), sum(u), ARRAY(SELECT up_to(2)) FROM up_to(2500) u WHERE u NOT IN (SELECT evens(3));
SELECT 1 WHERE up_to(1) = 1;
ALTER TABLE chore ADD CHECK (up_to(id) > 0);
ALTER TABLE chore ALTER id SET DEFAULT up_to(1);
CREATE FUNCTION tally(q text) RETURNS TABLE (label text, n int) LANGUAGE plpgsql AS $$
BEGIN
    RETURN QUERY EXECUTE q USING 2;
    GET DIAGNOSTICS n = ROW_COUNT;
    label := FOUND;
    BEGIN RETURN NEXT; RAISE 'undone'; EXCEPTION WHEN OTHERS THEN RETURN QUERY SELECT 'caught', 0; END;
END $$;
SELECT * FROM tally('SELECT title::text, id FROM chore WHERE id <= $1 ORDER BY id');
SELECT to_json(t) FROM tally('SELECT '''', 1 WHERE false') t;
SELECT * FROM tally('SELECT title, id FROM chore');
SELECT * FROM tally('SELECT ''a''');
CREATE SEQUENCE draws;
CREATE FUNCTION draw() RETURNS SETOF bigint LANGUAGE sql AS $$ SELECT nextval('draws') $$;
SELECT draw(), draw();
SELECT id, d FROM chore, draw() d ORDER BY 1;
BEGIN;
DECLARE pending CURSOR FOR SELECT * FROM down_from(4);
FETCH 1 FROM pending;
FETCH 2 FROM pending;
COMMIT;

-- The rows of a table.
CREATE FUNCTION chores() RETURNS SETOF chore STABLE LANGUAGE sql AS 'SELECT * FROM chore ORDER BY 1';
CREATE FUNCTION made_up(text) RETURNS chore LANGUAGE sql AS $$ SELECT 9.2, $1, 1.239, 'low'::urgency $$;
CREATE FUNCTION one_chore(n int) RETURNS chore LANGUAGE plpgsql AS $$
DECLARE c chore; BEGIN SELECT * INTO c FROM chore WHERE id = n; IF FOUND THEN RETURN c; END IF; RETURN NULL; END $$;
CREATE FUNCTION raise_costs() RETURNS SETOF chore LANGUAGE plpgsql AS $$
DECLARE r record;
BEGIN
    FOR r IN SELECT * FROM chores() LIMIT 1 LOOP r.title := 'was'; RETURN NEXT r; END LOOP;
    RETURN QUERY UPDATE chore SET cost = cost + 1 WHERE id = 1 RETURNING *;
END $$;
SELECT * FROM made_up('mop') UNION ALL SELECT * FROM one_chore(2) UNION ALL SELECT * FROM one_chore(7);
SELECT * FROM made_up('too long');
SELECT * FROM raise_costs();
SELECT id FROM chores() WHERE urgency > 'low';
CREATE VIEW chore_costs AS SELECT id, cost FROM chores();
CREATE VIEW chore_levels AS SELECT n, level FROM chores() c (n, t, c, level);
\d chore_costs
\df (chores|made_up|divided|tally|up_to|tripled)
\sf tally
SELECT proname, proretset, prorettype::regtype, pronargs, proargtypes, proallargtypes, proargmodes, proargnames
FROM pg_proc WHERE proname IN ('divided', 'tally', 'chores') ORDER BY 1;
SELECT routine_name, r.data_type, parameter_mode, parameter_name FROM information_schema.routines r
JOIN information_schema.parameters USING (specific_name) WHERE routine_name IN ('divided', 'tally', 'made_up')
ORDER BY 1, ordinal_position;
ALTER TABLE chore ADD n int DEFAULT 4;
ALTER TABLE chore RENAME cost TO price;
ALTER TABLE chore DROP title;
ALTER TABLE chore DROP price;
ALTER TABLE chore ALTER price TYPE int;
ALTER TYPE urgency RENAME VALUE 'low' TO 'later';
SELECT * FROM chores();
SELECT * FROM made_up('mop');
ALTER FUNCTION chores RENAME TO errands;
SELECT * FROM chore_costs JOIN chore_levels ON n = id ORDER BY 1;
ALTER TABLE chore RENAME TO errand;
CREATE SCHEMA yard;
ALTER TABLE errand SET SCHEMA yard;
CREATE OR REPLACE FUNCTION errands() RETURNS SETOF yard.errand LANGUAGE sql AS 'TABLE yard.errand';
SELECT pg_get_function_result('errands'::regproc);
SELECT count(*) FROM chore_costs;
DROP VIEW chore_costs, chore_levels;
DROP TABLE yard.errand;
DROP SCHEMA yard CASCADE;
SELECT * FROM errands();
CREATE FUNCTION levels(OUT a urgency, OUT b int) LANGUAGE plpgsql AS 'BEGIN END';
DROP TYPE urgency;
DROP TYPE urgency CASCADE;

-- Mistakes.
CREATE FUNCTION wrong(OUT a int) RETURNS text LANGUAGE plpgsql AS 'BEGIN END';
CREATE FUNCTION wrong(OUT a int, OUT b int) RETURNS int LANGUAGE plpgsql AS 'BEGIN END';
CREATE FUNCTION wrong(OUT a int DEFAULT 1) LANGUAGE plpgsql AS 'BEGIN END';
CREATE FUNCTION wrong(OUT a int) RETURNS TABLE (b int) LANGUAGE plpgsql AS 'BEGIN END';
CREATE FUNCTION wrong(a int) RETURNS TABLE (a int) LANGUAGE plpgsql AS 'BEGIN END';
CREATE FUNCTION wrong(OUT a int) LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
CREATE FUNCTION wrong() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN NEXT 1; END';
CREATE FUNCTION wrong() RETURNS SETOF int LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
CREATE FUNCTION wrong() RETURNS SETOF int LANGUAGE plpgsql AS 'BEGIN RETURN NEXT; END';
CREATE FUNCTION wrong() RETURNS SETOF int LANGUAGE sql AS '';
CREATE FUNCTION wrong() RETURNS TABLE (a int) LANGUAGE plpgsql AS 'BEGIN RETURN NEXT 1; END';
CREATE FUNCTION wrong() RETURNS int ROWS 5 RETURN 1;
CREATE OR REPLACE FUNCTION draw() RETURNS bigint RETURN 1;
CREATE OR REPLACE FUNCTION tally(q text) RETURNS TABLE (other text, n int) LANGUAGE plpgsql AS 'BEGIN END';
DROP FUNCTION doubled(int), tripled(OUT int, int), divided(int, int), chore_of, evens, up_to, down_from, tally, draw;

-- Polymorphic parameters.
CREATE FUNCTION larger(a anyelement, b anyelement) RETURNS anyelement IMMUTABLE LANGUAGE plpgsql AS $$
DECLARE best a%TYPE := a; BEGIN IF b > a THEN best := b; END IF; RETURN best; END $$;
CREATE FUNCTION members(anyarray) RETURNS SETOF anyelement LANGUAGE sql AS 'SELECT unnest($1)';
CREATE FUNCTION boxed(INOUT item anynonarray, OUT items anyarray) LANGUAGE sql AS 'SELECT item, ARRAY[item]';
CREATE TYPE urgency AS ENUM ('low', 'high');
SELECT larger(9, '10'), larger('9'::text, '10'), larger(ARRAY[1], ARRAY[2]), larger('low'::urgency, 'high');
SELECT members(items) + 1, pg_typeof(items) FROM boxed(date '2020-01-31');
SELECT larger(1, 1.5);
SELECT larger('a', 'b');
SELECT members(1);
SELECT * FROM boxed(ARRAY[1]);
CREATE TABLE pairs (a int, b int CHECK (larger(a, b) < 9));
CREATE UNIQUE INDEX ON pairs (larger(a, b));
INSERT INTO pairs VALUES (1, 2), (2, 0);
INSERT INTO pairs VALUES (1, 9);
CREATE FUNCTION wrong(int) RETURNS anyelement LANGUAGE sql AS 'SELECT 1';
CREATE FUNCTION wrong(anyelement) RETURNS int RETURN 1;
\df boxed
DROP FUNCTION larger(anyelement, anyelement), members(anyarray), boxed CASCADE;
DROP TYPE urgency;
-- current_user and its kin are of type name, and pg_typeof is of type regtype.
\set VERBOSITY sqlstate
CREATE FUNCTION who() RETURNS TABLE (login name, db name, path name, logins name[]) LANGUAGE plpgsql
    AS 'BEGIN RETURN QUERY SELECT current_user, current_database(), current_schema, ARRAY[session_user]; END';
SELECT login = current_user, db = current_database(), path, logins[1] = session_user, pg_typeof(login) FROM who();
CREATE FUNCTION kind(x anyelement) RETURNS SETOF regtype LANGUAGE plpgsql
    AS $$BEGIN RETURN QUERY SELECT pg_typeof(x); RETURN QUERY EXECUTE 'SELECT pg_typeof(now())'; END$$;
SELECT k, k::oid FROM kind(ARRAY[1]) k;
-- $0 has the type of a polymorphic result.
CREATE FUNCTION doubled(x anyelement) RETURNS anyelement LANGUAGE plpgsql IMMUTABLE
    AS 'DECLARE total ALIAS FOR $0; BEGIN ASSERT total IS NULL; total := x * 2.1; RETURN total; END';
SELECT doubled(g), doubled(1.5), doubled(interval '10 s') FROM generate_series(1, 2) g;
CREATE FUNCTION running(xs anyarray) RETURNS SETOF anyelement LANGUAGE plpgsql
    AS 'DECLARE x $0%TYPE; BEGIN $0 := 0; FOREACH x IN ARRAY xs LOOP SELECT $0 + x INTO $0; RETURN NEXT $0; END LOOP; END';
SELECT running(ARRAY[1, 2]), running(ARRAY[0.5, 2]);
CREATE FUNCTION price() RETURNS text LANGUAGE plpgsql AS $$BEGIN RETURN '$0'; /* $0 */ END$$;
SELECT price();
CREATE FUNCTION wrong() RETURNS int LANGUAGE plpgsql AS 'DECLARE r ALIAS FOR $0; BEGIN RETURN r; END';
CREATE FUNCTION wrong(int) RETURNS int RETURN $0;
CREATE FUNCTION wrong(int) RETURNS int LANGUAGE sql AS 'SELECT $0';
SELECT $0;
PREPARE wrong (int) AS SELECT $0;
CREATE TABLE wrong (a int DEFAULT $0);
