"""The book in a browser: its first screen, its width on a phone, and its search."""
import glob
import json
import os
import re

from cairntest.browser import Browser

# What reaches beyond the screen, apart from the contents of a box of code, which scrolls.
TOO_WIDE = """return [...document.querySelectorAll('.cover *, article *')]
    .filter((element) => element.getBoundingClientRect().right > 391 && !element.closest('pre, .out'))
    .slice(0, 1).map((element) => element.outerHTML.slice(0, 100))"""
# The classes of text in boxes of code whose contrast is below the 4.5 to 1 of WCAG 2.
LOW_CONTRAST = """const channels = (colour) => colour.match(/[\\d.]+/g).map(Number);
    const luminance = (rgb) => [0.2126, 0.7152, 0.0722].reduce((sum, weight, i) =>
        sum + weight * (rgb[i] <= 10 ? rgb[i] / 3294 : (rgb[i] / 269 + 0.0521) ** 2.4), 0.05);
    return [...new Set([...document.querySelectorAll('pre > code span')].flatMap((element) => {
        const style = getComputedStyle(element), text = channels(style.color), alpha = (text[3] ?? 1) * style.opacity;
        const back = channels(getComputedStyle(element.closest('code')).backgroundColor);
        const ratio = luminance(back.map((value, i) => value + alpha * (text[i] - value))) / luminance(back);
        return Math.max(ratio, 1 / ratio) < 4.5 ? [element.className] : [];
    }))]"""


def pages(site):
    with open(os.path.join(site, "assets", "search_index.js"), encoding="utf-8") as file:
        return [page["address"] for page in json.loads(file.read().partition("=")[2].rstrip(";\n"))]


def first_screen_has_one_button_that_begins_the_course(site):
    for size in (390, 844), (1280, 800):
        with Browser(*size) as browser:
            browser.open(os.path.join(site, "index.html"))
            assert browser.script("return document.querySelectorAll('h1').length") == 1
            assert browser.script("return document.querySelector('.first').getBoundingClientRect().bottom < 600")
            browser.click(".first")
            browser.wait("document.querySelector('h1').textContent.startsWith('The first five')", "the first page")
            if complaints := browser.complaints():
                return complaints
    return []


def every_page_fits_a_phone(site):
    found = []
    with Browser(390, 844) as browser:
        for page in [*pages(site), "diagrams/index.html", "lib/env/env.h.html"]:
            browser.open(os.path.join(site, page))
            found += [f"{page}: {element}" for element in browser.script(TOO_WIDE)]
        return found + browser.complaints()


def results_for(browser, query):
    browser.script("document.querySelector('.search input').value = ''")
    browser.type(".search input", query)
    browser.wait("/matching/.test(document.querySelector('.search [role=status]').textContent)", "the results")
    return browser.script("return [...document.querySelectorAll('.search li')].map((item) => item.innerText)")


def search_ranks_phrases_first_and_solutions_last(site):
    with Browser() as browser:
        browser.open(os.path.join(site, "lib", "env", "env.h.html"))
        browser.click(".open-search")
        results = results_for(browser, "write skew")
        assert results[0].startswith("Chapters, 11. Transactions"), results[0]
        assert all("write skew" in result.lower().replace("-", " ") for result in results[:5]), results[:5]
        solutions = ["Solutions" in result or "Hints" in result for result in results_for(browser, "keep_asking")]
        assert any(solutions) and not all(solutions) and solutions == sorted(solutions), solutions
        for query in "backup", "--max-connections", "40001":
            assert results_for(browser, query)[0].startswith("Manual"), query
        assert results_for(browser, "<img src=x> (zzzz[") == []
        results_for(browser, "memtable")
        browser.click(".search li a")
        browser.wait("location.pathname.endsWith('01-wal/lessons/1-memtable.html')", "the lesson on the memtable")
        return browser.complaints()


def search_puts_a_definition_before_its_mentions(site):
    with Browser() as browser:
        browser.open(os.path.join(site, "index.html"))
        browser.click(".open-search")
        for query, page in (("40001", "errors.html#retry"), ("SQLSTATE 40p01", "errors.html#retry"),
                            ("--max-connections", "configuration.html#flags"),
                            ("quorum", "04-raft/lessons/1-elections.html"),
                            ("WAL", "01-wal/lessons/2-"), ("leases", "04-raft/lessons/c-leases.html")):
            results_for(browser, query)
            first = browser.script("return document.querySelector('.search li a').href")
            assert page in re.sub(r"\?[^#]*", "", first), (query, first)
        assert "quorum a set of nodes" in results_for(browser, "quorum")[1]
        return browser.complaints()


def search_opens_at_an_explanation_and_not_at_code_a_fold_or_the_changelog(site):
    with Browser() as browser:
        browser.open(os.path.join(site, "index.html"))
        for query, pages in (("snapshot", r"chapters/.*snapshots"), ("drain", r"final/docs/(commands|runbook)"),
                             ("SKIP LOCKED", r"final/docs/(?!changelog)")):
            browser.click(".open-search")
            results = results_for(browser, query)
            assert not any("Changelog" in result for result in results[:2]), (query, results[:2])
            browser.script("document.querySelectorAll('mark.found').forEach((mark) => mark.className = '')")
            browser.click(".search li a")
            browser.wait("document.querySelector('mark.found')", f"a mark on {query}")
            page, aside = browser.script("""return [location.pathname,
                document.querySelector('mark.found').closest('pre, details')?.tagName]""")
            assert re.search(pages, page) and not aside, (query, page, aside)
        return browser.complaints()


def a_search_result_opens_at_its_marked_match(site):
    shown = """const marks = [...document.querySelectorAll('mark.found')], box = marks[0].getBoundingClientRect();
        return [marks.map((mark) => mark.textContent).join(''),
                box.top > 48 && box.bottom < innerHeight && box.height > 0]"""
    for size in (390, 844), (1280, 800):
        with Browser(*size) as browser:
            browser.open(os.path.join(site, "index.html"))
            for query in "->>", "40001", "wal_sync_blocking", "split vote", "--max-connections":
                browser.click(".open-search")
                results_for(browser, query)
                browser.script("document.querySelectorAll('mark.found').forEach((mark) => mark.className = '')")
                browser.click(".search li a")
                browser.wait("document.querySelector('mark.found')", f"a mark on {query}")
                text, is_visible = browser.script(shown)
                assert is_visible and (query.lstrip("-") in " ".join(text.lower().split())), (query, text, is_visible)
            if complaints := browser.complaints():
                return complaints
    return []


def every_search_result_has_an_excerpt(site):
    with Browser() as browser:
        browser.open(os.path.join(site, "index.html"))
        browser.click(".open-search")
        for query in "release", "hints", "changelog", "lesson", "questions", "stage", "one way to write", "||":
            assert results_for(browser, query), query
            excerpts = browser.script("return [...document.querySelectorAll('.search li p')].map((p) => p.textContent)")
            assert all(excerpt.strip("… ") for excerpt in excerpts), query
        return browser.complaints()


def code_in_a_fold_wraps_with_its_indent_and_is_not_cut_off(site):
    faults = """for (const fold of document.querySelectorAll('details')) fold.open = true;
        const left = (line, which) => { const range = new Range(); range.selectNodeContents(line);
                                        return [...range.getClientRects()].at(which).left; };
        const wrapped = [...document.querySelectorAll('details code .wraps')].filter((line) => line.offsetHeight > 25);
        const boxes = [...document.querySelectorAll('details pre > code')];
        return [wrapped.length, wrapped.filter((line) => left(line, -1) <= left(line, 0)).length,
                boxes.filter((code) => code.scrollWidth > code.clientWidth).length]"""
    for width in 390, 1280:
        with Browser(width, 844) as browser:
            browser.open(os.path.join(site, "exercises", "04-raft", "hints.html"))
            wrapped, unindented, cut_off = browser.script(faults)
            assert (wrapped > 0 or width > 390) and unindented == cut_off == 0, (width, wrapped, unindented, cut_off)
    return []


def code_keeps_its_lines_on_the_screen_and_in_a_copy(site):
    with Browser(1920, 1080) as browser:
        browser.open(os.path.join(site, "lib", "env", "env.h.html"))
        copied, lines = browser.script("""const code = document.querySelector('article pre > code');
            getSelection().selectAllChildren(code);
            const rows = code.clientHeight / parseFloat(getComputedStyle(code).lineHeight);
            return [getSelection().toString(), Math.round(rows) - 1]""")  # its padding is as high as a line
        with open("lib/env/env.h", encoding="utf-8") as file:
            source = file.read().splitlines()
        assert (copied.splitlines(), lines) == (source, len(source)), (lines, copied[:500])
        return browser.complaints()


def a_copy_button_copies_the_text_of_its_block(site):
    blocks = "document.querySelectorAll('article :not(.transcript) > pre > code, article > pre > code')"
    for width, pages in (1280, ["final/real-applications.html", "chapters/04-raft/lessons/1-elections.html"]), \
            (390, ["final/real-applications.html"]):
        with Browser(width, 844) as browser:
            browser.call("/goog/cdp/execute", {"cmd": "Browser.grantPermissions",
                                               "params": {"permissions": ["clipboardReadWrite"]}})
            for page in pages:
                browser.open(os.path.join(site, page))
                texts = browser.script(f"""for (const fold of document.querySelectorAll('details')) fold.open = true;
                    return [...{blocks}].map((code) => code.textContent)""")
                assert any("\n" in text.strip() for text in texts), page
                for number, text in enumerate(texts):
                    if browser.script(f"return {blocks}[{number}].offsetHeight > innerHeight - 100"):
                        continue  # the theme adds the button once the whole block is on the screen
                    browser.script(f"{blocks}[{number}].scrollIntoView({{ block: 'center' }})")
                    browser.wait(f"{blocks}[{number}].previousElementSibling?.matches('button')", "the copy button")
                    browser.click("#" + browser.script(f"return {blocks}[{number}].parentElement.id") + " > button")
                    copied = browser.script("return navigator.clipboard.readText()")
                    assert copied == text, (page, copied[:300], text[:300])
    return []


def a_source_page_has_numbered_whole_lines_and_leads_to_its_chapter(site):
    path, = glob.glob("chapters/04-raft/**/raft_election.c", recursive=True)
    with open(path, encoding="utf-8") as file:
        last = str(len(file.readlines()))
    with Browser(390, 844) as browser:
        browser.open(os.path.join(site, path + ".html"))
        numbers, code = browser.script("""return ['article .numbers', 'article pre > code'].map((selector) => {
            const element = document.querySelector(selector), range = new Range();
            if (!element) return null;
            range.selectNodeContents(element);
            const { top, bottom } = range.getBoundingClientRect();
            return { top, bottom, last: element.textContent.split('\\n').at(-1) };
        })""")
        assert numbers and numbers["last"] == last, (numbers, last)
        assert all(abs(numbers[edge] - code[edge]) < 2 for edge in ("top", "bottom")), (numbers, code)
        browser.click(".crumb a:last-of-type")
        browser.wait("location.pathname.endsWith('chapters/04-raft/index.html')", "the chapter")
        return browser.complaints()


def only_a_page_of_the_course_becomes_the_readers_place(site):
    lesson = "chapters/04-raft/lessons/1-elections.html"
    with Browser() as browser:
        for page in lesson, "final/docs/sql.html", "exercises/04-raft/hints.html":
            browser.open(os.path.join(site, page))
            browser.script("scrollTo(0, document.documentElement.scrollHeight)")
            browser.wait(f"__md_get('read')?.['{page}']", "the end of the page")
        browser.open(os.path.join(site, "index.html"))
        assert lesson in browser.script("return document.querySelector('.resume').href")
        return browser.complaints()


def a_stacked_table_names_all_its_columns(site):
    with Browser(390, 844) as browser:
        browser.open(os.path.join(site, "final", "docs", "metrics.html"))
        names = browser.script("""return [...document.querySelector('[data-stacked] tbody tr').cells]
            .map((cell) => getComputedStyle(cell, '::before').content)""")
        assert names == ['"metric"', '"type"', '"meaning"'], names
        return browser.complaints()


def a_table_in_a_transcript_keeps_its_columns_on_a_phone(site):
    with Browser(390, 844) as browser:
        browser.open(os.path.join(site, "final", "docs", "tutorial.html"))
        tables = browser.script("""return [...document.querySelectorAll('.transcript .columns')].map((table) => [
            table.textContent.split('\\n').length - 1,
            Math.round(table.clientHeight / parseFloat(getComputedStyle(table).lineHeight)),
            table.scrollWidth > table.clientWidth])""")
        assert any(scrolls for _, _, scrolls in tables), tables
        assert all(shown == lines + (1 if scrolls else 0) for lines, shown, scrolls in tables), tables  # a line says so
        return browser.complaints()


def a_tap_enlarges_a_diagram_on_a_phone(site):
    scale = """const image = [...document.querySelectorAll('.diagram [src^=write-path]')].find((each) => each.width);
        return image.getBoundingClientRect().width / image.naturalWidth"""
    with Browser(390, 844) as browser:
        browser.open(os.path.join(site, "diagrams", "index.html"))
        for low, high in (1, 1), (0.3, 0.6):
            browser.click(".diagram:has([src^=write-path]) a")
            assert low <= round(browser.script(scale), 2) <= high
            assert browser.script("return document.documentElement.scrollWidth") <= 390
        return browser.complaints()


def the_menu_shows_the_current_page(site):
    with Browser(1280, 720) as browser:
        for page, tag in ("lessons/1-inverted-index.html", "a"), ("index.html", "div"):
            browser.open(os.path.join(site, "chapters", "19-search", page))
            browser.wait(f"document.querySelector('.md-sidebar--primary {tag}.md-nav__link--active')"
                         ".getBoundingClientRect().bottom < innerHeight", f"{page} in the menu")
        return browser.complaints()


def the_footer_leads_from_the_last_lesson_to_the_next_chapter(site):
    with Browser() as browser:
        browser.open(os.path.join(site, "chapters", "03-rpc", "lessons", "1-service.html"))
        for page in "04-raft/index.html", "04-raft/lessons/1-elections.html":
            browser.click(".md-footer__link--next")
            browser.wait(f"location.pathname.endsWith('{page}') && document.readyState === 'complete'", page)
        return browser.complaints()


def code_has_enough_contrast_in_both_themes(site):
    found = []
    with Browser() as browser:
        for page in "chapters/01-wal/lessons/3-recovery.html", "exercises/project/walkthrough/1-4-log.html":
            browser.open(os.path.join(site, page))
            for scheme in "default", "slate":
                browser.script(f"document.body.dataset.mdColorScheme = '{scheme}'")
                found += [f"{page}, {scheme}: {each}" for each in browser.script(LOW_CONTRAST)]
    return found


TESTS = [first_screen_has_one_button_that_begins_the_course, every_page_fits_a_phone,
         search_puts_a_definition_before_its_mentions, a_table_in_a_transcript_keeps_its_columns_on_a_phone,
         a_tap_enlarges_a_diagram_on_a_phone, a_search_result_opens_at_its_marked_match,
         every_search_result_has_an_excerpt, search_opens_at_an_explanation_and_not_at_code_a_fold_or_the_changelog,
         a_copy_button_copies_the_text_of_its_block, a_source_page_has_numbered_whole_lines_and_leads_to_its_chapter,
         code_in_a_fold_wraps_with_its_indent_and_is_not_cut_off, only_a_page_of_the_course_becomes_the_readers_place,
         a_stacked_table_names_all_its_columns, code_keeps_its_lines_on_the_screen_and_in_a_copy,
         search_ranks_phrases_first_and_solutions_last, the_menu_shows_the_current_page,
         the_footer_leads_from_the_last_lesson_to_the_next_chapter,
         code_has_enough_contrast_in_both_themes]
