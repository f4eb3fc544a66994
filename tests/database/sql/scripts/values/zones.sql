-- A moment in quotes means what it meant to the session that wrote it down.
SET timezone = 'Europe/Berlin';
CREATE TABLE shift (id int PRIMARY KEY, who text, at timestamptz CHECK (at >= '2023-01-01'), late bool GENERATED ALWAYS AS (at >= timestamptz '2023-07-01') STORED);
ALTER TABLE shift ADD CHECK (at <> ALL ('{2023-03-01, 2023-04-01}')), ADD early bool GENERATED ALWAYS AS (at < '2023-01-01 00:45') STORED;
CREATE UNIQUE INDEX once ON shift (who) WHERE at >= '2023-07-01';
CREATE UNIQUE INDEX apart ON shift (who, (at IN ('2023-05-01', '2023-06-01'))) WHERE id > 10;
CREATE VIEW summer AS SELECT id, timestamptz '2023-07-01' AS since FROM shift WHERE at BETWEEN '2023-07-01' AND $$2023-09-01$$;
INSERT INTO shift VALUES (1, 'a', '2023-01-01 00:30'), (2, 'a', '2023-07-01 00:30') RETURNING *;
INSERT INTO shift VALUES (3, 'a', '2023-07-01 00:40');
INSERT INTO shift VALUES (4, 'b', '2023-03-01');
INSERT INTO shift VALUES (11, 'c', '2023-05-01'), (12, 'c', '2023-05-02');
SET timezone = 'America/New_York';
SELECT * FROM summer;
INSERT INTO shift VALUES (5, 'd', '2022-12-31 18:00') RETURNING *;
INSERT INTO shift VALUES (6, 'd', '2022-12-31 17:59');
-- 'now' is when the view was made.
CREATE VIEW made AS SELECT 'now'::timestamp AS at;
CREATE TABLE seen AS SELECT * FROM made;
SELECT made.at = seen.at FROM made, seen;
CREATE VIEW spelled AS SELECT ' now'::time AS a, '{now}'::time[] AS b, '(now)'::time AS c, 'now()'::timestamp AS d;
CREATE TABLE spelled_seen AS TABLE spelled;
SELECT v.a = t.a, v.b = t.b, v.c = t.c, v.d = t.d FROM spelled v, spelled_seen t;
SELECT 'now()'::timestamptz = now(), 'now()'::date = current_date;
-- JSON shows moments in the session's zone, wherever they come from.
SELECT to_json(timestamptz '2023-07-01'), jsonb_build_array(timestamptz '2023-07-01'), array_to_json('{2023-07-01}'::timestamptz[]);
SELECT json_agg(at ORDER BY id), jsonb_agg(ARRAY[at] ORDER BY id), jsonb_object_agg(at, at) FROM shift;
SELECT json_agg(at) OVER (ORDER BY id), json_build_object(at, 1, at::timestamp, 2) FROM shift WHERE id < 3 ORDER BY id;
SELECT count(*) FROM shift WHERE to_jsonb(at) = '"2023-06-30T18:30:00-04:00"';
CREATE INDEX ON shift (to_jsonb(at));
SET TIME ZONE 'America/New_York';
SELECT max(t + interval '1 day'), max(t + interval '24 hours') FROM (VALUES (timestamptz '2024-03-09 12:00')) v (t);
SELECT max(t + interval '1 month'), max(t + interval '30 days') FROM (VALUES (date '2024-01-01')) v (t);
SELECT max(a || '{1.0}'), max(a || '{1}') FROM (VALUES (ARRAY[0.5])) v (a);
CREATE TABLE stamp (id int PRIMARY KEY, at timestamptz);
INSERT INTO stamp VALUES (1, '2024-01-31 03:00Z');
SELECT id FROM stamp WHERE at || '' LIKE '2024-01-30%';
SELECT min(concat(at)), min(array_to_string(ARRAY[at], ',')) FROM stamp;
SELECT 'at ' || timestamptz '2024-01-31 03:00Z', quote_literal(timestamptz '2024-01-31 03:00Z');
CREATE INDEX ON stamp ((at || ''));
SELECT make_timestamptz(2024, 1, 2, 3, 4, 5, z) FROM unnest(ARRAY['+02', '-0330', '+05:30', 'UTC+2']) z;
-- A zone does not lead out of the calendar.
SET TIME ZONE 'America/New_York';
SELECT timestamptz '294276-12-31 20:00Z' AT TIME ZONE interval '500000 hours';
SELECT timestamptz '294276-12-31 20:00Z' AT TIME ZONE 'Asia/Tokyo';
SELECT timestamp '294276-12-31 20:00' AT TIME ZONE 'America/New_York';
SELECT timestamp '294276-12-31 20:00' > now();
