"""A secure cluster whose caches and ranges are so small that a little work reaches the workers."""
import http.client
import json
import random
import re
import ssl

from cairntest import pgwire, processes, secure

TIMEOUT_S = 300  # it only ends a call that hangs
CHECK_INCOMPLETE = 3
# A node warms its cache only with loads that fit into half of it.
FLAGS = ["--cache=1536K", "--sql-memory=256M", "--range-size=1M", "--retention=2m", "--analyze-after=2s",
         "--min-election-timeout=2s", "--hang-timeout=0", "--leaders-apart"]


class CommandFailed(Exception):
    pass


def run(*command, **options):
    """Returns the output."""
    status, output = processes.run_program(command, TIMEOUT_S / processes.SLOW, **options)
    if status != 0:
        raise CommandFailed(f"exit status {status}: {output}")
    return output


class SecureNode(processes.Node):
    def connect(self, **_):
        return pgwire.Connection(self.port, tls=self.cluster.tls, timeout_s=TIMEOUT_S, connect_timeout_s=TIMEOUT_S)


class DrivenCluster(processes.Cluster):
    def __init__(self, nodes, engine):
        super().__init__(nodes)
        self.engine, self.certs = engine, f"{self.directory}/certs"
        self.flags = [*FLAGS, f"--engine={engine}", f"--certs={self.certs}"]
        self.nodes = [SecureNode(self, node.number, node.data) for node in self.nodes]
        self.expected_up = []
        for words in (["ca"], ["node"], ["client", "cairn"]):
            run(processes.CAIRN, "cert", *words, f"--certs={self.certs}")
        self.ca, self.certificate, self.key = (f"{self.certs}/{name}"
                                               for name in ("ca.crt", "client.cairn.crt", "client.cairn.key"))
        self.tls = ssl.create_default_context(cafile=self.ca)
        self.tls.check_hostname = False  # pgwire names no host
        self.tls.load_cert_chain(self.certificate, self.key)

    def start(self):
        for node in self.nodes:
            node.start()
        self.expected_up = [node.await_serving(TIMEOUT_S) for node in self.nodes]
        return self

    def start_node(self, node):
        """It does not wait, because a drained node serves nobody."""
        self.expected_up.append(node.start())

    def join(self):
        node = SecureNode(self, len(self.nodes) + 1, f"{self.directory}/joined")
        node.joins = True
        self.nodes.append(node)
        self.start_node(node)

    def check_alive(self):
        for node in self.expected_up:
            assert node.running, f"node {node.number} has ended with status {node.process.returncode}"

    def any_port(self):
        return random.choice(self.expected_up).port

    def command_line(self, *words):
        return [processes.CAIRN, *map(str, words), f"--certs={self.certs}", f"--port={self.port}",
                f"--nodes={len(self.nodes)}"]

    def command(self, *words):
        return run(*self.command_line(*words))

    def check(self):
        """An incomplete check may be repeated. It is incomplete if a node is down, or too busy to answer in time."""
        status, output = processes.run_program(self.command_line("check"), TIMEOUT_S / processes.SLOW)
        assert status in (0, CHECK_INCOMPLETE), f"cairn check: exit status {status}: {output}"
        if status != 0:
            raise CommandFailed(re.sub(r"checking range .*\n", "", output))

    def psql(self, *arguments, login=None, stdin=""):
        login = login or f"user=cairn sslcert={self.certificate} sslkey={self.key}"
        target = f"host=127.0.0.1 port={self.any_port()} dbname=cairn sslmode=verify-full sslrootcert={self.ca} {login}"
        return run("psql", "-XAtwq", "-v", "ON_ERROR_STOP=1", "-v", "VERBOSITY=verbose", *arguments, target,
                   env=secure.ENV, stdin=None, input=stdin.encode())

    def etcdctl(self, *words):
        return run("etcdctl", f"--endpoints=https://127.0.0.1:{self.any_port()}", f"--dial-timeout={TIMEOUT_S}s",
                   f"--command-timeout={TIMEOUT_S}s", f"--cacert={self.ca}", f"--cert={self.certificate}",
                   f"--key={self.key}", *words, env=secure.ENV)

    def web(self, path, body=None, read=http.client.HTTPResponse.read):
        """Returns what `read` takes from the response. With None, it hangs up after the request."""
        connection = http.client.HTTPSConnection("127.0.0.1", self.any_port(), context=self.tls, timeout=TIMEOUT_S)
        try:
            connection.request("GET" if body is None else "POST", path, None if body is None else json.dumps(body))
            if read is None:
                return None
            response = connection.getresponse()
            if response.status != 200:
                raise CommandFailed(f"HTTP status {response.status}: {response.read()}")
            return read(response)
        finally:
            connection.close()
