-- Queries whose plans depend on statistics: many spans, join orders, early grouping, long frames.
CREATE TABLE t (id int PRIMARY KEY, k int, v int, s text);
CREATE INDEX ON t (k);
CREATE INDEX ON t (s DESC);
INSERT INTO t SELECT i, nullif(i / 4, 3), nullif(i * 37 % 100, 11), 's' || i % 1500 FROM generate_series(0, 5999) i;
ANALYZE t;
-- many spans
SELECT id FROM t WHERE k BETWEEN 1 AND 2 OR k BETWEEN 2 AND 3 OR k > 1498 ORDER BY k DESC, id DESC;
SELECT count(*), sum(v) FROM t WHERE id < 300 OR id BETWEEN 200 AND 900 OR id = 5000;
SELECT count(*), sum(id) FROM t WHERE k = ANY (ARRAY(SELECT generate_series(0, 1500, 2)));
SELECT count(*), sum(b.id) FROM t a JOIN t b USING (s) WHERE a.v = 7;
BEGIN;
UPDATE t SET k = k + 1 WHERE k IN (10, 11, 20);
DELETE FROM t WHERE id BETWEEN 40 AND 41 OR id BETWEEN 80 AND 82;
SELECT id, k FROM t WHERE k IN (10, 11, 21) ORDER BY id;
ROLLBACK;
-- filters from an OR
SELECT count(*), count(b.id) FROM t a LEFT JOIN t b ON a.k = b.k AND (a.v = 0 AND b.v = 37 OR a.v = 74 AND b.v IS NULL);
SELECT count(*) FROM t a LEFT JOIN t b ON a.k = b.k WHERE a.id = 12 AND b.v IS NULL OR a.id = 1 AND b.v = 0;
-- transitive equalities; no equality may be lost if one input has two of the columns
SELECT count(*), sum(b.id) FROM t a, t b, t c WHERE a.v = b.v AND b.v = c.v AND a.k = 0 AND c.k = 25;
SELECT count(*) FROM t a, t b, t c WHERE a.k = b.id AND b.id = c.id AND c.id = a.v;
SELECT count(*) FROM t a LEFT JOIN t b ON b.id = a.k, t c, t d WHERE a.v = c.id AND c.id = d.id AND d.id = coalesce(b.v, 44);
SELECT count(*), sum(d.id) FROM t a LEFT JOIN (t b JOIN t c ON c.id = b.v JOIN t d ON d.k = c.id) ON b.k = a.v WHERE a.k = 0;
-- timestamps as bounds of dates; Apia skipped 30 December 2011
CREATE TABLE days (day date PRIMARY KEY);
INSERT INTO days SELECT date '2011-12-27' + i FROM generate_series(0, 6) i UNION VALUES (date '-infinity'), ('infinity');
SELECT * FROM days WHERE day > timestamp '2011-12-28 12:00' AND day < timestamp '2011-12-30 12:00' ORDER BY 1;
SELECT * FROM days WHERE day = timestamp '2011-12-28' OR day >= timestamptz 'infinity' ORDER BY 1;
SET TimeZone = 'Pacific/Apia';
SELECT * FROM days WHERE day = timestamptz '2011-12-31' ORDER BY 1;
SELECT * FROM days WHERE day <= timestamptz '-infinity';
SELECT count(*) FROM days WHERE day > timestamptz '4714-11-24 00:00+00 BC';
SET TimeZone = 'America/New_York';
SELECT count(*) FROM days WHERE day > timestamptz '4714-11-24 00:00+00 BC';
SELECT * FROM days WHERE day < timestamptz '4714-11-24 00:00+00 BC';
SELECT count(*) FROM days WHERE day < timestamptz '294276-12-31 23:00+00';
RESET TimeZone;
-- semi-joins
SELECT b.id FROM t a JOIN t b ON b.k = a.v WHERE a.k = 7 AND EXISTS (SELECT FROM t WHERE k = b.id AND v > 90) AND NOT EXISTS (SELECT FROM t WHERE id = b.v AND v < 20) ORDER BY 1;
SELECT b.id FROM t a JOIN t b ON b.k = a.v WHERE a.id = 0 AND b.v NOT IN (SELECT v FROM t WHERE id < 2) ORDER BY 1;
-- grouping under LIMIT
SELECT k, sum(v), count(DISTINCT v / 50), string_agg(s, ',' ORDER BY id) FROM t GROUP BY k ORDER BY k DESC LIMIT 3;
SELECT k, count(*) FROM t WHERE v > 50 GROUP BY k, id % 1 ORDER BY k LIMIT 3 OFFSET 2;
SELECT k, count(*) FROM t WHERE v + 0 < 0 GROUP BY k ORDER BY k LIMIT 3;
SELECT count(*), sum(n) FROM (SELECT count(*) n FROM t GROUP BY s LIMIT 7) g;
SELECT count(*) FROM (SELECT DISTINCT k, v / 50 FROM t ORDER BY k FETCH FIRST 3 ROWS WITH TIES) g;
SELECT DISTINCT s FROM t ORDER BY s LIMIT 3;
SELECT DISTINCT k, count(*) FROM t GROUP BY k, v ORDER BY k LIMIT 3;
SELECT DISTINCT ON (k) k, id FROM t ORDER BY k DESC, id DESC LIMIT 3;
SELECT a.*, count(b.id) FROM t a LEFT JOIN t b ON b.k = a.id GROUP BY a.id ORDER BY a.id LIMIT 5;
SELECT DISTINCT a.* FROM t a JOIN t b ON b.k = a.id ORDER BY a.id LIMIT 5;
SELECT x, ARRAY(SELECT sum(v) FROM t WHERE k > x GROUP BY k ORDER BY k LIMIT 2) FROM unnest(ARRAY[1, 1498, 1499, 7]) x;
-- joins to a join
SELECT a.id, b.id, c.id FROM t a LEFT JOIN (t b JOIN t c ON c.id = b.v AND c.v > 80) ON b.k = a.v WHERE a.k = 0 ORDER BY 1, 2;
SELECT a.id, b.id, c.id FROM t a LEFT JOIN (t b LEFT JOIN t c ON c.id = b.v AND c.v > 30) ON b.k = a.v AND c.id IS NULL WHERE a.k = 0 ORDER BY 1, 2;
SELECT a.id, b.id, c.id FROM t a LEFT JOIN (t b JOIN t c ON c.id = b.v AND c.v > 30) ON b.id = a.v ORDER BY a.id LIMIT 6;
SELECT count(*), sum(d.id) FROM t a LEFT JOIN (t b LEFT JOIN (t c JOIN t d USING (s)) ON c.k = b.v) ON b.id = a.k WHERE a.id < 20;
SELECT count(*), sum(c.id) FROM (t b LEFT JOIN t c ON c.k = b.id) JOIN t a ON b.id = a.k WHERE a.v = 44;
-- long frames
SELECT md5(string_agg(x, ';' ORDER BY id)) FROM (SELECT id, concat_ws(',', count(*) OVER w, sum(v) OVER w, avg(v) OVER w, sum(v::bigint) OVER w,
    avg(v * 0.5) OVER w, min(s) OVER w, max(id) FILTER (WHERE id % 500 = 0) OVER w, bool_and(id % 400 > 0) OVER w) x
    FROM t WHERE id < 2200 WINDOW w AS (ORDER BY id ROWS 300 PRECEDING)) f;
SELECT md5(string_agg(x, ';' ORDER BY id)) FROM (SELECT id, concat_ws(',', count(*) OVER w, sum(v) OVER w, avg(v) OVER w, sum(v::bigint) OVER w,
    avg(v * 0.5) OVER w, min(s) OVER w, max(id) FILTER (WHERE id % 500 = 0) OVER w, bool_and(id % 400 > 0) OVER w) x
    FROM t WHERE id < 2200 WINDOW w AS (PARTITION BY v % 2 ORDER BY id ROWS BETWEEN 70 PRECEDING AND 33 FOLLOWING EXCLUDE CURRENT ROW)) f;
SELECT md5(string_agg(x, ';' ORDER BY id)) FROM (SELECT id, concat_ws(',', count(*) OVER w, sum(v) OVER w, avg(v) OVER w, sum(v::bigint) OVER w,
    avg(v * 0.5) OVER w, min(s) OVER w, max(id) FILTER (WHERE id % 500 = 0) OVER w, bool_and(id % 400 > 0) OVER w) x
    FROM t WHERE id < 2200 WINDOW w AS (ORDER BY k RANGE BETWEEN 40 PRECEDING AND 3 PRECEDING)) f;
SELECT md5(string_agg(x, ';' ORDER BY id)) FROM (SELECT id, concat_ws(',', count(*) OVER w, sum(v) OVER w, avg(v) OVER w, sum(v::bigint) OVER w,
    avg(v * 0.5) OVER w, min(s) OVER w, max(id) FILTER (WHERE id % 500 = 0) OVER w, bool_and(id % 400 > 0) OVER w) x
    FROM t WHERE id < 2200 WINDOW w AS (ORDER BY v GROUPS BETWEEN 2 PRECEDING AND 2 FOLLOWING EXCLUDE TIES)) f;
SELECT md5(string_agg(x, ';' ORDER BY id)) FROM (SELECT id, concat_ws(',', count(*) OVER w, sum(v) OVER w, avg(v) OVER w, sum(v::bigint) OVER w,
    avg(v * 0.5) OVER w, min(s) OVER w, max(id) FILTER (WHERE id % 500 = 0) OVER w, bool_and(id % 400 > 0) OVER w) x
    FROM t WHERE id < 2200 WINDOW w AS (PARTITION BY id / 200 ORDER BY id ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING)) f;
