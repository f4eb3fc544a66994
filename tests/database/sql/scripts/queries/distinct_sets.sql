-- With ORDER BY, DISTINCT ON chooses rows before set-returning and volatile outputs are computed.
CREATE TABLE basket (owner int, day int, items text[]);
INSERT INTO basket VALUES (1, 1, '{a}'), (1, 2, '{z,b,c}'), (2, 1, '{d,e}'), (3, 1, '{f}'), (3, 2, '{}');
SELECT DISTINCT ON (owner) owner, unnest(items) FROM basket ORDER BY owner, day DESC;
SELECT DISTINCT ON (owner) upper(unnest(items)), generate_series(1, day) FROM basket ORDER BY owner DESC, day DESC LIMIT 3 OFFSET 1;
SELECT DISTINCT ON (owner, day % 1) owner, generate_series(1, 2) FROM basket ORDER BY owner;
SELECT DISTINCT ON (owner) owner, unnest(items) FROM basket ORDER BY owner, day DESC FETCH FIRST 1 ROW WITH TIES;
SELECT DISTINCT ON (day) day, generate_series(1, count(*)), rank() OVER (ORDER BY day) FROM basket GROUP BY day ORDER BY day;
SELECT count(*) FROM (SELECT DISTINCT ON (owner) owner, unnest(items) i FROM basket ORDER BY owner, day DESC) s WHERE owner <> 2;
SELECT owner FROM basket b WHERE EXISTS (SELECT DISTINCT ON (owner) unnest(items) FROM basket WHERE owner = b.owner ORDER BY owner, day DESC) ORDER BY 1;
CREATE SEQUENCE ticket;
SELECT DISTINCT ON (owner) owner, nextval('ticket') FROM basket ORDER BY owner DESC, day;
-- Not if a key returns a set, nor without ORDER BY.
SELECT DISTINCT ON (owner) owner, unnest(items) FROM basket ORDER BY owner, 2;
SELECT count(*) FROM (SELECT DISTINCT ON (owner) owner, unnest(items) FROM basket) s;
SELECT owner, unnest(items) FROM basket ORDER BY owner, day DESC LIMIT 5;
