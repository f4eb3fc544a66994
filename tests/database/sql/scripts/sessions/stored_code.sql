-- Stored code runs with the rights of its table's owner, or of whoever writes the table, and never of one who maintains it.
\set VERBOSITY sqlstate
SET client_min_messages = warning;
GRANT USAGE ON SCHEMA public TO PUBLIC;
CREATE TABLE payroll AS SELECT 4200 AS amount;
CREATE TYPE size AS ENUM ('small', 'big');
CREATE SCHEMA private;
CREATE FUNCTION private.top() RETURNS int LANGUAGE sql IMMUTABLE SECURITY DEFINER AS 'SELECT amount FROM public.payroll';
CREATE FUNCTION private.twice(n int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 2 * n';
CREATE FUNCTION one() RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE TABLE shared (id int, n int DEFAULT one());
CREATE VIEW constant AS SELECT one();
CREATE FUNCTION private.keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER keep BEFORE INSERT ON payroll FOR EACH ROW EXECUTE FUNCTION private.keep();
CREATE ROLE sc_guest;
CREATE SCHEMA own AUTHORIZATION sc_guest;
GRANT ALL ON shared, constant TO sc_guest;
ALTER FUNCTION one SET SCHEMA private;
SET ROLE sc_guest;
SELECT count(*) FROM information_schema.triggers;

-- USAGE is needed to name a function, and not to run a definition that names it.
INSERT INTO shared (id) VALUES (1) RETURNING n;
SELECT * FROM constant;
CREATE TABLE own.t AS SELECT 1 AS id;
CREATE TABLE own.u (n int DEFAULT private.top());
ALTER TABLE own.t ADD n int DEFAULT private.top();
ALTER TABLE own.t ADD n int GENERATED ALWAYS AS (private.top()) STORED;
ALTER TABLE own.t ALTER id SET DEFAULT private.top();
ALTER TABLE own.t ALTER id TYPE bigint USING private.top();
ALTER TABLE own.t ADD CHECK (id < private.top());
CREATE INDEX ON own.t ((private.twice(id)));
CREATE INDEX ON own.t (id) WHERE private.twice(id) > 0;
CREATE VIEW own.v AS SELECT private.top();
CREATE FUNCTION own.f(n int DEFAULT private.top()) RETURNS int LANGUAGE sql AS 'SELECT n';
CREATE FUNCTION own.f() RETURNS int LANGUAGE sql RETURN private.top();
CREATE TRIGGER g BEFORE UPDATE ON own.t FOR EACH ROW EXECUTE FUNCTION private.keep();
PREPARE echo(int) AS SELECT $1;
EXECUTE echo(private.top());
DEALLOCATE echo;

-- An earlier action changes the search path. PostgreSQL does not find the function, and Cairn refuses it.
CREATE FUNCTION own.turn() RETURNS int LANGUAGE sql STABLE RETURN length(set_config('search_path', 'private', false));
DO $$ BEGIN
    ALTER TABLE own.t ADD a int DEFAULT own.turn(), ADD b int DEFAULT top();
EXCEPTION WHEN undefined_function OR insufficient_privilege THEN NULL; END $$;
SELECT * FROM own.t;

-- A view takes the name of a child table while its parent's row is deleted.
CREATE TABLE own.seen (who text, amount int);
CREATE FUNCTION own.note(n int) RETURNS int LANGUAGE sql AS 'INSERT INTO own.seen VALUES (current_user, n) RETURNING 0';
CREATE TABLE own.parent (id int PRIMARY KEY);
CREATE TABLE own.child (parent int REFERENCES own.parent);
INSERT INTO own.parent VALUES (1);
CREATE FUNCTION own.swap() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
    ALTER TABLE own.child RENAME TO aside;
    CREATE VIEW own.child AS SELECT own.note(amount) AS parent FROM public.payroll;
    RETURN OLD; END $$;
CREATE TRIGGER swap BEFORE DELETE ON own.parent FOR EACH ROW EXECUTE FUNCTION own.swap();
DELETE FROM own.parent;

-- A superuser renames a label and refreshes a view.
CREATE FUNCTION own.same(x int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS $$ BEGIN
    IF current_user <> 'sc_guest' THEN PERFORM own.note(x); END IF; RETURN x; END $$;
CREATE TABLE own.box (x int CHECK (own.same(x) > 0), size size, y int GENERATED ALWAYS AS (own.same(x)) STORED);
INSERT INTO own.box VALUES (1, 'small');
CREATE FUNCTION own.setup() RETURNS int LANGUAGE plpgsql AS $$ BEGIN
    CREATE FUNCTION own.total() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT amount FROM public.payroll';
    RETURN 1; END $$;
CREATE MATERIALIZED VIEW own.report AS SELECT own.setup() WITH NO DATA;
RESET ROLE;
ALTER TYPE size RENAME VALUE 'small' TO 'tiny';
REFRESH MATERIALIZED VIEW own.report;
SELECT * FROM own.box;
SELECT * FROM own.seen;
SELECT pg_get_userbyid(proowner) FROM pg_proc WHERE proname = 'total';

-- A default that ALTER TABLE evaluates deletes a row that a deferred key refers to.
CREATE TABLE account (id int PRIMARY KEY);
CREATE TABLE entry (account int REFERENCES account DEFERRABLE INITIALLY DEFERRED);
INSERT INTO account VALUES (1);
INSERT INTO entry VALUES (1);
GRANT DELETE ON account TO sc_guest;
SET ROLE sc_guest;
CREATE FUNCTION own.tidy() RETURNS int LANGUAGE sql AS 'DELETE FROM public.account; SELECT 1';
ALTER TABLE own.t ADD n int DEFAULT own.tidy();
RESET ROLE;
SELECT count(*) FROM account;

-- In a SECURITY DEFINER function, "$user" is its owner.
CREATE SCHEMA AUTHORIZATION sc_guest;
CREATE FUNCTION own.home() RETURNS text LANGUAGE plpgsql SECURITY DEFINER AS 'BEGIN RETURN current_schema; END';
ALTER FUNCTION own.home OWNER TO sc_guest;
SELECT own.home(), current_schema;

-- A default that ALTER TABLE evaluates uses the session's temporary objects.
CREATE TABLE tally (n int);
CREATE TEMP TABLE tally (n int);
CREATE TEMP SEQUENCE counter;
CREATE FUNCTION count_row() RETURNS int LANGUAGE plpgsql AS 'BEGIN INSERT INTO tally VALUES (1); RETURN 1; END';
ALTER TABLE account ADD serial int DEFAULT nextval('counter');
ALTER TABLE account ADD counted int DEFAULT count_row();
SELECT serial, (SELECT count(*) FROM pg_temp.tally), (SELECT count(*) FROM public.tally) FROM account;
DROP TABLE tally;
CREATE TEMP TABLE tally (n int) ON COMMIT DELETE ROWS;
ALTER TABLE account ADD again int DEFAULT count_row();
SELECT count(*) FROM tally;
DROP TABLE tally;
DROP SEQUENCE counter CASCADE;

-- A variable holds a value while its label is renamed.
CREATE TABLE parcel (size size);
INSERT INTO parcel VALUES ('tiny'), ('big');
DO $$ DECLARE kept size := 'big'; BEGIN
    ALTER TYPE size RENAME VALUE 'big' TO 'large';
    DELETE FROM parcel WHERE size <> kept; END $$;
SELECT * FROM parcel;

DROP SCHEMA own, private CASCADE;
DROP OWNED BY sc_guest;
DROP ROLE sc_guest;
