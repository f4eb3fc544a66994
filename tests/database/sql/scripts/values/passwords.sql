-- pgcrypto's hashes.
SET client_min_messages = warning;
CREATE EXTENSION IF NOT EXISTS pgcrypto;
SELECT a, digest('abc', a), public.digest('\x00ff'::bytea, a) FROM unnest('{md5,sha1,SHA224,sha256,sha384,sha512}'::text[]) a;
SELECT digest('abc', 'none');
SELECT salt, crypt(password, salt) FROM unnest(ARRAY['', 'sesame', 'größer als acht', repeat('long ', 20)]) password,
    unnest(ARRAY['$2a$04$abcdefghijklmnopqrstuu', '$1$saltsalt', '$1$a$rest', '_J9..abcd', 'ab', 'abcdefghijklmnopq']) salt ORDER BY password, salt;
SELECT crypt(repeat('x', 1000), '$2a$04$abcdefghijklmnopqrstuu') = crypt(repeat('x', 72), '$2a$04$abcdefghijklmnopqrstuu');
WITH login AS (SELECT m, crypt('sesame', gen_salt(m)) AS hash FROM unnest('{bf,md5,xdes,des}'::text[]) m)
    SELECT m, length(hash), hash = crypt('sesame', hash), hash = crypt('other', hash) FROM login ORDER BY 1;
SELECT left(gen_salt('bf'), 7), left(gen_salt('BF', 12), 7), left(gen_salt('xdes', 1001), 5), length(gen_salt('md5', 1000)), gen_salt('bf') = gen_salt('bf');
SELECT gen_salt('rot13');
SELECT gen_salt('bf', 3);
SELECT gen_salt('xdes', 2);
SELECT gen_salt('des', 26);
SELECT crypt('a', '');
SELECT crypt('a', '$2a$03$abcdefghijklmnopqrstuu');
SELECT crypt('a', '$2a$06$short');
CREATE TABLE file (name text, sum bytea GENERATED ALWAYS AS (public.digest(name, 'sha1')) STORED, salt text DEFAULT left(public.gen_salt('md5'), 3));
CREATE UNIQUE INDEX ON file (public.digest(name, 'md5'));
CREATE VIEW files AS SELECT public.digest(name, 'md5'), sum, length(salt) FROM file;
INSERT INTO file VALUES ('a'), ('b'), ('a') ON CONFLICT DO NOTHING;
SELECT * FROM files ORDER BY 1;
DROP VIEW files;
DROP TABLE file;
