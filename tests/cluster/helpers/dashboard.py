"""Reads the dashboard's documents."""
import json
import urllib.request

from cairntest.processes import READY_S, until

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
