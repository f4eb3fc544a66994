"""Takes diagrams/manual/dashboard.png from a real cluster whose leader is killed under load: `make screenshot`."""
import time
from pathlib import Path

from cairntest.browser import Browser
from cairntest.processes import Cluster, Node

WIDTH = 1280
SETUP = (
    "CREATE TABLE stones (id int PRIMARY KEY, name text, weight float8)",
    "INSERT INTO stones SELECT i, md5(i::text), i % 97 FROM generate_series(1, 1000) i",
)


def read_rows(node: Node, seconds: float) -> None:
    end = time.monotonic() + seconds
    with node.connect() as sql:
        while time.monotonic() < end:
            sql.run("SELECT name FROM stones WHERE id = 7")


def main() -> None:
    with Cluster() as cluster, Browser(WIDTH) as browser:
        with cluster[1].connect() as sql:
            for statement in SETUP:
                sql.run(statement)
        read_rows(cluster[1], 10)  # the leaders settle
        leader = cluster.leader()
        watcher = cluster[leader.number % 3 + 1]
        browser.call("/url", {"url": f"http://127.0.0.1:{watcher.port}/"})
        read_rows(watcher, 35)
        leader.kill()
        read_rows(watcher, 22)
        browser.wait("document.querySelector('[data-mark=election]')", "the election")
        # The picture ends below the replica placement.
        bottom = browser.script("return document.querySelector('.of-map').getBoundingClientRect().bottom")
        browser.call("/goog/cdp/execute", {"cmd": "Emulation.setScrollbarsHidden", "params": {"hidden": True}})
        browser.call("/goog/cdp/execute", {"cmd": "Emulation.setDeviceMetricsOverride", "params": {
            "width": WIDTH, "height": round(bottom) + 16, "deviceScaleFactor": 1, "mobile": False}})
        browser.picture(str(Path(__file__).resolve().parents[1] / "manual/dashboard.png"))


if __name__ == "__main__":
    main()
