-- Values and statements at the edge of what is valid.
\set VERBOSITY sqlstate
CREATE TABLE sale (price int);
INSERT INTO sale VALUES (3), (4);
SELECT (SELECT min(s.price) FILTER (WHERE avg(s.price) > 1)) FROM sale s;
SELECT (SELECT (SELECT count(*) FILTER (WHERE count(s.price) > 0))) FROM sale s;
SELECT (SELECT count(*) FILTER (WHERE max(s.price) > t.price) FROM sale t) FROM sale s;
-- RANGE frames
SELECT k, count(*) OVER (ORDER BY k RANGE BETWEEN CURRENT ROW AND 60 FOLLOWING),
       count(*) OVER (ORDER BY k RANGE BETWEEN 1 FOLLOWING AND UNBOUNDED FOLLOWING),
       count(*) OVER (ORDER BY k DESC RANGE BETWEEN 9223372036854775807 PRECEDING AND 1 PRECEDING),
       count(*) OVER (ORDER BY k RANGE BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING)
FROM unnest('{-9223372036854775808,100,130,9223372036854775807,NULL}'::bigint[]) k ORDER BY 1;
SELECT k, count(*) OVER (ORDER BY k RANGE BETWEEN CURRENT ROW AND 1e308 FOLLOWING) FROM unnest('{0,1.7e308,inf}'::float8[]) k ORDER BY 1;
SELECT k, count(*) OVER (ORDER BY k RANGE '1 day 1 hour' PRECEDING) FROM unnest('{00:30,01:00,23:00}'::time[]) k ORDER BY 1;
SELECT k, count(*) OVER (ORDER BY k RANGE BETWEEN CURRENT ROW AND '1 mon -29 days' FOLLOWING)
FROM unnest('{2021-01-31,2021-02-01,2021-03-01}'::date[]) k ORDER BY 1;
SELECT count(*) OVER (ORDER BY k RANGE -1 PRECEDING) FROM unnest('{1e20}'::float8[]) k;
-- An index on intervals of more days than an integer counts
CREATE TABLE span (length interval PRIMARY KEY, copy interval UNIQUE);
INSERT INTO span SELECT i, i FROM unnest('{"2147483647 days 2147483647 mons 2562047788 hours", "-2147483648 days -2147483648 mons", 1}'::interval[]) i;
SELECT length FROM span ORDER BY length;
SELECT copy FROM span ORDER BY copy;
-- Catalog types in the binary format
\copy (SELECT 'pg_class'::regclass, pg_typeof(1), 'public'::regnamespace, ''::"char") TO PROGRAM 'od -An -tx1' (FORMAT binary)
SELECT pg_typeof(NULL), pg_typeof(1) = 'int4'::regtype, pg_typeof(1) = 'int8'::regtype, pg_typeof(1.5)::oid;
CREATE TABLE typed AS SELECT pg_typeof(1);
SELECT * FROM typed;
SELECT repeat('n', 70)::name = 'nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn';
-- Functions
SELECT (repeat('-', 10100000) || 'x1') ~ '[^a]\d';
SELECT substring('abcdefg' SIMILAR 'a*#"%#"g*' ESCAPE '#'), substring('a-b-c' SIMILAR '%-#"%#"' ESCAPE '#');
SELECT pg_size_pretty(10.5), pg_size_pretty(10736893951), pg_size_pretty(-10736893952), pg_size_pretty(11528652096115048447);
SELECT '23:59:60'::time, '2011-03-27 02:30 MSK'::timestamptz;
SELECT '23:59:60.01'::time;
SELECT date_bin('365000 days', timestamp '4400-01-01 BC', '4000-01-01 BC');
SELECT power('-inf'::float8, 3.5);
SELECT round(5.5e131071, -131072) > 0;
SELECT width_bucket(5, ARRAY[3, NULL]);
SELECT width_bucket(5, ARRAY[[1], [2]]);
SELECT json_object('{{a,b,c},{b,c,d}}');
SELECT array_agg('{}'::int[]);
