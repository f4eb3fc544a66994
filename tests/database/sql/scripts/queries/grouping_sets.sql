-- ROLLUP, CUBE, GROUPING SETS and grouping().
CREATE TABLE sale (id int PRIMARY KEY, shop text, item text, n int);
INSERT INTO sale VALUES (1, 'a', 'x', 1), (2, 'a', 'y', 2), (3, 'b', 'x', 2), (4, NULL, 'x', 0);
SELECT shop, item, grouping(shop, item), sum(n) FROM sale GROUP BY ROLLUP (shop, item) ORDER BY 3, 1, 2;
SELECT shop, item, grouping(item, shop), avg(n) FROM sale GROUP BY CUBE (1, 2) ORDER BY 3, 1, 2;
SELECT shop, item, n, count(*) FROM sale GROUP BY item, GROUPING SETS (ROLLUP ((shop, n)), (), n) ORDER BY 1, 2, 3, 4;
SELECT shop, item FROM sale GROUP BY (shop, item) ORDER BY 1, 2;
SELECT shop, grouping(shop) FROM sale GROUP BY shop ORDER BY 1;
SELECT rollup, cube, grouping FROM (VALUES (1, 2, 3)) v (rollup, cube, grouping) GROUP BY rollup, cube, grouping;
-- each empty set has a row, even without input
SELECT shop, grouping(shop), count(*), count(1), array_agg(n) FROM sale WHERE n > 9 GROUP BY GROUPING SETS ((), shop, ());
SELECT count(*) FROM sale WHERE false GROUP BY item, ROLLUP (shop);
SELECT min(id), max(id) FROM sale GROUP BY GROUPING SETS ((), ());
SELECT 1 GROUP BY ();
SELECT i, ARRAY(SELECT count(*) FROM sale WHERE n = i GROUP BY ROLLUP (shop) ORDER BY 1) FROM generate_series(4, 1, -1) i;
-- aggregates see the values of omitted keys
SELECT n, sum(n), count(DISTINCT n), sum(4 / n) FILTER (WHERE n > 0), string_agg(item, '' ORDER BY id DESC),
    percentile_cont(0.5) WITHIN GROUP (ORDER BY n) FROM sale GROUP BY ROLLUP (n) ORDER BY 1;
CREATE SEQUENCE calls;
SELECT count(nextval('calls')) FILTER (WHERE nextval('calls') > 0) FROM sale GROUP BY CUBE (item) ORDER BY 1;
SELECT currval('calls');
-- equal and constant keys
SELECT n AS x, n AS y FROM sale GROUP BY x, ROLLUP (y) ORDER BY 1, 2;
WITH g AS MATERIALIZED (SELECT x, y FROM (SELECT n AS x, n AS y FROM sale) s GROUP BY GROUPING SETS (x, y))
SELECT * FROM g ORDER BY 1, 2;
SELECT 1 AS k, 1 AS other, max(n) + 1 FROM sale GROUP BY ROLLUP (k) ORDER BY 1;
SELECT k, 'all' AS other, count(*) FROM (SELECT 'all' AS k FROM sale) s GROUP BY ROLLUP (k) ORDER BY 1;
SELECT n % 2, n + 1, grouping(n % 2) FROM sale GROUP BY GROUPING SETS (n % 2, n) ORDER BY 1, 2;
CREATE TABLE totals (label varchar(9), k bigint, total int);
INSERT INTO totals SELECT 'all', 1, sum(n) FROM sale GROUP BY ROLLUP (1, 2);
SELECT * FROM totals ORDER BY 1, 2;
-- above the grouping
SELECT shop, sum(n), rank() OVER (PARTITION BY grouping(shop) ORDER BY sum(n)) FROM sale GROUP BY ROLLUP (shop) ORDER BY grouping(shop), 1;
SELECT sum(n) FROM sale GROUP BY ROLLUP (shop) HAVING shop IS NULL AND grouping(shop) BETWEEN 0 AND 1 ORDER BY 1;
SELECT (SELECT item), (SELECT grouping(item)) FROM sale GROUP BY ROLLUP (item) ORDER BY 1;
SELECT grouping((SELECT n)), count(*) FROM sale GROUP BY ROLLUP ((SELECT n)) ORDER BY 1, 2;
SELECT id, sum(n) FROM sale GROUP BY ROLLUP (id) ORDER BY id DESC LIMIT 2;
SELECT id, shop, item FROM sale GROUP BY id, ROLLUP (item) ORDER BY 1, 3 LIMIT 3;
CREATE VIEW report AS SELECT item, shop, grouping(shop), sum(n) FROM sale GROUP BY item, ROLLUP (shop);
SELECT * FROM report WHERE shop IS NULL AND item = 'x' ORDER BY 3;
ALTER TABLE sale RENAME shop TO store;
SELECT count(*) FROM report WHERE grouping = 1;
-- many batches, spilled
SET work_mem = '64kB';
SELECT g, count(*), sum(s), count(a) FROM (SELECT grouping(a, b) AS g, a, sum(i) FILTER (WHERE i % 3 > 0) AS s
    FROM (SELECT i, (i % 2500)::text AS a, i % 7 AS b FROM generate_series(1, 6000) i) r GROUP BY CUBE (a, b)) c GROUP BY g ORDER BY g;
RESET work_mem;
-- errors and limits
SELECT item FROM sale GROUP BY ROLLUP (id);
SELECT item, grouping(item) FROM sale GROUP BY id;
SELECT grouping(n) FROM sale;
SELECT n FROM sale WHERE grouping(n) = 0 GROUP BY n;
SELECT n FROM sale GROUP BY ROLLUP (grouping(n));
SELECT sum(grouping(n)) FROM sale GROUP BY n;
SELECT 1 FROM sale GROUP BY ROLLUP ();
SELECT 1 FROM sale GROUP BY ROLLUP (n) FOR UPDATE;
SELECT count(*) FROM (SELECT FROM sale GROUP BY CUBE (n, n, n, n, n, n, n, n, n, n, n, n)) s;
SELECT 1 FROM sale GROUP BY CUBE (n, n, n, n, n, n, n, n, n, n, n, n, n);
\set VERBOSITY sqlstate
SELECT 1 FROM sale GROUP BY CUBE (n, n, n, n, n, n, n, n, n, n, n, n), ROLLUP (id);
SELECT grouping(n, n, n, n, n, n, n, n, n, n, n, n, n, n, n, n, n, n, n, n, n, n, n, n, n, n, n, n, n, n, n, n) FROM sale GROUP BY n;
