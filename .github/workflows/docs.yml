# Builds the documentation site, and publishes that of main on GitHub Pages.
name: docs
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
        with:
          parts: python
      - id: pages
        if: github.event_name == 'push'
        uses: actions/configure-pages@v6
      - run: ./dev docs build
        env:
          DOCS_URL: ${{ steps.pages.outputs.base_url }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: build-docs/site
  publish:
    needs: build
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    concurrency: pages
    environment: github-pages
    permissions:
      pages: write
      id-token: write
    steps:
      - uses: actions/deploy-pages@v5
