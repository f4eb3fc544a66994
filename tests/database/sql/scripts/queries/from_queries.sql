-- Views, subqueries in FROM and WITH queries: merged into their block, or handed its conditions and
-- spared unused outputs. Most statements here would have another answer if that went too far.
CREATE TABLE item (id int PRIMARY KEY, kind int, note text);
CREATE TABLE sale (id int PRIMARY KEY, item int, amount int);
CREATE INDEX ON sale (item);
INSERT INTO item VALUES (1, 1, '7'), (2, 1, 'x'), (3, 2, '9'), (4, NULL, NULL), (5, 0, 'y');
INSERT INTO sale VALUES (1, 1, 10), (2, 1, 20), (3, 3, NULL), (4, NULL, 5);
CREATE VIEW sold AS SELECT item.id, kind, amount, amount + 1 AS more FROM item JOIN sale ON sale.item = item.id;
CREATE VIEW totals AS SELECT item, sum(amount) AS total FROM sale GROUP BY item;
CREATE VIEW everything AS SELECT id::bigint, note FROM item UNION ALL SELECT id, 'sale' FROM sale;

-- Merged.
SELECT * FROM sold WHERE id = 1 ORDER BY amount;
SELECT a.id, b.more FROM sold a JOIN (SELECT * FROM sold WHERE more > 11) b USING (id) ORDER BY 1, 2;
SELECT more, count(*) FILTER (WHERE kind = 1) FROM sold GROUP BY more HAVING more > 0 ORDER BY 1;
SELECT five, 5, count(*) FROM (SELECT 5 AS five FROM item WHERE id > 9) q GROUP BY five;
SELECT id, has FROM (SELECT id, EXISTS (SELECT FROM sale WHERE item = item.id) AS has FROM item) q WHERE has ORDER BY 1;
SELECT id FROM (SELECT id, EXISTS (SELECT FROM sale WHERE item = item.id) AS has FROM item) q WHERE has ORDER BY 1;
SELECT q.one, l.x FROM (SELECT 1 AS one FROM item WHERE id < 3) q, LATERAL (SELECT q.one + 1 AS x) l;
SELECT count(*) FROM (SELECT id, generate_series(1, id) FROM item) q;

-- An outer join makes all of a query's outputs NULL, whatever they are computed from.
SELECT item.id, q.* FROM item LEFT JOIN (SELECT item, 1 AS one FROM sale) q ON q.item = item.id ORDER BY 1;
SELECT item.id, q.* FROM item LEFT JOIN (SELECT item, coalesce(amount, 0) FROM sale) q ON q.item = item.id ORDER BY 1, 3;
SELECT item.id, more FROM item LEFT JOIN sold ON sold.id = item.id ORDER BY 1, 2;
SELECT * FROM (SELECT id, kind IS NULL AS odd FROM item WHERE id > 2) a
    FULL JOIN (SELECT item FROM sale WHERE id > 1) b ON item = id ORDER BY 1, 3;
SELECT item.id, row_to_json(q) FROM item LEFT JOIN (SELECT item, amount FROM sale WHERE id > 1) q ON q.item = item.id
    ORDER BY 1;
SELECT id FROM (SELECT id FROM item) q WHERE row_to_json(q)::text = '{"id":2}';

-- What guards against an error still comes first.
SELECT * FROM (SELECT note::int AS n FROM item WHERE note ~ '^[0-9]$') q WHERE n > 8;
SELECT * FROM (SELECT kind FROM item WHERE kind + 0 <> 0 ORDER BY id) q WHERE 10 / kind > 5;
SELECT * FROM (SELECT kind FROM item GROUP BY kind HAVING kind <> 0) q WHERE 10 / kind > 5;
SELECT * FROM (SELECT kind FROM item EXCEPT SELECT 0) q WHERE 10 / kind > 5;

-- Outputs that nobody uses are not computed, unless they decide which rows there are.
SELECT id FROM (SELECT id, 1 / kind FROM item ORDER BY id LIMIT 9) q;
SELECT count(*) FROM (SELECT id, 1 / kind FROM item UNION ALL SELECT id, 1 FROM sale) q;
SELECT count(*) FROM (SELECT sum(1 / kind) FROM item) q;
SELECT kind FROM (SELECT DISTINCT kind, note FROM item) q ORDER BY 1;
SELECT id FROM (SELECT DISTINCT ON (kind) kind, id, note FROM item ORDER BY kind, note DESC) q ORDER BY 1;
SELECT count(*) FROM (SELECT DISTINCT ON (kind) kind, id FROM item) q;
SELECT kind FROM (SELECT kind, id FROM item UNION SELECT item, id FROM sale) q ORDER BY 1;
SELECT kind FROM (SELECT kind, id FROM item EXCEPT ALL SELECT item, amount FROM sale) q ORDER BY 1;

-- Conditions that sink.
SELECT * FROM totals WHERE item = 1;
SELECT * FROM totals WHERE item IS NULL OR item IN (3, 4) ORDER BY 1;
SELECT * FROM totals WHERE item = (SELECT min(id) FROM item);
SELECT * FROM everything WHERE id = 1 AND note LIKE 's%';
SELECT id, (SELECT total FROM totals WHERE item = item.id), (SELECT count(*) FROM everything e WHERE e.id >= item.id)
    FROM item ORDER BY 1;
SELECT id, (SELECT count(*) FROM (SELECT * FROM (SELECT * FROM sale LIMIT 9) a ORDER BY id) b WHERE amount > item.id * 4)
    FROM item ORDER BY 1;
PREPARE total_of(int) AS SELECT * FROM totals WHERE item = $1;
EXECUTE total_of(1);
EXECUTE total_of(3);
EXECUTE total_of(NULL);

-- Conditions that must stay.
SELECT * FROM (SELECT id FROM item ORDER BY id LIMIT 2) q WHERE id > 1;
SELECT * FROM (SELECT id FROM item ORDER BY id OFFSET 3) q WHERE id > 1;
SELECT * FROM totals WHERE total = 30;
SELECT * FROM (SELECT 5 AS five, count(*) FROM item) q WHERE five = 6;
SELECT * FROM (SELECT DISTINCT ON (kind) kind, id FROM item ORDER BY kind, id) q WHERE id = 2;
SELECT * FROM (SELECT id, kind, count(*) OVER (PARTITION BY kind) FROM item) q WHERE id = 2 AND kind = 1;
SELECT * FROM (SELECT id, kind, count(*) OVER (PARTITION BY kind), count(*) OVER () FROM item) q WHERE kind = 2;
SELECT * FROM (SELECT id, generate_series(1, id) AS n FROM item) q WHERE n = 3 AND id = 4;
SELECT * FROM ((SELECT id FROM item ORDER BY id LIMIT 2) UNION ALL SELECT id FROM sale UNION ALL VALUES (1), (7)) q
    WHERE id > 1 ORDER BY 1;
SELECT * FROM ((SELECT id FROM item ORDER BY id LIMIT 2) INTERSECT SELECT id FROM sale) q WHERE id > 1;
WITH twice AS (SELECT * FROM item) SELECT a.id, b.id FROM twice a, twice b WHERE a.id = 1 AND b.id = 2;
WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 5) SELECT * FROM n WHERE i = 4;

-- Volatile calls are made as often as they are written.
CREATE SEQUENCE calls;
SELECT n, n FROM (SELECT nextval('calls') AS n FROM item) q WHERE n = 2;
SELECT count(*) FROM (SELECT id, nextval('calls') FROM item) q;
WITH numbered AS (SELECT id, nextval('calls') FROM item) SELECT id FROM numbered WHERE id = 2;
SELECT count(*) FROM totals WHERE item < nextval('calls');
SELECT count(*) FROM sold WHERE nextval('calls') > 0;
SELECT nextval('calls');

-- Whoever reads a WITH query that uses an outer row, or a recursion's last rows, cannot keep them.
SELECT id, (WITH c AS (SELECT item.id AS x) SELECT max(x) FROM (SELECT * FROM c LIMIT 5) b) FROM item ORDER BY 1;
SELECT id, (WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + item.id FROM (SELECT * FROM r) s WHERE n < 5)
    SELECT count(*) FROM (SELECT * FROM r LIMIT 20) z) FROM item ORDER BY 1;

-- A query that is joined with the one around it is planned once.
SELECT (SELECT count(*) FROM item WHERE id IN (SELECT x.id FROM item x LEFT JOIN item y ON y.id = x.id
    LEFT JOIN item z ON z.id = x.id + 1, item p LEFT JOIN item q ON q.id = p.id + 1 WHERE z.id > 0));

-- Each query multiplies the expression of the one within it.
WITH a AS (SELECT id, id + id + id + id + id + id + id + id::numeric AS x FROM item),
    b AS (SELECT x + x + x + x + x + x + x + x AS x FROM a), c AS (SELECT x + x + x + x + x + x + x + x AS x FROM b),
    d AS (SELECT x + x + x + x + x + x + x + x AS x FROM c) SELECT * FROM d WHERE x < 9000 ORDER BY 1;

-- Writes.
UPDATE item SET kind = total FROM totals WHERE item = item.id AND item = 1 RETURNING id, kind, total;
DELETE FROM sale USING everything e WHERE e.id = sale.id AND e.note = 'x' RETURNING sale.id, e.note;
SELECT item.id, total FROM item JOIN totals ON item = item.id WHERE item.id = 1 AND total > 0 FOR UPDATE OF item;
