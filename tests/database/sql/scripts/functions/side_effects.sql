-- Functions with side effects run row by row, and only for the rows that are needed.
CREATE SEQUENCE s;
CREATE TABLE job (id int PRIMARY KEY, kind int);
INSERT INTO job SELECT i, i % 3 FROM generate_series(1, 12) i;
CREATE TABLE ticket (id int PRIMARY KEY DEFAULT nextval('s'), label text DEFAULT 'T-' || currval('s'), topic text NOT NULL);
INSERT INTO ticket (topic) VALUES ('door'), ('lamp') RETURNING id, lastval();
INSERT INTO ticket (topic) SELECT 'job' FROM job WHERE id < 3;
COPY ticket (topic) FROM stdin;
roof
wall
\.
\set VERBOSITY sqlstate
COPY ticket (topic) FROM stdin;
sink
\N
tap
\.
SELECT * FROM ticket ORDER BY id;
UPDATE ticket SET label = nextval('s'), topic = currval('s') RETURNING label = topic;
INSERT INTO ticket VALUES (1, '', ''), (2, '', '') ON CONFLICT (id) DO UPDATE SET label = nextval('s'), topic = currval('s') RETURNING *;
SELECT nextval('s'), nextval('s'), currval('s') FROM generate_series(1, 3);
SELECT setval('s', i * 100), nextval('s') FROM generate_series(1, 3) i;
SELECT currval('s') FROM job WHERE nextval('s') % 4 = 0;
SELECT n, currval('s') FROM (SELECT nextval('s') n FROM generate_series(1, 3)) q;
SELECT nextval('s'), (SELECT currval('s') + i * 0) FROM generate_series(1, 3) i;
SELECT set_config('my.row', i::text, false), current_setting('my.row') FROM generate_series(1, 3) i;
SELECT sum(nextval('s')), sum(currval('s')) FROM job;
SELECT max(nextval('s')), max(nextval('s')) FROM job;
-- An operand is evaluated once.
SELECT setval('s', 1, false);
SELECT CASE nextval('s') % 3 WHEN 0 THEN 'a' WHEN 1.0 THEN 'b' WHEN 2 THEN 'c' END FROM generate_series(1, 4);
SELECT nullif(nextval('s'), 6) FROM generate_series(1, 3);
SELECT count(CASE floor(random() * 2) WHEN 0 THEN 1 WHEN 1 THEN 1 END) FROM generate_series(1, 200);
SELECT nextval('s') IN (1, 2, 8), nextval('s') = ANY (ARRAY[1, 9]), greatest(nextval('s'), 1), coalesce(nextval('s'), nextval('s'));
-- Each query shows how many values the one before it took.
SELECT nextval('s') FROM job LIMIT 2 OFFSET 1;
SELECT nextval('s') FROM job ORDER BY kind LIMIT 2;
SELECT 1 FROM job WHERE nextval('s') % 2 = 0 LIMIT 1;
SELECT n FROM (SELECT nextval('s') n FROM job) q WHERE n % 2 = 0 LIMIT 1;
WITH w AS (SELECT nextval('s') FROM job) SELECT * FROM w LIMIT 2;
WITH w AS (SELECT nextval('s') FROM job) SELECT (SELECT * FROM w LIMIT 1) AS n;
SELECT nextval('s') FROM job UNION ALL SELECT 0 LIMIT 2;
VALUES (nextval('s')), (nextval('s')), (nextval('s')) LIMIT 1;
SELECT nextval('s') FROM job LIMIT 1 FOR UPDATE;
SELECT nextval('s') FROM job LIMIT 0;
SELECT EXISTS (SELECT FROM job WHERE nextval('s') > 0);
SELECT nextval('s');
SELECT count(*) FROM job a WHERE EXISTS (SELECT FROM job b WHERE b.kind = a.kind AND nextval('s') > 0 * b.id);
SELECT nextval('s');
SELECT 1 FROM job a JOIN job b ON a.kind = b.kind AND nextval('s') + a.id + b.id > 0 LIMIT 2;
SELECT nextval('s');
SELECT 1 FROM job a LEFT JOIN job b ON nextval('s') + a.id + b.id > 0 LIMIT 2;
SELECT nextval('s');
SELECT count(*) FROM job a, job b WHERE nextval('s') > 0;
SELECT nextval('s');
SELECT count(*) FROM job a LEFT JOIN job b USING (kind) JOIN job c ON c.id = a.id WHERE nextval('s') % 5 = 0;
SELECT 1 FROM job GROUP BY kind HAVING nextval('s') > 0 LIMIT 1;
SELECT nextval('s'), generate_series(1, 2) FROM job LIMIT 1;
WITH RECURSIVE r (n) AS (SELECT 1::int8 UNION ALL SELECT nextval('s') FROM r) SELECT * FROM r LIMIT 3;
CREATE VIEW numbered AS SELECT nextval('s') n FROM job;
SELECT n FROM numbered WHERE n > 0 LIMIT 1;
BEGIN;
DECLARE c NO SCROLL CURSOR FOR SELECT nextval('s') FROM job;
FETCH 2 FROM c;
SELECT nextval('s');
FETCH 1 FROM c;
COMMIT;
-- Locks. The view releases those that are held, and counts them.
SET client_min_messages = error;
CREATE VIEW released AS SELECT count(*) FROM generate_series(0, 35) i WHERE pg_advisory_unlock(i / 3 + 1);
SELECT id FROM (SELECT id FROM job ORDER BY id OFFSET 0) j WHERE pg_try_advisory_lock(id) LIMIT 1;
TABLE released;
SELECT kind FROM job WHERE kind = 2 AND pg_try_advisory_lock(id) LIMIT 2;
TABLE released;
SELECT 1 FROM job WHERE pg_try_advisory_lock(id) LIMIT 1 FOR UPDATE SKIP LOCKED;
TABLE released;
UPDATE job SET kind = 9 WHERE id IN (SELECT id FROM job WHERE pg_try_advisory_lock(id) LIMIT 2) RETURNING kind;
TABLE released;
SELECT pg_try_advisory_lock(1), pg_advisory_unlock(1), pg_advisory_unlock(1) FROM generate_series(1, 2);
-- The defaults of added columns are computed a row at a time.
CREATE TABLE bill (payer text PRIMARY KEY);
INSERT INTO bill VALUES ('a'), ('b'), ('c');
CREATE SEQUENCE stamp;
ALTER TABLE bill ADD id serial, ADD code text DEFAULT 'B-' || currval('bill_id_seq'), ADD latest bigint DEFAULT lastval();
ALTER TABLE bill ADD twice text DEFAULT nextval('stamp') || '/' || currval('stamp');
ALTER TABLE bill ADD odd int DEFAULT nextval('stamp'), ADD even int DEFAULT nextval('stamp');
SELECT * FROM bill ORDER BY payer;
WITH added AS (INSERT INTO bill (payer) VALUES ('d') RETURNING id) SELECT id, currval('bill_id_seq') FROM added;
WITH added AS (INSERT INTO bill (payer) VALUES ('e'), ('f') RETURNING id, code) SELECT * FROM added;
SELECT currval('bill_id_seq');
