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
# The node keeps serving until the others can do without it. The wait also ends if it does not answer, or if an uninstall has taken its name.
lifecycle:
  preStop:
    exec:
      command:
        - sh
        - -c
        - |
          misses=0
          while [ $misses -lt 10 ]; do
            case $(curl -s -o /dev/null -w '%{http_code}' --noproxy '*' -m 30 "http://$STREAMHOUSE_ADVERTISED_HOST:8079/health/stoppable") in
              200 | 404) exit 0 ;;
              503) misses=0 ;;
              *) misses=$((misses + 1)) ;;
            esac
            sleep 1
          done
          exit 1
{{- else if eq .kind "api" }}
# The Service still routes new connections to a terminating pod for a moment.
lifecycle:
  preStop:
    exec: { command: [sleep, "5"] }
{{- end }}
{{- end }}
