-- Inverted indexes through schema changes and all kinds of writes. `cairn check` verifies them afterwards.
CREATE EXTENSION IF NOT EXISTS btree_gin;
CREATE EXTENSION IF NOT EXISTS pg_trgm;
CREATE TABLE shelf (id int PRIMARY KEY);
INSERT INTO shelf VALUES (1), (2), (3);
CREATE TABLE docs (id int PRIMARY KEY, shelf int REFERENCES shelf ON DELETE CASCADE ON UPDATE CASCADE, space char(8),
    title varchar(200), tags text[], meta jsonb, words tsvector GENERATED ALWAYS AS (to_tsvector('english', title)) STORED);
INSERT INTO docs VALUES (1, 1, 'a', 'Grey stones', '{grey,stone}', '{"kind": "rock", "size": 1.50, "in": ["wall", {"x": 1}]}'),
    (2, 1, 'a', 'A stone wall', '{stone,wall}', '{"kind": "wall", "size": 10}'), (3, 2, 'b', 'Flint', '{}', '["kind", 1]'),
    (4, 2, 'b', NULL, NULL, NULL), (5, 3, 'b', 'Walls of flint', '{NULL,wall}', '"kind"');
CREATE INDEX docs_words ON docs USING gin (words);
CREATE INDEX CONCURRENTLY docs_tags ON docs USING gin (tags) WITH (fastupdate = off);
BEGIN;
CREATE INDEX docs_meta ON docs USING gin (meta);
CREATE INDEX docs_space ON docs USING gin (space, meta jsonb_path_ops);
CREATE INDEX docs_title ON docs USING gin (title gin_trgm_ops);
CREATE INDEX docs_partial ON docs USING gin (to_tsvector('simple', title)) WHERE shelf > 1;
SELECT id FROM docs WHERE meta ? 'kind' ORDER BY id;
COMMIT;
SELECT indexdef FROM pg_indexes WHERE tablename = 'docs' ORDER BY indexname;
CREATE TABLE shown (n int, body text, meta jsonb);
CREATE INDEX ON shown USING gin (n, meta jsonb_path_ops, body gin_trgm_ops) WITH (fastupdate = off);
CREATE INDEX ON shown USING gin (to_tsvector('english', body)) WHERE n > 1;
\d shown
SELECT pg_get_expr(indpred, indrelid) FROM pg_index WHERE indrelid = 'docs'::regclass ORDER BY 1;
SELECT amname, opcname FROM pg_index, pg_opclass c, pg_am a
    WHERE indexrelid = 'docs_title'::regclass AND c.oid = indclass[0] AND a.oid = opcmethod;
SELECT id FROM docs WHERE words @@ to_tsquery('english', 'stone & !grey') ORDER BY id;
SELECT id FROM docs WHERE words @@ 'fl:* | grey' ORDER BY id;
SELECT id FROM docs WHERE words @@ '!stone' ORDER BY id;
SELECT id FROM docs WHERE meta @> '{"size": 1.5, "in": [{"x": 1.0}]}' ORDER BY id;
SELECT id FROM docs WHERE meta @> '{}' ORDER BY id;
SELECT id FROM docs WHERE meta @> '"kind"' AND space = 'b' ORDER BY id;
SELECT id FROM docs WHERE space > 'a' ORDER BY id;
SELECT id FROM docs WHERE tags <@ '{stone,grey}' ORDER BY id;
SELECT id FROM docs WHERE tags && '{wall}' OR title ILIKE '%GREY%' ORDER BY id;
SELECT id FROM docs WHERE shelf > 1 AND to_tsvector('simple', title) @@ 'flint' ORDER BY id;
SELECT id FROM docs WHERE to_tsvector('simple', title) @@ 'stone' ORDER BY id;
SELECT id FROM docs WHERE false AND tags @> '{wall}';
SELECT id FROM docs WHERE NOT true;
SELECT id FROM docs, to_tsquery('english', 'walls') q WHERE words @@ q ORDER BY id;
SELECT t, (SELECT count(*) FROM docs WHERE tags @> ARRAY[t]) FROM unnest('{stone,wall,none}'::text[]) t ORDER BY t;
SELECT id FROM docs WHERE tags @> '{stone}' ORDER BY id FOR UPDATE;

-- A statement does not meet the entries that it writes, and a row may take the key of another.
UPDATE docs SET id = id + 10, tags = tags || '{moved}' WHERE tags @> '{stone}';
UPDATE docs SET id = id - 1 WHERE id > 10;
SELECT id, tags FROM docs WHERE tags @> '{stone,moved}' ORDER BY id;
CREATE TABLE queue (id int PRIMARY KEY, tags text[]);
CREATE INDEX ON queue USING gin (tags);
INSERT INTO queue VALUES (2, '{same}'), (1, '{same}');
UPDATE queue SET id = id + 1;
SELECT id FROM queue WHERE tags @> '{same}' ORDER BY id;
INSERT INTO docs (id, shelf, title) VALUES (3, 1, 'Chalk'), (6, 1, 'Chalk hills') ON CONFLICT (id) DO UPDATE SET title = excluded.title;
SELECT id FROM docs WHERE words @@ 'chalk | flint' ORDER BY id;
WITH gone AS (DELETE FROM docs WHERE words @@ 'hill' RETURNING id) INSERT INTO docs (id, title) SELECT id + 1, 'Chalk pits' FROM gone;
BEGIN;
UPDATE docs SET title = 'Marl' WHERE words @@ 'chalk';
SAVEPOINT s;
DELETE FROM docs WHERE words @@ 'marl';
ROLLBACK TO s;
SELECT id FROM docs WHERE words @@ 'marl' ORDER BY id;
COMMIT;
UPDATE shelf SET id = 0 WHERE id = 3;
SELECT id FROM docs WHERE shelf > 1 AND to_tsvector('simple', title) @@ 'flint | marl' ORDER BY id;
DELETE FROM shelf WHERE id = 2;
COPY docs (id, title, tags) FROM STDIN;
20	Copied marl	{copied}
\.
SELECT id FROM docs WHERE words @@ 'marl' ORDER BY id;

-- Rewrites, copies and rebuilds.
ALTER TABLE docs ALTER id TYPE bigint, ALTER tags TYPE varchar[];
SELECT id FROM docs WHERE tags @> '{wall}' ORDER BY id;
ALTER TABLE docs DROP CONSTRAINT docs_pkey;
ALTER TABLE docs ADD serial_number serial;
ALTER TABLE docs RENAME shelf TO rack;
SELECT id FROM docs WHERE title LIKE '%tone%' ORDER BY id;
REINDEX TABLE docs;
BEGIN;
REINDEX INDEX docs_words;
COMMIT;
CREATE TABLE twin (LIKE docs INCLUDING ALL);
INSERT INTO twin (id, rack, title) SELECT id, 2, title FROM docs;
SELECT id FROM twin WHERE rack > 1 AND to_tsvector('simple', title) @@ 'marl' ORDER BY id;
ALTER TABLE twin DROP rack;
SELECT count(*) FROM pg_index WHERE indrelid = 'twin'::regclass;
TRUNCATE twin;
INSERT INTO twin (id, title) VALUES (1, 'More marl');
SELECT id FROM twin WHERE words @@ 'marl';
DROP INDEX docs_meta;
SELECT id FROM docs WHERE meta ? 'kind' ORDER BY id;
\set VERBOSITY sqlstate
ALTER TABLE docs ALTER meta TYPE text;
CREATE UNIQUE INDEX ON docs USING gin (tags);
