-- Whole rows, constructors and the rows of functions, outside FROM.
\set VERBOSITY sqlstate
CREATE TABLE crate (id int PRIMARY KEY, label text);
CREATE TABLE fruit (crate int, x text);
INSERT INTO crate VALUES (1, 'a "b" \c'), (2, ''), (3, NULL), (10, '(,)');
INSERT INTO fruit VALUES (1, 'fig'), (3, NULL), (NULL, NULL);

-- A row can be neither NULL nor NOT NULL. A missing row differs from a row of NULLs.
SELECT c, f, f IS NULL, f.* IS NOT NULL, f::text, (f).x, (c).label FROM crate c FULL JOIN fruit f ON f.crate = c.id ORDER BY id;
SELECT id, s, s IS NULL FROM crate LEFT JOIN (SELECT 1 AS k, 'one') s ON k = id ORDER BY 1;
SELECT id, (SELECT c IS NOT NULL), (SELECT c::text) FROM crate c ORDER BY 1;
SELECT id, jsonb_agg(f) FILTER (WHERE f IS NOT NULL) FROM crate LEFT JOIN fruit f ON crate = id GROUP BY 1 ORDER BY 1;
SELECT a = b, a <> b, a IS DISTINCT FROM b, ROW(a.*) = ROW(b.*), a = ROW(3, NULL::text)
    FROM fruit a LEFT JOIN fruit b ON a.crate = b.crate ORDER BY a.crate;
SELECT (1, NULL) IS NULL, (1, NULL) IS NOT NULL, ROW(NULL) IS NULL, (1, NULL) IS DISTINCT FROM (1, NULL), (1, (2, 3)) IS DISTINCT FROM (1, (2, 4));
SELECT (1, 2) IS DISTINCT FROM (1, 2, 3);
CREATE TYPE ripeness AS ENUM ('very ripe');
SELECT (true, 1.50, ARRAY[1, 2], 'crate'::regclass, '\x01'::bytea, 'a'::char(2), 'very ripe'::ripeness, NULL, ARRAY['crate'::regclass]);
SELECT (c).*, ROW(0, c.*), (ROW(7, 8)).f2 FROM crate c WHERE id = 2;
SELECT md5(string_agg(c::text, '' ORDER BY id)) FROM crate c;
INSERT INTO crate AS c VALUES (2, 'new'), (3, NULL) ON CONFLICT (id) DO UPDATE SET label = excluded.label
    WHERE c IS DISTINCT FROM excluded RETURNING c::text;
SELECT (1, 2) \gdesc

-- Columns and variables hide a relation of the same name.
SELECT crate IS NULL, crate::text, crate FROM crate, fruit WHERE id = 3 ORDER BY 3;
SELECT g, g IS NULL, g::text FROM generate_series(1, 1) AS g(n);
CREATE FUNCTION hidden(crate int) RETURNS bigint LANGUAGE plpgsql AS $$
#variable_conflict use_variable
BEGIN RETURN (SELECT count(*) FROM crate WHERE crate IS NULL); END $$;
SELECT hidden(NULL), hidden(1);

-- Functions.
CREATE FUNCTION divide(a int, b int, OUT x int, OUT rest int) LANGUAGE sql IMMUTABLE STRICT AS 'SELECT a / b, a % b';
CREATE FUNCTION find(wanted int) RETURNS crate LANGUAGE sql STABLE AS 'SELECT * FROM crate WHERE id = wanted';
CREATE FUNCTION squares(top int) RETURNS TABLE (n int, square int) LANGUAGE sql AS 'SELECT g, g * g FROM generate_series(1, top) g';
SELECT divide(7, 2), divide(NULL, 2), find(3), find(4), (find(4)).*, divide(7, 2)::text || '!';
SELECT id, (divide(id, 2)).* FROM crate WHERE (divide(id, 2)).x > 0 ORDER BY (divide(id, 2)).rest, id;
SELECT (divide(id, 2)).rest, (divide(sum(id)::int, 3)).x, max((find(id)).label) FROM crate GROUP BY (divide(id, 2)).rest ORDER BY 1;
SELECT CASE WHEN id > 1 THEN (divide(9, id - 1)).x END, (divide((divide(id, 1)).x, 2)).x FROM crate ORDER BY id;
SELECT (divide(row_number() OVER (ORDER BY id)::int, 2)).*, (divide((SELECT id), 2)).* FROM crate ORDER BY id;
SELECT squares(2), divide(7, 2);
SELECT (squares(3)).*, generate_series(1, 4), divide(7, 2);
SELECT (divide(generate_series(4, 5), 2)).*;
SELECT id, (squares(id)).square FROM crate WHERE id < 3 ORDER BY 2 DESC, 1;
SELECT (squares(id)).square, count(*) FROM crate WHERE id < 3 GROUP BY 1 ORDER BY 1;
SELECT json_each_text('{"a": "b c"}');
SELECT (jsonb_each('{"k": 1, "l": [2]}')).*;
SELECT * FROM (SELECT (jsonb_each_text('{"k": 1, "l": 2}')).*) s WHERE key = 'l';
SELECT * FROM generate_series(1, (divide(4, 2)).x);
UPDATE fruit SET x = (find(crate)).label WHERE crate = 1 RETURNING (divide(crate, 1)).*, x;
CREATE FUNCTION halve(a int, OUT half int, OUT rest int) LANGUAGE sql AS 'SELECT divide(a, 2)';
SELECT * FROM halve(5);
SELECT (divide(1, 1)).nothing;
SELECT 1 WHERE (squares(1)).n = 1;
CREATE SEQUENCE turn;
CREATE FUNCTION draw(OUT a bigint, OUT b bigint) LANGUAGE sql AS $$SELECT nextval('turn'), currval('turn')$$;
SELECT draw(), (draw()).* FROM generate_series(1, 2);

-- Views follow renames and new columns, and keep their functions.
CREATE VIEW complete AS SELECT id, c IS NOT NULL AS whole, ROW(c.*)::text AS fixed, (divide(id, 2)).* FROM crate c;
ALTER TABLE crate ADD COLUMN weight int;
ALTER FUNCTION divide RENAME TO split;
SELECT * FROM complete ORDER BY id;
DROP FUNCTION split;

-- PL/pgSQL.
CREATE FUNCTION relay(wanted int) RETURNS SETOF crate LANGUAGE plpgsql AS $$
BEGIN RETURN NEXT find(wanted); RETURN NEXT ROW(0, 'made'::text, 5); END $$;
SELECT * FROM relay(2);
CREATE FUNCTION assign() RETURNS text LANGUAGE plpgsql AS $$
DECLARE r record := draw(); c crate; d crate; t text;
BEGIN
    PERFORM draw();
    PERFORM squares(id) FROM crate;
    c := find(2);
    d := (2, 'new', NULL);
    t := split(9, 4);
    RETURN concat_ws(' ', r.a, r.b, currval('turn'), c::text, c = d, t, (split(9, 4)).rest, (c).label);
END $$;
SELECT assign();
CREATE TABLE history (op text, id int, label text, weight int, previous text);
CREATE FUNCTION remember() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE previous text := ROW(OLD.*);
BEGIN
    INSERT INTO history VALUES (TG_OP, NEW.*, previous), ('old', OLD.*, OLD::text);
    INSERT INTO history SELECT 'query', * FROM (VALUES (NEW.*)) v;
    RETURN NULL;
END $$;
CREATE TRIGGER added AFTER INSERT ON crate FOR EACH ROW EXECUTE FUNCTION remember();
CREATE TRIGGER changed AFTER UPDATE ON crate FOR EACH ROW WHEN (OLD <> NEW) EXECUTE FUNCTION remember();
UPDATE crate SET label = 'new' WHERE id IN (2, 3);
INSERT INTO crate VALUES (4, 'four', 4);
SELECT * FROM history ORDER BY id, op;
DROP TYPE ripeness;

-- A view depends on the column that it selects from a function's row.
CREATE TABLE pallet (id int, grantor text, spare int);
INSERT INTO pallet VALUES (1, 'ann');
CREATE FUNCTION find_pallet(int) RETURNS pallet LANGUAGE sql AS 'SELECT * FROM pallet WHERE id = $1';
CREATE VIEW first_grantor AS SELECT (find_pallet(1)).grantor;
ALTER TABLE pallet DROP grantor;
ALTER TABLE pallet ALTER grantor TYPE varchar(9);
ALTER TABLE pallet DROP spare;
TABLE first_grantor;

-- A NULL row stays NULL when it is assigned or returned. So is a record that was never assigned.
CREATE FUNCTION by_sql(int) RETURNS pallet LANGUAGE sql AS 'SELECT find_pallet($1)';
CREATE FUNCTION by_set(int) RETURNS SETOF pallet LANGUAGE sql AS 'SELECT find_pallet($1)';
CREATE FUNCTION by_return(int) RETURNS pallet LANGUAGE plpgsql AS 'BEGIN RETURN find_pallet($1); END';
CREATE FUNCTION by_assignment() RETURNS TABLE (was_null bool, was_set bool, object jsonb) LANGUAGE plpgsql AS $$
DECLARE previous record;
BEGIN
    was_null := previous IS NULL;
    was_set := previous IS NOT NULL;
    RETURN NEXT;
    previous := find_pallet(2);
    object := to_jsonb(previous);
    RETURN NEXT;
END $$;
SELECT by_sql(i), by_return(i), (SELECT count(*) FROM by_set(i)) FROM generate_series(1, 2) i;
SELECT * FROM by_assignment();
CREATE FUNCTION missing(missing int) RETURNS bool LANGUAGE sql AS 'SELECT missing IS NULL';
SELECT missing(NULL);
SELECT ROW(a) IS DISTINCT FROM ROW(b) FROM (SELECT NULL::int) a LEFT JOIN (SELECT NULL::int) b ON false;
CREATE FUNCTION replace_pallet() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF NEW.id < 0 THEN RETURN ROW(-NEW.id, 'negated'::text); END IF;
    RETURN find_pallet(NEW.id);
END $$;
CREATE TRIGGER replace BEFORE INSERT ON pallet FOR EACH ROW EXECUTE FUNCTION replace_pallet();
INSERT INTO pallet VALUES (1), (2), (-3) RETURNING *;

-- The two built-in functions that otherwise return one value outside FROM.
SELECT (information_schema._pg_expandarray(ARRAY['a', 'b'])).*;
SELECT privilege_type FROM (SELECT (aclexplode(acldefault('n', 10))).*) grants ORDER BY 1;
SELECT (p).grantor FROM pallet p ORDER BY 1;
