-- Sorts and hash tables that do not fit in work_mem.
CREATE TABLE a AS SELECT g, nullif(g * 7919 % 5003, 7) AS k, md5((g % 3001)::text) AS s FROM generate_series(1, 9000) g;
CREATE TABLE b AS SELECT g, CASE WHEN g % 4 > 0 THEN g * 31 % 6007 END AS k FROM generate_series(1, 8000) g;
SET work_mem = '64kB';
SELECT md5(string_agg(g::text, ',')) FROM (SELECT g FROM a ORDER BY s DESC, k NULLS FIRST, g) x;
SELECT g FROM a ORDER BY s, g LIMIT 3 OFFSET 7000;
SELECT g FROM a ORDER BY s, g LIMIT 3;
-- Every kind of value comes back as it was.
SELECT g, g / 7.0, 1.500, g::real / 3::real, '-0'::float8, 'NaN'::numeric, g % 2 = 0, NULL, '', 'x'::char(3), s::uuid, s::bytea,
    date '2020-01-01' + g, g * interval '1 mon 1 s', ARRAY[k, NULL], jsonb_build_object('k', k) FROM a ORDER BY a.s, 1 OFFSET 8998;
SELECT g, md5(wide) FROM (SELECT g, repeat(s, g * 1000) AS wide FROM a WHERE g < 12 ORDER BY 2) x;
SELECT count(*), sum(n * k), min(m), sum(v) FROM (SELECT k, count(*) FILTER (WHERE g > 9) n, max(s) m, avg(g) v FROM a GROUP BY k) x;
SELECT md5(string_agg(l, ';' ORDER BY l)) FROM (SELECT string_agg(g::text, ',' ORDER BY g DESC) l FROM a GROUP BY s) x;
SELECT count(*) = count(DISTINCT r), sum(n) FROM (SELECT floor(random() * 5000) r, count(*) n FROM a GROUP BY 1) x;
SELECT count(*) FROM (SELECT DISTINCT round(k, g % 3) FROM a) x;
SELECT count(*), sum(k) FROM (SELECT DISTINCT ON (k) k, g FROM a) x;
SELECT md5(string_agg(g::text, ',')) FROM (SELECT DISTINCT ON (k) g FROM a ORDER BY k, g DESC) x;
SELECT md5(string_agg(s, ',')) FROM (SELECT DISTINCT ON (g % 2, s) s FROM a ORDER BY g % 2 DESC) x;
SELECT count(*), sum(k) FROM (SELECT k FROM a UNION SELECT k FROM b) x;
SELECT count(*), sum(k) FROM (SELECT k FROM a INTERSECT SELECT k FROM b) x;
SELECT count(*), sum(k) FROM (SELECT k FROM a INTERSECT ALL SELECT k FROM b) x;
SELECT count(*), sum(k) FROM (SELECT k FROM a EXCEPT SELECT k FROM b) x;
SELECT count(*), sum(k) FROM (SELECT k FROM a EXCEPT ALL SELECT k FROM b) x;
SELECT count(*), sum(a.g), sum(b.g), max(s) FROM a JOIN b ON a.k = b.k AND a.g < b.g;
SELECT count(*), sum(a.g), sum(b.g), max(s) FROM a LEFT JOIN b ON a.k = b.k AND a.g < b.g;
SELECT count(*), sum(a.g), sum(b.g), max(s) FROM a RIGHT JOIN b ON a.k = b.k AND a.g < b.g;
SELECT count(*), sum(a.g), sum(b.g), max(s) FROM a FULL JOIN b ON a.k = b.k AND a.g < b.g;
SELECT count(*), sum(g) FROM a WHERE k IN (SELECT k FROM b);
SELECT count(*), sum(g) FROM b WHERE NOT EXISTS (SELECT FROM a WHERE a.k = b.k);
SELECT count(*), sum(g) FROM b WHERE g > 5 AND EXISTS (SELECT FROM a WHERE a.k = b.k);
SELECT count(*), sum(g) FROM b WHERE g > 5 AND NOT EXISTS (SELECT FROM a WHERE a.k = b.k);
SELECT g % 2, count(DISTINCT k), count(DISTINCT s), md5(string_agg(DISTINCT s, '')), md5(array_agg(g ORDER BY k, g)::text) FROM a GROUP BY 1 ORDER BY 1;
SELECT sum(n), sum(f) FROM (SELECT count(DISTINCT g / 5000) n, (array_agg(g ORDER BY k))[1] f FROM a GROUP BY s) x;
-- Most rows have the same key.
SELECT count(*), sum(b.g) FROM a FULL JOIN b ON a.g = greatest(b.g, 7000);
-- A subquery is left half way and starts again.
SELECT i, (SELECT g FROM a ORDER BY k * i % 101, g OFFSET 4000 LIMIT 1),
    EXISTS (SELECT FROM a JOIN b ON a.k + i = b.k OFFSET 100) FROM generate_series(1, 3) i;
SELECT sum(r * g) FROM (SELECT g, rank() OVER (PARTITION BY g % 3 ORDER BY s) r FROM a) x;
SELECT sum(r * g), sum(t), sum(l) FROM (SELECT g, dense_rank() OVER w r, sum(g) OVER (w GROUPS BETWEEN 1 PRECEDING AND 2 FOLLOWING) t,
    lead(k) OVER w l FROM a WINDOW w AS (PARTITION BY k % 50 ORDER BY k)) x;
UPDATE b SET k = length(s) + a.k FROM a WHERE a.g = b.g + 1;
SELECT sum(k) FROM b;
