-- Linguistic collations: as a database's default, on a column, in an index and in an expression.
CREATE TABLE mixed (id int PRIMARY KEY, plain text, de text COLLATE "de-DE-x-icu", sv text COLLATE "sv-x-icu");
INSERT INTO mixed SELECT i, x, x, x FROM unnest(ARRAY['zebra', 'Ärger', 'apfel', 'Straße', 'Bär']) WITH ORDINALITY w (x, i);
CREATE INDEX mixed_sv ON mixed (plain COLLATE "sv-x-icu", de);
\d mixed
SELECT array_agg(plain ORDER BY plain), array_agg(de ORDER BY de), array_agg(sv ORDER BY sv) FROM mixed;
SELECT plain FROM mixed WHERE plain COLLATE "sv-x-icu" > 'b' ORDER BY plain COLLATE "sv-x-icu";
SELECT upper(de) AS de FROM mixed ORDER BY de COLLATE "sv-x-icu";
SELECT upper(plain), upper(de), initcap(de || ' o''neil'), de ILIKE 'STRAßE' FROM mixed WHERE id = 4;
SELECT plain || de FROM mixed ORDER BY 1 LIMIT 2;
SELECT de FROM mixed UNION SELECT plain FROM mixed ORDER BY 1 LIMIT 2;
SELECT count(*) FROM mixed WHERE de COLLATE "sv-x-icu" > ALL (SELECT de FROM mixed WHERE id = 1);
CREATE FUNCTION earlier(a text, b text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RETURN least(a, b); END$$;
SELECT earlier(plain, 'b'), earlier(de, 'b'), earlier(sv, 'b') FROM mixed ORDER BY id;
CREATE VIEW mixed_view AS SELECT de, plain COLLATE "sv-x-icu" AS chosen FROM mixed;
SELECT min(de), max(chosen) FROM mixed_view;
CREATE DOMAIN swedish AS text COLLATE "sv-x-icu" CHECK (VALUE > 'b');
SELECT 'Ärger'::swedish > 'zebra';
SELECT 'C'::swedish;
SELECT collname, collprovider, colliculocale FROM pg_collation WHERE collname IN ('sv-x-icu', 'es-419-x-icu') ORDER BY 1;
\set VERBOSITY sqlstate
SELECT de < sv FROM mixed;
SELECT upper(de || sv) FROM mixed;
SELECT id FROM mixed ORDER BY de || sv;
SELECT plain COLLATE "C" < plain COLLATE "sv-x-icu" FROM mixed;
CREATE TABLE undecided AS SELECT de || sv FROM mixed;
CREATE INDEX ON mixed ((de || sv));
SELECT 'a' COLLATE "xx-YY-x-icu";
SELECT 'a' COLLATE "no such";
SELECT 1::collated;
\set VERBOSITY terse
DROP VIEW mixed_view;
DROP TABLE mixed;
DROP FUNCTION earlier;
DROP DOMAIN swedish;

-- glibc. ICU, and glibc's strxfrm, would each misplace some of these rows.
SELECT current_database() AS original \gset
CREATE DATABASE english TEMPLATE template0 ENCODING 'UTF8' LOCALE_PROVIDER libc LOCALE 'en_US.UTF-8';
\connect english
SHOW lc_collate;
SELECT datlocprovider, datcollate, datctype FROM pg_database WHERE datname = 'english';
CREATE TABLE buyer (name text PRIMARY KEY, team int, code text COLLATE "C", padded char(10),
    early boolean GENERATED ALWAYS AS (name < 'C') STORED, CHECK (name ~<~ '€'), CHECK (least(name, 'zz') < 'ZZ'));
INSERT INTO buyer SELECT x, length(x) % 2, x, x
FROM unnest(ARRAY['anna', 'Anna', 'Bob', 'de Vries', 'Devon', 'Émile', 'Zoe', '12a', '1-2a', 'C++ tools', 'CMIS']) x;
CREATE INDEX ON buyer (team, name);
\d buyer
SELECT name, early FROM buyer ORDER BY name;
SELECT name FROM buyer WHERE name BETWEEN 'A' AND 'M' AND team = 1 ORDER BY name DESC LIMIT 3;
SELECT name FROM buyer WHERE (team, name) > (0, 'Anna') ORDER BY team, name LIMIT 3;
SELECT name FROM buyer WHERE name LIKE 'De%';
SELECT name FROM buyer ORDER BY name COLLATE "C" LIMIT 4;
SELECT name FROM buyer ORDER BY name USING ~<~ LIMIT 4;
SELECT DISTINCT ON (name) name FROM buyer LIMIT 4;
SELECT min(name), max(name), max(code), max(padded), least('anna', 'Bob'), greatest('anna', 'Bob') FROM buyer;
SELECT string_agg(DISTINCT name, ','), percentile_disc(0.3) WITHIN GROUP (ORDER BY name) FROM buyer;
SELECT name, rank() OVER (ORDER BY name) FROM buyer WHERE team = 0 ORDER BY 2;
SELECT (SELECT max(name)) FROM buyer;
SELECT ARRAY['anna'] < ARRAY['Bob'], '{"k": "anna"}'::jsonb < '{"k": "Bob"}', width_bucket('Bob'::text, ARRAY['a', 'c']);
SELECT string_agg(name, '' ORDER BY code) < 'b' FROM buyer WHERE name = 'Zoe';
SELECT count(*) FROM (SELECT DISTINCT x FROM (VALUES ('a'::bpchar), ('a ')) v (x) ORDER BY x) q;
PREPARE below (text, boolean) AS SELECT count(*), $2 FROM buyer WHERE name < $1;
EXECUTE below ('C', 'a' < 'B');
DO $$DECLARE a text := 'a'; BEGIN RAISE NOTICE '%', a < 'B'; END$$;

-- A volatile sort key is computed once for each row.
CREATE SEQUENCE calls;
CREATE FUNCTION counted(x text) RETURNS text LANGUAGE plpgsql AS $$BEGIN PERFORM nextval('calls'); RETURN x; END$$;
SELECT counted(name) FROM buyer WHERE name IN ('anna', 'Bob') ORDER BY 1;
SELECT DISTINCT ON (counted(name)) counted(name) FROM buyer WHERE name IN ('anna', 'Bob');
SELECT counted(unnest(ARRAY['B', 'a'])) ORDER BY 1;
SELECT (SELECT counted(name)) FROM buyer WHERE name IN ('anna', 'Bob') ORDER BY 1;
SELECT array_agg(DISTINCT counted(name)) FROM buyer WHERE name IN ('anna', 'Bob');
SELECT currval('calls');
SELECT counted(name) FROM buyer WHERE name IN ('anna', 'Bob') ORDER BY 1 FOR UPDATE;

-- Fields of records, %TYPE, domains and the functions of an aggregate follow the collation of their source.
CREATE DOMAIN swedish_text AS text COLLATE "sv-x-icu";
CREATE TABLE word (plain text, bytes text COLLATE "C", sv swedish_text);
CREATE FUNCTION compare_new() RETURNS trigger LANGUAGE plpgsql AS
    $$ BEGIN RAISE NOTICE '% % %', NEW.plain < 'b', NEW.bytes < 'b', NEW.sv < 'b'; RETURN NEW; END $$;
CREATE TRIGGER compare_new BEFORE INSERT ON word FOR EACH ROW EXECUTE FUNCTION compare_new();
INSERT INTO word VALUES ('Å', 'Å', 'Å'), ('Z', 'Z', 'Z'), ('a', 'a', 'a');
CREATE FUNCTION compare_variables() RETURNS boolean[] LANGUAGE plpgsql AS $$
DECLARE
    typed word.bytes%TYPE := 'Z'; copied typed%TYPE := 'Z'; sv swedish_text := 'Å'; whole word; found_row record; one record;
BEGIN
    whole.bytes := 'Z';
    SELECT * INTO found_row FROM word WHERE plain = 'Å';
    SELECT sv AS x INTO one;
    RETURN ARRAY[typed < 'b', copied < 'b', sv < 'b', whole.bytes < 'b', found_row.plain < 'b', found_row.sv < 'b', one.x < 'b',
                 (SELECT found_row.sv < plain FROM word WHERE plain = 'Z')];
END $$;
SELECT compare_variables();
CREATE FUNCTION compare_with_argument(given text) RETURNS boolean[] LANGUAGE plpgsql AS
    $$ DECLARE typed word.plain%TYPE := 'Z'; sv swedish_text := 'Å'; BEGIN RETURN ARRAY[given < 'b', typed < 'b', sv < 'b']; END $$;
SELECT compare_with_argument('Z'), compare_with_argument('Z' COLLATE "C");
CREATE FUNCTION ring() RETURNS swedish_text LANGUAGE sql AS $$ SELECT 'Å' $$;
CREATE FUNCTION outputs(OUT sv swedish_text, OUT early boolean) LANGUAGE plpgsql AS $$ BEGIN sv := 'Å'; early := sv < 'b'; END $$;
SELECT ring() < 'b', ring < 'b', sv < 'b', early FROM ring(), outputs();
CREATE FUNCTION lesser(text, text) RETURNS text LANGUAGE sql IMMUTABLE STRICT AS 'SELECT least($1, $2)';
CREATE AGGREGATE first_word (text) (SFUNC = lesser, STYPE = text);
CREATE AGGREGATE first_in_lower_case (text) (SFUNC = lesser, STYPE = text, FINALFUNC = lower);
SELECT first_word(plain), first_word(bytes), first_word(sv) FILTER (WHERE plain <> 'a') FROM word;
SELECT first_in_lower_case(plain), first_in_lower_case(bytes) FROM word WHERE plain = 'Å';

-- Names and "char" sort by bytes.
CREATE TABLE "Zebra" ();
SELECT relname::text, 'a'::"char" < 'B' FROM pg_class WHERE relname IN ('Zebra', 'buyer') ORDER BY 1;
SELECT * FROM (SELECT relname || '' FROM pg_class WHERE relname IN ('Zebra', 'buyer')) q ORDER BY 1;

-- ICU, for which LOCALE does not decide the order.
CREATE DATABASE swedish TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'sv-SE' LOCALE 'C';
\connect swedish
SELECT datlocprovider, datcollate, daticulocale FROM pg_database WHERE datname = 'swedish';
SELECT x, upper(x), x ~* '^ä' FROM unnest(ARRAY['Ärger', 'zebra', 'Bob', 'anna', 'Straße']) x ORDER BY x;
\set ECHO none
\connect :original
DROP DATABASE english;
DROP DATABASE swedish;
