-- Row triggers.
\set VERBOSITY terse
create table doc(id int primary key, body varchar(10) not null, edits int not null default 0, size int generated always as (length(body)) stored);
create function tell() returns trigger language plpgsql as $$
begin
  raise notice '% % % % on % (%, %) depth %', tg_name, tg_when, tg_level, tg_op, tg_table_name, tg_nargs, tg_argv[0], pg_trigger_depth();
  if tg_when = 'AFTER' then raise notice '% -> %', old, to_jsonb(new); end if;
  return coalesce(new, old);
end $$;
create function stamp() returns trigger language plpgsql as $$
begin
  if new.body = 'skip' then return null; end if;
  new.body := coalesce(new.body, 'empty') || '!';
  if tg_op = 'UPDATE' then new.edits := old.edits + 1; end if;
  return new;
end $$;
create trigger b_stamp before insert or update on doc for each row execute function stamp();
create trigger a_tell before insert or update or delete on doc for each row execute procedure tell('x', 1);
create trigger c_tell after insert or update or delete on doc for each row execute function tell();
create trigger c_tell after insert on doc for each row execute function tell();
insert into doc values (1, 'a'), (2, 'skip'), (3, null) returning *;
insert into doc values (4, '0123456789');
update doc set edits = 50 returning *;
insert into doc values (1, 'b'), (5, 'c') on conflict (id) do update set body = excluded.body returning *;
insert into doc values (1, 'd') on conflict do nothing;
copy doc(id, body) from stdin;
6	skip
7	e
\.
delete from doc where id > 4;
update doc set body = 'j' from (values (1), (1)) v(k) where id = k;
alter table doc add extra serial;
alter table doc disable trigger user;
update doc set body = 'quiet';
alter table doc enable trigger b_stamp;
update doc set id = id + 10 where id = 1 returning id, body, edits, size;
select tgname, tgtype, tgenabled, tgnargs, pg_get_triggerdef(oid, true) from pg_trigger where tgrelid = 'doc'::regclass order by 1;
select trigger_name, event_manipulation, action_order, action_timing from information_schema.triggers where event_object_table = 'doc' order by 1, 2;
select tell();
drop function stamp;
drop function stamp cascade;
drop trigger a_tell on doc;
drop trigger a_tell on doc;
drop trigger if exists a_tell on doc;
alter trigger c_tell on doc rename to told;

-- UPDATE OF and WHEN follow their columns.
create table item(id int primary key, a int, b int);
insert into item values (1, 1, 1);
create trigger of_a after update of a on item for each row execute function tell();
create trigger when_b after update on item for each row when (old.b is distinct from new.b) execute function tell();
create trigger when_any before update on item for each row when (old.* is distinct from new.*) execute function tell();
\set VERBOSITY sqlstate
create trigger bad before insert on item for each row when (old.a > 0) execute function tell();
create trigger bad before insert on item for each row when (new.a) execute function tell();
create trigger bad before update on doc for each row when (old.* is distinct from new.*) execute function tell();
create trigger bad before insert on doc for each row when (new is not null) execute function tell();
\set VERBOSITY terse
update item set a = a;
alter table item rename b to c;
update item set c = 2;
alter table item alter c type text;
alter table item drop c;
alter table item drop c cascade;
update item set id = 2;

-- A BEFORE trigger sees the rows before its own; an AFTER trigger sees them all.
create table line(id int primary key, seen bigint);
create table total(n bigint);
create function count_lines() returns trigger language plpgsql as $$
begin
  select count(*) into new.seen from line;
  if tg_when = 'AFTER' then insert into total values (new.seen); end if;
  return new;
end $$;
create trigger early before insert on line for each row execute function count_lines();
create trigger late after insert on line for each row execute function count_lines();
insert into line select generate_series(1, 3);
copy line(id) from stdin;
4
5
\.
insert into line values (6), (6);
select * from line order by id;
select * from total order by n;
create function touch_own() returns trigger language plpgsql as $$
begin
  if pg_trigger_depth() = 1 then update line set seen = -1 where id = old.id; end if;
  return new;
end $$;
create trigger own before update on line for each row execute function touch_own();
update line set seen = 0 where id = 1;
create or replace trigger own after update on line for each row execute function touch_own();
update line set seen = 0 where id = 1 returning seen;
select seen from line where id = 1;
create or replace function touch_own() returns trigger language plpgsql as $$ begin update line set seen = 1 where id = 2; return new; end $$;
update line set seen = 0 where id = 2;

-- Cascades fire triggers, and a failing trigger undoes its statement.
create table parent(id int primary key);
create table child(id int primary key, parent int references parent on delete cascade on update set null);
insert into parent values (1), (2), (3);
insert into child values (1, 1), (2, 2), (3, 3);
create trigger before_child before update or delete on child for each row execute function tell();
create trigger after_child after update or delete on child for each row execute function tell();
delete from parent where id = 1;
update parent set id = 4 where id = 2;
create function refuse() returns trigger language plpgsql as $$ begin raise 'no % here', tg_op using errcode = 'check_violation'; end $$;
create trigger refuse after delete on child for each row execute function refuse();
delete from parent where id = 3;
do $$ begin delete from parent where id = 3; exception when check_violation then raise notice '%', sqlerrm; end $$;
select * from child order by id;
select * from parent order by id;
with gone as (delete from line where id > 3 returning id) insert into line select id + 10 from gone where id = 4 returning id;

-- A row that a trigger or function changes before the statement reaches it is an error, never skipped.
create table chain(id int primary key, n int);
insert into chain values (1, 0), (2, 0), (3, 0);
create function bump(int) returns int language sql as $$ update chain set n = n + 10 where id = $1 returning n $$;
delete from chain where bump(id) > 0;
create function reach_ahead() returns trigger language plpgsql as $$
begin
  if pg_trigger_depth() = 1 then execute tg_argv[0] using old.id + 1; end if;
  return coalesce(new, old);
end $$;
create trigger ahead before update or delete on chain for each row execute function reach_ahead('select bump($1)');
update chain set n = n + 1 where n < 5;
\set VERBOSITY sqlstate
delete from chain where n < 5;
\set VERBOSITY terse
update chain set n = n + 1 from (values (0), (0)) twice(zero) where n = zero;
create or replace trigger ahead before update on chain for each row execute function reach_ahead('delete from chain where id = $1');
update chain set n = n + 1 where n < 5;
-- A row that a join finds twice is still written once.
update chain set n = n + 1 from (values (1), (1), (3), (3)) twice(wanted) where id = wanted and n < 5;
select * from chain order by id;
