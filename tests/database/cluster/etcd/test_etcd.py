"""The etcd API through unmodified clients, REST and `cairn kv`. The tests of this part share one cluster."""
import contextlib
import functools
import http.client
import json
import os
import random
import signal
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor

from cairntest.check import equal, python_with, test, within
from cairntest.etcd_tools import Http, b64, etcdctl, etcdctl_command, leader_port, ports_of
from cairntest.processes import CAIRN, READY_S, ROOT, Cluster, run_program, temporary_directory, until
from helpers.etcd_clients import Background, run_client_with_failover

MIB = 2**20


@functools.cache
def shared():
    """Leaders stay where they are: a write may end with an unknown outcome when its leader changes.
    A busy machine can keep a leader from running for the default election timeout."""
    return Cluster(flags=["--leaders-apart", "--min-election-timeout=1s"]).start()


def finish():
    shared().kill_all()


def ctl(*words, **options):
    return etcdctl(ports_of(shared()), *words, **options)


def kv_command(*words):
    return [CAIRN, f"--port={shared().port}", "--nodes=3", "kv", *words]


def kv(*words, status=0, stdin=b""):
    done = subprocess.run(kv_command(*words), input=stdin, capture_output=True, timeout=READY_S)
    equal(status, done.returncode, f"cairn kv {words}: {done.stderr}")
    return done.stdout + done.stderr


@test
def etcdctl_and_sql_use_the_same_port():
    revision = json.loads(ctl("put", "ctl/a", "1", "-w", "json"))["header"]["revision"]
    assert shared()[1].serves()
    within(ctl("txn", stdin='value("ctl/a") = "1"\n\nput ctl/a 2\nput ctl/b 3\n\n\n'), "SUCCESS")
    equal("ctl/b\n3\nctl/a\n2\n", ctl("get", "--prefix", "ctl/", "--order=DESCEND"))
    equal("ctl/a\n1\n", ctl("get", "ctl/a", f"--rev={revision}"))
    ctl("compact", str(revision + 1))
    within(ctl("get", "ctl/a", f"--rev={revision}", status=1), "required revision has been compacted")
    equal("2\n", ctl("del", "--prefix", "ctl/"))
    within(ctl("put", "big", stdin="x" * (7 * MIB // 4), status=1), "etcdserver: request is too large")
    within(ctl("user", "list", status=1), "Unimplemented")


@test
def etcdctl_manages_leases_and_members():
    lease = ctl("lease", "grant", "600").split()[1]
    ctl("put", "leased", "1", f"--lease={lease}")
    within(ctl("lease", "keep-alive", "--once", lease), "TTL(600)")
    within(ctl("lease", "timetolive", "--keys", lease), "[leased]")
    within(ctl("lease", "list"), lease)
    ctl("lease", "revoke", lease)
    equal("", ctl("get", "leased"))
    until("three members", lambda: ctl("member", "list").count("started") == 3)
    equal(3, ctl("endpoint", "health", "--cluster").count("is healthy"))
    equal(3, ctl("endpoint", "status").count("3.5.13"))
    equal(3, ctl("defrag").count("Finished"))
    equal("", ctl("alarm", "list"))
    within(etcdctl([shared().port], "snapshot", "save", f"{temporary_directory()}/snapshot"), "Snapshot saved")


@test
def etcdctl_locks_and_elects_one_client_at_a_time():
    for words in ("lock", "door"), ("elect", "chair", "me"):
        first = Background(etcdctl_command([shared()[1].port], *words))
        until("the first client wins", first.words)
        second = Background(etcdctl_command([shared()[2].port], *words))
        until("the second client waits", lambda: len(ctl("get", "--prefix", "--keys-only", words[1]).split()) == 2)
        equal([], second.words())
        assert first.stop_after(words[1]) != second.stop_after(words[1])


@test
def the_json_gateway_reads_writes_and_watches():
    web = Http(shared()[2].port)
    events = Http(shared()[3].port).watch(key=b64("json"), prevKv=True)
    assert next(events)["created"]
    revision = web.call("kv/put", key="anNvbg", value="_-8", unknown=1)["header"]["revision"]
    stored = {"key": b64("json"), "value": "/+8=", "version": "1"}
    stored |= {"create_revision": revision, "mod_revision": revision}
    equal([stored], web.call("kv/range", key=b64("json"), revision=revision, sort_order="ASCEND")["kvs"])
    equal([{"kv": stored}], next(events)["events"])
    result = web.call("kv/txn", success=[{"requestDeleteRange": {"key": b64("json")}}])
    equal("1", result["responses"][0]["response_delete_range"]["deleted"])
    equal([("DELETE", stored)], [(event["type"], event["prev_kv"]) for event in next(events)["events"]])
    lease = web.call("lease/grant", TTL=60)["ID"]
    lines = web.ask("POST", "/v3/lease/keepalive", json.dumps({"ID": lease}) * 2)[1].splitlines()
    equal(["60", "60"], [json.loads(line)["result"]["TTL"] for line in lines])


@test
def plain_keys_take_any_body_and_share_a_connection_with_the_pages():
    web, value = Http(shared()[1].port), os.urandom(MIB)
    equal(200, web.ask("GET", "/metrics")[0])
    connection = web.sock
    equal(200, web.ask("PUT", "/kv/a/b%20%00", iter([value[:9], value[9:]]))[0])
    equal(200, web.ask("GET", "/metrics")[0])
    equal((200, b""), web.ask("HEAD", "/kv/a/b%20%00"))
    assert web.ask("GET", "/kv/a%2Fb%20%00") == (200, value)
    equal([1, 0], [json.loads(web.ask("DELETE", "/kv/a/b%20%00")[1])["deleted"] for _ in range(2)])
    equal(404, web.ask("GET", "/kv/a/b%20%00")[0])
    web.ask("PUT", "/kv/session?ttl=5m", "{}")
    equal("300", granted_ttl("session"))
    assert web.sock is connection


@test
def writes_of_plain_keys_honor_their_preconditions():
    http = Http(shared().port)

    def write(method, header, condition, body=None, query=""):
        return http.ask(method, f"/kv/guarded{query}", body, **{header: condition})[0]
    equal(412, write("PUT", "If-Match", "*", b"0"))
    equal(200, write("PUT", "If-None-Match", "*", b"1"))
    equal(412, write("PUT", "If-None-Match", "*", b"2", "?ttl=1h"))
    http.request("GET", "/kv/guarded")
    response = http.getresponse()
    equal(b"1", response.read())
    tag = response.headers["ETag"]
    equal(412, write("PUT", "If-None-Match", tag, b"3"))
    equal(200, write("PUT", "If-Match", tag, b"4"))
    equal(412, write("PUT", "If-Match", tag, b"5"))
    equal(412, write("DELETE", "If-Match", tag))
    for malformed in ("", "7", '"0"', '""', '"-1"', f"W/{tag}", f"{tag}, {tag}", f'"{"9" * 19}"'):
        equal(400, write("PUT", "If-None-Match", malformed, b"6"), malformed)
    equal((200, b"4"), http.ask("GET", "/kv/guarded"))
    equal(1, json.loads(http.ask("DELETE", "/kv/guarded", **{"If-Match": "*"})[1])["deleted"])


@test
def rest_reads_honour_preconditions():
    http = Http(shared().port)
    tag = '"%d"' % json.loads(http.ask("PUT", "/kv/cached", b"1")[1])["revision"]
    for condition in (tag, "*", f"W/{tag}", f'"0", {tag}'):
        equal((304, b""), http.ask("GET", "/kv/cached", **{"If-None-Match": condition}), condition)
    equal((200, b"1"), http.ask("GET", "/kv/cached", **{"If-None-Match": '"0"', "If-Match": f'"0",{tag}'}))
    for condition in ('"0"', f"W/{tag}", tag.strip('"')):
        equal(412, http.ask("HEAD", "/kv/cached", **{"If-Match": condition, "If-None-Match": tag})[0], condition)
    equal(404, http.ask("GET", "/kv/never", **{"If-Match": "*"})[0])


@test
def a_refused_put_leaves_no_lease():
    http = Http(shared().port)

    def leases():
        return {lease["ID"] for lease in http.call("lease/leases").get("leases", [])}
    before = leases()
    equal(412, http.ask("PUT", "/kv/unleased?ttl=1h", b"1", **{"If-Match": "*"})[0])
    equal(400, http.ask("PUT", "/kv/unleased?ttl=1h", b"1", **{"If-Match": "7"})[0])
    equal(400, http.ask("PUT", "/kv/?ttl=1h", b"1")[0])
    equal(400, http.ask("PUT", "/kv/unleased?ttl=1h", bytes(2_500_000))[0])
    equal(set(), leases() - before)


@test
def a_password_is_ignored_without_authentication_and_line_breaks_in_base64():
    equal("OK", ctl("put", "lenient", "1", "--user=ada:secret").split()[-1])
    Http(shared().port).call("kv/put", key=b64("lenient"), value="YW\r\nJjZA=\n=\n")
    equal((200, b"abcd"), Http(shared().port).ask("GET", "/kv/lenient"))


@test
def a_mistyped_directory_is_an_error():
    status, text = run_program([CAIRN, "kv", "put", "a", "1", f"--dir={temporary_directory()}/typo"])
    equal(1, status)
    within(text, "holds no local cluster")


def granted_ttl(key):
    web = Http(shared().port)
    return web.call("lease/timetolive", ID=web.call("kv/range", key=b64(key))["kvs"][0]["lease"])["grantedTTL"]


@test
def rest_answers_expectations_and_pipelined_requests_in_order():
    with socket.create_connection(("127.0.0.1", shared().port), READY_S) as raw, raw.makefile("rb") as answers:
        raw.sendall(b"PUT /kv/p HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: 5\r\n\r\n")
        equal(b"HTTP/1.1 100 Continue\r\n", answers.readline())
        raw.sendall(b"stoneGET /health HTTP/1.1\r\nHost: localhost\r\n\r\nGET /kv/p HTTP/1.0\r\n\r\n")
        text = answers.read()
    assert text.index(b'"revision"') < text.index(b'"health"') < text.index(b"stone"), text


def raw_answer(request):
    with socket.create_connection(("127.0.0.1", shared().port), READY_S) as raw, raw.makefile("rb") as answers:
        raw.sendall(request)
        return answers.read().decode()


@test
def rest_keeps_the_value_if_a_body_is_not_the_whole_new_one():
    web = Http(shared().port)
    web.ask("PUT", "/kv/whole", "before")
    for status, rest in [(400, b"Transfer-Encoding: chunked\r\n\r\n3\r\nhello0\r\n\r\n"),
                         (501, b"Transfer-Encoding: gzip, chunked\r\n\r\n2\r\nzz\r\n0\r\n\r\n"),
                         (415, b"Content-Encoding: gzip\r\nContent-Length: 2\r\n\r\nzz"),
                         (400, b"Content-Range: bytes 3-5/6\r\nContent-Length: 3\r\n\r\ndef")]:
        within(raw_answer(b"PUT /kv/whole HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n" + rest),
               f"HTTP/1.1 {status} ")
        equal((200, b"before"), web.ask("GET", "/kv/whole"))
    equal(200, web.ask("PUT", "/kv/whole", "after", **{"Content-Encoding": "identity"})[0])


@test
def rest_is_routed_by_the_parsed_path_and_follows_the_rules_of_the_pages():
    Http(shared().port).ask("PUT", "/kv/routed%C3%A9", "found")
    for start in (b"GET http://h/kv/routed%C3%A9", b"\r\nGET /kv/routed%C3%A9", "GET /kv/routed\u00e9".encode(),
                  b"GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n\r\nGET /kv/routed%C3%A9"):
        answer = raw_answer(start + b" HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
        assert answer.endswith("\r\n\r\nfound"), answer
    for path in b"/kv/routed", b"/health":
        within(raw_answer(b"GET " + path + b" HTTP/1.1\r\n\r\n"), "HTTP/1.1 400 Bad Request\r\nDate: ", "Host")


@test
def rest_refuses_bad_requests_and_other_origins_and_writes_nothing():
    web, put = Http(shared().port), '{"key": "eA=="}'
    before = web.call("kv/range", key="eA==")["header"]["revision"]
    for status, text, *request in [
        (400, "malformed JSON", "POST", "/v3/kv/put", put + "x"),
        (400, "malformed JSON", "POST", "/v3/kv/put", b'{"\xff'),
        (400, "one JSON object", "POST", "/v3/kv/put", put * 2),
        (400, "key: expected base64", "POST", "/v3/kv/put", '{"key": "a=b!"}'),
        (400, "lease: expected", "POST", "/v3/kv/put", '{"key": "eA==", "lease": "9223372036854775808"}'),
        (400, "key is not provided", "POST", "/v3/kv/put"),
        (413, "nested", "POST", "/v3/kv/txn", '{"success":[{"request_txn":' * 60 + "{}" + "}]}" * 60),
        (413, "JSON values", "POST", "/v3/kv/txn", "[" * MIB),
        (405, "not allowed", "GET", "/v3/kv/put", put),
        (405, "not allowed", "POST", "/kv/x", "1"),
        (501, "unknown method", "POST", "/v3/auth/enable"),
        (400, "percent", "PUT", "/kv/x%2", "1"),
        *((400, "ttl", "PUT", f"/kv/x?{query}", "1") for query in ("ttl=0", "ttl=-1s", "ttl=5ms", "ttl=", "tll=5s")),
        (400, "too large", "PUT", "/kv/x", bytes(2 * MIB)),
        (413, "exceeds", "PUT", "/kv/x", bytes(4 * MIB)),
        (413, "exceeds", "PUT", "/kv/x", iter([bytes(MIB)] * 4)),
        (413, "head exceeds", "PUT", "/kv/" + "x" * 70000),
    ]:
        code, body = web.ask(*request)
        equal(status, code, str(body))
        within(json.loads(body)["message"], text)
    for headers in ({"Origin": "http://other.test"}, {"origin": "null"}, {"Empty": "", "Origin": "http://127.0.0.1:1"},
                    {"Origin": "http://rebound.test", "Host": "rebound.test"}):
        for method, path in ("POST", "/v3/kv/put"), ("PUT", "/kv/x"), ("DELETE", "/kv/x"), ("OPTIONS", "/kv/x"):
            equal(403, web.ask(method, path, put, **headers)[0], f"{method} with {headers}")
    equal(before, web.call("kv/range", key="eA==")["header"]["revision"])
    equal(200, web.ask("PUT", "/kv/x", "1", Origin=f"http://127.0.0.1:{web.port}")[0])


@test
def cairn_kv_works_with_arguments_and_with_a_script():
    equal(b"OK\n", kv("put", "user:1", '{"name": "Ada"}', "--ttl=2h"))
    equal('user:1\n{"name": "Ada"}\n', ctl("get", "user:1"))
    equal("7200", granted_ttl("user:1"))
    kv("put", "user:2", "-", stdin=b"\0\x1b\n")
    equal(b"\0\x1b\n", kv("get", "user:2"))
    equal(b'user:1\t{"name": "Ada"}\nuser:2\t\\x00\\x1b\\x0a\n', kv("scan", "user:"))
    kv("delete", "user:2")
    equal(b"cairn: key not found\n", kv("get", "user:2", status=1))
    script = b"""put --ttl=1d "a b" {"n": 1}\n\nget 'a b'\nput c '{"n": 2}'\nget c"""
    equal(b'OK\n{"n": 1}\nOK\n{"n": 2}\n', kv(stdin=script))
    equal("86400", granted_ttl("a b"))
    for line in b"put c", b"put c 'open", b"put c 'a' b", b"put c a\0b", b"delete c d", b"put --ttl=x c 1", b"ptu":
        kv(stdin=line + b"\ndelete c\n", status=2)
    within(kv("put", "c", "-", stdin=bytes(2 * MIB), status=3).decode(), "too large")
    within(kv("ptu", status=2).decode(), "put get delete scan watch")
    equal(b'{"n": 2}', kv("get", "c"))


@test
def cairn_kv_stores_random_lines_exactly():
    generator, script, expected = random.Random(1), "", ""
    for _ in range(100):
        quote = generator.choice(["", "'", '"'])
        value = "".join(generator.choices("a \t'\"\\{-é".replace(quote, ""), k=generator.randrange(8)))
        value = value if quote else "x" + value
        script += f" put\t{quote}random{quote}  {quote}{value}{quote}\nget random\n"
        expected += f"OK\n{value}\n"
    equal(expected, kv(stdin=script.encode()).decode())


@test
def python_etcd3_keeps_its_watch_and_lease_while_the_leader_is_killed():
    python = python_with("etcd3")
    run_client_with_failover(shared(), [python, f"{ROOT}/tests/database/cluster/client_etcd3.py"])


@test
def watches_of_etcdctl_and_cairn_kv_miss_nothing_while_each_node_is_killed():
    cluster = shared()
    start = json.loads(ctl("put", "step", "v0", "-w", "json"))["header"]["revision"]
    watchers = [Background(etcdctl_command(ports_of(cluster), "watch", "step", f"--rev={start}")),
                Background(kv_command("watch", "step", f"--revision={start}"))]
    for node in cluster.nodes:
        until("the watchers have caught up", lambda: all(f"v{node.number - 1}" in each.words() for each in watchers))
        node.kill()
        for port in ports_of(cluster):
            until("a read succeeds", lambda: "header" in Http(port).call("kv/range", key="eA=="))
        kv("put", "step", f"v{node.number}")
        node.start().await_serving()
    for watcher in watchers:
        equal(["v0", "v1", "v2", "v3"], [word for word in watcher.stop_after("v3") if word.startswith("v")])


@test
def cairn_kv_watch_leaves_a_frozen_node_and_reports_compaction():
    web = Http(shared()[2].port)
    start = json.loads(web.ask("PUT", "/kv/frozen", "before")[1])["revision"]
    watcher = Background(kv_command("watch", "frozen", f"--revision={start}"))
    until("the watch runs on node 1", watcher.words)
    shared()[1].process.send_signal(signal.SIGSTOP)
    try:
        until("a write succeeds", lambda: web.ask("PUT", "/kv/frozen", "after")[0] == 200)
        equal(["before", "after"], watcher.stop_after("after")[3:8:4])
    finally:
        shared()[1].process.send_signal(signal.SIGCONT)
    web.call("kv/compaction", revision=start + 1)
    within(kv("watch", f"--revision={start}", status=3).decode(), "compacted")


@test
def a_node_that_stops_in_order_fails_no_write():
    cluster = shared()
    leader = leader_port(ports_of(cluster))
    follower = next(node for node in cluster.nodes if node.port != leader)
    writer = Background(kv_command(), stdin=subprocess.PIPE, stderr=None)
    writer.process.stdin.write(b"put orderly 1\n" * 300)
    writer.process.stdin.close()
    until("the writes have begun", writer.words, every_s=0.001)
    follower.process.terminate()
    equal((0, 0), (follower.await_end(), writer.process.wait(READY_S)))
    follower.start().await_serving()
    equal("300", Http(leader).call("kv/range", key=b64("orderly"))["kvs"][0]["version"])


@test
def a_node_that_stops_in_order_answers_every_rest_write_that_it_applies():
    cluster = shared()
    leader = leader_port(ports_of(cluster))
    follower = next(node for node in cluster.nodes if node.port != leader)
    answered = [0] * 16

    def write(number):
        web = Http(follower.port)
        with contextlib.suppress(OSError, http.client.HTTPException):
            while web.ask("PUT", f"/kv/rest{number}", "x")[0] == 200:
                answered[number] += 1

    with ThreadPoolExecutor(len(answered)) as pool:
        writers = [pool.submit(write, number) for number in range(len(answered))]
        until("the writes have begun", lambda: min(answered) >= 5)
        follower.process.terminate()
        for writer in writers:
            writer.result()
    equal(0, follower.await_end())
    follower.start().await_serving()
    equal(answered, [int(Http(leader).call("kv/range", key=b64(f"rest{number}"))["kvs"][0]["version"])
                     for number in range(len(answered))])
