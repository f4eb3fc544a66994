-- A rule depends on its columns, even if its value does not.
CREATE TABLE t (id int PRIMARY KEY, a int CHECK (a > NULL), b int, CHECK (true OR b > 0));
CREATE INDEX ON t (id) WHERE b = NULL;
\set VERBOSITY sqlstate
ALTER TABLE t ALTER a TYPE text;
ALTER TABLE t DROP COLUMN a, DROP COLUMN b;
SELECT conname FROM pg_constraint WHERE conrelid = 't'::regclass;
SELECT indexname FROM pg_indexes WHERE tablename = 't';
DROP TABLE t;
-- An UPDATE computes a generated column again only if it assigns to one of its inputs.
CREATE TABLE t (id int, a numeric, g numeric(4) GENERATED ALWAYS AS (a) STORED);
INSERT INTO t VALUES (1, 1.25), (2, 1.25), (3, 1.25);
ALTER TABLE t ALTER g TYPE numeric(6, 2);
UPDATE t SET id = 4 WHERE id = 1 RETURNING *;
UPDATE t SET a = a WHERE id = 2 RETURNING *;
UPDATE t SET g = DEFAULT WHERE id = 3 RETURNING *;
DROP TABLE t;
-- A bad constant fails its statement before any row is read or any sequence is used.
CREATE TABLE t (id serial, small smallint, short varchar(1) DEFAULT 'long'::text);
INSERT INTO t (small, short) VALUES (100000, 'a');
INSERT INTO t (small) VALUES (1);
UPDATE t SET small = 100000;
ALTER TABLE t ALTER small TYPE smallint USING 100000;
INSERT INTO t (small, short) VALUES (1, 'a') ON CONFLICT DO NOTHING RETURNING *;
DROP TABLE t;
\set VERBOSITY verbose
-- A duplicate key is shown as it was written.
CREATE TABLE t (a int[] PRIMARY KEY, j jsonb, n numeric, i interval, UNIQUE (j, n, i));
INSERT INTO t VALUES ('{1,NULL}', '{"a": [1]}', 1.5, '30 days');
INSERT INTO t VALUES ('{1,NULL}');
INSERT INTO t VALUES ('{2}', '{"a": [1.0]}', 1.50, '1 mon');
INSERT INTO t VALUES ('{3}'), ('{3}');
BEGIN;
INSERT INTO t VALUES ('{2}', '{"a": [1]}', 1.5, '720 hours');
ROLLBACK;
INSERT INTO t VALUES ('{4}', '{"a": [1]}');
CREATE UNIQUE INDEX ON t (j DESC);
DROP TABLE t;
