-- Queries that are asked for each row find their rows by a hash. NULLs and the order stay as they are.
CREATE TABLE t (id int PRIMARY KEY, a int, b bigint);
CREATE TABLE u (id int PRIMARY KEY, x int, y numeric);
INSERT INTO t VALUES (1, 1, 1), (2, 2, NULL), (3, NULL, 3), (4, 4, 4), (5, 5, 9), (6, NULL, NULL), (7, 1, 2);
INSERT INTO u VALUES (1, 1, 1.0), (2, 1, 1.00), (3, 2, 2), (4, NULL, 3), (5, 4, NULL), (6, 1, 7);
SELECT id, a IN (SELECT x FROM u), a IN (SELECT x FROM u WHERE x > 0), a IN (SELECT x FROM u WHERE false) FROM t ORDER BY id;
SELECT id, b IN (SELECT x FROM u WHERE x > 0), b IN (SELECT y FROM u WHERE y > 0), b + 0.0 IN (SELECT x FROM u WHERE x > 0) FROM t ORDER BY id;
SELECT id, (a, b) IN (SELECT x, y FROM u), (a, b) IN (SELECT x, y FROM u WHERE id < 4) FROM t ORDER BY id;
SELECT id FROM t WHERE (a, b) NOT IN (SELECT x, y FROM u) ORDER BY id;
SELECT id, ARRAY(SELECT y FROM u WHERE u.x = t.a AND u.id <> t.id) FROM t ORDER BY id;
SELECT id, (SELECT u.id FROM u WHERE t.a = u.x AND u.id > t.id ORDER BY u.id LIMIT 1) AS first FROM t ORDER BY id;
SELECT id, (SELECT count(*) FROM u WHERE u.x = t.a AND u.y = t.b) FROM t ORDER BY id;
WITH w AS MATERIALIZED (SELECT * FROM u) SELECT id, (SELECT sum(y) FROM w WHERE w.x = t.b) FROM t ORDER BY id;
-- A key is not computed for rows that another condition drops.
SELECT id, (SELECT count(*) FROM u WHERE u.id = t.id + 2 AND 4 / (u.x - 1) = t.a) FROM t WHERE id < 4 ORDER BY id;
-- Rows that were kept, and rows that come new, over several batches.
CREATE TABLE big AS SELECT i AS id, i % 1500 AS x FROM generate_series(1, 5000) i;
SELECT count(*), sum(n) FROM (SELECT (SELECT id FROM big WHERE x = g % 1600 AND id >= g ORDER BY id LIMIT 1) AS n FROM generate_series(1, 5000, 7) g) s;
SELECT count(*) FROM generate_series(1, 5000, 3) g WHERE g IN (SELECT id FROM big WHERE x < 1400) OR g = 1450;
-- NOT IN, with either side the larger one.
SELECT id FROM t WHERE a NOT IN (SELECT x FROM u) ORDER BY id;
SELECT id FROM t WHERE a NOT IN (SELECT x FROM u WHERE x > 1) ORDER BY id;
SELECT id FROM t WHERE a NOT IN (SELECT x FROM u WHERE x > 9) ORDER BY id;
SELECT id FROM t WHERE id IN (2, 3, 5) AND a NOT IN (SELECT x FROM u) ORDER BY id;
SELECT id FROM t WHERE id IN (2, 3, 5) AND a NOT IN (SELECT x FROM u WHERE x > 1) ORDER BY id;
SELECT id FROM t WHERE id IN (2, 3, 5) AND a NOT IN (SELECT x FROM u WHERE x > 9) ORDER BY id;
SELECT g, (SELECT count(*) FROM t WHERE a NOT IN (SELECT x FROM u) OR g = 0), (SELECT count(*) FROM (SELECT * FROM t WHERE id > g) s WHERE a NOT IN (SELECT x FROM u WHERE x < 3)) FROM generate_series(0, 3) g;
SET work_mem = '64kB';
CREATE TABLE wide AS SELECT i AS id, md5(i::text) AS s FROM generate_series(1, 4000) i;
SELECT count(*) FROM wide WHERE nullif(s, md5('1')) NOT IN (SELECT s FROM wide WHERE id % 3 = 0);
SELECT count(*) FROM wide WHERE s NOT IN (SELECT nullif(s, md5('3999')) FROM wide WHERE id % 3 = 0);
SELECT count(*) FROM wide WHERE id % 2 = 1 AND nullif(s, md5('1')) NOT IN (SELECT md5((id * 3)::text) FROM wide);
SELECT count(*) FROM wide WHERE id % 2 = 1 AND s NOT IN (SELECT md5(nullif(id * 3, 12000)::text) FROM wide);
RESET work_mem;
-- = ANY of an array that is computed; an empty one says something even about a NULL.
SELECT id FROM t WHERE id = ANY (ARRAY(SELECT x FROM u)) ORDER BY id;
SELECT id, a = ANY (ARRAY(SELECT x FROM u)), a <> ALL (string_to_array(current_setting('server_version_num'), ',')::int[]) FROM t ORDER BY id;
SELECT t.id, s.id FROM t, LATERAL (SELECT id FROM u WHERE u.id = ANY (ARRAY[t.a, t.a + 1, t.a])) s ORDER BY 1, 2;
SELECT id, id = ANY (array_agg(1) OVER (ORDER BY id ROWS BETWEEN 1 PRECEDING AND 1 PRECEDING) || 2) FROM t ORDER BY id;
SELECT t.id FROM t LEFT JOIN u ON u.id = t.id + 4 WHERE u.x <> ALL ('{}') ORDER BY 1;
SELECT t.id FROM t LEFT JOIN u ON u.id = t.id + 4 WHERE NOT u.x = ANY ('{}') ORDER BY 1;
-- What all arms of an OR say.
SELECT t.id, u.id FROM t LEFT JOIN u ON (t.a = u.x AND u.id = 1) OR (t.b = 4 AND t.a = u.x) ORDER BY 1, 2;
SELECT t.id, u.id FROM t JOIN u ON (t.a = u.x AND u.id = 1) OR (t.a = u.x AND u.id = 3) OR t.id = 6 ORDER BY 1, 2;
-- A row that is locked is tested again, also by the queries that were joined to find it.
SELECT id FROM t WHERE a IN (SELECT x FROM u) ORDER BY id FOR UPDATE;
SELECT id FROM t WHERE a NOT IN (SELECT x FROM u WHERE x > 1) ORDER BY id FOR UPDATE;
SELECT id FROM t WHERE NOT EXISTS (SELECT FROM u WHERE u.x = t.a) ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED;
SELECT id FROM t WHERE id IN (SELECT x FROM u WHERE id IN (SELECT p.id FROM t p WHERE p.b > 2)) ORDER BY id FOR UPDATE;
SELECT id FROM t WHERE id IN (SELECT n FROM (SELECT p.id AS n FROM t p LEFT JOIN u ON u.id = p.b WHERE u.x > 0) q) ORDER BY id FOR UPDATE;
