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
