# Settings of all servers (docs/reference/configuration.md). Passwords and keys are in the Secret {{ include "streamhouse.secret" . }}.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "streamhouse.configMap" . }}
data:
  {{- include "streamhouse.settings" . | nindent 2 }}
---
# Kubernetes refuses a change of this object, whichever tool sends it. Argo CD then stops before it has pruned the servers.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-mode
  annotations: { argocd.argoproj.io/sync-wave: "-1" }
immutable: true
data:
  {{ include "streamhouse.place" . }}: {{ .Values.mode }}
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
