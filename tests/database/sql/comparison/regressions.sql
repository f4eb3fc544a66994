-- Statements that a release once made much more expensive, or answered wrongly.
CREATE TABLE customer (id int PRIMARY KEY, region int, name text UNIQUE);
INSERT INTO customer SELECT i, i % 50, repeat(md5(i::text), 4) FROM generate_series(1, 1000) i;
CREATE TABLE sale (id int PRIMARY KEY, customer int, region int, amount int, product int);
INSERT INTO sale SELECT i, 1 + i % 450, i % 50, i % 100, i % 1000 FROM generate_series(1, 9000) i;
CREATE INDEX ON sale (product, amount);
CREATE INDEX ON sale (region, id);
CREATE TABLE line (tenant int, id int, customer int, PRIMARY KEY (tenant, id));
INSERT INTO line SELECT i / 400, i, 1 + i % 1000 FROM generate_series(1, 16000) i;
CREATE TABLE closed_region (id bigint PRIMARY KEY);
INSERT INTO closed_region SELECT generate_series(1, 10);
CREATE VIEW newest AS SELECT * FROM sale ORDER BY id DESC;
CREATE FUNCTION tenant_of(n int) RETURNS int STABLE SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RETURN n; END';
CREATE FUNCTION visible(n int) RETURNS bool STABLE SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RETURN tenant_of(n) > 0; END';
ANALYZE customer, sale, line, closed_region;

-- A join with a sorted view stops at the LIMIT.
SELECT s.id FROM newest s JOIN customer c ON c.region = s.amount LIMIT 10;
-- Groups are not computed again for each batch of outer rows.
SELECT count(*), sum(total) FROM line l JOIN (SELECT product, sum(amount) AS total FROM sale GROUP BY product) s
    ON s.product = l.customer WHERE sign(l.id) = 1;
-- Without an index, the table is hashed once.
SELECT id, (SELECT min(s.id) FROM sale s WHERE s.customer = c.id) FROM customer c WHERE id BETWEEN 420 AND 480;
-- But not for one outer row.
SELECT id, (SELECT min(s.id) FROM sale s WHERE s.customer = c.id) FROM customer c WHERE id = 480;
-- The first row after a DELETE does not take a request for each deleted row.
BEGIN;
DELETE FROM sale WHERE id < 3000;
SELECT min(id) FROM sale;
ROLLBACK;
-- The small table is not sent once for each tenant.
SELECT max(name) FROM line l JOIN customer c ON c.id = l.customer
    WHERE tenant IN (0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, 24, 26, 28, 30, 32, 34, 36, 38);
-- The filter runs at the ranges, whatever the types of the join's keys.
SELECT count(*) FROM sale WHERE amount % 20 < 1 AND region NOT IN (SELECT id FROM closed_region);
-- No row needs the subquery.
SELECT id FROM sale WHERE id BETWEEN 1 AND 8000 AND id % 1000 = 0
    AND (amount >= 0 OR amount = (SELECT count(DISTINCT s.amount + c.id) FROM sale s JOIN customer c USING (region)));
-- Only the rows of the page run the LATERAL subquery.
SELECT s.id, best.customer FROM sale s
    LEFT JOIN LATERAL (SELECT customer FROM sale WHERE product = s.id / 9 ORDER BY amount DESC LIMIT 1) best ON true
    WHERE s.region = 17 ORDER BY s.id DESC LIMIT 30;
-- A nested call does not read the catalog again.
SELECT count(*) FROM generate_series(1, 200) i WHERE visible(i);
-- An aggregate gets the rows of a sorted subquery in their order.
SELECT product, array_agg(id) FROM newest GROUP BY product ORDER BY product LIMIT 2;
BEGIN;
UPDATE customer c SET region = ids[1] FROM (SELECT product, array_agg(id) AS ids FROM newest GROUP BY product) h
    WHERE h.product = c.id AND c.name = repeat(md5('7'), 4) RETURNING region;
ROLLBACK;
