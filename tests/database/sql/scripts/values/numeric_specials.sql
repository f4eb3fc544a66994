-- Functions of NaN and the infinities.
CREATE TABLE special (v numeric);
INSERT INTO special VALUES ('NaN'), ('Infinity'), ('-Infinity'), (2.50);
SELECT v, scale(v), min_scale(v), trim_scale(v), sign(v), round(v, 1), trunc(v), ceil(v) FROM special ORDER BY v;
SELECT a.v, b.v, div(a.v, b.v), mod(a.v, b.v), gcd(a.v, b.v), lcm(a.v, b.v) FROM special a, special b ORDER BY 1, 2;
SELECT v, gcd(v, 0), gcd(0, v), lcm(v, 0), lcm(0, v) FROM special ORDER BY v;
