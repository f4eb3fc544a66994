-- json and jsonb in tables; what is made of rows, and rows of what is in them.
CREATE TABLE events (id int PRIMARY KEY, raw json, doc jsonb NOT NULL DEFAULT '{}');
INSERT INTO events VALUES (1, '{"b" : 1,  "a" : [1, 2]}', '{"kind": "click", "at": {"x": 3, "y": 4.50}, "tags": ["a", "b"]}'),
                          (2, NULL, '{"kind": "key", "code": 65}'), (3, '[1,2]', '[1, {"kind": "none"}, null]');
INSERT INTO events (id) VALUES (4);
SELECT * FROM events ORDER BY id;
SELECT id, doc->>'kind' AS kind, doc->'at'->'x', doc#>>'{at,y}', raw->'a'->>1 FROM events ORDER BY id;
SELECT id FROM events WHERE doc @> '{"kind": "click"}' OR doc ? 'code' ORDER BY id;
SELECT id FROM events WHERE (doc->>'code')::int = 65;
SELECT id FROM events WHERE doc->'at'->'y' = '4.5';
SELECT jsonb_typeof(doc), count(*) FROM events GROUP BY jsonb_typeof(doc) ORDER BY 1;
SELECT doc FROM events ORDER BY doc;
SELECT DISTINCT doc->'kind' FROM events ORDER BY 1;
UPDATE events SET doc = jsonb_set(doc, '{at,x}', '30') - 'tags' WHERE id = 1;
UPDATE events SET doc = doc || '{"seen": true}' WHERE id IN (2, 4);
SELECT id, doc FROM events ORDER BY id;
SELECT json_agg(id), jsonb_agg(doc->'kind'), json_object_agg(id, doc->>'kind') FROM events WHERE id < 3;
SELECT jsonb_object_agg(id, doc->'code'), json_agg(id) FILTER (WHERE id > 9) FROM events;
SELECT json_build_object('id', id, 'kind', doc->>'kind', 'list', json_build_array(id, id * 1.5, NULL, true)) FROM events WHERE id = 1;
SELECT id, key, value FROM events, jsonb_each(doc) WHERE id < 3 ORDER BY id, key;
SELECT value, value + 1 FROM (SELECT value::int FROM json_array_elements_text('[3, 1, 2]')) v ORDER BY value;
SELECT jsonb_array_elements('[1, "x", null]');
SELECT jsonb_object_keys('{"b": 1, "a": 2}');
SELECT * FROM json_each_text('{"b": "x", "a": null}');
SELECT * FROM jsonb_array_elements('{}');
SELECT * FROM jsonb_each('[]');
DROP TABLE events;
SELECT '"a"'::jsonb ->> 0, '1.5'::jsonb -> -1, '1'::jsonb -> 1, '{"a": 1}'::jsonb -> 0, '"a"'::json ->> 0, '"a"'::jsonb #> '{0}';
SELECT '[]'::jsonb #- '{a}', jsonb_set('[]', '{a}', '1', false), jsonb_set('[]', '{0}', '1');
