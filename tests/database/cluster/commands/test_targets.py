"""A command reaches only the cluster that was named, also when other clusters run on the same machine."""
import os
import re
import shutil
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cairntest.check import equal, needs_linux, not_within, skip, slow, test, within
from cairntest.etcd_tools import etcdctl
from cairntest.local_cluster import LocalCluster
from cairntest.ports import free_ports
from cairntest.processes import CAIRN, CAIRND, ROOT, process_field, run_program, spawn, temporary_directory, until
from helpers.clients import converse
from pages.terminal import Terminal

# Valid values for the arguments in `cairn help`; any other is given as 1.
ARGUMENTS = {"KEY": "kept", "KEY...": "/101/1/5", "NAME": "election_timeout", "VALUE": "2s", "TABLE...": "kept",
             "RANGE": "16", "FILE": "../snapshot", "URL": "postgresql:///none?host=/nonexistent"}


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


def crash(cluster):
    """Unlike a node that is stopped, it sends its clients no error."""
    os.kill(cluster.pid(1), signal.SIGKILL)
    until("the node has ended", lambda: "no node of" in cluster.run("status")[1])


@test
def a_prompt_does_not_move_unasked_to_another_cluster_at_its_port():
    first = LocalCluster(nodes=1).start()
    other, terminal = LocalCluster(nodes=1, port=first.port), Terminal(temporary_directory(), os.environ)
    try:
        converse(terminal, f"{CAIRN} sql --port={first.port}\n", "cairn=> ")
        crash(first)
        first.start()
        within(converse(terminal, "SELECT 111 * 111;\n", "cairn=> "), "not sent")
        within(converse(terminal, "SELECT 111 * 111;\n", "cairn=> "), "12321")
        crash(first)
        filled(other.start())
        within(converse(terminal, "DROP TABLE kept;\n", "cairn=> "), "not sent")
        within(converse(terminal, "DROP TABLE kept;\n", "cairn=> "), "another cluster", "not sent")
        within(converse(terminal, "TABLE kept;\n", "cairn=> "), "(1 row)")
    finally:
        os.close(terminal.fd)
        other.stop()


@test
def a_prompt_and_a_feed_stay_with_the_first_cluster_of_a_list():
    first, other = (filled(LocalCluster(nodes=1).start()) for _ in range(2))
    hosts = f"--host=127.0.0.1:{first.port},localhost:{other.port}"
    terminal = Terminal(temporary_directory(), os.environ)
    feed = spawn([CAIRN, "feed", "kept", hosts, "--wait=1"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    try:
        converse(terminal, f"{CAIRN} sql {hosts}\n", "cairn=> ")
        within(feed.stdout.readline().decode(), "resolved")
        crash(first)
        for message in "not sent", "another cluster", "another cluster":
            within(converse(terminal, "DROP TABLE kept;\n", "cairn=> "), message)
        feed.communicate(timeout=60)
        equal(1, feed.returncode)
    finally:
        os.close(terminal.fd)
        other.stop()


@test
def status_finds_a_lone_survivor_and_blames_only_ports_that_listen():
    cluster, elsewhere = LocalCluster().start("--secure"), temporary_directory()
    certs = f"--certs={cluster.directory}/certs"
    status = [CAIRN, "status", f"--port={cluster.port}", certs]
    cluster.stop()
    text = run_program(status, cwd=elsewhere)[1]
    within(text, "no node answers")
    not_within(text, "--nodes=")

    stranger = LocalCluster(nodes=1, port=cluster.port + 1).start()
    within(run_program(status, cwd=elsewhere)[1], "no node answers", "--nodes=3")
    node = spawn([CAIRND, f"--port={cluster.port + 2}", f"--data={cluster.directory}/n3", certs],
                 stderr=subprocess.DEVNULL)
    until("node 3 answers", lambda: "1 of 3 nodes up" in run_program(status, cwd=elsewhere)[1])
    node.kill()
    stranger.stop()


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
    within(cluster.cairn("cluster", "upgrade", status=1), "nothing was changed", "is not running")
    within(cluster.cairn("cluster", "level", status=1), f"127.0.0.1:{cluster.port + 1} ", "not every node answers")
    equal(before, state(stranger))
    for each in cluster, stranger:
        each.stop()


@slow
def backups_and_feeds_give_up_after_their_wait_without_a_majority():
    cluster = filled(LocalCluster(nodes=2).start())
    cluster.kill(2)

    def run(words):
        return run_program([CAIRN, *words, "--wait=1", f"--dir={cluster.directory}"], 25)

    with ThreadPoolExecutor() as pool:
        backup, feed = pool.map(run, [["backup", f"--to={temporary_directory()}/backup"], ["feed", "kept"]])
    equal((1, 1), (backup[0], feed[0]), backup[1] + feed[1])
    cluster.stop()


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
    cluster.start("--insecure")
    user = {"user": 65534} if os.getuid() == 0 else {}  # root can read everything
    stranger = spawn(["sleep", "600"], **user)
    Path(copy.directory, "n1.pid").write_text(f"{stranger.pid}\n")

    def run_in(each, *words, status):
        os.chmod(each.directory, 0o755)
        os.chmod(f"{each.directory}/n1/LOCK", 0)
        shutil.copy(CAIRN, each.directory)
        code, text = run_program(["./cairn", *words], cwd=each.directory, **user)
        equal(status, code, text)
        return text

    within(run_in(cluster, "sql", "-c", "SELECT 6 * 7", "--dir=.", status=0), "42")
    within(run_in(copy, "sql", "-c", "SELECT 6 * 7", "--dir=.", status=1), "this user cannot tell")
    within(run_in(copy, "cluster", "stop", "--dir=.", status=1), "this user cannot tell")
    os.symlink(".", f"{copy.directory}/data")
    within(run_in(copy, "sql", "-c", "SELECT 6 * 7", status=1), "this user cannot tell", "--port")
    within(run_in(copy, "sql", "-c", "SELECT 6 * 7", f"--port={cluster.port}", status=0), "42")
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
    within(cluster.cairn("sql", "--data=trial", "-c", "DROP TABLE kept", status=1), "(SQLSTATE 3D000)")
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
    within(cluster.cairn("cluster", "stop"), "started by hand")
    equal((None, None), (stranger.poll(), node.poll()))
    pid_file.write_text(f"{node.pid}\n")  # without a lock, as release 0.9 writes it
    within(cluster.cairn("cluster", "stop"), "node 1 stopped")
    equal(0, node.wait(30))
    stranger.send_signal(signal.SIGKILL)


@test
def a_number_from_another_pid_namespace_is_not_signalled():
    needs_linux("/proc")
    if not os.path.exists(f"/proc/{os.getpid()}/fd"):
        skip("/proc is not mounted")
    cluster, stranger = LocalCluster(nodes=1).start(), spawn(["sleep", "600"])
    files, pid = [Path(cluster.directory, name) for name in ("n1.pid", "n1/LOCK")], cluster.pid(1)
    try:
        for file in files:  # as a node in a container writes them; both stay locked
            file.write_text(f"{stranger.pid}\n")
        with ThreadPoolExecutor() as pool:
            for text in pool.map(lambda action: cluster.cairn("cluster", action, status=1), ["stop", "start"]):
                within(text, "cannot be identified")
        equal((None, f"{stranger.pid}\n"), (stranger.poll(), files[0].read_text()))
    finally:
        files[0].write_text(f"{pid}\n")
    within(cluster.cairn("cluster", "stop"), "node 1 stopped")
    stranger.kill()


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
