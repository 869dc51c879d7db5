{{/* The probes of a kind of server, and what it does before it stops. */}}
{{- define "streamhouse.lifecycle" -}}
# The port opens at the end of the start, so this probe must outlast STREAMHOUSE_START_TIMEOUT.
startupProbe:
  httpGet: { path: /health/live, port: health }
  periodSeconds: 2
  failureThreshold: {{ eq .root.Values.mode "fleet" | ternary 60 330 }}
livenessProbe:
  httpGet: { path: /health/live, port: health }
  timeoutSeconds: 5
  {{- if eq .kind "node" }}
  # A node that hangs cannot answer whether it may stop.
  terminationGracePeriodSeconds: 40
# A started pod is ready when it has its vote, its replicas and its copies. Updates and the disruption budget wait for that.
  {{- end }}
readinessProbe:
  httpGet: { path: /health/ready, port: health }
  periodSeconds: 5
  timeoutSeconds: 5
{{- if eq .kind "node" }}
# The node keeps serving until the others can do without it, or until the time is over.
lifecycle:
  preStop:
    exec:
      command:
        - sh
        - -c
        - >-
          STREAMHOUSE_PASSWORD="$STREAMHOUSE_SECURITY__ADMIN_PASSWORD"
          streamctl node check "$AGENT_ID" --restart --wait --timeout {{ int .root.Values.node.stopWaitSeconds }}s
          --user admin --addr "{{ include "streamhouse.scheme" .root }}://$STREAMHOUSE_ADVERTISED_HOST:50051"
{{- else if eq .kind "api" }}
# The Service still routes new connections to a terminating pod for a moment.
lifecycle:
  preStop:
    exec: { command: [sleep, "5"] }
{{- end }}
{{- end }}
