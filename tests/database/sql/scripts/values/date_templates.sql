-- to_date and to_timestamp refuse fields that are out of range.
\set VERBOSITY sqlstate
SELECT to_date('2024 366', 'YYYY DDD'), to_date('2021 365', 'YYYY DDD'), to_date('2021 000', 'YYYY DDD');
SELECT to_date('2021 366', 'YYYY DDD');
SELECT to_date('2024 367', 'YYYY DDD');
SELECT to_date('2024 999999999', 'YYYY DDD');
SELECT to_date('45', 'DDD');
SELECT to_date('2021-03-04 100', 'YYYY-MM-DD DDD'), to_date('2021-00-00', 'YYYY-MM-DD'), to_date('5 366 BC', 'YYYY DDD BC');
SELECT to_date('2021-02-29', 'YYYY-MM-DD');
SELECT to_timestamp('2021 03:10 PM', 'YYYY HH24:MI AM'), to_timestamp('2021 12:10 a.m.', 'YYYY HH24:MI a.m.');
SELECT to_timestamp('2021 15:10 AM', 'YYYY HH24:MI AM');
SELECT to_timestamp('2021 03 XM', 'YYYY HH AM');
SELECT to_date('2021 CE', 'YYYY AD');
SELECT to_date('Xyz 2021', 'Dy YYYY');
SELECT to_date('TUE 2021', 'DY YYYY'), to_date('Friday 2021', 'Day YYYY');
SELECT to_timestamp('2021 1.5', 'YYYY SS.MS'), to_timestamp('2021 1.0050', 'YYYY SS.MS'), to_timestamp('2021 1.05', 'YYYY SS.US');
SELECT to_timestamp('2021 1.1234', 'YYYY SS.MS');
SELECT to_timestamp('2021 1.1234567', 'YYYY SS.US');
