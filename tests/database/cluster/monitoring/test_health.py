"""What nodes and `cairn status` say when disks, file descriptors or connection slots run out."""
import contextlib
import ctypes
import ctypes.util
import json
import os
import re
import resource
import signal
import socket
import struct
from pathlib import Path

from cairntest.check import equal, fails, skip, soak, test, within
from cairntest.processes import CAIRN, CAIRND, SLOW, TABLES, Cluster, run_program, spawn, until
from helpers.full_disk import MIB, Ballast, disk_full
from helpers.nodes import metric, page
from helpers.statements import query, random_text


def await_status(cluster, expected_status, phrase):
    def says_so():
        status, text = cluster.cairn("status")
        return status == expected_status and phrase in text
    until(f"cairn status says '{phrase}' and exits with {expected_status}", says_so)


@test
def a_node_that_cannot_write_is_not_counted_as_a_spare():
    disk_full((None, None, 250), a_node_that_cannot_write, flags=["--engine=rocksdb"])


def a_node_that_cannot_write(cluster, disks):
    await_status(cluster, 0, "1 more may fail")
    assert 150 * MIB < metric(cluster[3], "cairn_disk_free_bytes") < 250 * MIB
    ballast = Ballast(disks[2])
    until("node 3 is full", lambda: ballast.top_up() or cluster.status()[3]["state"] == "disk full")
    await_status(cluster, 0, "no other may fail")
    assert metric(cluster[3], "cairn_disk_free_bytes") < 32 * MIB
    equal((503, '{"health":"false","reason":"the disk is full"}\n'), page(cluster[3], "/health/storage"))
    until("node 3 is still a gateway", lambda: page(cluster[3], "/health")[0] == 200)
    until("the node list shows it", lambda: "disk full" in cluster.cairn("node", "list")[1])
    until("the dashboard shows it",
          lambda: json.loads(page(cluster[1], "/cluster.json")[1])["nodes"][-1].get("storage") == "disk full")

    cluster[2].kill()
    await_status(cluster, 1, "too few have the disk space to write")
    ballast.drop()
    await_status(cluster, 0, "no other may fail")
    cluster[3].kill()
    await_status(cluster, 1, "2 are needed to read and write")


@test
def a_node_that_a_quorum_needs_is_drained_only_by_force():
    with Cluster() as cluster:
        cluster[3].kill()
        await_status(cluster, 0, "no other may fail")
        until("the metric agrees", lambda: any(
            "\ncairn_nodes_may_fail 0\n" in page(cluster[k], "/metrics")[1] for k in (1, 2)))
        status, text = cluster.cairn("node", "drain", 2)
        equal(1, status)
        within(text, "node 3", "--force")
        within(cluster.cairn("node", "drain", 2, "--force")[1], "leads nothing, but a quorum may need it")
        cluster[3].start()
        until("it can be spared", lambda: "can be stopped" in cluster.cairn("node", "drain", 2)[1])


@test
def restarts_on_full_disks_leave_the_data_readable():
    disk_full((200, 200, 200), restarts_on_full_disks)


def restarts_on_full_disks(cluster, disks):
    """Something else takes every byte that becomes free."""
    query(cluster[1], "INSERT INTO big SELECT i, md5(i::text) FROM generate_series(1, 3000) i")
    cluster.await_converged()
    ballasts = [Ballast(disk) for disk in disks]
    for _ in range(3):
        cluster.kill_all()
        for ballast in ballasts:
            ballast.top_up()
        cluster.start()
        for node in cluster.nodes:
            equal("96000", query(node, "SELECT sum(length(body)) FROM big").value)
    for ballast in ballasts:
        ballast.drop()
    until("writes resume", lambda: query(cluster[1], "DELETE FROM big WHERE id = 1"))


@test
def an_uncommitted_write_on_full_disks_does_not_block_reads_after_a_restart():
    disk_full((250, 250, 250), an_uncommitted_write_on_full_disks, flags=["--engine=rocksdb", "--leaders-apart"])


def an_uncommitted_write_on_full_disks(cluster, disks):
    """Only node 1 has the last entry. It must win the election, and cannot serve until that entry commits."""
    until("node 1 leads", lambda: cluster.cairn("range", "transfer", TABLES, 1)[0] == 0)
    query(cluster[1], "INSERT INTO big VALUES (1, 'committed')")
    cluster.await_converged()
    ballasts = [Ballast(disk) for disk in disks]
    for ballast in ballasts[1:]:
        ballast.top_up()
    await_status(cluster, 1, "too few have the disk space to write")
    log_bytes = metric(cluster[1], "cairn_wal_written_bytes_total")
    insert = f"INSERT INTO big VALUES (2, {random_text(200000)})"
    client = spawn([CAIRN, "sql", f"--port={cluster.port}", "-c", insert])
    until("node 1 has logged it", lambda: metric(cluster[1], "cairn_wal_written_bytes_total") > log_bytes + 200000)
    client.kill()
    cluster.kill_all()
    ballasts[0].top_up()
    cluster[1].start()
    cluster[2].start().await_serving()
    equal("committed", query(cluster[2], "SET statement_timeout = '20s'; SELECT body FROM big WHERE id = 1").value)


@soak("CLUSTER_REGIONS")
def a_broken_link_is_shown_and_a_dead_node_is_not_taken_for_one():
    cluster = Cluster()
    rules = Path(cluster.directory, "rules")
    rules.write_text("")
    cluster.flags.append(f"--simulated-network={rules}")
    with cluster:
        rules.write_text(f"{cluster[1].port} {cluster[3].port} cut\n")
        await_status(cluster, 0, "node 1 cannot reach node 3")
        await_status(cluster, 0, "node 3 cannot reach node 1")
        within(page(cluster[1], "/metrics")[1], 'cairn_link_broken{node="2"} 0', 'cairn_link_broken{node="3"} 1')
        until("the dashboard shows it", lambda: "node 1 cannot reach node 3" in page(cluster[2], "/cluster.json")[1])
        cluster[3].kill()
        until("only the dead node is shown", lambda: "cannot reach" not in cluster.cairn("status")[1])


def limit_files(count):
    return lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (count, count))


@test
def clients_cannot_take_the_descriptors_that_the_log_needs():
    cluster = Cluster(nodes=1)
    node = cluster[1].start(preexec_fn=limit_files(256))
    with cluster, node.connect(timeout_s=60 * SLOW) as writer, contextlib.ExitStack() as clients:
        writer.query("CREATE TABLE t (v text)")
        fails("53300", lambda: [clients.enter_context(node.connect()) for _ in range(256)])
        equal(0, cluster.cairn("status")[0])
        for first_bytes in 64 * [b"", b"CAIRNRPC", b"GET / HTTP/1.1\r\n"]:
            with contextlib.suppress(ConnectionError):
                clients.enter_context(socket.create_connection(("127.0.0.1", node.port))).sendall(first_bytes)
        newest, insert = node.segments()[-1], f"INSERT INTO t VALUES ({random_text(4000000)})"
        until("the log has made a new segment",
              lambda: writer.query(insert) and node.segments()[-1] > newest)
        assert node.running


@test
def the_last_connections_are_reserved_for_superusers():
    cluster = Cluster(nodes=1)
    node = cluster[1].start(preexec_fn=limit_files(128))
    with cluster, node.connect() as admin, contextlib.ExitStack() as clients:
        admin.query("CREATE USER ada")
        equal("3", admin.query("SHOW superuser_reserved_connections").value)
        fails("53300", lambda: [clients.enter_context(node.connect(user="ada")) for _ in range(128)],
              "reserved for superusers")
        for _ in range(3):
            until("a superuser connects", lambda: clients.enter_context(node.connect()))
        fails("53300", node.connect, "too many clients")


@test
def sighup_does_not_stop_a_node_without_certificates():
    with Cluster(nodes=1) as cluster:
        cluster[1].process.send_signal(signal.SIGHUP)
        cluster[1].process.send_signal(signal.SIGTERM)
        equal(0, cluster[1].await_end())


@test
def a_node_handles_sigterm_while_it_starts():
    """A FIFO in place of a file stops it there. Process 1 of a container would not die by default."""
    if not os.path.exists("/proc/self/status"):
        skip("it needs Linux's /proc")
    cluster = Cluster(nodes=1)
    rules = f"{cluster.directory}/rules"
    os.mkfifo(rules)
    cluster.flags.append(f"--simulated-network={rules}")
    process = cluster[1].start().process

    def catches_sigterm():
        mask = re.search(r"SigCgt:\s*(\w+)", Path(f"/proc/{process.pid}/status").read_text())[1]
        return int(mask, 16) >> (signal.SIGTERM - 1) & 1
    until("the node has a handler", catches_sigterm)
    process.send_signal(signal.SIGTERM)
    equal(0, cluster[1].await_end())


@test
def a_node_with_too_few_descriptors_refuses_to_start():
    status, text = run_program(Cluster(nodes=1)[1].command(), preexec_fn=limit_files(64))
    equal(1, status)
    within(text, "the limit of 64 open files is too low")


def rpc_handshake():
    """The preface and the handshake frame of a client (frame.h)."""
    checksum = ctypes.CDLL(ctypes.util.find_library("xxhash")).XXH3_64bits
    payload = b"\x28\x02"  # protocol_version = 2
    header = struct.pack("<IB35x", len(payload), 1)
    check = struct.pack("<H", checksum(header, ctypes.c_size_t(len(header))) & 0xffff)
    return b"CAIRNRPC" + header[:6] + check + header[8:] + payload


@test
def a_node_whose_rpc_slots_are_taken_is_shown_as_up():
    with Cluster(nodes=1) as cluster, contextlib.ExitStack() as clients:
        handshake = rpc_handshake()

        def is_refused():
            client = clients.enter_context(socket.create_connection(("127.0.0.1", cluster.port), 10 * SLOW))
            client.sendall(handshake)
            return b"too many clients" in client.recv(4096)
        assert any(is_refused() for _ in range(400))
        equal("up", cluster.status()[1]["state"])
        equal(0, cluster.cairn("check")[0])


@test
def ipv6_addresses_work_with_and_without_brackets():
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        skip("this machine has no IPv6 loopback address")
    cluster = Cluster()
    first, second, third = (node.port for node in cluster.nodes)
    flags = [["--host=::1", f"--found=[::1]:{first},[::1]:{second}"],
             ["--host=[::1]", f"--found=::1:{first},::1:{second}"],
             ["--host=::1", f"--advertise=[::1]:{third}", f"--join=[::1]:{first}"]]
    try:
        for node, own in zip(cluster.nodes, flags):
            node.command = [CAIRND, f"--port={node.port}", f"--data={node.data}", *own].copy
            node.start()

        def cairn(*words):
            return run_program([CAIRN, *words, "--host=[::1]", f"--port={third}", "--nodes=1"])[1]
        until("the cluster is formed", lambda: "3 of 3 nodes up" in cairn("status"))
        within(cairn("status"), f"[::1]:{first}", f"[::1]:{second}", f"[::1]:{third}")
        within(cairn("sql", "-c", "CREATE TABLE t (id int)"), "CREATE TABLE")
    finally:
        cluster.kill_all()
    text = run_program([CAIRND, f"--port={first}", f"--data={cluster[1].data}", f"--join=[::1:{second}"])[1]
    within(text, "is not an address")
