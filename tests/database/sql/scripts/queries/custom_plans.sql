-- A plan that is made with the parameters' values gives the answers of one that is made without.
SET plan_cache_mode = force_custom_plan;
SET TIME ZONE 'UTC';
CREATE TYPE mood AS ENUM ('sad', 'fine', 'glad');
CREATE DOMAIN positive AS int NOT NULL CHECK (VALUE > 0);
CREATE DOMAIN code AS varchar(3);
CREATE TABLE t (id int PRIMARY KEY, a int, m mood, s varchar(3), c char(3), at timestamptz);
INSERT INTO t SELECT i, nullif(i % 3, 0), (enum_range(NULL::mood))[1 + i % 3], 's' || i, 'c' || i,
    timestamptz '2012-01-01 00:00+00' + i * interval '6 hours' FROM generate_series(1, 6) i;
CREATE INDEX ON t (m);
CREATE INDEX ON t (id) WHERE a = 1;

-- No value stays behind, and NULL is a value like any other.
PREPARE optional(int, bigint) AS SELECT id FROM t WHERE $1 IS NULL OR a = $1 ORDER BY id LIMIT $2;
EXECUTE optional(1, 9);
EXECUTE optional(NULL, 2);
EXECUTE optional(2, NULL);
EXECUTE optional(2, -1);
SET plan_cache_mode = force_generic_plan;
EXECUTE optional(NULL, 3);
SET plan_cache_mode = force_custom_plan;
PREPARE listed(int[]) AS SELECT count(*) FILTER (WHERE a = ANY ($1)) AS among, count(*) FILTER (WHERE a <> ALL ($1)) AS not_among FROM t;
EXECUTE listed('{1}');
EXECUTE listed('{1,NULL}');
EXECUTE listed('{}');
EXECUTE listed(NULL);

-- A value changes neither a type nor a name, and is no column number.
PREPARE typed(smallint, numeric, text) AS SELECT $1, pg_typeof($1 + $1), $2, $3, pg_typeof($3) FROM t WHERE id = 1;
EXECUTE typed(1, 1.50, 'x');
EXECUTE typed(NULL, NULL, NULL);
PREPARE sorted(int) AS SELECT -id AS n FROM t WHERE id < 4 GROUP BY $1, id ORDER BY $1, id;
EXECUTE sorted(1);
PREPARE padded(bpchar, text) AS SELECT id FROM t WHERE c = $1 OR c = $2 ORDER BY id;
EXECUTE padded('c1  ', 'c2 ');

-- An expression that is not evaluated raises no error.
PREPARE guarded(int, text) AS
    SELECT CASE WHEN $1 <> 0 THEN 6 / $1 END AS quotient, CASE WHEN $2 ~ '^\d+$' THEN $2::int END AS number FROM t WHERE id = 1;
EXECUTE guarded(0, 'x');
EXECUTE guarded(2, '7');
PREPARE divided(int) AS SELECT 6 / $1 FROM t;
EXECUTE divided(0);
PREPARE renamed(text, int) AS UPDATE t SET s = $1 WHERE id = $2;
EXECUTE renamed('too long', 1);
-- PostgreSQL's custom plans raise these errors while planning, so its generic plans give the reference.
PREPARE reference AS SELECT set_config('plan_cache_mode',
    CASE WHEN version() LIKE '%Cairn%' THEN 'force_custom_plan' ELSE 'force_generic_plan' END, false) IS NOT NULL AS done;
EXECUTE reference;
EXECUTE renamed('too long', 99);
PREPARE untaken(int) AS SELECT sum(CASE WHEN id > 99 THEN 1 / $1 ELSE 1 END) FROM t;
EXECUTE untaken(0);
PREPARE unwritten(int) AS INSERT INTO t (id, a) VALUES (99, 0) ON CONFLICT (id) DO UPDATE SET a = 1 / $1;
EXECUTE unwritten(0);
DELETE FROM t WHERE id = 99;
SET plan_cache_mode = force_custom_plan;

-- Enums and domains.
PREPARE moods(mood, mood[]) AS SELECT id, m, $1 FROM t WHERE m > $1 OR m = ANY ($2) ORDER BY id;
EXECUTE moods('fine', '{sad}');
EXECUTE moods(NULL, '{fine}');
ALTER TYPE mood RENAME VALUE 'glad' TO 'happy';
EXECUTE moods('happy', '{happy}');
PREPARE checked(positive) AS SELECT id FROM t WHERE id = $1;
EXECUTE checked(2);
EXECUTE checked(0);
EXECUTE checked(NULL);
CREATE INDEX ON t (s);
EXECUTE checked(0);
PREPARE converted(int) AS SELECT id FROM t WHERE id = $1::positive;
EXECUTE converted(1);
EXECUTE converted(-1);
PREPARE coded AS SELECT id FROM t WHERE s = $1::code;
EXECUTE coded('s1');
EXECUTE coded('s1 and more');

-- Equal values do not make different expressions one grouping key, as they do in PostgreSQL's custom plans.
EXECUTE reference;
PREPARE keys(int, int) AS
    SELECT a + $1 AS x, a + $2 AS y, count(*) FROM t WHERE a = 1 GROUP BY GROUPING SETS ((a + $1), (a + $2)) ORDER BY 1, 2;
EXECUTE keys(1, 1);
PREPARE beside(int) AS SELECT a + $1 AS x, a + 1 AS y FROM t WHERE a = 1 GROUP BY a, ROLLUP (a + 1) ORDER BY 1, 2;
EXECUTE beside(1);
PREPARE nested(int) AS
    SELECT a + $1 + (SELECT max(id) FROM t) AS x FROM t GROUP BY a + $1 + (SELECT max(id) FROM t) ORDER BY 1;
EXECUTE nested(1);
SET plan_cache_mode = force_custom_plan;

-- The binder copies a call for each of its fields. The copies still match the grouping key.
CREATE FUNCTION pair(i int, OUT x int, OUT y int) IMMUTABLE LANGUAGE sql AS 'SELECT i, i + 1';
PREPARE fields(int) AS SELECT (pair(a + $1)).*, count(*) FROM t GROUP BY a + $1 ORDER BY 1;
EXECUTE fields(1);
EXECUTE fields(NULL);
PREPARE members(text) AS SELECT (json_each_text(($1 || a || '}')::json)).value FROM t GROUP BY $1 || a ORDER BY 1;
EXECUTE members('{"a":');

-- A literal keeps the meaning that it had when the statement was prepared.
PREPARE since(int) AS SELECT min(id) FROM t WHERE at >= '2012-01-02 00:00' AND id > $1;
SET TIME ZONE 'Asia/Tokyo';
EXECUTE since(0);
SET TIME ZONE 9;
PREPARE since_east(int) AS SELECT min(id) FROM t WHERE at >= '2012-01-02 00:00' AND id > $1;
SET TIME ZONE -9;
EXECUTE since_east(0);
SET TIME ZONE 'UTC';
-- In 2012, MSK was four hours ahead of UTC.
PREPARE zoned(text, timestamptz) AS
    SELECT id, extract(hour FROM $2 AT TIME ZONE $1) AS hour FROM t WHERE extract(hour FROM at AT TIME ZONE $1) = 4;
EXECUTE zoned('MSK', '2012-01-01 00:00+00');

-- A loop's query keeps the values that its variables had at the start. The next run sees the new ones.
CREATE FUNCTION walk(wanted int) RETURNS text LANGUAGE plpgsql AS $$
DECLARE r record; seen text := ''; prefix text := 'a';
BEGIN
    FOR round IN 1..3 LOOP
        FOR r IN SELECT prefix || id AS name FROM t WHERE wanted IS NULL OR a = wanted ORDER BY id LOOP
            seen := seen || ' ' || r.name;
            wanted := nullif(round + 1, 3);
            prefix := chr(97 + round);
        END LOOP;
    END LOOP;
    RETURN seen;
END $$;
SELECT walk(1), walk(2);
CREATE FUNCTION depth(n int) RETURNS bigint LANGUAGE plpgsql AS $$
BEGIN RETURN (SELECT coalesce(sum(1 + depth(id)), 0) FROM t WHERE id < n); END $$;
SELECT depth(5);
CREATE FUNCTION feeling(mood) RETURNS SETOF int STABLE LANGUAGE sql AS 'SELECT id FROM t WHERE m = $1 ORDER BY id';
SELECT m, feeling(m) FROM unnest('{sad,NULL,happy}'::mood[]) m;

-- The transaction's own schema changes.
BEGIN;
ALTER TABLE t ALTER a TYPE bigint;
CREATE TEMP TABLE scratch AS SELECT id FROM t;
PREPARE fresh(int) AS SELECT id FROM scratch JOIN t USING (id) WHERE $1 IS NULL OR a = $1 ORDER BY id;
EXECUTE fresh(2);
ROLLBACK;
EXECUTE optional(2, 9);
