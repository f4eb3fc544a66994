-- Domains and enum types in the arguments of stored functions.
\set VERBOSITY sqlstate
CREATE DOMAIN pence AS int CHECK (VALUE >= 0);
CREATE FUNCTION shown(pence) RETURNS text IMMUTABLE RETURN $1 || 'p';
CREATE FUNCTION shown(int) RETURNS text IMMUTABLE RETURN $1 || ' items';
CREATE TABLE price (cost pence);
CREATE TABLE tally (cost int);
INSERT INTO price VALUES (40);
INSERT INTO tally VALUES (40);
-- A value keeps its domain.
SELECT shown(cost) FROM price a FULL JOIN price b USING (cost);
SELECT shown(cost) FROM price FULL JOIN tally USING (cost);
SELECT shown(cost) FROM price LEFT JOIN tally USING (cost);
SELECT shown(cost) FROM price JOIN tally USING (cost);
SELECT shown(cost) FROM (SELECT cost FROM price GROUP BY cost) g;
CREATE FUNCTION copied(given pence) RETURNS text LANGUAGE plpgsql AS $$
DECLARE r record; looped record; dynamic text;
BEGIN
    SELECT given AS cost INTO r;
    FOR looped IN SELECT given AS cost LOOP END LOOP;
    EXECUTE 'SELECT shown($1) || shown($2) || shown($3)' INTO dynamic USING given, given + 0, (SELECT cost FROM price);
    RETURN concat_ws(', ', shown(r.cost), shown(looped.cost), dynamic);
END $$;
SELECT copied(40), copied(NULL);
CREATE DOMAIN required AS int NOT NULL;
DO $$DECLARE r record; BEGIN
    SELECT n INTO r FROM price LEFT JOIN (SELECT 1::required AS n) s ON false;
    EXECUTE 'SELECT $1' USING r.n;
END $$;
-- Checks and indexes choose again when a column enters or leaves a domain.
CREATE TABLE tank (fill int CONSTRAINT plausible CHECK (shown(fill) NOT IN ('1p', '2 items')));
CREATE UNIQUE INDEX by_text ON tank (shown(fill)) WHERE shown(fill) LIKE '%p';
INSERT INTO tank VALUES (1), (3);
ALTER TABLE tank ALTER fill TYPE pence;
UPDATE tank SET fill = 3;
ALTER TABLE tank ALTER fill TYPE pence;
DELETE FROM tank;
ALTER TABLE tank ALTER fill TYPE pence;
INSERT INTO tank VALUES (1);
INSERT INTO tank VALUES (2), (3);
INSERT INTO tank VALUES (3);
ALTER TABLE tank ALTER fill TYPE int;
DELETE FROM tank WHERE fill = 2;
ALTER TABLE tank ALTER fill TYPE int;
INSERT INTO tank VALUES (1), (3);
SELECT pg_get_constraintdef(oid), pg_get_indexdef('by_text'::regclass) FROM pg_constraint WHERE conname = 'plausible';
-- A cast from a domain to its base type stays, whether it was written or not.
CREATE DOMAIN litres AS int;
CREATE TABLE barrel (a litres CHECK (shown(a::int) NOT LIKE '%p'), b litres CHECK (shown(b) NOT LIKE '%p'),
    c litres CHECK (shown(coalesce(c::int, c::int)) NOT LIKE '%p'), d int CHECK (shown(d::pence::int) NOT LIKE '%p'));
CREATE INDEX by_a ON barrel (shown(a::int)) WHERE shown(b) > '';
INSERT INTO barrel VALUES (1, 1, 1, 1);
ALTER TABLE barrel ALTER a TYPE pence, ALTER b TYPE pence, ALTER c TYPE pence, ALTER d TYPE litres;
INSERT INTO barrel VALUES (2, 2, 2, 2);
SELECT pg_get_indexdef('by_a'::regclass);
ALTER TABLE barrel ALTER a TYPE bigint;
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'barrel_a_check';
DROP TABLE barrel;
DROP DOMAIN litres;
-- A rule may have literals of an enum type that no column has.
CREATE TYPE tier AS ENUM ('basic', 'gold');
CREATE FUNCTION quota(t tier) RETURNS int IMMUTABLE RETURN CASE WHEN t = 'gold' THEN 50 ELSE 5 END;
CREATE FUNCTION tier_of(n int) RETURNS tier IMMUTABLE RETURN CASE WHEN n > 5 THEN 'gold'::tier ELSE 'basic' END;
CREATE TABLE locker (items int CHECK (items <= quota('gold')), spare int CHECK (tier_of(spare) = 'basic'),
    low int CHECK (low < quota(tier 'basic')), room int GENERATED ALWAYS AS (quota('gold') - items) STORED);
INSERT INTO locker VALUES (60);
INSERT INTO locker VALUES (1, 6);
INSERT INTO locker VALUES (1, 1, 5);
INSERT INTO locker VALUES (1, 1, 1) RETURNING room;
CREATE FUNCTION is_gold(t tier) RETURNS bool IMMUTABLE RETURN t = 'gold';
CREATE FUNCTION tiers(t tier[]) RETURNS int IMMUTABLE RETURN cardinality(t);
CREATE TABLE rack (items int, level tier, CHECK (items < tiers('{basic,gold}')));
CREATE UNIQUE INDEX ON rack (items) WHERE is_gold('gold');
ALTER TABLE rack DROP level;
CREATE UNIQUE INDEX ON tally (cost) WHERE cost > quota('basic');
CREATE TABLE bin (items int CHECK (items <= quota(NULL) + coalesce(tiers(NULL), 0)));
CREATE UNIQUE INDEX ON bin (items) WHERE items > 1 OR is_gold(NULL);
INSERT INTO bin VALUES (6);
INSERT INTO bin VALUES (2), (2);
INSERT INTO bin VALUES (1), (1);
ALTER TYPE tier ADD VALUE 'silver' BEFORE 'gold';
ALTER TYPE tier RENAME TO plan;
ALTER TABLE locker ADD CHECK (items <> quota('silver'));
INSERT INTO locker VALUES (5);
INSERT INTO rack VALUES (1), (1);
INSERT INTO rack VALUES (2);
INSERT INTO tally VALUES (40);
CREATE TYPE side AS ENUM ('left', 'right');
CREATE FUNCTION place(s side) RETURNS int IMMUTABLE RETURN array_position(enum_range(s), s);
CREATE TABLE seat (n int CHECK (n = place('right')));
ALTER TYPE side RENAME VALUE 'right' TO 'starboard';
INSERT INTO seat VALUES (1);
INSERT INTO seat VALUES (2) RETURNING n;
DROP TYPE plan, side CASCADE;
INSERT INTO locker VALUES (60) RETURNING items;
DROP TABLE price, tally, tank, locker, rack, bin, seat;
DROP FUNCTION shown(int), shown(pence), copied;
DROP DOMAIN pence, required;
