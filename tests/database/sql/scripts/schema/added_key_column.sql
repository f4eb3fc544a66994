-- A column that was added with a default becomes the primary key. Keys do not hold these types exactly.
CREATE TABLE readings (n int);
INSERT INTO readings VALUES (0);
ALTER TABLE readings ADD level real DEFAULT 9.5, ADD price numeric DEFAULT 2, ADD span interval DEFAULT '1 day';
ALTER TABLE readings ADD PRIMARY KEY (level, price, span);
INSERT INTO readings VALUES (1, 1, 1, '1 hour'), (2, '-0', 2.50, '24 hours');
CREATE INDEX ON readings (n);
UPDATE readings SET n = n + 10;
SELECT * FROM readings ORDER BY n;
SELECT sum(level), sum(price), min(span) FROM readings WHERE price > 0;
DROP TABLE readings;
-- A number that is too small for real is an error, not zero.
SELECT 1e-50::real;
SELECT 0.0::real, 1e-40::real;
