"""One put whose events add up to more than the node's buffers hold, for clients that keep reading."""
import contextlib
import http.client
import json
from concurrent.futures import ThreadPoolExecutor

from cairntest.check import equal, slow
from cairntest.etcd_tools import Http, b64
from cairntest.grpc_pipeline import Connection, field
from cairntest.processes import Cluster

VALUE = "v" * 1_000_000


@slow
def a_large_put_reaches_800_grpc_watches():
    with Cluster(1) as cluster, contextlib.ExitStack() as stack:
        connections = [stack.enter_context(Connection(cluster[1].port)) for _ in range(40)]
        for connection in connections:
            for _ in range(20):
                connection.send(connection.open("Watch/Watch"), [field(1, field(1, b"k"))])
            connection.receive(20)

        Http(cluster[1].port).call("kv/put", key=b64("k"), value=b64(VALUE))

        def count_events(connection):
            return sum(message.endswith(VALUE.encode()) for message in connection.receive(20))
        with ThreadPoolExecutor(len(connections)) as pool:
            equal(800, sum(pool.map(count_events, connections)))


@slow
def a_large_put_reaches_600_rest_watches():
    with Cluster(1) as cluster, contextlib.ExitStack() as stack:
        responses = []
        for _ in range(600):
            connection = http.client.HTTPConnection("127.0.0.1", cluster[1].port, timeout=600)
            stack.callback(connection.close)
            connection.request("POST", "/v3/watch", json.dumps({"create_request": {"key": b64("k")}}))
            responses.append(connection.getresponse())
            assert json.loads(responses[-1].readline())["result"]["created"]

        Http(cluster[1].port).call("kv/put", key=b64("k"), value=b64(VALUE))

        encoded = b64(VALUE).encode()
        with ThreadPoolExecutor(len(responses)) as pool:
            equal(600, sum(pool.map(lambda response: encoded in response.readline(), responses)))
