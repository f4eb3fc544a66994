"""A secure cluster and stock clients: each is served with the right credentials, and refused without them."""
import concurrent.futures
import functools
import os
import shutil
import signal
import socket
import subprocess
import threading
from pathlib import Path

from cairntest.check import equal, needs, test, within
from cairntest.ports import free_ports
from cairntest.processes import CAIRN, CAIRND, temporary_directory, until
from cairntest.secure import SecureCluster, run
from helpers.tls import new_ca, psql


@functools.cache
def shared():
    """It begins as an insecure cluster with data."""
    cluster = SecureCluster()
    cluster.start()
    cluster.sql("CREATE TABLE stones (name text); INSERT INTO stones VALUES ('granite')")
    within(cluster.cairn("cluster", "start", "--secure", status=2), "cluster stop first")
    cluster.stop()
    cluster.psql_line = cluster.start("--secure").splitlines()[-1]
    return cluster


def finish():
    if shared.cache_info().currsize:
        shared().stop()


@test
def a_cluster_moves_to_tls_with_one_restart():
    cluster = shared()
    needs("psql")
    equal("granite\n", run("sh", "-c", f"{cluster.psql_line} -XAtc 'TABLE stones'"))
    for words in ("status", "node list", "range list", "cluster level", "kv put color grey"):
        cluster.cairn(*words.split())
    equal("grey", run(CAIRN, "kv", "get", "color", f"--port={cluster.port}", CAIRN_CERTS=cluster.certs))
    within(cluster.etcdctl("member", "list", certificate="cairn"), f"https://127.0.0.1:{cluster.port}")
    within(cluster.curl("/metrics", certificate="pg_monitor"), "cairn_tls_certificate_expiry_timestamp_seconds")
    equal(20_000_000, len(psql(cluster.libpq(), "SELECT repeat('x', 999999) FROM generate_series(1, 20)")) + 1)


@test
def plaintext_and_old_versions_of_tls_are_refused():
    cluster = shared()
    for words in (["status"], ["sql", "-c", "SELECT 1"], ["kv", "get", "color"]):
        within(run(CAIRN, *words, f"--port={cluster.port}", status=None), "requires TLS")
    within(psql(f"{cluster.libpq()} sslmode=disable", status=2), "requires TLS")
    within(psql(f"{cluster.libpq()} ssl_max_protocol_version=TLSv1.2", status=2), "protocol version")
    within(run("curl", "-qs", f"http://127.0.0.1:{cluster.port}/health"), '"health"')


@test
def clients_name_their_host_and_protocol_for_a_balancer():
    certs = f"--certs={shared().certs}"
    for words, protocol in (["kv", "get", "color"], b"\x02h2"), (["sql", "-c", "SELECT 1"], b"\x0apostgresql"):
        for host in "localhost", "127.0.0.1":
            port = free_ports(1)
            with socket.create_server(("127.0.0.1", port)) as balancer:
                balancer.settimeout(60)
                client = subprocess.Popen([CAIRN, *words, certs, f"--host={host}", f"--port={port}", "--nodes=1"],
                                          stderr=subprocess.DEVNULL)
                try:
                    hello = b""
                    while protocol not in hello:  # the client may first ask for the cluster's nodes
                        with balancer.accept()[0] as connection:
                            hello = connection.recv(65536)
                finally:
                    client.kill()
                    client.wait()
            equal(host == "localhost", host.encode() in hello, f"{words[0]} to {host}")


@test
def a_wrong_ca_or_name_is_named_in_the_error():
    cluster, other = shared(), new_ca()
    run(CAIRN, "cert", "client", "cairn", f"--certs={other}")
    run(CAIRN, "cert", "node", f"--certs={other}")
    commands = (["status"], ["sql", "-c", "SELECT 1"], ["kv", "get", "color"])
    for words in commands:
        within(cluster.cairn(*words, f"--certs={other}", status=None), 'signed by unknown CA "Cairn CA')
    port = free_ports(1)
    node = [CAIRND, "--found", f"--port={port}", f"--data={other}/data", "--engine=mem", f"--certs={other}"]
    within(run(*node, f"--advertise=127.0.0.2:{port}", status=1), 'not valid for host "127.0.0.2"')
    shutil.copy(cluster.ca, other)
    within(run(*node, status=1), "node.crt", "unknown CA")
    for words in commands:
        within(cluster.cairn(*words, f"--certs={other}", status=None), "rejected our certificate: unknown CA")


@test
def cairn_cert_protects_keys_and_refuses_bad_names():
    directory = new_ca()
    cert = functools.partial(run, CAIRN, f"--certs={directory}", "cert")
    cert("node", "*.db.example", "127.0.0.2")
    within(cert("list"), "*.db.example 127.0.0.2 localhost")
    equal(0o600, os.stat(f"{directory}/node.key").st_mode & 0o777)
    if os.geteuid() == 0:
        os.chown(f"{directory}/node.key", 65534, 65533)
    os.chmod(f"{directory}/node.key", 0o640)
    before = os.stat(f"{directory}/node.key")
    cert("node", "--force")
    after = os.stat(f"{directory}/node.key")
    equal((before.st_uid, before.st_gid, before.st_mode), (after.st_uid, after.st_gid, after.st_mode))
    within(cert("ca", status=1), "already exists")
    within(cert("ca", "--force", status=2), "does not take --force")
    within(cert("node", status=1), "--force")
    within(cert("node", "a,DNS:b", "--force", status=2), "not a host name")
    within(cert("client", "node", status=2), "reserved")
    for name in ("", "../x", "x" * 64, "a\nb"):
        within(cert("client", name, status=2), "1 to 63 bytes")


def reload(cluster, outcome="certificates reloaded"):
    expected = cluster.logs().count(outcome) + len(cluster.cluster.nodes)
    for pid in cluster.cluster.pids():
        os.kill(pid, signal.SIGHUP)
    until(outcome, lambda: cluster.logs().count(outcome) == expected)


@test
def certificates_and_the_ca_are_rotated_under_load():
    """Follows the manual. The load makes a new connection for each write, and no write may fail."""
    cluster, new, old = shared(), new_ca(), shutil.copytree(shared().certs, f"{temporary_directory()}/old")
    cluster.sql("CREATE TABLE rotated (n int PRIMARY KEY)")
    run(CAIRN, "cert", "client", "cairn", f"--certs={new}")
    new_root = Path(new, "ca.crt").read_text()
    both = new_root + Path(cluster.ca).read_text()
    for directory in (old, new, cluster.certs):
        Path(directory, "ca.crt").write_text(both)
    client, written, done = [old], [], threading.Event()

    def write():
        while not done.is_set():
            psql(cluster.libpq(node=len(written) % 3 + 1).replace(cluster.certs, client[0]),
                 f"INSERT INTO rotated VALUES ({len(written)})")
            written.append(True)

    def await_writes():
        goal = len(written) + 4
        until("a write through each node", lambda: len(written) >= goal or (load.done() and load.result()))

    with concurrent.futures.ThreadPoolExecutor() as pool:
        load = pool.submit(write)
        try:
            reload(cluster)
            Path(cluster.certs, "node.crt").write_text("damaged")
            reload(cluster, "keeping the old certificates")
            await_writes()
            run(CAIRN, "cert", "node", f"--certs={new}", f"--output={cluster.certs}", "--force")
            reload(cluster)
            client[0] = new
            await_writes()
            Path(cluster.ca).write_text(new_root)
            reload(cluster)
            await_writes()
        finally:
            done.set()
    load.result()
    within(cluster.cairn("status", status=None), "rejected our certificate: unknown CA")
    for name in ("ca.key", "client.cairn.crt", "client.cairn.key"):
        shutil.copy(f"{new}/{name}", cluster.certs)
    within(cluster.cairn("cluster", "add"), "node 4 serves")
    equal(str(len(written)), psql(cluster.libpq(node=4), "SELECT count(*) FROM rotated"))
