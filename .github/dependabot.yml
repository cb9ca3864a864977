# Dependabot proposes new pins for the base image, the sample lldap and the actions. It does not
# watch the Python packages, because `make lock` must resolve all lock files together. See
# docs/publishing.md.
version: 2
updates:
  - package-ecosystem: docker
    directory: /.github/base-image
    schedule:
      interval: weekly
    ignore:
      # Propose only new digests. The published benchmarks hold for the image's version of Python.
      - dependency-name: python
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
  - package-ecosystem: docker
    directory: /deploy/lldap
    schedule:
      interval: weekly
    allow:
      # Leave PostgreSQL out, because a new major version cannot open an existing database.
      - dependency-name: lldap/lldap
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ["*"]
