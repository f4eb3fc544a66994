"""Takes diagrams/dashboard.png from a real cluster that a fourth node has joined: `make screenshot`."""
from pathlib import Path

from cairntest.browser import Browser
from cairntest.processes import Cluster

WIDTH = 1280
SETUP = (
    "CREATE TABLE stones (id int PRIMARY KEY, name text, weight float8)",
    "CREATE TABLE trails (id int PRIMARY KEY, stone int)",
    "INSERT INTO stones SELECT i, md5(i::text), i % 97 FROM generate_series(1, 40000) i",
    "INSERT INTO trails SELECT i, i * 2 FROM generate_series(1, 20000) i",
    "SELECT pg_stat_statements_reset()",
)
WORKLOAD = (
    "SELECT name FROM stones WHERE id = {}",
    "UPDATE stones SET weight = weight + 1 WHERE id = {}",
    "SELECT count(*) FROM trails JOIN stones ON stones.id = stone WHERE trails.id < {}",
)


def wait_until_balanced(cluster: Cluster) -> None:
    status, output = cluster.cairn("cluster", "wait", "--wait=120", deadline_s=130)
    if status != 0:
        raise SystemExit(output)


def main() -> None:
    with Cluster(flags=["--range-size=1M"]) as cluster, cluster[1].connect() as sql, Browser(WIDTH) as browser:
        for statement in SETUP:
            sql.run(statement)
        wait_until_balanced(cluster)
        browser.call("/url", {"url": f"http://127.0.0.1:{cluster.port}/"})  # events are kept from now on
        browser.wait("document.querySelector('#tiles .tile')", "the ranges")
        cluster.add()
        wait_until_balanced(cluster)
        for number in range(1, 301):
            for statement in WORKLOAD:
                sql.run(statement.format(number))
        browser.call("/refresh", {})
        browser.wait("document.querySelector('#statements').textContent.includes('300')", "the statements")
        browser.wait("document.querySelector('#events').textContent.includes('node 4')", "the moves")
        # The picture ends below the first row of ranges.
        bottom = browser.script("return document.querySelector('#tiles .tile').getBoundingClientRect().bottom")
        browser.call("/goog/cdp/execute", {"cmd": "Emulation.setScrollbarsHidden", "params": {"hidden": True}})
        browser.call("/goog/cdp/execute", {"cmd": "Emulation.setDeviceMetricsOverride", "params": {
            "width": WIDTH, "height": round(bottom) + 8, "deviceScaleFactor": 1, "mobile": False}})
        browser.picture(str(Path(__file__).with_suffix(".png")))


if __name__ == "__main__":
    main()
