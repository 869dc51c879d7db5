# Settings of all servers (docs/reference/configuration.md). Passwords and keys are in the Secret {{ include "streamhouse.secret" . }}.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "streamhouse.configMap" . }}
data:
  {{- include "streamhouse.settings" . | nindent 2 }}
---
# The servers never call Kubernetes. A cloud can give this account access to a bucket.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
automountServiceAccountToken: false
