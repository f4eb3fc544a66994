-- Statement triggers, TRUNCATE triggers and tsvector_update_trigger.
\set VERBOSITY terse
CREATE TABLE team (id int PRIMARY KEY, name text);
CREATE TABLE player (id int PRIMARY KEY, team int REFERENCES team ON DELETE CASCADE ON UPDATE CASCADE,
    coach int REFERENCES player ON DELETE CASCADE);
CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE n int;
BEGIN
    EXECUTE 'SELECT count(*) FROM ' || TG_TABLE_NAME INTO n;
    RAISE NOTICE '% % % % on % with % rows: % %', TG_NAME, TG_WHEN, TG_OP, TG_LEVEL, TG_TABLE_NAME, n, NEW, TG_ARGV[0];
    RETURN NEW;
END $$;
CREATE TRIGGER b BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON team EXECUTE FUNCTION tell('argument');
CREATE TRIGGER a AFTER TRUNCATE OR INSERT OR UPDATE OR DELETE ON team FOR EACH STATEMENT EXECUTE FUNCTION tell();
CREATE TRIGGER named AFTER UPDATE OF name OR TRUNCATE ON team FOR STATEMENT EXECUTE FUNCTION tell();
CREATE TRIGGER never AFTER INSERT ON team WHEN (false) EXECUTE FUNCTION tell();
CREATE TRIGGER r AFTER INSERT ON team FOR EACH ROW EXECUTE FUNCTION tell();
CREATE TRIGGER b BEFORE UPDATE OR DELETE OR TRUNCATE ON player EXECUTE FUNCTION tell();
CREATE TRIGGER a AFTER UPDATE OR DELETE OR TRUNCATE ON player EXECUTE FUNCTION tell();
\d team
SELECT tgname, tgtype FROM pg_trigger WHERE tgrelid = 'team'::regclass AND NOT tgisinternal ORDER BY 1;
SELECT trigger_name, event_manipulation, action_order, action_orientation FROM information_schema.triggers
    WHERE event_object_table = 'team' ORDER BY 1, 2;

INSERT INTO team VALUES (1), (2);
UPDATE team SET name = 'none' WHERE false;
DELETE FROM team WHERE id = 99;
INSERT INTO team VALUES (1) ON CONFLICT (id) DO UPDATE SET name = 'one';
INSERT INTO team VALUES (1) ON CONFLICT DO NOTHING;
INSERT INTO team VALUES (1);
COPY team (id) FROM STDIN;
3
4
\.
ALTER TABLE team DISABLE TRIGGER r;
WITH first AS (INSERT INTO team VALUES (5) RETURNING id) INSERT INTO team SELECT id + 1 FROM first;
INSERT INTO team SELECT generate_series(100, 1200);

-- The actions of foreign keys fire them once, for any number of keys and levels.
INSERT INTO player VALUES (1, 1, NULL), (2, 2, 1), (3, 3, 2), (4, 4, NULL);
UPDATE team SET id = -id WHERE id < 4;
DELETE FROM player WHERE id = 1;
DELETE FROM team WHERE id >= 100;

-- Schema changes and replicas fire none.
ALTER TABLE team ADD COLUMN luck float8 DEFAULT random();
ALTER TABLE team ALTER luck TYPE text;
SET session_replication_role = replica;
DELETE FROM team WHERE false;
RESET session_replication_role;
TRUNCATE team CASCADE;

-- A statement does not see what its BEFORE trigger writes, but TRUNCATE removes it.
CREATE TABLE tally (n int);
CREATE FUNCTION run() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN EXECUTE TG_ARGV[0]; RETURN NULL; END $$;
CREATE TRIGGER b BEFORE UPDATE OR TRUNCATE ON tally EXECUTE FUNCTION run('INSERT INTO tally VALUES (1)');
CREATE TRIGGER a AFTER TRUNCATE ON tally EXECUTE FUNCTION run('INSERT INTO tally VALUES (20)');
TRUNCATE tally;
UPDATE tally SET n = n + 1;
CREATE MATERIALIZED VIEW total AS SELECT sum(n) FROM tally;
CREATE TRIGGER refresh AFTER INSERT OR TRUNCATE ON tally EXECUTE FUNCTION run('REFRESH MATERIALIZED VIEW total');
INSERT INTO tally VALUES (100);
TABLE total;
\set VERBOSITY sqlstate
CREATE OR REPLACE TRIGGER a AFTER TRUNCATE ON tally EXECUTE FUNCTION run('SELECT 1 / 0');
TRUNCATE tally;
CREATE OR REPLACE TRIGGER b BEFORE TRUNCATE ON tally EXECUTE FUNCTION run('ALTER TABLE tally ADD m int');
TRUNCATE tally;
SELECT * FROM tally ORDER BY 1;
CREATE TRIGGER bad AFTER TRUNCATE ON tally FOR EACH ROW EXECUTE FUNCTION run();
CREATE TRIGGER bad AFTER UPDATE ON tally WHEN (NEW.n > 0) EXECUTE FUNCTION run();
DROP FUNCTION run;

CREATE TABLE article (id int PRIMARY KEY, title varchar(40), body text, words tsvector);
CREATE TRIGGER words BEFORE INSERT OR UPDATE ON article FOR EACH ROW
    EXECUTE PROCEDURE tsvector_update_trigger(words, 'pg_catalog.english', title, body);
SELECT pg_get_triggerdef(oid), tgfoid::regproc FROM pg_trigger WHERE tgname = 'words';
INSERT INTO article VALUES (1, 'Rivers of the', 'northern Étés'), (2, NULL, 'Lakes'), (3, NULL, NULL) RETURNING words;
UPDATE article SET words = 'kept' WHERE id = 1 RETURNING words;
UPDATE article SET title = 'Frozen' WHERE id = 2 RETURNING words;
INSERT INTO article VALUES (3) ON CONFLICT (id) DO UPDATE SET body = 'Seas' RETURNING words;
ALTER TABLE article RENAME body TO content;
INSERT INTO article VALUES (4);
CREATE OR REPLACE TRIGGER words BEFORE INSERT ON article FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, english, title);
INSERT INTO article VALUES (4);
CREATE OR REPLACE TRIGGER words BEFORE INSERT ON article FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.simple', id);
INSERT INTO article VALUES (4);
DROP TRIGGER words ON article;
SET client_min_messages = warning;
CREATE INDEX ON article USING gist (words);
SELECT id FROM article WHERE words @@ to_tsquery('english', 'lake');
-- Markup does not reach into the next column.
CREATE TRIGGER words BEFORE INSERT ON article FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.english', title, content);
INSERT INTO article (id, title, content) VALUES (5, 'Uses of <script>', 'Loading code'), (6, 'If x <y', 'then y> x'), (7, '', 'Untitled') RETURNING words;
