-- The output styles of DateStyle and IntervalStyle, also in stored and pushed-down expressions.
\set VERBOSITY sqlstate
CREATE TABLE moment (id int PRIMARY KEY, d date, t timestamp, z timestamptz);
INSERT INTO moment SELECT n, v::date, v::timestamp, v::timestamptz FROM unnest(ARRAY['2020-02-03 04:05:06.5',
  '1997-07-17 23:00', '0044-03-15 12:00 BC', '12345-01-02', 'infinity']) WITH ORDINALITY u(v, n);
PREPARE folded AS SELECT date '2020-02-03'::text, concat(timestamp '2020-02-03'), '-1 2:03'::text::interval < '-1 day';
EXECUTE folded;
SET timezone = 'Europe/Berlin';
SET datestyle = 'SQL';
SHOW datestyle;
SELECT d, t, z, t::time, ARRAY[t] FROM moment ORDER BY id;
SET datestyle = 'SQL, DMY';
SHOW datestyle;
SELECT d, t, z, t::time, ARRAY[t] FROM moment ORDER BY id;
SET datestyle = 'Postgres';
SHOW datestyle;
SELECT d, t, z, t::time, ARRAY[t] FROM moment ORDER BY id;
SET datestyle = 'Postgres, YMD';
SHOW datestyle;
SELECT d, t, z, t::time, ARRAY[t] FROM moment ORDER BY id;
SET datestyle = 'German, MDY';
SHOW datestyle;
SELECT d, t, z, t::time, ARRAY[t] FROM moment ORDER BY id;
SET datestyle = 'German';
SHOW datestyle;
SELECT d, t, z, t::time, ARRAY[t] FROM moment ORDER BY id;
EXECUTE folded;
SELECT to_json(m), json_build_object(d, ARRAY[z]) FROM moment m WHERE id = 1;
SELECT count(*), max(t::text) FROM moment WHERE d::text = '03.02.2020';
COPY (SELECT * FROM moment WHERE id = 2) TO STDOUT;
SET TIME ZONE 'UTC';
SELECT z, z::text::timestamptz = z FROM moment WHERE id = 1;
SET TIME ZONE 'Asia/Kathmandu';
SELECT z, z::text::timestamptz = z FROM moment WHERE id = 1;
SET TIME ZONE -3;
SELECT z, z::text::timestamptz = z FROM moment WHERE id = 1;
SET TIME ZONE INTERVAL '+05:30' HOUR TO MINUTE;
SELECT z, z::text::timestamptz = z FROM moment WHERE id = 1;
SET datestyle = 'SQL, ISO';
SET datestyle = 'MDY, DMY';
CREATE TABLE span (id int PRIMARY KEY, i interval);
INSERT INTO span SELECT n, v::interval FROM unnest(ARRAY['0', '1 year 2 mons', '-14 mons', '1 day', '-1 day -2:03:04.5',
  '-1 day +2:03', '1 mon -1 day 1 sec', '-1 mon -1 day', '-0.5 sec', '-1 sec', '1 day -1 sec', '100:01:01.25']) WITH ORDINALITY u(v, n);
SET intervalstyle = postgres_verbose;
SELECT i, to_json(i), i::text::interval = i FROM span ORDER BY id;
SET intervalstyle = sql_standard;
SELECT i, to_json(i), i::text::interval = i FROM span ORDER BY id;
SELECT interval '-1 2:03', interval '-1 +2:03', interval '-1-2 3 4:05', interval '-1 day 2 hours ago', interval '1 -2:03';
EXECUTE folded;
SELECT count(*) FROM span WHERE i::text = '1-2';
SELECT count(*) FROM span WHERE ('-1 ' || id || ':00')::interval < '-1 day';

-- Constants keep the meaning that they had when they were stored.
CREATE TABLE kept (d date DEFAULT '03.02.2020' CHECK (d < '04.02.2020'), z timestamptz DEFAULT '03.02.2020 10:00',
  i interval DEFAULT '-1 2:03' CHECK (i < '-1 2:00'), j interval DEFAULT 2 * interval '-1 2:03');
CREATE VIEW styled AS SELECT date '03.02.2020' AS d, timestamptz '03.02.2020' AS z, interval '-1 2:03' AS i;
INSERT INTO kept DEFAULT VALUES;
RESET ALL;
INSERT INTO kept DEFAULT VALUES;
INSERT INTO kept (d) VALUES ('2020-03-01');
INSERT INTO kept (i) VALUES ('-1 day');
SELECT * FROM kept, styled;
CREATE VIEW plain AS SELECT interval '-1 2:03' AS i;
CREATE TABLE plain_default (i interval DEFAULT '-1 2:03');
CREATE FUNCTION plain_body(i interval DEFAULT '-1 2:03') RETURNS interval RETURN i + interval '-1 2:03';
SET intervalstyle = sql_standard;
SELECT *, plain_body() FROM plain;
INSERT INTO plain_default DEFAULT VALUES RETURNING i;
CREATE TABLE copied (LIKE plain_default INCLUDING ALL);
INSERT INTO copied DEFAULT VALUES RETURNING i;
