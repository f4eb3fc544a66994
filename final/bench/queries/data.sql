-- tables
CREATE TABLE users (id bigint PRIMARY KEY, email text NOT NULL, country text, plan text, manager_id bigint, created timestamp);
CREATE TABLE orders (id bigint PRIMARY KEY, user_id bigint NOT NULL, shop_id int NOT NULL, status text NOT NULL, total numeric(10,2), created timestamp NOT NULL, refunded timestamp);
CREATE TABLE tickets (id bigint PRIMARY KEY, order_id bigint NOT NULL, open boolean NOT NULL, topic text);
CREATE TABLE docs (id bigint PRIMARY KEY, user_id bigint NOT NULL, tags text[], meta jsonb, created timestamp);
-- rows
SELECT setseed(0.5);
INSERT INTO users SELECT g, 'u' || g || '@example.org', CASE WHEN g % 2000 = 7 THEN 'IS' ELSE (ARRAY['US','US','US','DE','FR','JP','BR'])[1 + g % 7] END,
  CASE WHEN g % 20 = 0 THEN 'pro' ELSE 'free' END, nullif(g / 10, 0), timestamp '2020-01-01' + g * interval '20 min' FROM generate_series(1, 100000) g;
INSERT INTO orders SELECT g, 1 + floor(99000 * random()), CASE WHEN random() < 0.4 THEN 1 ELSE 2 + floor(2000 * random() ^ 2) END,
  CASE WHEN g > 999500 THEN 'new' WHEN random() < 0.001 THEN 'failed' WHEN random() < 0.05 THEN 'cancelled' ELSE 'done' END,
  round((500 * random())::numeric, 2), timestamp '2022-01-01' + g * interval '1 min',
  CASE WHEN random() < 0.0005 THEN timestamp '2022-01-05' + g * interval '1 min' END FROM generate_series(1, 1000000) g;
INSERT INTO tickets SELECT g, 1 + floor(1000000 * random()), g % 500 = 0, 'topic' || g % 40 FROM generate_series(1, 50000) g;
INSERT INTO docs SELECT g, 1 + floor(5000 * random()), ARRAY['all', 't' || g % 10, 'r' || g % 20000],
  jsonb_build_object('kind', CASE WHEN g % 10 = 0 THEN 'note' ELSE 'page' END), timestamp '2022-01-01' + g * interval '1 min' FROM generate_series(1, 100000) g;
-- indexes
CREATE UNIQUE INDEX ON users (email);
CREATE INDEX ON users (manager_id);
CREATE INDEX ON users (country);
CREATE INDEX ON orders (user_id, created);
CREATE INDEX ON orders (created);
CREATE INDEX ON orders (shop_id);
CREATE INDEX ON orders (status);
CREATE INDEX ON orders (refunded) WHERE refunded IS NOT NULL;
CREATE INDEX ON tickets (order_id);
CREATE INDEX ON tickets (open);
CREATE INDEX ON docs (user_id);
CREATE INDEX ON docs (created);
CREATE INDEX ON docs USING gin (tags);
CREATE INDEX ON docs USING gin (meta);
ANALYZE;
