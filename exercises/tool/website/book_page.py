"""A page of the tree as a page of the book: what GitHub understands and Python-Markdown does not is rewritten.

Lists: GitHub nests by the text's column, Python-Markdown by four blanks, and it wants a blank line before
a list or a table. Fences: what stands behind the language is for other tools. Comments go. Links to what is no
page, a source file or a folder, lead to a page that is made for it. Diagrams come in two forms, one for each theme.
"""
import html
import itertools
import os
import re

from films import lesson_films, walkthrough_films

FENCE = re.compile(r"^( *)(`{3,}|~{3,}) *([\w+-]*)(.*)$")
EXCERPT = re.compile(r"\s*<!-- code: ([^: ]+):.*-->\s*$")
ITEM = re.compile(r"^( *)([-*+]|\d+[.)])( +)(?=\S)")
PROMPT = re.compile(r"^(\$ |\w+(?:[=>-]?)> |\(gdb\) |node \d> )(.*)$")
LINK = re.compile(r"(!?)\[((?:[^\[\]]|\[[^\]]*\])*)\]\(([^()\s]+)(\s+\"[^\"]*\")?\)")
SCENARIO = re.compile(r"^(?:<!-- caption: (?P<caption>.*?) -->\n)?<!-- live\n(?P<script>.*?)\n-->\n", re.M | re.S)
CODE_SPAN = r"(?<!`)(?P<ticks>`+)(?!`)(?:(?!\n\n).)*?(?<!`)(?P=ticks)(?!`)"
CELL_MAX = 40  # characters; a longer one is a sentence
SHORT_LINE_MAX = 30  # it fits any screen
DARK = re.compile(r"@media \(prefers-color-scheme:dark\)\{(.*)\}</style>", re.S)


def opening(match, above):
    """The fence's first line, with what the book understands: its language, and as a title where it is typed or what
    file it is from, which the comment above an excerpt names."""
    indent, marks, language, rest = match.groups()
    terminal = re.search(r"\bterminal=(\d+)", rest)
    file = EXCERPT.match(above)
    title = f"terminal {terminal.group(1)}" if terminal and terminal.group(1) != "1" else file and os.path.basename(file.group(1))
    return f"{indent}{marks}{language}" + (f' title="{title}"' if title else "")


def is_row(line):
    """Whether it looks like a row of psql's tables, or has three or more short cells with gaps between them."""
    cells = re.split(r"  +", line.strip())
    return bool(re.search(r" \|( |$)|-\+-", line)) or len(cells) > 2 and max(map(len, cells)) <= CELL_MAX


def printed(lines):
    """The output of one command. On a narrow screen its tables scroll, and all other lines wrap (book.css)."""
    parts = []
    for _, run in itertools.groupby(lines, key=lambda line: is_row(line) or len(line) <= SHORT_LINE_MAX):
        run = list(run)
        text = html.escape("".join(f"{line}\n" for line in run))
        parts.append(f'<span class="columns">{text}</span>' if sum(map(is_row, run)) > 1 else text)
    return "".join(parts)


def transcript(lines):
    """A console fence as HTML. Highlighters of shells know one prompt; here a person types at many, and what
    they type is what the reader looks for."""
    terminal = re.search(r'title="([^"]*)"', lines[0])
    rows, output, goes_on = [], [], False
    for line in lines[1:-1]:
        typed = PROMPT.match(line) or goes_on and re.match(r"(> )(.*)", line)
        goes_on = bool(typed) and line.endswith("\\")
        if typed and typed.group(2):
            row = f'<span class="prompt">{html.escape(typed.group(1))}</span><b>{html.escape(typed.group(2))}</b>'
        elif re.fullmatch(r"\^[CDZ]", line):
            row = f"<b>{line}</b>"
        else:
            output.append(line)
            continue
        rows.append(f"{printed(output)}{row}\n")
        output = []
    title = f'<span class="filename">{terminal.group(1)}</span>' if terminal else ""
    text = "".join(rows) + printed(output)
    return f'\n<div class="highlight transcript">{title}<pre><code>{text}</code></pre></div>\n'


def rendered(lines):
    """A fence that holds finished HTML (book_snippets.py)."""
    return "\n".join(["", *lines[1:-1], ""])


class Lists:
    """Moves lines so that they stand in the list item in which GitHub sees them."""

    def __init__(self):
        self.columns = []  # where the text of each open item begins
        self.after_blank = True
        self.in_list = False

    def move(self, line):
        """The line, at its place."""
        column = len(line) - len(line.lstrip(" "))
        item = ITEM.match(line)
        if not self.columns and column >= 4 and self.after_blank:
            return line  # an indented block of code
        if item or self.after_blank:
            while self.columns and column < self.columns[-1]:
                self.columns.pop()
        depth, base = len(self.columns), self.columns[-1] if self.columns else 0
        if item and column - base < 4:
            self.columns.append(column + len(item.group(2)) + len(item.group(3)))
            marker = item.group(2) if item.group(2)[0] in "-*+" else item.group(2)[:-1] + "."
            return " " * 4 * depth + marker + " " + line[item.end():]
        return " " * (4 * depth + max(0, column - base)) + line.lstrip(" ")


def without_comments(text):
    """A comment that has a line to itself goes with its line. One in a span of code is text, and stays."""
    comment = r"<!--(?:(?!-->).)*-->"
    return re.sub(rf"(?P<code>{CODE_SPAN})|^{comment}[ \t]*\n|{comment}", lambda match: match["code"] or "", text,
                  flags=re.S | re.M)


def with_bare_pipes(row):
    """In a table's spans of code, GitHub needs `\\|` for a pipe, and Python-Markdown would print the backslash."""
    return re.sub(CODE_SPAN, lambda span: span[0].replace("\\|", "|"), row)


def pieces(text):
    """[(is it a fence, lines)], comments outside of fences taken out."""
    found, current, closing = [], [], None
    for line in text.splitlines():
        match = FENCE.match(line)
        if closing is None and match and "`" not in match.group(4):
            found.append((False, without_comments("\n".join(current) + "\n").splitlines()))
            current, closing = [opening(match, current[-1] if current else "")], match.group(2)
        elif closing is not None and line.strip().startswith(closing) and not line.strip().strip(closing[0]):
            found.append((True, [*current, line]))
            current, closing = [], None
        else:
            current.append(line)
    found.append((closing is not None, current if closing else without_comments("\n".join(current) + "\n").splitlines()))
    return found


def normalized(text):
    """(is it a fence, text) pieces, as Python-Markdown wants them."""
    lists, result, title = Lists(), [], None
    for is_fence, lines in pieces(text):
        if not is_fence and "".join(lines).strip():
            title = None
        if is_fence:
            language, mark, named = lines[0].partition(" title=")
            if mark and named == title and not language.endswith("console"):
                lines = [language, *lines[1:]]  # excerpts that stand together need their file's name once
            title = named
            column = len(lines[0]) - len(lines[0].lstrip(" "))
            while lists.columns and column < lists.columns[-1]:
                lists.columns.pop()
            indent = " " * 4 * len(lists.columns)
            special = re.match(r"[`~]+(console|rendered)\b", lines[0])
            if special and not indent:
                result.append((True, {"console": transcript, "rendered": rendered}[special.group(1)](lines)))
                lists.after_blank = True
                continue
            result.append((True, "\n".join([""] + [indent + line[min(column, len(line) - len(line.lstrip(" "))):]
                                                  for line in lines] + [""])))
            lists.after_blank = True
            continue
        out, before = [], ""
        for line in lines:
            if line.lstrip().startswith("|"):
                line = with_bare_pipes(line)
            starts_list = ITEM.match(line) and not lists.columns
            starts_table = line.startswith("|") and not before.startswith("|")
            if before.strip() and (starts_list or starts_table):
                out.append("")
                lists.after_blank = True
            out.append(lists.move(line) if line.strip() else "")
            lists.after_blank = not line.strip()
            before = line
        result.append((False, "\n".join(out)))
    return result


class Page:
    """path: of the .md, from the root. book: tells pages from other files, and notes what is linked."""

    def __init__(self, book, path):
        self.book, self.path = book, path

    def resolve(self, target):
        """The link as it must stand in the book."""
        if re.match(r"[a-z]+:|//|#", target):
            return target
        place, _, anchor = target.partition("#")
        folder = os.path.dirname(self.path)
        goal = self.book.page_for(os.path.normpath(os.path.join(folder, place)), self.path)
        if goal is None:
            return target
        if not goal.endswith(".md") or re.fullmatch(r"L\d+(-L\d+)?", anchor):
            anchor = ""
        return os.path.relpath(goal, folder or ".") + (f"#{anchor}" if anchor else "")

    def picture(self, alt, target):
        """A diagram that has a line to itself."""
        goal = self.resolve(target)
        light, dark = self.book.variants(os.path.normpath(os.path.join(os.path.dirname(self.path), target)))
        images = "".join(f'<img class="{theme}" src="{os.path.join(os.path.dirname(goal), name)}" '
                         f'alt="{html.escape(alt)}">' for theme, name in (("light", light), ("dark", dark)) if name)
        return f'\n<div class="diagram"><a href="{html.escape(goal)}" title="Open the picture at full size">{images}</a></div>\n'

    def code(self, span, line):
        """A span of code in the text; one that names a source file leads to it."""
        if self.path.startswith("exercises/project/"):
            return span  # its wal.c is not a chapter's
        goal = None if line.startswith("#") else self.book.source_named(span.strip("`"), self.path)
        return f"[{span}]({os.path.relpath(goal, os.path.dirname(self.path) or '.')})" if goal else span

    def linked(self, text):
        """Links lead into the book; what they hold, and other spans of code, is set aside meanwhile."""
        aside = []

        def keep(words):
            aside.append(words)
            return f"\0{len(aside) - 1}\0"

        def restore(some, of_span=lambda span, line: span):
            def one(match):
                line = match.string[match.string.rfind("\n", 0, match.start()) + 1:match.start()] + "."
                words = aside[int(match.group(1))]
                return of_span(words, line) if words.startswith("`") else words
            return re.sub(r"\0(\d+)\0", one, some)

        def link(match):
            image, words, target, title = match.groups()
            alone = match.string[:match.start()].rpartition("\n")[2] == "" and \
                match.string[match.end():].partition("\n")[0].strip() == ""
            if image and alone and target.endswith(".svg"):
                return self.picture(restore(words), target)
            return keep(f"{image}[{restore(words)}]({self.resolve(target)}{title or ''})")

        hidden = re.sub(CODE_SPAN, lambda match: keep(match.group(0)), text, flags=re.S)
        # Python-Markdown takes the apostrophe behind a link or a span of code for an opening quote.
        return restore(re.sub(r"(?<=[\0*])'(?=\w)", "\u2019", LINK.sub(link, hidden)), self.code)

    def cluster(self, match):
        """The widget of final/live/live.js plays a scenario. Only the website shows it and its caption."""
        name = self.path.removesuffix(".md").replace("/", "-")
        self.book.scenarios[name] = match["script"]
        return (f'{match["caption"] or ""}\n\n```rendered\n<div class="cairn-live" data-recording="{name}">'
                f'<pre class="steps" hidden>{html.escape(match["script"])}</pre>'
                "<p>This scenario has not loaded. It needs JavaScript.</p></div>\n```\n")

    def film(self, match):
        """The film's page, in a frame, takes the place of its list of events."""
        folder, name = os.path.dirname(self.path), f"film-{match[1]}.html"
        self.book.made[f"{folder}/{name}"] = lesson_films.framed_page(folder.split("/")[1], match[1])
        return f'{match[2]}\n\n```rendered\n<div class="film"><iframe src="{name}" title="A film" loading="lazy"></iframe></div>\n```'

    def run(self, match):
        """Likewise for the still picture of a run."""
        name = f"film-{match[1]}.html"
        self.book.made[f"{os.path.dirname(self.path)}/{name}"] = walkthrough_films.framed_page(match[1])
        return (f'```rendered\n<div class="film"><iframe src="{name}" title="A film of the run" loading="lazy"></iframe></div>\n```\n\n'
                f"To record this run yourself: `{walkthrough_films.command_of(match[2])}`")

    def convert(self, text):
        text = walkthrough_films.BLOCK.sub(self.run, text)
        text = lesson_films.BLOCK.sub(self.film, SCENARIO.sub(self.cluster, text))
        return "\n".join(piece if is_fence else self.linked(piece) for is_fence, piece in normalized(text)) + "\n"


def svg_variants(svg):
    """(for the light theme, for the dark theme); the second is None for a picture without themes."""
    dark = DARK.search(svg)
    if not dark:
        return svg, None
    return (svg[:dark.start()] + "</style>" + svg[dark.end():],
            svg[:dark.start()] + dark.group(1) + "</style>" + svg[dark.end():])
