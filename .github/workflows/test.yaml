name: Test
on:
  pull_request:
  push:
    branches: [main]
  workflow_call:
    inputs:
      all-cases:
        description: Run every case of the large tables, instead of a sample.
        type: boolean
        default: false
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    # On two cores, the stage servers can take an hour with all cases and the build of the API server.
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        stage: [quick, servers, manual, random]
    env:
      STAGE: ${{ matrix.stage }}
      ALL_CASES: ${{ inputs.all-cases && '1' || '' }}
      # Test lldap only on SQLite, because installing PostgreSQL and MariaDB needs root.
      LLDAP_DATABASES: sqlite
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # The upgrade tests run older releases from the history.
          persist-credentials: false
      - uses: actions/setup-python@5fda3b95a4ea91299a34e894583c3862153e4b97 # v7.0.0
        with:
          python-version: "3.13" # This is the Python of the image.
      # .ci/run builds a real API server with Go.
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        if: matrix.stage == 'servers' || matrix.stage == 'manual'
        with:
          go-version-file: hack/tools/modules/kubernetes/go.mod
          cache-dependency-path: hack/tools/modules/*/go.sum
      - run: make lldap-server
      - run: .ci/run "$STAGE"
  # This job builds the image as a release does, but publishes nothing.
  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: docker/setup-qemu-action@96fe6ef7f33517b61c61be40b68a1882f3264fb8 # v4.2.0
      - uses: docker/setup-buildx-action@37fe631027851001ddb9b187196cc803df7f5f0e # v4.3.0
      - run: make image
  # This job is skipped for tags, so that a failure on macOS cannot block a release.
  macos:
    if: github.ref_type != 'tag'
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: make demo
      - run: make quick
