"""Commands leave a user's files alone, expand a leading ~, and say what a new certificate is good for."""
import os
import shutil
from pathlib import Path

from cairntest.check import equal, test, within
from cairntest.local_cluster import LocalCluster
from cairntest.processes import BUILD, CAIRN, CAIRND, ROOT, run_program, temporary_directory

NOTES = "1 db1 db2\n"


def run(status, *command, **options):
    code, text = run_program(command, 60, **options)
    equal(status, code, f"{command}: {text}")
    return text


def refuses_to_replace(path, *command):
    path.parent.mkdir(exist_ok=True)
    path.write_text(NOTES)
    within(run(1, *command), f"{path} would be replaced")
    equal(NOTES, path.read_text())
    path.unlink()


@test
def a_new_cluster_or_node_replaces_no_file_and_is_not_founded_inside_a_node():
    cluster = LocalCluster(nodes=1)
    folder, port = Path(cluster.directory), f"--port={cluster.port}"
    for name in "cluster", "n1.pid", "n1.id", "n2.flags", "n2.flags.new", "n3.removed", "network", "regions":
        refuses_to_replace(folder / name, CAIRN, "cluster", "start", f"--dir={folder}", port, "--regions=a,b")
        equal([], os.listdir(folder))
    other = Path(temporary_directory())
    for name in "LOCK", "reserve", "spill", "engine/LOG":
        refuses_to_replace(other / name, CAIRND, f"--data={other}", port, "--found")

    (folder / "notes").write_text(NOTES)
    (folder / "cluster").touch()  # as a failed start of release 0.9 leaves it
    cluster.start("--cache=32M")
    refuses_to_replace(folder / "n2.id", CAIRN, "cluster", "add", f"--dir={folder}")
    cluster.stop()
    (folder / "cluster").unlink()  # the other records are recognized
    cluster.start("--cache=32M").stop()

    run(0, CAIRN, "recover", folder / "n1", f"--output={other}/recovered")
    for node in folder / "n1", other / "recovered":
        before = sorted(os.listdir(node))
        for command in ([CAIRN, "cluster", "start", f"--dir={node}"], [CAIRN, "cluster", "start", f"--dir={node}/a/b"],
                        [CAIRND, f"--data={node}/a", "--found"]):
            within(run(1, *command, port), "inside a node's data directory", f"--data={node.resolve()}")
        equal(before, sorted(os.listdir(node)))


@test
def folders_named_log_and_engine_do_not_make_a_node():
    folder, cluster = Path(temporary_directory()), LocalCluster(nodes=1)
    for name in "log", "engine":
        (folder / name).mkdir()
    for name in "LOCK", "log/survey.seg":
        (folder / name).write_text(NOTES)
    within(run(1, CAIRN, "recover", folder), "not the data directory")
    equal((NOTES, ["survey.seg"]), ((folder / "LOCK").read_text(), os.listdir(folder / "log")))
    try:
        run(0, CAIRN, "cluster", "start", f"--dir={folder}/db", "--nodes=1", f"--port={cluster.port}")
    finally:
        run(0, CAIRN, "cluster", "stop", f"--dir={folder}/db")


@test
def files_of_another_user_are_reported_as_unreadable_and_not_as_foreign():
    cluster, folder = LocalCluster(nodes=1).start("--cache=32M", "--insecure"), Path(temporary_directory())
    folder.chmod(0o755)
    (folder / "LOCK").write_text("1234\n")
    (folder / "LOCK").chmod(0)
    user = {"user": 65534, "group": 65534, "extra_groups": []} if os.getuid() == 0 else {}
    for program, *flags in (CAIRND, f"--data={folder}", "--found"), (CAIRN, "backup", f"--to={folder}"):
        copy = shutil.copy(program, folder)  # that user may not reach the build
        within(run(1, copy, *flags, f"--port={cluster.port}", cwd=folder, **user), "LOCK: Permission denied")
    cluster.stop()


@test
def a_leading_tilde_is_the_home_directory_unless_the_path_exists_as_written():
    cluster, here = LocalCluster(nodes=1), Path(temporary_directory())
    home = Path(cluster.directory)
    options = {"cwd": here, "env": {"PATH": os.environ["PATH"], "HOME": str(home)}}
    run(0, CAIRN, "cluster", "start", "--dir=~", "--nodes=1", f"--port={cluster.port}", **options)
    (home / "script").write_text("SELECT 6 * 7;")
    within(run(0, CAIRN, "sql", "--dir=~/", "--file=~/script", **options), "42")
    run(0, CAIRN, "backup", "--dir=~", "--to=~/backups", **options)
    run(0, CAIRN, "backup", "verify", "--from=~/backups", **options)
    within(run(1, CAIRND, "--data=~/n1", f"--port={cluster.port}", **options), f"{home}/n1 is in use")
    cluster.stop()
    run(0, CAIRN, "cert", "ca", "--certs=~/ca", **options)
    within(run(0, CAIRN, "cert", "node", "--certs=~/ca", "--output=~/db1", **options), f"{home}/db1/node.crt")
    within(run(2, CAIRN, "cert", "ca", "--certs=~no-such-user/ca", **options), "not a home directory")
    equal([], os.listdir(here))
    (here / "~/ca").mkdir(parents=True)
    within(run(0, CAIRN, "cert", "ca", "--certs=~/ca", **options), "warning: using ./~/ca", "created ./~/ca/ca.crt")

    # BARE and FINAL_BINS keep make from touching the build.
    make = [os.environ.get("MAKE", "make"), "-n", "-C", ROOT, "BARE=yes", "FINAL_BINS=Makefile", f"BIN={BUILD}"]
    within(run(0, *make, "run", "DIR=~/my db", **options), f'"{home}/my db"')
    within(run(0, *make, "uninstall", "DESTDIR=~/stage", **options), f'"{home}/stage/usr/local/')


@test
def a_new_certificate_is_reported_with_its_expiry_and_the_hosts_that_it_gains_and_loses():
    folder = temporary_directory()
    for ca in "ca", "other":
        within(run(0, CAIRN, "cert", "ca", f"--certs={ca}", cwd=folder), "expires 2")
    node = [CAIRN, "cert", "node", "--certs=ca", "--output=db1", "--force"]
    text = run(0, *node, "db1", "db1.example.com", "--ttl=365", cwd=folder)
    within(text, "in 365 seconds", "hosts: db1 db1.example.com localhost")
    assert "warning" not in text
    text = run(0, *node, "db1.example.com", cwd=folder)
    within(text, "no longer valid for db1;")
    equal(1, text.count("warning"))
    within(run(1, *node, "--certs=other", cwd=folder), "db1/ca.crt would not accept")
