-- A script for pgbench: moves a random amount between two of the accounts 1 to 3.
\set payer random(1, 3)
\set payee random(1, 3)
\set amount random(1, 10)
BEGIN;
UPDATE accounts SET balance = balance - :amount WHERE id = :payer;
UPDATE accounts SET balance = balance + :amount WHERE id = :payee;
COMMIT;
