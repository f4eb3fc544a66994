"""A local cluster keeps its flags, engines and members across restarts and failed or interrupted commands."""
import os
import resource
import shutil
import signal
import socket
import subprocess
from pathlib import Path

from cairntest.check import equal, needs, test, within
from cairntest.local_cluster import LocalCluster
from cairntest.processes import BUILD, CAIRN, CAIRND, ROOT, Cluster, run_program, spawn, temporary_directory, until
from helpers.clients import converse
from pages.terminal import SHELL, Terminal


def cairn_with_script(script):
    """A copy of cairn whose nodes run a shell script first. $1 is the node's --node-id."""
    program = shutil.copy(CAIRN, temporary_directory())
    node = Path(program).with_name("cairnd")
    node.write_text(f'#!/bin/sh\n{script}\nexec {os.path.abspath(CAIRND)} "$@"\n')
    node.chmod(0o755)
    return program


@test
def each_node_keeps_its_flags_until_they_are_reset():
    cluster = LocalCluster(nodes=2).start("--retention=24h", "--cache=32M")
    cluster.cairn("cluster", "add", "--log-level=warn")
    for node in 1, 3:
        cluster.kill(node)
    cluster.cairn("cluster", "start", "--cache=48M")
    within(cluster.arguments(1), "--retention=24h", "--cache=48M")
    within(cluster.arguments(3), "--retention=24h", "--cache=48M", "--log-level=warn")
    assert "--log-level" not in cluster.arguments(1)

    os.remove(f"{cluster.directory}/n2.flags")  # release 0.9 wrote none
    cluster.kill(2)
    cluster.cairn("cluster", "start")
    within(cluster.arguments(2), "--retention=24h", "--cache=32M")

    within(cluster.cairn("cluster", "start", "--reset-flags", status=1), "needs a stopped cluster")
    cluster.stop()
    failing = [cairn_with_script("exit 1"), "cluster", "start", f"--dir={cluster.directory}"]
    for flag in "--retention=1h", "--reset-flags":
        equal(1, *run_program([*failing, flag]))
    with open(f"{cluster.directory}/n1.flags", "a", encoding="utf-8") as record:
        record.write("--strict-databases\n")  # a flag of 0.11
    text = cluster.cairn("cluster", "start", "--cache=64M")
    equal([1, 1, 0], [text.count(f"keeping --{name}") for name in ("retention=24h", "log-level=warn", "cache")], text)
    for node in 1, 2, 3:
        within(cluster.arguments(node), "--retention=24h", "--cache=64M")
        equal(node == 3, "--log-level" in cluster.arguments(node))
        assert "--strict-databases" not in cluster.arguments(node)
    cluster.stop()
    assert "keeping" not in cluster.cairn("cluster", "start", "--reset-flags", "--cache=32M")
    equal([("--cache=32M",)] * 3, [tuple(cluster.arguments(node).split()[5:]) for node in (1, 2, 3)])
    equal(0o600, os.stat(f"{cluster.directory}/n1.log").st_mode & 0o777)
    cluster.stop()


@test
def a_directory_without_a_cluster_has_no_stopped_nodes():
    for flags in [], ["--json"]:
        code, text = run_program([CAIRN, "cluster", "status", f"--dir={temporary_directory()}", *flags])
        equal((1, 1), (code, len(text.splitlines())), text)
        within(text, "check --dir")


@test
def recorded_flags_do_not_override_newer_ones():
    cluster = LocalCluster(nodes=2).start("--retention=24h")
    record = Path(cluster.directory, "cluster").read_text()
    assert record.endswith("\n\n"), "without the empty line, a rollback to 0.11 discards the nodes' flags"
    cluster.stop()
    alone = cairn_with_script('[ "$1" = --node-id=1 ] || { kill -9 $PPID; exit; }')
    equal(-signal.SIGKILL, run_program([alone, "cluster", "start", "--retention=72h", f"--dir={cluster.directory}"])[0])
    until("the end of node 2", lambda: "node 2 does not run" in cluster.run("cluster", "status")[1])
    cluster.cairn("cluster", "start")
    within(cluster.arguments(2), "--retention=72h")
    cluster.stop()


@test
def a_directory_opens_with_the_engine_that_wrote_it():
    for engine, other in ("lsm", "rocksdb"), ("btree", "lsm"), ("rocksdb", "btree"):
        cluster = LocalCluster(nodes=1).start(f"--engine={engine}")
        cluster.cairn("kv", "put", "stone", "granite")
        pids = cluster.pids()
        within(cluster.cairn("cluster", "restart", f"--engine={other}", status=1), f"written with --engine={engine}")
        equal(pids, cluster.pids())
        cluster.stop()
        node = [CAIRND, f"--port={cluster.port}", f"--data={cluster.directory}/n1"]
        within(run_program([*node, f"--engine={other}"])[1], f"written with --engine={engine}")
        within(cluster.cairn("cluster", "start"), f"keeping --engine={engine}")
        equal("granite", cluster.cairn("kv", "get", "stone"))
        cluster.stop()
    Path(cluster.directory, "n1/engine/btree.db").touch()
    within(run_program(node)[1], "--engine=btree or --engine=rocksdb")
    equal("granite", cluster.start("--engine=rocksdb").cairn("kv", "get", "stone"))
    cluster.stop()


@test
def a_removed_node_stays_removed_without_its_files():
    cluster = LocalCluster(nodes=1).start()
    cluster.cairn("cluster", "add", "--gateways=1")
    cluster.kill(2)  # so that its log does not tell
    cluster.cairn("node", "remove", "2")
    cluster.stop()
    shutil.rmtree(f"{cluster.directory}/n2")
    for path in Path(cluster.directory).glob("n2.*"):
        path.unlink()
    within(cluster.cairn("cluster", "start"), "node 2 was removed")
    within(cluster.cairn("cluster", "status"), "node 2 was removed")
    within(cluster.cairn("cluster", "restart"), "node 2 was removed")
    equal(1, len(cluster.pids()))
    cluster.cairn("cluster", "add", "--gateways=1")
    assert f":{cluster.port + 1}" not in cluster.arguments(3), "it could join a cluster that has taken this port"
    cluster.stop()


@test
def a_removed_node_leaves_its_port_to_others():
    cluster = LocalCluster(nodes=1).start()
    cluster.cairn("cluster", "add", "--gateways=1")
    cluster.kill(2)
    cluster.cairn("node", "remove", "2")
    shutil.rmtree(f"{cluster.directory}/n2")
    with socket.create_server(("127.0.0.1", cluster.port + 1)):
        within(cluster.cairn("cluster", "start"), "node 2 was removed")
        cluster.cairn("cluster", "add", "--gateways=1")
    cluster.stop()


@test
def a_restart_completes_an_interrupted_one_whose_only_node_is_down_or_still_starting():
    cluster = LocalCluster(nodes=1).start()
    restart = ["cluster", "restart", f"--dir={cluster.directory}"]
    within(run_program([cairn_with_script("exit 1"), *restart])[1], "node 1 stopped", "not back")
    cluster.cairn("cluster", "restart")
    slow = cairn_with_script(f"until [ -s {cluster.directory}/n1.pid ]; do :; done; kill -9 $PPID; sleep 1")
    equal(-signal.SIGKILL, run_program([slow, *restart])[0])
    cluster.cairn("cluster", "restart")
    cluster.stop()


@test
def a_restart_completes_an_interrupted_one_and_keeps_an_operator_s_drain():
    cluster = LocalCluster().start()
    cluster.cairn("node", "drain", "3")
    # This cairn finds no cairnd beside it, and so ends where an interruption hurts most.
    alone = shutil.copy(CAIRN, temporary_directory())
    within(run_program([alone, "cluster", "restart", f"--dir={cluster.directory}"])[1], "node 1 stopped", "not back")
    cluster.cairn("cluster", "restart")
    rows = [line.split("|") for line in cluster.cairn("node", "list").splitlines()[2:5]]
    equal((3, ["active", "active", "draining"]), (len(cluster.pids()), [row[4].strip() for row in rows]))
    cluster.stop()


def forbid_writes():
    signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
    resource.setrlimit(resource.RLIMIT_FSIZE, (0, resource.RLIM_INFINITY))


@test
def a_refused_command_leaves_the_cluster_as_it_was():
    cluster = LocalCluster(nodes=1).start("--retention=24h")

    def state():
        return cluster.pids(), sorted(os.listdir(cluster.directory)), Path(cluster.directory, "cluster").read_text()

    before = state()
    for command in "add", "restart":
        within(cluster.cairn("cluster", command, "--cache=plenty", status=2), '"plenty" is not a value for --cache')
    for flag, status, reason in (("--transport=quic", 1, "secure mode"), ("--max-feature-level=6", 2, "is not a value"),
                                 ("--otlp-endpoint=nowhere", 2, "http://")):
        within(cluster.cairn("cluster", "restart", flag, status=status), reason)
    within(cluster.cairn("cluster", "add", "--engine=rocks", status=2), '"rocks" is not a value for --engine')
    within(cluster.cairn("cluster", "add", status=1, preexec_fn=forbid_writes), "cannot write")
    equal(before, state())
    cluster.stop()
    before = state()
    cluster.cairn("cluster", "start", "--secure", "--nodes=2", status=1)
    cluster.cairn("cluster", "start", "--secure", "--cache=plenty", status=2)
    cluster.cairn("cluster", "start", f"--certs={temporary_directory()}", status=2)
    equal(before, state())


@test
def only_a_founded_cluster_starts_without_its_record():
    cluster = LocalCluster(nodes=1)
    program = cairn_with_script("ulimit -f unlimited")  # only cairn cannot write
    start = [program, "cluster", "start", "--nodes=1", f"--port={cluster.port}", f"--dir={cluster.directory}"]
    equal(1, *run_program(start, preexec_fn=forbid_writes))
    equal([], os.listdir(cluster.directory))
    cluster.start("--retention=24h").stop()
    code, text = run_program([*start, "--retention=48h"], preexec_fn=forbid_writes)
    try:
        equal(0, code, text)
        within(text, "will not be remembered", "node 1 serves")
        within(Path(cluster.directory, "cluster").read_text(), "--retention=24h")
    finally:
        cluster.stop()


@test
def a_cluster_restarts_without_recording_its_progress():
    cluster = LocalCluster(nodes=1).start()
    before = cluster.pids()
    program = cairn_with_script("ulimit -f unlimited")  # only cairn cannot write
    code, text = run_program([program, "cluster", "restart", f"--dir={cluster.directory}"], preexec_fn=forbid_writes)
    try:
        equal(0, code, text)
        within(text, "if this restart is interrupted", "node 1 stopped", "node 1 serves")
        assert before != cluster.pids()
    finally:
        cluster.stop()


@test
def the_cairnd_beside_cairn_decides_whether_quic_is_built_in():
    cluster = LocalCluster(nodes=1).start("--secure")
    restart, pids = ["cluster", "restart", "--transport=quic", f"--dir={cluster.directory}"], cluster.pids()
    if b"SSL_new_listener" not in Path(CAIRND).read_bytes():
        within(run_program([CAIRN, *restart])[1], "make QUIC=1")
        equal(pids, cluster.pids())
    # This cairnd accepts the flag, and then does without it.
    accepting = cairn_with_script('for word; do shift; [ "$word" = --transport=quic ] || set -- "$@" "$word"; done')
    equal(0, *run_program([accepting, *restart]))
    cluster.stop()


@test
def a_start_that_fails_does_not_make_the_cluster_secure():
    cluster = LocalCluster(nodes=2)
    for flag in "--engine=rocks", "--otlp-endpoint=nowhere":
        cluster.cairn("cluster", "start", "--secure", f"--port={cluster.port}", flag, status=2)
        equal([], os.listdir(cluster.directory))
    cluster.start().stop()
    # Node 2 fails later than node 1.
    alone = cairn_with_script('[ "$1" = --node-id=1 ] || sleep 1; echo "out of order" >&2; exit 1')
    start = [alone, "cluster", "start", "--secure", f"--dir={cluster.directory}"]
    within(run_program(start)[1], "out of order")
    assert not Path(cluster.directory, "certs").exists()


@test
def a_command_whose_output_is_lost_fails():
    cluster = LocalCluster(nodes=1).start()
    lines = ["help", "--version", "status", "check", "node list", "range list", "region list", "cluster settings",
             "cluster level", "cluster start", "cluster status", "cluster stop"]
    for command in [[CAIRND, "--help"], *([CAIRN, *line.split(), f"--dir={cluster.directory}"] for line in lines)]:
        with open(os.devnull, encoding="utf-8") as read_only:
            done = subprocess.run(command, stdout=read_only, stderr=subprocess.PIPE, text=True, timeout=60, check=False)
        equal(3 if "check" in command else 1, done.returncode, command)
        within(done.stderr, "cannot write the output")


@test
def every_address_of_join_counts_or_is_refused():
    with Cluster(nodes=1) as cluster:
        command = [CAIRND, f"--port={cluster.port + 1}", f"--data={cluster.directory}/n2"]
        for flag in "--join", "--found", "--advertise":
            within(run_program([*command, f"{flag}=http://127.0.0.1:{cluster.port}"], 10)[1], "is not an address")
        nobody = f"127.0.0.1:{cluster.port + 2}"
        command += [f"--join={nobody}, 127.0.0.1:{cluster.port}", f"--join={nobody}"]
        node = spawn(command, stderr=subprocess.DEVNULL)
        until("the node has joined", lambda: 2 in cluster.status())
        node.kill()


@test
def an_empty_join_clears_the_list_and_a_member_survives_a_bad_address():
    cluster = LocalCluster(nodes=1)
    command = [CAIRND, f"--port={cluster.port}", f"--data={cluster.directory}/n1"]
    log = Path(cluster.directory, "log")
    address = f"127.0.0.1:{cluster.port}"
    query = ["sql", f"--port={cluster.port}", "--nodes=1", "-c", "SELECT 1"]
    for flags in [f"--join={address}", "--join=", "--found"], [f"--join=http://{address}"]:
        with log.open("w") as output:
            node = spawn([*command, *flags], stderr=output)
        until("the node serves or ends", lambda: node.poll() is not None or cluster.run(*query)[0] == 0)
        equal(None, node.poll(), log.read_text())
        node.terminate()
        node.wait(30)
    within(log.read_text(), "is not an address")


@test
def certificates_work_below_an_intermediate_ca_and_bad_keys_are_explained():
    needs("openssl")
    cluster, ca = LocalCluster(nodes=1), Path(temporary_directory())
    new = "openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -x509".split()
    for line in ("-subj /CN=root -keyout root.key -out root.crt",
                 "-subj /CN=databases -CA root.crt -CAkey root.key -keyout ca.key -out ca.crt"):
        equal(0, *run_program([*new, *line.split()], cwd=ca))
    issue = [f"--certs={ca}", f"--output={ca}/issued"]
    within(cluster.cairn("cert", "node", *issue, status=1), "up to the root")
    (ca / "ca.crt").write_text((ca / "ca.crt").read_text() + (ca / "root.crt").read_text())
    cluster.cairn("cert", "node", *issue)
    cluster.cairn("cert", "client", "cairn", *issue)
    cluster.start(f"--certs={ca}/issued").stop()

    node = [CAIRND, f"--port={cluster.port}", f"--data={cluster.directory}/n1", f"--certs={ca}/issued"]
    encrypt = "openssl pkey -in root.key -aes256 -passout pass:secret -out issued/node.key"
    equal(0, *run_program(encrypt.split(), cwd=ca))
    within(run_program(node)[1], "node.key: the key is encrypted")
    shutil.copy(ca / "root.crt", ca / "issued/node.key")
    within(run_program(node)[1], "node.key: it holds no private key")
    equal(0, *run_program("openssl genpkey -algorithm ed25519 -out issued/node.key".split(), cwd=ca))
    within(run_program(node)[1], "node.key: the key is of another type than the certificate's")

    terminal = Terminal(ROOT, os.environ)
    converse(terminal, f"{CAIRN} sql --dir={cluster.directory} --user=ada\n", "Password: ")
    within(converse(terminal, "\x03", SHELL), "no password was entered")
    os.close(terminal.fd)


@test
def a_plain_make_run_starts_the_cluster_that_is_there_and_survives_the_terminal_s_signals():
    cluster = LocalCluster(nodes=1).start()
    cluster.stop()
    # BARE and FINAL_BINS keep make from touching the build.
    make = f"{os.environ.get('MAKE', 'make')} run BARE=yes FINAL_BINS=Makefile BIN={BUILD} DIR={cluster.directory}\n"
    terminal = Terminal(ROOT, {"PATH": os.environ["PATH"], "HOME": temporary_directory(), "TERM": "dumb"})
    within(converse(terminal, make, "cairn=> "), f"http://127.0.0.1:{cluster.port}/")
    within(converse(terminal, "\x1a", SHELL), "Stopped")
    within(converse(terminal, "fg\nSELECT 6 * 7;\n", "cairn=> "), "42")
    converse(terminal, "\x03", "cairn=> ")
    within(converse(terminal, "\\q\n", SHELL), "node 1 stopped")
    within(converse(terminal, "echo status $?\n", SHELL), "status 0")

    converse(terminal, make, "cairn=> ")
    script = next(line.split() for line in run_program(["ps", "-ww", "-A", "-o", "pgid=,args="])[1].splitlines()
                  if "run-cluster" in line and cluster.directory in line)
    os.close(terminal.fd)

    def hang_up_again():
        try:
            os.killpg(int(script[0]), signal.SIGHUP)
        except ProcessLookupError:
            return True
        return not cluster.pids()
    until("the end of make", hang_up_again, every_s=0.001)
    until("the end of the node", lambda: not cluster.pids())
