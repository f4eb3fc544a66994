-- What a plan depends on: outer values in bounds, the order of a view, and the keys of grouping sets.
CREATE TABLE task (id int PRIMARY KEY, state text, owner int, tags int[], price numeric);
INSERT INTO task SELECT i, (ARRAY['open', 'held', 'done'])[1 + i % 3], i % 100, ARRAY[i % 7], round(i % 2, i % 3) FROM generate_series(1, 1500) i;
CREATE INDEX ON task (state, owner);
CREATE TABLE team (id int PRIMARY KEY, members int[], total int);
INSERT INTO team VALUES (1, '{1,2}'), (2, '{3,4,5}'), (3, '{2,6}');
SELECT id, (SELECT count(*) FROM task WHERE state IN ('open', 'held') AND owner = ANY (members)) FROM team ORDER BY 1;
UPDATE team SET total = (SELECT sum(id) FROM task WHERE state IN ('open', 'held') AND owner = ANY (members));
SELECT id, total FROM team ORDER BY 1;
SELECT team.id, n FROM team, LATERAL (SELECT min(id) n FROM task WHERE state IN ('open', 'done') AND owner = ANY (members)) s ORDER BY 1;
SELECT id FROM team WHERE EXISTS (SELECT row_number() OVER (ORDER BY a.id) FROM task a JOIN team b ON b.id = a.owner WHERE a.id < team.id LIMIT 1 OFFSET 1);

ANALYZE task, team;
CREATE VIEW newest AS SELECT * FROM task ORDER BY id DESC;
CREATE VIEW by_owner AS SELECT id, tags FROM task ORDER BY owner DESC, id;
SELECT id FROM newest n WHERE NOT EXISTS (SELECT FROM team WHERE id = n.owner + 1) LIMIT 3;
SELECT n.id, total FROM newest n LEFT JOIN LATERAL (SELECT total FROM team WHERE id = n.owner + 1 LIMIT 1) m ON true LIMIT 3;
SELECT id, tag FROM newest, unnest(tags) tag LIMIT 3;
SELECT id, tag FROM by_owner, unnest(tags) tag LIMIT 3;
SELECT id, tag FROM (SELECT * FROM newest WHERE owner > 5) s, unnest(tags) tag LIMIT 3;

CREATE TABLE visit (id int PRIMARY KEY, day date, kind int);
INSERT INTO visit VALUES (1, '2020-01-21', 1), (2, '2020-07-10', 2);
SELECT day, day > timestamp '2020-06-01' FROM visit GROUP BY GROUPING SETS ((day), (day::timestamp)) ORDER BY 1, 2;
SELECT kind, CASE kind WHEN 1 THEN 'one' END, (kind, 1) < (2, 0) FROM visit GROUP BY GROUPING SETS ((kind), (kind = 1, kind < 2)) ORDER BY 1, 2, 3;
SELECT to_json(visit), kind FROM visit GROUP BY id, ROLLUP (kind) ORDER BY id, kind;

-- HAVING moves into WHERE only what is true of whole groups.
SELECT owner, count(*) FROM task GROUP BY owner HAVING owner < 2 AND count(*) > 1 ORDER BY 1;
SELECT state, count(*) FROM task GROUP BY ROLLUP (state) HAVING state IS NULL;
SELECT count(*) FROM task GROUP BY price HAVING price = 1;
SELECT count(*) FROM task GROUP BY () HAVING false;

-- A hashed key may fail for a row that the query never tests.
SELECT id FROM team WHERE id = 0 OR EXISTS (SELECT FROM task WHERE CASE WHEN owner > team.id THEN true END AND owner <> team.id - team.id AND 100 / owner = team.id * 5) ORDER BY 1;

-- A partial index serves only the conditions that imply its predicate.
CREATE INDEX ON task (id) WHERE owner > 97;
CREATE INDEX ON task (id) WHERE owner IN (1, 2) OR state = 'lost';
SET enable_seqscan = off;
SELECT count(*) FROM task WHERE owner >= 97;
SELECT count(*) FROM task WHERE 98 < owner;
SELECT count(*) FROM task WHERE owner IN (1, 3);
SELECT count(*) FROM task WHERE owner NOT IN (1, 2);
SELECT count(*) FROM task WHERE owner = 2 OR owner = 99;
RESET enable_seqscan;

SET cpu_tuple_cost = 0.50;
SHOW cpu_tuple_cost;
SET effective_cache_size = 131072;
SHOW effective_cache_size;
SET plan_cache_mode = force_custom_plan;
SET enable_hashjoin = sometimes;
