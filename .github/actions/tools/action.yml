name: Tools
description: Installs the .NET SDK, and the package managers that tests/support/install-tools.sh uses, in a Debian container.
runs:
  using: composite
  steps:
    - shell: bash
      run: |
        apt-get install -y --no-install-recommends bzip2 curl libicu72 procps python3
        git config --global --add safe.directory "$GITHUB_WORKSPACE"
    - uses: actions/setup-dotnet@v4
      with:
        global-json-file: global.json
    - uses: actions/setup-node@v4
      with:
        node-version: 26
    - uses: mamba-org/setup-micromamba@v2
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
