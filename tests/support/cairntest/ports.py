"""Ports on the loopback interface for the servers that a test starts."""
import os
import random
import socket

_offset = random.randrange(1 << 16)


def is_free(port: int) -> bool:
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("127.0.0.1", port))
            return True
        except OSError:
            return False


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def free_ports(count: int) -> int:
    """The first of `count` consecutive free ports, below the range from which the system picks its own.

    Ports are assigned in rotation, because one that looks free may belong to a server that is yet to start.
    """
    global _offset
    first, last = map(int, os.environ.get("CLUSTER_PORTS", "22000-22999").split("-"))
    for _ in range(1000):
        base = first + _offset % (last + 1 - first)
        _offset += count
        if base + count <= last + 1 and all(is_free(base + k) for k in range(count)):
            return base
    raise OSError(f"no free ports in {first}-{last}")


def free_port_list(count: int) -> list[int]:
    base = free_ports(count)
    return list(range(base, base + count))
