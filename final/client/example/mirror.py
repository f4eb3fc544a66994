#!/usr/bin/env python3
"""Keeps a copy of a Cairn table in PostgreSQL. See final/docs/change-feeds.md.

The rows and the feed's position are committed together, so the copy always equals the table at some resolved
timestamp, and the program can be killed and restarted at any time.
"""
import argparse
import contextlib
import json
import sys
import time
from typing import Any, Optional

import psycopg2
from psycopg2.sql import SQL, Composed, Identifier, Literal


def apply(target: Any, copy: Identifier, line: str) -> None:
    message = json.loads(line, parse_int=str)
    if "reset" in message:
        columns = [SQL("{} {}").format(Identifier(column["name"]), SQL(column["type"]))
                   for column in message["reset"]["columns"]]
        target.execute(SQL("DROP TABLE IF EXISTS {0}; CREATE TABLE {0} ({1}, PRIMARY KEY ({2}))").format(
            copy, SQL(", ").join(columns), SQL(", ").join(map(Identifier, message["reset"]["key"]))))
        return

    # PostgreSQL parses the original text, so that no number passes through a float.
    def values(member: str, json_nulls: list[str]) -> Composed:
        columns = [SQL("coalesce({}, 'null')" if name in json_nulls else "{}").format(Identifier(name))
                   for name in message[member]]
        return SQL("SELECT {} FROM json_populate_record(NULL::{}, {}::json -> {})").format(
            SQL(", ").join(columns), copy, Literal(line), Literal(member))

    key = message["key"]
    statement = SQL("DELETE FROM {} WHERE ({}) = ({})").format(
        copy, SQL(", ").join(map(Identifier, key)), values("key", [name for name in key if key[name] is None]))
    if message["row"] is not None:
        statement += SQL("; INSERT INTO {} {}").format(copy, values("row", message.get("json_nulls", [])))
    target.execute(statement)


def load_position(target: Any, name: str) -> Optional[str]:
    target.execute("CREATE TABLE IF NOT EXISTS mirror_positions (name text PRIMARY KEY, resolved text)")
    target.execute("SELECT resolved FROM mirror_positions WHERE name = %s", [name])
    row = target.fetchone()
    return str(row[0]) if row else None


def follow(source: Any, target: Any, table: str, copy: str) -> None:
    feed = Identifier(f"mirror_{copy}")
    cursor = load_position(target, copy)
    if cursor is None:
        target.execute("SELECT to_regclass(quote_ident(%s))", [copy])
        if target.fetchone()[0] is not None:
            sys.exit(f"{copy} already exists in PostgreSQL and is not a mirror")
        source.execute(SQL("DROP FEED IF EXISTS {0}; CREATE FEED {0} FOR {1} WITH (initial_scan)").format(
            feed, Identifier(*table.split("."))))
    while True:
        source.execute(SQL("READ FEED {} WITH (cursor = {})").format(feed, Literal(cursor)))
        *changes, last = [row[0] for row in source.fetchall()]
        for line in changes:
            apply(target, Identifier(copy), line)
        (kind, cursor), = json.loads(last).items()
        if kind == "resolved":
            target.execute("INSERT INTO mirror_positions VALUES (%s, %s) "
                           "ON CONFLICT (name) DO UPDATE SET resolved = excluded.resolved", [copy, cursor])
            target.connection.commit()
            source.execute(SQL("ACKNOWLEDGE FEED {} TO {}").format(feed, Literal(cursor)))


def main() -> None:
    parser = argparse.ArgumentParser(description="Keeps a copy of a Cairn table in PostgreSQL.")
    parser.add_argument("cairn", help="connection string; list several hosts for failover")
    parser.add_argument("table", help="the table in Cairn")
    parser.add_argument("postgresql", help="connection string")
    parser.add_argument("copy", help="the table to create in PostgreSQL")
    options = parser.parse_args()
    while True:
        try:
            with contextlib.closing(psycopg2.connect(options.cairn)) as source, \
                    contextlib.closing(psycopg2.connect(options.postgresql)) as target:
                source.autocommit = True
                follow(source.cursor(), target.cursor(), options.table, options.copy)
        except psycopg2.Error as error:
            if error.pgcode and not error.pgcode.startswith(("08", "40", "53", "57")):
                sys.exit(str(error).strip())
            print(f"{str(error).strip()}; reconnecting", file=sys.stderr)
            time.sleep(1)


if __name__ == "__main__":
    with contextlib.suppress(KeyboardInterrupt):
        main()
