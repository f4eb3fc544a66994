-- Arrays as columns, as keys, in conditions; rows from them and to them.
CREATE TABLE stones (id int PRIMARY KEY, name text, tags text[], sizes int[], grid numeric(4,1)[]);
INSERT INTO stones VALUES (1, 'slate', '{flat,grey}', '{3,1,2}', '{{1,2.55},{3,4}}'), (2, 'chalk', ARRAY['white'], NULL, '{}'),
                          (3, 'granite', '{}', ARRAY[7, NULL], NULL), (4, 'flint', NULL, '{5}', ARRAY[[0.5]]);
SELECT * FROM stones ORDER BY id;
SELECT id, tags[1], tags[2:], array_length(tags, 1), cardinality(sizes), grid[1][2] FROM stones ORDER BY id;
SELECT id FROM stones WHERE 'grey' = ANY (tags) OR 7 = ANY (sizes) ORDER BY id;
SELECT id FROM stones WHERE tags @> '{flat}' OR sizes && '{5,6}' ORDER BY id;
SELECT name FROM stones WHERE id = ANY ('{1,3,9}') ORDER BY id;
SELECT name FROM stones WHERE id = ANY (ARRAY[4, 2]::bigint[]) ORDER BY id;
SELECT name FROM stones WHERE name <> ALL (ARRAY['slate', 'chalk']) ORDER BY name;
SELECT name FROM stones WHERE name LIKE ANY (ARRAY['s%', '%lk']) ORDER BY name;
SELECT tags, count(*) FROM stones GROUP BY tags ORDER BY tags;
SELECT id, sizes FROM stones ORDER BY sizes DESC, id;
SELECT max(sizes), min(tags) FROM stones;
UPDATE stones SET tags = tags || 'new'::text, sizes = array_append(sizes, 9) WHERE id < 4;
SELECT id, tags, sizes FROM stones ORDER BY id;
SELECT array_agg(id), array_agg(name), array_agg(id) FILTER (WHERE id > 9) FROM stones WHERE id < 3;
SELECT id, t FROM stones, unnest(tags) AS t ORDER BY id, t;
SELECT unnest(ARRAY[[1, 2], [3, 4]]);
CREATE TABLE keyed (a int[] PRIMARY KEY, n int);
INSERT INTO keyed VALUES ('{2}', 1), ('{1,2}', 2), ('{1}', 3), ('{}', 4), ('{1,NULL}', 5), ('{10}', 6), ('{{1}}', 7);
SELECT * FROM keyed ORDER BY a;
SELECT * FROM keyed WHERE a > '{1}' AND a < '{2}' ORDER BY a;
SELECT * FROM keyed WHERE a IN ('{1}', '{10}') ORDER BY a;
UPDATE keyed SET n = n + 1 WHERE a = '{1,2}';
DELETE FROM keyed WHERE a = ANY (ARRAY[ARRAY[2]]);
SELECT count(*) FROM keyed;
INSERT INTO stones (id, grid) VALUES (5, '{12345}');
INSERT INTO stones (id, sizes) VALUES (5, '{a}');
INSERT INTO stones (id, sizes) VALUES (5, 'a');
SELECT string_to_table('a,b', ',');
DROP TABLE stones, keyed;
SELECT ARRAY(SELECT x * 2 FROM generate_series(1, 4) x WHERE x <> 2 ORDER BY x DESC), ARRAY(SELECT 1 WHERE false);
SELECT g, ARRAY(SELECT x FROM generate_series(1, 3) x WHERE x >= g) FROM generate_series(2, 4) g ORDER BY g;
SELECT ARRAY(SELECT 1, 2);
SELECT string_to_table('añb', NULL), string_to_table(NULL, ',');
-- There is no type for an array of arrays.
SELECT width_bucket(ARRAY[1], '{}');
SELECT array_append(NULL, ARRAY[1]);
SELECT '[2147483646:2147483646]={1}'::int[] || ARRAY[2, 3];
-- array_fill
SELECT array_fill(0, ARRAY[3]) || 7, array_fill(NULL::bigint, '{2}'), array_fill('a b'::text, '{2,1}', '{0,-3}');
SELECT array_fill(1.5, '{}'), array_fill(true, '{2,0}'), array_dims(array_fill(1, '{0}', '{4}'));
SELECT array_fill(g, ARRAY[g]) FROM generate_series(0, 2) g;
\set VERBOSITY sqlstate
SELECT array_fill(1, NULL);
SELECT array_fill(1, '{1}', '{NULL}');
SELECT array_fill(1, '{{1}}');
SELECT array_fill(1, '{1,1}', '{1}');
SELECT array_fill(1, '{-1}');
SELECT array_fill(1, '{65536,65536}');
SELECT array_fill(1, '{1,1,1,1,1,1,1}');
SELECT array_fill(1, '{2}', '{2147483647}');
SELECT array_fill(ARRAY[1], '{2}');
SELECT array_fill('a', '{2}');
