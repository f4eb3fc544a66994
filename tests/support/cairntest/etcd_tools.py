"""Clients of the etcd API, and a temporary etcd to compare with. Everything stays on 127.0.0.1."""
from __future__ import annotations

import base64
import contextlib
import http.client
import json
import os
import subprocess
from typing import Any, Iterator, Sequence

from cairntest import processes
from cairntest.ports import free_ports

# Clients must not use a proxy, or the settings that the user has for another cluster.
ENV = {name: value for name, value in os.environ.items()
       if not name.lower().endswith("_proxy") and not name.startswith(("ETCD", "KUBE"))}


def b64(data: str | bytes) -> str:
    return base64.b64encode(data.encode() if isinstance(data, str) else data).decode()


def ports_of(cluster: processes.Cluster) -> list[int]:
    return [node.port for node in cluster.nodes if node.running]


def urls(ports: Sequence[int]) -> str:
    return ",".join(f"http://127.0.0.1:{port}" for port in ports)


class Http(http.client.HTTPConnection):
    """One keep-alive connection."""

    def __init__(self, port: int) -> None:
        super().__init__("127.0.0.1", port, timeout=processes.READY_S)

    def ask(self, method: str, path: str, body: Any = None, **headers: str) -> tuple[int, bytes]:
        self.request(method, path, body, headers)
        response = self.getresponse()
        return response.status, response.read()

    def call(self, route: str, **request: Any) -> Any:
        """The JSON gateway's response or error."""
        return json.loads(self.ask("POST", f"/v3/{route}", json.dumps(request).encode())[1])

    def watch(self, **create: Any) -> Iterator[Any]:
        self.request("POST", "/v3/watch", json.dumps({"create_request": create}))
        return (json.loads(line)["result"] for line in self.getresponse())


def leader_port(ports: Sequence[int]) -> int:
    def leads(port: int) -> bool:
        with contextlib.suppress(OSError), contextlib.closing(Http(port)) as connection:
            status = connection.call("maintenance/status")
            return "leader" in status and bool(status["leader"] == status["header"]["member_id"])
        return False
    return int(processes.until("a leader", lambda: next(filter(leads, ports), None)))


def kill_leader(cluster: processes.Cluster) -> processes.Node:
    node: processes.Node = cluster[leader_port(ports_of(cluster)) - cluster.port + 1]
    node.kill()
    return node


def etcdctl_command(ports: Sequence[int], *words: str) -> list[str]:
    return ["etcdctl", f"--endpoints={urls(ports)}", "--dial-timeout=30s", "--command-timeout=30s", *words]


def etcdctl(ports: Sequence[int], *words: str, status: int = 0, stdin: str = "") -> str:
    code, text = processes.run_program(etcdctl_command(ports, *words), env=ENV, stdin=None, input=stdin.encode())
    assert code == status, f"etcdctl {words}: exit status {code}: {text}"
    return str(text)


@contextlib.contextmanager
def reference_etcd(count: int = 1) -> Iterator[dict[int, int]]:
    """A new etcd cluster: the client port and process ID of each member."""
    directory, base = processes.temporary_directory(), free_ports(2 * count)
    peers = {port: urls([port + count]) for port in range(base, base + count)}
    members = {port: processes.spawn(
        ["etcd", f"--name=m{port}", f"--data-dir={directory}/{port}", f"--listen-client-urls={urls([port])}",
         f"--advertise-client-urls={urls([port])}", f"--listen-peer-urls={peer}",
         f"--initial-advertise-peer-urls={peer}", "--initial-cluster=" + ",".join(f"m{p}={peers[p]}" for p in peers)],
        env=ENV, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) for port, peer in peers.items()}
    try:
        leader_port(list(members))
        yield {port: member.pid for port, member in members.items()}
    finally:
        for member in members.values():
            member.kill()
            member.wait()
