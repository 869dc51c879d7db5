{{- if eq .Values.mode "cluster" }}
{{- $pods := dict "root" . "kind" "node" "volume" "data" }}
# The nodes of a Raft cluster. Before you lower the replicas, let the last pods leave: streamctl node leave {{ .Release.Name }}-node-3
{{ include "streamhouse.statefulSet" $pods }}
  replicas: {{ int .Values.node.replicas }}
---
{{ include "streamhouse.budget" $pods }}
{{- end }}
