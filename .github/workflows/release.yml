# docs/internals/releases.md explains it.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  test:
    uses: ./.github/workflows/test.yml
  release:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: write
    env:
      DOCS_URL: ${{ vars.DOCS_URL || format('https://{0}.github.io/{1}/', github.repository_owner, github.event.repository.name) }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
        with:
          parts: python
      - run: ./dev release
      - run: ./dev release-test
      - run: ./dev publish "$GITHUB_REF_NAME"
        env:
          GH_TOKEN: ${{ github.token }}
          IMAGE_REPOSITORY: ${{ vars.IMAGE_REPOSITORY }}
          IMAGE_LOGIN: ${{ secrets.IMAGE_LOGIN }}
