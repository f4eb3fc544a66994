-- Queries within expressions: one value, EXISTS, IN, ANY, ALL; with values of the queries around them.
CREATE TABLE t (id int PRIMARY KEY, a int, s text);
CREATE TABLE u (id int PRIMARY KEY, a int, x text);
CREATE TABLE v (a int, b int, PRIMARY KEY (a, b));
INSERT INTO t VALUES (1, 1, 'a'), (2, 2, 'b'), (3, NULL, 'c'), (4, 2, 'd'), (5, 7, 'e');
INSERT INTO u VALUES (1, 2, 'x'), (2, 2, 'y'), (3, NULL, 'z'), (4, 9, 'w');
INSERT INTO v VALUES (1, 1), (2, 1), (9, 9), (9, 10);
-- one value
SELECT (SELECT 1), (SELECT max(id) FROM t), (SELECT id FROM t WHERE id = 99), (SELECT 'a') || 'b';
SELECT id, (SELECT count(*) FROM u WHERE u.a = t.a) AS n FROM t ORDER BY id;
SELECT id, (SELECT x FROM u WHERE u.id = t.id) FROM t ORDER BY id;
SELECT id FROM t WHERE a = (SELECT max(a) FROM u WHERE u.id < t.id) ORDER BY id;
SELECT id FROM t WHERE id = (SELECT max(id) FROM u);
SELECT id, CASE WHEN id < 3 THEN (SELECT min(x) FROM u WHERE u.a = t.a) ELSE (SELECT 'big' WHERE t.id > 4) END FROM t ORDER BY id;
SELECT (SELECT id FROM t);
SELECT CASE WHEN id = 0 THEN (SELECT id FROM t) END FROM u ORDER BY id;
SELECT t.id, (SELECT u.id FROM u WHERE u.a = t.a) FROM t;
SELECT (SELECT 1, 2);
SELECT (SELECT 1 FROM t WHERE nix = 1);
SELECT (SELECT q.id FROM t) FROM t AS x;
SELECT 1 + (SELECT 'a'::text);
SELECT sum((SELECT count(*) FROM u WHERE u.a = t.a)) FROM t;
SELECT a, (SELECT count(*) FROM u WHERE u.a = t.a) FROM t GROUP BY a ORDER BY a;
SELECT a, (SELECT count(*) FROM u WHERE u.a = t.id) FROM t GROUP BY a ORDER BY a;
SELECT count(*) FROM t HAVING count(*) > (SELECT count(*) FROM u);
SELECT id FROM t ORDER BY (SELECT count(*) FROM u WHERE u.a = t.a) DESC, id;
SELECT id FROM t ORDER BY id LIMIT (SELECT 2) OFFSET (SELECT min(id) FROM t);
SELECT id FROM t LIMIT (SELECT t.id);
-- EXISTS
SELECT id FROM t WHERE EXISTS (SELECT 1 FROM u WHERE u.a = t.a) ORDER BY id;
SELECT id FROM t WHERE NOT EXISTS (SELECT FROM u WHERE u.a = t.a AND u.id > t.id) ORDER BY id;
SELECT id FROM t WHERE EXISTS (SELECT 1 FROM u WHERE u.a = t.a) OR id = 5 ORDER BY id;
SELECT EXISTS (SELECT 1 FROM t WHERE id = 9), NOT EXISTS (SELECT 1);
-- IN and its NULLs
SELECT id FROM t WHERE a IN (SELECT a FROM u) ORDER BY id;
SELECT id FROM t WHERE a NOT IN (SELECT a FROM u) ORDER BY id;
SELECT id FROM t WHERE a NOT IN (SELECT a FROM u WHERE a IS NOT NULL) ORDER BY id;
SELECT id, a IN (SELECT a FROM u), a NOT IN (SELECT a FROM u WHERE id < 3), a IN (SELECT a FROM u WHERE id > 99) FROM t ORDER BY id;
SELECT id FROM t WHERE id IN (SELECT u.id FROM u WHERE u.a = t.a) ORDER BY id;
SELECT id FROM t WHERE (id, a) IN (SELECT id, a FROM u) ORDER BY id;
SELECT id, (id, a) NOT IN (SELECT id, a FROM u) FROM t ORDER BY id;
SELECT '2' IN (SELECT id FROM t), 2.0 IN (SELECT id FROM t);
SELECT 1 IN (SELECT 1, 2);
SELECT (1, 2) IN (SELECT 1);
SELECT 'x' IN (SELECT 1);
SELECT 1 IN (SELECT 'a'::text);
-- ANY, SOME, ALL
SELECT id, a < ANY (SELECT a FROM u), a <> ALL (SELECT a FROM u WHERE id < 3), a >= ALL (SELECT a FROM u WHERE id > 9), s = SOME (SELECT x FROM u) FROM t ORDER BY id;
SELECT (1, 2) < ANY (SELECT a, b FROM v), (9, 9) >= ALL (SELECT a, b FROM v), (1, 2) <> ALL (SELECT a, b FROM v);
SELECT (1, 2) = (SELECT 1, 2), (1, 2) < (SELECT 1, 3), (1, 2) = (SELECT 1, 2 WHERE false);
SELECT (1, 2) = (SELECT a, b FROM v);
SELECT 1 + ANY (SELECT 1);
-- deeper
SELECT id, (SELECT max(b) FROM v WHERE v.a IN (SELECT u.a FROM u WHERE u.id <= t.id)) FROM t ORDER BY id;
SELECT id FROM t WHERE EXISTS (SELECT 1 FROM u WHERE NOT EXISTS (SELECT 1 FROM v WHERE v.a = u.a AND v.b <= t.id)) ORDER BY id;
SELECT id, (SELECT q.n FROM (SELECT count(*) AS n FROM u WHERE u.a = t.a) AS q) FROM t ORDER BY id;
SELECT t.id, q.n FROM t, (SELECT count(*) AS n FROM u WHERE u.a = t.a) AS q;
SELECT id, (SELECT sum(column1) FROM (VALUES (t.id), (t.a)) AS q) FROM t ORDER BY id;
SELECT t.id, u.id FROM t LEFT JOIN u ON u.a = (SELECT max(b) FROM v WHERE v.a = t.a) + 1 ORDER BY t.id, u.id;
SELECT t.id, u.id FROM t JOIN u ON EXISTS (SELECT 1 FROM v WHERE v.a = t.a AND v.a = u.a) ORDER BY t.id, u.id;
-- in statements that write
UPDATE t SET a = (SELECT max(id) FROM u WHERE u.a = t.a) WHERE id IN (SELECT a FROM u);
INSERT INTO t VALUES ((SELECT max(id) + 1 FROM t), 3, 'n'), (7, (SELECT count(*) FROM t), 'm');
DELETE FROM t WHERE NOT EXISTS (SELECT 1 FROM u WHERE u.id = t.id) AND id < 6;
SELECT * FROM t ORDER BY id;
CREATE TABLE w (a int DEFAULT (SELECT 1));
-- a row that meets several rows of the query comes out once
CREATE TABLE many AS SELECT generate_series(1, 3000) AS n;
CREATE TABLE few (x int, y int);
INSERT INTO few VALUES (3, 2), (3, 1), (2, 1);
ANALYZE many, few;
SELECT n FROM many WHERE EXISTS (SELECT FROM few WHERE x = y + n) ORDER BY n;
SELECT n FROM many WHERE EXISTS (SELECT FROM few WHERE y + n = x) ORDER BY n;
-- OFFSET counts the rows that meet one row around the query
SELECT n FROM many WHERE EXISTS (SELECT FROM few WHERE x = n OFFSET 1) ORDER BY n;
-- queries that cannot be read once and joined
SELECT n FROM many WHERE EXISTS (SELECT x FROM few WHERE x = n UNION SELECT x FROM few WHERE y = n) ORDER BY n;
SELECT n FROM many WHERE n < 5 AND NOT EXISTS (SELECT 3 INTERSECT SELECT sum(x) FROM few WHERE y = n) ORDER BY n;
SELECT n FROM many WHERE EXISTS (WITH c AS MATERIALIZED (SELECT x FROM few WHERE x = n) SELECT FROM c) ORDER BY n;
SELECT n FROM many WHERE EXISTS (SELECT generate_series(3, x) FROM few WHERE x = n) ORDER BY n;
SELECT n FROM many WHERE EXISTS (SELECT DISTINCT ON (y) x, y FROM few WHERE x = n) ORDER BY n;
-- a query that begins with a parenthesis
SELECT 1 IN ((SELECT 2) UNION SELECT 1), 3 <> ALL ((SELECT x FROM few) EXCEPT (SELECT 3)), 2 = ANY ((SELECT x FROM few));
SELECT 2 IN ((SELECT 1), 2), (2, 1) NOT IN ((SELECT x, y FROM few) ORDER BY 1 LIMIT 1), 2 = ANY ((SELECT ARRAY[2])::int[]);
