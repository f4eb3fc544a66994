-- Rows as text, to a table and from one.
create table c (a int primary key, b text default 'dd', n numeric(5,2) not null default 0);
copy c from stdin;
1	x	2
2	y
\.
copy c from stdin;
1	x	2	3
\.
copy c from stdin;
x	x	2
\.
copy c from stdin;
1	x	22222.5
\.
-- What is refused before any row is read goes by \copy: after a plain COPY, psql skips the script up to
-- the next end of data from 15.19 on, and older ones do not.
\copy c (a, nosuch) from '/dev/null'
\copy c (a, a) from '/dev/null'
\copy nosuch from '/dev/null'
\copy c from '/dev/null' (format csv, header, nosuch 1)
\copy c from '/dev/null' (format xml)
\copy c from '/dev/null' (format csv, delimiter 'ab')
\copy c from '/dev/null' (delimiter 'a')
\copy c from '/dev/null' (quote 'a')
\copy c from '/dev/null' (force_quote *)
\copy c from '/dev/null' (format csv, force_quote *)
\copy c from '/dev/null' (format csv, force_not_null (x))
\copy c from '/dev/null' (format binary, delimiter 'a')
\copy c from '/dev/null' (format csv, null 'a,b')
copy c from stdin csv header delimiter ';' null 'NIL';
a;b;n
1;"x;""y""";1
2;NIL;2
3;"NIL";3
4;;3
\.
table c;
copy c to stdout;
copy c to stdout csv header force quote b;
copy c (b, a) to stdout with (format csv, null 'x', delimiter '|', quote '''', escape '\');
copy (select a, b from c where a > 2) to stdout (header);
copy (select 1, 'a	b\c
d') to stdout;
copy (delete from c where a = 4 returning a) to stdout;
\copy (select 1) from '/dev/null'
copy c from stdin where a > 1 and c.n is not null;
10	a	1
1	b	2
\.
copy c from stdin (format csv);
11,"abc
\.
copy c (a) from stdin;
12
x
\.
copy c (a) from stdin (header match);
b
12
\.
copy c (a) from stdin (header match);
a
12
\.
copy c to stdout (header match);
table c;
\copy c from '/dev/null' (format csv, format text)
copy c to stdin;
5	\101\x42\t\q\\	1
\.
copy (select b from c where a = 5) to stdout;
\copy c from '/dev/null' (null 'ab	')
