-- A rewrite loses no order that an aggregate or a LIMIT consumes, and adds no error.
CREATE TABLE device (id int PRIMARY KEY, name text UNIQUE, latest int, zone int);
INSERT INTO device SELECT i, 'd' || i, NULL, i % 20 FROM generate_series(0, 999) i;
CREATE TABLE reading (id int PRIMARY KEY, device int, value int, label varchar(9), source regclass);
INSERT INTO reading SELECT i, i % 1000, i, 'l' || i % 9, 'device' FROM generate_series(1, 5500) i;
CREATE INDEX ON reading (device);
CREATE INDEX ON reading ((-value));
ANALYZE device, reading;
CREATE VIEW newest AS SELECT * FROM reading ORDER BY id DESC;
CREATE VIEW highest AS SELECT device, value FROM reading ORDER BY -value;
CREATE VIEW history AS SELECT device, array_agg(value) AS list FROM newest GROUP BY device;

-- Groups that are looked up.
SELECT list FROM device d JOIN history h ON h.device = d.id WHERE name = 'd7';
SELECT list FROM device d LEFT JOIN history h ON h.device = d.id ORDER BY d.id LIMIT 2;
SELECT sum(list[1]) FROM device d JOIN history h ON h.device = d.id WHERE d.id % 1 = 0;
UPDATE device d SET latest = list[1] FROM history h WHERE h.device = d.id AND name = 'd7' RETURNING latest;
SELECT j FROM device d JOIN (SELECT device, jsonb_agg(h) AS j FROM highest h GROUP BY 1) g ON g.device = d.id WHERE name = 'd7';
SELECT a FROM device d JOIN (SELECT device, array_agg(id) AS a FROM (TABLE newest UNION ALL TABLE newest) u GROUP BY 1) g
  ON g.device = d.id WHERE name = 'd7';

-- The first groups.
SELECT device, string_agg(value::text, ',') FROM newest GROUP BY 1 ORDER BY 1 LIMIT 2;
SELECT device, json_agg(h) FROM highest h GROUP BY 1 ORDER BY 1 DESC LIMIT 1;
SELECT * FROM history ORDER BY device LIMIT 2 OFFSET 9;
SELECT device FROM newest GROUP BY 1 HAVING (array_agg(id))[1] > 5000 ORDER BY 1 LIMIT 2;
WITH w AS (SELECT * FROM reading ORDER BY id DESC) SELECT device, array_agg(id) FROM w GROUP BY 1 ORDER BY 1 LIMIT 1;

-- Joins below the aggregate.
SELECT array_agg(id) FROM newest WHERE device IN (SELECT id FROM device WHERE name IN ('d7', 'd8'));
SELECT name, array_agg(value) FROM device d JOIN newest n ON n.device = d.id WHERE name = 'd7' GROUP BY 1;
SELECT (SELECT array_agg(value) FROM highest h JOIN device e ON e.id = h.device WHERE e.name = d.name) FROM device d WHERE id = 3;
SELECT array_agg(id) FROM newest WHERE false;

-- The first rows of a join with a sorted view.
SELECT n.id FROM newest n JOIN device d ON d.zone = n.device ORDER BY n.id DESC LIMIT 3 OFFSET 49;
SELECT n.id, zone FROM newest n LEFT JOIN device d ON d.zone = n.id % 2 * 50 AND d.id < 40 ORDER BY n.id DESC LIMIT 5;
SELECT id FROM newest n WHERE NOT EXISTS (SELECT FROM device WHERE zone = n.id % 22) ORDER BY id DESC LIMIT 3;

-- Expressions that fail only for rows that another condition drops.
CREATE TABLE saved (id int PRIMARY KEY, kind int, body text);
INSERT INTO saved VALUES (1, 1, 'device'), (2, 1, 'reading'), (3, 0, 'plain words');
CREATE TABLE wanted (id int PRIMARY KEY, kind int, query tsquery, source regclass);
INSERT INTO wanted VALUES (1, 1, 'device', 'device'), (2, 1, 'reading', 'reading'), (3, 1, 'saved', 'saved');
SELECT id, (SELECT count(*) FROM saved s WHERE s.kind = w.kind AND s.body::tsquery = w.query) FROM wanted w ORDER BY id;
SELECT id, (SELECT count(*) FROM saved s WHERE s.kind = w.kind AND s.body::regclass = w.source) FROM wanted w ORDER BY id;
SELECT kind, id FROM saved GROUP BY kind, ROLLUP (id) HAVING sum(kind) > 0 AND 100 / kind > 10 ORDER BY 1, 2;

-- Values that only some rows need.
SELECT count(*) FROM reading WHERE value > 0 OR value = (SELECT 1 / min(zone) FROM device);
SELECT count(*) FROM reading WHERE value < 5400 OR value = (SELECT 1 / min(zone) FROM device);
SELECT count(*) FROM reading WHERE value < 5400 OR value % 100 IN ((SELECT max(zone) FROM device), (SELECT 3));
SELECT id FROM reading WHERE id > 1 AND value > 5490 AND value % 100 = ANY (ARRAY(SELECT zone FROM device));

-- Programs that compare different types.
SELECT count(*) FROM reading WHERE value % 3 = 0 AND device NOT IN (SELECT id::bigint FROM saved);
SELECT count(*) FROM reading WHERE label = ANY ('{l1,l2}'::text[]) AND value <> ALL ('{1,5000000000}'::bigint[]);

-- The names of objects need the catalog, which the ranges lack.
SELECT source::text, count(*) FROM reading GROUP BY 1;
SELECT count(*) FROM reading WHERE concat(source, '') = 'device';
SELECT max(format('%s', source)), max(array_to_string(ARRAY[source], ',')) FROM reading;
SELECT count(*) FROM reading WHERE ('device' || left(label, 0))::regclass = source;
SELECT to_jsonb(23::regtype), json_build_object(25::regtype, 'device'::regclass), to_json(ARRAY[23::regtype, NULL]);
SELECT json_agg(source), jsonb_object_agg(source, pg_typeof(id)), jsonb_agg(w) FROM wanted w WHERE id = 1;
SELECT jsonb_agg(DISTINCT t ORDER BY t), json_agg(DISTINCT t::text ORDER BY t::text) FROM unnest('{int8,bool,int8}'::regtype[]) t;

-- A sorted query also orders the rows that are joined to it, and a second one orders its ties.
SELECT array_agg(name) FROM (SELECT * FROM reading ORDER BY id DESC LIMIT 5) r JOIN device d ON d.id = r.device;
SELECT array_agg(name || ':' || value) FROM (SELECT * FROM device WHERE id = 1 ORDER BY name) d JOIN newest r ON r.device = d.id;

-- The WHERE of a conflict target need only imply the predicate of the index.
CREATE UNIQUE INDEX ON saved (body) WHERE kind IN (1, 2) AND id > 0;
INSERT INTO saved VALUES (4, 1, 'device') ON CONFLICT (body) WHERE id > 3 AND kind = 1 DO NOTHING;
INSERT INTO saved VALUES (4, 1, 'device') ON CONFLICT (body) WHERE id = 4 AND (kind = 2 OR kind = 1) DO UPDATE SET kind = 2 RETURNING *;
INSERT INTO saved VALUES (4, 1, 'device') ON CONFLICT (body) WHERE id > 3 AND kind IN (1, 3) DO NOTHING;
INSERT INTO saved VALUES (4, 1, 'device') ON CONFLICT (body) WHERE kind = 1 DO NOTHING;
CREATE UNIQUE INDEX ON reading (value) WHERE label IN ('l1', 'l2');
INSERT INTO reading VALUES (0, 0, 1, 'l1') ON CONFLICT (value) WHERE label = 'l1' DO NOTHING;
INSERT INTO reading VALUES (0, 0, 1, 'l1') ON CONFLICT (value) WHERE label = 'l1 ' DO NOTHING;
DROP VIEW history, highest, newest;
DROP TABLE device, reading, saved, wanted;
