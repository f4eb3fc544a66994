-- What dumps with domains contain, and renaming a domain.
\set VERBOSITY sqlstate
CREATE DOMAIN code AS int CHECK (VALUE > 0);
CREATE DOMAIN mail AS varchar(5) NOT NULL CHECK (VALUE LIKE '%@%');
CREATE TYPE tone AS ENUM ('low', 'high');
CREATE DOMAIN loud AS tone CHECK (VALUE = 'high');
CREATE TABLE item (doc jsonb, n int, c code, list int[] DEFAULT '{1}'::code[]);
-- The definition of an index can be run again, in either style.
CREATE UNIQUE INDEX on_field ON item (((doc ->> 'code')::code));
CREATE INDEX on_columns ON item ((n::code) DESC, ((n + 1)::code), abs(n::code), (c::int)) WHERE n::code > 1;
CREATE INDEX on_list ON item ((list::code[]));
\set ECHO none
SELECT 'DROP INDEX ' || indexrelid::regclass, pg_get_indexdef(indexrelid, 0, pretty)
FROM pg_index, (VALUES (true), (false)) styles (pretty) WHERE indrelid = 'item'::regclass \gexec
\set ECHO queries
SELECT indexname FROM pg_indexes WHERE tablename = 'item' ORDER BY 1;
SELECT pg_get_indexdef('on_list'::regclass), pg_get_indexdef('on_columns'::regclass, 1, true);
INSERT INTO item VALUES ('{"code": 1}'), ('{"code": 1}');
INSERT INTO item (list) VALUES ('{1,0}');
INSERT INTO item (n, c) VALUES (2, 3) RETURNING list;
-- A cast to an array of a domain checks every element.
SELECT NULL::mail[] AS a, '{}'::public.mail[] AS b, ARRAY[]::mail[] AS c, '{{1,2},{3,NULL}}'::_code AS d, '{high}'::loud[] AS e;
SELECT ARRAY['a@b', 'c@defgh']::mail[] AS cut, 2 = ANY (ARRAY[n]::code[]) AS found FROM item;
SELECT '{a@b,c}'::mail[];
SELECT '{a@b,NULL}'::mail[];
SELECT '{low}'::loud[];
SELECT cardinality(array_agg(g)::code[]) FROM generate_series(1, 2500) g;
SELECT cardinality(array_agg(2500 - g)::code[]) FROM generate_series(1, 2500) g;
-- PostgreSQL dumps a view that groups by a primary key in two steps.
CREATE TABLE team (id int PRIMARY KEY, name text);
CREATE TABLE member (team int, address mail, voice loud);
CREATE VIEW lists AS SELECT NULL::text AS name, NULL::public.mail[] AS addresses, NULL::public.loud[] AS voices;
CREATE OR REPLACE VIEW lists AS SELECT name, array_agg(address) AS addresses, array_agg(voice) AS voices FROM team JOIN member ON team = id GROUP BY id;
CREATE VIEW everyone AS SELECT COALESCE(array_agg(address), '{}'::public.mail[]) AS addresses FROM member;
CREATE VIEW codes AS SELECT '{7}'::code[] AS several, 7::code AS one;
TABLE everyone;
INSERT INTO team VALUES (1, 'red');
INSERT INTO member VALUES (1, 'a@b', 'high');
TABLE lists;
-- Dependents follow a rename and a move.
CREATE SCHEMA units;
CREATE FUNCTION successor(x code) RETURNS code RETURN x + 1;
ALTER DOMAIN code RENAME TO positive;
ALTER DOMAIN positive SET SCHEMA units;
SELECT *, successor(one), pg_typeof(one) FROM codes;
SELECT pg_get_indexdef('on_list'::regclass);
INSERT INTO item (c) VALUES (0);
SELECT 1::code;
ALTER DOMAIN mail RENAME TO loud;
ALTER DOMAIN mail SET SCHEMA nowhere;
ALTER DOMAIN tone RENAME TO pitch;
ALTER DOMAIN missing RENAME TO other;
CREATE ROLE domain_guest;
SET ROLE domain_guest;
ALTER DOMAIN mail RENAME TO other;
RESET ROLE;
DROP ROLE domain_guest;
DROP DOMAIN units.positive;
SET client_min_messages = warning;
DROP DOMAIN units.positive, mail, loud CASCADE;
SELECT indexname FROM pg_indexes WHERE tablename = 'item';
DROP TYPE tone;
