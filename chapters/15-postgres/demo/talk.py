"""talk.py PORT MESSAGE... - sends the messages in one piece, says goodbye, and prints the answers.

A MESSAGE is "Q text" (Query), "run text" (Parse, Bind and Execute), "S" (Sync) or "raw HEX"."""
import socket
import struct
import sys

NAMES = {"1": "ParseComplete", "2": "BindComplete", "C": "CommandComplete", "D": "DataRow", "E": "ErrorResponse",
         "I": "EmptyQueryResponse", "N": "NoticeResponse", "T": "RowDescription", "Z": "ReadyForQuery"}


def message(kind, body):
    return kind + struct.pack("!i", 4 + len(body)) + body


def encoded(argument):
    kind, _, text = argument.partition(" ")
    if kind == "raw":
        return bytes.fromhex(text)
    return {"Q": message(b"Q", text.encode() + b"\0"), "S": message(b"S", b""),
            "run": message(b"P", b"\0" + text.encode() + bytes(3)) + message(b"B", bytes(8)) + message(b"E", bytes(5))}[kind]


def answers(stream):
    while len(header := stream.read(5)) == 5:
        yield chr(header[0]), stream.read(struct.unpack("!i", header[1:])[0] - 4)


def gist(kind, body):
    """Of rows and their descriptions only the first column."""
    if kind in "EN":
        return b" ".join(field[1:] for field in body.split(b"\0") if field[:1] in (b"S", b"M"))
    if kind == "D":
        return body[6:6 + int.from_bytes(body[2:6], "big", signed=True)]
    return body[2 if kind == "T" else 0:].split(b"\0")[0]


with socket.create_connection(("127.0.0.1", int(sys.argv[1]))) as server:
    server.sendall(message(b"", struct.pack("!hh", 3, 0) + b"user\0reader\0\0"))
    coming = answers(server.makefile("rb"))
    next(kind for kind, _ in coming if kind == "Z")
    server.sendall(b"".join(map(encoded, sys.argv[2:])) + message(b"X", b""))
    for kind, body in coming:
        print(f"{kind} {NAMES.get(kind, ''):<16} {gist(kind, body).decode()}".rstrip())
