# Kustomize renames a reference only if it also builds the object that the reference names, and the
# ConfigMap lldap-operator-settings is not part of this folder. This object stands in for it. With
# `nameSuffix: -team`, the Deployment and the Role then name lldap-operator-settings-team, so a
# second operator in the same namespace does not read the settings of the first.
#
# The annotation keeps this object out of Kustomize's output. Its kind is not ConfigMap, so that an
# overlay can add the real ConfigMap, and a patch for all ConfigMaps does not match it.
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: SettingsName
metadata:
  name: lldap-operator-settings
  namespace: lldap-operator
  annotations:
    config.kubernetes.io/local-config: "true"
