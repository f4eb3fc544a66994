-- Stored functions and DO blocks.
\set VERBOSITY terse
create function add_up(a int, b int default 10) returns int language sql immutable as $$ select a + b $$;
select add_up(1), add_up(1, 2), add_up(null), add_up('4', 2::smallint);
select add_up(1.5);
create function add_up(a int, b int) returns int language sql as 'select 1';
create or replace function add_up(a int, b int default 10) returns text language sql as 'select 1';
create or replace function add_up(x int, b int default 10) returns int language sql as 'select 1';
create function shout(text) returns text strict language plpgsql as $$ begin return coalesce(upper($1), 'none'); end $$;
select shout('a'), shout(null);
alter function shout(text) called on null input;
select shout(null), * from shout('b');
alter function shout rename to yell;
select yell('c');
select shout('c');
create function twice(n numeric) returns numeric(3, 1) return n * 2;
select twice(1.25);

-- Control flow.
create function flow(n int) returns text language plpgsql as $$
<<top>>
declare
  s text := '';
  k constant int := 2;
  x varchar(3);
begin
  <<outer_loop>>
  for i in reverse n..1 by k loop
    for j in 1..3 loop
      continue outer_loop when j > i;
      exit outer_loop when i = 1 and j = 1 and n > 5;
      s := s || i || j || ' ';
    end loop;
  end loop;
  while length(s) < 4 loop s = s || '.'; end loop;
  foreach x in array array['a', null, 'c'] loop
    case x when 'a', 'b' then s := s || 'A'; when 'c' then s := s || 'C'; else s := s || '?'; end case;
  end loop;
  declare s int := 7; begin top.s := top.s || s; end;
  if n < 0 then return 'negative'; elsif n = 0 then null; else s := s || found; end if;
  case when n < 100 then return s; end case;
end $$;
select flow(0), flow(3), flow(7), flow(-1);
select flow(100);
create function fact(n int) returns numeric language plpgsql as $$ begin if n < 2 then return 1; end if; return n * fact(n - 1); end $$;
select fact(25);
select fact(1000000);
create function no_return() returns int language plpgsql as $$ begin end $$;
select no_return();
do $$ declare s text := ''; begin for i in 1..3000 loop s := s || 'abc'; end loop; raise notice '%', md5(s); end $$;

-- Queries, records and types.
create type shade as enum ('dark', 'light');
create table stone(id int primary key, name varchar(5) not null, shade shade default 'dark');
insert into stone values (1, 'flint'), (2, 'chalk');
do $$
declare r record; s stone%rowtype; t stone; n stone.name%type; m n%type; c bigint; h shade := 'light';
begin
  select * into r from stone where id = 1;
  raise notice '% % % %', r, r.name, found, to_jsonb(r);
  select name, id from stone where id = 9 into n, c;
  raise notice '% % %', n, c, found;
  for s in select * from stone order by id loop raise notice '% %', s.id, s.shade; end loop;
  update stone set shade = h;
  get diagnostics c = row_count;
  perform 1 from stone where id > 5;
  raise notice '% % % %', c, found, s, t is null;
  t := s; t.id := '3';
  insert into stone select t.* returning name into m;
  execute 'select count(*) from stone where id > $1' into c using 1;
  for r in execute format('select id from %I order by 1 desc', 'stone') loop raise info '% % %', r.id, m, c; end loop;
  m := 'too long';
end $$;
do $$ declare i int; begin select id into strict i from stone; end $$;
do $$ declare i int; begin select id into strict i from stone where false; end $$;
\set VERBOSITY sqlstate
do $$ declare id int; begin perform id from stone; end $$;
\set VERBOSITY terse
do $$ #variable_conflict use_column
declare id int; begin raise notice '%', (select max(id) from stone); end $$;
do $$ declare r record; begin raise notice '%', r.x; end $$;
do $$ begin select 1; end $$;
do $$ declare i int not null := 1; begin i := null; end $$;
\set VERBOSITY sqlstate
do $$ begin nobody := 1; end $$;
do $$ begin raise notice '% %', 1; end $$;
do $$ begin exit; end $$;
\set VERBOSITY terse
do $$ begin assert 1 > 2, 'no'; exception when others then null; end $$;

-- Handlers undo their block's writes, but not its variables.
create function put(k int, v text) returns text language plpgsql as $$
declare tries int := 0; c text;
begin
  insert into stone values (k + 100, 'x');
  tries := 1;
  insert into stone values (k, v);
  return 'new';
exception
  when unique_violation then
    get stacked diagnostics c = constraint_name;
    return format('%s %s %s', sqlstate, c, tries);
  when data_exception or sqlstate '23502' then return sqlerrm;
end $$;
select put(1, 'a'), put(7, 'b'), put(8, 'far too long'), put(9, null);
select id from stone order by id;
do $$ begin
  begin raise exception 'first %', 1 using errcode = '40001', hint = 'h';
  exception when serialization_failure then raise warning 'caught %', sqlerrm; raise; end;
exception when others then raise notice 'again %', sqlstate; raise division_by_zero;
end $$;
begin;
savepoint s;
select put(20, 'c');
rollback to s;
select put(21, 'd');
commit;
select id from stone where id > 19 order by id;
do $$ begin
  begin create table gone(a int); insert into gone values (1); perform 1 / 0;
  exception when division_by_zero then create table kept(a int); end;
  alter table kept add b int default 2;
  insert into kept values (1);
end $$;
select * from kept;
select * from gone;

-- A statement does not see what its functions write; a stable function does not see what its statement writes.
create table tally(n int);
insert into tally values (1), (2);
create function grow(k int) returns bigint language sql as $$ insert into tally values (k + 10); select count(*) from tally $$;
create function seen() returns bigint language sql stable as $$ select count(*) from tally $$;
select n, grow(n), seen() from tally order by n;
create function nothing() returns void language sql as $$ select 1 $$;
select nothing() is null;
create function sneaky() returns void language plpgsql stable as $$ begin delete from tally; end $$;
select sneaky();
begin read only;
select grow(1);
rollback;
create function wreck() returns int language plpgsql as $$ begin drop table tally; return 1; end $$;
select wreck() from tally;
prepare asks(int) as select add_up($1, 1);
execute asks(1);
create or replace function add_up(a int, b int default 10) returns int language sql immutable as $$ select a * b $$;
execute asks(1);

-- Stored expressions.
create table sums(a int default add_up(2), b int generated always as (add_up(a, 3)) stored, check (add_up(a, 1) > 0));
create unique index on sums(add_up(a, a)) where add_up(a) < 1000;
insert into sums values (default), (3);
insert into sums values (3);
insert into sums values (-1);
update sums set a = 4 where add_up(a, a) = 9 and add_up(a) < 1000;
select * from sums order by a;
create index on sums(grow(a));
create view loud as select yell(name) from stone where id = 1;
select * from loud;
\set VERBOSITY sqlstate
drop function yell;
\set VERBOSITY terse
drop function yell cascade;
drop function if exists yell(text);
create function brief() returns int return 1;
\set QUIET off
alter routine brief rename to briefer;
drop routine briefer;
\set QUIET on
create function darker(s shade) returns shade language plpgsql as $$ begin return 'dark'; end $$;
select darker('light');
comment on function darker is 'always';
select proname, provolatile, prosecdef, pronargs, pg_get_function_arguments(oid), pg_get_function_result(oid), obj_description(oid, 'pg_proc')
  from pg_proc where proname in ('add_up', 'darker', 'grow') order by 1;
select pg_get_functiondef('darker'::regproc);

-- Privileges.
create role function_user;
create function count_stones() returns text language sql as $$ select count(*) || ' ' || (current_user = session_user) from stone $$;
create function escalate() returns void language plpgsql security definer as $$ begin set role function_user; end $$;
set role function_user;
select count_stones();
drop function count_stones;
reset role;
alter function count_stones security definer;
set role function_user;
select count_stones(), current_user;
select escalate();
reset role;
revoke execute on function count_stones() from public;
set role function_user;
select count_stones();
reset role;
drop role function_user;
alter default privileges revoke execute on functions from public;
create function private() returns int return 1;
select has_function_privilege('public', 'private()', 'execute'), has_function_privilege('public', 'seen()', 'execute');
alter default privileges grant execute on functions to public;
create function zone() returns text language sql set timezone = 'Asia/Tokyo' as $$ select current_setting('timezone') $$;
select zone(), current_setting('timezone') = zone();
-- The value of a SET clause never outlives the call. That of a plain SET in the body does, unless it is rolled back.
create function sets(local bool, divisor int) returns text language plpgsql set work_mem = '1MB' as $$
begin
  perform set_config('work_mem', '2MB', local), 1 / divisor;
  return current_setting('work_mem');
end $$;
create function calls_sets(local bool) returns text language sql set work_mem = '5MB' as $$ select sets(local, 1) $$;
set work_mem = '3MB';
select sets(true, 1), calls_sets(true), current_setting('work_mem');
show work_mem;
do $$ begin perform sets(false, 0); exception when division_by_zero then null; end $$;
show work_mem;
begin;
select sets(false, 1);
show work_mem;
rollback;
show work_mem;
select calls_sets(false);
show work_mem;
reset work_mem;

-- An endless loop can be stopped, whatever it catches.
set statement_timeout = '200ms';
do $$ begin loop begin loop null; end loop; exception when others then null; end; end loop; end $$;
reset statement_timeout;

-- An error names the function and the line.
\set VERBOSITY default
create function fails(n int) returns int language plpgsql as $$
begin
  if n > 0 then
    raise 'too %', n using detail = 'd', hint = 'h';
  end if;
end $$;
select fails(1);
set client_min_messages = warning;
drop type shade cascade;
