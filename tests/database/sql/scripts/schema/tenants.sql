-- One schema for each tenant, found by search_path; views over them; temporary tables in front.
create schema north;
create schema "South";
create schema if not exists north;
create schema north;
create schema pg_mine;
create table plan (id int primary key, name text);
insert into plan values (1, 'free'), (2, 'paid');
set search_path to north, public;
create table client (id serial primary key, name text unique, plan int references plan);
insert into client (name, plan) values ('Nils', 1), ('Nora', 2);
create view paying as select c.id, c.name from client c join plan p on p.id = c.plan where p.name = 'paid';
prepare clients as select string_agg(name, ',' order by id) from client;
execute clients;
set search_path = "South", public;
select * from client;
create table client (id serial primary key, name text unique, plan int references plan on delete cascade);
insert into client (name, plan) values ('Sol', 2) returning id;
execute clients;
select * from north.paying;
select current_schema(), current_schemas(false), current_schemas(true);
show search_path;
select 'client'::regclass, 'north.client'::regclass, 'public.plan'::regclass, to_regclass('paying'), to_regclass('south.client'), to_regclass('"South".client');
select pg_get_serial_sequence('client', 'id'), pg_get_serial_sequence('north.client', 'id');
select table_schema, column_default from information_schema.columns where table_name = 'client' and column_name = 'id' order by 1;
select n.nspname, pg_table_is_visible(c.oid) from pg_class c join pg_namespace n on n.oid = relnamespace where relname = 'client' order by 1;
insert into north.client (name) values ('Nina') returning id;
insert into north.client (name, plan) values ('Ned', 3);
select nextval('client_id_seq'), nextval('north.client_id_seq');
select north.client.name, "South".client.name from north.client join "South".client on north.client.plan = "South".client.plan;
select client.name from north.client, "South".client;
\set VERBOSITY sqlstate
select north.client.name from client;
\set VERBOSITY verbose
select north.client.* from north.client order by id limit 1;
update north.client set name = name || '!' where north.client.id = 1 returning client.name;
delete from plan where id = 2;
select count(*) from client;
\d north.client
select set_config('search_path', 'nowhere, north', false);
select current_schema, count(*) from client;
select * from plan;
set search_path = '';
select current_schema(), pg_catalog.lower('A'), upper('a'), '1'::pg_catalog.int4 operator(pg_catalog.+) 1;
create table homeless (a int);
select pg_get_constraintdef(oid) from pg_constraint where conrelid = 'north.client'::regclass and contype = 'f';
set search_path = 'north, public';
select current_schemas(false);
set schema 'north';
show search_path;
begin;
set local search_path = "South";
select name from client;
insert into client (name) values ('Sam') returning id;
commit;
select count(*) from client;
create temp table client (id int, name text);
insert into client values (0, 'temporary');
execute clients;
select (select count(*) from pg_temp.client), (select count(*) from north.client), (select count(*) from paying);
set search_path = north, pg_temp;
select count(*), (select count(*) from pg_temp.client) from client;
select count(*) from client;
reset search_path;
create temp table north.wrong (a int);
create view over_temp as select * from client;
drop table client;
drop table client cascade;
select * from client;
create temp table basket (n int primary key);
begin;
insert into basket values (1), (2);
select count(*) from basket;
commit;
select count(*) from basket;
discard temp;
select * from basket;
select * from nowhere.client;
create table nowhere.t (a int);
select nowhere.lower('a');
select public.lower('a');
select north.lower('a');
select 1::north.int4;
select 1::information_schema.int4;
\set VERBOSITY sqlstate
select * from otherdb.public.plan;
\set VERBOSITY verbose
drop table if exists nowhere.t, north.nothing;
drop table nowhere.t;
create index by_plan on north.client (plan);
create index by_plan on "South".client (plan);
drop index by_plan;
drop index north.by_plan;
select schemaname, indexdef from pg_indexes where indexname = 'by_plan';
select relname from pg_class where relnamespace = 'public'::regnamespace order by 1;
\set VERBOSITY sqlstate
drop schema "South";
\set VERBOSITY verbose
drop schema north;
\set VERBOSITY sqlstate
drop schema "South";
drop schema if exists "South" cascade;
\set VERBOSITY verbose
select * from north.paying;
insert into north.client (name) values ('Nuka') returning id;
\set VERBOSITY sqlstate
drop table plan;
\set VERBOSITY verbose
drop schema north cascade;
-- Views.
create table sale (id int primary key, region text, amount numeric(7,2), day date);
insert into sale values (1, 'n', 10, '2024-01-01'), (2, 'n', 30, '2024-02-01'), (3, 's', 5.5, '2024-01-15'), (4, null, null, '2024-02-02');
create view everything as select * from sale;
create view totals (region, total) as select region, sum(amount), count(*) from everything group by region;
create view ranked as select *, rank() over (order by total desc nulls last) from totals;
create view latest as select distinct on (region) region, id from sale order by region, day desc;
create view top2 as select id, amount from sale order by amount desc nulls last limit 2;
create view labels as select 'n' code, 'North' label union all values ('s', 'South'), ('w', 'West');
create view flagged as select id, true as present, coalesce(region, '?') region from sale where amount > 6;
select * from ranked where region = 's';
select * from totals where total > 10 or region is null order by count;
select * from latest where id < 4 order by id;
select * from top2 where amount < 20;
select label, total from labels left join totals on region = code order by 1;
select s.id, present, f.region from sale s left join flagged f using (id) order by 1;
select a.region, b.region from totals a join totals b on a.total > b.total;
select id from sale s where amount = (select total from totals t where t.region = s.region);
select r, t from totals v (r, t) where r = 'n';
select row_to_json(t) from totals t where region = 'n';
select id, region from everything group by id;
update sale set amount = amount + total from totals where totals.region = sale.region;
insert into sale select id + 10, region, amount, day from everything where id in (select id from top2);
select * from ranked order by rank;
alter table sale add note text;
select * from everything where id = 1;
create or replace view everything as select * from sale where id < 10;
select count(*), count(note), (select sum(count) from totals) from everything;
create or replace view everything as select id from sale;
create or replace view top2 as select id as key, amount from sale;
create or replace view top2 as select id, amount::int from sale;
create or replace view top2 as select id, amount::numeric(9,2) from sale;
create or replace view sale as select 1;
create view totals as select 1;
create view bad as select 1 a, 2 a;
create view bad (a, b) as select 1;
create view bad as select * from bad;
create view bad as with d as (delete from sale returning id) select * from d;
create view bad as select $1::int;
create view fragile as select 1 / (id - 1) q from sale;
select max(q) from fragile;
truncate everything;
create index on everything (id);
\set VERBOSITY sqlstate
alter table everything add x int;
\set VERBOSITY verbose
drop table everything;
drop view sale;
drop view everything;
\set VERBOSITY sqlstate
alter table sale drop column day;
alter table sale alter amount type float8;
create table sale (id int);
\set VERBOSITY verbose
select count(*) from ranked;
select region from ranked where rank = 1;
select count(*) from everything;
\d totals
select table_name, table_type from information_schema.tables where table_schema = 'public' order by 1;
begin;
drop view everything cascade;
select * from ranked;
rollback;
select viewname from pg_views where schemaname = 'public' order by 1;
drop view if exists ranked, latest, top2;
create table snapshot as select * from labels order by code limit 2;
create table copied as select code, upper(label) shout from labels where code > 'n';
select * from snapshot natural full join copied order by code;
alter view labels rename to tags;
\d tags
select count(*) from tags;
select count(*) from labels;
create table if not exists snapshot as select 1 / 0;
create table named (a, b) as values (1, null), (2, 'x');
\d named
