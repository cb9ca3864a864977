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
  - Install:
      - With Helm: run/helm.md
      - With Kustomize: run/install.md
      - Move in from a running lldap: move/from-lldap.md
      - Move in from bootstrap.sh: move/from-bootstrap.md
      - Move in from Terraform: move/from-terraform.md
  - Everyday tasks:
      - Connect an application: guides/applications.md
      - Users: guides/users.md
      - Groups and memberships: guides/groups.md
      - See who has access: guides/access.md
      - Passwords: guides/passwords.md
      - Joining and leaving: guides/joining-and-leaving.md
      - Admins: guides/admins.md
      - GitOps: guides/gitops.md
      - Validate, plan and dry-run: guides/validate-and-plan.md
      - Recycle bin: guides/recycle-bin.md
  - Advanced topics:
      - Attributes: guides/attributes.md
      - Linux and NAS accounts: guides/posix.md
      - Ownership: guides/ownership.md
      - Tenants and Kyverno: guides/tenants.md
      - Several lldaps: guides/instances.md
  - Operations:
      - Troubleshooting: run/troubleshooting.md
      - Monitoring: run/monitoring.md
      - Runbooks: run/runbooks/README.md
      - Backup and restore: run/backup.md
      - Upgrade: run/upgrade.md
      - Uninstall: run/uninstall.md
      - Performance: performance.md
      - Security: security.md
      - Reliability: reliability.md
      - Releases: releases.md
      - Changelog: changelog.md
  - Reference:
      - LldapUser: reference/lldapuser.md
      - LldapGroup: reference/lldapgroup.md
      - LldapMembership: reference/lldapmembership.md
      - LldapAttributeSchema: reference/lldapattributeschema.md
      - Labels and annotations: reference/metadata.md
      - Conditions and reasons: reference/reasons.md
      - Events: reference/events.md
      - Commands: reference/commands.md
      - Configuration: reference/configuration.md
      - Metrics: reference/metrics.md
      - Limits: reference/limits.md
      - Membership rules: reference/access.md
      - What a tenant cannot do: reference/tenant-safety.md
      - Comparison with other tools: compare.md
  - Contributing:
      - Architecture: architecture.md
      - Benchmarks: benchmarks.md
      - Write your own operator: own-operator.md
      - Dependencies: dependencies.md
      - "Decision 1: leader election": adr/0001-leader-election.md
      - "Decision 2: one harness": adr/0002-harness.md
      - "Decision 3: stable manifests": adr/0003-manifests-of-a-directory.md
      - "Decision 4: the record of grants": adr/0004-grants.md
      - "Decision 5: order of work": adr/0005-work-order.md
      - "Decision 6: lost status updates": adr/0006-unrecorded.md
