-- WITH: names for queries, read once or by several, recursive ones, before statements that write.
CREATE TABLE t (id int PRIMARY KEY, parent int, s text);
INSERT INTO t VALUES (1, NULL, 'root'), (2, 1, 'a'), (3, 1, 'b'), (4, 2, 'aa'), (5, 4, 'aaa'), (6, 99, 'lost');
WITH x AS (SELECT id FROM t WHERE parent = 1) SELECT * FROM x ORDER BY id;
WITH x(n, m) AS (SELECT id, s FROM t) SELECT m FROM x WHERE n = 3;
WITH x AS (SELECT id FROM t), y AS (SELECT id + 1 AS next FROM x) SELECT x.id, y.next FROM x JOIN y ON x.id = y.next ORDER BY 1;
WITH x AS MATERIALIZED (SELECT count(*) AS n FROM t), y AS NOT MATERIALIZED (SELECT 1 AS one) SELECT a.n, b.n, one FROM x AS a, x AS b, y;
WITH t AS (SELECT 7 AS id) SELECT t.id, (SELECT count(*) FROM t) FROM t, public.t AS real WHERE real.id = 1;
SELECT id, (WITH x AS (SELECT t.id * 2 AS d) SELECT d + 1 FROM x) FROM t ORDER BY id LIMIT 2;
SELECT * FROM (WITH x AS (SELECT 1 AS a) SELECT a FROM x) AS q;
WITH x AS (SELECT 2 AS a UNION SELECT 1) SELECT a FROM x UNION ALL SELECT a FROM x ORDER BY a;
WITH x AS (SELECT 1), x AS (SELECT 2) SELECT * FROM x;
WITH x(a, b) AS (SELECT 1) SELECT * FROM x;
WITH x AS (SELECT 1) (WITH y AS (SELECT 2) SELECT * FROM x, y);
WITH x AS (SELECT nix) SELECT 1;
-- recursive
WITH RECURSIVE r AS (SELECT 1 AS n UNION ALL SELECT n + 1 FROM r WHERE n < 5) SELECT * FROM r;
WITH RECURSIVE r(n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM r) SELECT n FROM r LIMIT 3;
WITH RECURSIVE tree AS (SELECT id, s AS path FROM t WHERE parent IS NULL UNION ALL SELECT t.id, path || '/' || t.s FROM t JOIN tree ON t.parent = tree.id) SELECT * FROM tree ORDER BY id;
WITH RECURSIVE up(id, parent) AS (SELECT id, parent FROM t WHERE id = 5 UNION SELECT t.id, t.parent FROM up, t WHERE t.id = up.parent) SELECT id FROM up ORDER BY id;
WITH RECURSIVE mod(n) AS (SELECT 0 UNION SELECT (n + 3) % 7 FROM mod) SELECT sum(n), count(*) FROM mod;
WITH RECURSIVE fib(a, b) AS (SELECT 0, 1 UNION ALL SELECT b, a + b FROM fib WHERE b < 50) SELECT a FROM fib;
WITH RECURSIVE r AS (SELECT 1 AS n UNION ALL SELECT n + 1 FROM r WHERE n < 3000) SELECT count(*), max(r.n), (SELECT sum(n) FROM r) FROM r;
WITH RECURSIVE plain AS (SELECT 1 AS a UNION SELECT 2) SELECT * FROM plain ORDER BY a;
SELECT id, (WITH RECURSIVE r AS (SELECT t.id AS n UNION ALL SELECT n - 1 FROM r WHERE n > 1) SELECT sum(n) FROM r) FROM t ORDER BY id;
WITH RECURSIVE r AS (SELECT 1 AS n UNION ALL SELECT n + 1 FROM r, r AS q) SELECT * FROM r;
WITH RECURSIVE r AS (SELECT 1 AS n UNION ALL SELECT 2 WHERE EXISTS (SELECT * FROM r)) SELECT * FROM r;
-- before statements that write
WITH x AS (SELECT max(id) + 1 AS id FROM t) INSERT INTO t SELECT id, 1, 'new' FROM x;
WITH x AS (SELECT id FROM t WHERE s = 'lost') UPDATE t SET parent = 1 FROM x WHERE t.id = x.id;
WITH x AS (SELECT 4 AS id) DELETE FROM t WHERE id IN (SELECT id FROM x);
SELECT * FROM t ORDER BY id;
WITH x AS (SELECT 1) CREATE TABLE y (a int);
