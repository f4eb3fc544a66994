-- The templates of to_char, to_date and to_timestamp.
\set VERBOSITY sqlstate
SET TIME ZONE 'Asia/Kolkata';
SELECT t, to_char(timestamptz '2021-01-03 19:08:09.26', t), to_char(timestamp '0097-02-16 00:02:01 BC', t)
FROM unnest(ARRAY['"the \"day\" is" DD', '\"YYYY\\', 'Y,YYY CC FMCC YYY Y BC b.c.', 'IYYY-IW-ID IDDD I', 'FXMonth Mon day Dy|FMDAY|TMMonth|',
                  'DDth DDTH DDSP Ddth', 'HH12 HH24 am P.M. SSSS', 'MS FMMS US FF1 FF4', 'TZ tz TZH:TZM OF FMOF', 'RM FMrm Q W WW J D']) t;
SELECT t, to_char(interval '1 year 2 mons 3 days 36:05:06.789', t), to_char(interval '-1 year -2 mons -3 days -14:05:06.789', t)
FROM unnest(ARRAY['YYYY YY MM DD DDD', 'HH HH24:MI:SS.MS AM SSSS', 'CC Q W WW RM']) t;
SELECT to_char(interval '1 day', 'Day');
SELECT s, t, to_timestamp(s, t) FROM (VALUES
    ('2024-05-06 07:08:09.26', 'YYYY-MM-DD HH24:MI:SS.FF1'), ('2024 59.9996', 'YYYY SS.FF3'), ('2024 1.2.3', 'YYYY SS.MS.US'),
    ('2024-W36-2', 'IYYY-"W"IW-ID'), ('2021 371', 'IYYY IDDD'), ('2024 10', 'YYYY WW'), ('2024 2 3', 'YYYY MM W'),
    ('21 05', 'CC YY'), ('6 BC', 'CC BC'), ('-44-03-15', 'YYYY-MM-DD'), ('1,582nd VIII 21', 'Y,YYYth RM DD'), ('2000 45296', 'YYYY SSSS'),
    ('2000 -10', 'YYYY TZH'), ('2000 -10', 'YYYY  TZH'), ('2000 +05:45', 'YYYY TZH:TZM'), ('2000+   JUN', 'YYYY/MON'),
    ('2000//JUN', 'FXYYYY  MON'), ('2011y12m18d', 'YYYY"y"MM"m"DD"d"'), ('2000January09', 'YYYYMonthDD'), ('2460000', 'J')) v(s, t);
SELECT to_date('5874897-12-31', 'YYYY-MM-DD');
SELECT to_date('19971', 'YYYYMMDD');
SELECT to_date('1997-11-Jan', 'YYYY-MM-Mon');
SELECT to_date('2005 5 27', 'YYYY IW ID');
SELECT to_date('99999999999', 'YYYY');
SELECT to_timestamp('2000 +16', 'YYYY TZH');
SELECT t, to_char(-1234.567, t), to_char(0.5, t), to_char(12, t), to_char(1e16::float8, t), to_char('-inf'::numeric, t), to_char('nan'::float8, t)
FROM unnest(ARRAY['9,999.99', 'FM9990.099', 'S9999D9', '9999S"x"', 'MI99999999.9', '9999PR', 'PL9999SG', 'L9999', '9999V99',
                  '9.99EEEE', '99999999999999999.9', '"a\"b"\"9999']) t;
SELECT to_char(12, '99th'), to_char(485, 'RN'), to_char(5.2, 'FMrn'), to_char(4000, 'RN');
SELECT to_char(1, 'S9MI');
