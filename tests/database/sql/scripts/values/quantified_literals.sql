-- An untyped array after ANY or ALL has the type that the operator takes.
\set VERBOSITY sqlstate
CREATE TABLE shelf (id int PRIMARY KEY, code char(4), label name, title varchar(9), kind "char", notes jsonb,
    net cidr, words tsvector, sizes int[]);
INSERT INTO shelf VALUES (1, 'ab', 'oak', 'x', 'r', '{"red": 1}', '10.0.0.0/8', 'a', '{1}'),
    (2, 'abcd', 'elm', 'y', 'v', '{"blue": 2}', '11.0.0.0/8', 'b', '{2}');
SELECT id FROM shelf WHERE code LIKE ANY ('{"% "}');
SELECT id FROM shelf WHERE code NOT ILIKE ALL ('{"AB  "}');
SELECT id FROM shelf WHERE code ~ ANY ('{"b "}');
SELECT id FROM shelf WHERE code = ANY ('{"ab   "}');
SELECT id FROM shelf WHERE kind = ANY ('{row}');
SELECT id FROM shelf WHERE notes ? ANY ('{blue}');
SELECT id FROM shelf WHERE notes @? ANY ('{$.red}');
SELECT id FROM shelf WHERE net >> ANY ('{10.1.2.3/16}');
SELECT id FROM shelf WHERE words @@ ANY ('{b|c}');
SELECT id FROM shelf WHERE id + ANY ('{1}');
-- A pattern is not cut to the length of a name.
PREPARE remove AS DELETE FROM shelf WHERE label ~ ANY ($1) RETURNING id;
EXECUTE remove (ARRAY[repeat('x|', 32) || 'y']);
PREPARE find AS SELECT id FROM shelf WHERE notes ? ANY ($1) OR code LIKE ANY ($2) OR code = ANY ($3)
    OR label = ANY ($4) OR title = ANY ($5) OR kind = ANY ($6) OR id = ANY ($7);
SELECT name, parameter_types FROM pg_prepared_statements ORDER BY name;
-- Stored definitions.
CREATE VIEW padded AS SELECT id FROM shelf WHERE code LIKE ANY ('{"% "}') OR notes ? ANY (NULL);
TABLE padded;
CREATE UNIQUE INDEX one_padded ON shelf (kind) WHERE code LIKE ANY ('{"% "}');
INSERT INTO shelf (id, code, kind) VALUES (3, 'c', 'r');
INSERT INTO shelf (id, code, kind) VALUES (3, 'c', 'r') ON CONFLICT (kind) WHERE code LIKE ANY ('{"% "}') DO NOTHING;
ALTER TABLE shelf ADD CONSTRAINT coloured CHECK (notes ? ANY ('{red,blue,it''s}'));
INSERT INTO shelf (id, notes) VALUES (3, '{"green": 1}');
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'coloured';
ALTER TABLE shelf ADD CHECK (notes ? ANY (NULL)), ADD CHECK (net >> ANY ('{10.1.2.3/16,11.1.2.3/16}'));
UPDATE shelf SET sizes = NULL;
CREATE FUNCTION is_padded(c char(4), d bool DEFAULT 'ab'::char(2) NOT LIKE ALL ('{"% "}')) RETURNS bool IMMUTABLE
    RETURN d AND c LIKE ANY ('{"% "}');
CREATE FUNCTION ends_blank(c char(4)) RETURNS bool LANGUAGE sql AS $$SELECT c LIKE ANY ('{"% "}')$$;
CREATE MATERIALIZED VIEW kept AS SELECT id FROM shelf WHERE code LIKE ANY ('{"% "}');
REFRESH MATERIALIZED VIEW kept;
SELECT id IN (TABLE kept) AS kept, is_padded(code), ends_blank(code) FROM shelf ORDER BY id;
CREATE DOMAIN padded_code AS char(4) CHECK (VALUE LIKE ANY ('{"% "}'));
SELECT 'abcd'::padded_code;
CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
CREATE TRIGGER skip BEFORE UPDATE ON shelf FOR EACH ROW WHEN (OLD.code LIKE ANY ('{"% "}')) EXECUTE FUNCTION skip();
ALTER TABLE shelf ADD is_short bool DEFAULT ('ab'::char(2) LIKE ANY ('{"% "}'));
UPDATE shelf SET is_short = DEFAULT RETURNING id, is_short;
CREATE OR REPLACE FUNCTION ends_blank(c char(4)) RETURNS bool RETURN c LIKE ANY ('{"% "}');
CREATE OR REPLACE FUNCTION ends_blank(c char(4)) RETURNS bool RETURN c NOT LIKE ALL ('{"% "}');
SELECT ends_blank('abcd');
DROP FUNCTION is_padded, ends_blank, skip CASCADE;
DROP DOMAIN padded_code;
DROP TABLE shelf CASCADE;
