-- An aggregate belongs to the innermost query whose columns it mentions, in any of its clauses.
\set VERBOSITY sqlstate
CREATE TABLE sale (shop int, amount int);
INSERT INTO sale VALUES (1, 3), (1, 8), (2, 6), (2, 9), (2, NULL);
CREATE TABLE tier (low int);
INSERT INTO tier VALUES (5), (12);
SELECT (SELECT count(*) FILTER (WHERE amount > 5)) FROM sale;
SELECT (SELECT string_agg('x', ',' ORDER BY amount)) FROM sale;
SELECT shop, (SELECT max(low) FROM tier WHERE low < sum(amount)) FROM sale GROUP BY shop ORDER BY 1;
SELECT shop, (SELECT (SELECT sum(amount) + shop)) FROM sale GROUP BY shop ORDER BY 1;
SELECT shop FROM sale GROUP BY shop HAVING EXISTS (SELECT FROM tier WHERE low > sum(amount));
SELECT shop, 9 IN (SELECT max(amount)), (SELECT m FROM (SELECT min(amount) m) s) FROM sale GROUP BY shop ORDER BY 1;
SELECT (SELECT sum(low + max(amount)) FROM tier), ARRAY(SELECT count(amount) FROM tier) FROM sale;
SELECT (WITH w AS (SELECT max(amount) m) SELECT m FROM w), ARRAY(SELECT min(amount) UNION ALL SELECT 0) FROM sale;
SELECT (SELECT max((SELECT amount + 1))) FROM sale;
CREATE VIEW large AS SELECT shop, (SELECT count(*) FILTER (WHERE amount > 5)) n FROM sale GROUP BY shop;
SELECT * FROM large WHERE n > 1;
-- A column of the subquery keeps the aggregate there.
SELECT amount, (SELECT sum(amount) FILTER (WHERE low > 0) FROM tier), (SELECT array_agg(amount ORDER BY low) FROM tier) FROM sale ORDER BY 1;
SELECT amount, (SELECT max(amount)) FROM sale;
SELECT 1 FROM sale WHERE 1 = (SELECT count(*) FILTER (WHERE amount > 5));
SELECT * FROM sale, LATERAL (SELECT count(*) FILTER (WHERE amount > 5)) s;
SELECT (SELECT sum(max(amount))) FROM sale;
UPDATE sale SET shop = (SELECT max(amount));
DELETE FROM sale RETURNING (SELECT max(amount));
