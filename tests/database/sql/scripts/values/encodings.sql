-- EUC_JP has the vendor extensions, and Microsoft's mapping of the tilde and the currency signs.
\set VERBOSITY sqlstate
SELECT convert_from('\xa1c1a1c2a1dda1f1a1f2a2cc8fa2c3ada18ff4fb', 'EUC_JP');
SELECT convert_to(chr(8470) || chr(65374) || chr(9312), 'EUC_JP');
-- A tag character has an equivalent only in GB18030.
SELECT convert_to('a' || chr(917569) || 'b', 'GB18030');
SELECT convert_to('a' || chr(917569) || 'b', 'SJIS');
SELECT convert_to(repeat('a', 1023) || chr(917569), 'LATIN1');
