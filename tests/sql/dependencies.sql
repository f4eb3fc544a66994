-- What depends on what: changes of one thing while others rely on it.
-- A table loses several things to one DROP.
create table p (a serial primary key);
create table q (a int primary key);
create table c (x int references p, y int references q, z int default nextval('p_a_seq'));
\set VERBOSITY terse
drop table p, q cascade;
\set VERBOSITY verbose
insert into c (x, y) values (1, 1);
select * from c;
drop table c;
-- A row that is skipped for its second key leaves its first one free.
create table t (a int primary key, b int unique);
insert into t values (1, 1), (2, 1), (2, 2) on conflict do nothing returning *;
drop table t;
-- Deferred keys are checked in the tables as they are then.
create table p (a int primary key);
create table c (x int references p deferrable initially deferred);
begin;
insert into c values (1);
alter table c rename to d;
create table c (x int);
commit;
begin;
insert into c values (1);
alter table p rename a to b;
insert into p values (1);
commit;
begin;
delete from p;
alter table c drop column x;
set constraints all immediate;
rollback;
begin;
delete from p;
savepoint s;
drop table c;
set constraints all immediate;
rollback to s;
commit;
begin;
insert into c values (2);
drop table p cascade;
commit;
select * from c order by x;
drop table c;
-- A table is left alone while its writes wait for a check.
create table p (a int primary key);
create table c (x int references p deferrable initially deferred);
begin;
insert into c values (1);
savepoint s;
drop table c;
rollback to s;
truncate c;
rollback to s;
alter table c alter x type bigint;
rollback to s;
create index on c (x);
rollback to s;
insert into p values (1);
alter table p add b int;
set constraints all immediate;
drop table c;
commit;
drop table p;
-- What CASCADE has dropped is not taken for what gets its name.
create table log (a int);
create table t (a int);
create view v as select * from t;
select * from v;
drop table t cascade;
create table t (a int);
create view v as select * from t;
begin;
select * from log;
select * from v;
commit;
drop view v;
drop table t, log;
-- A foreign key holds on to its unique index, and to no other.
create table p (a int, b int, c int primary key, d int, unique (c, b));
create unique index p_a on p (a) include (d);
create table c (x int references p (a), y int references p);
drop index p_a;
alter table p drop constraint p_pkey;
alter table p drop constraint p_c_b_key;
\set VERBOSITY sqlstate
alter table p drop column d;
\set VERBOSITY verbose
create unique index p_a_again on p (a);
drop index p_a_again;
drop table c;
drop index p_a cascade;
drop table p;
