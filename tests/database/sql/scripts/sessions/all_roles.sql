-- ALTER ROLE ALL gives every new session a default, which all other defaults override.
\set VERBOSITY sqlstate
\set home :DBNAME
\set admin :USER
\set show 'SELECT string_agg(current_setting(''all_roles.'' || n, true), '' '' ORDER BY n), current_setting(''lock_timeout'') FROM unnest(''{a,b,c}''::text[]) n;'
CREATE DATABASE all_roles_db;
CREATE USER all_roles_user CREATEROLE CREATEDB;
ALTER ROLE ALL SET all_roles.a = 'cluster';
ALTER USER ALL SET all_roles.b TO 'cluster';
ALTER ROLE ALL SET all_roles.c = 'cluster';
ALTER ROLE ALL SET lock_timeout = '7s';
ALTER ROLE ALL IN DATABASE all_roles_db SET all_roles.b = 'database';
ALTER ROLE all_roles_user SET all_roles.c = 'role';
BEGIN;
ALTER ROLE ALL RESET ALL;
ROLLBACK;
ALTER ROLE ALL SET default_transaction_isolation = 'careless';
ALTER ROLE ALL SET missing = 1;
ALTER ROLE ALL IN DATABASE missing RESET ALL;
ALTER ROLE ALL NOLOGIN;
ALTER ROLE ALL RENAME TO everyone;
ALTER ROLE "all" RESET ALL;
SELECT setdatabase = 0 AS all_databases, setrole = 0 AS all_roles, setconfig FROM pg_db_role_setting WHERE setconfig::text ~ 'all_roles' ORDER BY 1, 2;
SHOW lock_timeout;
\c all_roles_db all_roles_user
SET lock_timeout = 1;
RESET ALL;
:show
ALTER ROLE ALL SET all_roles.a = 'mine';
ALTER ROLE ALL RESET ALL;
ALTER ROLE ALL IN DATABASE all_roles_db RESET ALL;
\c all_roles_db :admin
ALTER ROLE ALL RESET all_roles.a;
ALTER ROLE ALL SET lock_timeout TO DEFAULT;
\c :home
:show
ALTER ROLE ALL RESET ALL;
DROP DATABASE all_roles_db;
DROP USER all_roles_user;
\c
:show
