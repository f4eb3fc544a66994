-- A constraint or an index keeps the implicit casts that chose its operators when a column changes its type.
CREATE TABLE retyped (code char(3) CHECK (code <> 'a'), net cidr CHECK (net <> '10/8'), label name CHECK (label <> 'x'));
CREATE INDEX retyped_mask ON retyped (masklen(net));
CREATE INDEX retyped_lower ON retyped (lower(label));
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'retyped_net_check';
SELECT indexdef FROM pg_indexes WHERE tablename = 'retyped' ORDER BY 1;
ALTER TABLE retyped ALTER code TYPE varchar(3);
ALTER TABLE retyped ALTER code TYPE text, ALTER net TYPE text;
INSERT INTO retyped (code) VALUES ('a ');
INSERT INTO retyped (net) VALUES ('10.0.0.0/8');
INSERT INTO retyped (net) VALUES ('::1');
ALTER TABLE retyped DROP CONSTRAINT retyped_label_check, ALTER label TYPE int USING 1;
SELECT * FROM retyped;
DROP TABLE retyped;

-- An index names its collation only while that differs from the column's.
CREATE TABLE retyped (a text, b text);
CREATE INDEX retyped_a ON retyped (a COLLATE "C", b COLLATE "C");
ALTER TABLE retyped ALTER a TYPE int USING 1;
ALTER TABLE retyped ALTER a TYPE name, ALTER b TYPE text COLLATE "C";
SELECT indexdef FROM pg_indexes WHERE tablename = 'retyped';

-- A view's column keeps its collation.
CREATE VIEW retyped_view AS SELECT b FROM retyped;
CREATE OR REPLACE VIEW retyped_view AS SELECT 'b'::text AS b;
DROP VIEW retyped_view;
DROP TABLE retyped;

-- A comparison with NULL does not depend on the time zone.
CREATE TABLE retyped (day date, moment timestamptz);
INSERT INTO retyped VALUES ('2024-02-29', '2024-02-29');
CREATE INDEX ON retyped (day) WHERE day <> NULL;
CREATE INDEX ON retyped (moment) WHERE moment <> NULL;
ALTER TABLE retyped ALTER day TYPE timestamptz, ALTER moment TYPE date;
INSERT INTO retyped VALUES ('2000-01-01', '2000-01-01');
SELECT day::date, moment FROM retyped ORDER BY 1;
DROP TABLE retyped;

-- Later schema changes do not compute a generated column again.
CREATE TABLE retyped (id int PRIMARY KEY, exact numeric, rounded int GENERATED ALWAYS AS (exact) STORED);
INSERT INTO retyped VALUES (1, 2.5);
ALTER TABLE retyped ALTER rounded TYPE numeric;
ALTER TABLE retyped ADD serial serial;
SELECT * FROM retyped;
ALTER TABLE retyped DROP CONSTRAINT retyped_pkey, ALTER id TYPE text;
SELECT * FROM retyped;
UPDATE retyped SET id = '2' RETURNING *;
CREATE UNIQUE INDEX ON retyped (id);
INSERT INTO retyped VALUES ('2') ON CONFLICT (id) DO UPDATE SET serial = 7 RETURNING *;
DROP TABLE retyped;

-- A default that no longer fits fails before a sequence is used.
CREATE TABLE retyped (id serial, n numeric DEFAULT 'NaN');
ALTER TABLE retyped ALTER n TYPE int USING 'NaN'::numeric;
ALTER TABLE retyped ALTER n TYPE int;
INSERT INTO retyped DEFAULT VALUES;
INSERT INTO retyped (n) VALUES (1) RETURNING *;
SELECT lastval();
DROP TABLE retyped;
SELECT lastval();

-- A change of type checks only the foreign keys of its column.
CREATE TABLE retyped (id int PRIMARY KEY, note int);
CREATE TABLE retyped_child (id int REFERENCES retyped DEFERRABLE INITIALLY DEFERRED);
BEGIN;
INSERT INTO retyped_child VALUES (1);
ALTER TABLE retyped ALTER note TYPE text;
INSERT INTO retyped VALUES (1);
COMMIT;
ALTER TABLE retyped ALTER id TYPE bigint USING 2;
ALTER TABLE retyped_child ALTER id TYPE bigint USING 2;
DROP TABLE retyped, retyped_child;

-- A negative OID wraps around.
SELECT '-1'::oid, '-2147483648'::oid;
SELECT '-2147483649'::oid;
