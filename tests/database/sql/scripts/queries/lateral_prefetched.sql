-- LATERAL queries whose scans read ahead for many outer rows. Most shops have a few sales, and two have many.
create table shop (id int primary key, region int, tags int[]);
create table sale (id int primary key, shop int, day int, amount int, code text unique);
create table line (sale int, place int, part int, primary key (sale, place));
create table part (id int primary key, name text);
insert into shop select n, nullif(n % 7, 3), array[n, n + 1] from generate_series(1, 300) n;
insert into sale select n, case when n > 1200 then 5 + n % 2 * 100 else nullif(n * 7 % 280, 14) end, n * 11 % 31, n % 97, 'c' || n
    from generate_series(1, 1700) n;
insert into line select n / 3, n % 3, nullif(n * 13 % 220, 9) from generate_series(3, 4000) n;
insert into part select n, 'p' || n from generate_series(1, 200) n;
create index on sale (shop, day desc, id);
create view pages as
select s.id, a.sales, b.last from shop s
left join lateral (select coalesce(jsonb_agg(jsonb_build_array(x.id, l.lines) order by x.id), '[]') as sales
    from (select * from sale where shop = s.id order by amount desc, id limit 3) x
    left join lateral (select jsonb_agg(jsonb_build_array(place, p.name) order by place) as lines from line
        left join lateral (select name from part where id = line.part limit 1) p on true where sale = x.id) l on true) a on true
left join lateral (select code as last from sale where shop = s.id order by day desc, id limit 1) b on true;
select md5(string_agg(pages::text, '' order by id)) from pages;
analyze;
select md5(string_agg(pages::text, '' order by id)) from pages;
select * from pages order by id limit 3 offset 3;
-- The first rows of each span, in both directions. A filter may need more than the first page.
select sum(s.id * x.id) from shop s, lateral (select id from sale where shop = s.id order by day desc, id limit 2 offset 1) x;
select sum(s.id * x.id) from shop s, lateral (select id from sale where shop = s.id order by day, id desc limit 2) x;
select sum(s.id * x.id) from shop s, lateral (select id from sale where shop = s.id and amount > 94 order by day desc, id limit 2) x;
select sum(s.id * x.id) from shop s, lateral (select id from sale where shop = s.id and day < 9 order by day desc, id limit 150) x;
select sum(s.id * x.id) from shop s, lateral (select id from sale where shop = s.id order by day desc, id limit s.region) x;
select sum(s.id * x.id) from shop s, lateral (select id from sale where shop = s.id order by day desc fetch first 1 row with ties) x;
select sum(s.id * x.part) from shop s, lateral (select part from line where sale = s.id order by place desc limit 1) x;
-- Lists, unique indexes, repeated and NULL keys, and values from two levels.
select sum(s.id * x.n) from shop s, lateral (select sum(amount) as n from sale where shop = any (s.tags)) x;
select sum(s.id * x.n) from shop s, lateral (select sum(amount) as n from sale where shop in (s.id, s.region) and day in (1, 2, 3)) x;
select sum(s.id * x.amount) from shop s, lateral (select amount from sale where code = 'c' || s.id * 6 limit 1) x;
select sum(s.id * x.n) from shop s, lateral (select count(*) as n from sale where shop = s.region) x;
select sum(s.id * x.n) from shop s, lateral (select sum(l.part) as n from sale,
    lateral (select part from line where sale = sale.id and place = s.region limit 1) l where shop = s.id) x;
select sum(s.id * x.n) from shop s, lateral (select sum(length(name)) as n
    from sale join line on line.sale = sale.id join part on part.id = line.part where shop = s.id) x;
-- A lookup in a query with a LATERAL join.
select s.id, x.* from shop s left join (select t.id, u.* from shop t, unnest(t.tags) with ordinality u offset 0) x on x.id = s.region
    where s.id between 2 and 4 order by 1, 4;
select s.id, x.* from shop s join (select * from shop t, unnest(t.tags) u) x on x.id = s.region left join part on part.id = u
    where s.id between 2 and 4 order by 1, u;
-- Rows beyond the limit raise no error and call no function.
select count(*) from (select from shop s, lateral (select line.part from (select id from sale where shop = s.id and 1 / (shop - 3 + 0 * amount) < 9 offset 0) x,
    lateral (select part from line where sale = x.id offset 0) line offset 0) y order by s.id limit 10) z;
create function noisy(n int) returns int language plpgsql stable as $$begin raise notice 'for %', n; return n; end$$;
select count(*) from (select * from shop where id < 4 order by id) s,
    lateral (select p.name from (select noisy(part) as part from line where sale = s.id and place < 1 offset 0) l,
        lateral (select name from part where id = l.part limit 1) p offset 0) x;
-- The transaction's own writes are seen, but not those of the statement or after the start of a cursor.
begin;
delete from sale where day = 30 or id % 5 = 0;
insert into sale select 2000 + n, n, n % 40, 99, 'n' || n from generate_series(1, 300, 3) n;
update part set name = 'new' where id % 4 = 0;
select md5(string_agg(pages::text, '' order by id)) from pages;
update sale set amount = x.amount, day = 50 from shop s, lateral (select amount from sale where shop = s.id - 1 order by day desc, id limit 1) x
    where sale.shop = s.id;
select sum(id * amount) from sale;
declare rows cursor for select s.id, x.* from shop s, lateral (select id, amount from sale where shop = s.id order by day desc, id limit 1) x order by s.id;
fetch 5 from rows;
update sale set amount = -1 where shop in (7, 25);
delete from sale where shop in (8, 26);
fetch 25 from rows;
rollback;
