-- GROUP BY, ORDER BY and DISTINCT recognize a subquery that is written a second time.
\set VERBOSITY sqlstate
CREATE TABLE club (id int PRIMARY KEY, town text);
CREATE TABLE member (id int PRIMARY KEY, club int);
INSERT INTO club VALUES (1, 'Ayr'), (2, 'Ayr'), (3, 'Ely');
INSERT INTO member VALUES (1, 1), (2, 2), (3, 3), (4, 9);
SELECT (SELECT town FROM club c WHERE c.id = m.club), count(*) FROM member m
GROUP BY (select c.town from public.club c where (id = club)) ORDER BY 1;
SELECT upper((SELECT town FROM club WHERE id = m.club)), count(*) FROM member m
GROUP BY (SELECT town FROM club WHERE id = m.club) HAVING (SELECT town FROM club WHERE id = m.club) <> 'Ely'
ORDER BY (SELECT town FROM club WHERE id = m.club);
SELECT (SELECT town FROM club WHERE id = m.club) AS town, rank() OVER (ORDER BY (SELECT town FROM club WHERE id = m.club) DESC)
FROM member m GROUP BY 1 ORDER BY 1;
SELECT EXISTS (SELECT FROM club WHERE id = m.club), count(*) FROM member m GROUP BY EXISTS (SELECT FROM club WHERE id = m.club) ORDER BY 1;
SELECT CASE WHEN club IN (SELECT id FROM club WHERE town = 'Ayr') THEN 'near' ELSE 'far' END, sum(id) FROM member
GROUP BY club IN (SELECT id FROM club WHERE town = 'Ayr') ORDER BY 1;
SELECT ARRAY(SELECT id FROM club WHERE id > m.club ORDER BY id DESC LIMIT 1), count(*) FROM member m
GROUP BY ARRAY(SELECT id FROM club WHERE id > m.club ORDER BY id DESC LIMIT 1) ORDER BY 1;
SELECT (SELECT count(*) FILTER (WHERE a.id < m.club) FROM club a LEFT JOIN club b ON b.id = (SELECT m.id)), count(*) FROM member m
GROUP BY (SELECT count(*) FILTER (WHERE a.id < m.club) FROM club a LEFT JOIN club b ON b.id = (SELECT m.id)) ORDER BY 1;
SELECT (WITH RECURSIVE r(n) AS (VALUES (1) UNION SELECT n + 1 FROM r WHERE n < m.club % 3) SELECT max(n) FROM r), count(*) FROM member m
GROUP BY (WITH RECURSIVE r(n) AS (VALUES (1) UNION SELECT n + 1 FROM r WHERE n < m.club % 3) SELECT max(n) FROM r) ORDER BY 1;
SELECT id, (SELECT (SELECT max(g) FROM generate_series(c.id, m.club % 3) g) FROM member m
            GROUP BY (SELECT max(g) FROM generate_series(c.id, m.club % 3) g) ORDER BY 1 LIMIT 1) FROM club c ORDER BY 1;
SELECT DISTINCT (SELECT town FROM club WHERE id = m.club) FROM member m ORDER BY (SELECT town FROM club WHERE id = m.club) DESC;
SELECT DISTINCT ON ((SELECT town FROM club WHERE id = m.club)) id FROM member m ORDER BY (SELECT town FROM club WHERE id = m.club), id DESC;
SELECT array_agg(DISTINCT (SELECT town FROM club WHERE id = m.club) ORDER BY (SELECT town FROM club WHERE id = m.club) DESC) FROM member m;
CREATE VIEW by_town AS SELECT (SELECT town FROM club WHERE id = m.club), count(*) FROM member m GROUP BY (SELECT town FROM club WHERE id = m.club);
SELECT * FROM by_town WHERE town = 'Ayr';

-- Subqueries that differ in one place are different expressions.
SELECT (SELECT town FROM club WHERE id = m.id) FROM member m GROUP BY (SELECT town FROM club WHERE id = m.club);
SELECT (SELECT town FROM club WHERE id = m.club + 1) FROM member m GROUP BY (SELECT town FROM club WHERE id = m.club + 2);
SELECT (SELECT id FROM club WHERE id = m.club) FROM member m GROUP BY (SELECT id FROM member WHERE id = m.club);
SELECT (SELECT m.id - m.club - m.id) FROM member m GROUP BY (SELECT m.id - m.club - m.club);
SELECT (SELECT m.id UNION SELECT m.id) FROM member m GROUP BY (SELECT m.id EXCEPT SELECT m.id);
SELECT (SELECT count(*) FILTER (WHERE id < m.id) FROM club) FROM member m GROUP BY (SELECT count(*) FILTER (WHERE id > m.id) FROM club);
SELECT (WITH w AS (SELECT 1 AS n) SELECT n + m.id FROM w) FROM member m GROUP BY (WITH w AS (SELECT 2 AS n) SELECT n + m.id FROM w);
SELECT id, (SELECT id FROM club WHERE id <> m.id ORDER BY id LIMIT 1) AS other FROM member m
ORDER BY (SELECT id FROM club WHERE id <> m.id ORDER BY id DESC LIMIT 1), id;
SELECT id, (SELECT town FROM club WHERE id >= m.id ORDER BY id LIMIT 1) FROM member m
ORDER BY (SELECT town FROM club WHERE id >= m.id ORDER BY id LIMIT 1 OFFSET 1) DESC, id DESC;
DROP VIEW by_town;
DROP TABLE club, member;
