-- What functions learn about their statements, and what the catalog says about functions.
\set VERBOSITY sqlstate
CREATE SCHEMA metadata;
SET search_path = metadata;

-- A record takes the types of each new row, with their modifiers.
CREATE TABLE yen (price numeric(8,0), code char(2), at timestamp(0), tags varchar(1)[]);
CREATE TABLE euro (price numeric(8,2), code char(4), at timestamp(3), tags varchar(5)[]);
INSERT INTO yen VALUES (500, 'JP', '2020-01-01', '{a}');
INSERT INTO euro VALUES (19.99, 'EURO', '2020-01-01 00:00:00.75', '{coins}');
CREATE FUNCTION prices() RETURNS text LANGUAGE plpgsql AS $$
DECLARE r record; copy record; name text; result text := '';
BEGIN
    FOREACH name IN ARRAY ARRAY['yen', 'euro', 'yen'] LOOP
        FOR r IN EXECUTE format('SELECT * FROM %I', name) LOOP copy := r; END LOOP;
        result := result || concat_ws(' ', copy.price, copy.code, copy.at, copy.tags, '/ ');
    END LOOP;
    SELECT price INTO r FROM yen;
    SELECT price + 0.125 AS price INTO r FROM euro;
    RETURN result || r.price;
END $$;
SELECT prices();

-- ROW_COUNT
CREATE FUNCTION row_count_of(command text) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE n bigint;
BEGIN
    PERFORM FROM generate_series(1, 7);
    EXECUTE command;
    GET DIAGNOSTICS n = ROW_COUNT;
    RETURN n;
END $$;
SELECT row_count_of('CREATE TABLE a AS SELECT generate_series(1, 12) AS n');
SELECT row_count_of('CREATE TABLE IF NOT EXISTS a AS SELECT 1');
SELECT row_count_of('CREATE TABLE b AS SELECT * FROM a WITH NO DATA');
SELECT row_count_of('CREATE MATERIALIZED VIEW c AS SELECT * FROM a WHERE n < 4');
SELECT row_count_of('REFRESH MATERIALIZED VIEW c');
SELECT row_count_of('TRUNCATE b');
CREATE FUNCTION archive() RETURNS text LANGUAGE plpgsql AS $$
DECLARE n int;
BEGIN
    CREATE TEMPORARY TABLE d AS SELECT * FROM a;
    GET DIAGNOSTICS n = ROW_COUNT;
    RETURN n || ' ' || FOUND;
END $$;
SELECT archive();
DROP TABLE d;

-- Result types
CREATE TYPE mood AS ENUM ('low', 'high');
CREATE FUNCTION on_write() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE FUNCTION chore() RETURNS void LANGUAGE sql AS 'SELECT 1';
CREATE FUNCTION mixed(varchar(9), m mood, ms mood[], ns int[], at timestamptz, n int DEFAULT 3) RETURNS text[] LANGUAGE sql AS 'SELECT ARRAY[$1::text]';
SELECT proname, typname, typtype, typcategory, typlen, prorettype::regtype, format_type(prorettype, NULL)
FROM pg_proc p JOIN pg_type t ON t.oid = prorettype WHERE proname IN ('on_write', 'chore', 'mixed') ORDER BY 1;
SELECT proname FROM pg_proc WHERE prorettype IN ('void'::regtype, 'pg_catalog.trigger'::regtype) AND pronamespace = 'metadata'::regnamespace ORDER BY 1;
SELECT oid, format_type(oid, -1), format_type(4, NULL), pg_type_is_visible(oid) FROM pg_type WHERE typname = 'void';
SELECT DISTINCT prorettype FROM pg_proc WHERE prorettype NOT IN (SELECT oid FROM pg_type);

-- information_schema
SELECT routine_name, r.data_type, ordinal_position, parameter_mode, parameter_name, p.data_type, p.udt_schema, p.udt_name,
       p.character_maximum_length, parameter_default
FROM information_schema.routines r LEFT JOIN information_schema.parameters p USING (specific_schema, specific_name)
WHERE specific_schema = 'metadata' ORDER BY 1, 3;
CREATE ROLE metadata_reader;
REVOKE EXECUTE ON FUNCTION row_count_of FROM PUBLIC;
SET ROLE metadata_reader;
SELECT routine_name, routine_definition FROM information_schema.routines WHERE specific_schema = 'metadata' ORDER BY 1;
SELECT count(*), count(parameter_default) FROM information_schema.parameters WHERE specific_schema = 'metadata';
RESET ROLE;
DROP ROLE metadata_reader;
DROP SCHEMA metadata CASCADE;
