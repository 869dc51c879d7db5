{{- if eq (include "streamhouse.front" .) "api" }}
{{- $pods := dict "root" . "kind" "api" }}
# The API servers serve all clients, behind one address.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-api
spec:
  strategy:
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
  {{- include "streamhouse.pods" $pods | nindent 2 }}
---
{{ include "streamhouse.service" $pods }}
---
{{ include "streamhouse.budget" $pods }}
---
{{ include "streamhouse.autoscaler" $pods }}
{{- end }}
