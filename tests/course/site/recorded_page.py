"""The recordings and films of the default site, in a browser."""
import html
import re
from pathlib import Path

from cairntest.browser import ENTER, Browser

WIDGET = "document.querySelector('.cairn-live')"
PLACE = "document.querySelector('.controls span').textContent"
LABELS = "[...document.querySelectorAll('.message text')].map((text) => text.textContent.replace(/ →|← /, ''))"
ENDED = "The recording has ended."
ELECTIONS = "chapters/04-raft/lessons/1-elections.html"


def open_recording(browser, page):
    browser.open(str(page))
    browser.script(f"{WIDGET}.scrollIntoView()")
    browser.wait(f"{WIDGET}.dataset.ready", "the recording")


def recording_plays_pauses_steps_and_restarts(site):
    roles = "return [...document.querySelectorAll('[data-node]')].map((node) => node.dataset.state)"
    with Browser() as browser:
        open_recording(browser, Path(site, ELECTIONS))
        before = browser.script(roles)
        browser.script("for (const _ of [1, 2]) document.querySelector('.controls .play').click()")
        browser.script("return new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))")
        assert browser.script(roles) == before, "it plays during a pause"
        for step in (2, 3):
            browser.type(".controls .step", ENTER)
            browser.wait(f"{PLACE} === 'Step {step} of 3' && {WIDGET}.dataset.mode === 'paused'", "the end of a step")
        after = browser.script(roles)
        assert after[before.index("leader")] == "off" and "leader" in after, after
        assert "has voted for node" in browser.terminal()
        browser.type(".controls .back", ENTER)
        assert browser.script(roles) == before and "crash" not in browser.terminal()
        browser.type(".controls .play", ENTER)
        for label in ("vote?", "vote: yes"):
            browser.wait(f"{LABELS}.includes('{label}')", f"a message with the label {label}")
        browser.wait(f"{PLACE} === 'The end'", "the end")
        assert sorted(browser.script(roles)) == sorted(before)
        assert browser.script("return document.querySelector('.controls .play').textContent") == "Replay"
        return browser.complaints()


def scenarios_of(site):
    return {page: found[1] for page in Path(site).rglob("*.html")
            if (found := re.search(r'<pre class="steps" hidden>(.*?)</pre>', page.read_text(), re.S))}


def at_every_step(browser, expression):
    """Its values before each step and at the end, once the page has been laid out."""
    values = []
    for step in range(int(browser.script("return document.querySelector('.controls input').max"))):
        if step > 0:
            browser.script("for (const _ of [1, 2]) document.querySelector('.controls .step').click()")
        values.append(browser.script(
            f"return new Promise((done) => requestAnimationFrame(() => setTimeout(() => done({expression}))))"))
    assert browser.script(f"return {PLACE}") == "The end"
    return values


def every_recording_fits_the_screen_of_a_phone(site):
    height = f"""(() => {{
        const boxes = [...{WIDGET}.querySelectorAll('.story, .nodes, .links, .view, .controls, .try, .terminal')]
            .filter((part) => !part.hidden).map((part) => part.getBoundingClientRect());
        return Math.max(...boxes.map((box) => box.bottom)) - Math.min(...boxes.map((box) => box.top));
    }})()"""
    found = []
    with Browser(390, 844) as browser:
        for page in scenarios_of(site):
            open_recording(browser, page)
            room = browser.script("return innerHeight - document.querySelector('.md-header').offsetHeight")
            if (tallest := max(at_every_step(browser, height))) > room:
                found.append(f"{page}: {tallest:.0f} px, with room for {room}")
    return found


def a_caption_neither_resizes_the_terminal_nor_hides_its_newest_line(site):
    terminal = """((out) => [out.clientHeight, out.scrollHeight - out.scrollTop - out.clientHeight])(
        document.querySelector('.out'))"""
    for size in (1280, 800), (1920, 1080), (390, 844):
        with Browser(*size) as browser:
            open_recording(browser, Path(site, ELECTIONS))
            heights, hidden = zip(*at_every_step(browser, terminal))
            assert len(set(heights)) == 1 and max(hidden) <= 1, (size, heights, hidden)
    return []


def the_reply_to_a_commit_is_drawn_no_later_than_the_decisions(site):
    page, = (page for page, script in scenarios_of(site).items() if "client: COMMIT" in script)
    with Browser() as browser:
        open_recording(browser, page)
        browser.script("for (const _ of [1, 2, 3]) document.querySelector('.controls .step').click()")
        reply = browser.script(f"""return new Promise((done) => new MutationObserver(() => {{
            if ({LABELS}.includes('DECIDE commit')) done(document.querySelector('.reply')?.textContent);
        }}).observe({WIDGET}, {{ childList: true, subtree: true }}))""")
        assert reply == "COMMIT → client", reply
        return browser.complaints()


def the_logs_look_like_a_fold(site):
    marker = """const style = getComputedStyle(document.querySelector('.said summary'));
        return style.display === 'list-item' && style.listStyleType"""
    with Browser() as browser:
        open_recording(browser, Path(site, ELECTIONS))
        assert browser.script(marker) == "disclosure-closed"
        browser.type(".said summary", ENTER)
        assert browser.script(marker) == "disclosure-open"
        return browser.complaints()


def every_recording_shows_what_its_scenario_expects_on_a_phone(site):
    scripts = scenarios_of(site)
    assert len(scripts) == len(list(Path(site, "assets/recordings").iterdir()))
    with Browser(390, 844) as browser:
        for page, script in scripts.items():
            open_recording(browser, page)
            browser.script(f"while ({PLACE} !== 'The end') document.querySelector('.controls .step').click()")
            last_step = html.unescape(script).rpartition("\n#")[2].strip()
            if "\n" in last_step:  # it has commands, and so is not a closing remark
                assert browser.script("return document.querySelector('.try').innerText.trim()") == ENDED, page
            shown = " ".join(browser.terminal().split())
            for expected in re.findall(r"^= (.*)", html.unescape(script).partition("#")[2], re.M):
                assert all(" ".join(part.split()) in shown for part in expected.split("...")), (page, expected, shown)
            assert browser.script("return document.documentElement.scrollWidth") <= 390, page
        return browser.complaints()


def last_step_is_counted_as_the_last(site):
    with Browser() as browser:
        open_recording(browser, Path(site, "index.html"))
        last = browser.script(f"""let last;
            while ({PLACE} !== 'The end') {{ last = {PLACE}; document.querySelector('.controls .step').click(); }}
            return last""")
        assert re.fullmatch(r"Step (\d+) of \1", last), last
        return browser.complaints()


def messages_stand_still_with_reduced_motion(site):
    with Browser() as browser:
        browser.call("/goog/cdp/execute", {"cmd": "Emulation.setEmulatedMedia", "params": {
            "features": [{"name": "prefers-reduced-motion", "value": "reduce"}]}})
        open_recording(browser, Path(site, ELECTIONS))
        browser.type(".controls .play", ENTER)
        browser.wait(f"{LABELS}.includes('vote?')", "a request for a vote")
        places = browser.script("""const label = document.querySelector('.message.label');
            const before = label.getAttribute('transform');
            return new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(() =>
                done([before, label.getAttribute('transform')]))))""")
        assert places[0] == places[1], places
        return browser.complaints()


def film_in_a_lesson_fits_its_frame_and_ends_at_the_failure(site):
    with Browser(390, 844) as browser:
        browser.open(str(Path(site, ELECTIONS)))
        browser.script("document.querySelector('.film').scrollIntoView()")
        browser.wait("document.querySelector('.film iframe').style.height", "the film")
        browser.call("/frame", {"id": 0})
        browser.type("[data-go=last]", ENTER)
        browser.wait("document.querySelector('.now').innerText.includes('Election safety')", "the failure")
        assert browser.script("return document.querySelector('.stage').innerText").count("two leaders") == 1
        browser.wait("document.documentElement.scrollHeight <= innerHeight", "a frame that is high enough")
        return browser.complaints()


TESTS = [recording_plays_pauses_steps_and_restarts, every_recording_shows_what_its_scenario_expects_on_a_phone,
         last_step_is_counted_as_the_last, messages_stand_still_with_reduced_motion,
         every_recording_fits_the_screen_of_a_phone, a_caption_neither_resizes_the_terminal_nor_hides_its_newest_line,
         the_reply_to_a_commit_is_drawn_no_later_than_the_decisions, the_logs_look_like_a_fold,
         film_in_a_lesson_fits_its_frame_and_ends_at_the_failure]
