-- Bit strings: constants, casts, operators, keys and the catalog.
SELECT B'101', X'1f', b'', x'Fa'::varbit, bit '0110', 'x0F'::bit(8), 'b11'::bit(3), '101'::bit, "bit" '11';
SELECT B'12';
SELECT X'fg';
SELECT '101'::bit(0);
SELECT n, n::bit, n::bit(4), n::bit(36), n::bigint::bit(70) FROM (VALUES (5), (-6), (0)) v(n);
SELECT ('x' || substr(md5('lock'), 1, 16))::bit(64)::bigint, X'ffffffff'::int, X'ffffffff'::bigint, B''::int, B'110'::int;
SELECT X'1ffffffff'::int;
SELECT 5::smallint::bit(4);
SELECT B'1'::varbit::int;
SELECT B'1100' & B'1010', B'1100' | '1010', B'1100' # B'1010'::varbit, ~B'10', B'10' || B'011', pg_typeof(B'1' || B'0');
SELECT B'1' & B'10';
SELECT n, B'10011' << n, B'10011' >> n FROM unnest('{0,2,-1,5,-2147483648}'::int[]) n;
SELECT length(B'101'), bit_length(B'101'), octet_length(X'1ff'), bit_count(X'f1'), get_bit(B'01', 1), set_bit(B'000', 0, 1);
SELECT get_bit(B'01', 2);
SELECT set_bit(B'01', 0, 2);
SELECT substring(B'110010' FROM 2 FOR 3), substring(B'110' FROM 9), overlay(B'0000' PLACING B'11' FROM 2), position(B'01' IN B'1101'),
    position(B'' IN B''), position(B'' IN B'1');
CREATE TABLE job (states bit(4) PRIMARY KEY DEFAULT B'0001', tail bit varying(3) UNIQUE, one bit, many bit(2)[],
    CHECK (get_bit(states, 0) = 0 OR tail IS NOT NULL));
INSERT INTO job DEFAULT VALUES;
INSERT INTO job VALUES ('1000', '', '1', '{01,NULL}'), (X'a', '10', NULL, '{}'), (6::bit(4), '1', '0', NULL), ('0111', '011', NULL, NULL);
INSERT INTO job (states) VALUES ('101');
INSERT INTO job (states, tail) VALUES ('0101', '1111');
INSERT INTO job (states, many) VALUES ('0101', '{1}');
INSERT INTO job (states) VALUES (5);
INSERT INTO job (states) VALUES ('1111');
INSERT INTO job (states) VALUES ('0111');
SELECT * FROM job ORDER BY tail;
SELECT states, to_jsonb(job) FROM job WHERE states > B'0111'::varbit AND tail >= B'' ORDER BY states DESC;
SELECT states FROM job WHERE states & '0010' = '0010' AND tail IN (B'10', B'1') ORDER BY 1;
SELECT count(DISTINCT one), count(*) FILTER (WHERE states::int > 6) FROM job;
SELECT column_name, data_type, character_maximum_length FROM information_schema.columns WHERE table_name = 'job' ORDER BY ordinal_position;
SELECT format_type(atttypid, atttypmod), format_type(atttypid, NULL), format_type(atttypid, -1) FROM pg_attribute
    WHERE attrelid = 'job'::regclass AND attnum > 0 ORDER BY attnum;
SELECT oid, typname, typarray, typcategory FROM pg_type WHERE typname IN ('bit', 'varbit') ORDER BY 1;
ALTER TABLE job ALTER tail TYPE bit varying(2);
ALTER TABLE job ALTER tail TYPE bit(3) USING tail::bit(2) || B'0';
ALTER TABLE job ALTER states TYPE varbit, ALTER one TYPE text;
SELECT * FROM job ORDER BY states;
DROP TABLE job;
-- A job is unique while its state is among those of its mask.
CREATE TYPE job_state AS ENUM ('waiting', 'done');
CREATE FUNCTION among(mask bit(2), state job_state) RETURNS boolean LANGUAGE sql IMMUTABLE
    AS $$ SELECT CASE state WHEN 'waiting' THEN get_bit(mask, 1) WHEN 'done' THEN get_bit(mask, 0) ELSE 0 END = 1 $$;
CREATE FUNCTION rank_of(state job_state) RETURNS int LANGUAGE plpgsql IMMUTABLE
    AS $$ BEGIN IF state < 'done' THEN state := 'waiting'; END IF; RETURN length(state::text); END $$;
CREATE TABLE job (key text, mask bit(2), state job_state);
CREATE UNIQUE INDEX job_key ON job (key) WHERE among(mask, state);
CREATE INDEX ON job (rank_of(state));
INSERT INTO job VALUES ('a', '01', 'waiting'), ('a', '01', 'done');
INSERT INTO job VALUES ('a', '11', 'done');
ALTER TYPE job_state ADD VALUE 'running' BEFORE 'done';
ALTER TYPE job_state RENAME TO job_phase;
INSERT INTO job VALUES ('a', '01', 'waiting'), ('a', '11', 'running') ON CONFLICT (key) WHERE among(mask, state) DO UPDATE SET mask = '11' RETURNING *;
SELECT * FROM job WHERE rank_of(state) = 7 ORDER BY state;
DROP TABLE job;
DROP FUNCTION among, rank_of;
DROP TYPE job_phase;
-- The integers in an array constructor are cast with the length too.
SELECT ARRAY[5, -2, NULL]::bit(4)[], ARRAY[[5::bigint], [6]]::bit(36)[], ARRAY[5]::bit[], ARRAY[B'101', '1', 6]::bit(2)[];
-- The same modifier is a maximum for one type and an exact length for the other.
CREATE TABLE short (v varbit(3), a varbit(3)[]);
INSERT INTO short VALUES ('1', '{101,1}');
ALTER TABLE short ALTER v TYPE bit(3);
ALTER TABLE short ALTER a TYPE bit(3)[];
ALTER TABLE short ALTER v TYPE bit(3) USING v::bit(3);
SELECT * FROM short;
DROP TABLE short;
