# Runs every case of every test each week, the random tests with new seeds, the quick tests with
# the newest packages, and the tests with a real lldap against lldap's newest release.
# Pull requests run only a sample of the large tables of cases, and always use the same seeds.
name: Histories
on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  all-cases:
    uses: ./.github/workflows/test.yaml
    with:
      all-cases: true
  histories:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: make histories COUNT=5000 SEED="${GITHUB_RUN_NUMBER}000000"
  new-seeds:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: make quick SEED="$GITHUB_RUN_NUMBER"
  # This job shows whether the newest packages still work. It renews the lock files only in its own
  # checkout, and commits nothing.
  new-packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: make lock
      - run: make demo
      - run: make quick
  # This job shows whether lldap's newest release still works. The other jobs use pinned releases.
  new-lldap:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        stage: [servers, manual]
    env:
      STAGE: ${{ matrix.stage }}
      ALL_CASES: "1"
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # The upgrade tests run older releases from the history.
          persist-credentials: false
      - uses: actions/setup-python@5fda3b95a4ea91299a34e894583c3862153e4b97 # v7.0.0
        with:
          python-version: "3.13" # This is the Python of the image.
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version-file: hack/tools/modules/kubernetes/go.mod
          cache-dependency-path: hack/tools/modules/*/go.sum
      - run: make lldap-server NEWEST=1
        env:
          GH_TOKEN: ${{ github.token }}
      - run: .ci/run "$STAGE"
