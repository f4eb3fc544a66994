-- CREATE TABLE ... LIKE, ON COMMIT, UNLOGGED, and LOCK TABLE as one session sees it.
\set VERBOSITY terse
CREATE SCHEMA far;
CREATE TYPE far.mood AS ENUM ('calm', 'wild');
CREATE TABLE live (
    id int GENERATED ALWAYS AS IDENTITY (START 10 INCREMENT 5) PRIMARY KEY,
    gone int, n serial, code varchar(5) NOT NULL DEFAULT 'x' UNIQUE, price numeric(6, 2) CHECK (price > 0),
    at timestamp(0) DEFAULT '2020-01-02 03:04:05', tags char(2)[], mood far.mood DEFAULT 'calm', moods far.mood[],
    twice numeric GENERATED ALWAYS AS (price * 2) STORED, boss int REFERENCES live,
    CONSTRAINT tame CHECK (mood <> 'wild'), UNIQUE (n, price) INCLUDE (at));
ALTER TABLE live DROP gone;
CREATE INDEX by_price ON live (price DESC, at NULLS FIRST) INCLUDE (n) WHERE mood = 'calm';
CREATE UNIQUE INDEX by_code ON live (lower(code), (n + 1));
COMMENT ON COLUMN live.code IS 'short';
COMMENT ON TABLE live IS 'not copied';
CREATE TABLE bare (LIKE live);
CREATE TABLE whole (first int, LIKE live INCLUDING ALL, last text, CHECK (first < id));
CREATE TABLE part (LIKE live INCLUDING ALL EXCLUDING INDEXES EXCLUDING IDENTITY EXCLUDING COMMENTS, PRIMARY KEY (code));
CREATE TABLE few (LIKE live EXCLUDING ALL INCLUDING DEFAULTS INCLUDING STORAGE INCLUDING STATISTICS INCLUDING COMPRESSION);
SELECT attrelid::regclass, attname, format_type(atttypid, atttypmod), attnotnull, atthasdef, attidentity, attgenerated,
    col_description(attrelid, attnum) FROM pg_attribute
    WHERE attrelid IN ('bare'::regclass, 'whole'::regclass, 'part'::regclass, 'few'::regclass) AND attnum > 0 ORDER BY 1, attnum;
SELECT conrelid::regclass, conname, contype FROM pg_constraint WHERE conrelid > 16384 ORDER BY 1, 2;
SELECT indexname, indexdef ~ 'UNIQUE', indexdef ~ 'price DESC, at NULLS FIRST. INCLUDE .n. WHERE' FROM pg_indexes WHERE tablename = 'whole' ORDER BY 1;
INSERT INTO live (price) VALUES (1) RETURNING id, n;
INSERT INTO whole (price, tags) VALUES (1.005, '{a}') RETURNING *;
INSERT INTO bare (id, n, code, twice, boss) VALUES (1, 1, 'a', 7, 9), (1, 1, 'a', 7, 9) RETURNING *;
\set VERBOSITY sqlstate
INSERT INTO whole (code) VALUES ('x');
INSERT INTO whole (code, n) VALUES ('X', 2);
INSERT INTO whole (code, mood) VALUES ('y', 'wild');
INSERT INTO whole (id) VALUES (1);
INSERT INTO part (code) VALUES ('y');
DROP TABLE live;
CREATE VIEW seen AS SELECT 1 AS one, 'a'::varchar(3) AS two;
CREATE TEMP TABLE both_of (LIKE seen INCLUDING ALL, LIKE bare);
SELECT * FROM both_of;
CREATE TEMP TABLE bare (LIKE bare);
CREATE TABLE wrong (LIKE seen, one int);
CREATE TABLE wrong (LIKE live INCLUDING INDEXES, k int PRIMARY KEY);
CREATE TABLE wrong (LIKE live INCLUDING CONSTRAINTS, CONSTRAINT tame CHECK (true));
CREATE TABLE wrong (LIKE missing);
CREATE TABLE wrong (LIKE live_n_seq);
CREATE TABLE wrong (LIKE by_code);
CREATE TABLE wrong (LIKE live INCLUDING);
CREATE TABLE wrong (LIKE live INCLUDING KEYS);
CREATE TABLE IF NOT EXISTS few (LIKE live);
BEGIN;
CREATE TABLE undone (LIKE live INCLUDING ALL);
ROLLBACK;
SELECT count(*) FROM pg_class WHERE relname LIKE 'undone%';
DROP TABLE both_of, bare, public.bare, whole, part, few;
CREATE TABLE sorted (a text COLLATE "C", b text, c inet);
CREATE INDEX ON sorted (b COLLATE "POSIX");
ALTER TABLE sorted ADD CONSTRAINT later CHECK (a <> '') NOT VALID, ALTER a SET STATISTICS 5;
CREATE TABLE again (LIKE sorted INCLUDING ALL);
SELECT attname, attcollation, attstattarget FROM pg_attribute WHERE attrelid = 'again'::regclass AND attnum > 0 ORDER BY 1;
SELECT pg_get_indexdef('again_b_idx'::regclass), convalidated FROM pg_constraint WHERE conrelid = 'again'::regclass;
DROP TABLE sorted, again;

-- ON COMMIT
CREATE TEMP TABLE brief (a serial) ON COMMIT DROP;
SELECT to_regclass('brief'), to_regclass('brief_a_seq');
BEGIN;
CREATE TEMP TABLE brief (a, b) ON COMMIT DROP AS SELECT 1, 2;
CREATE VIEW of_brief AS TABLE brief;
CREATE TEMP TABLE keyed (a int PRIMARY KEY) WITH (fillfactor = 90) ON COMMIT DROP;
CREATE TEMP TABLE stays (a int REFERENCES keyed) ON COMMIT PRESERVE ROWS;
INSERT INTO keyed VALUES (1);
INSERT INTO stays VALUES (1);
ALTER TABLE keyed RENAME TO renamed;
SAVEPOINT s;
CREATE TEMP TABLE undone (a int) ON COMMIT DROP;
DROP TABLE brief CASCADE;
ROLLBACK TO s;
CREATE TEMP TABLE undone (a int);
TABLE brief;
COMMIT;
SELECT relname FROM pg_class WHERE relpersistence = 't' ORDER BY 1;
INSERT INTO stays VALUES (2);
TABLE stays;
CREATE TEMP TABLE emptied (a int PRIMARY KEY, n serial) ON COMMIT DELETE ROWS;
CREATE TEMP TABLE filled ON COMMIT DELETE ROWS AS SELECT 1 AS a;
INSERT INTO emptied VALUES (1) RETURNING *;
INSERT INTO emptied VALUES (1), (1);
CREATE INDEX ON emptied (n);
ALTER TABLE emptied ADD CHECK (a > 0);
BEGIN;
INSERT INTO emptied VALUES (1);
INSERT INTO filled SELECT generate_series(1, 3);
SELECT a FROM emptied WHERE n > 0;
DECLARE kept CURSOR WITH HOLD FOR TABLE filled;
COMMIT AND CHAIN;
SELECT (SELECT count(*) FROM emptied WHERE n > 0), (SELECT count(*) FROM filled);
DROP TABLE emptied;
ROLLBACK;
FETCH ALL kept;
CLOSE kept;
COPY emptied (a) FROM STDIN;
1
\.
SELECT count(*) FROM emptied;
CREATE TEMP TABLE child (a int REFERENCES emptied);
CREATE TEMP TABLE child (a int REFERENCES emptied) ON COMMIT DELETE ROWS;
CREATE TABLE wrong (a int) ON COMMIT DROP;
CREATE TABLE wrong ON COMMIT PRESERVE ROWS AS SELECT 1;
CREATE TEMP TABLE wrong (a int) ON COMMIT DELETE;
DISCARD TEMP;

-- UNLOGGED
CREATE UNLOGGED TABLE lease (id serial PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY, live int REFERENCES live, up int REFERENCES lease);
CREATE UNLOGGED TABLE lease_copy AS SELECT NULL::int AS a;
CREATE UNLOGGED SEQUENCE lease_turn;
CREATE TABLE lease_like (LIKE lease);
PREPARE persistence AS SELECT relname, relpersistence FROM pg_class WHERE relname LIKE 'lease%' ORDER BY 1;
EXECUTE persistence;
CREATE TABLE wrong (a int REFERENCES lease);
ALTER TABLE lease_like ADD FOREIGN KEY (id) REFERENCES lease;
ALTER TABLE lease_copy ADD FOREIGN KEY (a) REFERENCES lease;
ALTER TABLE lease_copy SET LOGGED;
ALTER TABLE lease SET LOGGED;
ALTER TABLE lease_copy SET LOGGED, ADD b int;
ALTER TABLE lease SET UNLOGGED;
ALTER SEQUENCE lease_turn SET LOGGED;
ALTER SEQUENCE lease_n_seq SET UNLOGGED;
ALTER TABLE lease_like SET UNLOGGED;
EXECUTE persistence;
CREATE UNLOGGED VIEW wrong AS SELECT 1;
CREATE UNLOGGED TEMP TABLE wrong (a int);
CREATE UNLOGGED TABLE pg_temp.wrong (a int);
CREATE TEMP TABLE mine (a int);
ALTER TABLE mine SET UNLOGGED;
ALTER TABLE seen SET UNLOGGED;
ALTER SEQUENCE lease SET LOGGED;

-- LOCK TABLE
LOCK live;
BEGIN READ ONLY;
LOCK TABLE ONLY live, seen, mine, lease * IN SHARE ROW EXCLUSIVE MODE NOWAIT;
LOCK pg_class IN ACCESS SHARE MODE;
SELECT relation::regclass::text, mode FROM pg_locks WHERE locktype = 'relation' AND relation > 16384 ORDER BY 1;
COMMIT;
\set ON_ERROR_ROLLBACK on
BEGIN;
LOCK missing;
LOCK lease_turn;
LOCK by_code;
LOCK live (id);
LOCK live IN ROW MODE;
LOCK live IN SHARE UPDATE MODE;
CREATE TABLE fresh (a int);
LOCK fresh;
ALTER TABLE live ADD extra int;
LOCK live;
COMMIT;
CREATE ROLE locker;
GRANT SELECT ON seen TO locker;
GRANT INSERT ON fresh TO locker;
GRANT TRUNCATE ON lease TO locker;
BEGIN;
SET LOCAL ROLE locker;
LOCK seen IN ACCESS SHARE MODE;
LOCK seen IN ROW SHARE MODE;
LOCK fresh IN ACCESS SHARE MODE;
LOCK fresh IN ROW EXCLUSIVE MODE;
LOCK fresh IN SHARE MODE;
LOCK lease;
CREATE TEMP TABLE wrong (LIKE fresh);
COMMIT;
DROP VIEW seen;
DROP TABLE fresh, lease_copy, lease_like, lease, live, mine;
DROP SEQUENCE lease_turn;
DROP SCHEMA far CASCADE;
DROP ROLE locker;
