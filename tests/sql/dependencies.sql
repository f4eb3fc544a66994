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
