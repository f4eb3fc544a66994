-- Conditions and aggregates that narrow a scan, and those that look alike and must not.
create table r (id int primary key, g smallint, n int, u int unique, s text, v varchar(9), c char(4), f float8);
create index on r (g, n);
create index on r (n desc, g desc);
create index on r (s desc);
create index on r (v nulls first);
create index on r (c);
create index on r (f);
create index on r ((id % 5), g desc, n) where u > 3;
select min(id), max(id), min(n), max(s), coalesce(max(id), 0) from r;
insert into r (id) values (101), (102);
select min(n), max(n), min(v), max(v), min(s), max(s), max(id) from r;
insert into r select i, nullif(i % 4, 3), nullif(i % 7, 2), nullif(i, 9), s, s, s, nullif(i, 4) / 2.0 from unnest(array[
    'a', 'ab', 'ab ', 'abc', 'ac', 'a_c', 'a%', 'a\', 'b', '', 'Ab', 'aÿ', 'aÿz', 'aĀ', 'ÿ', 'ÿÿ', 'Ā', E'a\x7f', E'a\x7fb',
    E'ab\t', null, 'é', 'éa', 'ê']) with ordinality x(s, i);
update r set f = 'NaN' where id = 3;

-- min and max
select min(n), max(n), min(v), max(v), min(s), max(s), min(c), max(c), min(f), max(f), min(u), max(u) from r;
select min(n), max(n) from r where g = 1;
select min(n), max(n) from r where g in (0, 2);
select min(g), max(g), max(n) from r where g is null;
select min(n), max(n) from r where g = 9;
select min(n), max(n) from r where n > 1 and n < 5 and id <> 3;
select min(n) from r where n < null;
select max(g) from r where g < 100000;
select max(g), min(g) from r where id % 5 = 2 and u > 3;
select max(n), max(v) from r where (u = 1 or true) or f > 1;
select max(n), count(*) from r;
select max(n) filter (where g = 0), min(n) from r;
select max(-n), max(n) from r;
select max(distinct n order by n), min(n::text) from r;
select g, max(n) from r group by g order by g;
select max(id) from r having min(id) > 1;
select max(id), sum(max(n)) over () from r order by min(id) limit 1;
select max(id) from r limit 0;
select max(id) from r where id in (select n from r);
select max(id) from r where id < (select max(id) from r);
select id, (select max(n) from r o where o.n < r.n), (select min(n) from r o where o.g = r.g) from r where id < 6 order by id;
select id, (select max(o.id) from r o where o.id + 1 = r.n) from r where id < 6 order by id;
begin;
delete from r where id > 22;
insert into r (id, n) select max(id) + 1, max(n) + 1 from r returning id, n;
select max(id), max(n) from r;
rollback;

-- LIKE
select p, array(select id from r where s like p order by id) from unnest(array['ab%', 'a_c']) p;
select id from r where s like 'ab%' order by id;
select id from r where v like 'ab' order by id;
select id from r where s like 'a_c' order by id;
select id from r where s like 'a\_%' order by id;
select id from r where s like 'a\%' order by id;
select id from r where s like 'a\\%' order by id;
select id from r where s like 'a!%%' escape '!' order by id;
select id from r where s like 'aÿ%' order by id;
select id from r where v like 'ÿ%' order by id;
select id from r where v like 'é%' order by id;
select id from r where s like E'a\x7f%' order by id;
select id from r where s like '' order by id;
select id from r where s like null order by id;
select id from r where s not like 'a%' order by id;
select id from r where s ilike 'ab%' order by id;
select id from r where 'abc' like s order by id;
select id from r where c like 'ab %' order by id;
select id from r where c::text like 'ab%' order by id;
select id from r where s like 'ab%' and s > 'ab' order by s desc;
select id from r where s like 'ab%' or s like 'b%' order by id;

-- IS NULL
select id from r where u is null order by id;
select id from r where u is null order by u, id desc limit 2;
select id from r where id is null;
select id from r where v is null order by id;
select id, n from r where g is null order by n desc, id;
select id from r where g is null and n is null order by id;
select id from r where g is null and n > 3 order by id;
select id from r where n is null and n = 1;
select id from r where g = null;
select x, id from generate_series(23, 26) x left join r on id = x where u is null order by x;
begin;
update r set u = id + 1000 where u is null;
delete from r where g is null and n is null;
select count(*), count(u) from r;
rollback;

-- pages
select g, n from r where (g, n) > (1, 3) order by g, n;
select g, n from r where (g, n) >= (1, 3) and (g, n) <= (2, 3) order by g, n;
select g, n from r where (n, g) < (3, 1) order by n desc, g desc;
select g, n from r where (n, g) > (5, 1) order by n, g;
select g, n from r where (n, g) > (5, 100000) order by n, g;
select g, n from r where (n, g) > (5, -100000) order by n, g;
select g, n from r where g > 1 and (g, n) > (1, 3) order by g, n;
select g, n from r where g >= 0 and (g, n) > (1, 3) order by g, n;
select g, n from r where g > 1 or (g = 1 and n < 3) order by g, n;
select g, n from r where g >= 2 or (g = 2 and n > 3) order by g, n;
select g, n from r where g > 1 or (g = 0 and n > 3) order by g, n;
select g, n from r where id % 5 = 1 and u > 3 and (g, n) > (0, 3) order by g, n;
select id, (select count(*) from r o where o.g > r.g or (o.g = r.g and o.n > 3)) from r where id < 6 order by id;
select id, (select count(*) from r o where (o.g, o.n) > (1, r.n)) from r where id < 6 order by id;
prepare page (int, int, int) as select g, n from r where (g, n) > ($1, $2) order by g, n limit $3;
execute page (1, 5, 3);
execute page (1, null, 3);
execute page (null, 1, 3);

-- OR
select id from r where id = 2 or s = 'ab' or v = 'ab' or u = 3 order by id;
select id from r where n = 1 or s = 'ab' order by id;
select id from r where g = 1 and (n = 5 or u is null) order by id;
select id from r where (g = 0 and n > 3) or s like 'é%' or id between 3 and 4 order by id desc limit 4;
select id from r where n + 0 + 0 = 0 and id = 7 or (g = 3 - 1 and 6 / (id - 7) > 0) order by id;
select id from r where id = 7 or (n = 0 and 1 / (id - 7) >= 0) order by id;
select id, (select count(*) from r o where o.id = r.n or o.u = r.g) from r where id < 6 order by id;
select x, id from generate_series(1, 3) x left join r on id = x and (u = 1 or s = 'ab') order by x;
prepare either (int, text) as select id from r where id = $1 or s = $2 order by id;
execute either (1, 'a');
execute either (null, 'b');
begin;
select id from r where id = 2 or s = 'b' order by id for update;
insert into r (id, s) select id + 200, 'b' from r where id = 2 or s = 'b';
update r set s = 'b', n = n + 1 where id = 1 or s = 'b';
select id, n from r where s = 'b' order by id;
rollback;
