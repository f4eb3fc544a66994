-- Joins that look rows up: first pages, writes, lists and bands. The tables are larger than a batch.
create table post (id int primary key, author int, topic int, title text, score int check (score >= 0));
create table author (id bigint primary key, name text, land int);
create table remark (id int primary key, post bigint, stars int);
insert into post select n, nullif(n * 7 % 3100, 14), n % 5, 'Post ' || n, 1 from generate_series(1, 3000) n;
insert into author select n, 'author ' || n, n % 3 from generate_series(1, 3000) n where n % 5 <> 0;
insert into remark select n, n / 3 * 2, n % 4 from generate_series(1, 3000) n;
create index on post (topic, author);
create index on post (lower(title));
create index on remark (post);
create unique index on author (name) where land = 1;
analyze;
-- The first page.
select p.id, a.name from post p join author a on a.id = p.author order by p.id limit 6;
select p.id, a.name from post p left join author a on a.id = p.author order by p.id limit 6;
select p.id, a.name from post p left join author a on a.id = p.author and a.land = 1 order by p.id desc limit 6 offset 70;
select p.id, a.name from post p left join author a on a.id = p.topic and p.id > 2 order by p.id limit 8;
select p.id, a.name from post p left join author a on a.id = p.author where a.id is null order by p.id limit 4;
select p.id, a.name from post p left join author a on a.id = p.author order by a.id, p.id limit 3;
select p.id, a.name from post p right join author a on a.id = p.author order by p.id desc, a.id limit 3;
select p.id, a.name from post p join author a on a.id = p.author join remark r on r.post = p.id order by p.id limit 7;
select p.id, r.id from post p left join remark r on r.post = p.id order by p.id, r.id desc limit 6;
select count(*) from (select from post p join remark r on r.post = p.id order by p.id fetch first 4 rows with ties) page;
select count(*) from (select from post p join author a on a.id = p.author limit 9) page;
select id from post p where exists (select from remark r where r.post = p.id and stars = 3) order by id limit 5;
select id from post p where not exists (select from remark r where r.post = p.id) order by id limit 5;
select id from post where author in (select id from author) order by id desc limit 5;
select p.id, generate_series(1, a.land) from post p join author a on a.id = p.author order by p.id, 2 limit 5;
select distinct p.topic from post p join author a on a.id = p.author order by p.topic limit 3;
select p.id, count(*) over () from post p join author a on a.id = p.author order by p.id limit 2;
prepare page (int, int) as select p.id, a.name from post p join author a on a.id = p.author order by p.id limit $1 offset $2;
execute page(2, 0);
execute page(2, 2000);
execute page(0, 0);
execute page(null, 2321);
-- A cursor does not see what is written after it was declared.
begin;
declare rest cursor for select p.id, r.stars >= 0 from post p join remark r on r.post = p.id order by p.id limit 7;
fetch 1 from rest;
update remark set stars = -1 where id < 30;
fetch all from rest;
rollback;
-- The table's own conditions, and indexes on expressions and parts.
select p.id from remark r join post p on p.id = r.post where r.id = 7 and p.id > 0;
select p.id from remark r join post p on p.id = r.post where r.id = 7 and p.id > 4;
select p.id from author a join post p on p.author = a.id where a.id in (7, 21, 42) and p.topic = 1 order by 1;
select p.id from author a join post p on p.author = a.id + 0 where a.id in (7, 21, 42) and p.topic in (1, 3) order by 1;
select p.id from remark r join post p on lower(p.title) = 'post ' || r.post where r.id = 7;
select a.id from remark r join author a on a.name = 'author ' || r.id where r.id < 5 and a.land = 1 order by 1;
select a.id from remark r join author a on a.name = 'author ' || r.id where r.id < 5 order by 1;
select p.id from remark r join post p on p.id = r.post * 4000000000 where r.id = 7;
-- Lists and bands.
select p.id, a.id from post p left join author a on a.id in (p.id, p.author, p.topic) where p.id in (1, 2, 5) order by 1, 2;
select p.id, a.id from post p join author a on a.id = any (array[p.id, p.author]) where p.id in (1, 2, 5) order by 1, 2;
select p.id, a.id from post p left join author a on a.id between p.author and p.author + 1 where p.id in (1, 2, 5) order by 1, 2;
select id from post p where id in (1, 2, 5) and exists (select from author a where a.id > p.author and a.id < p.author + 3) order by 1;
select id from post p where id in (1, 2, 5) and not exists (select from author a where a.id > p.author and a.id < p.author + 3) order by 1;
-- Each row is written once, and is found as it was before the statement.
update post p set score = score - 1 from (values (1), (2), (1)) x (id) where p.id = x.id returning p.id, score;
update post p set score = score - 1 from generate_series(1, 2100) n where p.id = n % 2 + 3;
select id, score from post where id < 6 order by id;
update post p set title = 'post ' || p.id + 1 from generate_series(1, 2100) n where lower(p.title) = 'post ' || 10 + n / 1100 and p.id > 0;
select id, title from post where id between 9 and 13 order by id;
delete from remark r using post p where r.post = p.id and p.title = 'Post 20' returning r.post;
create table chain (id int primary key);
insert into chain select n from generate_series(-20000, 0) n;
analyze chain;
insert into chain select n from generate_series(1, 2100) n left join chain c on c.id = n - 1500 where c.id is null or n <= 1500;
insert into chain select id + 5000 from chain where id between 1 and 3 union all select id + 5000 from chain where id > 2098;
select count(*), max(id) from chain;
-- Two values of the row that asks are not taken for each other.
CREATE TABLE pairs (x int, y int, PRIMARY KEY (x, y));
INSERT INTO pairs SELECT i / 10, i % 10 FROM generate_series(0, 29999) i;
CREATE TABLE ends (id int PRIMARY KEY, p int, q int);
INSERT INTO ends VALUES (1, 5, 3);
ANALYZE pairs, ends;
SELECT count(*) FROM ends JOIN pairs ON x >= p AND x <= p + 1 AND (x > q OR y > 7);
-- An order that is left to chance among the partners of one row is not that of an index.
CREATE TABLE owners (id int PRIMARY KEY);
CREATE TABLE owned (id int PRIMARY KEY, owner int);
CREATE INDEX ON owned (owner);
INSERT INTO owners SELECT generate_series(0, 999);
INSERT INTO owned SELECT i, i / 10 FROM generate_series(0, 9999) i;
ANALYZE owners, owned;
SELECT count(DISTINCT (SELECT d.id + i * 0 FROM owners o JOIN owned d ON d.owner = o.id ORDER BY o.id, random() LIMIT 1)) > 1 FROM generate_series(1, 20) i;
