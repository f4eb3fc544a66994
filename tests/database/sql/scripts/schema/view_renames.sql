-- Views keep their meaning when what they read changes its names.
CREATE TABLE person (id int PRIMARY KEY, spare int, nick text, town int);
CREATE TABLE place (town int, label text, size int);
CREATE SEQUENCE ticket;
INSERT INTO person VALUES (1, 0, 'ann', 1), (2, 0, 'bob', 2);
INSERT INTO place VALUES (1, 'north', 5), (2, 'south', 6);
CREATE VIEW plain AS SELECT nick, nick::varchar AS copy, public.person.id FROM ONLY person ORDER BY nick;
CREATE VIEW joined AS SELECT nick, label, size FROM person JOIN place USING (town);
CREATE VIEW paired AS SELECT nick, label FROM person p NATURAL JOIN place;
CREATE VIEW aliased AS SELECT a, c, "B".nick FROM person AS p(a, b, c), person "B" WHERE "B".id = a;
CREATE VIEW nested AS SELECT label, (SELECT max(nick || label) FROM person WHERE person.town = place.town) FROM place;
CREATE VIEW grouped AS SELECT nick, count(*) FROM person GROUP BY id;
CREATE VIEW shadowed AS WITH member AS (SELECT 1 AS one) SELECT nick, one, 'é' AS "ü" FROM member, person FOR UPDATE OF person;
CREATE VIEW layered AS SELECT 1 AS id, ''::text AS nick;
CREATE VIEW later AS SELECT id, nick FROM person;
CREATE OR REPLACE VIEW layered AS SELECT l.id, p.nick FROM later l JOIN person p USING (id);
CREATE VIEW named AS SELECT 'person'::regclass::text AS name, 'public.person' AS word, nextval('ticket') > 0 AS taken;
CREATE VIEW towns AS TABLE place;
CREATE VIEW whole AS SELECT label, row_to_json(place) FROM place;
CREATE VIEW tight AS SELECT nick FROM"person"WHERE id=1 UNION SELECT nick FROM"public"."person"WHERE id=1;
\set look 'TABLE plain; SELECT * FROM joined ORDER BY 1; SELECT * FROM paired ORDER BY 1; SELECT * FROM aliased ORDER BY 1; SELECT * FROM nested ORDER BY 1; SELECT * FROM grouped ORDER BY 1; SELECT * FROM shadowed ORDER BY 1; SELECT * FROM layered ORDER BY 1; TABLE named; TABLE tight; SELECT * FROM towns ORDER BY 1; SELECT * FROM whole ORDER BY 1;'
BEGIN;
ALTER TABLE person RENAME nick TO alias;
ALTER TABLE person RENAME TO gone;
TABLE plain;
ROLLBACK;
ALTER TABLE person RENAME nick TO label;
ALTER TABLE person RENAME town TO "Home town";
ALTER TABLE place RENAME label TO title;
ALTER TABLE person RENAME TO member;
ALTER TABLE place RENAME TO "select";
ALTER VIEW later RENAME TO sooner;
ALTER SEQUENCE ticket RENAME TO token;
CREATE TABLE person (nick text);
:look
-- The old names return for other columns, at once and by a job, and a column before them goes.
ALTER TABLE member ADD nick text DEFAULT 'new', ADD size int;
ALTER TABLE member ADD town serial CHECK (town > 1);
ALTER TABLE member ADD town serial;
ALTER TABLE member DROP spare;
ALTER TABLE member RENAME label TO swap;
ALTER TABLE member RENAME nick TO label;
ALTER TABLE member RENAME swap TO nick;
ALTER TABLE member DROP label, DROP town;
:look
\set VERBOSITY terse
ALTER TABLE member DROP "Home town";
ALTER TABLE member ALTER nick TYPE varchar;
ALTER TABLE member DROP "Home town" CASCADE;
ALTER TABLE member DROP CONSTRAINT person_pkey CASCADE;
SELECT viewname FROM pg_views WHERE schemaname = 'public' ORDER BY 1;
DROP VIEW named;
DROP TABLE person, member, "select" CASCADE;
DROP SEQUENCE token;

-- TABLE t stands for the columns that t has when the view is defined.
CREATE TABLE stock (item text, n int);
INSERT INTO stock VALUES ('nail', 1), ('nail', 2);
CREATE VIEW kinds AS SELECT count(*) FROM (TABLE stock UNION TABLE"stock") s;
CREATE VIEW as_json AS WITH w AS (TABLE public.stock ORDER BY n LIMIT 1) SELECT to_json(s) FROM (TABLE w) s;
CREATE VIEW has_nail AS SELECT ('nail', 2) IN (TABLE stock) AS found;
ALTER TABLE stock ADD id serial;
INSERT INTO stock VALUES ('nail', 1);
ALTER TABLE stock RENAME n TO amount;
SELECT * FROM kinds, has_nail;
SELECT * FROM as_json;
DROP VIEW as_json, has_nail;
ALTER TABLE stock DROP amount;
ALTER TABLE stock ALTER amount TYPE text;
ALTER TABLE stock DROP id;
CREATE VIEW unnamed AS WITH w AS (SELECT 1, 2 FROM stock) SELECT count(*) FROM (TABLE w) s;
SELECT * FROM unnamed;
DROP VIEW kinds, unnamed;
DROP TABLE stock;
