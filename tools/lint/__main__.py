"""`./dev lint [FILE...]`: runs the linters on the named files, or else on all new files."""

import argparse
import subprocess
import sys
from pathlib import Path

from tools.lint.checkers import lint
from tools.lint.new_files import BASELINE, new_files


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev lint", description=__doc__)
    parser.add_argument("--build", type=Path, required=True, help=argparse.SUPPRESS)
    parser.add_argument("files", nargs="*", metavar="FILE")
    options = parser.parse_args()
    root = Path.cwd()
    for path in options.files:
        if not Path(path).is_file():
            parser.error(f"there is no file {path}; paths begin at the root of the sources")
    try:
        paths = options.files or new_files(root)
    except subprocess.CalledProcessError:
        sys.exit(f"lint needs git's history from {BASELINE[:8]} on; try `git fetch --unshallow`")
    failed = lint(root, paths, options.build)
    print(f"lint: {len(paths)} files; failed: {', '.join(sorted(failed)) or 'none'}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
