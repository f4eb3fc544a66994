-- A schema that grows the way migration tools grow one, with rows in it all the time.
create table schema_migrations (version varchar(14) not null primary key, applied_at timestamptz not null default now());
create table users (id serial primary key, email varchar(60) not null, name text);
insert into users (email, name) values ('ada@example.com', 'Ada Lovelace'), ('Bob@Example.com', 'Bob'), ('cy@example.org', null), ('bob@example.com', 'Bob Two');
begin;
alter table users add column created_on date not null default '2020-01-01';
alter table users alter column created_on drop default;
insert into schema_migrations (version) values ('20200101000000');
commit;
insert into users (email) values ('new@example.com');
select * from users order by id;
begin;
alter table users add column admin boolean default false not null;
create unique index users_email_lower on users (lower(email));
insert into schema_migrations (version) values ('20200202000000');
commit;
select version from schema_migrations order by 1;
select column_name from information_schema.columns where table_name = 'users' order by ordinal_position;
delete from users a using users b where lower(a.email) = lower(b.email) and a.id > b.id returning a.id, b.id;
create unique index users_email_lower on users (lower(email));
insert into users (email, created_on) values ('ADA@example.com', '2021-01-01');
\d users
-- Split a column in two.
alter table users add first_name text, add last_name text;
update users set first_name = split_part(name, ' ', 1), last_name = nullif(split_part(name, ' ', 2), '');
alter table users alter first_name set not null;
update users set first_name = '?' where first_name is null;
alter table users alter first_name set not null, drop column name;
select * from users order by id;
select name from users;
alter table users add column name text generated always as (first_name || coalesce(' ' || last_name, '')) stored;
select id, name from users order by id;
update users set last_name = 'Marley' where id = 2 returning name;
update users set name = 'x';
update users set name = default where id = 1 returning name;
\set VERBOSITY sqlstate
alter table users drop column last_name;
\set VERBOSITY verbose
alter table users alter column name set default 'x';
alter table users rename last_name to surname;
update users set surname = 'King' where id = 1 returning name;
-- Widen a key.
create table posts (id serial primary key, user_id int not null, title varchar(20), state smallint default 0, price text, tags text, meta text);
insert into posts (user_id, title, state, price, tags, meta) values (1, 'Notes', 1, '12.50', 'math,engine', '{"a":1}'), (2, 'Three little birds', 0, '3', '', '{}'), (9, 'Orphan', 2, 'free', null, null);
alter table posts add constraint posts_user_fk foreign key (user_id) references users (id);
delete from posts where not exists (select from users where users.id = posts.user_id) and price <> 'free';
update posts set user_id = 3 where user_id not in (select id from users);
alter table posts add constraint posts_user_fk foreign key (user_id) references users (id);
alter table posts add constraint posts_user_fk foreign key (user_id) references users (id);
alter table posts alter id type bigint;
alter sequence posts_id_seq as bigint;
select setval('posts_id_seq', 3000000000);
insert into posts (user_id, title) values (1, 'Big') returning id, state;
alter table posts alter id type int;
alter table posts alter user_id type bigint;
insert into posts (user_id) values (5000000000);
alter table posts alter title type varchar(10);
alter table posts alter title type varchar(10) using left(title, 10);
alter table posts alter title type text;
\set VERBOSITY sqlstate
alter table posts alter price type numeric(8,2);
\set VERBOSITY verbose
alter table posts alter price type numeric(8,2) using price::numeric;
alter table posts alter price type numeric(8,2) using case when price ~ '^[0-9.]+$' then price::numeric end;
alter table posts alter state type boolean using state > 0;
alter table posts alter state drop default, alter state type boolean using state > 0, alter state set default false;
alter table posts alter tags type text[] using string_to_array(tags, ',');
alter table posts alter meta type jsonb using meta::jsonb, alter meta set default '{}';
select * from posts order by id;
\d posts
alter table posts alter price type numeric(3,2);
alter table posts alter price type int;
select price from posts order by id;
\set VERBOSITY sqlstate
alter table posts alter price type int using (select 1);
alter table posts alter price type int using sum(price);
alter table posts alter price type int using nope;
\set VERBOSITY verbose
alter table posts alter price type nosuchtype;
alter table posts alter nope type int;
alter table users alter created_on type timestamp;
set time zone 'Europe/Berlin';
alter table users alter created_on type timestamptz;
reset time zone;
select id, created_on from users order by id;
alter table users alter created_on type timestamp(0) using created_on at time zone 'Asia/Tokyo';
select max(created_on) from users;
-- Constraints come and go.
alter table posts add constraint price_positive check (price > 5);
update posts set price = 6 where price <= 5;
alter table posts add constraint price_positive check (price > 5);
insert into posts (user_id, price) values (1, 2);
select conname, convalidated from pg_constraint where conrelid = 'posts'::regclass order by 1;
update posts set title = title where id = 2;
insert into posts (user_id, price) values (1, 2);
alter table posts rename constraint price_positive to price_floor;
update posts set price = 1 where id = 1;
alter table posts rename constraint nope to other;
alter table posts rename constraint price_floor to posts_user_fk;
alter table posts drop constraint price_positive;
alter table posts drop constraint if exists price_positive;
alter table posts drop constraint price_floor, add constraint price_floor check (price >= 0);
alter table posts add check (title <> ''), add check (length(title) < 50), add check (price < 100 or state);
select conname, pg_get_constraintdef(oid) from pg_constraint where conrelid = 'posts'::regclass order by 1;
alter table posts drop column state;
select conname from pg_constraint where conrelid = 'posts'::regclass order by 1;
alter table posts add unique (user_id);
alter table posts add unique (user_id, title);
drop index posts_user_id_title_key;
alter index posts_user_id_title_key rename to one_title;
alter table posts rename constraint one_title to just_one;
alter table posts rename constraint just_one to one_title;
insert into posts (user_id, title) values (1, 'Notes');
alter table posts drop constraint one_title;
create unique index posts_title on posts (title);
select indexname from pg_indexes where tablename = 'posts' order by 1;
\set VERBOSITY sqlstate
alter table users drop constraint users_pkey;
\set VERBOSITY verbose
alter table posts alter id drop not null;
alter table posts add primary key (title);
-- Names change.
alter table posts rename to articles;
select count(*) from posts;
insert into articles (user_id, title) values (2, 'Renamed') returning meta;
select pg_get_serial_sequence('articles', 'id');
alter sequence posts_id_seq rename to articles_id_seq;
alter table articles_id_seq rename to article_ids;
alter sequence if exists article_ids rename to articles_id_seq;
alter index posts_pkey rename to articles_pkey;
alter index posts_title rename to articles_pkey;
alter table posts_title rename to articles_title;
alter index if exists posts_title rename to other;
alter index posts_title rename to other;
alter sequence articles rename to other;
alter view articles_id_seq rename to other;
select indexname from pg_indexes where tablename = 'articles' order by 1;
select column_default from information_schema.columns where table_name = 'articles' and column_name = 'id';
alter table articles rename column user_id to author_id;
insert into articles (author_id) values (77);
alter table users rename id to user_id;
select pg_get_constraintdef(oid) from pg_constraint where conname = 'posts_user_fk';
alter table articles rename title to price;
alter table articles rename nope to other;
alter table articles rename to users;
alter table articles rename to articles_pkey;
alter table if exists posts rename to old_posts;
alter table if exists posts add column x int;
alter table articles add column if not exists title int;
alter table articles drop column if exists nope;
alter table only articles add column "Order" int, add column "select" text default 'it''s';
select "Order", "select" from articles where id = 1;
alter table articles add column a int, add column a int;
alter table articles add column xmin int;
alter table articles rename title to ctid;
create table bad as select 1 xmax;
alter table articles add column must int not null;
alter table articles add column bad int default 'x';
alter table articles add column bad int default price;
alter table articles add column bad int default 1 / 0;
alter table articles add column bad int default -1 check (bad > 0);
alter table articles add column bad int default 1 unique;
alter table articles add column editor int default 99 references users;
alter table articles add column editor int default 1 references users on delete set null;
alter table articles add column token uuid not null default gen_random_uuid() unique;
select count(distinct token), count(*) from articles;
alter table articles add column position serial;
select min(position), max(position) from articles;
alter table articles drop position;
select to_regclass('articles_position_seq');
-- A column that comes back has forgotten its values.
alter table articles drop column tags;
alter table articles add column tags text[];
select count(tags) from articles;
alter table articles add column views int default 7;
alter table articles alter views set default 8;
insert into articles (author_id, title) values (1, 'Eight');
update articles set views = null where id = 2;
select title, views from articles order by id;
create index on articles (views);
select title from articles where views = 7 order by 1;
-- Swap a table for its copy, and think better of it.
begin;
create table articles_new as table articles with no data;
insert into articles_new select * from articles where author_id = 1;
alter table articles rename to articles_old;
alter table articles_new rename to articles;
select count(*) from articles;
rollback;
select count(*), to_regclass('articles_old') from articles;
begin;
create table archive as select id, title from articles with no data;
alter table archive add primary key (id);
with gone as (delete from articles where author_id = 2 returning id, title) insert into archive select * from gone;
alter table archive add column why text not null default 'old';
commit;
select title, why from archive order by id;
alter table archive drop constraint archive_pkey;
insert into archive select * from archive;
\set VERBOSITY sqlstate
alter table archive add primary key (id);
\set VERBOSITY verbose
alter table archive add column n int generated by default as identity primary key;
select count(distinct n) from archive;
insert into archive (id, n) values (1, 1);
insert into archive (id) values (1) returning n;
\set VERBOSITY sqlstate
alter table archive alter n drop default;
\set VERBOSITY verbose
insert into archive (id) values (2);
drop table users;
drop table users, articles;
select relname from pg_class where relnamespace = 'public'::regnamespace order by 1;
