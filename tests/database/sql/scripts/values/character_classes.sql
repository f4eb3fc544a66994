-- These classes have the same members with every version of PCRE2.
CREATE VIEW characters AS SELECT chr(n) AS c FROM generate_series(1, 65535) n WHERE n NOT BETWEEN 55296 AND 57343;
SELECT string_agg(c, '' ORDER BY c) FROM characters WHERE c ~ '[[:xdigit:]]';
SELECT U&'\FF21' ~* '[[:xdigit:]]', U&'\FF11' ~ '[^[:xdigit:]]', '-' ~ '[-[:xdigit:]]', 'g' ~* '[[:xdigit:]_]';
SELECT count(*) FILTER (WHERE c ~ '[[:digit:]]'), count(*) FILTER (WHERE c ~ '[[:blank:]]'), count(*) FILTER (WHERE c ~ '[[:cntrl:]]'), count(*) FILTER (WHERE c ~ '[[:ascii:]]'), count(*) FILTER (WHERE c ~ '[[:space:]]') FROM characters;
-- A combining accent and a connector other than the underscore are no word characters.
SELECT U&'\0301' ~ '\w', U&'\203F' ~ '[[:word:]]', U&'a\0301' ~ 'a\y';
