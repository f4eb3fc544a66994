-- A write of a row changes its ctid, and every way of reading the ctid agrees.
CREATE TABLE page (id int PRIMARY KEY, tag int, body text);
CREATE INDEX ON page (tag);
CREATE TABLE seen (id int, place text);
CREATE VIEW agreed AS SELECT id FROM page p JOIN seen s USING (id) WHERE p.ctid::text = s.place ORDER BY id;
INSERT INTO page SELECT n, n % 100, 'first' FROM generate_series(1, 6000) n;
ANALYZE page;
-- A stale ctid matches no row.
INSERT INTO seen SELECT id, ctid::text FROM page WHERE id <= 3;
UPDATE page SET body = 'second' WHERE id = 1;
UPDATE page SET body = NULL WHERE id = 2;
TABLE agreed;
UPDATE page SET body = 'stale' WHERE ctid IN (SELECT place::tid FROM seen WHERE id < 3) RETURNING id;
DELETE FROM page WHERE ctid = ANY (ARRAY(SELECT place::tid FROM seen WHERE id < 3)) RETURNING id;
DELETE FROM page USING seen WHERE page.ctid = place::tid RETURNING page.id;
-- An index that has all other columns, a filter, an aggregate, a sort and a lock.
TRUNCATE seen;
INSERT INTO seen SELECT id, ctid::text FROM page WHERE tag = 1 AND id < 300;
INSERT INTO seen SELECT id, ctid::text FROM page WHERE body IS NULL;
INSERT INTO seen SELECT 5, min(ctid)::text FROM page WHERE id + 0 = 5;
INSERT INTO seen SELECT id, ctid::text FROM page ORDER BY -id LIMIT 1;
WITH locked AS (SELECT id, ctid AS place FROM page WHERE tag = 7 ORDER BY id LIMIT 1 FOR UPDATE) INSERT INTO seen SELECT id, place::text FROM locked;
WITH locked AS (SELECT id, ctid AS place FROM page WHERE id = 8 FOR UPDATE) INSERT INTO seen SELECT id, place::text FROM locked;
TABLE agreed;
SELECT count(*), count(DISTINCT ctid) FROM page;
SELECT count(*) FROM page a JOIN page b ON a.ctid = b.ctid WHERE a.tag = 1;
SELECT id FROM page WHERE id BETWEEN 10 AND 14 ORDER BY ctid DESC;
SELECT id FROM page WHERE ctid > (SELECT ctid FROM page WHERE id = 10) AND ctid <= (SELECT ctid FROM page WHERE id = 12) ORDER BY id;
SELECT p, to_json(p) FROM page p WHERE id = 9 AND ctid IS NOT NULL;
SELECT * FROM page WHERE ctid IS NOT NULL AND id = 9;
-- RETURNING gives the ctid of the row as it is stored, after triggers and generated columns.
TRUNCATE seen;
ALTER TABLE page ADD length int GENERATED ALWAYS AS (length(body)) STORED, ADD price numeric DEFAULT 1.50;
CREATE FUNCTION shout() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.body = upper(NEW.body); RETURN NEW; END $$;
CREATE TRIGGER shout BEFORE INSERT OR UPDATE ON page FOR EACH ROW EXECUTE FUNCTION shout();
WITH w AS (INSERT INTO page VALUES (7000, 1, 'new'), (7001, NULL, NULL) RETURNING id, ctid::text) INSERT INTO seen TABLE w;
WITH w AS (UPDATE page SET body = 'changed', price = NULL WHERE id = 20 AND ctid IS NOT NULL RETURNING id, ctid::text) INSERT INTO seen TABLE w;
WITH w AS (UPDATE page p SET id = 7002 FROM page q WHERE p.id = 21 AND q.ctid = p.ctid RETURNING p.id, p.ctid::text) INSERT INTO seen TABLE w;
WITH w AS (INSERT INTO page VALUES (22, 1, 'upsert'), (7003, 1, 'upsert') ON CONFLICT (id) DO UPDATE SET body = excluded.body RETURNING xmax = 0 AS inserted, id, ctid::text, xmax <> 0 AS updated) INSERT INTO seen SELECT id, ctid FROM w WHERE inserted <> updated;
TABLE agreed;
-- ON CONFLICT and DELETE see the ctid that the row had.
INSERT INTO seen SELECT id, ctid::text FROM page WHERE id IN (30, 31, 32);
UPDATE page SET body = 'newer' WHERE id = 31;
INSERT INTO page VALUES (30, 0, 'guarded'), (31, 0, 'guarded') ON CONFLICT (id) DO UPDATE SET body = excluded.body WHERE page.ctid::text IN (SELECT place FROM seen) RETURNING id, body;
DELETE FROM page WHERE id IN (20, 31, 32) RETURNING id, ctid::text IN (SELECT place FROM seen);
-- A table without a key, in one transaction.
CREATE TABLE line (n int);
INSERT INTO line VALUES (1), (1);
BEGIN;
CREATE TEMPORARY TABLE held AS SELECT ctid::text AS place FROM line ORDER BY ctid LIMIT 1;
SAVEPOINT unchanged;
UPDATE line SET n = 2 WHERE ctid = (SELECT place::tid FROM held) RETURNING n;
UPDATE line SET n = 3 WHERE ctid = (SELECT place::tid FROM held) RETURNING n;
ROLLBACK TO unchanged;
UPDATE line SET n = 4 WHERE ctid = (SELECT place::tid FROM held) RETURNING n;
COMMIT;
SELECT n FROM line ORDER BY n;
