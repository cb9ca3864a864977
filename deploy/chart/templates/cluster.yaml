{{- /*
The cluster-wide objects that all releases share. The CRDs are not in crds/, because Helm never
upgrades that folder. Their annotation helm.sh/resource-policy keeps them at an uninstall.
*/}}
{{- range $folder, $part := dict "crds" .Values.crds "policies" .Values.policies "user-roles" .Values.userRoles }}
  {{- if $part.enabled }}
    {{- range $path, $_ := $.Files.Glob (printf "files/%s/*.yaml" $folder) }}
      {{- range regexSplit "(?m)^---" ($.Files.Get $path) -1 }}
        {{- $object := fromYaml . }}
        {{- if ne $object.kind "Kustomization" }}
          {{- include "lldap-operator.document" (list $ $object) }}
        {{- end }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
