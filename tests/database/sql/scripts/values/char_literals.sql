-- A literal that is compared with a "char" is cut to one character, as it is when it is stored.
CREATE TABLE kind (k "char" PRIMARY KEY);
INSERT INTO kind VALUES ('USD');
SELECT k = 'USD', 'USD' > k, k <> 'Ux', k != 'Ux', k IN ('USD', 'EUR'), k = 'USD'::text, k LIKE 'U_' FROM kind;
SELECT count(*) FROM kind WHERE k >= 'USD';
