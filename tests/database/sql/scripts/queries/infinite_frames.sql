-- RANGE frames over infinities and NaN.
\set VERBOSITY sqlstate
CREATE TABLE level (n numeric, d float8, r float4);
INSERT INTO level SELECT v::numeric, v::float8, v::float4 FROM unnest('{-Infinity,0.1,0.2,Infinity,NaN,NULL}'::text[]) v;
SELECT n, count(*) OVER (ORDER BY n RANGE BETWEEN CURRENT ROW AND 'Infinity' FOLLOWING) a,
    count(*) OVER (ORDER BY n RANGE 'Infinity' PRECEDING) b,
    count(*) OVER (ORDER BY n DESC RANGE BETWEEN 'Infinity' PRECEDING AND 'Infinity' PRECEDING) c,
    count(*) OVER (ORDER BY n RANGE BETWEEN 'Infinity' FOLLOWING AND 'Infinity' FOLLOWING) d FROM level ORDER BY n;
SELECT r, count(*) OVER (ORDER BY r RANGE BETWEEN CURRENT ROW AND 'Infinity' FOLLOWING) a,
    count(*) OVER (ORDER BY d DESC RANGE 'Infinity' PRECEDING) b,
    count(*) OVER (ORDER BY r RANGE '0.1' PRECEDING) c FROM level ORDER BY r;
SELECT count(*) OVER (ORDER BY n RANGE BETWEEN CURRENT ROW AND 'NaN' FOLLOWING) FROM level;
SELECT count(*) OVER (ORDER BY d DESC RANGE 'NaN' PRECEDING) FROM level;
SELECT count(*) OVER (ORDER BY n RANGE '-Infinity' PRECEDING) FROM level;
