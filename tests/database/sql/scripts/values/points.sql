-- The type point, and the distance between two.
CREATE TABLE buoy (name text PRIMARY KEY, place point DEFAULT '(0,0)', track point[]);
INSERT INTO buoy VALUES ('a', '(-194.0, 53.0)', '{"(1,2)",NULL}'), ('b', ' 1.5e3 , -0 ', ARRAY[point '3,4']), ('c', NULL, NULL);
INSERT INTO buoy (name) VALUES ('d');
SELECT * FROM buoy ORDER BY place <-> '(1,1)';
SELECT a.name, b.name, a.place <-> b.place FROM buoy a JOIN buoy b ON a.name < b.name ORDER BY 1, 2;
SELECT point(1e300, 1e300) <-> point(0, 0), point '(NaN,1)' <-> point '(0,0)', point '(Infinity,NaN)' <-> point '(0,0)';
SELECT point(1e308, 0) <-> point(-1e308, 0);
SELECT place::text, to_json(place), '(0.1,2)'::text::point, pg_typeof(track) FROM buoy WHERE name = 'a';
\d buoy
COPY buoy TO STDOUT;
SELECT '(1,2'::point;
SELECT '1,2)'::point;
SELECT '(1 2)'::point;
SELECT '(,)'::point;
SELECT '(1,2,3)'::point;
SELECT '('::point;
SELECT ''::point;
SELECT '(1e999,2)'::point;
-- Points have no order and no equality.
SELECT name FROM buoy ORDER BY place;
SELECT DISTINCT place FROM buoy;
SELECT count(*) FROM buoy GROUP BY track;
SELECT name FROM buoy WHERE place = place;
CREATE INDEX ON buoy (place);
CREATE TABLE keyed (place point PRIMARY KEY);
-- Nor are they compared by their bytes anywhere else. PostgreSQL notices some of these only when it meets a value.
\set VERBOSITY sqlstate
SELECT place FROM buoy UNION SELECT place FROM buoy;
SELECT place FROM buoy EXCEPT ALL SELECT place FROM buoy;
SELECT count(*) FROM (SELECT place FROM buoy UNION ALL SELECT place FROM buoy) twice;
SELECT DISTINCT ON (place) name FROM buoy;
SELECT count(DISTINCT place) FROM buoy;
SELECT array_agg(name ORDER BY place) FROM buoy;
SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY place) FROM buoy;
SELECT rank() OVER (PARTITION BY place) FROM buoy;
SELECT greatest(point(-1, 0), point(1, 0));
SELECT coalesce(place, point(1, 0)), track || point(5, 6), cardinality(track) FROM buoy ORDER BY name;
SELECT max(track) FROM buoy;
SELECT ARRAY[point(-1, 0)] > ARRAY[point(1, 0)];
SELECT array_position(track, point(1, 2)) FROM buoy;
