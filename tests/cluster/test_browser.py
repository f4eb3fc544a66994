"""The dashboard in Chromium without a window, on real nodes. Only with CLUSTER_BROWSER=1: it takes chromium and chromium-driver."""
import json
import os
import signal

import made_up
from cairntest.browser import ENTER, Browser
from cairntest.check import equal, say, soak, within
from cairntest.processes import Cluster
from test_dashboard import HOSTILE_KEY

END, LEFT, ESCAPE = "\ue010", "\ue012", "\ue00c"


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
        equal([row["range"] for row in cluster.ranges()], each(browser, "#tiles .tile", "one.dataset.id")[1:])

        dying = next(cluster[int(row["leader"])] for row in cluster.ranges() if row["leader"] not in ("-", str(watcher.number)))
        browser.script("window.earlier = new Set(document.querySelectorAll('#events li'))")
        dying.kill()
        browser.wait("[...document.querySelectorAll('[data-kind=election]')].some((one) => !earlier.has(one))", "an election")
        await_text(browser, "#verdict", "5 ranges and the timestamp oracle are under-replicated.")
        equal(["2 of 3"] * 6, each(browser, "#tiles .tile .state"))
        equal([f"Node {dying.number}"], each(browser, ".node.down h3"))
        equal([], browser.complaints(home))

        watcher.process.send_signal(signal.SIGSTOP)  # worse than a death: nothing refuses the request
        await_text(browser, "#silence", "is not answering")
        watcher.process.send_signal(signal.SIGCONT)
        browser.wait("document.querySelector('#silence').textContent === ''", "the node's return")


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
        equal([], each(browser, "main img"))
        equal([cluster.status()[1][column] for column in ("replicas", "leads")], each(browser, ".node dd")[:2])
        assert HOSTILE_KEY in each(browser, ".keys bdi")
        assert_fits(browser, 360)
        browser.click("#tiles .tile:last-child")
        within(each(browser, "dialog[open]")[0], "W" * 60)
        equal([True], each(browser, "dialog", "one.scrollWidth <= one.clientWidth"))
        browser.click("dialog button")

        document = made_up.cluster(5, 20)
        document["nodes"][0].update(locality=HOSTILE_KEY * 4, address=HOSTILE_KEY * 2, standing="draining")
        show(browser, document)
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
        equal(["moving"], each(browser, f".tile[data-id='{orphan['id']}']", "one.dataset.state"), "a range between two leaders")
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
