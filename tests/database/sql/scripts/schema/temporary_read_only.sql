-- READ ONLY protects neither temporary tables nor their sequences.
CREATE TABLE lasting (n serial);
INSERT INTO lasting VALUES (7);
CREATE TEMP TABLE notes (id serial PRIMARY KEY, n int);
CREATE TEMP TABLE fleeting (n int) ON COMMIT DELETE ROWS;
BEGIN READ ONLY;
INSERT INTO notes (n) SELECT n FROM lasting;
INSERT INTO fleeting VALUES (1);
UPDATE notes SET n = notes.n + lasting.n FROM lasting;
WITH added AS (INSERT INTO notes (n) VALUES (1) RETURNING id) SELECT * FROM added;
DELETE FROM notes WHERE n = 1;
COPY notes (n) FROM STDIN;
5
\.
SELECT setval('notes_id_seq', 10);
COMMIT;
SELECT * FROM notes ORDER BY id;
SELECT * FROM fleeting;
SET default_transaction_read_only = on;
INSERT INTO notes (n) VALUES (3) RETURNING id;
INSERT INTO notes (n) VALUES (nextval('lasting_n_seq'));
WITH gone AS (DELETE FROM notes RETURNING n) INSERT INTO lasting SELECT n FROM gone;
WITH gone AS (DELETE FROM lasting RETURNING n) SELECT * FROM gone;
TRUNCATE notes;
RESET default_transaction_read_only;
SELECT * FROM lasting;
DROP TABLE lasting, notes, fleeting;
