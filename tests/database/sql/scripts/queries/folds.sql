-- DISTINCT ON, ORDER BY in aggregates.
CREATE TABLE q (id int PRIMARY KEY, a int, s text);
INSERT INTO q VALUES (1, 1, 'x'), (2, 1, 'b'), (3, 2, 'z'), (4, NULL, 'n'), (5, 2, NULL), (6, NULL, 'a'), (7, 1, 'b');
SELECT DISTINCT ON (a) a, s, id FROM q ORDER BY a, s DESC, id;
SELECT DISTINCT ON (a % 2) s FROM q WHERE a IS NOT NULL ORDER BY a % 2, id DESC;
SELECT DISTINCT ON (a, a) a FROM q ORDER BY a LIMIT 2;
SELECT DISTINCT ON (2) s, a FROM q ORDER BY a DESC NULLS LAST, id;
SELECT DISTINCT ON (a, s) id FROM q ORDER BY s, a, id;
SELECT DISTINCT ON (a) a, s FROM q ORDER BY s;
SELECT DISTINCT ON (nix) a FROM q;
SELECT string_agg(s, ',' ORDER BY s) FROM q;
SELECT a, string_agg(s, ',' ORDER BY s DESC, id), count(*) FROM q GROUP BY a ORDER BY a;
SELECT array_agg(id ORDER BY s NULLS FIRST, id DESC), sum(id) FROM q;
SELECT string_agg(DISTINCT s, '' ORDER BY s) FROM q;
SELECT string_agg(s, ',' ORDER BY a + id) FILTER (WHERE id < 5) FROM q;
SELECT string_agg(DISTINCT s, ',' ORDER BY a) FROM q;
SELECT lower(s ORDER BY a) FROM q;
SELECT string_agg(s, ',' ORDER BY nix) FROM q;
-- Each aggregate has an order of its own.
CREATE TABLE laps (id int PRIMARY KEY, team text, who text, secs numeric);
INSERT INTO laps VALUES (1, 'a', 'zoe', 3.5), (2, 'b', 'al', NULL), (3, 'a', NULL, 1), (4, 'a', 'bo', 2), (5, 'b', 'cy', 9), (6, 'a', 'zoe', 0);
SELECT team, array_agg(id ORDER BY secs), array_agg(id ORDER BY secs DESC), array_agg(id ORDER BY secs NULLS FIRST),
    string_agg(who, '-' ORDER BY who DESC, id) FILTER (WHERE id > 1), count(*) FROM laps GROUP BY team ORDER BY team;
SELECT array_agg(id), array_agg(id ORDER BY -id), sum(id ORDER BY who), json_object_agg(id, who ORDER BY secs) FROM laps;
SELECT array_agg(DISTINCT who), array_agg(DISTINCT who ORDER BY who DESC), string_agg(DISTINCT who, ','), count(DISTINCT who), jsonb_agg(DISTINCT secs) FROM laps;
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY secs), percentile_disc(0.2) WITHIN GROUP (ORDER BY id DESC), mode() WITHIN GROUP (ORDER BY who) FROM laps;
SELECT team FROM laps GROUP BY team HAVING (array_agg(id ORDER BY secs))[1] > 1 ORDER BY array_agg(who ORDER BY id);
SELECT array_agg(id ORDER BY who), array_agg(id ORDER BY 1) FROM laps WHERE id > 9;
SELECT id, (SELECT array_agg(b.id ORDER BY abs(b.id - a.id), b.id) || array_agg(b.id ORDER BY (SELECT -b.id)) FROM laps b WHERE b.team = a.team) FROM laps a ORDER BY id;
