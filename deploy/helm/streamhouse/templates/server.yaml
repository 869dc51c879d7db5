{{- if eq .Values.mode "single" }}
{{- $pods := dict "root" . "kind" "server" "volume" "data" }}
# One server. A second replica would share nothing with the first.
{{ include "streamhouse.statefulSet" $pods }}
  replicas: 1
---
{{ include "streamhouse.podNames" $pods }}
---
{{ include "streamhouse.service" $pods }}
{{- end }}
