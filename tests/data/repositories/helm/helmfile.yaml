releases:
{{ range .Values.charts }}
  - name: {{ . }}
{{ end }}
