-- Procedures and CALL.
\set VERBOSITY sqlstate
\set QUIET off
CREATE SCHEMA desk;
SET search_path = desk;
CREATE TABLE visit (n int PRIMARY KEY);
CREATE PROCEDURE arrive(n int DEFAULT 1) LANGUAGE sql AS 'INSERT INTO visit VALUES (n); SELECT 5';
CREATE PROCEDURE total(OUT sum int, least_n int, INOUT note text DEFAULT 'seen'::text) LANGUAGE plpgsql AS $$
BEGIN SELECT sum(n) INTO sum FROM visit WHERE n >= least_n; note := note || '!'; END $$;
CREATE PROCEDURE bump(INOUT int) LANGUAGE sql AS 'CALL arrive($1); SELECT $1 + 1';
CREATE PROCEDURE run(q text) LANGUAGE plpgsql AS 'BEGIN EXECUTE q; RETURN; END';
CREATE FUNCTION one() RETURNS int RETURN 1;
CALL arrive();
CALL desk.arrive(one() + 1);
CALL arrive(2);
CALL bump(3);
CALL total(NULL, 2);
CALL total(1 / 0, 9, 'none');
CALL run('CREATE TABLE made (n int); CALL arrive(4); DROP TABLE made');
CALL run('CALL arrive(5); CALL arrive(5)');
DO $$ DECLARE s int; t text := 'x'; BEGIN
    CALL total(s, 0, t);
    BEGIN CALL arrive(6); CALL arrive(1); EXCEPTION WHEN unique_violation THEN CALL arrive(s + length(t)); END;
END $$;
DO 'BEGIN CALL bump(20); END';
DO 'DECLARE n CONSTANT int := 20; BEGIN CALL bump(n); END';
BEGIN READ ONLY;
CALL total(NULL, 0);
CALL arrive(30);
ROLLBACK;
CREATE FUNCTION quiet() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN CALL arrive(40); RETURN 1; END';
SELECT quiet();
SELECT * FROM visit ORDER BY n;

SELECT arrive(1);
SELECT * FROM bump(1);
CALL one();
CALL random();
CALL missing();
CALL total(1);
CALL arrive;
CALL arrive((SELECT 1));
CALL arrive(sum(1));
CALL arrive(generate_series(1, 2));
CREATE PROCEDURE wrong() STRICT LANGUAGE sql AS '';
CREATE PROCEDURE wrong() RETURNS int LANGUAGE sql AS '';
CREATE PROCEDURE wrong(a int DEFAULT 1, OUT b int) LANGUAGE sql AS 'SELECT 1';
CREATE PROCEDURE wrong() LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
CREATE PROCEDURE wrong() LANGUAGE sql AS 'CALL bump(1)';
CREATE OR REPLACE PROCEDURE one() LANGUAGE sql AS '';
ALTER ROUTINE arrive IMMUTABLE;
DROP FUNCTION arrive(int);
DROP PROCEDURE one();
DROP PROCEDURE one;

CREATE ROLE desk_clerk;
GRANT USAGE ON SCHEMA desk TO desk_clerk;
REVOKE ALL ON ALL PROCEDURES IN SCHEMA desk FROM PUBLIC;
GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA desk TO desk_clerk;
GRANT EXECUTE ON FUNCTION arrive(int) TO desk_clerk;
GRANT EXECUTE ON PROCEDURE bump(int), total TO desk_clerk;
ALTER PROCEDURE bump SECURITY DEFINER SET search_path = desk;
SET ROLE desk_clerk;
CALL run('SELECT');
CALL total(NULL, 1);
CALL bump(50);
DROP PROCEDURE bump;
RESET ROLE;
ALTER PROCEDURE arrive(int) RENAME TO enter;
COMMENT ON PROCEDURE enter IS 'one visit';
SELECT proname, prokind, prorettype::regtype, has_function_privilege('public', oid, 'execute'), obj_description(oid, 'pg_proc')
FROM pg_proc WHERE pronamespace = 'desk'::regnamespace ORDER BY 1;
SELECT routine_name, routine_type, data_type FROM information_schema.routines WHERE routine_schema = 'desk' ORDER BY 1;
DROP ROUTINE run, quiet;
\set QUIET on
\df desk.*
\sf total
DROP PROCEDURE total(int, int, text), bump(INOUT int);
DROP SCHEMA desk CASCADE;
DROP ROLE desk_clerk;
