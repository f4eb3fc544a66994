#!/usr/bin/env tests/support/python
"""make_fixture.py COMMIT: lets that release write the archives and expected.txt of fixtures/COMMIT.

It runs make.sql, writes until the engine has flushed, and then runs tail.sql, whose effects are only in the WAL of a
node that is killed. From 0.3 on it also writes keys, and a backup: a full one before tail.sql and an incremental one
after it. Run it once, when a release is made; a fixture never changes afterwards. Needs GNU tar.
"""
import subprocess
import sys
from pathlib import Path

import releases


def back_up(release: str, port: int) -> None:
    cairn = Path(releases.cairnd_of(release)).with_name("cairn")
    subprocess.run([cairn, "backup", f"--to={releases.FIXTURES / release / 'backup'}", f"--port={port}"], check=True)


def write_layout(release: str, layout: str) -> str:
    """Returns what the release answers to check.sql, after the archive is made."""
    engine, nodes = releases.LAYOUTS[layout]
    has_level_1 = release not in (releases.FORMAT_1, releases.LEVEL_0)
    backs_up = has_level_1 and layout == "three"
    with releases.cluster_of(release, nodes, [f"--engine={engine}"]) as cluster:
        releases.run_script(release, "make.sql", cluster[1])
        if has_level_1:
            releases.write_keys(cluster)
        if backs_up:
            back_up(release, cluster.port)
        if layout == engine:
            releases.truncate_log(cluster[1])
        releases.run_script(release, "tail.sql", cluster[1])
        if backs_up:
            back_up(release, cluster.port)
        for node in cluster.nodes:
            if layout == "killed":
                node.kill()
            else:
                node.stop()
        subprocess.run(["tar", "-cJf", releases.FIXTURES / release / f"{layout}.tar.xz", "-C", cluster.directory,
                        "--sparse", "--hole-detection=raw", "--sort=name", "--owner=0", "--group=0", "--numeric-owner",
                        "--exclude=LOG*", "--exclude=reserve", *(f"n{node.number}" for node in cluster.nodes)],
                       check=True)
        return releases.run_checks(release, cluster.start()[1])


def main(release: str) -> None:
    answers = {write_layout(release, layout) for layout in releases.LAYOUTS}
    assert len(answers) == 1, f"the layouts answer differently: {answers}"
    (releases.FIXTURES / release / "expected.txt").write_text(answers.pop())
    (releases.FIXTURES / release / "backup/LOCK").unlink(missing_ok=True)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])
