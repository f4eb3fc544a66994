-- A foreign key's action evaluates defaults and checks as the owner of the referencing table.
\set VERBOSITY sqlstate
CREATE ROLE ao_guest;
CREATE ROLE ao_clerk;
CREATE SCHEMA guest AUTHORIZATION ao_guest;
CREATE SEQUENCE receipt START 70;
CREATE TABLE shelf (id int PRIMARY KEY);
INSERT INTO shelf SELECT generate_series(1, 8);
GRANT REFERENCES ON shelf TO ao_guest;
GRANT SELECT, UPDATE, DELETE ON shelf TO ao_clerk;
SET ROLE ao_guest;
CREATE SEQUENCE guest.own START 8;
CREATE TABLE guest.by_default (id int DEFAULT setval('public.receipt', 1) REFERENCES shelf ON DELETE SET DEFAULT);
CREATE TABLE guest.by_check (id int REFERENCES shelf ON UPDATE CASCADE ON DELETE SET NULL,
    CHECK (CASE WHEN id = 2 THEN true ELSE current_user <> 'ao_guest' END));
CREATE TABLE guest.by_role (id int DEFAULT length(set_config('role', 'none', false)) REFERENCES shelf ON DELETE SET DEFAULT);
CREATE TABLE guest.allowed (id int DEFAULT nextval('guest.own') REFERENCES shelf ON DELETE SET DEFAULT,
    CHECK (current_user = 'ao_guest'));
INSERT INTO guest.by_default VALUES (1);
INSERT INTO guest.by_check VALUES (2);
INSERT INTO guest.by_role VALUES (3);
INSERT INTO guest.allowed VALUES (5);
RESET ROLE;
DELETE FROM shelf WHERE id = 1;
UPDATE shelf SET id = 20 WHERE id = 2;
DELETE FROM shelf WHERE id = 2;
DELETE FROM shelf WHERE id = 3;
SELECT nextval('receipt'), current_user = session_user;

-- The role that deletes needs no privilege on the owner's sequence, and gains none.
SET ROLE ao_clerk;
DELETE FROM shelf WHERE id = 5 RETURNING current_user;
SELECT current_user;
SELECT nextval('guest.own');
RESET ROLE;
SELECT * FROM guest.allowed;

-- Membership is checked by SET ROLE, and not again while the role is in effect.
ALTER ROLE ao_clerk CREATEROLE;
GRANT ao_clerk TO ao_guest;
SET SESSION AUTHORIZATION ao_guest;
SET ROLE ao_clerk;
REVOKE ao_clerk FROM ao_guest;
SELECT count(*) FROM shelf;
RESET ROLE;
SET ROLE ao_clerk;
RESET SESSION AUTHORIZATION;
SET client_min_messages = warning;
DROP SCHEMA guest CASCADE;
DROP TABLE shelf;
DROP ROLE ao_guest, ao_clerk;
