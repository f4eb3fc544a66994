-- Set-returning functions in GROUP BY are expanded before the rows are grouped.
\set VERBOSITY sqlstate
CREATE TABLE post (id int PRIMARY KEY, tags text[]);
INSERT INTO post VALUES (1, '{c,sql}'), (2, '{sql,sql}'), (3, '{}');
SELECT unnest(tags) AS tag, count(*), sum(id) FROM post GROUP BY tag ORDER BY tag;
SELECT upper(unnest(tags)), count(*) FROM post GROUP BY unnest(tags) HAVING count(*) > 1;
SELECT id, count(*) FROM post GROUP BY id, unnest(tags) ORDER BY id LIMIT 3;
SELECT unnest(tags), generate_series(1, 3), count(*) FROM post GROUP BY 1, 2 ORDER BY 1, 2;
SELECT unnest(tags), generate_series(1, 2), count(*) FROM post GROUP BY 1 ORDER BY 1, 2;
SELECT unnest(tags) AS tag, count(*) FROM post GROUP BY ROLLUP (tag) ORDER BY tag;
SELECT * FROM (SELECT unnest(tags) AS tag, max(id) FROM post GROUP BY 1) t WHERE tag = 'c';
SELECT * FROM post JOIN (SELECT generate_series(1, id) AS id, count(*) FROM post GROUP BY 1) g USING (id) WHERE id = 2;
SELECT generate_series(1, 2), count(*) GROUP BY 1 ORDER BY 1;
SELECT count(*) FROM post GROUP BY unnest(tags) HAVING unnest(tags) = 'c';
