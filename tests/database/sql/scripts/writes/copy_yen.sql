-- SJIS writes the yen sign as a backslash and the overline as a tilde; COPY must escape them.
CREATE TABLE price (tag text);
INSERT INTO price VALUES (chr(165) || '100'), (chr(165) || 'N'), ('a' || chr(8254) || 'b');
COPY price TO STDOUT (ENCODING 'SJIS', DELIMITER '~');
COPY price TO STDOUT (ENCODING 'SJIS', FORMAT csv, DELIMITER '~', ESCAPE '\', FORCE_QUOTE *);
COPY price TO STDOUT (ENCODING 'SJIS', FORMAT csv, DELIMITER '~');
