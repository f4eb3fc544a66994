-- Statements that are sent together form one transaction, which has modes and local settings.
\set VERBOSITY sqlstate
SET default_transaction_isolation = 'read committed';
CREATE TABLE t (a int);
SET TRANSACTION READ ONLY \; INSERT INTO t VALUES (1);
SET transaction_read_only = on \; INSERT INTO t VALUES (2);
SELECT set_config('transaction_read_only', 'on', true) \; INSERT INTO t VALUES (3);
SET TRANSACTION READ ONLY \; DO 'BEGIN SET LOCAL lock_timeout = 5; INSERT INTO t VALUES (4); END';
SET TRANSACTION READ ONLY \; BEGIN \; INSERT INTO t VALUES (5);
ROLLBACK;
SET TRANSACTION READ ONLY \; COMMIT \; INSERT INTO t VALUES (6);
SET TRANSACTION ISOLATION LEVEL REPEATABLE READ \; SHOW transaction_isolation;
SHOW transaction_isolation;
SELECT count(*) FROM t \; SET TRANSACTION ISOLATION LEVEL SERIALIZABLE;
SELECT count(*) FROM t \; SET default_transaction_read_only = on \; INSERT INTO t VALUES (7);
INSERT INTO t VALUES (8);
SET TRANSACTION READ WRITE \; INSERT INTO t VALUES (9);
RESET default_transaction_read_only;

-- Alone, they last for their own statement.
SET TRANSACTION READ ONLY;
INSERT INTO t VALUES (10);
SET transaction_read_only = on;
INSERT INTO t VALUES (11);
SET LOCAL lock_timeout = 5;
SHOW lock_timeout;
SET LOCAL lock_timeout = 'soon';
SELECT * FROM t ORDER BY a;

-- A sequence is read as it is now, whatever the snapshot.
CREATE SEQUENCE ticket;
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT last_value, is_called FROM ticket;
SELECT nextval('ticket'), nextval('ticket');
SELECT last_value, is_called FROM ticket;
SELECT setval('ticket', 40);
SELECT max(last_value), count(*) FROM ticket WHERE is_called;
SELECT last_value FROM pg_sequences WHERE sequencename = 'ticket';
SAVEPOINT before_restart;
ALTER SEQUENCE ticket RESTART 7;
SELECT last_value, is_called FROM ticket;
ROLLBACK TO before_restart;
SELECT a, (SELECT last_value + a FROM ticket) FROM t ORDER BY a;
COMMIT;
BEGIN ISOLATION LEVEL SERIALIZABLE;
SELECT last_value FROM ticket;
INSERT INTO t VALUES (nextval('ticket'));
SELECT last_value FROM ticket;
CREATE SEQUENCE fresh;
SELECT nextval('fresh');
SELECT last_value, is_called FROM fresh;
COMMIT;
SELECT last_value FROM ticket FOR UPDATE;

-- A locking clause does not change which rows a catalog returns.
BEGIN;
SELECT relname FROM pg_class WHERE oid = 't'::regclass FOR UPDATE;
SELECT nspname FROM pg_namespace WHERE nspname = 'public' LIMIT 1 FOR SHARE SKIP LOCKED;
SELECT attname, a FROM pg_attribute JOIN t ON a = attnum + 5 WHERE attrelid = 't'::regclass AND attnum > 0 FOR KEY SHARE NOWAIT;
COMMIT;
DROP TABLE t;
DROP SEQUENCE ticket, fresh;
