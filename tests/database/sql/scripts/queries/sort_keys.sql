-- Sorts of values whose abbreviated keys are equal or extreme.
SELECT array_agg(i) FROM (SELECT i FROM unnest('{NULL,9223372036854775807,-1,-9223372036854775808,0,NULL}'::bigint[])
    WITH ORDINALITY u (v, i) ORDER BY v DESC, i) s;
CREATE TABLE numbers AS SELECT * FROM unnest('{NULL,NaN,Infinity,0,-0,0.00,-Infinity,1e-300,-1e-300,1e300,-1e300,9999,10000,-9999,-10000,
    1.00,1,1.0000000000002,1.0000000000001,-1.0000000000001,-1.0000000000002,0.0001,0.00009,NaN}'::text[]) WITH ORDINALITY u (v, i);
SELECT ARRAY(SELECT i FROM numbers ORDER BY v::float8, i), ARRAY(SELECT i FROM numbers ORDER BY v::float8 DESC, i);
INSERT INTO numbers VALUES ('9e131071', 31), ('-9e131071', 32), ('1e-16383', 33), ('-1e-16383', 34);
SELECT ARRAY(SELECT i FROM numbers ORDER BY v::numeric, i), ARRAY(SELECT i FROM numbers ORDER BY v::numeric DESC NULLS LAST, i);
CREATE TABLE strings AS SELECT row_number() OVER (ORDER BY n, j) AS i, repeat('m', n) || tail AS v
    FROM unnest('{0,1,7,8,119,120,121,130}'::int[]) n, unnest(ARRAY[NULL, ' ', '', E'\t', 'z', 'é', 'aaaaaaab', 'aaaaaaaa']) WITH ORDINALITY u (tail, j);
-- every string is the pivot once
SELECT DISTINCT ARRAY(SELECT i FROM (SELECT * FROM strings ORDER BY i <> p.i) s ORDER BY v COLLATE "C" NULLS FIRST, i) FROM strings p;
SELECT DISTINCT ARRAY(SELECT i FROM (SELECT * FROM strings ORDER BY i <> p.i) s ORDER BY v::bpchar COLLATE "C" DESC, i) FROM strings p;
SELECT v FROM unnest(ARRAY['\x0000', '\xff', '\x00', '\x', '\x0001']::bytea[]) v ORDER BY v;
SELECT v FROM unnest(ARRAY['{10}', '{9,1}', '{-1}']) v ORDER BY v::int[];
