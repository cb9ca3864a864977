# A GitHub workflow that comments on each pull request with the output of `plan`. Save it as
# .github/workflows/lldap-plan.yml, and fill in the values of the step "Plan".
#
# Give the GitHub environment lldap-plan these three secrets. Anyone who can change the workflow
# can read them.
#
#   LLDAP_PLAN_KUBECONFIG  the content of plan.kubeconfig from docs/guides/validate-and-plan.md
#   LLDAP_ADMIN_PASSWORD   the password of the operator's account in lldap
#   LLDAP_HASH_KEY_BASE64  data.hash-key of the operator's Secret, in base64 as the Secret has it
name: lldap plan
on: pull_request
permissions:
  contents: read
  pull-requests: write
jobs:
  plan:
    # The runner reaches the cluster and lldap, and has lldap-operator, kubectl and gh on PATH.
    runs-on: self-hosted
    # The environment holds the three secrets. Give it required reviewers.
    environment: lldap-plan
    steps:
      - uses: actions/checkout@v4
      - name: Plan
        env:
          # Fill in your URL, the operator's account and your cluster id. When LLDAP_URL is set,
          # `plan` does not read the settings of the running operator. So add your operator's other
          # settings here too, such as LLDAP_ADOPTION and the safeguards.
          LLDAP_URL: https://lldap.example.org
          LLDAP_ADMIN_USERNAME: kubernetes
          LLDAP_CLUSTER_ID: home
          # With the setup for one admin, the namespace of the built-in groups is people.
          LLDAP_VIRTUAL_GROUP_NAMESPACE: lldap-operator
          LLDAP_ADMIN_PASSWORD: ${{ secrets.LLDAP_ADMIN_PASSWORD }}
          HASH_KEY_BASE64: ${{ secrets.LLDAP_HASH_KEY_BASE64 }}
          KUBECONFIG_TEXT: ${{ secrets.LLDAP_PLAN_KUBECONFIG }}
        run: |
          umask 077
          export KUBECONFIG="$RUNNER_TEMP/kubeconfig"
          export LLDAP_PASSWORD_HASH_KEY_FILE="$RUNNER_TEMP/hash-key"
          printf '%s' "$KUBECONFIG_TEXT" > "$KUBECONFIG"
          printf '%s' "$HASH_KEY_BASE64" | base64 --decode > "$LLDAP_PASSWORD_HASH_KEY_FILE"
          # Fill in your folder and selector. Exit code 1 only means that there are changes.
          lldap-operator plan -k accounts --prune --selector app=people \
            --output markdown > "$RUNNER_TEMP/plan.md" || [ $? -eq 1 ]
      - name: Comment
        if: ${{ !cancelled() }}
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          NUMBER: ${{ github.event.pull_request.number }}
        run: gh pr comment "$NUMBER" --body-file "$RUNNER_TEMP/plan.md"
