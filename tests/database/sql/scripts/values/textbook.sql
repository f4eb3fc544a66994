-- Functions and spellings that courses and sample databases use.
SELECT setseed(0.25);
CREATE TABLE drawn AS SELECT n, random() AS r, gen_random_uuid() AS id FROM generate_series(1, 500) n;
SELECT bool_and(r >= 0 AND r < 1), count(DISTINCT r) FROM drawn;
SELECT setseed(0.25);
SELECT count(*), count(*) FILTER (WHERE again.id = drawn.id)
FROM drawn JOIN (SELECT n, random() AS r, gen_random_uuid() AS id FROM generate_series(1, 500) n OFFSET 0) again USING (n, r);
SELECT setseed(-0.25);
SELECT random() <> r FROM drawn WHERE n = 1;
SELECT setseed(1.5);
SELECT setseed('-1.01');

CREATE TABLE lap AS SELECT n % 2 AS lane, n, n * interval '1 day 7 minutes' AS took, n::text AS label FROM generate_series(1, 11) n;
SELECT lane, percentile_cont(ARRAY[0.9, 0, NULL, 1]) WITHIN GROUP (ORDER BY n), percentile_cont(0.3) WITHIN GROUP (ORDER BY took DESC),
       percentile_cont(ARRAY[[0.1], [0.5]]) WITHIN GROUP (ORDER BY took), percentile_disc(ARRAY[0, 0.5, 1]) WITHIN GROUP (ORDER BY label)
FROM lap GROUP BY lane ORDER BY lane;
SELECT percentile_cont('{}'::float8[]) WITHIN GROUP (ORDER BY n), percentile_disc(NULL::float8[]) WITHIN GROUP (ORDER BY n) FROM lap;
SELECT percentile_cont(ARRAY[0.5]) WITHIN GROUP (ORDER BY n) FROM lap WHERE n < 0;
SELECT percentile_cont(ARRAY[0.5, 2]) WITHIN GROUP (ORDER BY n) FROM lap;

SELECT name, abbrev, utc_offset, is_dst FROM pg_timezone_names WHERE name IN ('Asia/Kolkata', 'Pacific/Honolulu', 'UTC') ORDER BY 1;
SELECT * FROM pg_timezone_abbrevs WHERE abbrev IN ('CEST', 'MSK', 'NST', 'VET') ORDER BY 1;

SELECT input, template, to_number(input, template) FROM (VALUES ('12,345.60', '99,999.99'), ('-42', 'S99'), ('42-', '99S'),
    ('12,454.8-', '99G999D9S'), ('<564>', '999PR'), ('$1,234.56', 'L9,999.99'), ('0.019', '9.99'), ('.5', '9.9'), ('5.', '9.9'),
    ('42nd', '99th'), ('5 4 8', '9 9 9'), ('34,50', '999,99'), ('123-', '999MI'), ('+7', 'SG9'), ('1234', '99'), ('é12', '"x"99'),
    ('1,234', 'FM9,999'), ('  12', '9999'), ('1', '')) v (input, template);
SELECT count(*) FROM generate_series(-2000, 2000, 37) n, unnest(ARRAY['9,999.99', 'S0000.0', '9999D9MI', 'FM9999.00PR']) template
WHERE to_number(to_char(n / 2.0, template), template) <> n / 2.0;
SELECT to_number('abc', '999');
SELECT to_number('1234.5', '99.999');
SELECT to_number('1e3', '9EEEE');

SELECT U&'caf\00E9 \\ it''s', u&'\+01F600' = U&'\D83D\DE00', U&'d!0061t!!' UESCAPE '!', U&'\00'
    '41', date U&'2020\002d01-02';
CREATE VIEW greeting AS SELECT U&'gr\00FC\00DF' AS word;
TABLE greeting;
\set VERBOSITY sqlstate
SELECT U&'\00G9';
SELECT U&'\0000';
SELECT U&'\+110000';
SELECT U&'\D83Dx';
SELECT U&'\DE00';
SELECT U&'a\';
SELECT U&'a' UESCAPE '+';
\set VERBOSITY default

SELECT to_json(ROW(1, 'a')), row_to_json(ROW(true, NULL, ROW(ARRAY[1], '{"b": 2}'::jsonb))), to_jsonb((1, 2));
SELECT json_agg(ROW(n, label) ORDER BY n), json_build_object('last', ROW(max(n))) FROM lap WHERE n < 3;
SELECT row_to_json(ROW(n, lap)) FROM lap WHERE n = 1;

SET client_min_messages = warning;
CREATE EXTENSION IF NOT EXISTS "uuid-ossp";
CREATE TABLE pass (id uuid PRIMARY KEY DEFAULT public.uuid_generate_v1(), other uuid DEFAULT uuid_generate_v1mc(), n int);
INSERT INTO pass (n) SELECT generate_series(1, 300);
SELECT count(DISTINCT other), bool_and(id::text ~ '^.{14}1.{4}[89ab]') FROM pass;
-- Its first three groups are the time, in steps of 100 ns since 1582.
SELECT bool_and(abs(('x0' || substr(id::text, 16, 3) || substr(id::text, 10, 4) || left(id::text, 8))::bit(64)::int8 / 1e7
                    - 12219292800 - extract(epoch FROM now())) < 600) FROM pass;

CLUSTER pass USING pass_pkey;
CLUSTER pass;
ALTER TABLE pass SET WITHOUT CLUSTER;
ALTER TABLE ONLY pass CLUSTER ON pass_pkey;
CLUSTER pass USING missing;
CLUSTER missing;
-- One index has the mark. It keeps it through changes, and a copy of the table does not get it.
CREATE TABLE rack (id int CONSTRAINT by_id PRIMARY KEY, a int, b int NOT NULL);
CREATE INDEX by_a ON rack (a);
CREATE UNIQUE INDEX by_b ON rack (b);
CREATE INDEX by_some ON rack (a) WHERE a > 0;
CREATE INDEX by_hash ON rack USING hash (a);
CREATE VIEW marked AS SELECT indexrelid::regclass FROM pg_index WHERE indisclustered AND indrelid <> 'pass'::regclass;
CLUSTER rack;
\set VERBOSITY sqlstate
CLUSTER rack USING by_some;
CLUSTER rack USING by_hash;
CLUSTER rack USING by_id;
ALTER TABLE rack ALTER id TYPE bigint;
TRUNCATE rack;
TABLE marked;
ALTER TABLE IF EXISTS rack ADD c int, CLUSTER ON by_a;
DROP INDEX by_some;
ALTER TABLE rack ALTER a TYPE text;
ALTER INDEX by_a RENAME TO by_text;
REINDEX TABLE rack;
CREATE TABLE rack_copy (LIKE rack INCLUDING ALL);
CLUSTER rack;
CLUSTER;
TABLE marked;
CLUSTER rack USING by_b;
ALTER TABLE rack DROP CONSTRAINT by_id;
ALTER TABLE rack ADD PRIMARY KEY USING INDEX by_b;
TABLE marked;
ALTER TABLE rack DROP CONSTRAINT by_b;
ALTER TABLE rack ADD PRIMARY KEY (id);
TABLE marked;
CLUSTER rack USING by_text;
ALTER TABLE rack SET WITHOUT CLUSTER;
TABLE marked;
SET standard_conforming_strings = off;
SELECT U&'a';
RESET standard_conforming_strings;

CREATE VIEW tight AS SELECT*FROM(SELECT DISTINCT*FROM(SELECT l.*FROM lap l)a)b;
SELECT count(*) FROM tight;
CREATE TABLE spaced (id int PRIMARY KEY USING INDEX TABLESPACE pg_default, code int, UNIQUE (code) USING INDEX TABLESPACE pg_default)
    TABLESPACE pg_default;
CREATE TABLE copied (id) TABLESPACE pg_default AS SELECT 1;
CREATE MATERIALIZED VIEW counted TABLESPACE pg_default AS SELECT count(*) FROM spaced;
\set VERBOSITY sqlstate
SELECT to_number('1234', '.99');
