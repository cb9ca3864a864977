{{- include "lldap-operator.applySetup" . -}}
{{- $name := include "lldap-operator.fullname" . }}
{{- $raw := (include "lldap-operator.file" (list . "operator/deployment.yaml") | fromYaml).spec }}
{{- $container := first $raw.template.spec.containers }}
{{- $ca := .Values.lldap.ca }}
{{- if and $ca.configMap $ca.secret }}{{ fail "set lldap.ca.configMap or lldap.ca.secret, not both" }}{{ end }}
{{- /* The checksum restarts the Pods when the settings change. */}}
{{- $checksum := dict "checksum/config" (include "lldap-operator.settings" . | sha256sum) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "lldap-operator.labels" . | nindent 4 }}
  {{- with .Values.deploymentAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  replicas: {{ .Values.replicaCount }}
  selector:
    matchLabels: {{- include "lldap-operator.selector" . | nindent 6 }}
  strategy: {{- toYaml $raw.strategy | nindent 4 }}
  template:
    metadata:
      labels: {{- merge (include "lldap-operator.labels" . | fromYaml) (.Values.podLabels | default dict) | toYaml | nindent 8 }}
      annotations: {{- merge $checksum (.Values.podAnnotations | default dict) $raw.template.metadata.annotations | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ include "lldap-operator.serviceAccount" . | quote }}
      {{- pick $raw.template.spec "automountServiceAccountToken" "enableServiceLinks" "terminationGracePeriodSeconds" | toYaml | nindent 6 }}
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
      {{- with get $.Values $field }}
      {{- dict $field . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      topologySpreadConstraints:
        {{- range .Values.topologySpreadConstraints }}
        {{- list . | toYaml | nindent 8 }}
        {{- else }}
        {{- range $raw.template.spec.topologySpreadConstraints }}
        - labelSelector:
            matchLabels: {{- include "lldap-operator.selector" $ | nindent 14 }}
          {{- omit . "labelSelector" | toYaml | nindent 10 }}
        {{- end }}
        {{- end }}
      containers:
        - name: operator
          {{- with .Values.image }}
          image: "{{ .repository }}:{{ .tag | default $.Chart.AppVersion }}{{ with .digest }}@{{ . }}{{ end }}"
          imagePullPolicy: {{ .pullPolicy }}
          {{- end }}
          {{- pick $container "args" "ports" "startupProbe" "livenessProbe" "readinessProbe" | toYaml | nindent 10 }}
          envFrom:
            - configMapRef:
                name: {{ $name }}-config
            {{- with .Values.extraEnvFrom }}{{ toYaml . | nindent 12 }}{{ end }}
          env:
            {{- toYaml $container.env | nindent 12 }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext: {{- toYaml .Values.securityContext | nindent 12 }}
          volumeMounts:
            {{- if .Values.monitoring.tlsSecret }}
            - name: metrics-certificate
              mountPath: /etc/lldap-operator-metrics
              readOnly: true
            {{- end }}
            {{- if or $ca.configMap $ca.secret }}
            - name: ca
              mountPath: /etc/lldap-operator-ca
              readOnly: true
            {{- end }}
            {{- toYaml $container.volumeMounts | nindent 12 }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        {{- with .Values.monitoring.tlsSecret }}
        - name: metrics-certificate
          secret:
            secretName: {{ quote . }}
        {{- end }}
        {{- if or $ca.configMap $ca.secret }}
        - name: ca
          {{- if $ca.secret }}
          secret:
            secretName: {{ quote $ca.secret }}
          {{- else }}
          configMap:
            name: {{ quote $ca.configMap }}
          {{- end }}
            items:
              - key: {{ quote $ca.key }}
                path: ca.crt
        {{- end }}
        - name: credentials
          secret:
            secretName: {{ required "set setup to one-admin if you installed by docs/start.md. Otherwise set lldap.existingSecret to a Secret with the keys password and hash-key" .Values.lldap.existingSecret | quote }}
            items:
              - key: {{ quote .Values.lldap.secretKeys.password }}
                path: password
              - key: {{ quote .Values.lldap.secretKeys.hashKey }}
                path: hash-key
        - name: tmp
          emptyDir:
            sizeLimit: 32Mi
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
