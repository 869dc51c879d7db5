{{/* Objects that several kinds of servers have. */}}

{{- define "streamhouse.clientPorts" -}}
- { name: kafka, port: 9092, targetPort: kafka }
- { name: grpc, port: 50051, targetPort: grpc }
- { name: http, port: 8080, targetPort: http }
{{- end }}

{{- define "streamhouse.service" -}}
# Clients connect here.
apiVersion: v1
kind: Service
metadata:
  name: {{ .root.Release.Name }}
spec:
  selector: {{ include "streamhouse.labels" . }}
  ports:
    {{- include "streamhouse.clientPorts" . | nindent 4 }}
{{- end }}

{{- define "streamhouse.podNames" -}}
# Gives each pod a permanent name, which resolves before the pod is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .root.Release.Name }}-{{ .kind }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "streamhouse.labels" . }}
  ports:
    {{- if eq .kind "node" }}
    - { name: peers, port: 50052, targetPort: peers }
    {{- else }}
    {{- include "streamhouse.clientPorts" . | nindent 4 }}
    {{- end }}
{{- end }}

{{/* It ends inside "spec", so that the caller can add fields. */}}
{{- define "streamhouse.statefulSet" -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .root.Release.Name }}-{{ .kind }}
spec:
  serviceName: {{ .root.Release.Name }}-{{ .kind }}
  # The pods start together, but an update takes one at a time.
  podManagementPolicy: Parallel
  {{- include "streamhouse.pods" . | nindent 2 }}
  {{- if .volume }}
  volumeClaimTemplates:
    - metadata: { name: {{ .volume }} }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .root.Values.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ int (get .root.Values .kind).storageGiB }}Gi }
  {{- end }}
{{- end }}

{{- define "streamhouse.budget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .root.Release.Name }}-{{ .kind }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "streamhouse.labels" . }}
{{- end }}

{{- define "streamhouse.autoscaler" -}}
{{- $own := get .root.Values .kind -}}
{{- $name := printf "%s-%s" .root.Release.Name .kind -}}
# Only the autoscaler sets the number of replicas. A number in its target would reset it at each update.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ $name }}
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: {{ eq .kind "api" | ternary "Deployment" "StatefulSet" }}, name: {{ $name }} }
  minReplicas: {{ int $own.minReplicas }}
  maxReplicas: {{ int $own.maxReplicas }}
  metrics:
    - type: Pods
      pods:
        metric: { name: streamhouse_load_ratio }
        target: { type: AverageValue, averageValue: {{ $own.targetLoad }} }
  behavior:
    scaleUp:
      stabilizationWindowSeconds: 60
      policies: [{ type: Pods, value: 2, periodSeconds: 60 }]
    scaleDown:
      {{- if eq .kind "cold" }}
      # A pod that leaves takes its cache along.
      stabilizationWindowSeconds: 1800
      {{- else }}
      stabilizationWindowSeconds: 600
      {{- end }}
      policies: [{ type: Pods, value: 1, periodSeconds: 120 }]
{{- end }}
