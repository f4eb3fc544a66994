-- FORCE_NOT_NULL applies to unquoted fields, and FORCE_NULL to quoted ones.
CREATE TABLE form (id int, a text, b text, c text);
COPY form FROM STDIN (FORMAT csv, NULL 'none', FORCE_NOT_NULL (a, c), FORCE_NULL (b, c));
1,none,none,none
2,"none","none","none"
\.
SELECT * FROM form ORDER BY id;
