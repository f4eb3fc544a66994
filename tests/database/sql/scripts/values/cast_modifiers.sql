-- A cast to a type without a modifier removes the modifier from the result's column.
CREATE TABLE price (amount numeric(6,2), code varchar(3), at timestamp(0), lasts interval day, tags char(2)[]);
INSERT INTO price VALUES (1.5, 'USD', '2024-01-01', '3', '{a}');
CREATE TABLE wide AS SELECT amount::numeric, code::varchar, at::timestamp, lasts::interval, tags::bpchar[] FROM price;
INSERT INTO wide VALUES (0.12345, 'longer', '2024-01-01 00:00:00.25', '3 hours', '{longer}');
SELECT * FROM wide ORDER BY amount;
CREATE VIEW shown AS SELECT * FROM (SELECT amount::numeric, code::varchar(3), at FROM price GROUP BY price.amount, 2, 3) s;
SELECT format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'shown'::regclass AND attnum > 0 ORDER BY attnum;
ALTER TABLE price ADD note text;
DROP VIEW shown;
