"""Reads the dashboard's documents."""
import contextlib
import json
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cairntest.processes import READY_S, Cluster, until

HOSTILE_KEY = "/101/1/'\"\\</script><img src=//example.org/x onerror=alert(1)>\u202e'"


def get(node, path):
    """(code, headers, body); (0, {}, b"") if the node does not listen."""
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{node.port}{path}", timeout=READY_S) as answer:
            return answer.status, answer.headers, answer.read()
    except urllib.error.HTTPError as answer:
        return answer.code, answer.headers, answer.read()
    except urllib.error.URLError:
        return 0, {}, b""


def await_document(node, what, holds):
    def look():
        document = json.loads(get(node, "/cluster.json")[2].decode())
        return document if holds(document) else None
    return until(what, look, every_s=0.1)


def partitionable_cluster():
    """(cluster, isolate), where isolate(*nodes) cuts exactly those nodes off from all others."""
    cluster = Cluster()
    rules = Path(cluster.directory, "rules")
    rules.write_text("")
    cluster.flags.append(f"--simulated-network={rules}")

    def isolate(*nodes):
        rules.write_text("".join(f"{node.port} {other.port} cut\n"
                                 for node in nodes for other in cluster.nodes if other is not node))
    return cluster, isolate


@contextlib.contextmanager
def lock_wait(holder_node, waiter_node, holding, waiting):
    """One session runs `holding` and stays connected; another waits in `waiting`. Yields their pids."""
    with ThreadPoolExecutor() as pool, waiter_node.connect() as waiter:
        with holder_node.connect() as holder:
            pids = [int(one.query("SELECT pg_backend_pid()").value) for one in (holder, waiter)]
            holder.run(holding)
            done = pool.submit(waiter.run, waiting)
            yield pids
        done.result()
