"""MkDocs hooks, so that the same Markdown works in the repository and on the site.

The pages link to files outside docs/, such as the changelog or an example. The site gets a copy of
each under repository/, and the links follow.
"""
import json
import os
import pathlib
import re
import statistics

from mkdocs.structure.files import File, InclusionLevel

from tools.tidy import links

ROOT = pathlib.Path(__file__).parents[2]
OUTSIDE = "repository/"
UNSEARCHED = ("internals/", "repository/tests/", "repository/CONTRIBUTING.md",
              "repository/ARCHITECTURE.md")


def site_uri(path):
    """Where a file of the repository is among the site's sources."""
    return path.removeprefix("docs/") if path.startswith("docs/") else OUTSIDE + path


def in_repository(uri):
    return uri.removeprefix(OUTSIDE) if uri.startswith(OUTSIDE) else "docs/" + uri


def on_files(files, config):
    unread = [in_repository(one.src_uri) for one in files.documentation_pages()]
    while unread:
        page = unread.pop()
        for _, target, _ in links(page, (ROOT / page).read_text()):
            if (ROOT / target).is_file() and not files.get_file_from_path(site_uri(target)):
                files.append(File.generated(config, site_uri(target), abs_src_path=ROOT / target,
                                            inclusion=InclusionLevel.NOT_IN_NAV))
                unread += [target] * target.endswith(".md")
    return files


def on_page_markdown(markdown, page, **_):
    uri = page.file.src_uri
    page.meta["search"] = {"exclude": uri.startswith(UNSEARCHED)}

    def moved(link):
        target = os.path.normpath(os.path.join(os.path.dirname(in_repository(uri)), link[0]))
        if not (ROOT / target).is_file():
            return link[0]  # MkDocs reports it, if it is a link at all
        return os.path.relpath(site_uri(target), os.path.dirname(uri) or ".")

    return re.sub(r"(?<=\]\()[^\s)#]+", moved, markdown)


def on_post_build(config):
    """The theme's search ignores the length of a section, so a long table would match every
    question. This adds the term for lengths of BM25 (k1 = 1.2, b = 0.75) as a boost. It also takes
    back the theme's preference for a page's introduction over its sections, which is a factor of up
    to 2.5. A heading relies on the title of its page, so each section is also found by that."""
    file = pathlib.Path(config.site_dir, "search/search_index.json")
    index = json.loads(file.read_text())
    usual = statistics.mean(len(one["text"]) for one in index["docs"])
    titles = {one["location"]: one["title"] for one in index["docs"]}
    index["config"]["fields"]["page"] = {"boost": 0.5}
    for one in index["docs"]:
        page, _, section = one["location"].partition("#")
        one["page"] = titles[page] if section else ""
        length = max(1, len(one["text"]) / usual)
        one["boost"] = 2.2 / (1.3 + 0.9 * length) / (1 if section else 2.5)
    file.write_text(json.dumps(index))
