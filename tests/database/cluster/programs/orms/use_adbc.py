"""Arrow's ADBC driver, as pandas and polars use it; the argument is the phase: create, migrate or query."""
import sys

import pyarrow
from adbc_driver_postgresql import dbapi

VALUES = {"bool": "t", "int2": "2", "int4": "4", "int8": "8", "float4": "0.5", "float8": "0.25", "numeric(5,2)": "1.5",
          "text": "é", "varchar(3)": "v", "char(2)": "c", "name": "n", '"char"': "x", "oid": "26", "bytea": "\\x01",
          "date": "2020-02-29", "time": "10:11:12", "timestamp": "2020-02-29 10:11", "interval": "1 mon 2 days 3s",
          "timestamptz": "2020-02-29 10:11+01", "uuid": "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "json": "[1]",
          "jsonb": '{"a": 1}', "jsonpath": "$.a", "bit(3)": "101", "varbit": "11", "inet": "10.0.0.1",
          "cidr": "10.0.0.0/8", "tsvector": "a:1", "tsquery": "a & b", "point": "(1,2)", "pg_lsn": "1/2",
          "mood": "calm", "int4[]": "{1,NULL}", "text[]": "{a,b}", "date[]": "{2020-01-01}"}

with dbapi.connect("postgresql://", autocommit=True) as connection, connection.cursor() as cursor:
    if sys.argv[1] == "create":
        cursor.execute("CREATE TYPE mood AS ENUM ('calm')")
        columns = ", ".join(f"'{value}'::{type_} AS c{i}" for i, (type_, value) in enumerate(VALUES.items()))
        cursor.execute(f"CREATE TABLE sample AS SELECT {columns}")
    elif sys.argv[1] == "migrate":
        print(cursor.adbc_ingest("frame", pyarrow.table({"n": [1, None], "word": ["a", "b"], "x": [0.5, 1.5]})))
    else:
        for table in ("sample", "frame"):
            cursor.execute(f"SELECT * FROM {table}")
            result = cursor.fetch_arrow_table()
            print(result.schema, result.to_pylist(), sep="\n")
            print(sorted(map(str, connection.adbc_get_table_schema(table))))  # its query has no ORDER BY
