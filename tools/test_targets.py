"""Prints the files that some tests need, one a line, so that `./dev test` builds only those.

Usage: python3 -m tools.test_targets BUILD_DIR [NAME... | --suite SUITE]. Without either: the quick
tier. A test must name each program that it uses in its `args` or `depends` in meson.build.
"""
import difflib
import json
import os
import sys


def introspect(folder, what):
    with open(os.path.join(folder, "meson-info", f"intro-{what}.json"), encoding="utf-8") as file:
        return json.load(file)


def chosen(tests, names):
    """Exits if a name is unknown."""
    if names[:1] == ["--suite"]:
        return [test for test in tests if f"skald:{names[1]}" in test["suite"]]
    known = [test["name"] for test in tests]
    for name in names:
        if name not in known:
            similar = difflib.get_close_matches(name, known)
            sys.exit(f'there is no test "{name}"' +
                     (f"; similar: {', '.join(similar)}" if similar else "") +
                     "\n`meson test -C build --no-rebuild --list` lists them")
    if names:
        return [test for test in tests if test["name"] in names]
    return [test for test in tests if not any(suite.endswith(":slow") for suite in test["suite"])]


def needed(folder, names):
    ids = {one for test in chosen(introspect(folder, "tests"), names) for one in test["depends"]}
    return [os.path.relpath(target["filename"][0], os.path.realpath(folder))
            for target in introspect(folder, "targets") if target["id"] in ids]


if __name__ == "__main__":
    print("\n".join(needed(sys.argv[1], sys.argv[2:])))
