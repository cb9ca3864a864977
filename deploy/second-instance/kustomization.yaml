# Installs a second operator for another lldap. Copy this folder, and replace `team` everywhere with
# your own name. Objects select their operator by the label
# lldap-operator.lukidoescode.com/lldap-instance.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: lldap-operator-team
nameSuffix: -team
resources:
  - ../operator
configMapGenerator:
  - name: lldap-operator-config
    namespace: lldap-operator
    behavior: merge
    literals:
      - LLDAP_INSTANCE=team
      - LLDAP_URL=http://lldap.lldap-team.svc:17170
patches:
  - target:
      kind: Role
      name: lldap-operator
    patch: |
      - op: replace
        path: /rules/1/resourceNames
        value: [lldap-operator-team]
  - target:
      kind: ClusterRole
      name: lldap-operator-reads
    patch: |
      - op: replace
        path: /rules/1/resourceNames
        value: [kube-system, lldap-operator-team]
