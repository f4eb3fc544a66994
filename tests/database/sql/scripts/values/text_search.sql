-- The types: input, output, order, arrays and casts.
SELECT ''::tsvector, ' b a  b '::tsvector, $$'it''s' 'a b':3 c\:d '\\'$$::tsvector, 'a:3,1B,3A,2c a:7* b:99999'::tsvector;
SELECT 'a:1dc b:2A7'::tsvector;
SELECT 'a:1ab'::tsvector;
SELECT 'a:0'::tsvector;
SELECT 'a:'::tsvector;
SELECT 'a:1x'::tsvector;
SELECT $$'a$$::tsvector;
SELECT $$''$$::tsvector;
SELECT q::tsquery FROM unnest(ARRAY['a', '!!a', 'a|b&c', '(a|b)&c', '!(a&b)|c', 'a<->b<->c', 'a<->(b<2>c)', '(a&b)<0>!c', 'a&(b&c)',
    'a:ba* & b:*', $$'x y':d|'it''s'$$]) q;
SELECT 'a b'::tsquery;
SELECT 'a &'::tsquery;
SELECT '(a'::tsquery;
SELECT 'a)'::tsquery;
SELECT 'a <x> b'::tsquery;
SELECT 'a <16385> b'::tsquery;
SELECT v FROM unnest('{b,a:1,a:2,"a b",ab,"",a:1A,"a:1,2",abc:1,a}'::tsvector[]) v ORDER BY v;
SELECT count(DISTINCT v) FROM unnest('{"a b","b a","a:1 b"}'::tsvector[]) v;
SELECT 'a'::tsquery < 'b & c', 'a&b'::tsquery = '(a) & b', 'a&b'::tsquery = 'b&a', ARRAY['a & b'::tsquery], to_json('a:1'::tsvector);
SELECT 'b a'::text::tsvector::text, 'a|b'::varchar::tsquery::varchar(5), 'PG_CATALOG.English'::regconfig, '"simple"'::regconfig::text;
SELECT 'klingon'::regconfig;
SELECT oid, typname, typarray, typlen FROM pg_type WHERE typname IN ('tsvector', 'tsquery', 'regconfig') ORDER BY 1;
SELECT cfgname FROM pg_ts_config WHERE cfgname IN ('simple', 'english') AND pg_ts_config_is_visible(oid) ORDER BY 1;

-- Tokens and stems.
CREATE TABLE sample (id serial PRIMARY KEY, body text);
INSERT INTO sample (body) VALUES
    ('The quick brown foxes jumped over the lazy dogs'' backs; it''s a well-known, state-of-the-art sentence.'),
    ('Write to ann.lee@example.org or see https://www.example.com:8080/a/b.html?x=1&y=2#top, example.com/ and ftp://host.'),
    ('-5 +7 3.14 1e10 -2.5E-3 8.3.0 -1.2.3 1,000 10-20 2024-01-31 v2 3rd mp3-players covid-19 up-to-5 1/2'),
    ('Größere Cafés naïvely résumé-writing ПРИВЕТ мир 東京 x' || chr(769) || 'y'),
    ('<p class="a>b">Hello &amp; &#x41; <b>bold</b><!-- no --><script>var hidden;</script> a < b <br/>end'),
    ('/usr/local/bin ./run ../up ~/home notes.txt a.b and/or snake_case i.e. U.S.A. C++ #tag 100%'),
    ('Universities added organic pasted evenings');
SELECT id, to_tsvector('english', body) FROM sample ORDER BY id;
SELECT id, to_tsvector('simple', body) FROM sample WHERE id IN (1, 4) ORDER BY id;
SELECT to_tsvector('{"b": ["fat cats", 1, {"c": "the"}], "a": "sat on mats"}'::jsonb), to_tsvector('simple', '["a b", "c"]'::json);
SELECT to_tsvector(NULL::text) IS NULL, length(to_tsvector('')), length(to_tsvector('simple', repeat('a ', 300))::text);

-- The four query parsers.
SET client_min_messages = warning;
SELECT q, to_tsquery('english', q) FROM unnest(ARRAY['Cats & !Dogs', 'supern:*A | stars:b', 'the & cats', 'the', '!the | cat', '',
    'fat <-> the <-> rats', 'cat <-> (the <2> a) <-> rat', '(the <-> cat | a) <3> rat', 'well-known:*', $$'fat of the rats' & x$$]) q;
SELECT to_tsquery('two words');
SELECT q, plainto_tsquery(q), phraseto_tsquery(q) FROM unnest(ARRAY['The Fat & Rats:C', 'cats of the well-known town', 'a', '']) q;
SELECT q, websearch_to_tsquery(q) FROM unnest(ARRAY['fat rats', '"sad cat" or "fat rat"', 'signal -"segmentation fault"', 'cat or',
    'or cat', 'cat OR or dog', '--cat - dog', 'cat -', '"unclosed of quote', '(a:b) & <-> |x', 'cat orange or-else', '"" cat ""']) q;
SELECT 'a'::tsquery && 'b|c', 'a'::tsquery || '', !!'a&b'::tsquery, 'a'::tsquery <-> 'b<->c', tsquery_phrase('a', 'b', 3), numnode('a & !b');
SELECT tsquery_phrase('a', 'b', -1);

-- Matching.
SELECT q, v @@ q::tsquery, q::tsquery @@ strip(v) FROM (SELECT 'a:1 b:2A,5 c:3 cat:4B d:6'::tsvector v) v, unnest(ARRAY['a', 'x', '!x',
    'a & x', 'a | x', 'b:A', 'b:B', 'ca:*', 'c:*B', 'a <-> b', 'b <-> a', 'a <2> c', 'a <-> b:D', 'c:* <-> b', 'a <-> !b', '!a <-> b',
    '!x <-> !y', '(a | cat) <-> b <-> d', 'a <-> (b & c)', 'a <-> (b <-> c | x) <-> cat', '!(a <-> c)', 'b <0> b', '']) q;
SELECT 'fat cats' @@ to_tsquery('cat'), 'fat cats'::text @@ 'the cat', 'fat cats'::varchar @@ 'dog'::text, NULL::tsvector @@ 'a';
SELECT 'a b'::tsvector @@ ANY ('{x,a}'), 'a b'::tsvector @@ ALL ('{x,a}');

-- Editing vectors.
SELECT 'a:1 b:2 s'::tsvector || 'b:1A c:2 s:3', setweight('a:1,3B b', 'c'), setweight('a:1 b:2', 'A', '{b,x,NULL}'), strip('a:1 b');
SELECT ts_delete('a b:1 c'::tsvector, 'b'), ts_delete('a b c'::tsvector, ARRAY['a', 'c']), ts_filter('a:1A,2 b:3B c', '{a,c}');
SELECT tsvector_to_array('b:1 a'), tsvector_to_array(''), array_to_tsvector('{b,a,b}');
SELECT array_to_tsvector('{a,NULL}');
SELECT array_to_tsvector('{a,""}');

-- Ranks.
SELECT q, ts_rank(v, q), ts_rank_cd(v, q), ts_rank(strip(v), q), ts_rank('{0.5,-1,0.2,0.9}', v, q), ts_rank_cd('{0.5,-1,0.2,0.9}', v, q)
FROM (SELECT 'a:1,7B,20 b:2A,9 c:3 cat:12C'::tsvector v) v, unnest('{a,x,a|b,a&b,a&x,a<->b,c:*&a,a&!x,b:A&a}'::tsquery[]) q;
SELECT n, ts_rank(v, 'a & b', n), ts_rank_cd(v, 'a & b', n) FROM (SELECT 'a:1,7 b:2,9 c'::tsvector v) v, unnest('{1,2,4,8,16,32,63}'::int[]) n;
SELECT ts_rank('{1,1,1}', 'a'::tsvector, 'a');
SELECT ts_rank('{1,1,1,2}', 'a'::tsvector, 'a');

-- Headlines.
SELECT o, ts_headline('english', string_agg(body, ' ' ORDER BY id), to_tsquery('dog & known | bold'), o)
FROM sample, unnest(ARRAY['', 'MaxWords=6, MinWords=2', 'StartSel="<em a=""b"">", StopSel=</em>, MaxWords=9 MinWords=8 ShortWord=8',
    'MaxFragments=2, MaxWords=5, MinWords=1, FragmentDelimiter=" | "']) o GROUP BY o ORDER BY o;
SELECT ts_headline(body, 'hello', 'HighlightAll=true'), ts_headline(body, 'hello') FROM sample WHERE id = 5;
SELECT ts_headline(body, 'absent', 'MinWords=3'), ts_headline(body, phraseto_tsquery('lazy dog')), ts_headline('', 'a') FROM sample WHERE id = 1;
SELECT ts_headline('simple', 'a x a x x a x x x b', 'a & b', 'MinWords=1, MaxWords=3, MaxFragments=2, ShortWord=0');
SELECT ts_headline('a', 'a', 'MaxWords=3'::text);
SELECT ts_headline('a', 'a'::tsquery, 'Colour=red');
SELECT ts_headline('a', 'a'::tsquery, 'MaxWords');

-- The session's configuration.
SHOW default_text_search_config;
PREPARE words AS SELECT to_tsvector('The cats'), get_current_ts_config();
EXECUTE words;
SET default_text_search_config = simple;
SHOW default_text_search_config;
EXECUTE words;
SET default_text_search_config = klingon;
RESET default_text_search_config;
PREPARE configured AS SELECT to_tsvector($1, $2) @@ to_tsquery($1, $3);
EXECUTE configured('english', 'cats', 'cat');

-- Generated columns, indexes, triggers and views.
CREATE TABLE article (id int PRIMARY KEY, title text, body text, language regconfig DEFAULT 'english', by_trigger tsvector,
    words tsvector GENERATED ALWAYS AS (setweight(to_tsvector('english', title), 'A') || to_tsvector(language, body)) STORED);
CREATE INDEX ON article (to_tsvector('simple'::regconfig, title));
CREATE INDEX ON article (id) WHERE words @@ 'appl';
CREATE INDEX ON article (to_tsvector(title));
CREATE FUNCTION index_title() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE found_words tsvector := to_tsvector(replace(NEW.title, '/', ' '));
BEGIN
    IF found_words @@ 'red' THEN found_words := setweight(found_words, 'B'); END IF;
    NEW.by_trigger = found_words;
    RETURN NEW;
END $$;
CREATE TRIGGER index_title BEFORE INSERT OR UPDATE ON article FOR EACH ROW EXECUTE FUNCTION index_title();
INSERT INTO article (id, title, body) VALUES (1, 'Green apples', 'They are sour'), (2, 'Red/cars', 'Faster than apples'), (3, 'Nothing', NULL);
UPDATE article SET language = 'simple' WHERE id = 1;
CREATE VIEW found AS SELECT id, ts_rank(words, query) FROM article, websearch_to_tsquery('english', 'apple') query WHERE words @@ query;
SELECT id, language, by_trigger, words FROM article ORDER BY id;
SELECT * FROM found ORDER BY 2 DESC;
SELECT id FROM article WHERE to_tsvector('simple', title) = 'green:1 apples:2';
SELECT count(*) FROM article WHERE to_tsvector('english', body) @@ to_tsquery('fast:*');
ALTER TABLE sample ALTER body TYPE tsvector USING to_tsvector(body);
SELECT id FROM sample WHERE body @@ 'fox' OR body @@ 'bold' ORDER BY id;

-- pg_trgm.
CREATE EXTENSION IF NOT EXISTS pg_trgm;
SELECT show_trgm('Cat, a cat_2!'), show_trgm(''), show_trgm('?');
SELECT b, similarity('word', b), 'word' <-> b, 'word' % b FROM unnest(ARRAY['word', 'Words', 'two words', 'sword fish', 'wörd', '']) b;
SELECT public.similarity('Größe', 'GRÖSSE'), show_limit(), 7 % 4;
SELECT a, b, similarity(a, b) FROM (VALUES ('कुल', 'कूल'), ('ดี', 'ดู'), ('ไม้', 'ไม่'), ('हिन्दी', 'हिंदी'), ('كَتَبَ', 'كُتُب'), ('ok' || chr(65039), 'ok'), ('cafe' || chr(769), 'cafe')) pair (a, b);
SET pg_trgm.similarity_threshold = 0.6;
SELECT 'word'::text % 'words', set_limit(0.5), 'word'::text OPERATOR(public.%) 'words';
SHOW pg_trgm.similarity_threshold;
\set VERBOSITY sqlstate
SET pg_trgm.similarity_threshold = 2;

-- Limits.
SELECT length(repeat('a', 2046)::tsvector), length(to_tsvector('simple', repeat('a', 2047) || ' b'));
SELECT repeat('a', 2047)::tsvector;
SELECT repeat('a', 2047)::tsquery;
SELECT length(to_tsvector('simple', string_agg(md5(g::text), ' '))) FROM generate_series(1, 40000) g;
SELECT to_tsvector('simple', repeat('a ', 20000) || 'b c') @@ 'b <0> c', 'a:1'::tsvector @@ plainto_tsquery('simple', repeat('a ', 5000));
SELECT (repeat('(', 5000) || 'a' || repeat(')', 5000))::tsquery;
-- ts_lexize takes its text as one word.
SELECT w, ts_lexize('english_stem', w), ts_lexize('pg_catalog.simple', w)
FROM unnest(ARRAY['Batteries', 'THE', '', 'two Words', 'Cafés', '42s', 'dog''s', '''tis', 'dogs''', '''', 'dog''s''', NULL]) w;
SELECT ts_lexize('english', 'a');
SELECT ts_lexize('english_stem'::regdictionary, 'dumps'::text);
