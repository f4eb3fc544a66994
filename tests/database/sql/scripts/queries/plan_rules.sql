-- Rules that spare a query most of its rows, and the cases in which they must not apply.
-- test_sql_plan_shapes.c checks the work that they save.
CREATE TABLE person (id int PRIMARY KEY, name text, team int, badge varchar(5) UNIQUE, pay numeric);
INSERT INTO person SELECT i, 'p' || i, nullif(i % 7, 0), CASE WHEN i % 3 > 0 THEN i END, i % 4 FROM generate_series(1, 600) i;
CREATE TABLE task (id bigint PRIMARY KEY, owner int, helper int, day int, cost numeric, code char(5));
INSERT INTO task SELECT i, 1 + i % 650, nullif(i * 7 % 600, 7), nullif(i / 4, 3), i % 3 * 1.0, i % 9 FROM generate_series(1, 3000) i;
CREATE INDEX ON task (owner);
CREATE INDEX ON task (helper);
CREATE INDEX ON task (day);
CREATE TABLE note (id int PRIMARY KEY, author int, body text);
INSERT INTO note SELECT i * 2, nullif(i % 700, 100), 'n' || i FROM generate_series(1, 1500) i;
ANALYZE person, task, note;
CREATE SEQUENCE s;

-- COALESCE, CASE and constant sort keys.
SELECT id FROM task WHERE owner = coalesce(3, owner) ORDER BY id;
SELECT count(*) FROM task WHERE helper = coalesce(NULL, helper);
SELECT coalesce(NULL, NULL::int), coalesce(NULL, team, NULL, -1), coalesce(NULL, badge), coalesce(2, 1 / (id - id)) FROM person WHERE id = 21;
SELECT coalesce(NULL, 1 / (id - id), 2) FROM person WHERE id = 21;
SELECT coalesce(7, nextval('s')), coalesce(NULL, nextval('s'), 7), coalesce(NULL, 1.50, 2);
SELECT id FROM task ORDER BY CASE WHEN 'day' = 'cost' THEN 1 / (id - id) END, CASE 'day' WHEN 'day' THEN day END DESC, id LIMIT 6;
SELECT id FROM task ORDER BY CASE WHEN false THEN nextval('s') END, id DESC LIMIT 2;
SELECT currval('s');
SELECT count(*) FROM (SELECT id FROM task ORDER BY 1 + 1 FETCH FIRST 2 ROWS WITH TIES) q;
SELECT count(*) FROM (SELECT id FROM task ORDER BY 1 + 1, day FETCH FIRST 4 ROWS WITH TIES) q;
SELECT count(*) FROM (SELECT t.id FROM task t JOIN person p ON p.id = t.owner ORDER BY NULL::int LIMIT 5) q;
SELECT DISTINCT ON (1 + 1) id FROM task ORDER BY 1 + 1, id DESC;
SELECT DISTINCT 5, team FROM person ORDER BY 1, 2 LIMIT 2;
SELECT coalesce(NULL, day) + 1, count(*) FROM task GROUP BY coalesce(NULL, day) ORDER BY 1 LIMIT 2;
SELECT day, count(*) FROM task GROUP BY day ORDER BY CASE WHEN false THEN count(*) END, CASE WHEN true THEN day END LIMIT 2;
SELECT array_agg(id) FROM (SELECT id FROM task WHERE id < 5 ORDER BY 'x'::text, id DESC) q;

-- Stored definitions keep their text, their columns and their use.
CREATE TABLE kept (a int, b int, c int GENERATED ALWAYS AS (coalesce(NULL, a, b)) STORED, d int DEFAULT coalesce(1, 2), CHECK (coalesce(1, b) > 0));
CREATE UNIQUE INDEX kept_a ON kept (coalesce(NULL, a, 0, b)) WHERE coalesce(NULL, d) > 0;
CREATE UNIQUE INDEX kept_b ON kept (coalesce(NULL, b));
SELECT pg_get_indexdef(indexrelid) FROM pg_index WHERE indrelid = 'kept'::regclass ORDER BY 1;
SELECT pg_get_constraintdef(oid), conkey FROM pg_constraint WHERE conrelid = 'kept'::regclass;
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'kept'::regclass ORDER BY adnum;
INSERT INTO kept VALUES (NULL, 1), (0, 2) ON CONFLICT (coalesce(NULL, a, 0, b)) WHERE coalesce(NULL, d) > 0 DO NOTHING RETURNING *;
INSERT INTO kept VALUES (5, 1) ON CONFLICT (coalesce(NULL, b)) DO UPDATE SET a = 6 RETURNING *;
SELECT * FROM kept WHERE b = 1;
ALTER TABLE kept DROP COLUMN b CASCADE;
SELECT count(*) FROM pg_constraint WHERE conrelid = 'kept'::regclass;

-- Constants in an OR.
SELECT t.id FROM task t, person p WHERE p.id = 77 AND (t.owner = p.id OR t.helper = p.id) ORDER BY 1;
SELECT t.id FROM task t, person p WHERE p.id = 77 AND p.id IN (t.owner, t.helper, t.id) ORDER BY 1;
SELECT count(*) FROM task t, person p WHERE p.id = 7 AND p.id NOT IN (t.owner, t.helper);
SELECT count(*) FROM task t, person p WHERE p.id = 7 AND p.id IN (t.owner, 7);
SELECT count(*) FROM task t, person p WHERE p.id = 7 AND (p.id > t.id OR t.helper <= p.id OR t.day IS NULL);
SELECT count(*) FROM task t, person p WHERE p.id = 7 AND (t.owner = p.id OR p.name = 'p7');
SELECT count(*) FROM task t, person p WHERE p.id = 5000000000 AND (t.owner = p.id OR t.helper = p.id);
SELECT count(*) FROM task t, person p WHERE p.id < 9 AND p.pay = 1.000 AND (t.cost = p.pay OR t.cost::text = p.pay::text);
SELECT p.id, count(t.id) FROM person p LEFT JOIN task t ON p.id = 2 AND (t.owner = p.id OR t.helper = p.id) WHERE p.id < 4 GROUP BY 1 ORDER BY 1;
SELECT count(*), count(p.id) FROM task t LEFT JOIN person p ON p.id = 2 AND (t.owner = p.id OR t.helper = p.id);
SELECT count(*) FROM task t FULL JOIN person p ON p.id = t.owner AND p.team = 2 AND (t.day = p.team OR t.helper > p.team);
PREPARE involved(int2) AS SELECT count(*) FROM task t, person p WHERE p.id = $1 AND (t.owner = p.id OR t.helper = p.id);
EXECUTE involved(77);
EXECUTE involved(NULL);
WITH w AS (UPDATE task t SET cost = cost FROM person p WHERE p.id = 77 AND (t.owner = p.id OR t.helper = p.id) RETURNING t.id) SELECT sum(id) FROM w;

-- Joins with a UNION ALL.
CREATE VIEW feed AS SELECT id, owner AS who, 'task' AS kind FROM task UNION ALL SELECT id, author, 'note' FROM note;
SELECT f.*, name FROM feed f JOIN person p ON p.id = who ORDER BY f.id DESC, kind LIMIT 4;
SELECT f.*, name FROM feed f LEFT JOIN person p ON p.id = who ORDER BY f.id DESC, kind LIMIT 4 OFFSET 1;
SELECT f.id FROM feed f JOIN person p ON p.id = who ORDER BY f.id FETCH FIRST 2 ROWS WITH TIES;
SELECT f.*, name FROM feed f JOIN person p ON p.id = who WHERE team = 3 AND kind = 'note' ORDER BY kind, f.id LIMIT 3;
SELECT f.* FROM feed f JOIN person p ON p.id = who WHERE name = 'nobody' ORDER BY f.id LIMIT 3;
SELECT f.* FROM feed f WHERE NOT EXISTS (SELECT FROM person WHERE id = who) ORDER BY id, kind LIMIT 3;
SELECT p.id, f.id FROM person p LEFT JOIN feed f ON who = p.id AND f.id < 3 ORDER BY p.id, f.id LIMIT 5;
SELECT p.id, f.id FROM person p FULL JOIN feed f ON who = p.id AND kind = 'note' ORDER BY f.id DESC, p.id LIMIT 3;
SELECT f.id, count(*) FROM feed f JOIN person p ON p.id = who GROUP BY 1 ORDER BY 1 LIMIT 3;
SELECT DISTINCT f.id FROM feed f JOIN person p ON p.id = who ORDER BY 1 LIMIT 3;
SELECT f.id, count(*) OVER () FROM feed f JOIN person p ON p.id = who ORDER BY 1 LIMIT 2;
SELECT f.id, generate_series(4, f.id) FROM feed f JOIN person p ON p.id = who ORDER BY 1, 2 LIMIT 3;
SELECT u.id FROM (SELECT id FROM task UNION SELECT id FROM note) u JOIN person p USING (id) ORDER BY 1 LIMIT 4;
SELECT u.id FROM (SELECT id FROM task UNION ALL SELECT id FROM note ORDER BY 1 LIMIT 3) u JOIN person p USING (id) ORDER BY 1 DESC LIMIT 4;
SELECT u.*, name FROM (SELECT id, owner FROM task UNION ALL VALUES (0, 5) UNION ALL SELECT '1', NULL UNION ALL (SELECT id, author FROM note ORDER BY id DESC LIMIT 1)) u
  LEFT JOIN person p ON p.id = owner ORDER BY 1, 2 LIMIT 4;
SELECT count(*) FROM (SELECT name FROM feed JOIN person p ON p.id = who LIMIT 3500) q;
SELECT setval('s', 1);
WITH w AS (SELECT nextval('s') AS n FROM generate_series(1, 3))
  SELECT * FROM (SELECT f.id FROM feed f JOIN person p ON p.id = who WHERE p.id IN (SELECT n FROM w) ORDER BY 1 LIMIT 6) q;
SELECT currval('s');

-- Cursors. They see neither later writes nor the order of a plan.
BEGIN;
DECLARE c CURSOR FOR SELECT t.id, name FROM task t JOIN person p ON p.id = t.owner ORDER BY t.id;
DECLARE d CURSOR FOR SELECT id, day, helper FROM task ORDER BY day DESC, helper OFFSET 2;
FETCH 2 c;
FETCH 4 d;
UPDATE person SET name = 'renamed' WHERE id > 300;
DELETE FROM task WHERE id % 2 = 0;
MOVE 1700 c;
FETCH 3 c;
MOVE 2000 d;
FETCH 3 d;
MOVE 1000 c;
FETCH 1 c;
ROLLBACK;
BEGIN;
DECLARE c SCROLL CURSOR FOR SELECT t.id, name FROM task t LEFT JOIN person p ON p.id = t.owner ORDER BY t.id;
FETCH LAST c;
DECLARE d CURSOR FOR SELECT t.id, generate_series(1, 2) AS g FROM task t JOIN person p ON p.id = t.owner ORDER BY t.id DESC, g DESC;
FETCH 3 d;
COMMIT;

-- Volatile outputs are computed once for each row that is returned or skipped, in order.
SELECT setval('s', 1);
SELECT id, nextval('s') FROM task ORDER BY day DESC, helper LIMIT 3 OFFSET 2;
SELECT t.id, nextval('s'), currval('s') FROM task t JOIN person p ON p.id = t.owner ORDER BY t.day, name LIMIT 3;
SELECT t.id, nextval('s') FROM task t JOIN person p ON p.id = t.owner WHERE name LIKE '%599' ORDER BY t.id DESC LIMIT 9;
SELECT id, nextval('s') FROM task ORDER BY day, helper LIMIT 0;
SELECT id, CASE WHEN id > 100 THEN nextval('s') / (id - id) END FROM task ORDER BY day, helper LIMIT 2;
SELECT currval('s');
SELECT id, nextval('s') > 0 FROM task WHERE nextval('s') > 0 ORDER BY cost, id LIMIT 2;
SELECT currval('s');
SELECT id, nextval('s') * 0 AS n FROM task ORDER BY n, id LIMIT 2;
SELECT currval('s');
SELECT id, nextval('s') > 0, generate_series(1, 2) FROM task ORDER BY day, helper LIMIT 3;
CREATE FUNCTION claim(task_id bigint) RETURNS bigint LANGUAGE sql AS 'UPDATE task SET day = 9999 WHERE id = task_id RETURNING id';
BEGIN;
SELECT claim(id) FROM task ORDER BY day, helper LIMIT 5;
SELECT count(*) FROM task WHERE day = 9999;
ROLLBACK;

-- Bounds on row_number() and rank().
CREATE VIEW ranked AS SELECT id, day, row_number() OVER (ORDER BY day DESC, id) AS n FROM task;
SELECT * FROM ranked WHERE n BETWEEN 3 AND 6;
SELECT * FROM ranked WHERE 3 > n;
SELECT * FROM ranked WHERE n = 5;
SELECT * FROM ranked WHERE n <= 2.5;
SELECT count(*) FROM ranked WHERE n <= -1;
SELECT count(*) FROM ranked WHERE n <= 9223372036854775807;
SELECT count(*) FROM ranked WHERE n > 2990;
SELECT count(*) FROM ranked WHERE n < 3 OR id = 1;
SELECT * FROM ranked WHERE n <= 6 AND id % 2 = 0;
PREPARE top(int) AS SELECT count(*) FROM ranked WHERE n <= $1;
EXECUTE top(3);
EXECUTE top(NULL);
EXECUTE top(-3);
SELECT count(*), count(n) FROM task t LEFT JOIN ranked r ON r.id = t.id AND n < 4;
SELECT count(*), count(t.id) FROM ranked r LEFT JOIN task t ON r.id = t.id AND n < 4;
SELECT count(*), max(n) FROM (SELECT rank() OVER (ORDER BY day) n FROM task) q WHERE n <= 4;
SELECT count(*), max(n) FROM (SELECT row_number() OVER (ORDER BY cost) n FROM task) q WHERE n <= 4;
SELECT count(*) FROM (SELECT dense_rank() OVER (ORDER BY day) n FROM task) q WHERE n <= 3;
SELECT count(*) FROM (SELECT row_number() OVER (PARTITION BY cost ORDER BY id) n FROM task) q WHERE n <= 2;
SELECT * FROM (SELECT id, row_number() OVER w n, lead(id, 2) OVER w, count(*) OVER (), rank() OVER (ORDER BY id DESC)
  FROM task WINDOW w AS (ORDER BY id)) q WHERE n <= 2 ORDER BY n;
SELECT * FROM (SELECT id, row_number() OVER (ORDER BY id) n FROM task ORDER BY id DESC) q WHERE n <= 2;
SELECT * FROM (SELECT id, row_number() OVER (ORDER BY id) n FROM task ORDER BY id OFFSET 1) q WHERE n <= 2;
SELECT * FROM (SELECT generate_series(1, 2), row_number() OVER (ORDER BY id) n FROM task) q WHERE n <= 2;
SELECT * FROM (SELECT DISTINCT ON (cost) cost, row_number() OVER (ORDER BY id) n FROM task ORDER BY cost, id DESC) q WHERE n <= 2999;
SELECT p.id, q.id FROM person p, LATERAL (SELECT id, row_number() OVER (ORDER BY id DESC) n FROM task WHERE owner = p.id) q
  WHERE p.id < 3 AND n <= 2 ORDER BY 1, 2;

-- LEFT JOINs whose columns are unused.
SELECT count(*) FROM task t LEFT JOIN person p ON p.id = t.owner LEFT JOIN note n ON n.id = p.team;
SELECT count(n.id) FROM task t LEFT JOIN person p ON p.id = t.owner LEFT JOIN note n ON n.id = p.team;
SELECT count(n.id), max(t.id) FROM person p RIGHT JOIN task t ON p.id = t.owner JOIN note n ON n.id = t.id;
SELECT count(*) FROM task t LEFT JOIN person p ON p.id = t.owner WHERE p.id IS NULL;
SELECT count(*) FILTER (WHERE p.team = 1) FROM task t LEFT JOIN person p ON p.id = t.owner;
SELECT count(*) FROM task t LEFT JOIN person p ON p.id = t.owner GROUP BY p.pay ORDER BY 1;
SELECT count(*) FROM task t LEFT JOIN person p ON p.id = t.owner WHERE EXISTS (SELECT FROM note WHERE id = p.id);
SELECT count(*) FROM task t LEFT JOIN person p ON p.id = t.owner, generate_series(1, p.team);
SELECT count(p) FROM task t LEFT JOIN person p ON p.id = t.owner;
SELECT count(*) FROM task t FULL JOIN note n ON n.id = t.owner;
SELECT count(*) FROM person p LEFT JOIN task t ON t.owner = p.id;
SELECT count(*) FROM person p LEFT JOIN person q ON q.id = q.team AND p.id < 3;
SELECT count(*) FROM person p LEFT JOIN person q ON (q.id = p.id OR q.id = p.team) WHERE p.id < 9;
SELECT count(*) FROM person p LEFT JOIN person q ON q.badge IS NOT DISTINCT FROM p.badge WHERE p.id < 4;
SELECT count(*) FROM person p LEFT JOIN (person q JOIN task t ON t.owner = q.id) ON q.id = p.id;
SELECT count(*) FROM person p LEFT JOIN (SELECT owner, count(*) FROM task GROUP BY 1) q ON q.owner = p.id;
SELECT count(*) FROM person p LEFT JOIN (SELECT owner FROM task GROUP BY owner, cost) q ON q.owner = p.id;
SELECT count(*) FROM person p LEFT JOIN (SELECT owner FROM task GROUP BY GROUPING SETS (owner, owner)) q ON q.owner = p.id;
SELECT count(*) FROM person p LEFT JOIN (SELECT owner, generate_series(1, 2) FROM task GROUP BY 1) q ON q.owner = p.id;
SELECT count(*) FROM person p LEFT JOIN (SELECT DISTINCT owner, cost FROM task) q ON q.owner = p.id;
SELECT count(*) FROM person p LEFT JOIN (SELECT DISTINCT ON (day) owner FROM task ORDER BY day, id) q ON q.owner = p.id;
CREATE TABLE label (a int, b int, v varchar(5) UNIQUE, n numeric UNIQUE, UNIQUE (a, b));
INSERT INTO label VALUES (1, 1, '1', 0.1), (1, 2, '1 ', 0.10000000000000000001), (2, -1, NULL, NULL), (2, -2, NULL, NULL);
CREATE UNIQUE INDEX ON label (a) WHERE b > 1;
CREATE UNIQUE INDEX ON label ((a + b));
SELECT count(*) FROM task t LEFT JOIN label l ON l.a = t.id;
SELECT count(*) FROM task t LEFT JOIN label l ON l.a = t.id AND l.b = 1;
SELECT count(*) FROM task t LEFT JOIN label l ON l.v = t.code;
SELECT count(*) FROM task t LEFT JOIN label l ON l.n = t.id / 10::float8;

-- A plan that relied on a constraint ends with it. The table's privileges are still needed.
CREATE TABLE extra (task int CONSTRAINT once UNIQUE);
PREPARE tasks AS SELECT count(*) FROM task t LEFT JOIN extra e ON e.task = t.id;
EXECUTE tasks;
ALTER TABLE extra DROP CONSTRAINT once;
INSERT INTO extra VALUES (1), (1);
EXECUTE tasks;
CREATE ROLE plan_rules_guest;
GRANT SELECT ON task TO plan_rules_guest;
SET ROLE plan_rules_guest;
SELECT count(*) FROM task t LEFT JOIN person p ON p.id = t.owner;
RESET ROLE;
REVOKE SELECT ON task FROM plan_rules_guest;
DROP ROLE plan_rules_guest;
