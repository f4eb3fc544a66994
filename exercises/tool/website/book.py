"""`make site`: the lessons, exercises and diagrams as a book, built by mkdocs and served on this machine.

    python3 exercises/tool/run.py website.book [--port=8000] [--no-serve] [--live] [--repo-url=URL]

build/site-src is assembled from the tree (book_page.py), build/site is what mkdocs makes of it, with a search
index (book_search.py) and a page for each source file (book_sources.py). book_check.py checks its links and anchors.
Without --live, the scenarios are recorded (recording.py).
"""
import functools
import glob
import http.server
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from common import layout
from common.chapter import Chapter, Trouble, with_holes
from pages import route
from pages.links import slug
from pages.pages import Page
from website import book_check, book_nav, book_page, book_place, book_search, book_snippets, book_sources, recording

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", "..", ".."))
BUILD = os.path.join(ROOT, "build")
THEME = os.path.join(ROOT, "exercises", "tool", "website", "theme")
LIVE = os.path.join(ROOT, "final", "live")
DASHBOARD = os.path.join(ROOT, "chapters", "17-operations", "src", "dashboard", "embed")
CLUSTER = os.path.join(BUILD, "live", "cluster.js")  # of `make site LIVE=1`
# The book's typeface and its licence, where Debian has them; without it the reader's own serifs do.
FONTS = ["/usr/share/fonts/truetype/crosextra/Caladea-*.ttf", "/usr/share/doc/fonts-crosextra-caladea/copyright"]
PICTURES = (".svg", ".png")
WALKTHROUGH = "exercises/project/walkthrough/"
TESTS_BLOCK = "<!-- table: tests -->"
COVER = {"cover": True, "hide": ["navigation", "toc"]}  # see theme/main.html

CONFIG = """\
site_name: Cairn
site_description: A course in C, and the distributed SQL database that it builds
docs_dir: {docs}
site_dir: {site}
use_directory_urls: false
strict: false
theme:
  name: material
  custom_dir: {theme}
  font: false
  language: en
  icon: {{logo: material/layers-triple}}
  features: [navigation.indexes, navigation.tabs, navigation.tracking, toc.follow]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: blue grey
      accent: indigo
      toggle: {{icon: material/weather-night, name: Switch to the dark theme}}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: blue grey
      accent: indigo
      toggle: {{icon: material/weather-sunny, name: Switch to the light theme}}
plugins: []
extra: {{live: {live}, repo_url: {repo_url}}}
extra_css: [assets/book.css, assets/live.css]
extra_javascript: [assets/book.js, assets/search.js, assets/live.js, assets/replay.js]
markdown_extensions:
  - attr_list
  - md_in_html
  - tables
  - sane_lists
  - smarty: {{smart_dashes: false}}
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {{kwds: {{case: lower}}}}
  - pymdownx.highlight: {{anchor_linenums: false}}
  - pymdownx.superfences
  - pymdownx.tilde
nav: {nav}
"""


def read(path):
    with open(os.path.join(ROOT, path), encoding="utf-8") as file:
        return file.read()


def title_of(path):
    """The page's first heading, without its marks."""
    for line in read(path).splitlines():
        if line.startswith("# "):
            return re.sub(r"[`*]", "", line[2:]).strip()
    return os.path.basename(path)


def cover_scenario():
    return re.search(r'<pre class="steps" hidden>\n(.*?)</pre>', read("exercises/tool/website/theme/cover.html"), re.S)[1]


def without_introduction(readme):
    """The front page's cover takes the place of the README's title and introduction."""
    return readme[readme.index("\n## "):]


@functools.cache
def next_steps():
    """Each page of the project's walkthrough that ends with "Next", and where that leads."""
    found = {}
    for page in written_pages():
        if page.startswith(WALKTHROUGH) and (link := re.search(r"^Next: \[.*\]\((.*)\)", read(page), re.M)):
            found[page] = WALKTHROUGH + link[1]
    return found


@functools.cache
def footer_title(page):
    return book_nav.chapter_title(title_of(page))


def footer_links(page):
    """Front matter that makes the footer's Previous and Next agree with the page's own "Next"; see theme/main.html."""
    if page == "README.md":
        targets = {"next_page": route.FIRST_PAGE}
    elif page in route.stops():
        targets = {"next_page": route.next_page(page), "previous_page": route.previous_page(page)}
    elif page in next_steps():
        previous = next((step for step, following in next_steps().items() if following == page), WALKTHROUGH + "README.md")
        targets = {"next_page": next_steps()[page], "previous_page": previous}
    else:
        return {}
    links = {name: {"url": book_search.address_of(path), "title": footer_title(path)} for name, path in targets.items() if path}
    return {"footer": links}


def settings_of(page):
    """Only a page that one works through becomes the reader's place (theme/book.js); one for looking things up does not."""
    return {**footer_links(page), "is_place": page in route.stops() or page.startswith(book_nav.PROJECT)}


def with_link_to_hints(page, text):
    """A lesson's tasks end with a link to its hints. In a terminal, `make hint` shows them."""
    lesson = Page(page, text)
    if not lesson.is_lesson:
        return text
    chapter = Chapter(lesson.chapter)
    hints = f"{chapter.exercise}/hints.md"
    title = next(title for _, _, title in Page(hints).headings if title.startswith(f"Lesson {lesson.lesson.number}:"))
    link = f"{os.path.relpath(hints, os.path.dirname(page))}#{slug(title)}"
    return text.replace(TESTS_BLOCK, f"If you are stuck, there are [three hints]({link}).\n\n{TESTS_BLOCK}")


def front_matter(settings):
    return f"---\n{json.dumps(settings)}\n---\n\n" if settings else ""


def written_pages():
    """What people read, from the root; neither what tests are made of nor what a learner keeps."""
    found = []
    for pattern in ("README.md", "chapters/*/*.md", "chapters/*/lessons/*.md", "chapters/*/lessons/solutions/*.md",
                    "exercises/*.md", "exercises/*/*.md", "final/*.md", "final/*/*.md", "tests/*.md",
                    "exercises/project/*/*.md", "exercises/project/challenges/*/*.md",
                    "chapters/*.md"):
        found += [os.path.relpath(path, ROOT) for path in glob.glob(os.path.join(ROOT, pattern))]
    return sorted(page for page in found if not re.match(r"exercises/project/(src|saved)/", page))


def diagrams():
    """The paths of the pictures, from diagrams/."""
    folder = Path(ROOT, "diagrams")
    return sorted(str(path.relative_to(folder)) for path in folder.glob("*/*") if path.suffix in PICTURES)


class Book:
    def __init__(self, docs, live=False, repo_url=""):
        self.docs = docs
        self.repo_url = repo_url  # from which readers clone the course
        self.scenarios = {"cover": cover_scenario()}  # name: its script
        self.live = live  # with the database itself on its pages
        self.pages = written_pages()
        self.made = {}  # page made for a folder or a film: its text
        self.linked_sources = {}  # path: its text
        self.pictures = {f"diagrams/{name}" for name in diagrams()}  # and any others that a page links to
        self.exercises = {file: chapter for chapter in map(Chapter, with_holes()) for file in chapter.files}
        self.broken = []  # (page, link)
        self.sources = {}  # name: the files of that name
        for top in ("lib", "chapters", "final"):
            for path in layout.sources(os.path.join(ROOT, top)):
                self.sources.setdefault(os.path.basename(path), []).append(os.path.relpath(path, ROOT))

    def write(self, path, text):
        full = os.path.join(self.docs, path)
        os.makedirs(os.path.dirname(full), exist_ok=True)
        with open(full, "w", encoding="utf-8") as file:
            file.write(text)

    # ---- where links lead --------------------------------------------------------------------------

    def page_for(self, goal, page):
        """What stands in the book for a file or folder of the tree; None: there is no such thing."""
        full = os.path.join(ROOT, goal)
        if goal in self.pages:
            return goal
        if goal.startswith("..") or not os.path.exists(full):
            self.broken.append((page, goal))
            return None
        if goal.endswith(PICTURES):
            self.pictures.add(goal)
            return goal
        if os.path.isdir(full):
            readme = os.path.normpath(os.path.join(goal, "README.md"))
            return readme if readme in self.pages else self.folder_page(goal)
        return self.source_page(goal)

    def source_page(self, path):
        self.linked_sources[path] = read(path)
        return path + ".html"

    def stub_page(self, name):
        """The file as `make start` creates it."""
        chapter = self.exercises[name]
        stub = f"{chapter.exercise}/src/{name}"
        if stub not in self.linked_sources:
            self.linked_sources[stub] = chapter.skeleton(name)
        return stub + ".html"

    def source_named(self, name, page):
        """The page of the file of that name: the folder's own, or else the only one there is. None: there is none.
        On a page that sets a task, a file with holes is shown without their solutions."""
        found = self.sources.get(name, [])
        found = [path for path in found if layout.layer_of(path) == os.path.dirname(page).removesuffix("/lessons")] or found
        if len(found) != 1:
            return None
        sets_task = page in route.stops() or page.startswith("exercises/") or page.endswith("/lab.md")
        return self.stub_page(name) if sets_task and name in self.exercises else self.source_page(found[0])

    def folder_page(self, path):
        name = os.path.join(path, "README.md")
        if name not in self.made:
            self.made[name] = None  # a file in it may link back
            links = []
            for file in sorted(os.listdir(os.path.join(ROOT, path))):
                if not file.startswith("."):
                    goal = self.page_for(os.path.join(path, file), name)
                    links.append(f"- [{file}]({os.path.relpath(goal, path)})")
            self.made[name] = f"# {path}\n\n" + "\n".join(links) + "\n"
        return name

    def variants(self, path):
        """Names of the picture's two forms."""
        if not os.path.exists(os.path.join(ROOT, path)):
            return os.path.basename(path), None
        light, dark = book_page.svg_variants(read(path))
        if dark is None:
            return os.path.basename(path), None
        stem = path[:-len(".svg")]
        self.write(stem + ".light.svg", light)
        self.write(stem + ".dark.svg", dark)
        return os.path.basename(stem) + ".light.svg", os.path.basename(stem) + ".dark.svg"

    # ---- the order of pages --------------------------------------------------------------------------

    def manual_groups(self):
        """The manual's table of contents: the name and the pages of each group, in order."""
        section = read("final/docs/README.md").partition("\n## Contents\n")[2].partition("\n## ")[0]
        rows = re.findall(r"^\| ([^|]+) \| (\[.*) \|$", section, re.M)
        return [(group, [f"final/docs/{name}" for name in re.findall(r"\]\(([^)#/]+)\)", links)])
                for group, links in rows]

    def manual(self):
        return [page for _, pages in self.manual_groups() for page in pages]

    def navigation(self):
        return book_nav.Navigation(self.pages, title_of).tree(self.manual_groups())

    # ---- assembling ----------------------------------------------------------------------------------

    def gallery(self):
        """All diagrams on a page."""
        lines = ["# Pictures", "", "`make diagrams` draws them: from Graphviz sources, from the code, from a store.", ""]
        for name in diagrams():
            if name.endswith(".svg") and "/stack-" not in name:
                found = re.search(r"<title>(.*?)</title>", read(f"diagrams/{name}"), re.S)
                title = found.group(1) if found else name
                lines += [f"## {title}", "", f"![{title}]({name})", ""]
        return "\n".join(lines)

    def assemble(self):
        shutil.rmtree(self.docs, ignore_errors=True)
        places = dict(book_nav.places(self.navigation()))
        for page in self.pages:
            text = book_snippets.with_snippets(read(page)) if "/walkthrough/" in page else read(page)
            text = with_link_to_hints(page, text)
            if self.repo_url:
                text = text.replace("You need a clone of Cairn", f"You need a clone of Cairn (`git clone {self.repo_url}`)")
            if page == "README.md":
                text = book_page.Page(self, page).convert(without_introduction(text))
                self.write(page, front_matter({**COVER, **footer_links(page)}) + text)
            else:
                text = book_place.with_place(page, places[page], book_page.Page(self, page).convert(text))
                self.write(page, front_matter(settings_of(page)) + text)
        self.made[book_nav.GALLERY] = book_page.Page(self, book_nav.GALLERY).convert(self.gallery())
        for page, text in self.made.items():
            self.write(page, book_place.with_place(page, places.get(page, "Source code"), text) if page.endswith(".md") else text)
        for path in self.linked_sources:
            self.write(path + ".html", "")
        self.write(book_sources.FRAME + ".md", book_sources.FRAME_TEXT)
        for path in self.pictures:
            os.makedirs(Path(self.docs, path).parent, exist_ok=True)
            shutil.copy(Path(ROOT, path), Path(self.docs, path))
        self.assets()

    def assets(self):
        """Style and scripts; the cluster, if it was built; the typeface, if this machine has it."""
        files = [*glob.glob(os.path.join(THEME, "*.css")), *glob.glob(os.path.join(THEME, "*.js")), os.path.join(LIVE, "live.css"),
                 os.path.join(LIVE, "live.js"), os.path.join(LIVE, "replay.js"), *([CLUSTER] if self.live else []),
                 *(path for pattern in FONTS for path in glob.glob(pattern))]
        os.makedirs(os.path.join(self.docs, "assets"), exist_ok=True)
        for path in files:
            name = os.path.basename(path)
            shutil.copy(path, os.path.join(self.docs, "assets", "Caladea-licence.txt" if name == "copyright" else name))
        if self.live:
            self.dashboard()

    def record(self):
        """Records the scenarios of the assembled pages."""
        for name, script in self.scenarios.items():
            steps = json.dumps(recording.record(script, name), separators=(",", ":"))
            self.write(f"assets/recordings/{name}.js", f'CairnLive.recordings["{name}"] = {steps};\n')

    def dashboard(self):
        """The page that nodes serve, fed by the simulated cluster, and without its links to a node's other pages."""
        folder = shutil.copytree(DASHBOARD, os.path.join(self.docs, "assets", "dashboard"), dirs_exist_ok=True)
        shutil.copy(os.path.join(LIVE, "live_dashboard.js"), os.path.join(folder, "dashboard_watch.js"))
        page = read(os.path.join(DASHBOARD, "dashboard.html"))
        self.write("assets/dashboard/dashboard.html", re.sub(r"(?s)<(footer|noscript)>.*?</\1>", "", page))


def mkdocs():
    """The program of the system's packages, which run with the system's Python."""
    for place in ("/usr/bin/mkdocs", shutil.which("mkdocs")):
        if place and os.path.exists(place):
            return place
    return None


def run_mkdocs(config, total, progress):
    """Returns its warnings. Its verbose output has a line for each page that it reads, and one for each that it writes."""
    said, done = [], 0
    with subprocess.Popen([mkdocs(), "build", "--clean", "--verbose", "-f", config], text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT) as process:
        for line in process.stdout:
            line = re.sub(r"\x1b\[[0-9;]*m", "", line.rstrip())
            if re.search(r"Reading: |Building page ", line):
                done += 1
                if done * 5 // total > (done - 1) * 5 // total:
                    progress(f"rendering pages: {done * 5 // total * 10}%")
            elif not line.startswith("DEBUG"):
                said.append(line)
    if process.returncode != 0:
        sys.exit("\n".join([f"make site: mkdocs ended with {process.returncode}", *said]))
    ours = "not found in the documentation files"  # said by book_check, too
    return [line for line in said if line.startswith(("WARNING", "ERROR")) and ours not in line]


def remove_indentation(site):
    """Most bytes of a page are the indentation of its menu."""
    for path in map(Path, book_check.files_of(site, ".html")):
        menu, opening, rest = path.read_text("utf-8").partition("<article")
        if opening:
            path.write_text(re.sub(r"\n\s+", "\n", menu) + opening + rest, "utf-8")


def build(docs, site, book, progress=lambda text: None):
    """Builds the assembled book; returns what is wrong with it."""
    config, navigation = os.path.join(os.path.dirname(docs), "mkdocs.yml"), book.navigation()
    with open(config, "w", encoding="utf-8") as file:
        file.write(CONFIG.format(docs=json.dumps(docs), site=json.dumps(site), theme=json.dumps(THEME), live=json.dumps(book.live),
                                 repo_url=json.dumps(book.repo_url), nav=json.dumps(navigation)))
    warnings = run_mkdocs(config, len(list(book_check.files_of(docs, ".md"))), progress)
    remove_indentation(site)
    progress("writing the search index")
    book_search.write_index(Path(site), [(page, title_of(page), place) for page, place in book_nav.places(navigation)
                                         if page in book.pages])
    progress("checking links")
    problems = book_check.problems(site)
    progress(f"adding {len(book.linked_sources)} source files")
    book_sources.write_pages(Path(site), book.linked_sources, book.pages, functools.cache(title_of))
    return warnings + problems


def print_progress(text):
    print(f"  SITE  {text}", flush=True)


class Handler(http.server.SimpleHTTPRequestHandler):
    """Answers a wrong address with the site's 404.html, as GitHub Pages does."""

    def send_error(self, code, message=None, explain=None):
        if code == http.HTTPStatus.NOT_FOUND:
            self.error_message_format = Path(self.directory, "404.html").read_text("utf-8").replace("%", "%%")
        super().send_error(code, message, explain)

    def log_message(self, *_):
        pass


def server_for(site, port):
    return http.server.ThreadingHTTPServer(("127.0.0.1", port), functools.partial(Handler, directory=site))


def serve(site, port):
    try:
        server = server_for(site, port)
    except OSError as problem:
        sys.exit(f"make site: cannot listen on port {port} ({problem.strerror}); another one: make site PORT=8080")
    print(f"The website: http://127.0.0.1:{port}/   (ctrl-c ends it)", flush=True)
    try:
        server.serve_forever()
    except KeyboardInterrupt:
        print()


def main():
    port, serves, live, repo_url = 8000, True, False, ""
    for argument in sys.argv[1:]:
        if argument.startswith("--port="):
            port = int(argument[len("--port="):])
        elif argument == "--no-serve":
            serves = False
        elif argument.startswith("--repo-url="):
            repo_url = argument.partition("=")[2]
        elif argument == "--live":
            live = True
        else:
            sys.exit(__doc__)
    docs, site = os.path.join(BUILD, "site-src"), os.path.join(BUILD, "site")
    book = Book(docs, live, repo_url)
    print_progress(f"assembling {len(book.pages)} pages")
    book.assemble()
    if not live:
        print_progress(f"recording {len(book.scenarios)} scenarios")
        book.record()
    complaints = [f"{page}: there is no {goal}" for page, goal in book.broken]
    complaints += build(docs, site, book, print_progress)
    for complaint in complaints:
        print(complaint)
    print(f"make site: {len(book.pages)} pages in build/site, {len(complaints)} complaint{'s' * (len(complaints) != 1)}")
    if serves:
        serve(site, port)
    sys.exit(1 if complaints else 0)


if __name__ == "__main__":
    try:
        main()
    except Trouble as trouble:
        sys.exit(f"make site: {trouble}")
