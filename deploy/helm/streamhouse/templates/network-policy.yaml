{{- $policy := .Values.networkPolicy | default dict }}
{{- if and (dig "enabled" true $policy) (or (eq .Values.mode "cluster") (and (eq .Values.mode "fleet") .Values.tls.peerSecret)) }}
# Only the servers of this release may connect to the peer port.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}-peers
spec:
  podSelector:
    {{- include "streamhouse.servers" . | nindent 4 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 50052 }]
      from:
        - podSelector:
            {{- include "streamhouse.servers" . | nindent 12 }}
    # A policy closes each port that it does not list. Some network plugins ignore ranges, so the usual ports have entries of their own.
    - ports:
        - { port: 8079 }
        - { port: 8080 }
        - { port: 9092 }
        - { port: 9094 }
        - { port: 50051 }
        - { port: 1, endPort: 50050 }
        - { port: 50053, endPort: 65535 }
      {{- with $policy.clients }}
      from: {{ toJson . }}
      {{- end }}
{{- end }}
