-- What ORMs and query tools need to read a schema.
\set VERBOSITY sqlstate
CREATE TYPE mood AS ENUM ('calm');
CREATE DOMAIN labels AS text[];
CREATE DOMAIN code AS varchar(5);
CREATE TABLE post (id int, tags text[], votes bigint[], moods mood[], sorted varchar(9)[] COLLATE "C", named labels, spot point, who name);
CREATE VIEW tagged AS SELECT tags FROM post;
CREATE FUNCTION halves(int, numeric[], OUT a date[], OUT b int) LANGUAGE sql AS 'SELECT NULL::date[], 1';
CREATE FUNCTION flags() RETURNS bool[] LANGUAGE sql AS 'SELECT NULL::bool[]';
SELECT c.column_name, c.data_type, e.data_type FROM information_schema.columns c LEFT JOIN information_schema.element_types e
    ON (e.object_catalog, e.object_schema, e.object_name, e.object_type, e.collection_type_identifier)
        = (c.table_catalog, c.table_schema, c.table_name, 'TABLE', c.dtd_identifier)
    WHERE c.table_name = 'post' ORDER BY c.ordinal_position;
SELECT to_jsonb(e) - 'object_catalog' - 'udt_catalog' - 'collation_catalog' FROM information_schema.element_types e
    WHERE object_name = 'post' AND collation_name = 'C';
SELECT rtrim(object_name, '0123456789') AS name, object_type, collection_type_identifier, data_type, udt_schema, udt_name, dtd_identifier
    FROM information_schema.element_types WHERE object_schema = 'public' ORDER BY 1, 3;

CREATE TABLE sizes (a int2, b int, c int8, d real, e float8, f numeric, g numeric(10, 2), h numeric(3, -2), i text, j varchar, k varchar(80),
    l char(3), m bit(4), n varbit, o varbit(7), p date, q time(2), r timestamp, s timestamptz(3), t interval, u interval day, v interval second(1),
    w bool, x varchar(4)[], y mood, z code);
SELECT attname, information_schema._pg_char_max_length(atttypid, atttypmod), information_schema._pg_char_octet_length(atttypid, atttypmod),
    information_schema._pg_numeric_precision(atttypid, atttypmod), information_schema._pg_numeric_precision_radix(atttypid, atttypmod),
    information_schema._pg_numeric_scale(atttypid, atttypmod), information_schema._pg_datetime_precision(atttypid, atttypmod)
    FROM pg_attribute WHERE attrelid = 'sizes'::regclass AND attnum > 0 ORDER BY attnum;
SELECT column_name, character_maximum_length, character_octet_length, numeric_precision, numeric_precision_radix, numeric_scale, datetime_precision
    FROM information_schema.columns WHERE table_name = 'sizes' ORDER BY ordinal_position;
SELECT information_schema._pg_char_max_length(1043, NULL), information_schema._pg_numeric_scale(0, -1),
    information_schema._pg_numeric_scale(4294967295, 2147483647), information_schema._pg_numeric_precision(1700, 2147483647);
SELECT 'now()'::information_schema.character_data, 5::information_schema.character_data;

SET tcp_keepalives_idle TO '2min';
SET tcp_keepalives_interval TO 10;
SET tcp_keepalives_count TO 6;
SHOW tcp_keepalives_idle;
SELECT name, setting, unit, vartype FROM pg_settings WHERE name LIKE 'tcp\_keep%' ORDER BY 1;
SET tcp_keepalives_idle TO 'soon';
SET tcp_keepalives_interval TO -1;
SET tcp_keepalives_count TO '6s';

-- A view with security_invoker reads with the privileges of the current role.
CREATE ROLE readers_author;
CREATE ROLE readers_guest;
GRANT CREATE ON SCHEMA public TO readers_author;
CREATE TABLE theirs AS SELECT 'guest' AS reader;
GRANT SELECT ON theirs TO readers_guest;
SET ROLE readers_author;
CREATE TABLE secret AS SELECT 'author' AS reader;
CREATE VIEW definer WITH (security_invoker = false) AS SELECT reader FROM secret;
CREATE VIEW invoker WITH (security_invoker = true) AS SELECT reader FROM secret;
CREATE VIEW over_invoker AS SELECT reader FROM invoker;
CREATE VIEW over_definer (reader) WITH (security_invoker) AS SELECT reader FROM definer;
CREATE VIEW lent WITH (security_invoker = 'true') AS SELECT reader FROM theirs;
CREATE FUNCTION as_author() RETURNS text LANGUAGE sql SECURITY DEFINER AS 'SELECT reader FROM invoker';
CREATE MATERIALIZED VIEW kept AS SELECT reader FROM invoker;
GRANT SELECT ON definer, invoker, over_invoker, over_definer, lent, kept TO readers_guest;
TABLE invoker;
TABLE lent;
SELECT object_name FROM information_schema.element_types WHERE object_schema = 'public' AND object_type = 'TABLE';
SET ROLE readers_guest;
TABLE definer;
TABLE invoker;
TABLE over_invoker;
TABLE over_definer;
TABLE lent;
TABLE kept;
SELECT * FROM definer, invoker;
SELECT as_author();
BEGIN; LOCK definer IN ACCESS SHARE MODE; LOCK lent IN ACCESS SHARE MODE; COMMIT;
BEGIN; LOCK invoker IN ACCESS SHARE MODE; ROLLBACK;
PREPARE lent AS TABLE lent;
EXECUTE lent;
RESET ROLE;
TABLE lent;
REFRESH MATERIALIZED VIEW kept;
REVOKE SELECT ON theirs FROM readers_guest;
CREATE OR REPLACE VIEW definer WITH (security_invoker = true) AS SELECT reader FROM secret;
CREATE OR REPLACE VIEW invoker AS SELECT reader FROM secret;
ALTER TABLE secret RENAME reader TO who;
ALTER TABLE secret RENAME TO hidden;
ALTER VIEW definer RENAME TO changed;
SELECT relname, reloptions FROM pg_class WHERE relkind = 'v' AND relnamespace = 'public'::regnamespace ORDER BY 1;
SET ROLE readers_guest;
EXECUTE lent;
TABLE changed;
TABLE invoker;
RESET ROLE;
CREATE VIEW wrong WITH (security_invoker = perhaps) AS SELECT 1;
DROP OWNED BY readers_author, readers_guest;
DROP ROLE readers_author, readers_guest;
