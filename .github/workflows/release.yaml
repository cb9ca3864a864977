# Tests and publishes a release when a version tag is pushed. See docs/publishing.md.
name: Release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]
permissions:
  contents: read
env:
  REGISTRY_HOST: ${{ vars.REGISTRY_HOST || 'ghcr.io' }}
jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    outputs:
      unchanged: ${{ steps.fork.outputs.unchanged }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: make check-publish REGISTRY="$REGISTRY_HOST/$GITHUB_REPOSITORY_OWNER" TAG="$GITHUB_REF_NAME"
      - id: fork
        run: .github/unchanged-fork.sh
        env:
          GH_TOKEN: ${{ github.token }}
  test:
    needs: check
    # A fork that publishes its parent's code only wants an image, and does not wait for the tests.
    if: needs.check.outputs.unchanged != 'true'
    uses: ./.github/workflows/test.yaml
    with:
      all-cases: true
  publish:
    needs: [check, test]
    # Without a status function such as cancelled(), GitHub would skip this job with the tests.
    if: >-
      !cancelled() && needs.check.result == 'success' &&
      (needs.test.result == 'success' || needs.check.outputs.unchanged == 'true')
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      # Needed to create the GitHub release.
      contents: write
      # Needed to push the image and the chart.
      packages: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: docker/setup-qemu-action@96fe6ef7f33517b61c61be40b68a1882f3264fb8 # v4.2.0
      - uses: docker/setup-buildx-action@37fe631027851001ddb9b187196cc803df7f5f0e # v4.3.0
      - uses: docker/login-action@4907a6ddec9925e35a0a9e82d7399ccc52663121 # v4.1.0
        with:
          registry: ${{ env.REGISTRY_HOST }}
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - run: make publish REGISTRY="$REGISTRY_HOST/$GITHUB_REPOSITORY_OWNER" TAG="$GITHUB_REF_NAME"
      - run: make check-public REGISTRY="$REGISTRY_HOST/$GITHUB_REPOSITORY_OWNER"
      - run: make github-release
        env:
          GH_TOKEN: ${{ github.token }}
