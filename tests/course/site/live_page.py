"""The book's first page in a browser without a window: is there a database on it? For `make soak`, since it takes micromamba,
chromium and chromium-driver."""
import json
import os
import shutil

from cairntest.browser import ENTER, Browser

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", "..", ".."))
TOOLS = {"micromamba": "micromamba", "chromedriver": "chromium chromium-driver"}


def ready(browser, site, page="index.html"):
    browser.open(os.path.join(site, page))
    browser.wait("document.querySelector('.cairn-live').dataset.ready", "the cluster's start")


LEADER = "document.querySelector('[data-state=leader]')"


def leader_dies_and_the_next_statement_is_answered(site):
    with Browser() as browser:
        ready(browser, site)
        started_ms = browser.script("return performance.now()")
        painted_ms = browser.script("return performance.getEntriesByName('first-contentful-paint')[0].startTime")
        browser.ask("CREATE TABLE stones (id int PRIMARY KEY, name text)", "CREATE TABLE")
        answered_ms = browser.script("return performance.now()")
        print(f"     painted after {painted_ms:.0f} ms, cluster up after {started_ms:.0f} ms, first answer after {answered_ms:.0f} ms")
        browser.click(".picks button:nth-of-type(2)")
        browser.ask("INSERT INTO stones VALUES (1, 'granite'), (2, 'slate')", "INSERT 0 2")
        dead = browser.script(f"return {LEADER}.dataset.node")
        browser.click("[data-state=leader] button")
        browser.ask("SELECT name FROM stones ORDER BY id", " granite\n slate")
        browser.wait(f"{LEADER} && {LEADER}.dataset.node !== '{dead}'", "another leader")
        browser.type(f"[data-node='{dead}'] button", ENTER)
        browser.wait(f"document.querySelector(\"[data-node='{dead}']\").dataset.state === 'follower'", "the dead node's return")
        return browser.complaints()


def link_is_cut_and_mended_by_keyboard(site):
    with Browser() as browser:
        ready(browser, site)
        browser.type(".links button", ENTER)
        browser.wait("document.querySelector('.wire.cut')", "a cut link")
        browser.type(".cairn-live input", "heal" + ENTER)
        browser.wait("!document.querySelector('.wire.cut')", "a mended link")
        return browser.complaints()


def every_suggestion_of_the_cover_leads_to_the_next(site):
    with Browser(390, 844) as browser:
        ready(browser, site)
        while browser.script("return !document.querySelector('.go').hidden"):
            said = browser.script("return document.querySelector('.try p').textContent")
            browser.click(".go")
            browser.wait(f"document.querySelector('.try p').textContent !== {json.dumps(said)}", "the next suggestion")
            browser.wait("!document.querySelector('.waiting')", "an answer: " + said)
        for part in ("(3 rows)", "22.75"):
            if part not in browser.terminal():
                raise AssertionError(f"there is no {part} in\n{browser.terminal()}")
        if browser.script("return document.documentElement.scrollWidth > innerWidth"):
            raise AssertionError("the page is wider than the phone")
        return browser.complaints()


def lesson_opens_the_cluster_on_its_scenario(site):
    with Browser() as browser:
        browser.open(os.path.join(site, "chapters", "05-persistence", "index.html"))
        browser.script("document.querySelector('.cairn-live').scrollIntoView()")
        browser.wait("document.querySelector('.cairn-live').dataset.ready", "the cluster's start")
        browser.click(".go")
        browser.wait("document.querySelector('.stone.open')", "a stone that is not agreed on")
        return browser.complaints()


def play_lesson(browser, site, page):
    """Presses each button of the lesson's scenario, when the one before it has done its work."""
    browser.open(os.path.join(site, "chapters", page))
    browser.script("document.querySelector('.cairn-live').scrollIntoView()")
    browser.wait("document.querySelector('.cairn-live').dataset.ready", "the cluster's start")
    while browser.script("return !document.querySelector('.try').hidden"):
        said = browser.script("return document.querySelector('.try p').textContent")
        browser.type(".go", ENTER)
        browser.wait("document.querySelector('.go').ariaDisabled === 'false'", said)
    if "The lesson expected" in browser.terminal():
        raise AssertionError(f"{page}:\n{browser.terminal()}")


def gateway_dies_in_the_middle_of_a_commit(site):
    with Browser() as browser:
        play_lesson(browser, site, "11-transactions/lessons/4-coordinator.html")
        if browser.terminal().count("move: node 3 does not answer any more") != 2:
            raise AssertionError("the gateway should have died twice before its answer:\n" + browser.terminal())
        return browser.complaints()


def fourth_node_takes_over_replicas_on_a_phone(site):
    with Browser(390, 844) as browser:
        play_lesson(browser, site, "09-sharding/lessons/b-placement.html")
        browser.wait("document.querySelectorAll('.view td:last-child:is([data-is=leader], [data-is=follower])').length === 3",
                     "three replicas on node 4 in the table")
        if browser.script("return document.documentElement.scrollWidth > innerWidth"):
            raise AssertionError("the page is wider than the phone")
        return browser.complaints()


def dashboard_shows_the_simulated_cluster(site):
    with Browser() as browser:
        ready(browser, site)
        browser.click(".watch summary")
        browser.call("/frame", {"id": 0})
        browser.wait("document.querySelectorAll('.node').length === 3", "three nodes on the dashboard")
        browser.call("/frame/parent", {})
        browser.type(".cairn-live input", "crash 3" + ENTER)
        browser.call("/frame", {"id": 0})
        browser.wait("document.querySelector('#events').textContent.includes('Node 3 stopped answering')", "the crash in the feed")
        return browser.complaints()


def missing():
    return [packages for tool, packages in TOOLS.items() if not shutil.which(tool)]


TESTS = [leader_dies_and_the_next_statement_is_answered, link_is_cut_and_mended_by_keyboard,
         every_suggestion_of_the_cover_leads_to_the_next, lesson_opens_the_cluster_on_its_scenario,
         gateway_dies_in_the_middle_of_a_commit, fourth_node_takes_over_replicas_on_a_phone,
         dashboard_shows_the_simulated_cluster]
