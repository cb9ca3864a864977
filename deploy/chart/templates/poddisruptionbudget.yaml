{{- if .Values.podDisruptionBudget.enabled }}
  {{- $selector := dict "matchLabels" (include "lldap-operator.selector" . | fromYaml) }}
  {{- include "lldap-operator.ownFile" (list . "operator/poddisruptionbudget.yaml" (dict "spec" (dict "selector" $selector))) }}
{{- end }}
