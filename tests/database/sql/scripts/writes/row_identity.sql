-- ctid for removing duplicates, and xmax for telling an insert from an update.
CREATE TABLE line (n int, note text);
CREATE VIEW lines AS SELECT string_agg(n || note, ' ' ORDER BY n, note) FROM line;
INSERT INTO line VALUES (1, 'a'), (1, 'b'), (2, 'c'), (1, 'd'), (3, 'e'), (3, 'f');
BEGIN;
SAVEPOINT all_rows;
DELETE FROM line a USING line b WHERE a.n = b.n AND a.ctid < b.ctid;
TABLE lines;
ROLLBACK TO all_rows;
DELETE FROM line WHERE ctid NOT IN (SELECT min(ctid) FROM line GROUP BY n);
TABLE lines;
ROLLBACK TO all_rows;
DELETE FROM line a WHERE ctid <> (SELECT max(ctid) FROM line b WHERE b.n = a.n);
TABLE lines;
ROLLBACK TO all_rows;
DELETE FROM line WHERE ctid IN (SELECT ctid FROM (SELECT ctid, row_number() OVER (PARTITION BY n ORDER BY note) AS rn FROM line) t WHERE rn > 1);
TABLE lines;
ROLLBACK TO all_rows;
DELETE FROM line a WHERE EXISTS (SELECT FROM line WHERE n = a.n AND ctid > a.ctid);
TABLE lines;
ROLLBACK TO all_rows;
WITH kept AS (SELECT DISTINCT ON (n) ctid AS id FROM line ORDER BY n, note DESC) DELETE FROM line WHERE NOT EXISTS (SELECT FROM kept WHERE id = line.ctid);
TABLE lines;
ROLLBACK TO all_rows;
DELETE FROM line USING (SELECT min(ctid) AS ctid, n FROM line GROUP BY n HAVING count(*) > 1) d WHERE line.n = d.n AND line.ctid <> d.ctid;
TABLE lines;
ROLLBACK TO all_rows;
DELETE FROM line WHERE ctid = ANY (ARRAY(SELECT ctid FROM line ORDER BY note LIMIT 2 FOR UPDATE));
TABLE lines;
ROLLBACK TO all_rows;
UPDATE line SET note = 'z' WHERE ctid = (SELECT ctid FROM line WHERE n = 3 ORDER BY ctid LIMIT 1);
TABLE lines;
ROLLBACK;
-- The value can go to the client and come back.
SELECT ctid AS kept FROM line WHERE note = 'b' \gset
\set ECHO none
DELETE FROM line WHERE n = 1 AND ctid != :'kept';
\set ECHO queries
TABLE lines;
SELECT count(*), count(b.ctid), count(DISTINCT a.ctid), pg_typeof(min(a.ctid)) FROM line a LEFT JOIN line b ON b.n = a.n + 1;
SELECT count(*) FROM line WHERE ctid::text::tid = ctid;
CREATE TABLE pair (a text, b numeric, n int, PRIMARY KEY (a, b));
INSERT INTO pair VALUES ('x', 1, 0), ('x', 2.50, 0), ('y', 1, 0), ('z', 1, 1);
DELETE FROM pair WHERE ctid NOT IN (SELECT min(ctid) FROM pair GROUP BY n);
SELECT * FROM pair ORDER BY a;
CREATE VIEW numbered AS SELECT ctid, n AS xmax FROM line;
DELETE FROM line WHERE ctid IN (SELECT ctid FROM numbered WHERE xmax = 2) RETURNING note;
-- A bare ctid never means another table's.
DELETE FROM line USING pair WHERE ctid = pair.ctid;
DELETE FROM line USING (SELECT ctid FROM line LIMIT 1) one WHERE ctid = one.ctid;
SELECT (SELECT count(ctid) FROM line, line b) FROM pair;
SELECT 'nothing'::tid;
-- xmax
CREATE TABLE chore (name text PRIMARY KEY, tries int);
INSERT INTO chore VALUES ('sweep', 1) RETURNING xmax = 0;
INSERT INTO chore VALUES ('sweep', 1), ('dust', 1) ON CONFLICT (name) DO UPDATE SET tries = chore.tries + 1 RETURNING name, xmax != 0 AS existed, tries;
INSERT INTO chore AS c SELECT unnest('{mop,dust,sweep}'::text[]), 1 ON CONFLICT (name) DO UPDATE SET tries = 9 WHERE c.tries = 1 RETURNING name, c.xmax = '0', CASE WHEN xmax::text::int > 0 THEN 'updated' ELSE 'inserted' END;
INSERT INTO chore VALUES ('mop', 1), ('wash', 1) ON CONFLICT DO NOTHING RETURNING name, xmax;
WITH done AS (INSERT INTO chore SELECT 'n' || i, i FROM generate_series(1, 3000) i UNION ALL SELECT name, 0 FROM chore ON CONFLICT (name) DO UPDATE SET tries = 0 RETURNING xmax) SELECT count(*) FILTER (WHERE xmax = 0), count(*) FILTER (WHERE xmax <> 0) FROM done;
