-- A definition means what it meant when it was made, and EXECUTE is checked whenever it is used.
\set VERBOSITY sqlstate
create schema other;
create type mood as enum ('calm', 'wild');
create type other.mood as enum ('wild', 'calm');
create table stock (n int);
create table other.stock (n int);
insert into stock values (1);
insert into other.stock values (2);
create sequence ticket;
create sequence other.ticket start 100;
create function base() returns int language sql as 'select 10';
create function other.base() returns int language sql as 'select 20';

set timezone = 'Asia/Tokyo';
set datestyle = 'ISO, DMY';
create function fixed() returns text return concat_ws(' ', (select n from stock), base(), nextval('ticket'),
    'calm'::mood < 'wild', extract(epoch from timestamptz '2030-01-01'), date '01/02/2030');
create function quoted() returns text language sql as $$ select concat_ws(' ', (select n from stock), base(), nextval('ticket'),
    'calm'::mood < 'wild', extract(epoch from timestamptz '2030-01-01'), date '01/02/2030') $$;
create function deadline() returns timestamptz return timestamptz '2030-01-01';
create function given(a int = base(), b bigint = nextval('ticket'), c timestamptz = '2030-01-01', d date = '13/02/2030')
    returns text return concat_ws(' ', a, b, c, d);
create function missing(a int = nowhere()) returns int return a;
create table diary (at timestamptz, day date, feeling text, note text);
create function remark() returns trigger language plpgsql as $$ begin new.note := concat(new.note, tg_name); return new; end $$;
create trigger a before insert on diary for each row when (new.at < '2030-01-01') execute function remark();
create trigger b before insert on diary for each row when (new.day = '01/02/2030') execute function remark();
create trigger c before insert on diary for each row when (new.feeling::mood < 'wild') execute function remark();
create trigger d before insert on diary for each row when (nextval('ticket') < 100) execute function remark();
create trigger e before insert on diary for each row when (new.at) execute function remark();
select fixed(), quoted(), deadline(), given();

set timezone = 'UTC';
set datestyle = 'ISO, MDY';
select fixed(), quoted(), deadline(), given();
set search_path = other, public;
select fixed(), quoted(), given();
insert into diary values ('2029-12-31 20:00', '2030-02-01', 'calm'), ('2029-12-31 10:00', '2030-01-02', 'wild') returning note;
reset search_path;
create temp table stock (n int);
select fixed();
drop table pg_temp.stock;

-- 'now' is the time of the query in a quoted body, and that of CREATE FUNCTION after RETURN.
create function moment() returns timestamptz stable language sql as $$ select timestamptz 'now' from stock $$;
create function created() returns timestamptz return timestamptz 'now';
select moment() = now(), created() < now();
select moment() = now(), created() < now();

create role definition_user;
grant create on schema public to definition_user;
create function secret(k int) returns int immutable security definer language plpgsql as 'begin return k + 1; end';
create function open(k int = secret(0)) returns int return k;
set role definition_user;
create table checked (k int check (k > 0 or secret(k) > 0));
create table generated (k int, j int, s int generated always as (secret(k)) stored);
create table defaulted (k int, s int default secret(1));
create table indexed (k int, j int);
create index on indexed (secret(k));
create table partial (k int);
create index on partial (k) where secret(k) > 0;
create table plain (k int);
insert into generated values (1, 1);
insert into indexed values (1, 1);
insert into plain values (1);
prepare p(int) as select $1;
reset role;
revoke execute on function secret from public;
set role definition_user;
insert into checked values (1);
insert into generated values (2, 2);
update generated set k = 3;
update generated set j = 3;
insert into defaulted values (1);
insert into defaulted values (1, 1);
insert into indexed values (2, 2);
update indexed set k = 3;
update indexed set j = 3;
delete from indexed;
insert into partial values (1);
create index on plain (secret(k));
alter table plain add check (secret(k) > 0);
alter table plain add s int default secret(1);
alter table plain add s int generated always as (secret(k)) stored;
alter table plain alter k type bigint using secret(k);
begin;
alter table plain add check (secret(k) > 0);
rollback;
begin;
alter table plain add s int generated always as (secret(k)) stored;
rollback;
create table copied as select secret(1);
create materialized view viewed as select secret(1);
execute p(secret(1));
select open();
select open(5), * from plain, generated;
reset role;
grant execute on function secret to definition_user;
set role definition_user;
insert into checked values (1) returning *;
reset role;
drop table checked, generated, defaulted, indexed, partial, plain, diary;
drop function open, secret, fixed;
drop type mood;
revoke create on schema public from definition_user;
drop role definition_user;
