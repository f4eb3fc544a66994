"""Runs etcd clients in the background, also through a failover."""
import subprocess
import tempfile

from cairntest.check import equal
from cairntest.etcd_tools import ENV, Http, leader_port, ports_of
from cairntest.processes import READY_S, spawn, until


class Background:
    def __init__(self, command, stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL, env=ENV):
        self.output = tempfile.NamedTemporaryFile()
        self.process = spawn(command, stdin=stdin, stdout=self.output, stderr=stderr, env=env)

    def words(self):
        with open(self.output.name) as file:
            return file.read().split()

    def stop_after(self, word):
        until(f"{self.process.args} prints {word}", lambda: word in " ".join(self.words()))
        self.process.terminate()
        self.process.wait()
        return self.words()


def run_client_with_failover(cluster, command, **env):
    """The client gets the port of a follower, prints a line when the leader is to die, and reads one afterwards."""
    leader = leader_port(ports_of(cluster))
    follower = next(port for port in ports_of(cluster) if port != leader)
    client = Background([*command, str(follower)], stdin=subprocess.PIPE, stderr=None, env=ENV | env)
    until("the client is ready", lambda: client.words() or client.process.poll() is not None)
    victim = cluster[leader - cluster.port + 1]
    victim.kill()
    try:
        until("a read succeeds", lambda: "header" in Http(follower).call("kv/range", key="eA=="))
        client.process.communicate(b"\n", READY_S)
    finally:
        victim.start().await_serving()
    equal((0, ["ready", "done"]), (client.process.returncode, client.words()))
