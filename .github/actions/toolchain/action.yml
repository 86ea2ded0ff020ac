name: toolchain
description: Runs ./dev toolchain, and puts its programs on the path.
inputs:
  parts:
    description: The parts to install, of gcc, python and node. By default, all of them.
runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
    - shell: bash
      run: |
        ./dev toolchain ${{ inputs.parts }}
        echo "$PWD/build-toolchain/bin" >>"$GITHUB_PATH"
