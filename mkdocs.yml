# The site of docs/: `make docs` builds it. Nothing is loaded from elsewhere.
site_name: lldap-operator
docs_dir: docs
site_dir: build/site
strict: true
use_directory_urls: false
theme:
  name: readthedocs
  highlightjs: false
  navigation_depth: 3
extra_css: [style.css]
hooks: [docs/hooks.py]
exclude_docs: /hooks.py
plugins:
  - search
markdown_extensions:
  - toc:
      permalink: true
validation:
  links:
    anchors: warn
    absolute_links: warn
    unrecognized_links: warn
  omitted_files: info
nav:
  - Home: index.md
  - Concepts: concepts.md
  - Quick start: quickstart.md
  - Guides:
      - Users: guides/users.md
      - Joining and leaving: guides/joining-and-leaving.md
      - Groups: guides/groups.md
      - Memberships: guides/memberships.md
      - Attributes: guides/attributes.md
      - Linux and NAS accounts: guides/posix.md
      - Passwords: guides/passwords.md
      - Connect an application: guides/applications.md
      - Admins: guides/admins.md
      - Ownership: guides/ownership.md
      - Recycle bin: guides/recycle-bin.md
      - Validate and plan: guides/validate-and-plan.md
      - Preview and pause: guides/dry-run.md
      - GitOps: guides/gitops.md
      - Tenants: guides/tenants.md
      - Several lldaps: guides/instances.md
      - Kyverno: guides/kyverno.md
  - Moving in:
      - From a live lldap: move/from-lldap.md
      - From bootstrap.sh: move/from-bootstrap.md
      - From Terraform: move/from-terraform.md
  - Running it:
      - Install: run/install.md
      - Install with Helm: run/helm.md
      - Troubleshooting: run/troubleshooting.md
      - Monitoring: run/monitoring.md
      - Runbooks: run/runbooks/README.md
      - Backup and restore: run/backup.md
      - Upgrade: run/upgrade.md
      - Uninstall: run/uninstall.md
      - The image: run/image.md
      - Security: security.md
      - Performance: performance.md
      - Reliability: reliability.md
      - Late writes: run/late-writes.md
  - Reference:
      - LldapUser: reference/lldapuser.md
      - LldapGroup: reference/lldapgroup.md
      - LldapMembership: reference/lldapmembership.md
      - LldapAttributeSchema: reference/lldapattributeschema.md
      - Who has access: reference/access.md
      - Labels and annotations: reference/metadata.md
      - Reasons: reference/reasons.md
      - Events: reference/events.md
      - Commands: reference/commands.md
      - Configuration: reference/configuration.md
      - Limits: reference/limits.md
      - Metrics: reference/metrics.md
      - What a tenant cannot do: reference/tenant-safety.md
  - Project:
      - Comparison: compare.md
      - Releases: releases.md
      - Changelog: changelog.md
      - Architecture: architecture.md
      - Write your own operator: own-operator.md
      - Dependencies: dependencies.md
      - "Decision 1: leader election": adr/0001-leader-election.md
      - "Decision 2: one harness": adr/0002-harness.md
      - "Decision 3: stable manifests": adr/0003-manifests-of-a-directory.md
      - "Decision 4: the record of grants": adr/0004-grants.md
      - "Decision 5: order of work": adr/0005-work-order.md
      - "Decision 6: lost status updates": adr/0006-unrecorded.md
