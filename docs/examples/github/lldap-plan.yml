# A GitHub workflow that validates each pull request, comments on it with the output of `plan`, and
# fails if it would delete something in lldap. Save it as .github/workflows/lldap-plan.yml, and
# fill in your values where the comments say so.
#
# Give the GitHub environment lldap-plan these three secrets. Anyone who can change the workflow
# can read them.
#
#   LLDAP_PLAN_KUBECONFIG  the content of plan.kubeconfig from docs/guides/validate-and-plan.md
#   LLDAP_ADMIN_PASSWORD   the password of the operator's account in lldap
#   LLDAP_HASH_KEY_BASE64  data.hash-key of the operator's Secret, in base64 as the Secret has it
name: lldap plan
on:
  pull_request:
    types: [opened, reopened, synchronize, labeled, unlabeled]
permissions:
  contents: read
  pull-requests: write
jobs:
  plan:
    # The runner reaches the cluster and lldap, and has lldap-operator, kubectl, jq and gh on PATH.
    runs-on: self-hosted
    # The environment holds the three secrets. Give it required reviewers.
    environment: lldap-plan
    env:
      # Fill in the folder of your kustomization, and the label that all its objects have.
      FOLDER: accounts
      SELECTOR: app=people
      # With the setup for one admin, the namespace of the built-in groups is people.
      LLDAP_VIRTUAL_GROUP_NAMESPACE: lldap-operator
    steps:
      - uses: actions/checkout@v7
      - name: Validate
        # Add --allow-external if your manifests name groups or attributes of another folder.
        run: lldap-operator validate -k "$FOLDER"
      - name: Plan
        id: plan
        env:
          # Fill in your URL, the operator's account and your cluster id. When LLDAP_URL is set,
          # `plan` does not read the settings of the running operator. So add your operator's other
          # settings here too, such as the safeguards.
          LLDAP_URL: https://lldap.example.org
          LLDAP_ADMIN_USERNAME: kubernetes
          LLDAP_CLUSTER_ID: home
          LLDAP_ADMIN_PASSWORD: ${{ secrets.LLDAP_ADMIN_PASSWORD }}
          HASH_KEY_BASE64: ${{ secrets.LLDAP_HASH_KEY_BASE64 }}
          KUBECONFIG_TEXT: ${{ secrets.LLDAP_PLAN_KUBECONFIG }}
        run: |
          umask 077
          export KUBECONFIG="$RUNNER_TEMP/kubeconfig"
          export LLDAP_PASSWORD_HASH_KEY_FILE="$RUNNER_TEMP/hash-key"
          printf '%s' "$KUBECONFIG_TEXT" > "$KUBECONFIG"
          printf '%s' "$HASH_KEY_BASE64" | base64 --decode > "$LLDAP_PASSWORD_HASH_KEY_FILE"
          # Exit code 1 only means that there are changes.
          plan() { lldap-operator plan -k "$FOLDER" --prune --selector "$SELECTOR" "$@" || [ $? -eq 1 ]; }
          plan --output markdown > "$RUNNER_TEMP/plan.md"
          plan --output json > "$RUNNER_TEMP/plan.json"
      - name: Comment
        if: ${{ !cancelled() && steps.plan.outcome != 'skipped' }}
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          NUMBER: ${{ github.event.pull_request.number }}
        run: gh pr comment "$NUMBER" --body-file "$RUNNER_TEMP/plan.md"
      - name: Reject deletions
        if: ${{ !contains(github.event.pull_request.labels.*.name, 'allow-deletions') }}
        # Only deletions in lldap count, and not those of generated Secrets.
        run: |
          deleted=$(jq -c '[.may_be_deleted[].object,
            (.changes[] | select(.action == "delete" and .type != "Secret") | .type + " " + .name)]' \
            "$RUNNER_TEMP/plan.json")
          if [ "$deleted" != '[]' ]; then
            echo "This pull request would delete $deleted. To accept that, add the label allow-deletions."
            exit 1
          fi
