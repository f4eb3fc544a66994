"""Nodes that come to a cluster that runs: the flags that say so, and the commands that do it."""
import shutil

from check import equal, test, within
from processes import CAIRN, CAIRND, Cluster, run_program, until
from test_basic import page


def value(node, sql):
    with node.connect() as connection:
        return connection.query(sql).value


def make_table(node):
    with node.connect() as connection:
        connection.query("CREATE TABLE t (id int4 PRIMARY KEY)")
        connection.query("INSERT INTO t VALUES (1), (2)")


@test
def an_empty_directory_must_be_told_whether_to_found_or_to_join():
    cluster = Cluster(nodes=1)
    node = cluster[1]
    command = [CAIRND, f"--port={node.port}", f"--data={node.data}", *cluster.flags]
    for more, words in (([], "belongs to no cluster yet"), (["--found", "--join=127.0.0.1:1"], "not both")):
        code, text = run_program(command + more)
        equal(1, code, text)
        within(text, words, "--found", "--join")
    node.command = lambda: [*command, "--join="]
    make_table(node.start().await_serving())
    node.kill()
    node.command = lambda: command
    equal("2", value(node.start().await_serving(), "SELECT count(*) FROM t"))
    equal([1], list(cluster.status()))
    node.kill()


@test
def a_node_that_has_joined_serves_and_tells_of_the_whole_cluster():
    with Cluster(nodes=2) as cluster:
        make_table(cluster[1])
        newcomer = cluster.add()
        equal("2", value(newcomer, "SELECT count(*) FROM t"))
        until("it is healthy", lambda: page(newcomer, "/health")[0] == 200)
        only_it = [f"--port={newcomer.port}", "--nodes=1"]
        within(run_program([CAIRN, "status", *only_it])[1], "3 of 3 nodes up")
        code, text = run_program([CAIRN, "range", "list", *only_it])
        equal((0, 2), (code, text.count("MiB")), text)


@test
def the_command_line_adds_a_node_and_replaces_one_whose_directory_is_gone():
    cluster = Cluster()

    def cairn(*words):
        code, text = run_program([CAIRN, "cluster", *words, f"--dir={cluster.directory}"])
        equal(0, code, text)
        return text

    def pid_of(number):
        with open(f"{cluster.directory}/n{number}.pid", encoding="utf-8") as file:
            return int(file.read())

    cairn("start", f"--port={cluster.port}", "--retention=7m")
    make_table(cluster[1])
    within(cairn("add"), f"node 4 serves on 127.0.0.1:{cluster.port + 3}")
    with open(f"/proc/{pid_of(4)}/cmdline", encoding="utf-8") as flags:
        within(flags.read(), "--retention=7m")
    within(cairn("status"), "node 4 runs", "4 of 4 nodes up")
    within(cairn("stop"), "node 4 stopped")
    shutil.rmtree(cluster[1].data)
    within(cairn("start"), "node 1 serves", "node 4 serves")
    equal("2", value(cluster[1], "SELECT count(*) FROM t"))
    rows = until("both the old node and the new one are known", lambda: {1, 5} <= (rows := cluster.status()).keys() and rows)
    equal(("down", rows[1]["address"]), (rows[1]["role"], rows[5]["address"]))
    cairn("stop")
    equal([], cluster.pids(), "processes left over")
