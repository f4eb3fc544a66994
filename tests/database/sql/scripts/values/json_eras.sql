-- In JSON a time zone has its minutes, also before the era.
SELECT to_json('0044-03-15 12:00+00 BC'::timestamptz), to_jsonb(ARRAY['0044-03-15 12:00 BC'::timestamp]),
       to_json('0044-03-15 BC'::date), to_json('-infinity'::timestamptz);
