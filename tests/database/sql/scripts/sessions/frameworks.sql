-- What frameworks send: extensions, names of types and functions, hashes, rows in count, JSON to records.
\set VERBOSITY sqlstate
set client_min_messages = warning;
create extension if not exists plpgsql with schema pg_catalog;
SELECT lanname, lanispl, lanpltrusted FROM pg_language ORDER BY 1;
create extension if not exists "uuid-ossp";
comment on extension "uuid-ossp" is 'keys';
create extension absent;
drop extension if exists absent;
select substr(public.uuid_generate_v4()::text, 15, 1), extname from pg_extension where extname like 'uuid%';
select policyname, trigger_name from pg_policies, information_schema.triggers;
select 'int[]'::regtype, 'character varying(3)'::regtype, to_regtype('absent'), '{int,text}'::regtype[]::oid[];
select typname from pg_type where oid = 1007 and typinput = 'array_in(cstring,oid,integer)'::regprocedure;
select proname, pronargs from pg_proc where oid = 'pg_catalog.substr(text, int, int)'::regprocedure;
select to_regprocedure('substr(bool)'), pg_function_is_visible(0), pg_type_is_visible(0), pg_type_is_visible(23);
select 'substr(bool)'::regprocedure;
select n, hashtext(s), hashtextextended(s, n * -5000000000) from generate_series(0, 25) n, left('thé quick brown fox jumps', n) s;

create table ticket (root bigint default 0 * nextval('ticket_id_seq'), id serial primary key, copy int default currval('ticket_id_seq'));
insert into ticket (root) values (0) returning *;
create table broken (id serial, other int default nextval('absent'));
select count(t.*), count(t), count(distinct t), count(distinct (a, b)), count((a, b))
    from (values (1, 2.0), (1, 2.00), (null, null), (1, null)) t(a, b);
select count(t.*), count(distinct t.*), count(g) from generate_series(1, 3) g left join ticket t on t.id = g;

select * from json_to_record('{"a": 1, "b": [["x\"", null]], "c": "s", "d": {"e": 1}, "f": "{1}", "g": null}')
    as r(a numeric(3, 1), b text[], c json, d text, f int[], g jsonb, absent date);
select * from jsonb_to_recordset('[{"a": 1}, {"a": "2", "b": [{"c": 1}, "d"]}]') as (a int, b jsonb[]);
select to_json(r) from (values ('{"a": true}'::jsonb), (null)) v(j), jsonb_to_record(j) r(a bool);
insert into ticket select * from json_populate_recordset(null::ticket, '[{"id": 5, "root": 4}, {"id": 6}]') returning *;
select * from jsonb_populate_record(null::ticket, '{"id": 7}') with ordinality;
select * from json_to_record('[1]') r(a int);
select * from json_to_recordset('{}') r(a int);
select * from json_to_record('{"a": "xyz"}') r(a varchar(2));
select * from json_to_record('{"a": "x"}') r(a int);
select * from json_to_record('{}');
select * from generate_series(1, 2) g(a int);

select relname, indexrelname from pg_stat_user_indexes join pg_stat_user_tables using (relid, relname);
create schema front;
create table front.ticket (id int generated always as identity (start 5 increment 2 cycle));
select identity_start, identity_increment, identity_minimum, identity_maximum, identity_cycle
    from information_schema.columns where table_name = 'ticket' order by 1;
set search_path = front, public;
select oid::regclass::text, pg_table_is_visible(oid) from pg_class where relname like 'ticket%' order by 1;
drop table ticket, public.ticket;
