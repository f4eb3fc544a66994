-- Of two changes of one column's type in a statement, only the last converts the values.
CREATE TABLE twice (n int);
INSERT INTO twice VALUES (1);
ALTER TABLE twice ALTER n TYPE int USING 5, ALTER n TYPE int;
SELECT * FROM twice;
