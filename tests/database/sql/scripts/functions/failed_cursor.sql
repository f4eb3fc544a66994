-- A cursor whose function has failed stays unusable after ROLLBACK TO. Other cursors go on.
\set VERBOSITY sqlstate
create function tenth(n int) returns int language plpgsql as 'begin return 10 / n; end';
create function noted(n int) returns int language plpgsql as $$ begin perform set_config('app.n', n::text, true); return tenth(n); end $$;
begin;
declare good cursor for select noted(n) from generate_series(1, 3) n;
declare bad cursor for select noted(n) from generate_series(-1, 2) n;
fetch bad;
savepoint s;
fetch good;
fetch bad;
rollback to s;
fetch good;
fetch bad;
rollback;
