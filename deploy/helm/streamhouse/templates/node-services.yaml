{{- if eq .Values.mode "cluster" }}
{{- $pods := dict "root" . "kind" "node" }}
{{ include "streamhouse.podNames" $pods }}
{{- if eq (include "streamhouse.front" .) "node" }}
---
{{ include "streamhouse.service" $pods }}
{{- end }}
{{- end }}
