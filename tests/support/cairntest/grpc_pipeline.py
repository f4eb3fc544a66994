"""Just enough gRPC to send etcd requests by the hundred thousand, which stock clients do too slowly.

Requests are buffered until a response is awaited. There is no flow control: send at most 64 KiB at a time, and
receive at most 2 GiB in all. Response headers are not decoded, so a failed call is only known to have no message.
"""
from __future__ import annotations

import socket
import struct
from typing import Iterable

DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM = ACK = 1
END_HEADERS = INITIAL_WINDOW_SIZE = 4
FRAME_MAX, WINDOW_MAX = 16_384, 2**31 - 1


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number: int, value: int | bytes) -> bytes:
    """One field of a protobuf message."""
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    return varint(number << 3 | 2) + varint(len(value)) + value


class Connection:
    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=600)
        self.input = self.socket.makefile("rb")
        self.output = bytearray(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.last_stream = -1
        self.unread: dict[int, bytearray] = {}  # of the streams that have had data and are open
        self.write_frame(SETTINGS, 0, 0, struct.pack("!HI", INITIAL_WINDOW_SIZE, WINDOW_MAX))
        self.write_frame(WINDOW_UPDATE, 0, 0, struct.pack("!I", WINDOW_MAX - 65_535))

    def __enter__(self) -> "Connection":
        return self

    def __exit__(self, *_: object) -> None:
        self.input.close()
        self.socket.close()

    def write_frame(self, kind: int, flags: int, stream: int, body: bytes) -> None:
        self.output += struct.pack("!IBI", len(body) << 8 | kind, flags, stream) + body

    def read_frame(self) -> tuple[int, int, int, bytes]:
        if self.output:
            self.socket.sendall(self.output)
            self.output.clear()
        head, flags, stream = struct.unpack("!IBI", self.input.read(9))
        return head & 255, flags, stream, self.input.read(head >> 8)

    def open(self, method: str) -> int:
        """Starts a call such as "KV/Put", and returns its stream. The headers are HPACK literals."""
        headers = {":method": "POST", ":scheme": "http", ":path": f"/etcdserverpb.{method}",
                   "content-type": "application/grpc"}
        block = "".join(f"\0{len(name):c}{name}{len(value):c}{value}" for name, value in headers.items())
        self.last_stream += 2
        self.write_frame(HEADERS, END_HEADERS, self.last_stream, block.encode())
        return self.last_stream

    def send(self, stream: int, messages: Iterable[bytes]) -> None:
        data = b"".join(struct.pack("!BI", 0, len(message)) + message for message in messages)
        for start in range(0, len(data), FRAME_MAX):
            self.write_frame(DATA, 0, stream, data[start:start + FRAME_MAX])

    def call(self, method: str, request: bytes) -> None:
        stream = self.open(method)
        self.send(stream, [request])
        self.write_frame(DATA, END_STREAM, stream, b"")

    def receive(self, count: int) -> list[bytes]:
        """At least `count` messages, from any streams."""
        messages: list[bytes] = []
        while len(messages) < count:
            kind, flags, stream, body = self.read_frame()
            assert kind not in (RST_STREAM, GOAWAY), f"stream {stream} is closed: {body!r}"
            if kind in (SETTINGS, PING) and not flags & ACK:
                self.write_frame(kind, ACK, 0, body if kind == PING else b"")
            elif kind == HEADERS and flags & END_STREAM:
                assert self.unread.pop(stream, None) is not None, f"the call on stream {stream} failed"
            elif kind == DATA:
                data = self.unread.setdefault(stream, bytearray())
                data += body
                while len(data) >= (end := 5 + int.from_bytes(data[1:5], "big")):
                    messages.append(bytes(data[5:end]))
                    del data[:end]
        return messages

    def await_goaway(self) -> bytes:
        """The reason that the server gives."""
        while (frame := self.read_frame())[0] != GOAWAY:
            pass
        return frame[3][8:]
