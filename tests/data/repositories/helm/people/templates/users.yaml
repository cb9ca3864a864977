{{- range $name, $more := .Values.users }}
---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
metadata:
  name: {{ $name }}
spec:
  username: {{ $name }}
  email: {{ $name }}@example.org
  passwordPolicy: Ignore
  {{- toYaml $more | nindent 2 }}
{{- end }}
