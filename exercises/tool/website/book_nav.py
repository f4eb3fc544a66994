"""The navigation, derived from the paths of the pages: the chapters, the project, the guides and the manual."""
import os
import re
from collections.abc import Callable, Iterator
from typing import Union

from common.numbering import FINAL_LESSON
from pages import route
from pages.course_map import ROUTE
from project.challenge_files import all_challenges

# As in mkdocs.yml: a page that its section's title links to, a titled page, or a titled section.
Entry = Union[str, dict[str, "str | list[Entry]"]]

PROJECT = "exercises/project/"
GUIDES = ["exercises/README.md", "exercises/FILMS.md", "chapters/glossary.md",
          "exercises/TEACHING.md", "exercises/exam/README.md"]
GALLERY = "diagrams/README.md"
OPTIONAL = " (optional)"
SPELLINGS = {"wal": "WAL", "rpc": "RPC", "mvcc": "MVCC", "sql": "SQL", "postgres": "PostgreSQL", "etcd": "etcd"}


def numbers_of(page: str) -> list[int]:
    """The numbers in a page's file name: a lesson's, or a stage's and a step's."""
    return [int(number) for number in re.findall(r"\d+", os.path.basename(page))]


def chapter_title(heading: str) -> str:
    """Turns "08 store: commands on one range" into "08. Store: commands on one range"."""
    match = re.fullmatch(r"(\d+) ([^:]+)(.*)", heading)
    return f"{match[1]}. {SPELLINGS.get(match[2], match[2].capitalize())}{match[3]}" if match else heading


class Navigation:
    def __init__(self, pages: list[str], title_of: Callable[[str], str]) -> None:
        self.unplaced = list(pages)
        self.title_of = title_of

    def take(self, pattern: str) -> list[str]:
        """The matching pages that have no place yet: by number, then the unnumbered ones."""
        pages = [page for page in self.unplaced if re.fullmatch(pattern, page)]
        self.unplaced = [page for page in self.unplaced if page not in pages]
        return sorted(pages, key=lambda page: (not numbers_of(page), numbers_of(page)[:2]))

    def titled(self, pattern: str, title: str = "") -> list[Entry]:
        return [{title or self.title_of(page): page} for page in self.take(pattern)]

    def stage(self, page: str) -> Entry:
        number = numbers_of(page)[0]
        return {self.title_of(page): [{f"Stage {number}: the task": page},
                                      *self.titled(rf"{PROJECT}walkthrough/{number}-.*"),
                                      *self.titled(rf"{PROJECT}\D*{number}\D.*")]}

    def challenges(self) -> Entry:
        entries = self.titled(f"{PROJECT}challenges/README.md", "Overview")
        for each in all_challenges():
            entries.append({each.title: [*self.titled(str(each.page), f"{each.title}: the task"),
                                         *self.titled(f"{each.folder}/mistakes.md", "Shortcuts that fail"),
                                         *self.titled(f"{each.folder}/solution.md", "Our solution")]})
        return {"Challenges": entries}

    def project(self) -> list[Entry]:
        stages = self.take(rf"{PROJECT}\d-[^/]*")
        return [*self.titled(f"{PROJECT}README.md", "Overview"),
                *self.titled(f"{PROJECT}walkthrough/README.md"),
                *map(self.stage, stages), *self.titled(f"{PROJECT}(?!AUTHORING|challenges/).*")]

    def lesson(self, page: str) -> Entry:
        """In an optional chapter, only the chapter's title says so."""
        is_marked = route.is_optional(page) and route.stops()[page].chapter in ROUTE
        return {self.title_of(page) + (OPTIONAL if is_marked else ""): page}

    def chapter(self, name: str) -> Entry:
        overview = self.take(f"chapters/{name}/README.md")
        entries: list[Entry] = [*overview, *map(self.lesson, self.take(rf"chapters/{name}/lessons/\w-[^/]*")),
                                *self.titled(f"chapters/{name}/lessons/[^/]*"),
                                *self.titled(f"chapters/{name}/[^/]*"),
                                *self.titled(f"exercises/{name}/README.md", "Exercise"),
                                *self.titled(f"exercises/{name}/hints.md", "Hints")]
        if solutions := self.titled(f"chapters/{name}/lessons/solutions/.*"):
            entries.append({"Solutions": solutions})
        title = chapter_title(self.title_of(overview[0])) if overview else name
        return {title + ("" if name[:2] in ROUTE else OPTIONAL): entries}

    def chapters(self) -> list[Entry]:
        names = sorted({page.split("/")[1] for page in self.unplaced if re.match(r"(chapters|exercises)/\d\d-", page)})
        last = self.titled(route.APPLICATIONS, self.title_of(route.APPLICATIONS) + OPTIONAL)
        final: list[Entry] = [*self.take("final/README.md"), *map(self.lesson, self.take(FINAL_LESSON)),
                              *self.titled("final/(?!docs/).*"),
                              *self.titled("exercises/final/README.md", "Exercise"),
                              *self.titled("exercises/final/hints.md", "Hints"), *last]
        # The theme makes a section's first README its title, so the warm-up needs a section of its own.
        warmup: list[Entry] = [*self.take(route.FIRST_PAGE)]
        return [*self.take("chapters/README.md"), {self.title_of(route.FIRST_PAGE): warmup},
                *map(self.chapter, names), {"The complete database": final}]

    def tree(self, manual: list[tuple[str, list[str]]]) -> list[Entry]:
        """`manual` has the name and the pages of each group. Pages that fit nowhere else come last."""
        guides = [entry for page in GUIDES for entry in self.titled(page)]
        groups: list[Entry] = [{name: [entry for page in pages for entry in self.titled(page)]}
                               for name, pages in manual]
        return [*self.titled("README.md", "Home"), {"Chapters": self.chapters()},
                {"Project": self.project()}, self.challenges(),
                {"Guides": [*guides, {"Pictures": GALLERY}]},
                {"Manual": [*groups, {"Behind the course": self.titled(".*")}]}]


def places(entries: list[Entry], trail: tuple[str, ...] = ()) -> Iterator[tuple[str, str]]:
    """Each page with the sections around it, such as "Chapters, 04. Raft"."""
    for entry in entries:
        for title, target in {"": entry}.items() if isinstance(entry, str) else entry.items():
            if isinstance(target, str):
                yield target, ", ".join(trail)
            else:
                yield from places(target, (*trail, title.partition(":")[0]))
