-- Only an empty table has the size 0, also before the engine has flushed its rows.
CREATE TABLE unused (id int);
CREATE TABLE single (id int);
CREATE TABLE customer (id int PRIMARY KEY, name text);
CREATE INDEX by_name ON customer (name);
INSERT INTO single VALUES (1);
INSERT INTO customer SELECT n, md5(n::text) FROM generate_series(1, 2000) n;
CREATE MATERIALIZED VIEW copied AS TABLE single;
SELECT relname FROM pg_class WHERE relname IN ('unused', 'single', 'customer', 'by_name', 'copied') AND pg_relation_size(oid) = 0;
SELECT pg_table_size('customer') BETWEEN 50000 AND 1000000, pg_indexes_size('customer') > 50000, pg_database_size(current_database()) >= pg_total_relation_size('customer');
BEGIN;
INSERT INTO unused VALUES (1);
SELECT pg_relation_size('unused') > 0;
ROLLBACK;
TRUNCATE single;
SELECT pg_relation_size('single');
