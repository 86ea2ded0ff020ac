"""Reads the code blocks of a Markdown page."""
import dataclasses
import pathlib
import re

from tools.testbed import ROOT

FENCE = r"^ *```(?P<language>\w*)\n(?P<text>.*?)^ *```\n(?:\s*```text\n(?P<output>.*?)^ *```\n)?"
# One line, with its here-document or its continuation lines.
COMMAND = re.compile(r"^ *(?![#\s])(.*<<'?EOF.*\n(?s:.*?)^EOF$|(?:.*\\\n)*.+)", re.M)


@dataclasses.dataclass
class Block:
    page: str
    section: str
    language: str
    text: str
    output: str | None  # the `text` block that follows it directly

    def __str__(self):
        return f"{self.page}#{self.section}"

    def commands(self):
        """The commands of an `sh` block, without trailing comments."""
        found = COMMAND.findall(self.text) if self.language == "sh" else []
        return [one if "\n" in one else re.sub(r"\s+# .*", "", one) for one in found]

    def shows(self, printed):
        """Whether the page shows this output. Spacing is ignored, and `...` matches any text."""
        if self.output is None:
            return True
        parts = " ".join(self.output.split()).split("...")
        return bool(re.fullmatch(".*".join(map(re.escape, parts)), " ".join(printed.split())))


def read(page):
    return pathlib.Path(ROOT, page).read_text("utf-8")


def blocks(page):
    """The blocks of `page`, which is a path from the root of the sources."""
    found, section = [], ""
    for match in re.finditer(rf"^#+ (?P<heading>[^\n]*)|{FENCE}", read(page), re.M | re.S):
        if match["heading"]:
            section = match["heading"].lower().replace(" ", "-")
        else:
            found.append(Block(page, section, *match.group("language", "text", "output")))
    return found


def prose(page):
    return re.sub(FENCE, "", read(page), flags=re.M | re.S)


def guides():
    """README and all guides."""
    pages = sorted(pathlib.Path(ROOT, "docs", "guides").glob("*.md"))
    return ["README.md", *(f"docs/guides/{page.name}" for page in pages)]
