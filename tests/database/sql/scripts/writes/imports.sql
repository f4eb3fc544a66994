-- COPY with the files that spreadsheets and other programs write.
create table contact (id int primary key, name text not null, note text, joined date default '2000-01-01', score numeric(4,1) check (score >= 0));
copy contact from stdin with (format csv, header);
id,name,note,joined,score
1,"Doe, Jane","said ""hi""",2024-01-05,9.25
2,Bob,,2024-02-01,
3,"","",Jan 8 1999," 7 "
4, padded ,"two
lines",,0
5,a"b,c"d,back\slash,,1e1
\.
select id, '[' || name || ']', note, joined, score from contact order by id;
copy (select * from contact order by id) to stdout;
copy (select * from contact order by id) to stdout csv header;
copy (select id, name, note from contact order by id) to stdout (format csv, delimiter ';', null 'NULL', force_quote (name));
copy (select id, note from contact order by id) to stdout (format csv, quote '''', escape '\', force_quote *);
copy (select id, note from contact order by id) to stdout with delimiter as ' ' null as '-';
copy (select id as "the id", name as "a,b" from contact where false) to stdout (format csv, header true);
copy (select id, name from contact where id = 1) to stdout (header);
copy (values ('\.'), (''), (null), (E'\r')) to stdout csv;
copy (select E'\b\f\v\t\\', 'é', true, '\x00ff'::bytea, array['a b', null], '{"k": "v\n"}'::jsonb, interval '1 day 2 hours') to stdout;
copy (select array['a b', 'c'], '{"k": "v"}'::jsonb, 'NULL', 1.50) to stdout (format csv, null 'NULL');
copy contact (name, id) from stdin;
tab\there	10
\101\x42\q	11
\\N	12
\.
select id, name, joined from contact where id >= 10 order by id;
copy contact (id, name, note) from stdin (format csv, force_not_null (name), force_null (note));
20,,""
\.
copy contact (id, name, note) from stdin (format csv, delimiter '|', null 'n/a', quote '~');
21|~a|b~|n/a
22|~n/a~|
\.
copy contact (id, name) from stdin (format csv, escape '\');
23,"a \"b\" \\ \c"
\.
copy contact (id, name) from stdin (format csv, header match);
id,name
24,matched
\.
select id, name, note from contact where id >= 20 order by id;
copy contact (id, name) from stdin (format csv, header match);
name,id
25,swapped
\.
copy contact (id, name) from stdin csv;
30,fine
31
\.
copy contact (id, name) from stdin csv;
30,fine,extra
\.
copy contact (id, name) from stdin csv;
thirty,fine
\.
\set VERBOSITY sqlstate
copy contact (id, name) from stdin csv;
30,
\.
copy contact (id, name, score) from stdin;
30	low	-1
\.
\set VERBOSITY verbose
copy contact (id, name, score) from stdin;
30	high	1000
\.
copy contact (id, name, joined) from stdin;
30	leap	2023-02-29
\.
\set VERBOSITY sqlstate
copy contact (id, name) from stdin;
30	bad \xff byte
\.
copy contact (id, name) from stdin;
30	nul \0 byte
\.
copy contact (id, name) from stdin;
30	new
1	taken
\.
\set VERBOSITY verbose
copy contact from stdin;
\.
select count(*) from contact where id >= 25;
-- Through a staging table, in one transaction.
begin;
create temp table staging (id text, name text, score text);
copy staging from stdin csv;
1,Jane Doe,10
40, Eve ,n/a
40,Eve,3
x,broken,
\.
delete from staging where id !~ '^\d+$' returning *;
insert into contact (id, name, score) select distinct on (id) id::int, trim(name), nullif(score, 'n/a')::numeric from staging order by id, score on conflict (id) do update set name = excluded.name, score = excluded.score returning id, name, score;
savepoint more;
copy contact (id, name) from stdin;
41	undone
\.
rollback to more;
copy (select id from contact where id >= 40) to stdout;
drop table staging;
commit;
select * from staging;
-- Columns that fill themselves, and rows that refer to later ones.
create table node (id int generated always as identity primary key, up int references node, label varchar(5), size int generated always as (length(label)) stored, doc jsonb, seen timestamptz, flags bool[]);
copy node (up, label) from stdin;
2	child
\N	root
\.
set time zone 'Europe/Paris';
copy node from stdin csv;
7,1,full,"{""b"":1,""a"":[]}",2024-07-01 12:00,"{t,no}"
\.
copy node to stdout csv header;
reset time zone;
select id, size, seen from node order by id;
copy node (up) from stdin;
99
\.
copy node (label) from stdin;
too long
\.
copy node (size) to stdout;
copy (update node set label = upper(label) where id = 7 returning id, label) to stdout;
copy (delete from node where id = 7) to stdout;
copy (with t as (select 1 a) select * from t union all select 2 order by 1 desc) to stdout;
create view roots as select id from node where up is null;
copy roots to stdout;
copy (table roots) to stdout;
copy public.node (label, id) to stdout (encoding 'UTF8', format text);
copy nowhere to stdout;
copy node (nope) to stdout;
copy node (id, id) to stdout;
copy node to stdout (format xml);
copy node to stdout (colour 'red');
copy node to stdout (format csv, format text);
copy node to stdout (delimiter '||');
copy node to stdout (delimiter 'a');
copy node to stdout (quote '"');
copy node to stdout (format csv, delimiter '"');
copy node to stdout (format csv, null 'a,b');
copy node to stdout (format csv, force_null (label));
copy node to stdout (header match);
copy node to stdout (header maybe);
copy node (id) to stdout (format csv, force_quote (label));
copy node to stdout (format binary, header);
copy node to stdout (format csv, force_quote (label, nope));
copy (select 1 a) to stdout (format csv, force_quote (b));
\set VERBOSITY sqlstate
copy node to stdout where id = 1;
\set VERBOSITY verbose
copy (select 1 / (id - 1) from node where id = 1) to stdout;
\copy (select label from node order by id) to stdout with csv
