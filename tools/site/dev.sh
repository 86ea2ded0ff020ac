# shellcheck shell=bash
# Commands of ./dev: the documentation site.

#: ./dev docs          serves the documentation site on localhost:8000; "docs build" only writes it
#:                     to build-docs/site, and "docs search" asks its search the questions of real
#:                     users
cmd_docs() {
  local python=build-docs/python/bin/python
  local -x NO_MKDOCS_2_WARNING=1  # the versions are pinned
  [ -x $python ] || python3 -m venv build-docs/python
  $python -m pip install -q --disable-pip-version-check -r tools/site/requirements.txt
  case "${1:-serve}" in
    serve) exec $python -m mkdocs serve "${@:2}" ;;
    build) $python -m mkdocs build ;;
    search)
      $python -m mkdocs build --quiet
      need chromium
      python3 -m tests.docs.search build-docs/site "${2:-tests/docs/questions.tsv}" ;;
    *) fail "./dev docs takes serve, build or search, not $1" ;;
  esac
}
