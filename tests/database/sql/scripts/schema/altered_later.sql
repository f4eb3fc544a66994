-- CREATE OR REPLACE VIEW appends columns. The views above keep their meaning.
CREATE TABLE sale (id int PRIMARY KEY, shop int, amount int);
CREATE TABLE shop (shop int PRIMARY KEY, amount int, id int);
INSERT INTO shop VALUES (1, 0, 7), (2, 0, 8);
INSERT INTO sale VALUES (10, 1, 900), (11, 2, 40);
CREATE VIEW open_shop AS SELECT shop FROM shop;
CREATE VIEW captured AS SELECT id FROM sale s WHERE EXISTS (SELECT FROM open_shop o WHERE o.shop = s.shop AND amount > 100);
CREATE VIEW ambiguous AS SELECT id, amount FROM sale JOIN open_shop USING (shop);
CREATE VIEW joined AS SELECT count(*) FROM sale NATURAL JOIN open_shop;
CREATE VIEW above AS SELECT * FROM captured, open_shop;
CREATE OR REPLACE VIEW open_shop AS SELECT shop, amount FROM shop;
TABLE captured;
SELECT * FROM ambiguous ORDER BY id;
TABLE joined;
-- The old columns may come from elsewhere at the same time.
CREATE OR REPLACE VIEW open_shop AS SELECT shop, 0 AS amount, 5 AS id FROM sale WHERE shop = 1;
TABLE captured;
TABLE ambiguous;
TABLE joined;
TABLE above;
TABLE open_shop;
-- An online ALTER TABLE computes and checks the old rows with the session's settings.
CREATE TABLE parcel (id int PRIMARY KEY, wait interval, code bytea, weight float8, day text);
INSERT INTO parcel VALUES (1, '1 day', 'a', 1 / 3.0, '02/01/2020');
SET shop.site = 'oslo';
SET application_name = 'mover';
SET IntervalStyle = iso_8601;
SET bytea_output = escape;
SET extra_float_digits = -10;
SET DateStyle = 'ISO, DMY';
SET lock_timeout = '1min';
ALTER TABLE parcel ADD label text DEFAULT concat_ws(' ', current_setting('shop.site'), current_setting('application_name'),
    current_setting('lock_timeout'), interval '1 day' * ceil(random() + 1e-9)::int, 1 / (3 * ceil(random() * 0.5 + 0.1)));
ALTER TABLE parcel ADD CHECK (wait::text = 'P1D' AND code::text = 'a' AND weight::text = '0.33333' AND day::date = '2020-01-02');
SELECT label FROM parcel;
