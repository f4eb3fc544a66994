"""The dashboard in Chromium without a window, on real nodes. Only with CLUSTER_BROWSER=1: it takes chromium and chromium-driver."""
import contextlib
import json
import os
import signal
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import made_up
from cairntest.browser import ENTER, Browser
from cairntest.check import equal, say, soak, within
from cairntest.processes import Cluster, until
from cairntest.secure import secure_cluster
from helpers.dashboard import HOSTILE_KEY, lock_wait, partitionable_cluster
from helpers.partition import ProxiedCluster

END, LEFT, UP, ESCAPE, BACKSPACE, SELECT_ALL = "\ue010", "\ue012", "\ue013", "\ue00c", "\ue003", "\ue009a\ue000"
UNKNOWN = "The state of the cluster is unknown."


def watch(browser, node):
    """Returns the page's address."""
    home = f"http://127.0.0.1:{node.port}/"
    browser.call("/url", {"url": home})
    browser.wait("document.querySelector('#tiles .tile')", "tiles")
    return home


def each(browser, selector, expression="one.textContent"):
    return browser.script(f"return [...document.querySelectorAll({json.dumps(selector)})].map((one) => {expression})")


def await_text(browser, selector, text):
    browser.wait(f"document.querySelector({json.dumps(selector)}).textContent.includes({json.dumps(text)})", text)


def show(browser, document):
    """Instead of the node's own documents. Returns the milliseconds that it took, with the layout."""
    if each(browser, "#pause", "one.ariaPressed") == ["false"]:
        browser.click("#pause")
    return browser.call("/execute/sync", {"args": [json.dumps(document)], "script": """
        const began = performance.now();
        view.show(JSON.parse(arguments[0]));
        document.body.offsetHeight;
        return performance.now() - began;"""})


def line_end(node):
    """An expression for the pixel at which the node's line of commands ends."""
    line = f"document.querySelector('path[data-field=load][data-node=\"{node.number}\"]').getBBox()"
    return f"{line}.x + {line}.width"


def totals(browser):
    return dict(zip(each(browser, "#totals dt"), each(browser, "#totals dd")))


def assert_fits(browser, width):
    equal(width, browser.script("return Math.max(innerWidth, document.documentElement.scrollWidth)"), "the page's width")


@soak("CLUSTER_BROWSER")
def splits_and_elections_appear_and_the_page_says_when_its_node_is_gone():
    with Cluster() as cluster, Browser() as browser:
        watcher = cluster[cluster.clock_leader().number % 3 + 1]  # all leaders gather at the clock's
        home = watch(browser, watcher)
        await_text(browser, "#verdict", "The cluster is healthy.")
        for row in (900, 20, 100):
            equal(0, *cluster.cairn("range", "split", f"/101/1/{row}"))
            await_text(browser, "#events", f"at /101/1/{row}")
        equal(["first key", "/1", "/101/1/20", "/101/1/100", "/101/1/900"], each(browser, ".keys bdi:first-child")[1:])
        equal([row["id"] for row in cluster.range_list()], each(browser, "#tiles .tile", "one.dataset.id"))
        equal(["Range 2 (clock)", "Range 1 (system)", "Range 16"], each(browser, "#tiles strong")[:3])
        equal("6", totals(browser)["ranges"])

        dying = next(cluster[int(row["leader"])] for row in cluster.ranges() if row["leader"] not in ("-", str(watcher.number)))
        browser.script("window.earlier = new Set(document.querySelectorAll('#events li'))")
        dying.kill()
        browser.wait("[...document.querySelectorAll('[data-kind=election]')].some((one) => !earlier.has(one))", "an election")
        await_text(browser, "#verdict", "The database is still serving.")
        await_text(browser, "#remarks", f"Node {dying.number} is not answering. 6 ranges are")
        equal(["2 of 3"] * 6, each(browser, "#tiles .tile .state"))
        equal([f"Node {dying.number}"], each(browser, ".node.down h3"))
        within(each(browser, "[data-mark=silence] title")[-1], f"Node {dying.number} stopped answering")
        within(each(browser, "[data-mark=election] title")[-1], "now leads")
        browser.wait(f"{line_end(watcher)} > {line_end(dying)}", "the end of the dead node's line")
        equal([f"release {cluster.cairn('--version')[1].split()[1]}"] * 3, each(browser, ".release"))
        equal([], browser.complaints(home))

        survivor = cluster[6 - dying.number - watcher.number]
        survivor.kill()
        await_text(browser, "#verdict", f"Node {watcher.number} cannot reach nodes")
        await_text(browser, "#remedy", "needs node {} or {}.".format(*sorted((dying.number, survivor.number))))
        equal(["no leader"] * 6, each(browser, "#tiles .tile .state"))
        await_text(browser, "#verdict", "It refuses SQL.")
        survivor.start()
        await_text(browser, "#verdict", "The database is still serving.")
        equal([""], each(browser, "#remedy"))

        watcher.process.send_signal(signal.SIGSTOP)  # worse than a death: nothing refuses the request
        await_text(browser, "#silence", "is not answering")
        equal([UNKNOWN], each(browser, "#verdict"))
        equal([f"http://127.0.0.1:{node.port}/" for node in (survivor, dying)], each(browser, "#others a", "one.href"))
        within(each(browser, "[data-mark=silence] title")[-1], f"Node {watcher.number} stopped answering")
        assert each(browser, "#chart .gap")
        watcher.process.send_signal(signal.SIGCONT)
        browser.wait("document.querySelector('#silence').textContent === ''", "the node's return")
        equal([], each(browser, "#others a"))


@soak("CLUSTER_BROWSER")
def a_paused_page_keeps_its_headline_and_its_alarm():
    with Cluster(nodes=1) as cluster, Browser() as browser:
        watch(browser, cluster[1])
        await_text(browser, "#verdict", "The cluster is healthy.")
        browser.click("#pause")
        within(" ".join(each(browser, "#link, #verdict")), "Paused at ", "The cluster is healthy.")
        browser.click("#pause")
        await_text(browser, "#verdict", "The cluster is healthy.")
        cluster[1].kill()
        await_text(browser, "#silence", "is not answering")
        browser.click("#pause")
        within(" ".join(each(browser, "#silence, #verdict")), "is not answering", UNKNOWN)


@soak("CLUSTER_BROWSER")
def a_request_that_waits_for_a_password_is_not_abandoned():
    """A headless browser shows no prompt, so the test holds the request as a prompt would."""
    with Cluster(nodes=1) as cluster, Browser() as browser:
        watch(browser, cluster[1])
        browser.script("""const ask = fetch;
            window.probes = 0;
            window.fetch = async (path, options) => {
              if (path !== "cluster.json") return ask(path, options).finally(() => probes++);
              window.held = options.signal;
              await new Promise((resolve) => window.closePrompt = resolve);
              return new Response("authentication failed", { status: 401 });
            };""")
        browser.wait("probes >= 2 || window.held?.aborted", "eight seconds")
        equal([False, "", UNKNOWN], [browser.script("return held.aborted"), *each(browser, "#silence, #verdict")])
        browser.script("closePrompt()")
        await_text(browser, "#silence", "authentication failed. Reload the page to sign in.")
        equal(["true"], each(browser, "#pause", "one.ariaPressed"), "a cancelled prompt is not opened again")


@soak("CLUSTER_BROWSER")
def a_node_that_is_cut_off_claims_no_outage():
    cluster, isolate = partitionable_cluster()
    with cluster, Browser() as browser:
        watch(browser, cluster[1])
        isolate(cluster[1])
        await_text(browser, "#verdict", "Node 1 cannot reach nodes 2 and 3.")
        cluster[2].await_serving()
        within(each(browser, "#remedy")[0], "may still be serving", "Do not stop or restart a node that is running.")
        equal([f"http://127.0.0.1:{cluster[k].port}/" for k in (2, 3)], each(browser, "#others a", "one.href"))
        await_text(browser, ".node .health", "cut off")
        equal(["cut off", "unreachable", "unreachable"], each(browser, ".node.down .health"))
        isolate()
        await_text(browser, "#verdict", "The cluster is healthy.")


@soak("CLUSTER_BROWSER")
def a_node_that_a_real_partition_cuts_off_says_so_while_the_others_serve():
    with ProxiedCluster() as cluster, Browser() as browser:
        lonely = cluster.clock_leader()
        other = cluster[lonely.number % 3 + 1]
        watch(browser, lonely)
        await_text(browser, "#verdict", "The cluster is healthy.")
        cluster.isolate(lonely)
        await_text(browser, "#verdict", f"Node {lonely.number} cannot reach nodes")
        await_text(browser, f".node[data-id='{lonely.number}'] .health", "cut off")
        equal(["cut off" if node is lonely else "unreachable" for node in cluster.nodes], each(browser, ".node.down .health"))
        equal("cut off", cluster.status()[lonely.number]["state"])
        equal("1 of 3", totals(browser)["nodes answer"])
        within(each(browser, "#remedy")[0], "may still be serving", "Do not stop or restart a node that is running.")
        equal(["no leader"] * 3, each(browser, "#tiles .state"))
        equal([True] * 3, each(browser, "#tiles .top", "one.scrollWidth <= one.clientWidth"), "badges fit their tiles")

        def write():
            with other.connect() as client:
                return client.query("CREATE TABLE IF NOT EXISTS written_meanwhile (n int)")
        until("the majority writes", write)
        browser.click(f"#others a[href*='{other.address}']")
        await_text(browser, "#link", f"Live from node {other.number}")
        await_text(browser, "#verdict", "The database is still serving.")
        await_text(browser, "#remarks", f"Node {lonely.number} is not answering.")

        watch(browser, lonely)
        cluster.isolate(None)
        await_text(browser, "#verdict", "The cluster is healthy.")
        await_text(browser, "#tiles", "written_meanwhile")
        equal([], each(browser, ".node.down, #others a"))


@soak("CLUSTER_BROWSER")
def a_drain_shows_its_remaining_clients_and_its_end():
    with Cluster() as cluster, Browser() as browser, ThreadPoolExecutor() as pool:
        watch(browser, cluster[2])
        with cluster[1].connect() as client:
            client.query("BEGIN")
            drain = pool.submit(cluster.cairn, "node", "drain", 1, "--client-wait=1h", deadline_s=300)
            await_text(browser, "#verdict", "Node 1 is draining, with 1 client left.")
            equal(["draining", "1 client left"], each(browser, ".node[data-id='1'] .badge"))
        equal(0, *drain.result())
        await_text(browser, "#verdict", "Node 1 is drained.")
        equal([cluster.status()[1]["state"]], each(browser, ".node[data-id='1'] .badge"))
        cluster[1].kill()
        cluster[1].start()
        await_text(browser, "#verdict", "Node 1 is taking no leaderships after a drain: run cairn node resume 1.")
        equal(["awaits resume"], each(browser, ".node[data-id='1'] .standing"))
        equal(0, *cluster.cairn("node", "resume", 1))
        await_text(browser, "#verdict", "The cluster is healthy.")


@soak("CLUSTER_BROWSER")
def replicas_that_differ_keep_the_headline_and_can_all_be_found():
    with Cluster(nodes=1) as cluster, Browser() as browser:
        watch(browser, cluster[1])
        document = made_up.cluster(3, 20)
        for one in document["ranges"][5:12]:
            one["verdict"] = one["replicas"][2]["verdict"] = "outvoted"
        document["nodes"][0].update(storage="low on disk", warnings=["the wall clock of node 1 is 3 s behind"])
        show(browser, document)
        equal(["7 ranges have replicas that differ."], each(browser, "#verdict"))
        assert "Every range" not in each(browser, "#remarks")[0]
        equal(["Node 3", "differs in 7 ranges"], each(browser, ".node.differs :is(h3, .difference)"))
        browser.click("#only-unsettled")
        equal([str(one["id"]) for one in document["ranges"][5:12]], each(browser, "#tiles .tile", "one.dataset.id"))
        equal(["differs", "3"] * 7, each(browser, "#tiles :is(.state, .pebble.differs)"))
        browser.click("#tiles .tile")
        within(each(browser, "dialog tbody tr")[2], "differs from the majority")

        document["nodes"].append({**made_up.node(4), "answered": False})
        document["ranges"].insert(0, {**document["ranges"][0], "id": 2, "clock": True, "to": ""})
        show(browser, document)
        equal(["7 ranges have replicas that differ."], each(browser, "#verdict"))
        within(each(browser, "#remarks")[0], "The database is still serving.")


@soak("CLUSTER_BROWSER")
def a_selection_survives_a_refresh():
    with Cluster(nodes=1) as cluster, Browser() as browser:
        watch(browser, cluster[1])
        document = made_up.cluster(4, 3)
        show(browser, document)
        for selector in ".address", "#totals dd", ".region h3", ".keys bdi", "dialog dd":
            if selector == "dialog dd":
                browser.click("#tiles .tile")
            selected = browser.script(f"""const texts = document.createTreeWalker(document.querySelector("{selector}"), NodeFilter.SHOW_TEXT);
                getSelection().setBaseAndExtent(texts.nextNode(), 0, texts.currentNode, texts.currentNode.length);
                return getSelection().getRangeAt(0).toString()""")
            for one in document["ranges"]:
                one["commands_per_s"] += 1
            show(browser, document)
            assert selected, selector
            equal(selected, browser.script("return getSelection().getRangeAt(0).toString()"), selector)
        within(each(browser, "dialog")[0], f"{document['ranges'][0]['commands_per_s']}/s")


@soak("CLUSTER_BROWSER")
def an_election_is_not_called_a_move():
    """Nodes that restart between two refreshes leave ranges whose replicas all answer, and none leads."""
    with Cluster(nodes=1) as cluster, Browser() as browser:
        watch(browser, cluster[1])
        document = made_up.cluster(3, 4)
        show(browser, document)
        for one in document["ranges"]:
            one.update(leader=0, state="leaderless")
        for headline in "4 ranges are electing leaders.", "4 ranges have no leader.":
            show(browser, document)
            equal([headline], each(browser, "#verdict"))


@soak("CLUSTER_BROWSER")
def the_focus_passes_to_the_range_that_absorbs_its_own():
    with Cluster(nodes=1) as cluster, Browser() as browser:
        watch(browser, cluster[1])
        document = made_up.cluster(3, 5)
        ranges = document["ranges"]
        show(browser, document)
        browser.type("#tiles .tile[tabindex='0']", END)
        for has_dialog in False, True:
            if has_dialog:
                browser.type(":focus", ENTER)
            ranges[-1]["to"] = ranges.pop()["to"]
            show(browser, document)
            if has_dialog:
                browser.type(":focus", ESCAPE)
            browser.wait(f"document.activeElement.dataset.id === '{ranges[-1]['id']}'", "the focus")


@soak("CLUSTER_BROWSER")
def the_events_say_that_they_began_with_a_restart():
    with Cluster(nodes=1) as cluster, Browser() as browser:
        watch(browser, cluster[1])
        equal(0, *cluster.cairn("range", "split", "/500"))
        await_text(browser, "#events", "at /500")
        cluster[1].kill()
        await_text(browser, "#silence", "is not answering")
        cluster[1].start()
        await_text(browser, "#link", "Live from node 1")
        text = each(browser, ".of-events .panel", "one.innerText")[0]
        within(text, "Node 1 started or restarted", " ago, and this list began")
        assert "/500" not in text, text


@soak("CLUSTER_BROWSER")
def a_password_that_cannot_be_checked_gets_a_hint_and_is_tried_again():
    with secure_cluster(nodes=2) as cluster, Browser() as browser:
        cluster.sql("CREATE ROLE ada LOGIN PASSWORD 'secret' IN ROLE pg_monitor")
        browser.call("/goog/cdp/execute", {"cmd": "Security.setIgnoreCertificateErrors", "params": {"ignore": True}})
        pid = int(Path(cluster.cluster.directory, "n2.pid").read_text())
        os.kill(pid, signal.SIGSTOP)
        try:
            until("passwords cannot be checked", lambda: cluster.curl("/", "-uada:secret").endswith("503"))
            browser.call("/url", {"url": f"https://ada:secret@127.0.0.1:{cluster.port}/"})
            await_text(browser, "body", "The certificate of pg_monitor still opens this page")
        finally:
            os.kill(pid, signal.SIGCONT)
        browser.wait("document.querySelector('#verdict')", "the page, without a reload")


@soak("CLUSTER_BROWSER")
def totals_leave_out_gateways_and_name_unmeasured_ranges():
    with Cluster(nodes=1) as cluster, Browser() as browser:
        watch(browser, cluster[1])
        document = made_up.cluster(3, 3)
        document["nodes"].append({**made_up.node(4), "gateway": True})
        for one in document["ranges"]:
            one.update(size_bytes=4 << 20, size_is_guess=bool(one["from"]))
        show(browser, document)
        equal(["3 of 3", "1 of 1", "4.0 MiB"],
              [totals(browser).get(name) for name in ("nodes up", "gateways up", "of data, plus 2 unmeasured ranges")])


@soak("CLUSTER_BROWSER")
def statements_keep_their_lines_their_spaces_and_the_order_of_their_words():
    first, second = "\u05e9\u05dc\u05d5\u05dd", "\u05e2\u05d5\u05dc\u05dd"

    def render(query):
        """Whether `first` stands to the right of `second`, and the text as it is displayed."""
        session = {"id": 1, "node": 1, "user": "u", "database": "d", "state": "active", "query": query, "elapsed_us": 9, "blockers": []}
        show(browser, {**made_up.cluster(3, 4), "sessions": [session]})
        return browser.call("/execute/sync", {"args": [first, second], "script": """
            const cell = document.querySelector("#sessions td:last-child");
            const leftOf = (word) => {
              const texts = document.createTreeWalker(cell, NodeFilter.SHOW_TEXT), range = new Range();
              while (texts.nextNode() && !texts.currentNode.data.includes(word));
              const at = texts.currentNode.data.indexOf(word);
              range.setStart(texts.currentNode, at);
              range.setEnd(texts.currentNode, at + word.length);
              return range.getBoundingClientRect().left;
            };
            return [leftOf(arguments[0]) > leftOf(arguments[1]), cell.innerText];"""})

    with Cluster(nodes=1) as cluster, Browser() as browser:
        watch(browser, cluster[1])
        for form, is_right_to_left in (("SELECT 1 -- why\n  + length('{}   {}')", True), ("SELECT '{}, it''s 2 {}'", True),
                                       ("SELECT 1 -- {}, {}", True), ('SELECT "{}: {}"', True), ("SELECT '{}', '{}'", False),
                                       ("SELECT {} - {}", False), ("SELECT /* it's */ {} - {}", False),
                                       ("SELECT E'\\'', {} - {}", False), ("-- it's\nSELECT {} - {}", False)):
            query = form.format(first, second)
            equal([is_right_to_left, query], render(query), form)


@soak("CLUSTER_BROWSER")
def a_long_queue_is_not_understated_and_its_box_works_on_a_phone():
    with Cluster(nodes=1, flags=["--max-connections=200"]) as cluster, Browser(360, 740) as browser:
        watch(browser, cluster[1])
        with contextlib.ExitStack() as sessions, ThreadPoolExecutor(120) as pool, cluster[1].connect() as holder:
            holder.run("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
            holder.run("BEGIN; SELECT * FROM t FOR UPDATE")
            for _ in range(120):
                pool.submit(sessions.enter_context(cluster[1].connect(timeout_s=300)).run, "SELECT * FROM t FOR UPDATE")
            await_text(browser, "#remarks", "At least 100 sessions are waiting for a lock.")
            await_text(browser, "#sessions", "blocks at least")
            await_text(browser, "#sessions-note", "101 sessions")
            browser.click("#pause")
        box = "document.querySelector('.of-sessions .queries')"
        bottom = browser.script(f"return {box}.getBoundingClientRect().bottom")
        assert each(browser, "#sessions tr", "one.getBoundingClientRect().bottom")[2] < bottom, "three rows are in view"
        show(browser, {**made_up.cluster(3, 4), "sessions": [
            {"id": k, "node": 1, "user": "u", "database": "d", "state": "active", "query": "q", "elapsed_us": 9, "blockers": []}
            for k in range(30)], "statements": [
            {"id": k, "query": "q", "calls": 1, "rows": 0, "retries": 0, "total_us": 9, "max_us": 9} for k in range(10)]})
        equal([True] * 2, each(browser, ".queries", "(one.scrollTop = 200, one.scrollTop > 50 && "
                               "one.querySelector('th').getBoundingClientRect().top >= one.getBoundingClientRect().top)"),
              "the labels stay in view")


@soak("CLUSTER_BROWSER")
def the_alarm_never_covers_the_focus():
    is_clear = "document.activeElement.getBoundingClientRect().top >= document.querySelector('.alarm').getBoundingClientRect().bottom"
    with Cluster(nodes=1) as cluster, Browser(1280, 500) as browser:
        watch(browser, cluster[1])
        show(browser, made_up.cluster(3, 100))
        browser.type("#search", "")
        browser.script("document.activeElement.scrollIntoView()")
        browser.script(f"view.showAlarm('gone', {json.dumps([made_up.node(2)])})")
        browser.wait(is_clear, "the focus, when the alarm appears")
        browser.type("#tiles .tile[tabindex='0']", END)
        for _ in range(8):
            browser.type(":focus", UP)
            assert browser.script(f"return {is_clear}")


@soak("CLUSTER_BROWSER")
def ranges_are_found_by_name_by_key_and_by_node():
    with Cluster(nodes=1, flags=["--placed-by-hand", "--range-size=64M"]) as cluster, Browser(360, 740) as browser:
        keys = ["/101/1/-5", "/101/1/900", "/101/1/5000", "/101/shard2", "/102/1/'Pear/s'", "/102/1/'pear'/7"]  # ranges 17 to 22
        equal(0, *cluster.cairn("range", "split", *keys))
        watch(browser, cluster[1])
        await_text(browser, "#tiles", "Range 22")
        for text, found in (("Range 17", [17]), ("range 1", [1]), ("oracle", [2]), ("clock", [2]), ("system", [1]),
                            ("/101/1/-9", [16]), ("/101/1/42", [17]), ("/101/1/900", [18]), ("/101/1/1000", [18]),
                            ("/101/2/1", [19]), ("/101/shard10/1", [20]), ("/101", [16, 17, 18, 19, 20]),
                            ("/102/1/'Apple'", [20]), ("/102/1/'apple'", [21]), ("/102/1/'pear'", [21, 22]), ("/9999", [22])):
            browser.type("#search", SELECT_ALL + text)
            equal(found, each(browser, "#tiles .tile", "Number(one.dataset.id)"), text)

        browser.type("#search", SELECT_ALL + BACKSPACE)
        show(browser, made_up.cluster(5, 20))
        browser.click(".node[data-id='4'] button")
        equal([True] * 2, each(browser, "#only-node, #tiles .tile:first-child", "one.getBoundingClientRect().bottom < innerHeight"))
        assert len(each(browser, "#tiles .tile")) < 20
        browser.click("#only-node")
        equal(20, len(each(browser, "#tiles .tile")))


@soak("CLUSTER_BROWSER")
def the_page_of_a_removed_node_says_so():
    with Cluster() as cluster, Browser() as browser:
        watch(browser, cluster.add())
        equal(0, *cluster.cairn("node", "remove", 4))
        cluster[4].await_end()
        browser.script("window.failures = 0; const ask = fetch;"
                       "window.fetch = (...all) => ask(...all).catch((error) => { failures++; throw error; })")
        browser.wait("failures > 1", "requests to the stopped node")
        within(" ".join(each(browser, "#silence, #verdict")), "node 4 was removed from the cluster", UNKNOWN)


@soak("CLUSTER_BROWSER")
def lock_waits_slow_calls_and_tables_are_found():
    with Cluster() as cluster, Browser() as browser, cluster[1].connect() as client:
        client.run("".join(f"CREATE TABLE t{k} (id int PRIMARY KEY, v text);" for k in range(4)))
        client.run('CREATE TABLE "Accounts" (id int PRIMARY KEY); INSERT INTO t0 VALUES (1)')
        home = watch(browser, cluster[1])
        waiting = f"UPDATE t0 SET v = '<img src=x>\u202e' || '\u05d0' || '\u05d1' || '{'long ' * 300}' WHERE id = 1"
        with lock_wait(cluster[2], cluster[3], "BEGIN; UPDATE t0 SET v = ''", waiting) as (holder_pid, _):
            await_text(browser, "#sessions", f"waits for pid {holder_pid}")
            await_text(browser, "#sessions", "idle in transaction; blocks 1 session")
            await_text(browser, "#remarks", "1 session is waiting for a lock.")
            holder, waiter = each(browser, "#sessions td:last-child")
            equal("UPDATE t0 SET v = ''", holder)
            assert "<img src=x><U+202E>" in waiter and waiter.endswith(" ..."), waiter
            alef, bet = each(browser, "#sessions bdi", "one.getBoundingClientRect().toJSON()")
            assert (alef["top"], alef["left"]) < (bet["top"], bet["left"]), "right-to-left strings keep their order"
        await_text(browser, "#sessions-note", "Nothing is running.")

        browser.type("#search", "aCCounts")
        await_text(browser, "#tiles", "Accounts@Accounts_pkey")
        equal(1, len(each(browser, "#tiles .tile")))

        often, rare = ({"id": 1, "query": name, "calls": 1, "rows": 0, "retries": 0, "total_us": 9, "max_us": 9}
                       for name in ("often", "rare"))
        show(browser, {**made_up.cluster(3, 4), "statements": [often], "slowest": [rare]})
        equal(["often"], each(browser, "#statements td:last-child"))
        browser.click("#by-slowest")
        equal(["rare"], each(browser, "#statements td:last-child"))
        equal([], each(browser, "main img") + browser.complaints(home))


@soak("CLUSTER_BROWSER")
def the_chart_keeps_five_minutes_and_draws_no_line_through_a_gap():
    def strokes(*seconds, silent=0):
        for second in seconds:
            document = made_up.cluster(3, 4)
            document["time_ms"] += second * 1000
            for node in document["nodes"]:
                node["answered"] = node["id"] != silent
            show(browser, document)
        return each(browser, "path[data-field=cpu_percent]", "one.getAttribute('d').replace(/[^ML]/g, '')")

    with Cluster(nodes=1) as cluster, Browser() as browser:
        watch(browser, cluster[1])
        strokes(-1000)
        equal(["ML"] * 3, strokes(0, 1, 1), "the same document twice is one sample")
        strokes(2, silent=2)
        equal(["MLLL", "MLM", "MLLL"], strokes(3))
        equal(["MLLLML", "MLMML", "MLLLML"], strokes(60, 61))
        equal(["MLM"] * 3, strokes(310), "older samples are dropped")
        equal(["M"] * 3, strokes(30), "the node's clock was set back")


@soak("CLUSTER_BROWSER")
def an_outage_names_the_nodes_that_would_end_it():
    def verdict(silent, *voters, gaps=0):
        """The voters of the timestamp oracle, the system range and two more ranges. The first one leads."""
        document = {**made_up.cluster(7, 3), "gaps": gaps}
        document["ranges"].insert(0, {**document["ranges"][0], "id": 2, "clock": True, "to": ""})
        for node in document["nodes"]:
            node["answered"] = str(node["id"]) not in silent
        for one, ids in zip(document["ranges"], voters):
            one["replicas"] = [{"node": int(k), "up": k not in silent, "lag": 0} for k in ids]
            one["leader"] = int(ids[0])
        show(browser, document)
        return " ".join(each(browser, "#verdict, #remedy"))

    with Cluster(nodes=1) as cluster, Browser() as browser:
        watch(browser, cluster[1])
        equal("The database is still serving. ", verdict("24", "123", "12345", "145", "567"))
        within(each(browser, "#remarks")[0], "Nodes 2 and 4 are not answering.")
        equal("The database is waiting for an election. ", verdict("1", "123", "234", "234", "567"))
        equal("Part of the database is waiting for an election. ", verdict("5", "123", "234", "234", "567"))
        within(verdict("237", "123", "145", "145", "567"), "Node 1 cannot reach nodes 2, 3 and 7.", "node 2 or 3.")
        within(verdict("234", "156", "12345", "156", "567"), "Node 1 cannot reach nodes", "node 2 or 3 or 4.")
        within(verdict("567", "123", "123", "156", "167"), "Node 1 cannot reach nodes", "any 2 of nodes 5, 6 and 7.")
        within(verdict("56", "123", "123", "123", "567"), "cannot reach part of the data", "node 5 or 6.")
        within(verdict("567", "123", "123", "123", "124", gaps=1), "cannot reach part of the data", "needs nodes 5, 6 and 7.")


@soak("CLUSTER_BROWSER")
def hostile_text_stays_text_and_fits_a_phone():
    with Cluster(nodes=1) as cluster, Browser(360, 740) as browser:
        home = watch(browser, cluster[1])
        for key in (HOSTILE_KEY, "/102/1/'" + "W" * 500 + "'"):
            equal(0, *cluster.cairn("range", "split", key))
            await_text(browser, "#events", key[:60])
        with cluster[1].connect() as client:
            client.query('CREATE TABLE "<img src=x>" (id int PRIMARY KEY)')
        await_text(browser, "#tiles", "<img src=x>@")
        await_text(browser, "#statements", "<img src=x>")
        equal({True}, set(each(browser, "#statements td", "one.getBoundingClientRect().right <= innerWidth")))
        equal([], each(browser, "main img"))
        equal([cluster.status()[1][column] for column in ("replicas", "leads")], each(browser, ".node dd")[:2])
        assert HOSTILE_KEY in each(browser, ".keys bdi")
        assert_fits(browser, 360)
        browser.click("#tiles .tile:last-child")
        within(each(browser, "dialog[open]")[0], "W" * 60)
        equal([True], each(browser, "dialog", "one.scrollWidth <= one.clientWidth"))
        browser.click("dialog button")

        document = made_up.cluster(5, 20)
        document["nodes"][0].update(locality=HOSTILE_KEY * 4, address=HOSTILE_KEY * 2, standing="draining",
                                    version=HOSTILE_KEY * 2)
        show(browser, document)
        browser.script(f"view.showAlarm('gone', {json.dumps(document['nodes'][:2])})")
        equal(["http://127.0.0.1:9002/"], each(browser, "#others a", "one.href"))
        assert_fits(browser, 360)
        equal([], each(browser, "main img, main script, dialog img"))
        equal([], browser.complaints(home))

        # And if the page's own script were careless, the browser would refuse.
        equal("TypeError", browser.script("try { document.body.innerHTML = '<b>'; } catch (error) { return error.name; }"))
        browser.script("addEventListener('securitypolicyviolation', (event) => window.refused = event.effectiveDirective);"
                       f"fetch('http://localhost:{cluster.port}/health').catch(() => {{}})")
        browser.wait("window.refused === 'connect-src'", "a refused request")


@soak("CLUSTER_BROWSER")
def five_thousand_ranges_on_thirty_nodes_are_found_by_keyboard():
    with Cluster(nodes=1) as cluster, Browser() as browser:
        home = watch(browser, cluster[1])
        document = made_up.cluster(30, 5000)
        first_ms = show(browser, document)
        equal([str(one["id"]) for one in document["ranges"]], each(browser, "#tiles .tile", "one.dataset.id"))
        browser.type("#tiles .tile[tabindex='0']", END + LEFT)

        orphan = document["ranges"][-2]
        orphan.update(leader=0, state="leaderless")
        show(browser, document)
        equal(["electing"], each(browser, f".tile[data-id='{orphan['id']}']", "one.dataset.state"), "a range between two leaders")
        browser.script("window.touched = new Set(); new MutationObserver((all) => all.forEach((one) => touched.add(one.target)))"
                       ".observe(document.querySelector('#tiles'), {subtree: true, childList: true, attributeFilter: ['aria-label']})")
        say(f"drawn in {first_ms:.0f} ms, and again in {show(browser, document):.0f} ms")
        equal(1, browser.script("return touched.size"), "tiles that were drawn again")
        within(browser.call(browser.element(":focus") + "/computedlabel"), f"Range {orphan['id']}, no leader, {orphan['from']} to")
        browser.type(":focus", ENTER)
        within(each(browser, "dialog[open]")[0], f"Range {orphan['id']}", "leaderless")
        browser.type(":focus", ESCAPE)
        browser.type("#only-unsettled", ENTER)
        equal(["no leader"], each(browser, "#tiles .tile", "one.querySelector('.state').textContent"))
        equal([], browser.complaints(home))
