"""Flags are obeyed or refused, and QUIC says what it needs."""
import os
import re
import shlex

from cairntest.check import equal, fails, skip, test, within
from cairntest.ports import free_ports
from cairntest.processes import BUILD, CAIRN, CAIRND, Cluster, run_program, spawn, temporary_directory, until


@test
def every_command_refuses_the_flags_of_the_others():
    commands = re.findall(r"^  ([a-z]+(?: [a-z]+)?)", run_program([CAIRN, "help"])[1], re.M)
    takes = {}
    for command in commands:
        text, _, for_nodes = run_program([CAIRN, "help", *command.split()])[1].partition("Passed on")
        takes[command] = {re.sub("=$", "=1", flag) for flag in re.findall(r"^  (--[a-z-]+=?)", text, re.M)}
        if for_nodes:
            takes[command] |= {"--retention=30d", "--max-feature-level=8"}
    everything = set().union(*takes.values())
    assert {"--at=1", "--json", "--force", "--retention=30d"} < everything
    for command in commands:
        code, text = run_program([CAIRN, *command.split(), *everything])
        equal(2, code, text)
        foreign = {flag.partition("=")[0] for flag in everything - takes[command]}
        equal(foreign, set(re.findall("does not take (--[a-z-]+)", text)), command)


@test
def a_command_with_a_flag_of_another_does_nothing():
    backups = f"{temporary_directory()}/backups"
    with Cluster(nodes=1) as cluster:
        for flag in "--retention=30d", "--force", "--database=cairn":
            code, text = cluster.cairn("backup", f"--to={backups}", flag)
            equal((2, False), (code, os.path.exists(backups)), text)
        equal(2, cluster.cairn("cluster", "upgrade", "--max-feature-level=8")[0])


@test
def help_has_groups_and_an_example_that_each_command_accepts():
    listing = run_program([CAIRN, "help"])[1]
    within(listing, "\nData:\n  sql ", "\nBackup and recovery:\n  backup ")
    for command in re.findall(r"^  ([a-z]+(?: [a-z]+)?)", listing, re.M):
        text = run_program([CAIRN, "help", *command.split()])[1]
        example = re.search(f"^Example: cairn ({command}.*)", text, re.M)[1]
        for flag in re.findall("--[a-z-]+=?", example):
            within(text, f"  {flag}")
        equal((0, text), run_program([CAIRN, *shlex.split(example), "-h"]))


@test
def h_is_help_unless_a_host_follows():
    for short, long in (("-h", "help"), ("sql -h --port=1", "help sql"), ("version", "--version")):
        equal((0, run_program([CAIRN, *long.split()])[1]), run_program([CAIRN, *short.split()]))
    equal((0, run_program([CAIRND, "--help"])[1]), run_program([CAIRND, "-h"]))
    port = free_ports(1)
    for line in "-h localhost sql", "sql -h localhost", "sql -hlocalhost":
        within(run_program([CAIRN, *line.split(), "-p", str(port), "--nodes=1"])[1], f"localhost:{port}")


@test
def a_mistyped_command_gets_a_suggestion():
    for line, meant in (("stauts", ["status"]), ("clutser strat", ["cluster start"]), ("node drian 2", ["node drain"]),
                        ("nodes", ["node"]), ("psql", ["sql"]), ("SQL", ["sql"]), ("help bakup", ["backup"]),
                        ("hlep", ["help"]), ("resume", ["node resume", "region resume"]), ("frobnicate", []),
                        ("x" * 5000, []), ("range x", []), ("cluster info", ["cluster status"]), ("info", ["status"])):
        code, text = run_program([CAIRN, *line.split()])
        equal((2, meant), (code, re.findall(r"did you mean cairn (.*)\?", text)), line)


@test
def a_flag_of_a_similar_system_gets_a_suggestion():
    for program, line, meant in ((CAIRND, "--listen=:1", "--host="), (CAIRND, "--port=1 --peers a,b", "--join="),
                                 (CAIRND, "--name n1", "--node-id="), (CAIRND, "-addr :1", "--host="),
                                 (CAIRND, "--endpoint=a", "--host="), (CAIRN, "sql --endpoint a", "--host="),
                                 (CAIRN, "--endpoints=a,b kv get k", "--host="), (CAIRN, "status -addr a", "--host="),
                                 (CAIRN, "cluster start --listen=a", "--port="), (CAIRN, "feed --name=f --frob", None),
                                 (CAIRND, "--frob", None), (CAIRND, "-x", None), (CAIRND, "--data", None)):
        code, text = run_program([program, *line.split()])
        equal((2, [meant] if meant else []), (code, re.findall(r"did you mean (--[a-z-]+=)", text)), line)


@test
def cairnd_without_its_flags_prints_commands_that_start_a_cluster():
    directory, port = temporary_directory(), free_ports(2)
    for flags in [], [f"--port={port}"], ["--join="], [f"--port={port}", "--data=new", "--join", ""]:
        code, text = run_program([CAIRND, *flags], cwd=directory)
        lines = re.findall(r"(?m)^  cairnd (.*)", text)
        equal((2, 2, []), (code, len(lines), os.listdir(directory)), text)
    ports = {"9001": str(port), "9002": str(port + 1)}
    lines = [re.sub("900[12]", lambda found: ports[found[0]], line) for line in lines]
    nodes = [spawn([CAIRND, *line.split(), "--log-level=error"], cwd=directory) for line in lines]
    status = [CAIRN, "status", f"--port={port}", "--nodes=2"]
    until("both nodes are up", lambda: "2 of 2 nodes up" in run_program(status)[1])
    for node in nodes:
        node.kill()


@test
def durations_sizes_and_hosts_have_the_same_forms_everywhere():
    for program, flags in ((CAIRN, "--wait=2m --wait=3600 --ttl=999999999d --ttl=9 --round-trip=80ms --round-trip=80"),
                           (CAIRND, "--retention=7d --dead-after=1000000h --hang-timeout=0 --cache=2GB --cache=4096 "
                                    "--min-election-timeout=300ms --host=[::1]:9001")):
        equal(0, *run_program([program, *flags.split(), "--version"]))
    for program, flag, form in ((CAIRN, "--wait=2h", "1s to 1h"), (CAIRN, "--wait=0", "5m"), (CAIRN, "--ttl=1ms", "7d"),
                                (CAIRN, "--round-trip=1s", "300ms"), (CAIRN, "--host=[a:b]", "HOST:PORT"),
                                (CAIRN, "--host=http://127.0.0.1:1", "HOST:PORT"),
                                (CAIRND, "--retention=7", "7d"), (CAIRND, "--cache=1.5G", "512M"),
                                (CAIRND, "--min-election-timeout=1m", "5s"), (CAIRND, "--host=a:b", "HOST:PORT")):
        code, text = run_program([program, flag, "--version"])
        equal(2, code, text)
        within(text, "expected", form)
    address = f"127.0.0.1:{free_ports(1)}"
    node = spawn([CAIRND, f"--host={address}", f"--data={temporary_directory()}/n", "--found", "--retention=7d",
                  "--log-level=error"])
    until("the node serves", lambda: run_program([CAIRN, "sql", "-cSELECT", "-h", address])[0] == 0)
    node.kill()


@test
def a_refusal_names_what_to_use_instead():
    for line, hint in (("restore --until=1", "--at=TIME"), ("kv get a --revision=1", "kv watch"),
                       ("kv scan --from=a", "PREFIX"), ("recover d --to=x", "--output"),
                       ("backup ./b", "--to="), ("restore ./b", "--from="),
                       ("cert client u --to=x", "--output"), ("backup --to=x --database=d", "all databases")):
        code, text = run_program([CAIRN, *line.split()])
        equal(2, code, text)
        within(text, hint)


@test
def a_missing_or_malformed_argument_gives_the_exit_status_2():
    directory, port = temporary_directory(), free_ports(3)
    with open(f"{directory}/cluster", "w", encoding="utf-8") as record:  # a stopped cluster
        record.write(f"nodes=3 port={port} founders=3 founded=1\n\n")
    lines = ["cluster logs x", "cluster set", "cluster set clock_bound", "cluster set clock_bound soon",
             "cluster set color red", "cluster start --cache=plenty", "cluster start --regions=a,a", "status --dir=",
             "cluster start --round-trip=5", "cluster restart --engine=paper", "feed", "feed 1+1", "kv get",
             "kv get ''", "kv put a", "node drain", "node remove x", "node resume 0", "region evacuate",
             "region resume a,b", "range split", "range split /x/'", "range merge 1", "range transfer 1 x",
             "range move 1 2", "backup", "backup list", "restore", "restore --from=b --at=soon", "snapshot restore",
             "migrate a b", "recover", "cert client", "cert client a/b", "cert node a,b", "cert ca --ttl=99999d"]
    for line in lines:
        words = [word.replace("''", "") for word in line.split()]
        takes_no_directory = line.startswith(("backup list", "migrate", "recover", "status --dir"))
        directory_flag = [] if takes_no_directory else ["--dir=."]
        code, text = run_program([CAIRN, *words, *directory_flag], cwd=directory)
        equal(2, code, f"{line}: {text}")
        assert "does not take" not in text, f"{line}: {text}"
    equal(["cluster"], os.listdir(directory))


@test
def cluster_stop_refuses_the_address_of_another_cluster():
    cluster = Cluster(nodes=1)
    command = [CAIRN, f"--dir={cluster.directory}", "cluster"]
    equal(0, *run_program([*command, "start", "--nodes=1", f"--port={cluster.port}"]))
    for flag in (f"--port={cluster.port + 1}", "--host=192.0.2.1"):  # reserved for documentation
        code, text = run_program([*command, "stop", flag])
        equal(1, code, text)
        within(text, "--dir")
    for host in ("LOCALHOST", "0.0.0.0"):
        equal(0, *run_program([*command, "logs", f"--host={host}"]))
    code, text = run_program([*command, "stop", f"--port={cluster.port}"])
    equal((0, "node 1 stopped"), (code, text.strip()))


@test
def local_commands_count_nodes_from_the_first_port():
    cluster = Cluster()
    command = [CAIRN, f"--dir={cluster.directory}", "cluster"]
    equal(0, *run_program([*command, "start", f"--port={cluster.port}"]))
    text = run_program([*command, "status", f"--port={cluster.port + 1}"])[1]
    equal([str(cluster.port + k) for k in range(3)], re.findall(r"runs, pid \d+, port (\d+)", text))
    equal(1, *run_program([*command, "stop", f"--port={cluster.port + 2}", "--nodes=1"]))
    within(run_program([*command, "stop", "--nodes=1"])[1], "node 1 stopped", "node 3 keeps running")
    text = run_program([*command, "stop", "--nodes=1"])[1]
    equal(["node 2 keeps running", "node 3 keeps running"], text.splitlines())
    equal(["node 2 stopped", "node 3 stopped"], run_program([*command, "stop"])[1].splitlines())


@test
def quic_needs_secure_mode():
    code, text = run_program([f"{BUILD}/cairnd", "--transport=quic"])
    equal(2, code, text)
    within(text, "--transport=quic needs", "--certs=DIR")


@test
def the_default_build_refuses_quic_and_names_the_make_variable():
    with open(f"{BUILD}/cairnd", "rb") as program:
        if b"SSL_new_listener" in program.read():
            skip("built with QUIC=1")
    code, text = run_program([f"{BUILD}/cairnd", "--transport=quic", "--certs=none"])
    equal(2, code, text)
    within(text, "make QUIC=1")


@test
def a_node_that_is_out_of_sessions_says_so():
    for count in ("3", "3001", "many"):
        within(run_program([CAIRND, f"--max-connections={count}"])[1], "is not a value for --max-connections")
    with Cluster(nodes=1, flags=["--max-connections=5"]) as cluster, cluster[1].connect() as first:
        equal("5", first.query("CREATE ROLE app LOGIN; SHOW max_connections").value)
        with until("a second session", lambda: cluster[1].connect(user="app")):
            fails("53300", lambda: cluster[1].connect(user="app"))
            within(cluster.cairn("status")[1], "node 1 is out of SQL sessions: all 2 are in use")
            assert cluster[1].serves(), "a superuser is refused"
        until("the warning ends", lambda: "out of SQL sessions" not in cluster.cairn("status")[1])


@test
def a_node_without_standard_descriptors_stops_cleanly():
    node = Cluster(nodes=1)[1]
    for first, last in ((2, 2), (0, 2), (0, 1)):
        node.start(preexec_fn=lambda: os.closerange(first, last + 1)).await_serving().process.terminate()
        equal(0, node.await_end())
