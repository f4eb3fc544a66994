-- Names and values keep their meaning while the schema changes.
\set VERBOSITY sqlstate
CREATE TABLE team (id int PRIMARY KEY);
INSERT INTO team VALUES (1), (2);
CREATE TABLE person (id int PRIMARY KEY, nick text UNIQUE, mentor text, deputy text, team int REFERENCES team);
INSERT INTO person VALUES (1, 'a', NULL, 'b', 1), (2, 'b', 'c', 'a', 1), (3, 'c', 'a', 'a', 2);
CREATE FUNCTION find(who text) RETURNS int STABLE LANGUAGE sql AS 'SELECT id FROM person WHERE nick = who';
ALTER TABLE person ALTER mentor TYPE int USING find(mentor);
ALTER FUNCTION find VOLATILE;
ALTER TABLE person ALTER deputy TYPE int USING find(deputy);
BEGIN;
ALTER TABLE person ADD last int DEFAULT find('c');
COMMIT;
CREATE FUNCTION disband(n int) RETURNS int LANGUAGE sql AS 'DELETE FROM team WHERE id = 2; SELECT n';
ALTER TABLE person ALTER last TYPE int USING disband(last);
SELECT * FROM person ORDER BY id;

CREATE TYPE light AS ENUM ('red', 'green');
CREATE TABLE signal (l light, note text);
INSERT INTO signal VALUES ('red'), ('green');
CREATE FUNCTION relabel() RETURNS void LANGUAGE plpgsql AS $$ BEGIN ALTER TYPE light RENAME VALUE 'red' TO 'stop'; END $$;
DO $$
DECLARE held light := 'red'; many light[] := '{red}'; r record; fresh light;
BEGIN
    SELECT held AS l INTO r;
    PERFORM relabel();
    fresh := 'stop';
    EXECUTE 'UPDATE signal SET note = $2 WHERE l = $1' USING held, concat(held, held = fresh, fresh = ANY (many), r.l = fresh);
END $$;
SELECT * FROM signal ORDER BY l;
DROP TYPE light CASCADE;

CREATE FUNCTION members(id int) RETURNS bigint RETURN (SELECT count(*) FROM person WHERE person.team = members.id);
ALTER FUNCTION members RENAME TO person;
SELECT person(1);
CREATE FUNCTION team(id int) RETURNS bigint RETURN (SELECT sum(team.id) FROM team);
ALTER FUNCTION team RENAME TO total;
SELECT total(10);

CREATE TABLE date (day int);
CREATE FUNCTION next_day() RETURNS int LANGUAGE plpgsql AS 'DECLARE d date%ROWTYPE; BEGIN d.day := 1; RETURN d.day + 1; END';
SELECT next_day();

-- A sequence follows the table that owns it, whatever the defaults say.
BEGIN;
CREATE ROLE sequence_admin SUPERUSER;
CREATE SEQUENCE unowned;
CREATE SEQUENCE second;
CREATE TABLE receipt (a int8 DEFAULT nextval('unowned') + nextval('second'), b int, c int DEFAULT nextval('unowned'));
ALTER SEQUENCE second OWNED BY receipt.a;
CREATE SEQUENCE unused OWNED BY receipt.b;
CREATE VIEW stub AS SELECT 1 AS n;
CREATE SEQUENCE of_view OWNED BY stub.n;
ALTER VIEW stub OWNER TO sequence_admin;
ALTER TABLE receipt OWNER TO sequence_admin;
SELECT c, pg_get_serial_sequence('receipt', c) FROM unnest('{a,b,c}'::text[]) c;
SET ROLE sequence_admin;
ALTER TABLE team ADD number serial;
CREATE TABLE own (id serial);
SELECT sequencename, sequenceowner = 'sequence_admin' AS given FROM pg_sequences ORDER BY 1;
ROLLBACK;
CLUSTER (VERBOSE false) team USING team_pkey;
