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
