{{- if .Values.monitoring.enabled }}
{{- $secret := .Values.monitoring.secret | default (printf "%s-prometheus" .Release.Name) | quote }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson .Values.monitoring.labels }}
spec:
  selector:
    matchLabels: { app.kubernetes.io/name: {{ .Release.Name }} }
  podMetricsEndpoints:
    - port: http
      path: /metrics
      interval: 15s
      scheme: {{ include "streamhouse.scheme" . }}
      basicAuth:
        username: { name: {{ $secret }}, key: username }
        password: { name: {{ $secret }}, key: password }
      {{- with .Values.tls.secret }}
      tlsConfig:
        serverName: {{ include "streamhouse.host" $ }}
        ca:
          secret: { name: {{ quote . }}, key: ca.crt }
      {{- end }}
      relabelings:
        # The rules and dashboards need this name.
        - { action: replace, targetLabel: job, replacement: streamhouse }
        - { action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
{{- range list "alerts" "short-names" }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $.Release.Name }}-{{ . }}
  labels: {{ toJson $.Values.monitoring.labels }}
spec:
  {{- $rules := $.Files.Get (printf "prometheus/%s.yaml" .) }}
  {{- required "The chart's link to deploy/prometheus is broken. Copy the chart with 'helm package'." $rules | nindent 2 }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-dashboards
  labels: { grafana_dashboard: "1" }
data:
  {{- /* Grafana's sidecar writes the dashboards of all charts into one folder. */}}
  {{- range $path, $_ := .Files.Glob "grafana/*.json" }}
  streamhouse-{{ base $path }}: {{ $.Files.Get $path | quote }}
  {{- end }}
{{- end }}
