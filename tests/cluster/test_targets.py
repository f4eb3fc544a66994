"""A command reaches only the cluster that was named, also when other clusters run on the same machine."""
import os
import re
import shutil
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cairntest.check import equal, test, within
from cairntest.etcd_tools import etcdctl
from cairntest.local_cluster import LocalCluster
from cairntest.ports import free_ports
from cairntest.processes import CAIRN, CAIRND, ROOT, process_field, run_program, spawn, temporary_directory, until
from helpers.clients import converse
from terminal import Terminal

# Valid values for the arguments in `cairn help`; any other is given as 1.
ARGUMENTS = {"KEY": "kept", "KEY...": "/101/1/5", "NAME": "election_timeout", "VALUE": "2s", "TABLE...": "kept",
             "RANGE": "16", "FILE": "../snapshot"}


def commands():
    """Each row of the table of commands: its words, its arguments and its flags."""
    rows = run_program([CAIRN, "help"])[1]
    for name, arguments in re.findall(r"^  ([a-z]+(?: [a-z]+)?)((?: [A-Z.\[\]]+(?= ))*)", rows, re.M):
        flags = re.findall(r"^  (--[a-z-]+)", run_program([CAIRN, "help", *name.split()])[1], re.M)
        yield name, [ARGUMENTS.get(word, "1") for word in arguments.split() if "[" not in word], flags


def state(cluster):
    return (cluster.pids(), cluster.cairn("sql", "-c", "TABLE kept"), cluster.cairn("kv", "scan"),
            cluster.cairn("cluster", "settings"), re.findall("active|draining|leaving", cluster.cairn("node", "list")),
            re.findall(r"/\S+", cluster.cairn("range", "list")), sorted(os.listdir(cluster.directory)))


def filled(cluster):
    cluster.cairn("sql", "-c", "CREATE TABLE kept AS SELECT 1 AS id")
    cluster.cairn("kv", "put", "kept", "1")
    return cluster


@test
def no_command_reaches_a_neighbour_or_the_original_of_a_copy():
    target = LocalCluster(nodes=2).start()
    target.stop()
    neighbour = filled(LocalCluster(nodes=1, port=target.port + 1).start())
    original = filled(LocalCluster(nodes=1).start())
    top = temporary_directory()
    scratch, checkout = f"{top}/scratch", f"{top}/checkout"
    os.mkdir(scratch)
    etcdctl([original.port], "snapshot", "save", f"{top}/snapshot")
    original.cairn("backup", f"--to={scratch}/backup")
    original.stop()
    shutil.copytree(original.directory, f"{checkout}/data")
    original.start()
    shutil.copy(f"{original.directory}/n1.pid", f"{checkout}/data")
    before = state(neighbour), state(original)

    values = {"--command": "DROP TABLE kept", "--wait": "1", "--to": f"{scratch}/new", "--from": f"{scratch}/backup"}
    selections = [(scratch, [f"--port={target.port}"]), (scratch, [f"--dir={target.directory}"]),
                  (scratch, [f"--dir={checkout}/data"]), (checkout, [])]

    def fault(job):
        (name, arguments, flags), (where, selection) = job
        words = [*name.split(), *arguments, *(f"{flag}={values[flag]}" for flag in flags if flag in values), *selection]
        if name == "chaos":  # it has a cluster of its own, unless its ports are taken
            words.append(f"--port={target.port}")
        if name.startswith("cert"):  # DIR/certs would make the directory secure
            words.append(f"--certs={scratch}/authority")
        try:
            code, text = run_program([CAIRN, *words], 15, cwd=where, input=b"delete kept\n", stdin=None)
        except subprocess.TimeoutExpired:
            return f"{' '.join(words)}: keeps running"
        finds_no_node = code != 0 and re.search("no node|no cluster runs|not run|cannot start|Connection refused", text)
        return "" if finds_no_node or "--user" not in flags else f"{' '.join(words)}: exit status {code}: {text[:80]!r}"

    jobs = [(command, selection) for command in commands() for selection in selections]
    assert len(jobs) >= 45 * len(selections), "the list of commands was not understood"
    with ThreadPoolExecutor(12) as pool:
        equal("", "\n".join(filter(None, pool.map(fault, jobs))))
    equal(before, (state(neighbour), state(original)))
    within(run_program([CAIRN, "cluster", "start", f"--port={target.port}"], cwd=checkout)[1], "cairn backup")
    for cluster in neighbour, original:
        cluster.stop()


@test
def commands_pass_over_a_stopped_node_and_the_cluster_that_took_its_port():
    cluster = filled(LocalCluster().start())
    elsewhere = temporary_directory()
    cluster.kill(1)
    for words in ["sql", "-c", "TABLE kept"], ["status"], ["node", "list"]:
        command = [CAIRN, *words, f"--port={cluster.port}"]
        until(f"{words} goes on to the next port", lambda: run_program(command, cwd=elsewhere)[0] == 0)

    within(run_program([CAIRN, "sql", f"--port={cluster.port}", "--data=cairn", "-c", "TABLE kept"], cwd=elsewhere)[1],
           "(1 row)")
    within(cluster.cairn("sql", "--nodes=1", "-c", "TABLE kept", status=1), "but others are")

    stranger = filled(LocalCluster(nodes=1, port=cluster.port).start())
    before = state(stranger)
    cluster.cairn("range", "split", "/101/1/5")
    cluster.cairn("kv", "delete", "kept")
    cluster.cairn("sql", "-c", "DROP TABLE kept")
    cluster.cairn("backup", f"--to={elsewhere}/backup")
    cluster.cairn("check", "--wait=1", status=3)
    within(cluster.cairn("status"), "2 of 3 nodes up")
    within(cluster.cairn("cluster", "upgrade", status=1), "is not running")
    equal(before, state(stranger))
    for each in cluster, stranger:
        each.stop()


@test
def a_list_of_hosts_is_all_that_a_command_tries():
    cluster = LocalCluster(nodes=2).start()
    top = temporary_directory()
    down, up = f"127.0.0.1:{free_ports(1)}", f"localhost:{cluster.port + 1}"
    etcdctl([cluster.port], "snapshot", "save", f"{top}/snapshot")
    for line in f"snapshot restore {top}/snapshot", "sql -cSELECT", "status", "node list", "cluster level", "kv scan":
        words = [*line.split(), f"--port={cluster.port}", "--nodes=2"]
        cluster.cairn(*words, f"--host={down},{up}")
        cluster.cairn(*words, f"--host={down}", status=3 if line == "kv scan" else 1)
    within(cluster.cairn("cluster", "stop", f"--host={down}", status=1), "is not a node of the cluster")
    within(cluster.cairn("cluster", "stop", f"--host={up}"), "node 2 stopped")


@test
def an_ordinary_user_s_prompt_fails_over_within_its_secure_cluster():
    cluster = LocalCluster().start("--secure")
    cluster.cairn("sql", "-c", "CREATE USER bob PASSWORD 'granite'", "-c", "CREATE USER ada")
    cluster.cairn("cert", "client", "ada")
    terminals = []
    for user in "ada", "bob":
        terminal = Terminal(temporary_directory(), dict(os.environ, CAIRN_PASSWORD="granite"))
        flags = f"--port={cluster.port} --certs={cluster.directory}/certs --user={user}"
        converse(terminal, f"{os.path.abspath(CAIRN)} sql {flags}\n", "cairn=> ")
        terminals.append(terminal)
    cluster.kill(1)
    cluster.kill(2)
    stranger = LocalCluster(nodes=1, port=cluster.port + 1).start(f"--certs={cluster.directory}/certs")
    stranger.cairn("sql", "-c", "CREATE USER bob PASSWORD 'granite'", "-c", "CREATE USER ada")
    for terminal in terminals:
        converse(terminal, "SELECT 1;\n", "cairn=> ")  # finds the connection lost
    assert f"127.0.0.1:{stranger.port}" not in converse(terminals[0], "SELECT 1;\n", "cairn=> ")
    stranger.stop()
    with open(f"{cluster.directory}/n2.log", "a", encoding="utf-8") as log:
        node = spawn([CAIRND, f"--port={stranger.port}", f"--data={cluster.directory}/n2",
                      f"--certs={cluster.directory}/certs"], stderr=log)
    until("a majority serves", lambda: cluster.run("sql", "-c", "CREATE TABLE IF NOT EXISTS t (id int)")[0] == 0)
    for terminal in terminals:
        within(converse(terminal, "SELECT 6 * 7;\n", "cairn=> "), "42")
        os.close(terminal.fd)
    node.kill()
    cluster.stop()


@test
def kv_waits_for_the_nodes_of_its_directory_and_never_crosses_into_a_copy():
    cluster, copy = LocalCluster(nodes=1).start(), LocalCluster(nodes=1)
    cluster.stop()
    shutil.copytree(cluster.directory, copy.directory, dirs_exist_ok=True)
    pipes = dict(stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, bufsize=1)
    prompt = spawn([CAIRN, "kv", f"--dir={cluster.directory}"], **pipes)
    until("the prompt waits for input", lambda: process_field(prompt.pid, "state")[:1] in "SZ")
    cluster.start()
    prompt.stdin.write("put first 1\n")
    equal("OK\n", prompt.stdout.readline())
    watch = spawn([CAIRN, "kv", "watch", "--revision=1", f"--dir={cluster.directory}"], **pipes)
    within(watch.stdout.readline(), "first")
    cluster.stop()
    copy.cairn("cluster", "start")
    within(prompt.communicate("put second 2\n", 60)[0], "no node of")
    equal("", copy.cairn("kv", "scan"))
    for _ in range(2):  # to pass the revision of the watch
        copy.cairn("kv", "put", "copied", "1")
    within(next(line for line in watch.stdout if "no node of" in line or "copied" in line), "no node of")
    watch.kill()
    copy.stop()


@test
def an_unreadable_lock_is_no_sign_of_a_running_node():
    cluster, copy = LocalCluster(nodes=1).start(), LocalCluster(nodes=1)
    cluster.stop()
    shutil.copytree(cluster.directory, copy.directory, dirs_exist_ok=True)
    cluster.start()
    user = {"user": 65534} if os.getuid() == 0 else {}  # root can read everything
    stranger = spawn(["sleep", "600"], **user)
    Path(copy.directory, "n1.pid").write_text(f"{stranger.pid}\n")

    def run_in(each, *words):
        os.chmod(each.directory, 0o755)
        os.chmod(f"{each.directory}/n1/LOCK", 0)
        shutil.copy(CAIRN, each.directory)
        return run_program(["./cairn", *words, "--dir=."], cwd=each.directory, **user)[1]

    within(run_in(cluster, "sql", "-c", "SELECT 6 * 7"), "42")
    within(run_in(copy, "sql", "-c", "SELECT 6 * 7"), "no node of")
    within(run_in(copy, "cluster", "stop"), "no node of")
    equal(None, stranger.poll())
    stranger.kill()
    cluster.stop()


@test
def a_list_of_hosts_finds_the_certificates_of_the_local_cluster():
    secure, plain = LocalCluster(nodes=1).start("--secure"), LocalCluster(nodes=1).start()
    for line in "sql -cSELECT", "status", "kv scan":
        secure.cairn(*line.split(), f"--host=127.0.0.1:{secure.port}")
        secure.cairn(*line.split(), f"--host=127.0.0.1:{free_ports(1)},localhost", f"--port={secure.port}", "--secure")
        secure.cairn(*line.split(), f"--host=127.0.0.1:{plain.port}")
    within(secure.cairn("status", f"--host=127.0.0.1:{secure.port}", status=2,
                        env={**os.environ, "CAIRN_CERTS": "/absent"}), "/absent")
    secure.stop()
    plain.stop()


@test
def misleading_abbreviations_are_refused():
    cluster = filled(LocalCluster(nodes=1).start())
    before = state(cluster)
    within(cluster.cairn("sql", "--data=trial", "-c", "DROP TABLE kept", status=2), "--dir")
    within(cluster.cairn("kv", "delete", "kept", "--data", "cairn", status=2), "--dir")
    within(cluster.cairn("cluster", "stop", "--node=2", status=2), "does not take --node")
    equal(before, state(cluster))
    cluster.cairn("sql", "-c", "CREATE DATABASE shop")
    within(cluster.cairn("sql", "--data=shop", "--node=1", "-c", "SELECT current_database()"), "shop")
    cluster.stop()


@test
def a_pid_file_counts_only_for_the_process_that_runs_in_the_directory():
    cluster = LocalCluster(nodes=1).start()
    cluster.stop()
    stranger = spawn(["sleep", "600"])
    pid_file, lock = Path(cluster.directory, "n1.pid"), Path(cluster.directory, "n1", "LOCK")
    pid_file.write_text(f"{stranger.pid}\n")
    lock.unlink()
    within(cluster.cairn("cluster", "stop"), "no node of")

    node = spawn([CAIRND, f"--port={cluster.port}", f"--data={lock.parent}"], stderr=subprocess.DEVNULL)
    until("the node that was started by hand serves", lambda: cluster.run("sql", "-c", "SELECT 1")[0] == 0)
    cluster.cairn("cluster", "stop")
    equal((None, None), (stranger.poll(), node.poll()))
    pid_file.write_text(f"{node.pid}\n")  # without a lock, as release 0.9 writes it
    within(cluster.cairn("cluster", "stop"), "node 1 stopped")
    equal(0, node.wait(30))
    stranger.send_signal(signal.SIGKILL)


@test
def the_scripts_of_the_chapters_refuse_the_ports_of_another_cluster():
    other = LocalCluster(nodes=3)
    other.cairn("cluster", "start", "--nodes=1", f"--port={other.port + 1}")
    for chapter in "04-raft", "05-persistence", "07-gossip", "09-sharding":
        variables = dict(os.environ, PORT=str(other.port), DATA=temporary_directory(), NODE="true")
        code, text = run_program([f"chapters/{chapter}/run"], cwd=ROOT, env=variables)
        equal(1, code, text)
        within(text, f"node 2 cannot use port {other.port + 1}")
    other.stop()
