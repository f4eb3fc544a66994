#!/usr/bin/env tests/support/python
"""Compares every column of every catalog table and view that Cairn has with PostgreSQL's, on the schema in
catalogs.sql. OIDs are compared by the names of what they refer to. Each difference must be listed in
`catalog-differences`, and each entry there must still apply."""
import collections
import os
import re

from cairntest.check import main, test
from cairntest.postgres import Postgres
from cairntest.processes import Cluster

HERE = os.path.dirname(os.path.abspath(__file__))
OID, NAME, OID_ARRAY, OID_VECTOR = 26, 19, 1028, 30


def qualified(table, prefix):
    return f"SELECT oid, {prefix}namespace::regnamespace || '.' || {prefix}name FROM {table}"


# For each catalog, the names of its OIDs.
NAMES = {
    "pg_am": "SELECT oid, amname FROM pg_am",
    "pg_attrdef": "SELECT oid, adrelid::regclass || '.' || adnum FROM pg_attrdef",
    "pg_authid": "SELECT oid, rolname FROM pg_authid",
    "pg_cast": "SELECT oid, 'pg_catalog.' || castsource::regtype || ' to ' || casttarget::regtype FROM pg_cast",
    "pg_class": qualified("pg_class", "rel"),
    "pg_collation": qualified("pg_collation", "coll"),
    "pg_constraint": qualified("pg_constraint", "con"),
    "pg_conversion": qualified("pg_conversion", "con"),
    "pg_database": "SELECT oid, datname FROM pg_database",
    "pg_default_acl": "SELECT oid, defaclrole::regrole || '.' || defaclobjtype::text FROM pg_default_acl",
    "pg_enum": "SELECT oid, enumlabel FROM pg_enum",
    "pg_extension": "SELECT oid, extname FROM pg_extension",
    "pg_language": "SELECT oid, lanname FROM pg_language",
    "pg_namespace": "SELECT oid, nspname FROM pg_namespace",
    "pg_opclass": "SELECT c.oid, 'pg_catalog.' || amname || '.' || opcname "
                  "FROM pg_opclass c, pg_am m WHERE m.oid = opcmethod",
    "pg_operator": "SELECT oid, 'pg_catalog.' || oprleft::regtype || ' ' || oprname || ' ' || oprright::regtype "
                   "FROM pg_operator",
    "pg_opfamily": "SELECT f.oid, 'pg_catalog.' || amname || '.' || opfname "
                   "FROM pg_opfamily f, pg_am m WHERE m.oid = opfmethod",
    "pg_proc": "SELECT oid, pronamespace::regnamespace || '.' || proname || "
               "CASE WHEN oid < 16384 THEN '(' || proargtypes::text || ')' ELSE '' END FROM pg_proc",
    "pg_rewrite": "SELECT r.oid, relnamespace::regnamespace || '.' || relname "
                  "FROM pg_rewrite r, pg_class c WHERE c.oid = ev_class",
    "pg_tablespace": "SELECT oid, spcname FROM pg_tablespace",
    "pg_trigger": "SELECT oid, regexp_replace(tgname, '_[0-9]+$', '') FROM pg_trigger",
    "pg_ts_config": qualified("pg_ts_config", "cfg"),
    "pg_ts_dict": qualified("pg_ts_dict", "dict"),
    "pg_ts_parser": qualified("pg_ts_parser", "prs"),
    "pg_ts_template": qualified("pg_ts_template", "tmpl"),
    "pg_type": qualified("pg_type", "typ"),
}
# What OIDs refer to where pg_get_catalog_foreign_keys() does not tell: a catalog, or the column that has its OID.
TARGETS = {"relid": "pg_class", "indexrelid": "pg_class", "relation": "pg_class", "funcid": "pg_proc",
           "datid": "pg_database", "dbid": "pg_database", "database": "pg_database", "grosysid": "pg_authid",
           "grolist": "pg_authid", "usesysid": "pg_authid", "userid": "pg_authid", "pg_roles.oid": "pg_authid",
           "objid": "classid", "refobjid": "refclassid", "objoid": "classoid"}
# The columns that identify a row. Otherwise they are PostgreSQL's primary key, or else all names and OIDs.
KEYS = {"pg_depend": "objid objsubid refobjid refobjsubid classid", "pg_shdepend": "objid refobjid classid",
        "pg_settings": "name", "pg_timezone_names": "name", "pg_timezone_abbrevs": "abbrev", "pg_cursors": "name",
        "pg_prepared_statements": "name", "pg_roles": "rolname", "pg_stat_activity": "backend_type",
        "columns": "table_schema table_name column_name", "routines": "routine_schema routine_name",
        "parameters": "specific_schema specific_name ordinal_position", "triggers": "trigger_name event_manipulation",
        "table_privileges": "table_schema table_name grantee privilege_type",
        "role_table_grants": "table_schema table_name grantee privilege_type",
        "routine_privileges": "routine_schema routine_name grantee", "referential_constraints": "constraint_name"}
# PostgreSQL's trees are compared as the SQL that they stand for.
TREES = {"adbin": "pg_get_expr(adbin, adrelid)", "conbin": "pg_get_expr(conbin, conrelid)",
         "typdefaultbin": "pg_get_expr(typdefaultbin, 0)",
         "indexprs": "pg_get_expr(indexprs, indrelid)", "indpred": "pg_get_expr(indpred, indrelid)",
         "proargdefaults": "pg_get_expr(proargdefaults, 0)", "prosqlbody": "prosqlbody IS NULL",
         "tgqual": "tgqual IS NULL",
         "attoptions": "ARRAY(SELECT o FROM unnest(attoptions) o WHERE o !~ '^pg_attver=')",  # of 15.20
         "specific_name": "regexp_replace(specific_name, '_[0-9]+$', '')"}


class Side:
    def __init__(self, connection):
        self.sql = connection
        with open(f"{HERE}/catalogs.sql") as script:
            for statement in script.read().split(";\n")[:-1]:
                connection.query(statement)
        self.names = {catalog: dict(connection.query(query).rows) for catalog, query in NAMES.items()}

    def types(self, relation):
        result = self.sql.query(f"SELECT * FROM {relation} LIMIT 0")
        return dict(zip(result.columns, result.oids))

    def name(self, row, column, target):
        if row[column] is None or not target:
            return row[column]
        if target in row:
            target = self.names["pg_class"].get(row[target], "").removeprefix("pg_catalog.")
        return re.sub(r"\d+", lambda oid: self.names.get(target, {}).get(oid[0], oid[0]), row[column])

    def rows(self, relation, targets, keys):
        """By their keys. `targets` has every column to be read."""
        found = collections.defaultdict(list)
        columns = ", ".join(TREES.get(column, f'"{column}"') for column in targets)
        for values in self.sql.query(f"SELECT {columns} FROM {relation}").rows:
            row = dict(zip(targets, values))
            named = {column: self.name(row, column, target) for column, target in targets.items()}
            found[" ".join(named[key] for key in keys if named[key] is not None)].append(named)
        return found


def compare(ours, theirs, relation, references):
    """Yields the column ("row" for a whole one), the row's key or the kind of difference, and the details."""
    table = relation.partition(".")[2]
    our_types, their_types = ours.types(relation), theirs.types(relation)
    shared = [column for column in their_types if column in our_types]
    for column in {**their_types, **our_types}:
        if our_types.get(column) != their_types.get(column):
            kind = "type" if column in shared else "extra" if column in our_types else "missing"
            yield column, f"({kind})", f"{our_types.get(column)}, not {their_types.get(column)}"
    if shared != [column for column in our_types if column in their_types]:
        yield "row", "(order)", "of the columns"
    targets = {column: None if their_types[column] not in (OID, OID_ARRAY, OID_VECTOR) else
               references.get((table, column)) or TARGETS.get(f"{table}.{column}") or TARGETS.get(column) or
               (table if column == "oid" else None) for column in shared}
    primary = theirs.sql.query(f"""SELECT attname FROM pg_attribute, pg_index WHERE indrelid = attrelid AND indisprimary
        AND attnum = ANY (indkey) AND attrelid = '{relation}'::regclass ORDER BY attnum""").rows
    keys = (KEYS.get(table, "").split() or [key for key, in primary] or
            [column for column in shared if their_types[column] in (OID, NAME)])
    our_rows, their_rows = (side.rows(relation, targets, keys) for side in (ours, theirs))
    for key in {**their_rows, **our_rows}:
        if len(our_rows[key]) != len(their_rows[key]):
            yield "missing" if len(our_rows[key]) < len(their_rows[key]) else "extra", key, "row"
            continue
        for column in shared:
            got, expected = (sorted((row[column] for row in rows[key]), key=repr) for rows in (our_rows, their_rows))
            if got != expected:
                yield column, key, f"{got!r:.150}, not {expected!r:.150}"


def listed_differences():
    with open(f"{HERE}/catalog-differences") as file:
        lines = [line.split(None, 2) for line in file.read().splitlines() if line and not line.startswith("#")]
    return [tuple(re.compile(pattern) for pattern in line) for line in lines]


@test
def the_catalogs_say_what_postgresql_says():
    rules, used, unlisted = listed_differences(), set(), collections.defaultdict(list)
    settings = "shared_preload_libraries=pg_stat_statements", "autovacuum=off", "allow_system_table_mods=on"
    with Postgres(*settings) as postgres, Cluster(nodes=1) as cluster:
        ours, theirs = Side(cluster[1].connect()), Side(postgres.connect(300))
        references = {(table, column): target for table, column, target in theirs.sql.query(
            "SELECT fktable, fkcols[1], pktable FROM pg_get_catalog_foreign_keys() WHERE pkcols = '{oid}'").rows}
        relations = [name for name in ours.names["pg_class"].values()
                     if name.startswith(("pg_catalog.", "information_schema."))]
        assert len(relations) > 100, relations
        for relation in relations:
            table = relation.partition(".")[2]
            for column, key, details in compare(ours, theirs, relation, references):
                matches = {rule for rule in rules
                           if rule[0].fullmatch(table) and rule[1].fullmatch(column) and rule[2].search(key)}
                used |= matches
                if not matches:
                    unlisted[table, column].append(f"{key}: {details}")
    report = [f"{table} {column} ({len(found)}): {'; '.join(found[:5])}"
              for (table, column), found in unlisted.items()]
    report += [f"no longer differs: {' '.join(part.pattern for part in rule)}" for rule in rules if rule not in used]
    assert not report, "\n" + "\n".join(report)


main()
