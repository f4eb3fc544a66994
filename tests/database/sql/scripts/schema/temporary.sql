-- Dependencies between temporary and permanent objects, and object names inside views.
CREATE TABLE kept (a int PRIMARY KEY);
CREATE TEMP TABLE parent (a int PRIMARY KEY);
CREATE SEQUENCE s START 100;
CREATE TYPE mood AS ENUM ('calm');
CREATE SEQUENCE "it's";
CREATE VIEW numbers AS SELECT nextval('s') AS s, nextval('"it''s"') AS quoted;
CREATE VIEW names AS SELECT 'kept'::regclass::text AS a, (regclass 'kept_pkey')::text AS b,
    CAST('mood' AS regtype)::text AS c, 'int[]'::regtype::text AS d, 'pg_class'::regclass::text AS e, '1'::regclass::text AS f;
CREATE TEMP SEQUENCE s;
SELECT relpersistence FROM pg_class WHERE relname = 's' ORDER BY 1;
SELECT nextval('s'), * FROM numbers;
SET search_path = '';
SELECT * FROM public.numbers, public.names;
RESET search_path;
\set VERBOSITY sqlstate
CREATE TEMP SEQUENCE public.wrong;
\set VERBOSITY verbose

CREATE TABLE wrong (a int REFERENCES parent);
ALTER TABLE kept ADD FOREIGN KEY (a) REFERENCES parent;
ALTER TABLE kept ADD b int REFERENCES parent;
CREATE TEMP TABLE wrong (a int REFERENCES kept);
CREATE TABLE pg_temp.wrong (a int REFERENCES kept);
ALTER TABLE parent ADD FOREIGN KEY (a) REFERENCES kept;
CREATE TEMP TABLE child (a int REFERENCES parent ON DELETE CASCADE);
INSERT INTO child VALUES (1);
INSERT INTO parent VALUES (1);
INSERT INTO child VALUES (1);
DELETE FROM parent;
SELECT count(*) FROM child;

CREATE SEQUENCE wrong OWNED BY parent.a;
ALTER SEQUENCE s OWNED BY kept.a;
ALTER SEQUENCE s OWNED BY child.a;
DROP TABLE child;
SELECT nextval('s');
CREATE TEMP SEQUENCE second;
CREATE TABLE defaults (a int DEFAULT nextval('s') + nextval('second'), b regclass DEFAULT 'second', c int DEFAULT nextval('s'));
\set VERBOSITY sqlstate
DROP SEQUENCE second;
DROP SEQUENCE second CASCADE;
\set VERBOSITY verbose
INSERT INTO defaults DEFAULT VALUES RETURNING *;

\set ECHO none
SELECT 'defaults'::regclass::oid AS number \gset
CREATE VIEW by_number AS SELECT :'number'::regclass::text AS name;
\set ECHO queries
ALTER TABLE defaults RENAME TO renamed;
SELECT * FROM by_number;

CREATE TEMP SEQUENCE discarded;
DROP TABLE parent;
DISCARD TEMP;
SELECT nextval('discarded');
DROP VIEW names;
DROP TYPE mood;
-- The query of CREATE TABLE AS does not see the new table, even if that hides its source.
CREATE TABLE shelf (n int, code char(2));
INSERT INTO shelf VALUES (1, 'a'), (2, 'bc');
CREATE TEMP TABLE shelf AS WITH top AS (SELECT max(n) AS n FROM shelf) SELECT code, n * (SELECT n FROM top) AS n FROM shelf ORDER BY n LIMIT 5;
SELECT * FROM shelf ORDER BY n;
DROP TABLE shelf;
CREATE SCHEMA front;
SET search_path = front, public;
CREATE TABLE shelf AS SELECT *, 'shelf'::regclass::oid = 'public.shelf'::regclass::oid AS is_source FROM shelf;
SELECT * FROM front.shelf ORDER BY n;
RESET search_path;
DROP SCHEMA front CASCADE;
