"""An OTLP/HTTP receiver for tests. Run as a program, it decodes a request with OpenTelemetry's own Python package."""
import collections
import http.server
import socket
import sys
import threading

from cairntest.ports import free_ports

Span = collections.namedtuple("Span", "node trace id parent name kind start end failed attributes")


def fields(data):
    """A protobuf message as {field number: [values]}."""
    found, at = collections.defaultdict(list), 0

    def varint():
        nonlocal at
        value = shift = 0
        while True:
            value, shift, at = value | (data[at] & 127) << shift, shift + 7, at + 1
            if data[at - 1] < 128:
                return value
    while at < len(data):
        number, wire_type = divmod(varint(), 8)
        if wire_type == 0:
            found[number].append(varint())
            continue
        size = varint() if wire_type == 2 else 8
        value, at = data[at:at + size], at + size
        found[number].append(value if wire_type == 2 else int.from_bytes(value, "little"))
    return found


def attributes(messages):
    pairs = [(pair[1][0].decode(), fields(pair[2][0])) for pair in map(fields, messages)]
    return {key: value[1][0].decode() if value[1] else value[3][0] for key, value in pairs}


def decode(body):
    of_node = fields(fields(body)[1][0])
    node = int(attributes(fields(of_node[1][0])[1])["service.instance.id"])
    return [Span(node, s[1][0].hex(), s[2][0].hex(), b"".join(s[4]).hex(), s[5][0].decode(), s[6][0], s[7][0], s[8][0],
                 bool(s[15]), attributes(s[9])) for s in map(fields, fields(of_node[2][0])[2])]


def decode_with_reference(body):
    from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest

    def values(pairs):
        return {pair.key: getattr(pair.value, pair.value.WhichOneof("value")) for pair in pairs}
    request = ExportTraceServiceRequest.FromString(body)
    request.DiscardUnknownFields()
    assert request.ByteSize() == len(body), "the request has fields that OTLP does not define"
    return [Span(int(values(node.resource.attributes)["service.instance.id"]), s.trace_id.hex(), s.span_id.hex(),
                 s.parent_span_id.hex(), s.name, s.kind, s.start_time_unix_nano, s.end_time_unix_nano,
                 s.status.code == s.status.STATUS_CODE_ERROR, values(s.attributes))
            for node in request.resource_spans for scope in node.scope_spans for s in scope.spans]


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        size = int(self.headers["Content-Length"])
        body = self.rfile.read(size)
        valid = (self.path, self.headers["Content-Type"], len(body)) == ("/v1/traces", "application/x-protobuf", size)
        if valid:
            self.server.bodies.append(body)
        self.send_response(200 if valid else 400)
        self.end_headers()

    def log_message(self, *_):
        pass


class Collector(http.server.HTTPServer):
    """Refuses connections until stall() or serve() is called."""

    def __init__(self):
        super().__init__(("127.0.0.1", free_ports(1)), Handler, bind_and_activate=False)
        self.server_bind()
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 0)  # or the port would still look free
        self.flag = f"--otlp-endpoint=http://127.0.0.1:{self.server_port}"
        self.bodies = []

    def stall(self):
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.server_activate()
        return self

    def serve(self):
        self.stall()
        threading.Thread(target=self.serve_forever, daemon=True).start()
        return self

    def spans(self):
        return [span for body in list(self.bodies) for span in decode(body)]


if __name__ == "__main__":
    print(ascii(decode_with_reference(sys.stdin.buffer.read())))
