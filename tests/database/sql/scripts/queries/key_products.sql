-- Arrays on several columns of an index may name more combinations than a scan reads one by one.
CREATE TABLE cell (x int, y int, z int, note int, PRIMARY KEY (x, y));
INSERT INTO cell SELECT g / 3, g * 7, g % 5, 0 FROM generate_series(0, 400) g;
CREATE UNIQUE INDEX ON cell (z, y DESC, x);
PREPARE within(int[], int[]) AS SELECT count(*), sum(y), min(y) FROM cell WHERE x = ANY ($1) AND y = ANY ($2);
EXECUTE within('{0,1,9}', '{0,7,28,29,NULL}');
SELECT array_agg(g) AS many FROM generate_series(1, 1100) g \gset
\set ECHO none
EXECUTE within(:'many', :'many');
SELECT x, y FROM cell WHERE z = ANY (:'many') AND y = ANY (:'many') AND x > 20 ORDER BY z, y DESC LIMIT 3;
SELECT count(*) FROM cell WHERE z IN (1, 2) AND y = ANY (:'many') AND x = ANY (:'many');
SELECT count(*) FROM (VALUES (1, '{7,42}'::int[]), (2, '{14}')) v (k, ys) JOIN cell ON z = k AND y = ANY (ys) AND x = ANY (:'many');
UPDATE cell SET note = 1 WHERE x = ANY (:'many') AND y = ANY (:'many');
SELECT sum(note) FROM cell;
