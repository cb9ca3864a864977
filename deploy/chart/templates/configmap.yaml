{{- include "lldap-operator.applySetup" . -}}
{{- include "lldap-operator.checkOwnSettings" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "lldap-operator.fullname" . }}-config
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "lldap-operator.labels" . | nindent 4 }}
data: {{- include "lldap-operator.settings" . | nindent 2 }}
