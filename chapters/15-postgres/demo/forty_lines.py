"""forty_lines.py PORT - the least that psql takes for a database. It has a bug."""
import socket
import struct
import sys


def message(kind, body):
    """A type, a length that counts itself, and the body."""
    return kind + struct.pack("!i", 4 + len(body)) + body


READY = message(b"Z", b"I")


def one_row(text):
    column = b"you said\0" + struct.pack("!ihihih", 0, 0, 25, -1, -1, 0)  # type 25 is text
    return (message(b"T", struct.pack("!h", 1) + column)
            + message(b"D", struct.pack("!hi", 1, len(text)) + text)
            + message(b"C", b"SELECT 1\0"))


def serve(client):
    while len(client.recv(1024)) == 8:  # "Shall we encrypt?" Anything longer is the greeting.
        client.sendall(b"N")
    client.sendall(message(b"R", struct.pack("!i", 0)) + READY)  # no password needed
    while True:
        received = client.recv(1024)
        if received[:1] in (b"", b"X"):
            return
        if received[:1] == b"Q":
            words = received[5:].rstrip(b"\0").split()
            client.sendall(one_row(b" ".join(words)) + READY)


listener = socket.create_server(("127.0.0.1", int(sys.argv[1])))
print("listening", flush=True)
while True:
    connection, _ = listener.accept()
    with connection:
        serve(connection)
