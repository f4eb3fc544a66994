"""`cairn migrate`, with the binary of release 94d2ae3."""
import os
import shutil

from cairntest.check import equal, within
from cairntest.ports import free_ports, is_free
from cairntest.processes import CAIRN, run_program, temporary_directory
from releases import (FORMAT_1, LAYOUTS, LEVEL_0, cairnd_of, cluster_of, expected, fingerprint, run_checks, unpack,
                      with_binaries)


def migrate(status, old, new, program=None):
    port = free_ports(6)
    code, text = run_program([CAIRN, "migrate", old, new, program or cairnd_of(FORMAT_1), f"--port={port}"], 300)
    equal(status, code, text)
    assert not os.path.exists(f"{new}.migrating") and all(is_free(port + k) for k in range(6))
    return text


@with_binaries
def every_layout_migrates_and_the_old_directory_is_untouched():
    for layout, (engine, nodes) in LAYOUTS.items():
        old, new = unpack(FORMAT_1, layout), temporary_directory()
        before = fingerprint(old)
        if nodes == 1:
            text = migrate(0, f"{old}/n1", f"{new}/n1")
        else:
            new += "/cluster"
            text = migrate(0, old, new)
        within(text, '"many": 2000 rows', 'renamed to "empty_pkey1"')
        equal(before, fingerprint(old), layout)
        with cluster_of("", nodes, [f"--engine={engine}"], new) as cluster:
            equal(expected(FORMAT_1), run_checks(FORMAT_1, cluster[nodes]), layout)


@with_binaries
def a_majority_is_enough_even_if_its_first_node_lags_and_a_minority_is_refused():
    new = temporary_directory() + "/new"
    with cluster_of(FORMAT_1) as old:
        within(migrate(1, old.directory, new), "is running")
        old[1].stop()
        with old[2].connect() as connection:
            connection.query("CREATE TABLE late (a int, b text)")
            connection.query("INSERT INTO late VALUES (1, $1)", "'" * 3_000_000)
    within(migrate(1, old[2].data, new), "found 1 of the cluster's 3 nodes")
    shutil.rmtree(old[3].data)
    within(migrate(0, old.directory, new), '"late": 1 row copied')


@with_binaries
def tables_with_reserved_names_or_without_columns_migrate():
    new = temporary_directory() + "/new"
    with cluster_of(FORMAT_1, 1) as old, old[1].connect() as connection:
        connection.query("CREATE TABLE pg_class (xmin int PRIMARY KEY, xmin_ int, xmax int)")
        connection.query("INSERT INTO pg_class VALUES (1, 2, 3)")
        connection.query("CREATE TABLE bare ()")
        connection.query("INSERT INTO bare DEFAULT VALUES")
    within(migrate(0, old.directory, new), "renamed to xmin__", "renamed to xmax_")
    with cluster_of("", 1, directory=new) as cluster, cluster[1].connect() as connection:
        equal([("1", "2", "3")], connection.query("SELECT xmin__, xmin_, xmax_ FROM public.pg_class, bare").rows)


@with_binaries
def mistakes_and_damage_are_reported_and_leave_no_new_directory():
    old, parent = unpack(FORMAT_1, "killed"), temporary_directory()
    new = f"{parent}/new"
    within(migrate(1, old, parent), "exists")
    within(migrate(1, old, f"{old}/new"), "outside the old one")
    within(migrate(1, temporary_directory(), new), "holds no data directory")
    within(migrate(1, unpack(LEVEL_0, "killed"), new), "need no migration")
    within(migrate(1, old, new, f"{parent}/absent"), "cannot run")
    mixed = unpack(FORMAT_1, "three")
    shutil.copytree(f"{old}/n1", f"{mixed}/n4")
    within(migrate(1, mixed, new), "different clusters")
    with open(f"{old}/n1/log/wal-0000000000000000.seg", "r+b") as segment:
        segment.seek(6000)
        segment.write(b"damage")
    within(migrate(1, old, new), "wal-0000000000000000.seg", "offset")
    equal([], os.listdir(parent))


@with_binaries
def an_interrupted_migration_stops_its_nodes_and_leaves_nothing():
    parent = temporary_directory()
    program = temporary_directory() + "/cairnd"
    with open(program, "w") as script:
        script.write(f'#!/bin/sh\nkill $PPID\nexec "{cairnd_of(FORMAT_1)}" "$@"\n')
    os.chmod(program, 0o755)
    within(migrate(1, unpack(FORMAT_1, "three"), f"{parent}/new", program), "interrupted")
    equal([], os.listdir(parent))
