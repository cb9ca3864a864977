{{- include "lldap-operator.applySetup" . -}}
{{- $name := include "lldap-operator.fullname" . }}
{{- $builtIn := .Values.virtualGroupNamespace | default .Release.Namespace }}

{{- /* `helm upgrade --reuse-values` from an earlier release leaves serviceAccount.create unset. */}}
{{- if ne (toString .Values.serviceAccount.create) "false" }}
  {{- $account := dict "name" (include "lldap-operator.serviceAccount" .) }}
  {{- with .Values.serviceAccount.annotations }}{{ $_ := set $account "annotations" . }}{{ end }}
  {{- include "lldap-operator.ownFile" (list . "operator/serviceaccount.yaml" (dict "metadata" $account)) }}
{{- else if not .Values.serviceAccount.name }}
  {{- fail "set serviceAccount.name to an existing service account, or leave serviceAccount.create true" }}
{{- end }}

{{- $role := include "lldap-operator.file" (list . "operator/role.yaml") | fromYaml }}
{{- /* Allow creating LldapGroups in the ClusterRole, because a Role in the namespace of the built-in
groups would be lost if that namespace is deleted. */}}
{{- $createsGroupsAnywhere := and (ne $builtIn .Release.Namespace) (not .Values.watchNamespaces) }}

{{- /* Permissions in the watched namespaces. */}}
{{- $watches := include "lldap-operator.file" (list . "operator/clusterrole.yaml") | fromYaml }}
{{- if .Values.generatedPasswords.enabled }}
  {{- range include "lldap-operator.file" (list . "components/generated-passwords/right.yaml") | fromYamlArray }}
    {{- $_ := set $watches "rules" (append $watches.rules .value) }}
  {{- end }}
  {{- $documents := regexSplit "(?m)^---" (include "lldap-operator.file" (list . "components/generated-passwords/policy.yaml")) -1 }}
  {{- include "lldap-operator.own" (list . (first $documents | fromYaml) dict) }}
  {{- include "lldap-operator.own" (list . (last $documents | fromYaml) (dict "spec" (dict "policyName" (printf "%s-secrets" $name)))) }}
{{- end }}
{{- range $role.rules }}
  {{- if and $createsGroupsAnywhere (has "lldapgroups" .resources) }}
    {{- $_ := set $watches "rules" (append $watches.rules .) }}
    {{- $_ := set $role "rules" (without $role.rules .) }}
  {{- end }}
{{- end }}
{{- include "lldap-operator.own" (list . $watches dict) }}
{{- if .Values.watchNamespaces }}
  {{- $binding := include "lldap-operator.file" (list . "operator/clusterrolebinding.yaml") | fromYaml }}
  {{- $_ := unset $binding.metadata "labels" }}
  {{- range append .Values.watchNamespaces $builtIn | uniq }}
    {{- $there := dict "kind" "RoleBinding" "metadata" (dict "name" (printf "%s-watches" $name) "namespace" .) }}
    {{- include "lldap-operator.own" (list $ $binding $there) }}
  {{- end }}
{{- else }}
  {{- include "lldap-operator.ownFile" (list . "operator/clusterrolebinding.yaml" dict) }}
{{- end }}

{{- /* Permissions for cluster-scoped objects. */}}
{{- $reads := include "lldap-operator.file" (list . "operator/clusterrole-reads.yaml") | fromYaml }}
{{- range $reads.rules }}
  {{- if has "namespaces" .resources }}
    {{- $_ := set . "resourceNames" (list "kube-system" $.Release.Namespace) }}
  {{- end }}
{{- end }}
{{- include "lldap-operator.own" (list . $reads dict) }}
{{- include "lldap-operator.ownFile" (list . "operator/clusterrolebinding-reads.yaml" dict) }}
{{- if .Values.monitoring.tlsSecret }}
  {{- range list "clusterrole" "clusterrolebinding" "clusterrole-reader" }}
    {{- include "lldap-operator.ownFile" (list $ (printf "components/secure-metrics/%s.yaml" .) dict) }}
  {{- end }}
{{- end }}

{{- /* Permissions in the operator's namespace, and in the namespace of the built-in groups. */}}
{{- $rulesByNamespace := dict }}
{{- range $role.rules }}
  {{- if and (has "leases" .resources) .resourceNames }}
    {{- $_ := set . "resourceNames" (list (printf "lldap-operator-%s" $.Values.instance)) }}
  {{- end }}
  {{- /* The release that replaces a raw manifest may still read lldap-operator-settings, so that
  doctor can report the settings that were left behind there. */}}
  {{- if and (has "configmaps" .resources) (ne $name "lldap-operator") }}
    {{- $_ := set . "resourceNames" (list (printf "%s-config" $name)) }}
  {{- end }}
  {{- $namespace := has "lldapgroups" .resources | ternary $builtIn $.Release.Namespace }}
  {{- $_ := set $rulesByNamespace $namespace (append (get $rulesByNamespace $namespace | default list) .) }}
{{- end }}
{{- range $namespace, $rules := $rulesByNamespace }}
  {{- $there := dict "namespace" $namespace }}
  {{- include "lldap-operator.own" (list $ $role (dict "metadata" $there "rules" $rules)) }}
  {{- include "lldap-operator.ownFile" (list $ "operator/rolebinding.yaml" (dict "metadata" $there)) }}
{{- end }}
