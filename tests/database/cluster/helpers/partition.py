"""A cluster whose nodes reach each other only through TCP proxies, which can partition them.

Unlike with --simulated-network, the nodes take no part in the fault: their connections stay open and fall silent.
It needs Linux's /proc, to tell which node has opened a connection.
"""
import contextlib
import socket
import threading
from pathlib import Path

from cairntest.ports import free_ports
from cairntest.processes import CAIRND, Cluster, Node


class ProxiedNode(Node):
    def __init__(self, cluster, number):
        super().__init__(cluster, number, f"{cluster.directory}/n{number}")
        self.listener = socket.create_server(("127.0.0.1", free_ports(1)))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"

    def command(self):
        return [CAIRND, f"--node-id={self.number}", f"--port={self.port}", f"--data={self.data}",
                f"--advertise={self.address}", f"--found={','.join(node.address for node in self.cluster.nodes)}",
                *self.cluster.flags]

    def has_socket(self, inode):
        for descriptor in Path(f"/proc/{self.process.pid}/fd").glob("*") if self.running else []:
            with contextlib.suppress(OSError):
                if str(descriptor.readlink()) == f"socket:[{inode}]":
                    return True
        return False


class ProxiedCluster(Cluster):
    def __init__(self):
        super().__init__()
        self.nodes = [ProxiedNode(self, node.number) for node in self.nodes]
        self.isolated, self.changed = None, threading.Condition()
        for node in self.nodes:
            threading.Thread(target=self.accept, args=(node,), daemon=True).start()

    def __exit__(self, *arguments):
        super().__exit__(*arguments)
        self.isolate(None)
        for node in self.nodes:
            node.listener.shutdown(socket.SHUT_RDWR)
            node.listener.close()

    def isolate(self, node):
        """Holds back all traffic between this node and the others; None heals. Clients still reach every node."""
        with self.changed:
            self.isolated = node
            self.changed.notify_all()

    def source_of(self, connection):
        """The node that has opened the connection; None for a client."""
        ends = [f"0100007F:{address[1]:04X}" for address in (connection.getpeername(), connection.getsockname())]
        rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()]
        return next((node for row in rows if row[1:3] == ends for node in self.nodes if node.has_socket(row[9])), None)

    def accept(self, target):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.relay, args=(target.listener.accept()[0], target), daemon=True).start()

    def relay(self, incoming, target):
        with contextlib.suppress(OSError), incoming, socket.create_connection(("127.0.0.1", target.port)) as outgoing:
            source = self.source_of(incoming)
            link = [source, target] if source not in (None, target) else []
            replies = threading.Thread(target=self.forward, args=(outgoing, incoming, link), daemon=True)
            replies.start()
            self.forward(incoming, outgoing, link)
            replies.join()

    def forward(self, reader, writer, link):
        with contextlib.suppress(OSError):
            writer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                data = reader.recv(65536)
                with self.changed:
                    self.changed.wait_for(lambda: self.isolated not in link)
                if not data:
                    break
                writer.sendall(data)
        with contextlib.suppress(OSError):
            writer.shutdown(socket.SHUT_RDWR)
