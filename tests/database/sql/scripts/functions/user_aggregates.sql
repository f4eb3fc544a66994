-- CREATE AGGREGATE.
\set VERBOSITY sqlstate
CREATE TABLE reading (id int PRIMARY KEY, place varchar(9), level int);
INSERT INTO reading VALUES (1, 'weir', NULL), (2, 'dock', 5), (3, 'weir', 3), (4, 'dock', 2), (5, NULL, NULL);
CREATE FUNCTION append(list text, item text) RETURNS text LANGUAGE sql IMMUTABLE AS $$SELECT concat_ws('/', list, coalesce(item, '?'))$$;
CREATE FUNCTION times(a int, b int) RETURNS int LANGUAGE plpgsql STRICT AS 'BEGIN RETURN nullif(a * b, 15); END';
CREATE FUNCTION middle(items numeric[]) RETURNS numeric LANGUAGE sql AS 'SELECT (min(i) + max(i)) * 0.5 FROM unnest(items) i';
CREATE FUNCTION keep(anyelement, anyelement) RETURNS anyelement LANGUAGE sql IMMUTABLE STRICT AS 'SELECT $1';
CREATE AGGREGATE list(text) (SFUNC = append, STYPE = text);
CREATE AGGREGATE product(factor int) (sfunc = public.times, stype = int, parallel = safe);
CREATE AGGREGATE doubled(int) (SFUNC = times, STYPE = int, INITCOND = -2, FINALFUNC = abs);
CREATE AGGREGATE midrange(numeric) (SFUNC = array_append, STYPE = numeric[], FINALFUNC = middle, INITCOND = '{}');
CREATE AGGREGATE first(anyelement) (SFUNC = keep, STYPE = anyelement);
CREATE AGGREGATE concat(text) (SFUNC = append, STYPE = text, INITCOND = '', FINALFUNC = length);

SELECT place, list(level::text ORDER BY id DESC), product(level), doubled(level), midrange(level), first(level ORDER BY id)
    FROM reading GROUP BY 1 ORDER BY 1;
SELECT list(place), product(level), doubled(level), midrange(level), first(place) FROM reading WHERE false;
SELECT list(DISTINCT place), list(DISTINCT place ORDER BY place DESC), list('x') FILTER (WHERE id > 3), product(level ORDER BY id) FROM reading;
SELECT concat(place::text), concat('a', 'b') FROM reading;
SELECT id, list(place) OVER (ORDER BY id ROWS 1 PRECEDING), product(id) OVER (PARTITION BY place) FROM reading ORDER BY 1;
SELECT place, product(id) FROM reading GROUP BY ROLLUP (place) HAVING doubled(id) > 6 ORDER BY product(id);
SELECT place, (SELECT product(r.id)), sum(product(id)) OVER () FROM reading r GROUP BY 1 ORDER BY 1;
SELECT list(place) FROM (SELECT * FROM reading ORDER BY id DESC) s;
SELECT id, list(place) FROM reading;
SELECT 1 FROM reading WHERE product(id) > 0;
SELECT product(product(id)) FROM reading;
SELECT list(*) FROM reading;
SELECT * FROM product(1);
CREATE INDEX ON reading (product(id));
ALTER TABLE reading ADD CHECK (product(id) > 0);

-- Definitions.
CREATE AGGREGATE bad(int) (STYPE = int);
CREATE AGGREGATE bad(int) (SFUNC = times);
CREATE AGGREGATE bad(text) (SFUNC = times, STYPE = int);
CREATE AGGREGATE bad(int) (SFUNC = times, STYPE = int, INITCOND = 'one');
CREATE AGGREGATE bad(int) (SFUNC = repeat, STYPE = text);
CREATE AGGREGATE bad(text) (SFUNC = strpos, STYPE = text);
CREATE AGGREGATE bad(int) (SFUNC = keep, STYPE = anyelement);
CREATE AGGREGATE bad(int) (SFUNC = times, STYPE = int, FINALFUNC = product);
CREATE AGGREGATE list(text) (SFUNC = append, STYPE = text);
CREATE OR REPLACE FUNCTION list(text) RETURNS text LANGUAGE sql AS 'SELECT $1';
ALTER FUNCTION list(text) STRICT;
DROP FUNCTION list(text);
DROP AGGREGATE middle(numeric[]);
DROP AGGREGATE list(int);
DROP AGGREGATE IF EXISTS list(int);
COMMENT ON AGGREGATE list(text) IS 'with slashes';
\da
\df product
SELECT aggtransfn, aggfinalfn, aggkind, aggtranstype::regtype, agginitval FROM pg_aggregate WHERE aggfnoid = 'midrange'::regproc;
SELECT pg_get_functiondef('list'::regproc);
SELECT routine_type FROM information_schema.routines WHERE routine_name = 'list';

-- Views and prepared statements follow renames and replacements.
CREATE AGGREGATE list(int) (SFUNC = times, STYPE = int);
CREATE VIEW places AS SELECT list(DISTINCT place), list(id) AS ids FROM reading;
PREPARE places AS TABLE places;
EXECUTE places;
ALTER FUNCTION append RENAME TO extend;
ALTER AGGREGATE list(text) RENAME TO joined;
EXECUTE places;
CREATE OR REPLACE FUNCTION extend(list text, item text) RETURNS text LANGUAGE sql AS $$SELECT concat_ws('+', list, item)$$;
EXECUTE places;
CREATE OR REPLACE AGGREGATE joined(text) (SFUNC = extend, STYPE = text, FINALFUNC = upper);
EXECUTE places;
DROP FUNCTION extend;
DROP FUNCTION middle;
DROP AGGREGATE joined(text);

-- The caller needs EXECUTE on the aggregate, and its owner on the functions.
CREATE ROLE aggregator;
GRANT CREATE ON SCHEMA public TO aggregator;
REVOKE EXECUTE ON FUNCTION times, doubled(int) FROM PUBLIC;
ALTER AGGREGATE list(int) OWNER TO aggregator;
SET ROLE aggregator;
SELECT product(g) FROM generate_series(1, 3) g;
SELECT doubled(1);
SELECT list(1);
CREATE AGGREGATE mine(int) (SFUNC = times, STYPE = int);
DROP AGGREGATE product(int);
RESET ROLE;
DROP FUNCTION times, extend, middle, keep CASCADE;
\da
REVOKE CREATE ON SCHEMA public FROM aggregator;
DROP ROLE aggregator;

-- Rows with the same window frame share one fold. Each call prints a notice.
CREATE FUNCTION noisy_add(numeric, numeric) RETURNS numeric LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RAISE NOTICE 'add'; RETURN $1 + $2; END$$;
CREATE AGGREGATE noisy_sum(numeric) (SFUNC = noisy_add, STYPE = numeric, INITCOND = 0);
SELECT part, noisy_sum(n) OVER (PARTITION BY part) FROM (VALUES (1, 1.0), (1, 2), (2, 1.00), (2, 2)) v(part, n) ORDER BY 1;
ALTER FUNCTION noisy_add VOLATILE;
SELECT noisy_sum(1) FROM generate_series(1, 3) n GROUP BY n;
