-- COLLATE on columns and indexes: kept in the catalogs, and deciding which letters have a case.
CREATE TABLE word (id int PRIMARY KEY, plain text COLLATE "default", c text NOT NULL COLLATE "C" UNIQUE,
    posix varchar(9) DEFAULT 'x' COLLATE pg_catalog."POSIX", list text[] COLLATE "C");
INSERT INTO word VALUES (1, 'Éa', 'Éa', 'Éa'), (2, 'b', 'b', 'b'), (3, 'B', 'B', 'B');
ALTER TABLE word ADD added char(2) COLLATE ucs_basic;
CREATE INDEX word_a ON word (plain COLLATE "C" DESC, c COLLATE "C", posix COLLATE "default");
CREATE INDEX word_b ON word (lower(plain) COLLATE "POSIX", lower(c));
\d word
SELECT indexrelid::regclass, indcollation FROM pg_index WHERE indrelid = 'word'::regclass ORDER BY indexrelid::regclass::text;
SELECT column_name, collation_schema, collation_name FROM information_schema.columns WHERE table_name = 'word' ORDER BY ordinal_position;
SELECT c, lower(plain), lower(c), lower(posix || 'É'), c ILIKE 'éA', plain ILIKE 'éA', c ~ '^\w+$' FROM word ORDER BY c;
SELECT lower(x), (SELECT lower(x)), lower((SELECT max(c) FROM word)) FROM (SELECT c FROM word WHERE id = 1 UNION SELECT 'Ö') s (x) ORDER BY 1;
SELECT id FROM word WHERE lower(c) = 'Éa';
SELECT lower(u), lower(v), lower(p) FROM word, unnest(ARRAY[c]) u, LATERAL (VALUES (plain), (c)) l (v), unnest(ARRAY[plain]) p WHERE id = 1;
CREATE VIEW word_view AS SELECT c, c || plain AS joined, length(c) FROM word;
CREATE TABLE word_copy AS SELECT * FROM word_view;
\d word_view
\d word_copy
DROP VIEW word_view;
ALTER TABLE word_copy ADD CHECK (lower(c) <> 'éa');
ALTER TABLE word_copy ALTER c TYPE text;
ALTER TABLE word ALTER posix TYPE text, ALTER added TYPE text COLLATE "C" USING added::text COLLATE "C";
CREATE TABLE word_like (LIKE word INCLUDING ALL);
\d word_like
ALTER TABLE word ALTER c TYPE text, ALTER plain TYPE text COLLATE "POSIX";
SELECT id, lower(plain) FROM word WHERE lower(c) = 'éa';
SELECT attname, attcollation FROM pg_attribute WHERE attrelid = 'word'::regclass AND attnum > 0 ORDER BY attnum;
CREATE TABLE wrong (a int COLLATE "C");
CREATE TABLE wrong (a text COLLATE "C" COLLATE "C");
CREATE INDEX ON word (id COLLATE "C");
ALTER TABLE word ALTER added TYPE int COLLATE "C" USING 1;
DROP TABLE word, word_copy, word_like;
