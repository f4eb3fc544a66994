"""A cluster started with `cairn cluster start --secure`, and its clients."""
from __future__ import annotations

import contextlib
import os
from typing import Any, Iterator

from cairntest import etcd_tools, processes

ENV = {name: value for name, value in etcd_tools.ENV.items()
       if not name.startswith(("PG", "CAIRN_CERTS", "CAIRN_PASSWORD"))}


def run(*command: Any, status: int | None = 0, **variables: str) -> str:
    """Returns the output. A status of None accepts any failure."""
    code, text = processes.run_program(command, env={**ENV, **variables})
    assert code != 0 if status is None else code == status, f"{command}: exit status {code}: {text}"
    return str(text)


class SecureCluster:
    def __init__(self, nodes: int = 3) -> None:
        self.cluster = processes.Cluster(nodes)
        self.port = self.cluster.port
        self.certs = f"{self.cluster.directory}/certs"
        self.ca = f"{self.certs}/ca.crt"

    def cairn(self, *words: str, **options: Any) -> str:
        return run(processes.CAIRN, f"--dir={self.cluster.directory}", *words, **options)

    def start(self, *flags: str) -> str:
        return self.cairn("cluster", "start", f"--port={self.port}", f"--nodes={len(self.cluster.nodes)}",
                          *self.cluster.flags, *flags)

    def stop(self) -> None:
        self.cairn("cluster", "stop")

    def sql(self, text: str) -> str:
        return self.cairn("sql", "-c", text)

    def files(self, user: str) -> tuple[str, str]:
        """The user's certificate and key, which are created if they are missing."""
        stem = f"{self.certs}/client.{user}"
        if not os.path.exists(f"{stem}.crt"):
            self.cairn("cert", "client", user, f"--certs={self.certs}")
        return f"{stem}.crt", f"{stem}.key"

    def libpq(self, user: str = "cairn", password: str | None = None, node: int = 1) -> str:
        """A connection string. Without a password it uses a certificate."""
        proof = "sslcert={} sslkey={}".format(*self.files(user)) if password is None else f"password='{password}'"
        return (f"host=127.0.0.1 port={self.port + node - 1} dbname=cairn user={user} sslmode=verify-full "
                f"sslrootcert={self.ca} {proof}")

    def curl(self, path: str, *flags: str, certificate: str = "") -> str:
        """The body, followed by the HTTP status."""
        if certificate:
            flags += ("--cert", self.files(certificate)[0], "--key", self.files(certificate)[1])
        return run("curl", "-qsS", "-w", "%{http_code}", "--cacert", self.ca, *flags,
                   f"https://127.0.0.1:{self.port}{path}")

    def etcdctl(self, *words: str, certificate: str = "", status: int | None = 0) -> str:
        if certificate:
            words += ("--cert", self.files(certificate)[0], "--key", self.files(certificate)[1])
        return run("etcdctl", f"--endpoints=https://127.0.0.1:{self.port}", "--dial-timeout=30s",
                   "--command-timeout=30s", "--cacert", self.ca, *words, status=status)

    def logs(self) -> str:
        return "".join(node.log_text() for node in self.cluster.nodes)


@contextlib.contextmanager
def secure_cluster(nodes: int = 3) -> Iterator[SecureCluster]:
    cluster = SecureCluster(nodes)
    try:
        cluster.start("--secure")
        yield cluster
    finally:
        cluster.stop()
