-- A database whose view `observed` must show the same after a dump, on Cairn and on PostgreSQL.
CREATE DOMAIN german AS text COLLATE "de-DE-x-icu" CHECK (VALUE >= '1');
CREATE TABLE word (plain text PRIMARY KEY, c text COLLATE "C", en varchar(20) COLLATE "en_US",
    sv text COLLATE "sv-x-icu", de german, first text GENERATED ALWAYS AS (least(plain, 'C' COLLATE "en_US")) STORED,
    CHECK (plain ~<~ '€'), CHECK (plain COLLATE "de-x-icu" < 'ZZ'));
CREATE INDEX ON word (plain COLLATE "und-x-icu", sv DESC);
CREATE INDEX ON word (upper(de)) WHERE plain COLLATE "C" > 'a';
INSERT INTO word SELECT x, x, x, x, x FROM unnest(ARRAY['anna', 'Bob', 'Ärger', 'Zoe', 'C++', 'CMIS', 'Straße']) x;
CREATE VIEW observed AS
SELECT array_agg(plain ORDER BY plain) AS plain, array_agg(c ORDER BY c) AS c, array_agg(en ORDER BY en) AS en,
    array_agg(sv ORDER BY sv) AS sv, array_agg(upper(de) ORDER BY de) AS de, array_agg(first ORDER BY c) AS first,
    max(plain COLLATE "sv-x-icu") AS last,
    (SELECT array_agg(pg_get_constraintdef(oid) ORDER BY conname) FROM pg_constraint WHERE conname LIKE 'word%') AS checks,
    (SELECT array_agg(indexdef ORDER BY indexname) FROM pg_indexes WHERE tablename = 'word') AS indexes
FROM word;
