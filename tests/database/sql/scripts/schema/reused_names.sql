-- A name passes to another object while statements, plans and variables still refer to the first.
\set VERBOSITY terse
SET client_min_messages = error;
CREATE TABLE shop (id int PRIMARY KEY);
CREATE TABLE sale (shop int REFERENCES shop ON DELETE CASCADE);
CREATE TABLE fresh AS SELECT 1 AS shop;
INSERT INTO shop VALUES (1);
INSERT INTO sale VALUES (1);
CREATE FUNCTION rotate() RETURNS bool LANGUAGE plpgsql AS $$ BEGIN
    ALTER TABLE sale RENAME TO sale_old; ALTER TABLE fresh RENAME TO sale; RETURN true; END $$;
DELETE FROM shop WHERE rotate();
SELECT (SELECT count(*) FROM sale_old) AS child, (SELECT count(*) FROM sale) AS other;

-- A schema or a table appears earlier in the search path.
CREATE TABLE note (body text);
CREATE TABLE config AS SELECT 'shared' AS v;
CREATE FUNCTION setting() RETURNS text LANGUAGE sql STABLE AS 'SELECT v FROM config';
CREATE SCHEMA staged;
CREATE TABLE staged.note (body text);
SET search_path = tenant, public;
PREPARE add AS INSERT INTO note VALUES ('x');
EXECUTE add;
ALTER SCHEMA staged RENAME TO tenant;
EXECUTE add;
SELECT (SELECT count(*) FROM public.note) AS before, (SELECT count(*) FROM tenant.note) AS after;
SELECT setting();
CREATE TABLE tenant.config AS SELECT 'own' AS v;
SELECT setting();
RESET search_path;
DROP SCHEMA tenant CASCADE;

-- A view follows a rename, although Cairn cannot bind its function at that moment. PostgreSQL refuses the DROP.
CREATE FUNCTION base() RETURNS int LANGUAGE sql AS 'SELECT 0';
CREATE FUNCTION fee(n int DEFAULT base()) RETURNS int LANGUAGE sql AS 'SELECT n';
CREATE TABLE price AS SELECT 10 AS cents;
CREATE VIEW total AS SELECT cents + fee() AS cents FROM price;
DO $$ BEGIN DROP FUNCTION base; EXCEPTION WHEN OTHERS THEN NULL; END $$;
ALTER TABLE price RENAME TO price_old;
CREATE TABLE price AS SELECT 99 AS cents;
CREATE OR REPLACE FUNCTION base() RETURNS int LANGUAGE sql AS 'SELECT 0';
SELECT * FROM total;

-- Variables hold a value while its label is renamed and then given to another value.
CREATE TYPE state AS ENUM ('open', 'paid');
CREATE TABLE bill (state state, states state[]);
DO $$ DECLARE s state := 'open'; a state[] := '{paid,open}'; BEGIN
    ALTER TYPE state RENAME VALUE 'open' TO 'due';
    ALTER TYPE state RENAME VALUE 'paid' TO 'open';
    INSERT INTO bill VALUES (s, a); END $$;
SELECT *, state = 'due' AS matches FROM bill;

-- The error of a function is not taken for that of a constraint.
CREATE TABLE stock (id int PRIMARY KEY, code int);
INSERT INTO stock VALUES (1, 7);
CREATE FUNCTION recode(n int) RETURNS bigint LANGUAGE plpgsql AS $$
BEGIN RAISE unique_violation USING MESSAGE = 'code 7 is taken'; END $$;
ALTER TABLE stock ALTER code TYPE bigint USING recode(code);

-- A default alters the table to which it is being added.
\set VERBOSITY sqlstate
CREATE FUNCTION meddle() RETURNS int LANGUAGE plpgsql AS 'BEGIN ALTER TABLE stock ADD other int; RETURN 1; END';
ALTER TABLE stock ADD n int DEFAULT meddle();
BEGIN;
ALTER TABLE stock ADD n int DEFAULT meddle();
ROLLBACK;

-- DISABLE TRIGGER ALL does not cover a foreign key that is added later.
CREATE TABLE part (stock int, spare int REFERENCES stock);
ALTER TABLE part DISABLE TRIGGER ALL;
ALTER TABLE stock DISABLE TRIGGER ALL;
ALTER TABLE part ADD FOREIGN KEY (stock) REFERENCES stock;
INSERT INTO part VALUES (1, 9);
INSERT INTO part VALUES (2);
DELETE FROM stock;
ALTER TABLE part DISABLE TRIGGER ALL;
INSERT INTO part VALUES (2);
DELETE FROM stock;
ALTER TABLE stock DISABLE TRIGGER ALL;
DELETE FROM stock;
