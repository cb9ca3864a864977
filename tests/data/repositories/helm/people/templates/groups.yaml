{{- range $name, $included := .Values.groups }}
---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapGroup
metadata:
  name: {{ $name }}
spec:
  displayName: {{ $name }}
  includeGroups: {{ toJson $included }}
{{- end }}
