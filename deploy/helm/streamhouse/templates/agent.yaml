{{- if eq .Values.mode "fleet" }}
{{- $pods := dict "root" . "kind" "agent" }}
# The agents lead the partitions. A StatefulSet keeps their names, so a restarted agent gets its partitions back. They keep no data.
{{ include "streamhouse.statefulSet" $pods }}
---
{{ include "streamhouse.podNames" $pods }}
---
{{ include "streamhouse.budget" $pods }}
---
{{ include "streamhouse.autoscaler" $pods }}
{{- end }}
