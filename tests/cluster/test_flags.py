"""Every abbreviation of a flag that a release accepted is still accepted, and QUIC says what it needs."""
import os

from cairntest.check import equal, fails, skip, test, within
from cairntest.processes import BUILD, CAIRND, Cluster, run_program, until

# One string for each release.
RELEASED = {
    "cairn": ["port=1 host=h nodes=1 dir=d engine=mem command=c help",
              "port=1 host=h nodes=1 dir=d command=c wait=1 force engine=mem range-size=1M range-load=1 dead-after=1s "
              "retention=1s cache=1M sql-memory=1M log-level=warn leaders-apart help"],
    "cairnd": ["node-id=1 port=1 data=d join=h:1 host=h advertise=h:1 engine=mem log-level=warn help",
               "node-id=1 port=1 data=d found join=h:1 host=h advertise=h:1 locality=zone=a engine=mem log-level=warn "
               "insecure cache=1M sql-memory=1M sql-disk=1M analyze-after=1s retention=1s range-size=1M range-load=1 "
               "leaders-apart dead-after=1s placed-by-hand help"],
}


def abbreviations(flags):
    for flag in flags:
        name, sign, value = flag.partition("=")
        for length in range(1, len(name) + 1):
            if sum(other.startswith(name[:length]) for other in flags) == 1:
                yield f"--{name[:length]}{sign}{value}"


@test
def released_abbreviations_of_flags_are_accepted():
    for program, releases in RELEASED.items():
        for word in sorted({word for flags in releases for word in abbreviations(flags.split())}):
            code, text = run_program([f"{BUILD}/{program}", word, "--version"])
            equal(0, code, f"{program} {word}: {text}")


@test
def quic_needs_secure_mode():
    code, text = run_program([f"{BUILD}/cairnd", "--transport=quic"])
    equal(2, code, text)
    within(text, "--transport=quic needs", "--certs=DIR")


@test
def the_default_build_refuses_quic_and_names_the_make_variable():
    with open(f"{BUILD}/cairnd", "rb") as program:
        if b"SSL_new_listener" in program.read():
            skip("built with QUIC=1")
    code, text = run_program([f"{BUILD}/cairnd", "--transport=quic", "--certs=none"])
    equal(2, code, text)
    within(text, "make QUIC=1")


@test
def a_node_that_is_out_of_sessions_says_so():
    for count in ("3", "3001", "many"):
        within(run_program([CAIRND, f"--max-connections={count}"])[1], "is not a value for --max-connections")
    with Cluster(nodes=1, flags=["--max-connections=5"]) as cluster, cluster[1].connect() as first:
        equal("5", first.query("CREATE ROLE app LOGIN; SHOW max_connections").value)
        with until("a second session", lambda: cluster[1].connect(user="app")):
            fails("53300", lambda: cluster[1].connect(user="app"))
            within(cluster.cairn("status")[1], "node 1 is out of SQL sessions: all 2 are in use")
            assert cluster[1].serves(), "a superuser is refused"
        until("the warning ends", lambda: "out of SQL sessions" not in cluster.cairn("status")[1])


@test
def a_node_without_standard_descriptors_stops_cleanly():
    node = Cluster(nodes=1)[1]
    for first, last in ((2, 2), (0, 2), (0, 1)):
        node.start(preexec_fn=lambda: os.closerange(first, last + 1)).await_serving().process.terminate()
        equal(0, node.await_end())
