-- Parts of JSON texts and arrays, which are found without decoding the rest.
CREATE TABLE parts_docs (id serial PRIMARY KEY, j json, b jsonb);
INSERT INTO parts_docs (j) VALUES ('{}'), (' [ ] '), ('"a" '), ('1.50'), ('null'), ('{ }'), ('["a", ["b"], 1, null, "a"]'),
    ('{"a": 1, "a" : { "b" : [ 1 , 2 ] } , "0": null}'), ('{"": "", "b": "\\", "\"": "},:[", "\u0061": "\u00e9"}'),
    ('[{"a": 1}, "\"", {"b": {"a": true}}]'), ('{"a": ["b", 1.0], "b": {"a": {}}}'), ('{"ab": "a", "b": {"a": 1}}');
UPDATE parts_docs SET b = j;
SELECT id, k, j -> k, j ->> k, b -> k, b ->> k, b ? k FROM parts_docs, unnest('{a,b,0,"","\""}'::text[]) k
    WHERE num_nonnulls(j -> k, b -> k) > 0 OR b ? k ORDER BY 1, 2;
SELECT id, i, j -> i, j ->> i, b -> i, b ->> i FROM parts_docs, generate_series(-6, 5) i
    WHERE num_nonnulls(j -> i, b -> i) > 0 ORDER BY 1, 2;
SELECT id, p, j #> p, j #>> p, b #> p, b #>> p
    FROM parts_docs, (VALUES ('{}'::text[]), ('{0}'), ('{a,b,-1}'), ('{2,b,a}'), ('{a,NULL}'), ('{a,x}')) v (p)
    WHERE num_nonnulls(j #> p, b #> p) > 0 ORDER BY 1, 2;
SELECT p, array_agg(id ORDER BY id) FILTER (WHERE b ?| p), array_agg(id ORDER BY id) FILTER (WHERE b ?& p)
    FROM parts_docs, (VALUES ('{}'::text[]), ('{a,a}'), ('{a,b}'), ('{NULL,b}'), ('{1}')) v (p) GROUP BY 1 ORDER BY 1;
SELECT p, array_agg(id ORDER BY id) FILTER (WHERE b @> p) FROM parts_docs,
    jsonb_array_elements('[{}, [], "a", {"a": 1}, {"a": "b"}, {"a": [1]}, {"a": {}}, {"0": null}, {"b": {"a": 1.0}},
        {"a": [], "b": {}}, {"a": [], "c": {}}, [{"a": 1}]]') p GROUP BY 1 ORDER BY 1;
SELECT id, json_typeof(j), CASE jsonb_typeof(b) WHEN 'array' THEN json_array_length(j) END FROM parts_docs ORDER BY 1;
SELECT json_typeof('["\u0000"]'), json_array_length('["\u0000"]');
DROP TABLE parts_docs;

-- Each array is rebuilt from its subscripts, forwards and backwards.
CREATE FUNCTION parts_rebuilt(a anyarray) RETURNS bool LANGUAGE plpgsql AS $$
DECLARE appended a%TYPE; prepended a%TYPE; joined a%TYPE;
BEGIN
    FOR i IN 1..cardinality(a) LOOP
        appended := array_append(appended, a[i]);
        prepended := array_prepend(a[cardinality(a) + 1 - i], prepended);
        joined := joined || ARRAY[a[i]];
    END LOOP;
    RETURN appended::text = a::text AND prepended::text = a::text AND joined::text = a::text;
END $$;
SELECT parts_rebuilt(array_agg(n)), parts_rebuilt(array_agg(n / 7.0)), parts_rebuilt(array_agg(n::float8)),
       parts_rebuilt(array_agg(n > 0)), parts_rebuilt(array_agg(repeat('x', (n % 200)::int))),
       parts_rebuilt(array_agg(n % 9999 * interval '1 month 1 day 1 s'))
    FROM (SELECT CASE WHEN i % 17 > 1 THEN (i % 7 - 3)::int8 << i * i % 61 END FROM generate_series(1, 300) i) v (n);
DROP FUNCTION parts_rebuilt;
SELECT '[0:1]={1,2}'::int[] || 3, 3 || '[0:1]={1,2}'::int[], '{}'::int[] || 1, '{{1,2}}'::int[] || '{3,NULL}'::int[],
       '{1}'::int2[] || 5000000000, ('{{1,NULL},{0,4}}'::int[])[2][2];
SELECT '[2147483646:2147483646]={1}'::int[] || 2;
SELECT '{{1}}'::int[] || 2;
