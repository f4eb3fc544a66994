-- Correlated subqueries whose scans read ahead for many outer rows. The tables are larger than a batch.
create table shop (id int primary key, wide bigint, code char(6), price numeric, weight float8, span interval, tags int[]);
create table sale (id int primary key, shop int, day int, code char(6), price numeric, weight float8, span interval, amount int);
create table line (shop smallint, place int, amount int, primary key (shop, place));
insert into shop select n, case when n % 50 = 0 then 5000000000 else nullif(n / 5, 3) end, 'c' || n % 700, round(n / 4.0, 2 + n % 3),
    case n when 1 then '-0' when 2 then 'NaN' else n::float8 end, n * interval '24 hours', array[n, n + n % 2] from generate_series(1, 1500) n;
insert into sale select n, nullif(n * 7 % 1100, 14), nullif(n % 31, 30), 'c' || n % 900, round(n % 800 / 2.0, 1 + n % 2),
    case n % 600 when 5 then 'NaN' else (n % 600)::float8 end, n % 1000 * interval '1 day', n % 97 from generate_series(1, 3000) n;
insert into line select n / 3, n % 3, n from generate_series(1, 3000) n;
create index on sale (shop desc, day);
create index on sale (code);
create index on sale (price);
create index on sale (weight);
create index on sale (span) where amount > 10;
analyze;
-- Aggregates of no rows, NULL keys, repeated keys and keys that the column cannot hold.
select id, (select count(*) from sale where shop = s.id), (select sum(amount) from sale where shop = s.wide) from shop s where id % 125 < 2 or id between 13 and 16 order by id;
select sum(id * (select count(*) + coalesce(sum(amount), 7) from sale where shop = s.id)) from shop s;
select sum(id * (select count(*) from sale where shop = s.wide and amount > s.id % 97)) from shop s;
select sum(id * (select sum(amount) from line where shop = s.wide)) from shop s;
select count(*) from shop s where id % 90 > (select avg(amount) from sale where shop = s.id);
-- Other bounds.
select sum(id * (select sum(amount) from sale where shop = s.id and day between 5 and 20)) from shop s;
select sum(id * (select sum(amount) from sale where shop = s.id and day is null)) from shop s;
select sum(id * (select sum(amount) from sale where shop = s.wide and day < s.id % 31)) from shop s;
select sum(id * (select sum(amount) from sale where shop = s.wide and day = s.id % 31)) from shop s;
select sum(id * (select sum(amount) from sale where shop = s.id and (day < 3 or day > 25))) from shop s;
select sum(id * (select sum(amount) from sale where shop = s.id and day in (1, 2, 3))) from shop s;
select sum(id * (select sum(amount) from sale where shop = any (s.tags))) from shop s;
-- Equal values that look different, in rows and in index entries.
select sum(id * (select sum(amount) from sale where code = s.code)), sum(id * (select count(*) from sale where code = s.code)) from shop s;
select sum(id * (select sum(amount) from sale where price = s.price)), sum(id * (select sum(length(price::text)) from sale where price = s.price)) from shop s;
select sum(id * (select sum(amount) from sale where weight = s.weight)), sum(id * (select count(*) from sale where weight = s.weight)) from shop s;
select sum(id * (select sum(amount) from sale where span = s.span and amount > 10)) from shop s;
-- Unique keys, the order of the index, joins and nesting.
select sum(id * (select amount from sale where id = s.id * 3)) from shop s;
select count(*) from shop s where id < 5 or exists (select from line where shop = s.id and place = s.id % 4);
select md5(string_agg(array(select amount from line where shop = s.id order by place desc)::text, '' order by id)) from shop s;
select md5(string_agg(array(select day from sale where shop = s.id order by day)::text, '' order by id)) from shop s;
select sum(id * (select id from sale where shop = s.id order by amount, id limit 1)) from shop s;
select sum(id * (select sum(l.amount) from sale join line l on l.shop = sale.day where sale.shop = s.id)) from shop s where id < 100;
select sum(id * (select sum((select sum(amount) from line where shop = sale.day + s.id)) from sale where shop = s.id)) from shop s where id < 100;
-- Only the rows that are asked for can raise an error.
select sum(case when id <> 9 then (select sum(amount) from sale where shop = 900 / (s.id - 9)) end) from shop s;
select sum((select sum(amount) from sale where shop = 900 / (s.id - 9))) from shop s;
select sum((select sum(1000 / (shop - 9)) from sale where shop = s.id)) from shop s where id <> 9;
select sum((select amount from sale where shop = s.id)) from shop s;
-- A statement sees the earlier writes of its transaction, but not its own.
begin;
delete from sale where id % 3 = 0;
insert into sale (id, shop, amount) select 5000 + n, n, 1 from generate_series(1, 1500) n;
update sale s set amount = (select sum(amount) from sale where shop = s.shop + 1);
select sum(id::bigint * amount) from sale;
insert into line select shop + 1000, place, (select count(*) from line where shop = l.shop + 999) from line l where shop > 0;
select sum(amount) from line where shop > 1001;
rollback;
-- One key has too many rows to be kept.
insert into sale (id, shop, amount) select 5000 + n, 10, n from generate_series(1, 3000) n;
select sum(id * (select sum(amount) from sale where shop = s.id)) from shop s where id < 200;
-- Later rows are too wide to be kept.
create table note (id int primary key, body text);
insert into note select n, repeat('x', case when n > 30 then 100000 else n end) from generate_series(1, 60) n;
select sum(id * (select length(body) from note where id = s.id)) from shop s where id < 100;
drop table shop, sale, line, note;
