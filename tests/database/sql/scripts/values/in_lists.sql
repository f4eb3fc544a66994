-- IN lists of mixed types. Only the items without columns are converted to a common type.
CREATE TABLE t (i int, b bigint, n numeric, r real, d float8, c char(3), s text, v varchar);
INSERT INTO t VALUES (16777217, 9007199254740993, 0.1, 0.1, 2, 'a', 'a ', 'a '), (2, 2, 1e300, 16777216, NULL, 'b', 'b', 'b');
SELECT 16777217 IN (16777216::real, 2), 0.1 IN (0.1::real, 2), 0.1::real IN (0.1, 2), '0.1' IN (0.1::real, 2);
SELECT i IN (16777216::real, 2), i NOT IN (16777217, 3::real), n IN (0.1::real, 2), n IN (0.1::real, NULL) FROM t ORDER BY i;
SELECT r IN (0.1, 3), r IN (0.1, i), r IN (0.1, 3, i), r IN (n, 3), 16777217 IN (r, 3), r NOT IN ('0.1', i) FROM t ORDER BY i;
SELECT b IN (b - 1, d), b IN (9007199254740992, 3, d), b NOT IN (9007199254740992, d), b IN (9007199254740992, 3::float8) FROM t ORDER BY i;
SELECT c IN (s, 'x'), c IN (s, 'a '), c IN ('a '::text, 'x'), s IN (c, 'x'), v IN (c, 'x'), v IN ('a'::char(3), 'x') FROM t ORDER BY i;
SELECT i FROM t WHERE (i, c) IN ((16777217, 'a'), (3::real, 'b'));
SELECT (v, 1) IN (('a'::char(3), 1), ('x', 2)), (v, 1) NOT IN ((c, 1), ('x', 2)) FROM t ORDER BY i;
DROP TABLE t;
