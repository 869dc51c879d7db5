{{- if .Values.external.host }}
# Clients outside Kubernetes connect here. Their Kafka listener advertises this Service.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-external
  {{- with .Values.external.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: LoadBalancer
  {{- with .Values.external.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector: {{ include "streamhouse.labels" (dict "root" . "kind" (include "streamhouse.front" .)) }}
  ports:
    - { name: kafka, port: 9094, targetPort: kafka-external }
    - { name: grpc, port: 50051, targetPort: grpc }
    - { name: http, port: 8080, targetPort: http }
{{- end }}
