{{- with .Values.apply }}
# The servers apply this file when they start.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $.Release.Name }}-apply
data:
  apply.yaml: {{ kindIs "string" . | ternary . (printf "%s\n" (toYaml .)) | quote }}
{{- end }}
