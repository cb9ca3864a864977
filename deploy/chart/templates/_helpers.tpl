{{/* Returns the name of the release's objects. A long name is cut to 55 characters, because the
Service appends -metrics. A hash keeps the shortened names distinct. */}}
{{- define "lldap-operator.fullname" -}}
{{- $name := .Release.Name -}}
{{- if not (contains "lldap-operator" $name) }}{{ $name = printf "%s-lldap-operator" $name }}{{ end -}}
{{- if gt (len $name) 55 }}{{ $name = printf "%s-%s" (trunc 46 $name) (sha256sum $name | trunc 8) }}{{ end -}}
{{- .Values.fullnameOverride | default $name -}}
{{- end }}

{{/* Returns the name of the operator's service account. */}}
{{- define "lldap-operator.serviceAccount" -}}
{{- .Values.serviceAccount.name | default (include "lldap-operator.fullname" .) -}}
{{- end }}

{{/* Fills unset values with the defaults of .Values.setup. Call this before reading such a value. */}}
{{- define "lldap-operator.applySetup" -}}
{{- with .Values.setup -}}
  {{- include "lldap-operator.fill" (list $.Values ($.Files.Get (printf "setups/%s.yaml" .) | fromYaml)) -}}
{{- end -}}
{{- include "lldap-operator.fill" (list .Values (dict "replicaCount" 2)) -}}
{{- end }}

{{/* Takes (list VALUES DEFAULTS), and copies each default whose value is unset. Sprig's merge would
also overwrite an explicit false or 0. */}}
{{- define "lldap-operator.fill" -}}
{{- $values := first . -}}
{{- range $key, $default := last . -}}
  {{- $given := get $values $key -}}
  {{- if kindIs "map" $given -}}
    {{- include "lldap-operator.fill" (list $given $default) -}}
  {{- else if or (kindIs "invalid" $given) (eq (toString $given) "") -}}
    {{- $_ := set $values $key $default -}}
  {{- end -}}
{{- end -}}
{{- end }}

{{- define "lldap-operator.selector" -}}
app.kubernetes.io/name: lldap-operator
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "lldap-operator.labels" -}}
{{- $labels := dict
  "app.kubernetes.io/part-of" "lldap-operator"
  "app.kubernetes.io/managed-by" .Release.Service
  "app.kubernetes.io/version" .Chart.AppVersion
-}}
{{- merge (include "lldap-operator.selector" . | fromYaml) $labels (.Values.commonLabels | default dict) | toYaml -}}
{{- end }}

{{/* Takes (list . PATH), and returns the text of that raw manifest. `make generate` copies the
manifests from deploy/ to files/. */}}
{{- define "lldap-operator.file" -}}
{{- $path := printf "files/%s" (last .) -}}
{{- (first .).Files.Get $path | required (printf "%s is missing: use the packaged chart, or copy the whole folder deploy/chart" $path) -}}
{{- end }}

{{/* Takes (list . OBJECT), and renders the object as a YAML document with the release's labels. */}}
{{- define "lldap-operator.document" -}}
{{- $object := last . -}}
{{- $labels := include "lldap-operator.labels" (first .) | fromYaml -}}
{{- $_ := set $object.metadata "labels" (merge $labels ($object.metadata.labels | default dict)) }}
---
{{ toYaml $object }}
{{- end }}

{{/*
Takes (list . OBJECT CHANGES), and renders an object from the raw manifests with the release's name
and namespace. CHANGES are merged into the object.
*/}}
{{- define "lldap-operator.own" -}}
{{- $root := first . -}}
{{- $object := index . 1 | deepCopy -}}
{{- $name := include "lldap-operator.fullname" $root -}}
{{- range list $object.metadata $object.roleRef | compact -}}
  {{- $_ := set . "name" (replace "lldap-operator" $name .name) -}}
{{- end -}}
{{- if $object.metadata.namespace -}}
  {{- $_ := set $object.metadata "namespace" $root.Release.Namespace -}}
{{- end -}}
{{- range $object.subjects -}}
  {{- $_ := mergeOverwrite . (dict "name" (include "lldap-operator.serviceAccount" $root) "namespace" $root.Release.Namespace) -}}
{{- end -}}
{{- include "lldap-operator.document" (list $root (mergeOverwrite $object (last . | deepCopy))) -}}
{{- end }}

{{/* Takes (list . PATH CHANGES), and renders the object in that file as an object of this release. */}}
{{- define "lldap-operator.ownFile" -}}
{{- $object := include "lldap-operator.file" (initial .) | fromYaml -}}
{{- include "lldap-operator.own" (list (first .) $object (last .)) -}}
{{- end }}

{{/* The data of the ConfigMap. */}}
{{- define "lldap-operator.settings" -}}
{{- $values := .Values -}}
{{- $own := dict
  "LLDAP_URL" (required "set lldap.url to the URL of lldap's web UI" $values.lldap.url)
  "LLDAP_ADMIN_USERNAME" $values.lldap.username
  "LLDAP_CA_FILE" (and (or $values.lldap.ca.configMap $values.lldap.ca.secret) "/etc/lldap-operator-ca/ca.crt")
  "LLDAP_INSTANCE" $values.instance
  "WATCH_NAMESPACES" (join "," $values.watchNamespaces)
  "LLDAP_VIRTUAL_GROUP_NAMESPACE" $values.virtualGroupNamespace
  "LLDAP_LDAP_URL" $values.generatedPasswords.ldapUrl
  "LLDAP_BASE_DN" $values.generatedPasswords.baseDn
  "METRICS_AUTH" (and $values.monitoring.tlsSecret "true")
  "METRICS_TLS_CERT_FILE" (and $values.monitoring.tlsSecret "/etc/lldap-operator-metrics/tls.crt")
  "METRICS_TLS_KEY_FILE" (and $values.monitoring.tlsSecret "/etc/lldap-operator-metrics/tls.key")
-}}
{{- /* `settings` may not set these variables, because the Roles, volumes and probes depend on them. */ -}}
{{- $reserved := concat (keys $own) (list
  "LLDAP_ADMIN_PASSWORD" "LLDAP_ADMIN_PASSWORD_FILE" "LLDAP_PASSWORD_HASH_KEY_FILE" "POD_NAME" "POD_NAMESPACE"
  "LEADER_ELECT" "LEASE_NAME" "LEASE_NAMESPACE" "METRICS_ADDRESS" "HEALTH_ADDRESS"
) -}}
{{- $data := dict -}}
{{- range $variable, $value := $own -}}
  {{- if $value }}{{ $_ := set $data $variable $value }}{{ end -}}
{{- end -}}
{{- range $variable, $value := $values.settings -}}
  {{- if has $variable $reserved -}}
    {{- fail (printf "remove settings.%s: the chart decides it, by the other values that `helm show values` lists" $variable) -}}
  {{- end -}}
  {{- /* toString would write a million as 1e+06. */ -}}
  {{- $_ := set $data $variable (kindIs "string" $value | ternary $value (toJson $value)) -}}
{{- end -}}
{{- with $values.clusterId -}}
  {{- if ne . ($data.LLDAP_CLUSTER_ID | default .) -}}
    {{- fail "clusterId and settings.LLDAP_CLUSTER_ID differ: keep the one that the operator runs with, and remove the other" -}}
  {{- end -}}
  {{- $_ := set $data "LLDAP_CLUSTER_ID" . -}}
{{- end -}}
{{- toYaml $data -}}
{{- end }}

{{/* Fails a first installation that would drop settings of the ConfigMap lldap-operator-settings.
The Deployment of a raw manifest reads that ConfigMap, and the chart's Deployment does not. */}}
{{- define "lldap-operator.checkOwnSettings" -}}
{{- $own := "lldap-operator-settings" -}}
{{- $isRead := contains (quote $own) (toJson .Values.extraEnvFrom) -}}
{{- if and .Release.IsInstall (not $isRead) -}}
  {{- $left := (lookup "v1" "ConfigMap" .Release.Namespace $own).data | default dict -}}
  {{- $data := include "lldap-operator.settings" . | fromYaml -}}
  {{- if eq ($left.LLDAP_INSTANCE | default "default") .Values.instance -}}
    {{- $lost := list -}}
    {{- range $variable, $value := $left -}}
      {{- if ne $value (get $data $variable) }}{{ $lost = append $lost $variable }}{{ end -}}
    {{- end -}}
    {{- with $lost -}}
      {{- fail (printf "the chart does not read the ConfigMap %s/%s, and your values differ from it in %s. Copy these settings into your values, or delete the ConfigMap to give them up" $.Release.Namespace $own (join ", " .)) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end }}
