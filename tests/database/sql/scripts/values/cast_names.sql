-- A cast to name drops the padding of char(n), and keeps at most 63 bytes of any value.
SELECT '[' || 'a'::char(3)::name || ']' AS padded, length(repeat('x', 70)::char(80)::name) AS long,
       length(repeat('9', 70)::numeric::name) AS printed, 'a'::char(3) = 'a'::name AS equal;
CREATE TABLE label (a char(3), b char(3), c char(3)[]);
INSERT INTO label VALUES ('x', 'yz', '{x}');
ALTER TABLE label ALTER a TYPE name, ALTER b TYPE "char", ALTER c TYPE name[];
SELECT length(a), b, c FROM label WHERE a = 'x';
