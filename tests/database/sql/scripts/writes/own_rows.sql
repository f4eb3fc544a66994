-- A statement does not read what it writes, even by a scan that begins after its first rows are written.
CREATE TABLE h (id int PRIMARY KEY, x int);
INSERT INTO h SELECT i, i FROM generate_series(1, 3000) i;
BEGIN;
INSERT INTO h SELECT id + 10000, x FROM h UNION ALL SELECT id + 20000, x FROM h;
ROLLBACK;
BEGIN;
INSERT INTO h SELECT id + 10000, x FROM h UNION ALL SELECT id + 20000, x FROM h WHERE id IN (1, 10001);
ROLLBACK;
BEGIN;
INSERT INTO h SELECT i + 10000, c FROM generate_series(1, 3000) i, LATERAL (SELECT count(*) c FROM h WHERE id = i + 8000) z;
SELECT sum(x) FROM h;
ROLLBACK;
BEGIN;
INSERT INTO h SELECT i + 10000, h.x FROM generate_series(1, 3000) i LEFT JOIN h ON h.id = i + 8000;
SELECT count(x) FROM h;
ROLLBACK;
-- Nor by keys that it asks for after its first page of them.
SELECT array_agg(i) AS keys FROM generate_series(1, 9000) i \gset
BEGIN;
\set ECHO none
INSERT INTO h SELECT id + 3000, x FROM h WHERE id = ANY (:'keys');
\set ECHO queries
SELECT count(*) FROM h;
ROLLBACK;
-- Nor in a row that an index leads to after ON CONFLICT has changed it.
CREATE TABLE c (id int PRIMARY KEY, x int, n int);
CREATE INDEX ON c (x);
INSERT INTO c SELECT i, 1, 0 FROM generate_series(1, 3000) i;
INSERT INTO c SELECT id + 1500, 2, n FROM c WHERE x = 1 ON CONFLICT (id) DO UPDATE SET n = excluded.n + 1;
SELECT count(*), sum(n) FROM c;
