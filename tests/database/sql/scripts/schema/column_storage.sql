-- SET STORAGE changes no result, and the catalog keeps it for dumps.
\set VERBOSITY sqlstate
CREATE TABLE blob (id bytea PRIMARY KEY, body text, size int, parts int[], price numeric);
INSERT INTO blob VALUES ('a', 'text');
ALTER TABLE ONLY blob ALTER id SET STORAGE PLAIN, ALTER COLUMN body SET STORAGE External, ALTER size SET STORAGE plain;
ALTER TABLE blob ALTER parts SET STORAGE MAIN, ALTER price SET STORAGE "EXTENDED", ALTER parts SET STATISTICS 5;
ALTER TABLE blob ALTER size SET STORAGE MAIN;
ALTER TABLE blob ALTER body SET STORAGE elsewhere;
ALTER TABLE blob ALTER missing SET STORAGE MAIN;
CREATE TABLE with_storage (LIKE blob INCLUDING ALL);
CREATE TABLE without_storage (LIKE blob);
ALTER TABLE blob ALTER price TYPE int, ADD note text, ALTER note SET STORAGE MAIN;
CREATE MATERIALIZED VIEW stored AS SELECT body FROM blob;
ALTER MATERIALIZED VIEW stored ALTER body SET STORAGE MAIN;
REFRESH MATERIALIZED VIEW stored;
CREATE VIEW shown AS SELECT body FROM blob;
ALTER TABLE shown ALTER body SET STORAGE MAIN;
SELECT relname, string_agg(attname || '=' || attstorage::text, ' ' ORDER BY attname) FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
WHERE relnamespace = 'public'::regnamespace AND relkind <> 'i' AND attnum > 0 AND NOT attisdropped GROUP BY 1 ORDER BY 1;
TABLE blob;
