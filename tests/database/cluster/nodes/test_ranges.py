"""Ranges, as people see them: cut by hand and by size, while clients write and nodes are killed."""
import contextlib
import json
import os
import signal
import socket
import threading
import time

from cairntest.check import equal, say, test, within
from cairntest.processes import CAIRN, SLOW, Cluster, run_program, until
from helpers.nodes import page

FIRST_TABLE = 101


@test
def all_tools_show_the_same_ranges_and_their_counts_agree_with_their_rows():
    def agree():
        status, listed, nodes = cluster.status_table(1), cluster.range_list(), cluster.status()
        leaders = [row["leader"] for row in status]
        return (sorted((row["id"], row["leader"]) for row in status) == sorted((row["id"], row["leader"]) for row in listed)
                and [(row["replicas"], row["leads"]) for row in nodes.values()] == [("3", str(leaders.count(k))) for k in "123"])

    with Cluster(flags=["--leaders-apart", "--placed-by-hand"]) as cluster:
        for name, number, heir in ("clock", 2, 3), ("system", 1, 2):
            for spelling in name, number:
                answer = (0, f"node {heir} leads range {number} ({name})\n")
                until(f"a transfer of {spelling}", lambda: cluster.cairn("range", "transfer", spelling, heir) == answer)
        until("leaders and counts agree", agree)
        names = [("clock", "2"), ("system", "1"), ("16", "16")]
        equal(names, [(row["range"], row["id"]) for row in cluster.range_list()])
        equal(set(names), {(row["range"], row["id"]) for row in cluster.status_table(1)})
        equal(["range", "leader", "replicas up", "term", "commit", "lag", "id"], list(cluster.group("clock")))
        equal("1,2,3", cluster.range_list()[0]["nodes"])
        within(cluster.cairn("status")[1], "\n3 ranges: ")
        until("the node list counts alike", lambda: cluster.cairn("node", "list")[1].endswith("\n3 ranges\n"))
        as_json = json.loads(cluster.cairn("status", "--json")[1])
        equal(([1, 16], 2, [2, 2, 2]), ([one["range"] for one in as_json["ranges"]], as_json["oracle"]["range"],
                                        [node["replicas"] for node in as_json["nodes"]]))
        equal([1, 16], [one["range"] for one in json.loads(cluster.cairn("range", "list", "--json")[1])["ranges"]])
        for words, code, answer in ((["merge", "system", 16], 1, "that boundary is fixed"), (["merge", 16, "clock"], 1, "holds no keys"),
                                    (["transfer", "oracle", 1], 2, "system or clock")):
            said = cluster.cairn("range", *words)
            equal(code, *said)
            within(said[1], answer)


@test
def people_cut_a_range_where_they_like():
    with Cluster() as cluster:
        with cluster[1].connect() as connection:
            connection.query("CREATE TABLE t (id INT PRIMARY KEY, v TEXT)")
            connection.query("INSERT INTO t VALUES (1, 'left'), (1000, 'right')")
        equal(2, len(cluster.ranges()))  # descriptions of tables, and their rows
        code, text = cluster.cairn("range", "split", f"/{FIRST_TABLE}/1/500")
        equal(0, code, text)
        within(text, f"begins at /{FIRST_TABLE}/1/500")
        code, text = cluster.cairn("range", "split", f"/{FIRST_TABLE}/1/500")
        equal(0, code, text)
        within(text, "as before")
        _, left, right = cluster.ranges()
        equal((left["to"], right["from"]), (f"/{FIRST_TABLE}/1/500",) * 2)
        for node in cluster.nodes:
            with node.connect() as connection:
                equal([("left",), ("right",)], connection.query("SELECT v FROM t ORDER BY id").rows)
        for wrong in ("500", "/x", f"/{FIRST_TABLE}/1/'open", "", f"/{FIRST_TABLE}/1/{2**63}", f"/{2**64}"):
            code, text = cluster.cairn("range", "split", wrong)
            equal(2, code, text)
            within(text, "cairn: ")
        for words in (["range"], ["range", "foo"]):
            within(cluster.cairn(*words)[1], "range takes one of: list split transfer")
        for words in (["range", "split", f"/{FIRST_TABLE}/1/8", "9"], ["range", "transfer", left["range"], 1, 9], ["range", "list", 9]):
            code, text = cluster.cairn(*words)
            equal(2, code, text)
            within(text, 'unexpected argument "9"')
        equal(3, len(cluster.ranges()))
        equal(0, *cluster.cairn("range", "split", "/500", "/600"))
        equal(["/500", "/600"], [row["from"] for row in cluster.ranges()[-2:]])
        within(cluster.cairn("status")[1], "replicas up")
        equal("1,2,3", right["nodes"])
        code, text = cluster.cairn("range", "merge", right["range"], "99")
        equal(1, code, text)
        within(text, "in the order of cairn range list")
        cluster[3].kill()
        merge = ("range", "merge", left["range"], right["range"])
        until("a merge is refused for the true reason", lambda: "node 3 does not answer" in cluster.cairn(*merge)[1])
        cluster[2].kill()
        until("node 1 misses its leaders", lambda: page(cluster[1], "/health")[0] == 503)
        equal({"-"}, {each["leader"] for each in cluster.ranges()}, "leaders without a majority")
        with socket.create_server(("127.0.0.1", cluster.port + 3)):  # a fourth node, which never answers
            began = time.monotonic()
            code, text = run_program([CAIRN, "range", "split", "/1", f"--port={cluster.port}", "--nodes=4"])
        equal(1, code, text)
        within(text, f"gave up waiting for 127.0.0.1:{cluster.port}", "leader")
        assert time.monotonic() - began >= 3, "it gave up before an election could have ended"


@test
def a_merge_waits_for_the_election_of_a_leader():
    with Cluster(flags=["--leaders-apart", "--placed-by-hand"]) as cluster:
        equal(0, *cluster.cairn("range", "split", "/500"))
        left, right = (row["range"] for row in cluster.ranges()[-2:])
        until("node 3 leads the left range", lambda: cluster.cairn("range", "transfer", left, 3)[0] == 0)
        cluster[3].kill()
        code, text = cluster.cairn("range", "merge", left, right)
        equal(1, code, text)
        assert "node 3 does not answer" in text or "ready for the merge in time" in text, text


def insert(connection, first, count):
    """Rows that no engine can compress."""
    rows = ", ".join(f"({key}, '{os.urandom(500).hex()}')" for key in range(first, first + count))
    connection.query(f"INSERT INTO t VALUES {rows}")


@test
def a_table_that_grows_is_cut_by_itself_and_survives_the_death_of_all_nodes():
    batch, rows = 500, 0
    with Cluster(flags=["--range-size=2M"]) as cluster:
        with cluster[2].connect() as connection:
            connection.query("CREATE TABLE t (id INT PRIMARY KEY, v TEXT)")

            def many_ranges():
                nonlocal rows
                insert(connection, rows, batch)
                rows += batch
                return len(cluster.ranges()) >= 5
            until("five ranges", many_ranges, 300 * SLOW, 0)
        say(f"{len(cluster.ranges())} ranges with {rows} rows")
        cluster.kill_all()
        cluster.start()
        for node in cluster.nodes:
            with node.connect() as connection:
                equal([(str(rows), str(rows * (rows - 1) // 2))],
                      connection.query("SELECT count(*), sum(id) FROM t").rows)
                insert(connection, rows, 1)
                rows += 1
        assert len(cluster.ranges()) >= 5


@test
def rows_count_with_their_full_size_and_the_list_shows_size_load_and_a_new_leader():
    with Cluster(flags=["--range-size=1M", "--leaders-apart"]) as cluster, contextlib.ExitStack() as connections:
        connection = connections.enter_context(cluster[1].connect())
        connection.query("CREATE TABLE t (id INT PRIMARY KEY, v TEXT)")
        connection.query("TRUNCATE t")  # gives the table another number in keys
        connection.query("INSERT INTO t SELECT id, repeat('x', 1000) FROM generate_series(1, 4000) id")
        # Rows written during a split count for every piece, so sizes are upper bounds until they are measured again.
        until("eight pieces", lambda: ["0.5 MiB" <= row["size"] <= "1.0 MiB" for row in cluster.ranges()[1:-1]] == [True] * 7)
        cluster.kill_all()
        cluster.start()
        until("exact sizes", lambda: [row["size"] for row in cluster.ranges()[1:-1]] == ["0.5 MiB"] * 7)
        connection = connections.enter_context(cluster[1].connect())
        last = cluster.ranges()[-1]
        equal([(last["from"].split("/")[1],)], connection.query("SELECT relfilenode FROM pg_class WHERE relname = 't'").rows)
        heir = str(int(last["leader"]) % 3 + 1)
        equal(0, *cluster.cairn("range", "transfer", last["range"], heir))

        def only_the_last_is_busy():
            connection.query("SELECT v FROM t WHERE id = 4000")
            return [(row["range"], row["leader"]) for row in cluster.ranges()[1:] if row["load"] != "0/s"] == [(last["range"], heir)]
        until("the load shows at the new leader", only_the_last_is_busy)
        within(cluster.cairn("range", "transfer", 999, 1)[1], "there is no range 999")
        within(cluster.cairn("range", "transfer", last["range"], 9)[1], "there is no node 9")
        connection.query("BEGIN")
        connection.query("SELECT id FROM t WHERE id = 4000 FOR UPDATE")
        within(cluster.cairn("range", "transfer", last["range"], last["leader"])[1], "row locks", "--force")
        within(cluster.cairn("range", "transfer", "x")[1], "takes a range")


@test
def a_transfer_succeeds_only_if_the_heir_has_taken_over():
    with Cluster(flags=["--leaders-apart"]) as cluster:
        tables = cluster.ranges()[-1]["range"]
        for heir in ("2", "1"):
            until("a transfer", lambda: cluster.cairn("range", "transfer", tables, heir)[0] == 0)
            equal(heir, cluster.ranges()[-1]["leader"])
        cluster[3].process.send_signal(signal.SIGSTOP)  # the leader has just heard from it, and begins to hand over
        code, text = cluster.cairn("range", "transfer", tables, 3)
        equal(1, code, text)
        within(text, "node 3", f"range {tables}")


def answer_as_before(listener, port):
    """Passes the first connection on to the node at `port`, and gives all later ones the answer that this one got."""
    said = []
    while True:
        try:
            client = listener.accept()[0]
        except OSError:
            return
        with client, socket.create_connection(("127.0.0.1", port)) as node, contextlib.suppress(ConnectionError):
            for turn in range(2):  # the handshake, and one call
                question = client.recv(65536)
                if turn == len(said):
                    node.sendall(question)
                    said.append(node.recv(65536))
                client.sendall(said[turn])
            client.recv(1)


@test
def a_transfer_does_not_take_an_heir_for_the_leader_without_having_asked_it():
    with Cluster(flags=["--placed-by-hand", "--leaders-apart"]) as cluster, socket.create_server(("127.0.0.1", cluster.port + 4)) as stale:
        threading.Thread(target=answer_as_before, args=(stale, cluster.port), daemon=True).start()
        tables = cluster.ranges()[-1]["range"]
        cluster.leader()
        transfer = [CAIRN, "range", "transfer", f"--port={cluster.port + 4}", "--nodes=1", tables, 4]
        within(run_program(transfer)[1], "there is no node 4")  # from now on the list of nodes is this one
        cluster.add()
        equal(0, cluster.cairn("range", "move", tables, cluster.leader().number % 3 + 1, 4)[0])
        cluster[4].process.send_signal(signal.SIGSTOP)
        code, text = run_program(transfer)
        equal(1, code, text)
