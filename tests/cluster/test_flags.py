"""Every abbreviation of a flag that a release accepted is still accepted, and QUIC says what it needs."""
from cairntest.check import equal, skip, test, within
from cairntest.processes import BUILD, run_program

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
