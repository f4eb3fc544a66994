-- Clauses of generated scripts that change nothing here.
\set VERBOSITY sqlstate
CREATE SCHEMA "Office";
SET search_path = "Office";
CREATE TABLE desks (id int, gone int) WITH (OIDS = FALSE);
CREATE TABLE chairs (id int) WITHOUT OIDS TABLESPACE pg_default;
CREATE TABLE lamps (id) WITHOUT OIDS AS SELECT 1;
CREATE TABLE rooms (id int, note text, PRIMARY KEY (id) USING INDEX TABLESPACE pg_default)
  WITH (autovacuum_vacuum_scale_factor = '0.05', toast.autovacuum_enabled = off, log_autovacuum_min_duration = -1);
ALTER TABLE rooms SET (autovacuum_enabled = false, vacuum_index_cleanup = auto, vacuum_truncate, parallel_workers = 2);
ALTER TABLE rooms RESET (autovacuum_enabled, toast.autovacuum_enabled), SET WITHOUT OIDS;
SELECT * FROM lamps;
CREATE TABLE shelves (id int) WITH (OIDS = TRUE);
CREATE TABLE shelves (id int) WITH (OIDS);
CREATE TABLE shelves (id int) WITHOUT ROWID;
ALTER TABLE rooms SET (autovacuum_enabled = sometimes);
ALTER TABLE rooms SET (autovacuum_vacuum_threshold = many);

-- A table's privileges are listed for each of its columns.
ALTER TABLE desks DROP gone;
GRANT SELECT, DELETE ON desks TO PUBLIC;
SELECT grantee = 'PUBLIC', column_name, privilege_type, is_grantable FROM information_schema.column_privileges
WHERE table_schema = 'Office' AND table_name = 'desks' ORDER BY 1, 2, 3;

-- What is missing in a schema that exists is not reported as a missing schema.
CREATE FUNCTION weigh(p "Office".parcel) RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE FUNCTION weigh(p office.parcel) RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE FUNCTION weigh() RETURNS "Office".parcel LANGUAGE sql AS 'SELECT 1';
PREPARE weigh("Office".parcel) AS SELECT 1;
DO $$ DECLARE p "Office".parcel; BEGIN END $$;
ALTER TABLE desks ALTER id TYPE "Office".parcel;
ALTER TABLE desks ALTER id SET DEFAULT "Office".weigh();
CREATE INDEX ON desks ("Office".weigh(id));
DROP TABLE desks, chairs, lamps, rooms;
DROP SCHEMA "Office";
