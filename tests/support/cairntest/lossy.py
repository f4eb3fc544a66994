"""Secure clusters in a network namespace of their own, where nftables drops the packets between nodes.

Nodes reach each other at 127.0.0.1. SQL clients and metrics use 127.0.0.2, which loses nothing.
"""
from __future__ import annotations

import json
import os
import re
import socket
import ssl
import subprocess
import sys
from typing import Any

from cairntest import pgwire, processes
from cairntest.secure import run

CLIENT_HOST = "127.0.0.2"
BETWEEN_NODES = "ip saddr 127.0.0.1 ip daddr 127.0.0.1"
ENTERED = "--in-new-namespace"


def enter_namespace() -> None:
    """Restarts the program in a new network namespace. Without root, that needs user namespaces."""
    if ENTERED not in sys.argv:
        unshare = ["unshare", "--net"] + ([] if os.geteuid() == 0 else ["--map-root-user"])
        os.execvp("unshare", [*unshare, sys.executable, "-u", *sys.argv, ENTERED])
    sys.argv.remove(ENTERED)
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    if [name for _, name in socket.if_nameindex() if name != "lo" and "UP" in run("ip", "link", "show", name)]:
        sys.exit("this network namespace is in use")
    # With segmentation offload, nftables would see, and drop, TCP packets of 64 KB.
    run("ip", "link", "set", "lo", "up", "mtu", 1500, "gso_max_segs", 1)


def set_rules(*rules: str) -> None:
    """Replaces the rules for packets between nodes. They apply on arrival, so the sender gets no error."""
    body = "".join(f"{BETWEEN_NODES} {rule}\n" for rule in rules)
    script = ("table ip cairn\ndelete table ip cairn\n"
              f"table ip cairn {{\nchain input {{\ntype filter hook input priority 0\n{body}}}\n}}\n")
    subprocess.run(["nft", "-f", "-"], input=script, text=True, check=True)


def lose(percent: int) -> str:
    return f"numgen random mod 100 < {percent} counter drop"


def rule_counters() -> list[dict[str, int]]:
    """The packets and bytes of each counter in the rules, in order."""
    items = json.loads(run("nft", "-j", "list", "table", "ip", "cairn"))["nftables"]
    return [part["counter"] for item in items for part in item.get("rule", {}).get("expr", []) if "counter" in part]


def create_certificates(directory: str) -> str:
    for words in (["ca"], ["node"], ["client", "cairn"]):
        run(processes.CAIRN, "cert", *words, f"--certs={directory}")
    return directory


class LossyNode(processes.Node):
    def __init__(self, cluster: "LossyCluster", number: int, transport: str) -> None:
        super().__init__(cluster, number, f"{cluster.directory}/n{number}")
        self.transport, self.certs = transport, cluster.certs

    def command(self) -> list[str]:
        return [*super().command(), "--host=0.0.0.0", f"--certs={self.certs}", f"--transport={self.transport}"]

    def tls(self) -> ssl.SSLContext:
        context = ssl.create_default_context(cafile=f"{self.certs}/ca.crt")
        context.check_hostname = False
        context.load_cert_chain(f"{self.certs}/client.cairn.crt", f"{self.certs}/client.cairn.key")
        return context

    def connect(self, **settings: Any) -> pgwire.Connection:
        return pgwire.Connection(self.port, CLIENT_HOST, connect_timeout_s=60, tls=self.tls(), **settings)

    def metrics(self) -> dict[str, float]:
        with self.tls().wrap_socket(socket.create_connection((CLIENT_HOST, self.port), timeout=30)) as server:
            server.sendall(b"GET /metrics HTTP/1.1\r\nHost: cairn\r\nConnection: close\r\n\r\n")
            text = server.makefile().read()
        return {name: float(value) for name, value in re.findall(r"^(cairn_.*) (\S+)$", text, re.M)}

    def uses(self, transport: str, peer: "LossyNode") -> bool:
        """Whether the links of both traffic classes to the peer are up, and no link uses another transport."""
        metrics = self.metrics()
        links = {name: metrics.get(f'cairn_quic_links{{peer="127.0.0.1:{peer.port}",transport="{name}"}}', 0)
                 for name in ("quic", "tcp")}
        return links[transport] >= 2 and links[transport] == sum(links.values())


class LossyCluster(processes.Cluster):
    def __init__(self, nodes: int, transport: str, flags: tuple[str, ...] = ()) -> None:
        set_rules()
        super().__init__(nodes, flags)
        self.transport = transport
        self.certs = create_certificates(f"{self.directory}/certs")
        self.nodes = [LossyNode(self, number, transport) for number in range(1, nodes + 1)]

    def new_node(self) -> LossyNode:
        """A node that will join. It is not started."""
        node = LossyNode(self, len(self.nodes) + 1, self.transport)
        node.joins = True
        self.nodes.append(node)
        return node

    def cairn(self, *words: Any, deadline_s: float = 60.0) -> tuple[int, str]:
        code, text = super().cairn(*words, f"--certs={self.certs}", deadline_s=deadline_s)
        return code, text

    def await_links(self, transport: str | None = None) -> None:
        """Until each QUIC node uses this transport to all others; by default, the one that the other was given."""
        processes.until("the links have their transports", lambda: all(
            node.uses(transport or peer.transport, peer)
            for node in self.nodes for peer in self.nodes if node is not peer and node.transport == "quic"
        ), 60, every_s=0.2)
