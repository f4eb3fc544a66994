-- Regular expressions where PostgreSQL's dialect and Perl's differ.
SELECT regexp_match('A', '[^-a]', 'n'), regexp_match(E'\n-]b', '[^]-]', 'n'), regexp_match('x:', '[:a:]');
SELECT regexp_match('fig tree', '(fig$)|(fig)'), regexp_match('figs', '(fig\M)|(fig)'), regexp_match('ab', '(a(?!b))|(a)');
SELECT 'A' ~ '\101', 'A' ~ '[\101]', ' 0' ~ '^\400$', E'\n\n' ~ '^\012+$', E'\001' ~ '\c!', 'abcdefghijj' ~ '(a)(b)(c)(d)(e)(f)(g)(h)(i)(j)\10';
SELECT 'one two' ~ '[[:<:]]two', 'one two' ~ 'on[[:>:]]', 'b' ~ 'a{,3}', 'a{,3}' ~ '^a{,3}$';
SELECT regexp_match('aaa', '^(a)\1+'), regexp_match('aaaa', '(a|aa)\1'), regexp_match('ab', '(?=(a))(ab)');
SELECT regexp_match('abcd', '(a|ab)(c|bcd)(d*)'), regexp_match('https://x', '(http|https)(.*)');
SELECT regexp_match('aaa', '(?:a+?)+'), regexp_match('aaa', '(?:a+?|b)'), regexp_match('aaa', '(?=a*?)a+'), regexp_match('aab', '(a+?)(b*)');
SELECT regexp_match('aab', E'a + # (one [\n b', 'x'), regexp_match('aa', 'a(?#note)+'), regexp_match('a b', 'a\ b', 'x'), regexp_match('***=a', '***=a', 'q');
SELECT repeat('a', 200) ~ '^(a|aa)*$', length((regexp_match(repeat('a', 200), '^((?:a|aa)*)$'))[1]);
SELECT regexp_match('aab', '\w|(\w{2})'), regexp_replace('bb-b', '(.*?b)|x', '<\&>', 'g');
SELECT 'a' ~ '(a\1)';
SELECT 'a' ~ '\1(a)';
SELECT 'a' ~ '(a)(?=\1)';
SELECT 'a' ~ '(?=a)*';
SELECT 'a' ~ '[\1]';
SELECT 'a' ~ '\89';
-- Lookbehind constraints whose length varies.
SELECT substring('price:  42' FROM '(?<=price:\s*)\d+'), regexp_replace('Mrs. A, Mr. B, Ms. C', '(?<=(Mr|Mrs)\. )\w', 'X', 'g');
SELECT regexp_replace('ab aab éb b', '(?<![aé]+)b', 'X', 'g'), 'xxfoo' ~ '(?<=x+).*foo', 'foo' ~ '(?<=x+).*foo', 'AAb' ~* '(?<=^a+)b';
SELECT regexp_replace('xab yab xaab', '(?<=(?<=x|zz)a+)b', '!', 'g'), regexp_match('aab', '(?<=a{2})(b)'), regexp_match('abb', '(?<=a+)(b)\1');
SELECT regexp_replace('ab abc', '(?<=a+(?=bc))b', '!', 'g'), regexp_count('', '(?<=a*)'), regexp_replace(E'a\nab', '(?<=^a+)', '!', 'gn');
SELECT t, regexp_instr(t, '(?<=a+)b', 2) FROM (VALUES ('aab'), ('bbb'), ('aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaab'), ('ab')) v (t);
-- Long patterns, and long attempts that fail.
SELECT w, w ~ (SELECT string_agg('word' || lpad(g::text, 4, '0'), '|') FROM generate_series(1, 1000) g) FROM (VALUES ('word0500'), ('word1001')) v (w);
SELECT repeat('ab', 4000) ~ '[a-z]+[0-9]', repeat('ab', 4000) || '7' ~ '[a-z]+[0-9]', substring(repeat('äb', 400) || ' xä1 y2' FROM '[a-zä]+[0-9]');
SELECT regexp_instr(repeat('a', 100) || ' b c b d', 'a+x|b.*d|c'), regexp_match(repeat('a', 100) || '-ééb1b2', '(a+x|é.+?)(\d)');
SELECT regexp_count(repeat(repeat('a', 90) || ' aa1 ', 5), '\ma+\d'), regexp_match(repeat('a', 100) || '-aab', 'a+?b'), regexp_instr(repeat('a', 99) || '-', 'a+x|$');
SELECT regexp_match('x(?C1).[É', '(?C1).[é', 'qi') IS NULL, regexp_match(repeat('a.', 30), repeat('a.', 20), 'q'), 'a{1' ~ '***=a{1';
-- So ambiguous that the search for the preferred groups runs out of steps.
SELECT substring('baaabab' FROM 'b*|(||ba)((a*?a){2}(a|ba?){1,3}?|[ab]|((a|[ab]+b){1,3}|.b*|a)[^a]{2}b{2,}?){0,2}?(b((?:c)+|c)+.|(?:(.{0,2}?)a{2}|(?:|a?){1,3}){0,2}[ab]*|([^a]){0,2})');
-- Non-digits, whatever their case.
SELECT regexp_replace('a1É٣日 K', '\D', 'x', 'gi'), regexp_replace('a1É٣日 K', '[^\D]', 'x', 'gi'), regexp_replace('a1É٣日2', '[\D1]', 'x', 'g'), regexp_replace('a1É٣日2', '[^\s\D]', 'x', 'g'), regexp_replace('a1É٣ 日2', '[\W\D]', 'x', 'g'), repeat('é', 250) ~* repeat('\D', 250);
-- A group that the last repetition skips is NULL.
SELECT text, pattern, regexp_match(text, pattern) FROM (VALUES
    ('10kg 5', '(?:(\d+)(kg)? ?)+'), ('ab', '((a)|b)*'), ('ba', '((a)|b)*'), ('abb', '(?:(a)|b){3}'), ('ab', '(?:(a)b?)*'),
    ('bc', '(?:b(a?)|c)+'), ('bc', '(?:(a?)c|b)+'), ('ab,b,', '(?:(?:(a)|b)+,)+'), ('a', '(?:(a)|b|)*'), ('abxx', '(?:(a)|b)+(x)\2'),
    ('a=1;b;', '^(?:(\w)(?:=(\d))?;)*$'), ('xab', '(?<=x+)(?:(a)|(b))+?$'), ('ab', '(?x) (?: (a) | b ) +')) v(text, pattern);
SELECT regexp_replace('10kg 5', '(?:(\d+)(kg)? ?)+', '\1[\2]'), substring('ab' FROM '(?:(a)|b)+') IS NULL,
    regexp_instr('ab', '(?:(a)|b)+', 1, 1, 0, '', 1), regexp_substr('ab', '(?:(a)|(b))+', 1, 1, '', 2);
