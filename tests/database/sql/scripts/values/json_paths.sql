-- JSON paths: the canonical text, lax and strict mode, predicates of three values, and the functions.
SELECT p::jsonpath FROM unnest(ARRAY['$', ' LAX $ . a."b c" [ 0 ] [last][*].*', 'strict $[-1]', '$x.y', '$"a\"b"', '($.a).last', '-1.50e1', '.5',
    '"\u00e9\n"', '$ ? (@ <> 1 && @.a == null || !(@ >= true) && !exists(@.b))', '$.a < 1 || $.b < 2 || ($.c < 3 || $.d < 4)',
    '(($ == 1 || $ == 2)) && exists($ ? (@ == "x"))']) p;
\set VERBOSITY sqlstate
SELECT ''::jsonpath;
SELECT '$.'::jsonpath;
SELECT '$.1'::jsonpath;
SELECT '@.a'::jsonpath;
SELECT '$ ? (@.a)'::jsonpath;
SELECT '$ == 1 == true'::jsonpath;
SELECT '$ ? (@ == 01)'::jsonpath;
SELECT '$."a'::jsonpath;
SELECT 'TRUE'::jsonpath;
SELECT p FROM (VALUES ('$'::jsonpath)) v(p) ORDER BY p;
\set VERBOSITY verbose
CREATE TABLE doc (id int PRIMARY KEY, body jsonb);
INSERT INTO doc VALUES (1, '{"a": {"b": 1}, "c": [1, 2.50, "x", null, true]}'), (2, '[{"a": [{"b": 2}, {"b": [3, 4]}]}, [{"a": 5}], 6]'),
    (3, '"text"'), (4, '[]'), (5, NULL), (6, '{"a": null, "c": 2}');
CREATE TABLE path (id serial PRIMARY KEY, p jsonpath);
INSERT INTO path (p) SELECT (mode || p)::jsonpath FROM unnest(ARRAY['$.a.b', '$.*', '$[*].a', '$[0]', '$[last][0]', '$.c[4]', '$.c ? (@ > 1)',
    '$.c[*] ? (@ != null)', '$.c[*] > 2', '$.c[*] >= false', '$.c == 2.5', '$ < "u"', '!($.a.b == 1)', 'exists($.a.b) || $.c[0] == 1',
    '$.a.b == 1 && $.nothing == 1', '$ ? (exists(@.a ? (@.b == $.c[0]))).c[1]', '$.a == $.a']) p, unnest(ARRAY['lax ', 'strict ']) mode ORDER BY p, mode;
SELECT p, doc.id, jsonb_path_query_array(body, p, '{}', true), body @? p, body @@ p FROM path, doc ORDER BY path.id, doc.id;
SELECT id, jsonb_path_query(body, '$.c[*] ? (@ >= $least)', '{"least": 2}'), jsonb_path_query_first(body, '$.c[*]') FROM doc ORDER BY 1, 2;
SELECT * FROM jsonb_path_query('[{"a": 1}, 2, {"a": 3}]', 'strict $[*].a', '{}', true);
SELECT jsonb_path_exists('{"a": {"id": 1}}', '$.a.id'), jsonb_path_exists('{"a": 1}', '$.a.id'), jsonb_path_match('[true]', '$[0]');
SELECT jsonb_path_exists('{}', 'strict $.a');
SELECT jsonb_path_query('1', 'strict $.a');
SELECT jsonb_path_query('1', 'strict $.*');
SELECT jsonb_path_query('1', 'strict $[*]');
SELECT jsonb_path_query('1', 'strict $[0]');
SELECT jsonb_path_query('[]', 'strict $[last]');
SELECT jsonb_path_match('[true, true]', '$[*]');
SELECT jsonb_path_query('1', '$ ? (@ == $x)', '{}', true);
SELECT jsonb_path_query('1', '$', '[]');
CREATE INDEX ON doc (jsonb_path_query_first(body, '$.a.b')) WHERE body @? '$.a';
SELECT id FROM doc WHERE body @? '$.a' AND jsonb_path_query_first(body, '$.a.b') = '2';
DROP TABLE doc, path;

-- like_regex
\set VERBOSITY sqlstate
SELECT p::jsonpath FROM (VALUES ('$ ? (@ like_regex "a")'), ('$.a LIKE_REGEX "^\\d+\"" flag "qmsiix"'), ('$ like_regex "" flag ""'),
  ('$ ? (@.a like_regex "a" && !(@.b like_regex "b") || "c" like_regex "c")')) v (p);
SELECT f, jsonb_path_query_array('["abc", "ABC", "a\nc", "x\nabc", "x\na\nc", "^a.c", "^A.C", 1, null, ["abc"]]',
  format('$[*] ? (@ like_regex "^a.c" flag "%s")', f)::jsonpath) FROM unnest('{"",i,s,m,sm,q,iq}'::text[]) f;
SELECT j, j @@ 'lax $[*] like_regex "a"', j @@ 'strict $[*] like_regex "a"'
FROM (VALUES ('["a", 1]'::jsonb), ('[1, "b"]'), ('["b"]'), ('["b", "a"]'), ('[]'), ('[["a"]]'), ('"a"')) v (j);
SELECT jsonb_path_query('["Émile", "emil"]', '$[*] ? (@ like_regex "^é\\w+$" flag "i")');
SELECT '$ ? (@ like_regex "(")'::jsonpath;
SELECT '$ ? (@ like_regex "a" flag "g")'::jsonpath;
SELECT '$ ? (@ like_regex "a" flag "x")'::jsonpath;
SELECT '$ ? (@ like_regex $p)'::jsonpath;
SELECT '$ ? (@ like_regex "a" == true)'::jsonpath;
SELECT '$ ? ((@ > 1) like_regex "a")'::jsonpath;
