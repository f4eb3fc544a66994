-- Calls with effects: they see the statement's earlier rows wherever they stand, and are made once. effects.py has more.
\set VERBOSITY sqlstate
create table seat (id int primary key, taken int);
create index on seat (taken);
insert into seat values (1, 0), (2, 0), (3, 0);
create sequence calls;
create function counted(x int) returns int language plpgsql as $$ begin perform nextval('calls'); return x; end $$;
create function calls() returns bigint language sql as $$ select nextval('calls') - 1 + 0 * setval('calls', 1, false) $$;

-- A function writes a later row of the statement: from a CHECK, behind a STABLE function, under a built-in's name.
create function take_last(x int) returns int language plpgsql as $$
    begin if x = 1 then update seat set taken = taken + 10 where id = 3; end if; return x; end $$;
create function harmless(x int) returns int stable language plpgsql as $$ begin return take_last(x); end $$;
create function upper(x int) returns int language plpgsql as $$ begin return take_last(x); end $$;
create function shouting(x int) returns int immutable language plpgsql as $$ begin return upper(x); end $$;
update seat set taken = harmless(id);
update seat set taken = shouting(id);
delete from seat where shouting(id) > 0;
insert into seat values (1, 0), (3, 0) on conflict (id) do update set taken = take_last(seat.id);
alter table seat add constraint last check (take_last(id) > 0) not valid;
update seat set taken = taken + 1;
alter table seat drop constraint last;
select id, taken, harmless(id) from seat order by id;
select taken from seat where taken >= 0 order by taken;

-- A CHECK and a generated column see the rows before theirs.
create table queue (id int primary key);
create function waiting() returns int language sql as 'select count(*)::int from queue';
create function place(id int) returns int immutable language plpgsql as $$ begin return waiting(); end $$;
alter table queue add place int generated always as (place(id)) stored, add check (waiting() < 3);
insert into queue values (1), (2), (3), (4);
insert into queue values (1), (2), (3) returning *;

-- Triggers, their conditions and checks see the sequence as their own row left it.
create table invoice (id serial, code bigint, check (id = lastval()));
create function code_it() returns trigger language plpgsql as $$ begin new.code := lastval(); return new; end $$;
create trigger code_it before insert on invoice for each row when (currval('invoice_id_seq') <> 2) execute function code_it();
insert into invoice (code) values (0), (0), (0) returning *;
alter table invoice drop constraint invoice_id_check;
insert into invoice (code) values (0), (0) returning *;

-- A cursor's functions run at FETCH, and a STABLE one sees what the cursor sees.
create function total(x int) returns bigint stable language sql as 'select sum(taken) from seat';
begin;
declare unread cursor for select counted(id) from seat;
declare totals cursor for select total(g) from generate_series(1, 3) g;
update seat set taken = 100;
fetch 1 from totals;
update seat set taken = 200;
fetch all from totals;
select calls();
rollback;
select count(*), min(total(g)) from generate_series(1, 1500) g;

-- What is written once is evaluated once.
select id from seat order by id limit counted(2);
select id from seat order by -id limit 1 offset counted(1);
select id from seat order by id limit counted(1) for update;
select calls();
select id from seat order by id limit nextval('calls') offset nextval('calls');
select calls();
select id, (counted(id), counted(1)) < (2, 2), (2, null) >= (counted(id), 0), (counted(null), 1) > (1, 0) from seat order by id;
select calls();
select (counted(1), counted(1)) in (select id, id from seat), calls();
select sum(id) over (order by id rows counted(1) preceding) from seat order by id;
select calls();
create table pair (id int primary key, a int, b text, c numeric(3, 1));
insert into pair select generate_series(1, 2000);
update pair set (a, b) = (select n, n from (select counted(id) n) q), c = 1 where id <= 3;
select calls();
update pair set (c, b) = (select 1.25, 'x' || counted(0)) where id > 1997;
select calls();
update pair set (a, b) = (select id, 'seat ' || taken from seat where seat.id = pair.id % 4) where id > 3;
update pair set (a, b) = (select * from seat) where id = 1;
update pair set (a, b, c) = (select * from seat where id = 1);
update pair set (a, b) = (select 1, 2, 3);
insert into pair values (1), (2) on conflict (id) do update set (b, a) = (select 'again', counted(excluded.id * 7));
select * from pair where id < 7 or id > 1996 order by id;
select a, b, count(*) from pair group by a, b order by a, b;

-- A check sees the earlier rows also in a table that its transaction has created.
begin;
create function booked() returns bigint language plpgsql as $$ begin return (select count(*) from booking); end $$;
create table booking (id int primary key check (booked() < id));
copy booking from stdin;
1
2
\.
truncate booking;
insert into booking select generate_series(2, 4);
select count(*) from booking;
truncate booking;
insert into booking values (2), (1);
rollback;
