"""`cairn backup` and `cairn restore` beside pg_dump and pg_restore on PostgreSQL: make bench-backup.

Both systems hold the same table with a primary key. Its size is that of the rows as COPY text; they compress to
about a third. All writes are synced. The run fails unless each restored table has the digest of the original.
"""
import argparse
import os
import subprocess
import time

from cairntest import pgwire, postgres, processes
from support import peer_servers as servers
from support.peer_servers import peak_mib

ROW_BYTES, CACHE_MIB = 250, 256
LOAD_ROWS = 20000
TIMEOUT_S = 3600
BACKUP, SIZE, RESTORE = "full backup, s", "full backup, MB", "restore, s"
ROW = ("i, i % 1000, md5(i::text) || md5((-i)::text), md5(i || 'a') || md5(i || 'b'), "
       "rpad('order ' || i, 107, ' shipped to the customer')")
DIGEST = "SELECT count(*), sum(hashtext(concat_ws(',', id, account, token, signature, note))) FROM t"


def query(port: int, text: str) -> str:
    with pgwire.Connection(port, timeout_s=TIMEOUT_S) as sql:
        return str(sql.query(text).rows)


def load(port: int, rows: int) -> str:
    """Returns the digest."""
    query(port, "CREATE TABLE t (id bigint PRIMARY KEY, account int, token text, signature text, note text)")
    for first in range(1, rows + 1, LOAD_ROWS):
        query(port, f"INSERT INTO t SELECT {ROW} FROM generate_series({first}, {min(rows, first + LOAD_ROWS - 1)}) i")
    query(port, "ANALYZE t")
    digest = query(port, DIGEST)
    assert f"'{rows}'" in digest, digest
    return digest


def measure(name: str, command: list[str], output: str = "") -> float:
    start, peak = time.monotonic(), 0.0
    child = processes.spawn(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
    while child.poll() is None:
        peak = max(peak, peak_mib(child.pid))
        time.sleep(0.01)
    seconds = time.monotonic() - start
    assert child.returncode == 0, f"{name}: {child.stderr.read()}"
    size = f"{os.path.getsize(output) / 1e6:.1f} MB" if output else ""
    print(f"| {name} | {seconds:.2f} s | {peak:.0f} MiB | {size} |")
    return seconds


def run_postgres(directory: str, rows: int) -> dict[str, float]:
    def tool(name: str, port: int, *words: str) -> list[str]:
        return [postgres.program(name), "-d", f"postgresql://cairn@127.0.0.1:{port}/cairn", *words]

    dump = f"{directory}/dump"
    with servers.postgres(f"shared_buffers={CACHE_MIB}MB") as source:
        digest = load(source.port, rows)
        query(source.port, "CHECKPOINT")
        plain_s = measure("pg_dump -Fc -Z0", tool("pg_dump", source.port, "-Fc", "-Z0", "-f", dump), dump)
        dump_s = measure("pg_dump -Fc", tool("pg_dump", source.port, "-Fc", "-f", dump), dump)
    with servers.postgres(f"shared_buffers={CACHE_MIB}MB") as target:
        restore_s = measure("pg_restore", tool("pg_restore", target.port, dump))
        assert query(target.port, DIGEST) == digest, "pg_restore changed the table"
    return {BACKUP: dump_s, SIZE: os.path.getsize(dump) / 1e6, RESTORE: restore_s, "uncompressed dump, s": plain_s}


def run_cairn(directory: str, rows: int, nodes: int) -> dict[str, float]:
    with servers.cairn(nodes, f"--cache={CACHE_MIB}M") as source:
        load(source.port, rows)
        backup = [processes.CAIRN, "backup", f"--to={directory}", f"--port={source.port}"]
        backup_s = measure("cairn backup", backup, f"{directory}/000001.backup")
        for first in range(0, rows, 100 * LOAD_ROWS):
            query(source.port, "UPDATE t SET account = -1 "
                               f"WHERE id % 100 = 0 AND id > {first} AND id <= {first + 100 * LOAD_ROWS}")
        incremental_s = measure("cairn backup, 1% changed", backup, f"{directory}/000002.backup")
        digest = query(source.port, DIGEST)
    measure("cairn backup verify", [processes.CAIRN, "backup", "verify", directory])
    with servers.cairn(nodes, f"--cache={CACHE_MIB}M") as target:
        restore_s = measure("cairn restore",
                            [processes.CAIRN, "restore", f"--from={directory}", f"--port={target.port}"])
        print(f"| largest node during the restore | | {max(map(peak_mib, target.pids)):.0f} MiB | |")
        assert query(target.port, DIGEST) == digest, "cairn restore changed the table"
    return {BACKUP: backup_s, SIZE: os.path.getsize(f"{directory}/000001.backup") / 1e6, RESTORE: restore_s,
            "incremental backup of 1% of the rows, s": incremental_s}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--mb", type=int, default=1000, help="size of the table")
    parser.add_argument("--nodes", type=int, default=1, help="of each Cairn cluster")
    parser.add_argument("--alone", action="store_true", help="without PostgreSQL")
    options = parser.parse_args()
    rows = options.mb * 1000000 // ROW_BYTES
    print(f"{rows} rows, {options.mb} MB, nodes: {options.nodes}\n")
    print("| command | time | peak memory | file |\n|---|---|---|---|")
    if not options.alone:
        theirs = run_postgres(processes.temporary_directory(), rows)
        processes.clean_up()
    ours = run_cairn(processes.temporary_directory(), rows, options.nodes)
    print("\ncontents verified")
    if not options.alone:
        print(f"backup / pg_dump -Fc: {ours[BACKUP] / theirs[BACKUP]:.2f}; "
              f"restore / pg_restore: {ours[RESTORE] / theirs[RESTORE]:.2f}")


if __name__ == "__main__":
    main()
