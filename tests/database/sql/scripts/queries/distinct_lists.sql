-- The ORDER BY of an aggregate with DISTINCT may name an argument that is converted implicitly.
CREATE DOMAIN word AS varchar(10);
CREATE TABLE tag (label varchar(30), code char(4), owner name, short word, n smallint);
INSERT INTO tag VALUES ('news', 'b', 'y', 'two', 2), ('art', 'a', 'x', 'one', 1), ('news', 'b', 'y', 'two', 2), (NULL, NULL, NULL, NULL, NULL);
SELECT string_agg(DISTINCT label, ', ' ORDER BY label), string_agg(DISTINCT label, ', ' ORDER BY label DESC) FROM tag;
SELECT string_agg(DISTINCT code, ',' ORDER BY code DESC), string_agg(DISTINCT owner, ',' ORDER BY owner), string_agg(DISTINCT short, ',' ORDER BY short) FROM tag;
SELECT string_agg(DISTINCT n::varchar, ',' ORDER BY n::varchar DESC), string_agg(DISTINCT label::text, ',' ORDER BY label::text) FROM tag;
SELECT max(DISTINCT label ORDER BY label), corr(DISTINCT n, n ORDER BY n), json_object_agg(DISTINCT label, n ORDER BY label) FILTER (WHERE n > 0) FROM tag;
-- A cast that was written is part of the argument.
SELECT string_agg(DISTINCT n::text, ',' ORDER BY n) FROM tag;
SELECT string_agg(DISTINCT label::text, ',' ORDER BY label) FROM tag;
SELECT string_agg(DISTINCT label, ',' ORDER BY code) FROM tag;
