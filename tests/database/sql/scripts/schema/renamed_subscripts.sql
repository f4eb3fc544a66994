-- RENAME COLUMN where the column is a subscript or a bound of a slice.
CREATE TABLE grid (cells int[], n int, cell int GENERATED ALWAYS AS (cells[n]) STORED,
                   CHECK (cells[n] > 0), CHECK (cardinality(cells[n:n]) = 1));
CREATE UNIQUE INDEX grid_cell ON grid ((cells[n])) WHERE cells[n + 1] IS NOT NULL;
ALTER TABLE grid RENAME COLUMN n TO pos;
INSERT INTO grid (cells, pos) VALUES ('{5,6,7}', 2) RETURNING cell;
\set VERBOSITY sqlstate
INSERT INTO grid (cells, pos) VALUES ('{6,8}', 1);
INSERT INTO grid (cells, pos) VALUES ('{0}', 1);
