-- Trees and graphs by WITH RECURSIVE; LATERAL in the places where programs put it.
create table staff (id int primary key, boss int references staff, name varchar(20), pay int);
create table road (src text, dst text, km int, primary key (src, dst));
create table part (whole text, piece text, n int);
insert into staff values (1, null, 'Ines', 900), (2, 1, 'Omar', 500), (3, 1, 'Li', 600), (4, 2, 'Pia', 300), (5, 2, 'Raj', 300), (6, 4, 'Sam', null), (7, null, 'Tove', 100);
insert into road values ('a', 'b', 5), ('b', 'c', 4), ('a', 'c', 12), ('c', 'a', 1), ('c', 'd', 3), ('e', 'e', 0);
insert into part values ('bike', 'wheel', 2), ('bike', 'frame', 1), ('wheel', 'spoke', 32), ('wheel', 'bolt', 2), ('frame', 'bolt', 6);
with recursive t as (select id, name, 0 depth, array[id] path from staff where boss is null union all select s.id, s.name, depth + 1, path || s.id from staff s join t on s.boss = t.id) select repeat('  ', depth) || name, path from t order by path;
with recursive up as (select *, 1 n from staff where id = 6 union all select s.*, n + 1 from staff s, up where s.id = up.boss) select string_agg(name, ' > ' order by n desc) from up;
with recursive t (id, path) as (select id, name::text from staff where id = 1 union all select s.id, path || '/' || name from staff s join t on boss = t.id) select * from t order by path;
with recursive c (top, id) as (select id, id from staff union all select top, s.id from c join staff s on s.boss = c.id) select top, count(*) - 1, sum(pay) from c join staff using (id) group by top order by top;
select name, (with recursive up as (select s.boss union all select b.boss from staff b join up on b.id = up.boss) select count(boss) from up) from staff s order by id;
select s.name, d.n from staff s, lateral (with recursive d as (select id from staff where boss = s.id union select c.id from staff c, d where c.boss = d.id) select count(*) n from d) d where n > 0 order by s.id;
select name from staff where id not in (with recursive d (id) as (values (2) union select s.id from staff s join d on boss = d.id) table d) order by 1;
with recursive a as (select 6 id, 0 n union all select boss, n + 1 from staff join a using (id)), b as (select 5 id union all select boss from staff join b using (id)) select id from a join b using (id) order by n limit 1;
with recursive reach (town) as (select 'a' union select dst from road join reach on src = town) select * from reach order by 1;
with recursive c as (select src, dst from road union select c.src, r.dst from c join road r on r.src = c.dst) select src, string_agg(dst, '' order by dst), bool_or(src = dst) from c group by 1 order by 1;
with recursive p as (select array['a'] stops, 'a' at, 0 km union all select stops || dst, dst, p.km + r.km from p join road r on src = at where dst <> all (stops)) select distinct on (at) at, stops, km from p order by at, km;
with recursive p (at, seen, loop) as (select 'b', '{b}'::text[], false union all select dst, seen || dst, dst = any (seen) from p, road where src = at and not loop) select * from p order by seen;
with recursive e as (select src, dst from road union select dst, src from road), g (town, root) as (select src, src from e union select dst, root from g join e on src = town) select town, min(root) from g group by 1 order by 1;
with recursive need as (select piece, n from part where whole = 'bike' union all select p.piece, p.n * need.n from part p join need on p.whole = need.piece) select piece, sum(n) from need where piece not in (select whole from part) group by 1 order by 1;
with recursive f (n, a, b) as (values (1, 0::numeric, 1::numeric) union all select n + 1, b, a + b from f where n < 150) select a from f where n in (10, 150) order by n;
with recursive f (n) as (select 1 union all select n * 10 from f) select max(n) from f;
with recursive t (n, s) as (select 1::bigint, 'x' union all select n::int + 1, s || 'x' from t where n < 3) select count(*) from t;
with recursive n (i) as (select 1 union all select i + 1 from n) select i from n where i % 7 = 0 limit 3 offset 1;
with recursive n (i) as (select 1 union all select i + 1 from n) select exists (select from n where i = 50);
with recursive n (i) as (select 0 union select (i + 3) % 7 from n) select array_agg(i) from n;
with recursive n (i) as (values (null::int), (null), (1) union select null from n) select count(*), count(i) from n;
with recursive c (n, steps) as (select 27::bigint, 0 union all select case n % 2 when 0 then n / 2 else 3 * n + 1 end, steps + 1 from c where n > 1) select max(steps), max(n) from c;
with recursive m (d) as (select date '2024-01-31' union all select (d + interval '1 month')::date from m where d < '2024-04-01') select * from m;
with recursive loan (month, owed) as (select 0, 1000::numeric union all select month + 1, round(owed * 1.01 - 300, 2) from loan where owed > 0) select * from loan;
with recursive s (word, rest) as (select null::text, 'one,two,,four,' union all select split_part(rest, ',', 1), substr(rest, strpos(rest, ',') + 1) from s where rest <> '') select word from s offset 1;
with recursive j (path, v) as (select '{}'::text[], '{"a":{"b":1,"c":{"d":[2]}},"e":null}'::jsonb union all select path || key, value from j, jsonb_each(case jsonb_typeof(v) when 'object' then v else '{}' end)) select path, v from j where jsonb_typeof(v) <> 'object' order by 1;
with recursive skip as ((select src from road order by src limit 1) union all select (select src from road where src > skip.src order by src limit 1) from skip where src is not null) select * from skip;
with recursive best as (select id, name from staff where id = 1 union all select l.* from best, lateral (select id, name from staff where boss = best.id order by pay, id limit 1) l) select name from best;
with recursive t as (select id, 1::bigint r from staff where id = 1 union all select s.id, rank() over (order by pay desc) from staff s join t on boss = t.id) select * from t order by id;
with recursive t (n) as (select 1 union all select distinct n + 1 from t, staff where n < 3) select * from t;
with recursive t (n) as (select 1 union all select 10 union all select n + 1 from t where n % 10 < 2) select * from t order by 1;
with recursive t (n) as (select 1 union all (with prev as (select * from t) select n * 2 from prev where n < 4 union all select n * 3 from prev where n < 3)) select * from t order by 1;
with recursive t as (select id from staff where false union all select id + 1 from t) select count(*) from t;
with recursive t (n) as (select 1 union all select n + 1 from t where n < 3) select a.n, b.n from t a join t b on a.n < b.n order by 1, 2;
with recursive t as (select 1 id, null::varchar kid union all select s.id, s.name from t left join staff s on s.boss = t.id where t.id is not null) select count(*), count(kid) from t;
\set VERBOSITY sqlstate
with later as (select n + 1 n from sooner), sooner as (select 1 n) select * from later;
\set VERBOSITY verbose
with staff as (select * from staff where pay > 500) select count(*), (select count(*) from public.staff) from staff;
with a as (select 1 x) select * from (with a as (select x + 1 x from a) select * from a) b, a;
with a as materialized (select gen_random_uuid() u), b as not materialized (select * from a) select count(distinct u) from (table a union all table b) x;
with unused as (select 1 / 0) select 'fine';
with recursive d as (select id from staff where id = 4 union all select s.id from staff s join d on boss = d.id), gone as (delete from staff where id in (table d) returning name) select * from gone order by 1;
with recursive n (i) as (select 10 union all select i + 1 from n where i < 12) insert into staff select i, case i when 10 then 7 else i - 1 end, 'temp ' || i, i from n returning id, boss;
create view depth as with recursive t as (select id, 0 depth from staff where boss is null union all select s.id, depth + 1 from staff s join t on s.boss = t.id) select * from t;
select depth, array_agg(id order by id) from depth where depth > 0 group by 1 order by 1;
\set VERBOSITY sqlstate
with recursive t (n) as (select n from t) select * from t;
\set VERBOSITY verbose
with recursive t (n) as (select n from t union all select 1) select * from t;
\set VERBOSITY sqlstate
with recursive t (n) as (select 1 intersect select n from t) select * from t;
\set VERBOSITY verbose
with recursive t (n) as (select 1 union all select a.n from t a, t b) select * from t;
\set VERBOSITY sqlstate
with recursive t (n) as (select 1 union all select max(n) from t) select * from t;
\set VERBOSITY verbose
with recursive t (n) as (select 1 union all select id from staff where id in (select n from t)) select * from t;
with recursive t (n) as (select 1 union all select n from staff left join t on n = id) select * from t;
\set VERBOSITY sqlstate
with recursive t (n) as (select 1 union all select n + 1 from t order by 1) select * from t;
with recursive t (n) as (select 1 union all select n + 1 from t limit 3) select * from t;
with recursive t (n) as (select 1 union all select n + 0.5 from t) select * from t;
\set VERBOSITY verbose
with recursive t (n) as (select 1 union all select n, n from t) select * from t;
with recursive t (n) as (select '1' union all select n + 1 from t) select * from t;
with t (a, b) as (select 1) select * from t;
with t as (select 1), t as (select 2) select * from t;
with t as (select 1 a, 2 a) select a from t;
with t as (select 1) update t set a = 1;
select b.name, k.name from staff b left join lateral (select name from staff where boss = b.id order by pay desc, id limit 1) k on true order by b.id;
select b.name, k.name from staff b left join lateral (select name, pay from staff where boss = b.id order by id limit 2) k on k.pay > 300 where b.id < 4 order by 1, 2;
select b.id, k.* from staff b cross join lateral (select count(*), coalesce(json_agg(name order by id), '[]') kids from staff where boss = b.id) k order by 1;
select id, yearly, tax from staff, lateral (select pay * 12 yearly) y, lateral (select yearly / 4 tax) t where tax > 1000 order by id;
select id, k, v from staff, lateral (values ('boss', boss), ('pay', pay)) x (k, v) where id < 3 and v is not null order by 1, 2;
select id, g from staff left join generate_series(1, pay / 400) g on true where id < 5 order by 1, 2;
select name, c, n from staff, regexp_split_to_table(name, '') with ordinality l (c, n) where id = 3 order by n;
select r.src, x.town from road r, lateral (select r.dst town union select dst from road where src = r.dst) x where r.src = 'b' order by 2;
select s.id, x.one from staff s left join lateral (select 1 one where s.pay > 500) x on true where s.id < 5 order by 1;
select s.id, x.p from staff s left join lateral (select coalesce(b.pay, s.pay) p from staff b where b.id = s.boss) x on true where s.id in (1, 2, 7) order by 1;
select s.id, x.id from staff s, lateral (select id from staff order by id limit s.id % 3 offset s.id) x where s.id < 6 order by 1, 2;
select s.id, x.* from staff s, lateral (select pay, count(*) from staff where boss = s.id group by pay having count(*) >= s.id) x order by 1, 2;
select a.id, z.id from staff a, lateral (select y.id from staff b, lateral (select id from staff where boss = b.id and pay < a.pay) y where b.boss = a.id) z order by 1, 2;
select s.id, j.* from staff s, lateral (select * from (select id from staff where boss = s.id) k full join (select s.id + 1 id) n using (id)) j where s.id < 3 order by 1, 2;
select id from staff s where exists (select from road r, lateral (select r.km * 100 m) x where m = s.pay) order by 1;
select * from staff s, (select * from staff where boss = s.id) k;
select * from lateral (select s.id) k, staff s;
select * from staff s right join lateral (select s.id) k on true;
select * from staff s full join generate_series(1, s.id) g on true;
with recursive t (id, path) as (select id, name from staff where id = 1 union all select s.id, path || '/' || name from staff s join t on boss = t.id) select * from t;
with recursive t (n, s) as (select 1::bigint, 'x' union all select n::int + 1, s::varchar from t where n < 3) select count(*) from t;
