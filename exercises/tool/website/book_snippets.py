"""A snippet of the project's walkthrough as HTML: C with its added and removed lines marked, under its caption.

Pygments highlights a fence either as C or as a diff, so the few kinds of tokens that C needs are found here.
"""
import html
import re

from project.project_snippets import SNIPPET

# The groups are named after the CSS classes of Pygments.
TOKEN = re.compile(r"""(?P<cm>/\*[\s\S]*?(?:\*/|\Z)|^\ \*.*)|(?P<cp>^\#\w+)
    |(?P<s>"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*')
    |\b(?P<k>break|case|const|continue|default|do|else|enum|for|if|inline|return|sizeof|static|struct|switch|typedef
        |union|while|bool|char|int|unsigned|void|size_t|u?int\d+_t|true|false|NULL)\b|\b(?P<mi>\d\w*)""",
                   re.X | re.M)
ELEMENTS = {"+": "ins", "-": "del"}


def highlight(line: str) -> str:
    """Also takes a whole file."""
    parts, end = [], 0
    for token in TOKEN.finditer(line):
        parts += [html.escape(line[end:token.start()]),
                  f'<span class="{token.lastgroup}">{html.escape(token[0])}</span>']
        end = token.end()
    return "".join(parts) + html.escape(line[end:])


def render(snippet: re.Match[str]) -> str:
    rows = []
    for line in snippet["code"].splitlines():
        if snippet["language"] == "diff":
            element = ELEMENTS.get(line[:1], "span")
            rows.append(f'<{element} class="line">{highlight(line[1:])}\n</{element}>')
        else:
            rows.append(highlight(line) + "\n")
    place = re.sub(r"`(.+?)`", r"<i>\1</i>", html.escape(snippet["place"]))
    return (f'```rendered\n<div class="highlight snippet {snippet["language"]}"><span class="filename">'
            f'<b>{snippet["file"]}</b>, {place}</span><pre><code>{"".join(rows)}</code></pre></div>\n```')


def with_snippets(text: str) -> str:
    """The page with each snippet in a `rendered` fence, whose contents book_page.py passes on unchanged."""
    return SNIPPET.sub(render, text)
