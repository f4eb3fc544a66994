"""Commands that fail over among the nodes of --host=A,B,C."""
import subprocess

from cairntest.check import equal, needs_linux, test, within
from cairntest.ports import free_ports
from cairntest.processes import CAIRN, CAIRND, run_program, spawn, temporary_directory, until

HOSTS = ("127.0.0.1", "127.0.0.2", "127.0.0.3")


@test
def feeds_backups_and_keys_outlast_the_first_of_several_hosts():
    def cairn(hosts, *words):
        return run_program([CAIRN, *words, f"--host={hosts}", f"--port={port}"])

    def write(statement):
        until(statement, lambda: cairn(HOSTS[1], "sql", "-c", statement)[0] == 0)

    needs_linux("loopback addresses beyond 127.0.0.1")
    port, directory = free_ports(2), temporary_directory()
    addresses = [f"{host}:{port}" for host in HOSTS]
    nodes = [spawn([CAIRND, f"--node-id={k}", f"--host={host}", f"--port={port}", f"--data={directory}/n{k}",
                    f"--found={','.join(addresses)}"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
             for k, host in enumerate(HOSTS, 1)]
    write("CREATE TABLE IF NOT EXISTS t (id int PRIMARY KEY)")
    until("the first node serves", lambda: cairn(HOSTS[0], "sql", "-c", "TABLE t")[0] == 0)
    feed = spawn([CAIRN, "feed", "t", f"--host={','.join(addresses)}", f"--port={port + 1}"],
                 stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    within(feed.stdout.readline().decode(), "resolved")
    nodes[0].kill()
    write("INSERT INTO t VALUES (1) ON CONFLICT DO NOTHING")
    assert any(b'"row":{"id":1}' in line for line in feed.stdout)
    within(feed.stderr.readline().decode(), "reconnecting")

    hosts = f"[{HOSTS[0]}]:{port},[{HOSTS[1]}]"
    equal(0, *cairn(hosts, "kv", "put", "a", "b"))
    equal(0, *cairn(hosts, "backup", f"--to={directory}/backups"))
    within(cairn(hosts, "restore", f"--from={directory}/backups")[1], "not empty")
    for given in hosts, addresses[1]:
        for line in "status", "node list", "range list", "cluster settings", "sql -cSELECT":
            equal(0, *cairn(given, *line.split()))
    within(cairn(hosts, "cluster", "stop")[1], "single --host")
    for rest in ("", ",", " 127.0.0.1", "127.0.0.1:", "127.0.0.1:65536", ",".join(HOSTS * 5)):
        for words in (("feed", "t"), ("backup", f"--to={directory}/backups"), ("kv", "get", "a"), ["sql"], ["status"]):
            code, text = cairn(f"{HOSTS[1]},{rest}", *words)
            equal(2, code, text)
            within(text, "expected HOST, HOST:PORT")
    for process in (feed, *nodes):
        process.kill()
