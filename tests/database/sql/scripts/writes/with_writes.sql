-- INSERT, UPDATE and DELETE within WITH: each runs once, and all see the tables as they were before.
CREATE TABLE roles (id serial PRIMARY KEY, name text UNIQUE);
CREATE TABLE role_permission (role_id int REFERENCES roles, permission text, note text DEFAULT '', PRIMARY KEY (role_id, permission));
WITH admin AS (INSERT INTO roles(name) VALUES ('a') RETURNING id role_id) INSERT INTO role_permission(role_id, permission) SELECT role_id, 'ADMIN' FROM admin;
WITH regular AS (INSERT INTO roles(name) VALUES ('r') RETURNING id AS role_id) INSERT INTO role_permission VALUES ((SELECT role_id FROM regular), 'READ', 'x'), ((SELECT role_id FROM regular), 'WRITE', 'y');
SELECT * FROM role_permission ORDER BY 1, 2;
WITH x AS (INSERT INTO roles(name) VALUES ('b'), ('c') RETURNING *) SELECT x.*, (SELECT count(*) FROM roles) AS before FROM x ORDER BY id;
WITH x AS (INSERT INTO roles(name) VALUES ('unread')) SELECT count(*) FROM roles;
SELECT count(*) FROM roles;
WITH x(n) AS (DELETE FROM roles WHERE name = 'unread' RETURNING name || '!') TABLE x;
WITH gone AS (DELETE FROM role_permission RETURNING *), parents AS (DELETE FROM roles WHERE id IN (SELECT role_id FROM gone) RETURNING id) SELECT count(*) FROM gone, parents;
SELECT * FROM roles ORDER BY id;
-- all see what was there before
CREATE TABLE t (id int PRIMARY KEY, v text);
CREATE INDEX t_v ON t (v);
INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'c');
WITH x AS (UPDATE t SET v = v || '!' WHERE id < 3 RETURNING *) SELECT t.*, x.v AS now FROM t LEFT JOIN x USING (id) ORDER BY id;
WITH x AS (UPDATE t SET v = 'z' WHERE id = 1 RETURNING *) SELECT t.v, x.v FROM t, x WHERE t.id = 1;
WITH x AS (UPDATE t SET v = 'y' WHERE id = 1 RETURNING *) SELECT t.id FROM t, x WHERE t.v = 'z';
WITH x AS (UPDATE t SET v = 'q' WHERE id = 1 RETURNING *) SELECT (SELECT v FROM t WHERE id = 1), v FROM x;
WITH x AS (INSERT INTO t VALUES (4, 'd') RETURNING *) SELECT * FROM t WHERE id = (SELECT id FROM x);
WITH x AS (DELETE FROM t WHERE id = 4 RETURNING *) INSERT INTO t SELECT id, v || ' again' FROM x RETURNING *;
WITH x AS (DELETE FROM t WHERE id = 4 RETURNING *) INSERT INTO t SELECT id, 'back' FROM x ON CONFLICT DO NOTHING RETURNING *;
WITH x AS (INSERT INTO t VALUES (5, 'e') RETURNING id), y AS (SELECT id + 1 AS id FROM x), z AS (INSERT INTO t SELECT id, 'f' FROM y RETURNING *) SELECT x.id, y.id, z.id FROM x, y, z;
BEGIN;
INSERT INTO t VALUES (7, 'own');
WITH x AS (UPDATE t SET v = 'later' WHERE id = 7 RETURNING *) SELECT t.v, x.v FROM t, x WHERE t.id = 7;
UPDATE t SET v = 'own' WHERE id = 7;
WITH x AS (DELETE FROM t WHERE v = 'own' RETURNING id) SELECT t.* FROM t, x WHERE t.v = 'own';
COMMIT;
-- a row is written once
WITH x AS (UPDATE t SET v = 'first' WHERE id = 2 RETURNING id) UPDATE t SET v = 'second' FROM x WHERE t.id = x.id;
WITH x AS (UPDATE t SET v = 'first' WHERE id = 2 RETURNING id) DELETE FROM t USING x WHERE t.id = x.id;
WITH x AS (UPDATE t SET v = 'unread' WHERE id = 3) UPDATE t SET v = 'itself' WHERE id = 3;
WITH x AS (INSERT INTO t VALUES (8, 'x') RETURNING id) INSERT INTO t SELECT id, 'y' FROM x ON CONFLICT (id) DO UPDATE SET v = 'y';
WITH x AS (INSERT INTO t VALUES (8, 'x') RETURNING id) INSERT INTO t SELECT id, 'y' FROM x;
SELECT * FROM t ORDER BY id;
-- one value for all who read it
CREATE SEQUENCE s;
CREATE TABLE u (n int, t text);
WITH ids AS (SELECT nextval('s') AS n FROM generate_series(1, 3)), a AS (INSERT INTO u SELECT n, 'a' FROM ids), b AS (INSERT INTO u SELECT n, 'b' FROM ids) INSERT INTO u SELECT n, 'itself' FROM ids;
SELECT t, min(n), max(n), count(*) FROM u GROUP BY t ORDER BY t;
WITH x AS (WITH y AS (SELECT 9 AS n) INSERT INTO u SELECT n, 'inner' FROM y RETURNING *) SELECT * FROM x;
WITH x AS (DELETE FROM u RETURNING n) SELECT count(*), (SELECT sum(n) FROM x) FROM x UNION ALL SELECT 0, count(*) FROM u ORDER BY 1;
COPY (WITH x AS (INSERT INTO u VALUES (1, 'copied') RETURNING *) SELECT * FROM x) TO STDOUT;
PREPARE p(int) AS WITH x AS (INSERT INTO u VALUES ($1, 'prepared') RETURNING n) SELECT n + 1 AS next FROM x;
EXECUTE p(4);
EXECUTE p(5);
EXPLAIN (COSTS OFF) WITH x AS (INSERT INTO u VALUES (6, 'explained')) SELECT 1 WHERE false \g /dev/null
SELECT * FROM u ORDER BY n;
-- what cannot be
SELECT * FROM (WITH x AS (INSERT INTO t VALUES (9, 'x') RETURNING *) SELECT * FROM x) AS q;
INSERT INTO t WITH x AS (INSERT INTO t VALUES (9, 'x') RETURNING *) SELECT id + 1, v FROM x;
WITH x AS (WITH y AS (DELETE FROM t) SELECT 1) SELECT * FROM x;
WITH x AS (INSERT INTO t VALUES (9, 'x')) SELECT * FROM x;
WITH x AS (INSERT INTO t VALUES (9, 'x') RETURNING nix) SELECT 1;
WITH x AS (INSERT INTO t VALUES (9, 'x')), y AS (INSERT INTO t VALUES (9, 'y')) SELECT 1;
WITH x AS (INSERT INTO role_permission VALUES (99, 'x')) SELECT 1;
WITH x AS (TRUNCATE t) SELECT 1;
WITH RECURSIVE x AS (INSERT INTO t SELECT * FROM x RETURNING *) SELECT 1;
CREATE VIEW v AS WITH x AS (INSERT INTO t VALUES (9, 'x') RETURNING *) SELECT * FROM x;
BEGIN;
DECLARE c CURSOR FOR WITH x AS (INSERT INTO t VALUES (9, 'x') RETURNING *) SELECT * FROM x;
ROLLBACK;
BEGIN READ ONLY;
WITH x AS (INSERT INTO t VALUES (9, 'x') RETURNING *) SELECT * FROM x;
ROLLBACK;
SELECT count(*) FROM t WHERE id = 9;
