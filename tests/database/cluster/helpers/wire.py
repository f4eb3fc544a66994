"""Sends raw messages of the PostgreSQL protocol."""
import time

from cairntest import pgwire
from cairntest.pgwire import message

TIMEOUT_S = 120


def copy(connection, table, rows):
    data = "".join("\t".join(map(str, row)) + "\n" for row in rows).encode()
    chunks = b"".join(pgwire.message(b"d", data[at:at + 65536]) for at in range(0, len(data), 65536))
    connection.deadline = time.monotonic() + TIMEOUT_S
    connection.send(pgwire.message(b"Q", f"COPY {table} FROM STDIN\0".encode()) + chunks + pgwire.message(b"c"))
    return connection._answers(TIMEOUT_S)[-1].count


def query(text):
    return message(b"Q", text + b"\0")


def exchange(client, data=b""):
    """The bodies of the replies by type, up to ReadyForQuery or a fatal error."""
    replies = {}
    if data:
        client.send(data)
    while b"Z" not in replies and b"SFATAL" not in replies.get(b"E", b""):
        kind, body = client.receive()
        replies.setdefault(kind, bytearray()).extend(body)
    return {kind: bytes(body) for kind, body in replies.items()}
