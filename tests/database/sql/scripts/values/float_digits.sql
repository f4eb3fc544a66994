-- A float prints with the fewest digits that read back. random_floats.py compares many more.
SELECT x, x::text, to_jsonb(x) FROM unnest('{104.531997681, -1.09555995464, 8.25, 0.1, 0.30000000000000004}'::float8[]) x;
-- Decimals that lie exactly between two floats are not used.
SELECT unnest('{1e23, 5e22, 1e22, 9007199254740993, 18014398509481992, 2e23}'::float8[]);
SELECT unnest('{33554448, 33554452, 9e9, 4.5e9, 1.1e10, 16777217}'::float4[]);
-- At a power of two the nearest decimal may not read back, although the next one does.
SELECT n, 2::float8 ^ n, -(2::float8 ^ n) FROM unnest('{-1017, -44, -24, 89, 976}'::int[]) n;
SELECT n, (2::float8 ^ n)::float4 FROM unnest('{-96, 87, 90}'::int[]) n;
-- The ends of the ranges
SELECT unnest('{-0, 5e-324, 2.225073858507201e-308, 2.2250738585072014e-308, 1.7976931348623157e308}'::float8[]);
SELECT unnest('{-0, 1e-45, 1.1754942e-38, 1.17549435e-38, 3.4028235e38}'::float4[]);
