{{/* A template with a "kind" gets a dictionary: "root" is the chart's context, and "kind" is server, node, agent, api or cold. */}}

{{/* Selectors are immutable, so a change here would break every upgrade. */}}
{{- define "streamhouse.labels" -}}
{ app.kubernetes.io/component: {{ .kind }}, app.kubernetes.io/name: {{ .root.Release.Name }} }
{{- end }}

{{/* Selects the servers of all kinds. */}}
{{- define "streamhouse.servers" -}}
matchLabels: { app.kubernetes.io/name: {{ .Release.Name }} }
matchExpressions: [{ key: app.kubernetes.io/component, operator: In, values: [node, agent, api, cold] }]
{{- end }}

{{- define "streamhouse.image" -}}
{{- $image := .root.Values.image -}}
{{- $name := eq .kind "agent" | ternary "streamhouse-agent" "streamhouse" -}}
{{ with $image.registry }}{{ trimSuffix "/" . }}/{{ end }}{{ $name }}:{{ $image.tag | default .root.Chart.AppVersion }}
{{- end }}

{{/* The kind of server that clients connect to. */}}
{{- define "streamhouse.front" -}}
{{- if eq .Values.mode "single" }}server
{{- else if or (eq .Values.mode "fleet") .Values.external.host }}api
{{- else }}node
{{- end }}
{{- end }}

{{- define "streamhouse.host" -}}
{{ .Release.Name }}.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "streamhouse.scheme" -}}
{{ empty .Values.tls.secret | ternary "http" "https" }}
{{- end }}

{{- define "streamhouse.secret" -}}
{{ .Values.secret | default .Release.Name | quote }}
{{- end }}

{{/* Stands for the place of the release's records: the mode, and the data folder if it has one. */}}
{{- define "streamhouse.place" -}}
{{- $settings := include "streamhouse.settings" . | fromYaml -}}
{{- $folder := eq .Values.mode "fleet" | ternary "" (get $settings "STREAMHOUSE_DATA_DIR") -}}
{{ .Values.mode }}{{ regexReplaceAll "[^A-Za-z0-9_-]+" $folder "." | trimSuffix "." }}
{{- end }}

{{- define "streamhouse.configMap" -}}
{{ .Release.Name }}{{ if eq .Values.mode "cluster" }}-node{{ end }}
{{- end }}
