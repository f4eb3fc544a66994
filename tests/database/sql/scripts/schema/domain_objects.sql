-- Domains in the catalogs, their dependencies and their privileges.
\set VERBOSITY terse
CREATE SCHEMA lab;
SET search_path = lab;
CREATE TYPE mood AS ENUM ('sad', 'ok', 'glad');
CREATE SEQUENCE numbers;
CREATE FUNCTION seven() RETURNS int RETURN 7;
CREATE DOMAIN good mood DEFAULT 'ok' CHECK (VALUE > 'sad');
CREATE DOMAIN label varchar(9) COLLATE "C" NOT NULL DEFAULT 'x' CHECK (VALUE IN ('x', 'ok')) CHECK (VALUE <> 'sad'::mood::text);
CREATE DOMAIN number numeric(5, 1) DEFAULT nextval('numbers') CONSTRAINT positive CHECK (VALUE > 0);
CREATE DOMAIN lucky int DEFAULT seven();
CREATE DOMAIN moment timestamp(2);
CREATE TABLE t (g good CHECK (g::mood <> 'glad'), l label UNIQUE, n number, k lucky CHECK (k > 0), i int CHECK (i::lucky IS NULL));
CREATE VIEW v AS SELECT g, n, k + 1 AS sum, i::number AS converted FROM t;
CREATE FUNCTION f(a good) RETURNS label RETURN a::text;
COMMENT ON DOMAIN good IS 'not sad';
COMMENT ON CONSTRAINT positive ON DOMAIN number IS 'above zero';
\dD good
\dD number
\d t
\d v
\df f
SELECT typname, typtype, typcategory, typlen, typnotnull, format_type(typbasetype, typtypmod), typinput, typoutput, typcollation, pg_get_expr(typdefaultbin, 0), obj_description(oid, 'pg_type') FROM pg_type WHERE typnamespace = 'lab'::regnamespace AND typbasetype <> 0 ORDER BY 1;
SELECT conname, conrelid, conkey, pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint') FROM pg_constraint WHERE contypid IN ('label'::regtype, 'number'::regtype) ORDER BY 1;
SELECT conname FROM pg_constraint WHERE conrelid = 0 AND conname = 'positive';
SELECT conname FROM pg_constraint WHERE contypid = 0 AND conname = 't_k_check';
SELECT domain_name, data_type, character_maximum_length, collation_name, numeric_precision, numeric_scale, datetime_precision, domain_default, udt_name FROM information_schema.domains WHERE domain_schema = 'lab' ORDER BY 1;
SELECT column_name, is_nullable, data_type, character_maximum_length, numeric_scale, domain_schema, domain_name, udt_name FROM information_schema.columns WHERE table_name = 't' ORDER BY ordinal_position;
SELECT check_clause FROM information_schema.check_constraints WHERE constraint_name = 'positive';
SELECT l, n, k FROM t \gdesc
\set VERBOSITY sqlstate
-- Errors
CREATE DOMAIN good int;
CREATE DOMAIN bad absent;
CREATE DOMAIN bad int UNIQUE;
CREATE DOMAIN bad int REFERENCES t;
CREATE DOMAIN bad int NULL NOT NULL;
CREATE DOMAIN bad int DEFAULT 'x';
CREATE DOMAIN bad int DEFAULT true;
CREATE DOMAIN bad int CHECK (VALUE);
CREATE DOMAIN bad int CHECK (other > 0);
CREATE DOMAIN bad int CHECK (VALUE > (SELECT 1));
CREATE DOMAIN bad int CONSTRAINT c CHECK (true) CONSTRAINT c CHECK (true);
CREATE TABLE bad (a label(3));
CREATE TABLE bad (a lucky GENERATED ALWAYS AS IDENTITY);
SELECT * FROM good;
INSERT INTO good VALUES ('ok');
ALTER TYPE good ADD VALUE 'x';
DROP DOMAIN mood;
DROP DOMAIN absent;
COMMENT ON DOMAIN mood IS 'x';
DROP FUNCTION f(mood);
CREATE OR REPLACE FUNCTION f(a good) RETURNS varchar RETURN 'x';
CREATE OR REPLACE VIEW v AS SELECT g, n, k AS sum, i::number AS converted FROM t;
ALTER TABLE t ALTER k TYPE int;
-- Renames of what a domain uses
INSERT INTO t DEFAULT VALUES RETURNING *;
ALTER TYPE mood ADD VALUE 'grim' BEFORE 'sad';
UPDATE t SET g = 'grim';
ALTER TYPE mood RENAME VALUE 'sad' TO 'blue';
ALTER TYPE mood RENAME VALUE 'ok' TO 'fine';
ALTER TYPE mood RENAME TO temper;
ALTER SEQUENCE numbers RENAME TO counter;
ALTER FUNCTION seven RENAME TO sieben;
ALTER SCHEMA lab RENAME TO studio;
SET search_path = studio;
INSERT INTO t (l) VALUES ('ok');
UPDATE t SET g = 'blue';
SELECT * FROM v ORDER BY n;
SELECT pg_get_expr(typdefaultbin, 0), pg_get_constraintdef(k.oid) FROM pg_type t JOIN pg_constraint k ON contypid = t.oid WHERE typname = 'good';
-- Privileges
CREATE ROLE domain_user;
GRANT CREATE ON SCHEMA public TO domain_user;
CREATE TABLE public.shared (k lucky);
CREATE VIEW public.shown AS SELECT 1::lucky;
GRANT ALL ON public.shared, public.shown TO domain_user;
SET ROLE domain_user;
CREATE TABLE public.mine (k studio.lucky);
SELECT 1::studio.lucky;
CREATE DOMAIN public.mine int DEFAULT studio.sieben();
INSERT INTO public.shared DEFAULT VALUES RETURNING *;
TABLE public.shown;
RESET ROLE;
GRANT USAGE ON SCHEMA studio TO domain_user;
REVOKE EXECUTE ON FUNCTION sieben FROM PUBLIC;
ALTER DOMAIN moment OWNER TO domain_user;
SET ROLE domain_user;
INSERT INTO public.shared DEFAULT VALUES;
CREATE DOMAIN studio.mine int;
DROP DOMAIN lucky CASCADE;
COMMENT ON DOMAIN lucky IS 'mine';
COMMENT ON CONSTRAINT positive ON DOMAIN number IS 'mine';
ALTER DOMAIN lucky OWNER TO domain_user;
COMMENT ON TYPE moment IS 'mine';
RESET ROLE;
DROP ROLE domain_user;
DROP OWNED BY domain_user;
DROP ROLE domain_user;
DROP DOMAIN IF EXISTS moment;
-- Drops
DROP DOMAIN good;
DROP TYPE temper;
DROP SEQUENCE counter;
DROP FUNCTION sieben;
DROP TYPE temper CASCADE;
DROP SEQUENCE counter CASCADE;
DROP FUNCTION sieben CASCADE;
\dD
\d t
UPDATE t SET l = 'other';
DROP TYPE label CASCADE;
TABLE t;
DROP SCHEMA studio CASCADE;
