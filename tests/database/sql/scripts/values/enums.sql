-- Enum types: order, indexes, arrays, stored expressions, ALTER TYPE, DROP TYPE and the catalogs.
create type mood as enum ('sad', 'ok', 'it''s great');
create type nothing as enum ();
select 'sad'::mood < 'ok', mood 'ok', public.mood 'sad', 'ok'::text::mood, pg_typeof('{ok}'::mood[]);
select enum_range(null::mood), enum_range('ok'::mood, null), enum_range(null, 'ok'::mood), enum_range(null::nothing);
select enum_first(null::mood), enum_last('sad'::mood), greatest('sad'::mood, 'ok');
select '{ok}'::_mood, 'public._mood'::regtype;
select 'angry'::mood;
select 'ok'::mood = 'ok'::text;
select 'ok'::mood = null::nothing;
create table feeling (m mood primary key);
insert into feeling select unnest(enum_range(null::mood));
create table diary (id int primary key, m mood not null default 'ok' references feeling, past mood[] default '{ok,sad}',
    fine bool generated always as (m >= 'ok') stored, check (id < 100 or m <> 'ok'::mood));
create index diary_m on diary (m desc);
create unique index diary_ok on diary (id) where m = 'ok';
insert into diary values (1, 'it''s great', array['sad', null]::mood[]), (2, 'sad', null), (3, default, default);
copy diary (id, m, past) from stdin;
4	ok	{"it's great"}
5	sad	\N
\.
copy diary (id, m) from stdin;
6	angry
\.
insert into diary values (6, 'ok'::text);
insert into diary values (100, 'ok');
insert into feeling values ('ok');
delete from feeling where m = 'sad';
copy (select * from diary order by m, id) to stdout;
select m, count(*), min(m), max(past) from diary group by m order by m desc;
select id from diary where m > 'sad' and m in ('ok', 'sad') or m = any ('{}') or 'sad' = any (past) order by 1;
select to_json(d), m || '!', concat(m, past), array_to_string(past, '+'), past @> '{ok}' from diary d order by id;
select array_agg(distinct m), count(*) filter (where m::text like 's%') from diary join feeling using (m);
prepare by_mood(mood) as select count(*) from diary where m = $1;
execute by_mood('ok');
alter table diary add column later mood default 'ok'::mood, add column word text default 'sad';
alter table diary alter word drop default, alter word type mood using word::mood;
create view good as select id, 'ok'::mood as floor from diary where m >= 'ok';
create view good_ids as select id from diary where m = 'ok';

alter type mood add value 'meh' before 'ok';
alter type mood add value 'awful' before 'sad';
alter type mood add value 'glum' after 'sad';
alter type mood add value 'elated';
alter type mood add value if not exists 'ok';
alter type mood add value 'ok';
alter type mood add value 'x' after 'y';
insert into feeling values ('meh'), ('elated'), ('awful'), ('glum');
select * from feeling order by m;
execute by_mood('meh');
begin;
alter type mood rename value 'sad' to 'blue';
rollback;
alter type mood rename value 'ok' to 'all right';
alter type mood rename to "Mood";
insert into diary (id) values (7);
select * from diary order by id;
select * from good join good_ids using (id) order by id;
select indexdef from pg_indexes where tablename = 'diary' order by 1;
select pg_get_constraintdef(oid) from pg_constraint where conname = 'diary_check';
select column_name, data_type, udt_schema, udt_name, column_default from information_schema.columns
    where table_name = 'diary' order by ordinal_position;
select attname, attndims from pg_attribute, pg_statio_user_tables where attrelid = relid and attname in ('id', 'past') order by 1;
comment on type "Mood" is 'how one feels';
\dT
select enumlabel from pg_enum where enumtypid = '"Mood"'::regtype order by enumsortorder;
select typname, typtype, typcategory, typelem::regtype, typarray::regtype from pg_type where typname like '%Mood' order by 1;

create schema inner_life;
alter type "Mood" set schema inner_life;
create type "Mood" as enum ('other');
set search_path = public, inner_life;
select oid::regtype, pg_type_is_visible(oid) from pg_type where typname = 'Mood' order by 2;
reset search_path;
insert into diary (id) values (8) returning *;
create table labels (word text check (word::"Mood" is not null));
insert into labels values ('other');
create table numbers (n int);
create index on numbers ((case when n > 0 then 'other'::"Mood" end));
insert into numbers values (1);
insert into labels values ('another');

\set VERBOSITY sqlstate
create type nothing as enum ('a');
do $$ begin create type nothing as enum ('a'); exception when duplicate_object then null; end $$;
do $$ begin create type twice as enum ('a', 'a'); exception when duplicate_object then null; end $$;
do $$ begin alter table numbers add constraint k foreign key (n) references diary; exception when duplicate_object then null; end $$;
do $$ begin alter table numbers add constraint k foreign key (n) references diary; exception when duplicate_object then null; end $$;
insert into numbers values (99);
create type diary as enum ('a');
create type long as enum ('0123456789012345678901234567890123456789012345678901234567890123');
select enum_first(null::nothing);
select * from nothing;
select 'nothing'::regclass;
alter type absent add value 'a';
drop type absent;
comment on type absent is '';
drop type "Mood";
drop type inner_life."Mood";
drop view good_ids;
drop table labels, numbers, feeling cascade;
drop schema inner_life cascade;
select * from diary order by id;
drop table diary;
drop type if exists nothing, "Mood", absent;
select count(*) from pg_enum;
