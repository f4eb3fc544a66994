-- NOT VALID, VALIDATE CONSTRAINT, ALTER CONSTRAINT and the planner options of columns.
CREATE TABLE room (id int PRIMARY KEY, code text UNIQUE);
CREATE TABLE message (id int PRIMARY KEY, room int, size int);
CREATE VIEW rules AS SELECT conname, convalidated, condeferrable, condeferred, pg_get_constraintdef(oid) AS definition
    FROM pg_constraint WHERE conname LIKE 'message%';
INSERT INTO room VALUES (1);
INSERT INTO message VALUES (1, 1, 5), (2, 9, 5), (3, NULL, -1);
BEGIN;
ALTER TABLE message ADD CHECK (size > 0) NOT VALID;
SELECT * FROM rules ORDER BY 1;
ROLLBACK;
ALTER TABLE message ADD FOREIGN KEY (room) REFERENCES room ON DELETE CASCADE NOT VALID, ADD CHECK (size > 0) NOT VALID;
SELECT * FROM rules ORDER BY 1;
\d message
INSERT INTO message VALUES (4, 8, 1);
INSERT INTO message VALUES (4, 1, 0);
UPDATE message SET size = 6 WHERE id = 2;
UPDATE message SET room = 8 WHERE id = 2;
UPDATE message SET room = 1 WHERE id = 3;
-- Queries find the rows that violate them.
SELECT id FROM message WHERE size <= 0;
SELECT m.id FROM message m JOIN room r ON r.id = m.room;
SELECT m.id FROM message m WHERE NOT EXISTS (SELECT FROM room r WHERE r.id = m.room) ORDER BY 1;
-- Neither a job nor a rewrite validates them.
ALTER TABLE message ADD UNIQUE (id, room), ADD CONSTRAINT message_small CHECK (size < 6) NOT VALID,
    ADD CONSTRAINT message_again FOREIGN KEY (size) REFERENCES room NOT VALID, ADD CONSTRAINT message_self FOREIGN KEY (id) REFERENCES message;
ALTER TABLE message ADD CHECK (id > 1), ADD CONSTRAINT message_lost CHECK (size < 6) NOT VALID;
ALTER TABLE message ALTER size TYPE bigint, ALTER room TYPE bigint, ADD n serial;
ALTER TABLE room ALTER id TYPE bigint;
ALTER TABLE message RENAME CONSTRAINT message_small TO message_tiny;
SELECT * FROM rules ORDER BY 1;
ALTER TABLE message DROP CONSTRAINT message_again, DROP CONSTRAINT message_tiny, DROP CONSTRAINT message_self;
ALTER TABLE message VALIDATE CONSTRAINT message_room_fkey;
ALTER TABLE message VALIDATE CONSTRAINT message_size_check;
ALTER TABLE message VALIDATE CONSTRAINT message_pkey;
ALTER TABLE message VALIDATE CONSTRAINT nothing;
BEGIN;
INSERT INTO room VALUES (9);
UPDATE message SET size = 1 WHERE size < 0;
ALTER TABLE message VALIDATE CONSTRAINT message_room_fkey, VALIDATE CONSTRAINT message_size_check;
SELECT * FROM rules ORDER BY 1;
ROLLBACK;
SELECT conname FROM rules WHERE NOT convalidated ORDER BY 1;
DELETE FROM message WHERE id > 1;
ALTER TABLE message VALIDATE CONSTRAINT message_room_fkey;
ALTER TABLE message VALIDATE CONSTRAINT message_room_fkey;
ALTER TABLE message VALIDATE CONSTRAINT message_big, ADD CONSTRAINT message_big CHECK (size > 100) NOT VALID;
SELECT conname FROM rules WHERE NOT convalidated ORDER BY 1;
ALTER TABLE message ADD UNIQUE (size) NOT VALID;
ALTER TABLE message ADD x int CHECK (x > 0) NOT VALID;
CREATE TABLE fresh (a int, CONSTRAINT message_new CHECK (a > 0) NOT VALID, CONSTRAINT message_ref FOREIGN KEY (a) REFERENCES room NOT VALID);
SELECT conname FROM rules WHERE NOT convalidated ORDER BY 1;
DROP TABLE fresh;

ALTER TABLE message ALTER CONSTRAINT message_room_fkey INITIALLY DEFERRED;
SELECT * FROM rules WHERE condeferrable;
BEGIN;
INSERT INTO message VALUES (5, 5, 5);
INSERT INTO room VALUES (5);
COMMIT;
BEGIN;
INSERT INTO message VALUES (6, 6, 6);
ALTER TABLE message ALTER CONSTRAINT message_room_fkey NOT DEFERRABLE;
ROLLBACK;
ALTER TABLE message ALTER CONSTRAINT message_room_fkey DEFERRABLE INITIALLY IMMEDIATE;
SELECT * FROM rules WHERE condeferrable;
ALTER TABLE message ALTER CONSTRAINT message_room_fkey;
SELECT * FROM rules WHERE condeferrable;
ALTER TABLE message ALTER CONSTRAINT message_room_fkey NOT DEFERRABLE INITIALLY DEFERRED;
ALTER TABLE message ALTER CONSTRAINT message_room_fkey DEFERRABLE NOT DEFERRABLE;
ALTER TABLE message ALTER CONSTRAINT message_room_fkey NOT VALID;
ALTER TABLE message ALTER CONSTRAINT message_size_check DEFERRABLE;
ALTER TABLE message ALTER CONSTRAINT nothing DEFERRABLE;

CREATE VIEW options AS SELECT attname, attstattarget, attoptions FROM pg_attribute
    WHERE attrelid = 'room'::regclass AND attnum > 0;
ALTER TABLE ONLY room ALTER COLUMN code SET (n_distinct=-0.1, n_distinct_inherited = '5'), ALTER id SET STATISTICS 0;
SELECT * FROM options ORDER BY 1;
ALTER TABLE room ALTER code SET (n_distinct = 1e3), ALTER id SET STATISTICS 20000;
ALTER TABLE room ALTER code TYPE varchar(5);
SELECT * FROM options ORDER BY 1;
ALTER TABLE room ALTER code RESET (n_distinct_inherited, unknown), ALTER id SET STATISTICS -1;
SELECT * FROM options ORDER BY 1;
ALTER TABLE room ALTER code RESET (n_distinct);
SELECT * FROM options ORDER BY 1;
ALTER TABLE room ALTER code SET (colour = 1);
ALTER TABLE room ALTER code SET (n_distinct);
ALTER TABLE room ALTER code SET (n_distinct = '1,2');
ALTER TABLE room ALTER code SET (n_distinct = 1, n_distinct = 2);
ALTER TABLE room ALTER code RESET (n_distinct = 1);
ALTER TABLE room ALTER nothing SET (n_distinct = 1);
ALTER TABLE room ALTER code SET STATISTICS -2;
ALTER TABLE room ALTER code SET STATISTICS 3000000000;
\set VERBOSITY sqlstate
ALTER TABLE room ALTER code SET (n_distinct = -2);
DROP VIEW rules, options;
DROP TABLE message, room;
