# The site of docs/: `make docs` builds it. Nothing is loaded from elsewhere.
site_name: lldap-operator
docs_dir: docs
site_dir: build/site
strict: true
use_directory_urls: false
theme:
  name: material
  font: false # They would come from another host.
  icon:
    logo: material/account-key
  features:
    - content.code.copy
    - navigation.footer
    - navigation.sections
    - navigation.tabs
    - search.highlight
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
extra_css: [style.css]
hooks: [docs/hooks.py]
exclude_docs: |
  /hooks.py
plugins:
  - search
markdown_extensions:
  - pymdownx.highlight
  - pymdownx.quotes:
      callouts: true # `> [!WARNING]`, as on GitHub
  - pymdownx.superfences
  - toc:
      permalink: true
validation:
  links:
    anchors: warn
    absolute_links: warn
    unrecognized_links: warn
  omitted_files: warn
# Runbooks are joined into one page.
not_in_nav: |
  /run/runbooks/Lldap*.md
# The Guide describes one installation, and is all that most users need.
nav:
  - Guide:
      - Home: index.md
      - Concepts: concepts.md
      - Set up:
          - Install the operator: run/install.md
          - Before production: run/production.md
          - Settings: run/settings.md
      - The objects:
          - Users: guides/users.md
          - Passwords: guides/passwords.md
          - Groups and memberships: guides/groups.md
          - Admins: guides/admins.md
          - Attributes: guides/attributes.md
          - Deleting: guides/deleting.md
          - Ownership and invitations: guides/ownership.md
      - When something is wrong:
          - Troubleshooting: run/troubleshooting.md
  - Tasks:
      - Install:
          - Install options: run/install-options.md
          - Build the image: run/image.md
          - Install an lldap: quickstart.md
          - The kubectl plugin: run/plugin.md
          - Several lldaps: guides/instances.md
      - Emergencies:
          - Nobody can log in: run/locked-out.md
          - Somebody else has used an account: run/stolen-login.md
          - Runbooks: run/runbooks/README.md
      - Operations:
          - Monitoring: run/monitoring.md
          - Backup and restore: run/backup.md
          - Maintenance of lldap: run/maintenance.md
          - Upgrade: run/upgrade.md
          - An older lldap: run/older-lldap.md
          - Uninstall: run/uninstall.md
      - For one admin:
          - Start with your lldap: start.md
          - Joining and leaving: guides/joining-and-leaving.md
          - Working beside the web UI: guides/web-ui.md
      - Manage access:
          - Follow a list of people: guides/monthly-list.md
          - See who has access: guides/access.md
          - Recycle bin: guides/recycle-bin.md
          - Validate, plan and dry-run: guides/validate-and-plan.md
          - GitOps: guides/gitops.md
          - Tenants and Kyverno: guides/tenants.md
      - Applications:
          - Connect an application: guides/applications.md
          - Recipes for applications: guides/application-recipes.md
          - Linux and NAS accounts: guides/posix.md
      - Move in:
          - From a running lldap: move/from-lldap.md
          - From bootstrap.sh: move/from-bootstrap.md
          - From Terraform: move/from-terraform.md
          - Comparison with other tools: compare.md
      - Background:
          - Performance: performance.md
          - Security: security.md
          - Reliability: reliability.md
          - Releases: releases.md
          - Changelog: changelog.md
  - Reference:
      - Objects:
          - LldapUser: reference/lldapuser.md
          - LldapGroup: reference/lldapgroup.md
          - LldapMembership: reference/lldapmembership.md
          - LldapAttributeSchema: reference/lldapattributeschema.md
          - Labels and annotations: reference/metadata.md
          - Conditions and reasons: reference/reasons.md
          - Events: reference/events.md
      - The operator:
          - Configuration: reference/configuration.md
          - Commands: reference/commands.md
          - Metrics: reference/metrics.md
          - Limits: reference/limits.md
          - Glossary: reference/glossary.md
      - Exact rules:
          - Rules for users and groups: reference/rules.md
          - Membership rules: reference/access.md
          - Rules for passwords: reference/passwords.md
          - Rules of validate and plan: reference/plan.md
          - Repairs after late writes: reference/late-writes.md
          - What a tenant cannot do: reference/tenant-safety.md
  - Contributing:
      - What the reconcilers do: reconcilers.md
      - Architecture: architecture.md
      - Write your own operator: own-operator.md
      - How it is tested: testing.md
      - Benchmarks: benchmarks.md
      - Build and publish a release: publishing.md
      - Differences from the original design: design-differences.md
      - Decision records:
          - Leader election: adr/0001-leader-election.md
          - The shared harness: adr/0002-harness.md
          - Stable manifests: adr/0003-manifests-of-a-directory.md
          - The record of grants: adr/0004-grants.md
          - The order of work: adr/0005-work-order.md
          - Lost status updates: adr/0006-unrecorded.md
          - Our own HTTP connections: adr/0007-http-connections.md
