-- Objects are renamed, moved and dropped while others use them.
CREATE SCHEMA depot;
CREATE TYPE size AS ENUM ('small', 'large');
CREATE SEQUENCE ticket;
CREATE FUNCTION twice(n int) RETURNS int IMMUTABLE RETURN twice.n * 2;
CREATE TABLE crate (id serial PRIMARY KEY, kg int DEFAULT twice(2) CHECK (twice(kg) < 100), size size DEFAULT 'small');
CREATE INDEX crate_twice ON crate (twice(kg)) WHERE size = 'small';
CREATE VIEW doubled AS SELECT twice(kg), 'small'::size FROM crate ORDER BY twice;
CREATE VIEW literals AS SELECT 'crate_twice'::regclass::text AS i, 'size[]'::regtype::text AS t, 'twice'::regproc::text AS f,
    'depot'::regnamespace::text AS s, '{small,NULL}'::size[] AS a, twice FROM twice(4);
CREATE VIEW parsed AS SELECT id FROM json_populate_record(NULL::crate, '{"id": 3}');
CREATE FUNCTION weight(wanted size DEFAULT 'small', extra bigint DEFAULT nextval('ticket')) RETURNS bigint
    RETURN (SELECT sum(twice(kg)) + extra FROM crate WHERE size = wanted);
CREATE FUNCTION smallest() RETURNS size RETURN 'small'::size;
CREATE FUNCTION quoted() RETURNS int LANGUAGE sql AS 'SELECT public.twice(1)';
CREATE FUNCTION veto() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
CREATE TRIGGER only_large BEFORE UPDATE ON crate FOR EACH ROW WHEN (old.* IS DISTINCT FROM new.* AND old.size = 'small') EXECUTE FUNCTION veto();
INSERT INTO crate DEFAULT VALUES;
BEGIN;
ALTER FUNCTION twice RENAME TO "Double";
ALTER FUNCTION "Double" SET SCHEMA depot;
ALTER TYPE size RENAME VALUE 'small' TO 'tiny';
ALTER TYPE size RENAME TO bulk;
ALTER TYPE bulk SET SCHEMA depot;
ALTER SEQUENCE ticket SET SCHEMA depot;
ALTER INDEX crate_twice RENAME TO by_weight;
ALTER TABLE crate RENAME kg TO mass;
ALTER TABLE crate ADD wanted text;
ALTER TABLE crate RENAME TO chest;
ALTER TABLE chest SET SCHEMA depot;
ALTER VIEW doubled RENAME twice TO two;
ALTER SCHEMA depot RENAME TO yard;
COMMIT;
INSERT INTO yard.chest DEFAULT VALUES RETURNING *;
UPDATE yard.chest SET mass = 5 RETURNING *;
SELECT * FROM doubled, literals, parsed;
SELECT weight(), smallest(), pg_get_serial_sequence('yard.chest', 'id');
SELECT prosrc, pg_get_function_sqlbody(oid) FROM pg_proc WHERE proname = 'quoted';
SELECT classid::regclass::text, deptype, count(*) FROM pg_depend WHERE refobjid = 'yard."Double"'::regproc GROUP BY 1, 2 ORDER BY 1;
DROP FUNCTION yard."Double" CASCADE;
INSERT INTO yard.chest DEFAULT VALUES RETURNING *;
DROP VIEW parsed;

-- What cannot move.
\set VERBOSITY sqlstate
CREATE TEMP TABLE scratch (n serial);
CREATE TABLE crate_pkey ();
ALTER TABLE scratch SET SCHEMA yard;
ALTER TABLE yard.chest SET SCHEMA pg_temp;
ALTER TABLE yard.chest SET SCHEMA nowhere;
ALTER TABLE yard.chest SET SCHEMA public;
ALTER TABLE yard.chest SET SCHEMA yard;
ALTER TABLE yard.crate_pkey SET SCHEMA public;
ALTER VIEW yard.chest SET SCHEMA public;
ALTER SEQUENCE yard.crate_id_seq SET SCHEMA public;
ALTER SCHEMA yard RENAME TO public;
ALTER SCHEMA yard RENAME TO pg_yard;
ALTER SCHEMA nowhere RENAME TO somewhere;
CREATE ROLE porter;
GRANT USAGE ON SCHEMA yard TO porter;
ALTER TABLE crate_pkey OWNER TO porter;
SET ROLE porter;
ALTER SCHEMA yard RENAME TO mine;
ALTER TABLE yard.chest SET SCHEMA public;
ALTER TABLE crate_pkey SET SCHEMA yard;
ALTER TYPE yard.bulk RENAME TO mine;
COMMENT ON INDEX yard.crate_pkey IS 'mine';
COMMENT ON CONSTRAINT crate_pkey ON yard.chest IS 'mine';
RESET ROLE;
DROP OWNED BY porter;
DROP ROLE porter;

-- A permanent default can depend on a temporary table's sequence.
CREATE TABLE lasting (LIKE scratch INCLUDING DEFAULTS);
DROP TABLE scratch;
DROP TABLE scratch CASCADE;
INSERT INTO lasting DEFAULT VALUES;

-- Two tables of one name, which only their schemas tell apart.
CREATE TABLE chest (size yard.bulk PRIMARY KEY, id int);
INSERT INTO chest VALUES ('large', 1);
CREATE VIEW pairs AS SELECT yard.chest.mass FROM yard.chest, public.chest WHERE yard.chest.id = public.chest.id;
ALTER SCHEMA yard RENAME TO dock;
ALTER TABLE chest RENAME id TO number;
TABLE pairs;

-- A type takes a key column along, with the foreign key and the view that need it.
CREATE TABLE label (size dock.bulk REFERENCES chest, n int);
CREATE VIEW counted AS SELECT count(size) FROM chest;
DROP TYPE dock.bulk CASCADE;
SELECT *, to_regclass('counted') FROM chest, pairs;
\set VERBOSITY default
CREATE UNIQUE INDEX first_number ON chest (number);
ALTER TABLE label ADD FOREIGN KEY (n) REFERENCES chest (number);
CREATE UNIQUE INDEX second_number ON chest (number);
DROP INDEX second_number CASCADE;
DROP TABLE chest, lasting;
DROP INDEX first_number CASCADE;

-- Comments on indexes and constraints survive renames and rewrites.
CREATE TABLE part (id int PRIMARY KEY, mm int UNIQUE CHECK (mm > 0), whole int REFERENCES part, cm int GENERATED ALWAYS AS (mm / 10) STORED);
CREATE INDEX part_cm ON part (cm);
COMMENT ON INDEX part_pkey IS 'key index';
COMMENT ON INDEX part_cm IS 'plain index';
COMMENT ON CONSTRAINT part_pkey ON part IS 'key';
COMMENT ON CONSTRAINT part_mm_key ON part IS 'unique';
COMMENT ON CONSTRAINT part_mm_check ON part IS 'check';
COMMENT ON CONSTRAINT part_whole_fkey ON part IS 'reference';
COMMENT ON CONSTRAINT part_cm ON part IS 'none';
COMMENT ON INDEX part IS 'none';
INSERT INTO part VALUES (1, 50);
ALTER TABLE part ALTER cm DROP EXPRESSION, ALTER mm TYPE bigint;
ALTER TABLE part ALTER cm DROP EXPRESSION;
ALTER TABLE part ALTER cm DROP EXPRESSION IF EXISTS;
INSERT INTO part VALUES (2, 20, 1, 7);
SELECT * FROM part ORDER BY id;
ALTER TABLE part RENAME CONSTRAINT part_mm_check TO positive;
REINDEX TABLE part;
SELECT conname, obj_description(oid, 'pg_constraint') FROM pg_constraint WHERE conrelid = 'part'::regclass ORDER BY 1;
SELECT indexrelid::regclass::text, obj_description(indexrelid, 'pg_class') FROM pg_index WHERE indrelid = 'part'::regclass ORDER BY 1;
ALTER TABLE part DROP CONSTRAINT part_pkey CASCADE, ADD PRIMARY KEY (id);
CREATE TABLE spare (LIKE part INCLUDING ALL);
COMMENT ON INDEX part_cm IS NULL;
SELECT classoid::regclass, description FROM pg_description WHERE objoid >= 16384 ORDER BY 2;
CREATE TABLE bolt (id int);
CREATE UNIQUE INDEX bolt_id ON bolt (id);
COMMENT ON INDEX bolt_id IS 'adopted';
ALTER TABLE bolt ADD PRIMARY KEY USING INDEX bolt_id;
SELECT obj_description('bolt_id'::regclass, 'pg_class');

-- An index build in a block stores statistics, and may be the table's first use of a function or type.
INSERT INTO bolt SELECT generate_series(1, 1500);
CREATE FUNCTION last_digit(int) RETURNS int IMMUTABLE RETURN $1 % 10;
CREATE TYPE thread AS ENUM ('fine');
BEGIN;
CREATE INDEX ON bolt (last_digit(id));
CREATE INDEX ON bolt ((CASE WHEN id > 5 THEN 'fine'::thread END));
COMMIT;
SELECT count(*) FROM bolt WHERE last_digit(id) = 3;
SELECT reltuples FROM pg_class WHERE relname = 'bolt';
-- The index of a key depends on its constraint.
SELECT conname, classid::regclass, objid::regclass, deptype FROM pg_constraint k JOIN pg_depend ON refobjid = k.oid AND refclassid = 'pg_constraint'::regclass WHERE conrelid = 'spare'::regclass ORDER BY 1;
