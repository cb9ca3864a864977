apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
data:
  users: {{ len .Values.users | quote }}
