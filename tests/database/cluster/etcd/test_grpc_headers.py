"""gRPC's content type and deadline, as curl sends them."""
import re
from pathlib import Path

from cairntest.check import equal, test
from cairntest.processes import Cluster, run_program, until

CURL_STREAM_ERROR = 92


def put(node, content_type="application/grpc", timeout="60S"):
    """The call's gRPC status, or the HTTP status if it has none."""
    def status():
        code, text = run_program(["curl", "-qsi", "--http2-prior-knowledge", "--data-binary", f"@{request}",
                                  f"-Hgrpc-timeout:{timeout}", f"-Hcontent-type:{content_type}",
                                  f"http://127.0.0.1:{node.port}/etcdserverpb.KV/Put"])
        # curl 7.88 can discard a response that ends the stream before the request's body is sent.
        assert code in (0, CURL_STREAM_ERROR), f"curl exited with {code}"
        return re.search(r"grpc-status: (\d+)", text) or re.search(r"HTTP/2 (\d+)", text)

    request = Path(node.cluster.directory, "request")
    request.write_bytes(b"\0\0\0\0\3\x0a\1k")
    return int(until("curl shows a response", status)[1])


@test
def a_content_type_may_have_parameters_and_an_expired_deadline_gives_code_4():
    with Cluster(nodes=2) as cluster:
        for content_type, status in (("application/grpc;charset=utf-8", 0), ("application/grpc+proto; a=b", 0),
                                     ("application/grpc+json", 415), ("application/grpcx", 415), ("text/plain", 415)):
            equal(status, put(cluster[1], content_type), content_type)
        equal([4] * 2, [put(node, timeout="1n") for node in cluster.nodes])
        cluster[2].kill()
        until("node 1 is cut off", lambda: "cut off" in cluster[1].log_text())
        equal([4] * 3, [put(cluster[1], timeout=timeout) for timeout in ("1n", "20m", "300m")], "without a majority")
