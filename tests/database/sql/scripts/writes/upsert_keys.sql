-- ON CONFLICT DO UPDATE sees the keys that earlier rows of its statement released or took.
\set VERBOSITY sqlstate
CREATE TABLE desk (id int PRIMARY KEY, room int UNIQUE, score int);
INSERT INTO desk VALUES (1, 10, 5), (2, 20, 5);
INSERT INTO desk VALUES (3, 10, 9), (4, 10, 0) ON CONFLICT (room) DO UPDATE SET room = 11 WHERE excluded.score > desk.score RETURNING *;
INSERT INTO desk VALUES (5, 20, 1), (6, 20, 2) ON CONFLICT (room) DO UPDATE SET room = NULL RETURNING *;
INSERT INTO desk VALUES (1, 30, 1), (1, 31, 2) ON CONFLICT (id) DO UPDATE SET id = 100 RETURNING *;
-- No row is affected twice, whatever WHERE says and wherever the row has moved.
INSERT INTO desk VALUES (4, 40, 9), (4, 41, -1) ON CONFLICT (id) DO UPDATE SET score = 1 WHERE excluded.score > 0;
INSERT INTO desk VALUES (4, 40, 0), (7, 41, 0) ON CONFLICT (id) DO UPDATE SET id = desk.id + 3;
INSERT INTO desk VALUES (8, 10, 0), (9, 12, 0) ON CONFLICT (room) DO UPDATE SET room = desk.room + 2;
INSERT INTO desk VALUES (8, 50, 0), (9, 50, 0) ON CONFLICT (room) DO UPDATE SET score = 0 WHERE false;
INSERT INTO desk VALUES (4, 40, -1), (4, 41, 9) ON CONFLICT (id) DO UPDATE SET score = 1 WHERE excluded.score > 0;
SELECT * FROM desk ORDER BY id;
-- The same when the two rows are in different batches.
CREATE TABLE slot (id int PRIMARY KEY, hits int);
INSERT INTO slot VALUES (0, 0);
INSERT INTO slot SELECT g, 0 FROM generate_series(0, 3000) g ON CONFLICT (id) DO UPDATE SET id = slot.id + 3000;
INSERT INTO slot SELECT g % 3000, g FROM generate_series(0, 3000) g ON CONFLICT (id) DO UPDATE SET hits = 1 WHERE excluded.hits = 0;
INSERT INTO slot SELECT g % 3000, g FROM generate_series(0, 3000) g ON CONFLICT (id) DO UPDATE SET id = -1;
SELECT count(*), min(id), sum(hits) FROM slot;
WITH gone AS (DELETE FROM slot WHERE id = 5 RETURNING id)
INSERT INTO slot SELECT id, -5 FROM gone ON CONFLICT (id) DO UPDATE SET hits = 0 RETURNING *;
