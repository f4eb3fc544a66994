-- Letter classes, COLLATE in expressions, patterns after ANY, and arrays of domains.
SELECT regexp_replace('कमला½', '[^[:alnum:]]', '', 'g'), regexp_replace('กิน x²_१', '\W', '', 'g'), 'कमला' SIMILAR TO '[[:alpha:]]+';
SELECT class, string_agg(c, '' ORDER BY n) FILTER (WHERE c ~ class) AS members
    FROM unnest(ARRAY['\w', '\W', '[\W]', '[^\W_]', '[\W\d]', '[^\w]', '[[:alpha:]]', '[[:alnum:]]', '[[:word:]]', '[[:upper:]]', '[[:lower:]]',
        '(?i)[[:upper:]]', '[[:punct:]]', '[^[:punct:]a]', '[[:punct:]\W]', '[[:graph:]]', '[^[:print:]]', '[\w-]']) WITH ORDINALITY AS k (class, place),
        regexp_split_to_table('aZ7_- é½²१Ⅳⓐǅª€्ाि', '') WITH ORDINALITY AS t (c, n)
    GROUP BY class, place ORDER BY place;
SELECT regexp_replace('कमला x² a', edge, '|', 'g') FROM unnest(ARRAY['\m', '\M', '\y', '\Y', '[[:<:]]', '[[:>:]]']) edge;
SELECT regexp_match('a, कि;', '(\w+)[\W]+(\w+)'), '"कि"'::jsonb @? '$ ? (@ like_regex "^\\w+$")';
SELECT 'a' ~ '[\w-x]';

CREATE TABLE person (id int PRIMARY KEY, name text, code text COLLATE "C",
    shout text GENERATED ALWAYS AS (upper(name COLLATE "C")) STORED, CHECK (lower((name || '') COLLATE "POSIX") <> 'émile'));
INSERT INTO person VALUES (1, 'Émile', 'É'), (2, 'zoé', 'é');
INSERT INTO person VALUES (3, 'émile', '');
SELECT upper('é' COLLATE "C"), initcap('éa' COLLATE "POSIX"), 'É' ILIKE 'é' COLLATE "C", upper('é') COLLATE "C", 'é' COLLATE "C" ~ '\w';
SELECT 'É' ~* 'é' COLLATE "C", 'Éa' ~* '^[É]A$' COLLATE "C", 'É' ~* '[^é]' COLLATE "C", regexp_replace('Éé' COLLATE "C", 'é+', '-', 'i');
SELECT shout, upper(code), upper(code COLLATE "default"), upper(code || name COLLATE "default"), code ILIKE ANY ('{é}'),
    name COLLATE "C" ~* ANY ('{ZOÉ}'), name ILIKE ANY (SELECT 'ZOÉ' COLLATE "C"), upper((SELECT name COLLATE "C")) FROM person ORDER BY id;
SELECT upper(n), upper(n COLLATE "default") FROM (SELECT name COLLATE "C" AS n FROM person) s ORDER BY n COLLATE "POSIX";
SELECT upper(name), upper(name COLLATE "C") FROM person GROUP BY 1, 2 ORDER BY 1;
CREATE INDEX ON person (lower(name));
CREATE INDEX ON person (upper(name COLLATE "C"));
SET enable_seqscan = off;
SELECT id FROM person WHERE lower(name COLLATE "C") = 'Émile';
SELECT id FROM person WHERE upper(name) = 'ZOÉ';
SELECT id FROM person WHERE upper(name COLLATE "C") = 'ZOé';
RESET enable_seqscan;
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'person'::regclass;
SELECT pg_get_constraintdef(oid), pg_get_constraintdef(oid, true) FROM pg_constraint WHERE conname = 'person_name_check';
SELECT pg_get_indexdef('person_upper_idx'::regclass);
CREATE VIEW shouts AS SELECT upper(name COLLATE "C") AS loud, name COLLATE "C" AS plain FROM person;
SELECT loud, upper(plain) FROM shouts ORDER BY 1;
CREATE FUNCTION loud(t text) RETURNS text IMMUTABLE LANGUAGE sql AS $$ SELECT upper(t) || upper('é') $$;
SELECT loud(name), loud(name COLLATE "C"), loud(code), 'É' ILIKE ANY (ARRAY['é' COLLATE "C"]), chr(160) ~ '[[:blank:]]' FROM person WHERE id = 2;
DROP FUNCTION loud;
PREPARE shout AS SELECT upper($1 COLLATE "C");
EXECUTE shout('é');
DROP VIEW shouts;
DROP TABLE person;

CREATE FUNCTION retired(c char) RETURNS bool LANGUAGE sql IMMUTABLE AS $$ SELECT c ~ ANY ('{"^XL "}') $$;
CREATE FUNCTION padded(c char) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS $$ BEGIN RETURN c LIKE ALL ('{"XL%  "}'); END $$;
SELECT code, retired(code), padded(code) FROM unnest('{XL,XLR8X}'::char(6)[]) code;
DROP FUNCTION retired, padded;

CREATE DOMAIN code AS varchar(3);
CREATE DOMAIN flags AS bit(2);
\set VERBOSITY sqlstate
SELECT '{abcdef}'::code[];
SELECT '{abcdef}'::text::code[];
SELECT '{101}'::flags[];
SELECT '{abc,"ab    ",NULL}'::code[], ARRAY['abcdef']::code[], '{abcdef}'::text[]::code[], 'abcdef'::code, NULL::code[];
CREATE VIEW cut AS SELECT '{abcdef}'::code[]::text[];
DROP DOMAIN code, flags;
