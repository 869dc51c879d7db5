{{/* The variables that the value "settings" can override. */}}
{{- define "streamhouse.defaults" -}}
STREAMHOUSE_LOG_FORMAT: Json
STREAMHOUSE_SHUTDOWN_TIMEOUT: 25s
{{- if eq (include "streamhouse.front" .) "api" }}
STREAMHOUSE_KAFKA__LEADERS: Api
{{- end }}
{{- if ne .Values.mode "fleet" }}
# A folder below the volume's root, which can contain lost+found.
STREAMHOUSE_DATA_DIR: /data/node
{{- end }}
{{- if eq .Values.mode "cluster" }}
STREAMHOUSE_MODE: Cluster
STREAMHOUSE_PEERS__SECRET_PATH: /etc/streamhouse/peer-secret
# Kubernetes pauses up to five minutes between restarts. With a shorter wait, the nodes could miss each other.
STREAMHOUSE_START_TIMEOUT: 10m
{{- end }}
{{- end }}

{{/* The variables of all servers. Helm reads numbers as floats, and only JSON prints a large one without an exponent. */}}
{{- define "streamhouse.settings" -}}
{{- $all := include "streamhouse.defaults" . | fromYaml }}
{{- range $name, $value := .Values.settings }}
  {{- $_ := set $all $name (kindIs "string" $value | ternary $value (toJson $value)) }}
{{- end }}
{{- toYaml $all }}
{{- end }}

{{- define "streamhouse.environment" -}}
{{- $values := .root.Values -}}
{{- $own := include "streamhouse.variables" . -}}
{{- range fromYamlArray $own }}
  {{- if hasKey $values.settings .name }}
    {{- fail (printf "settings.%s: the chart sets this variable itself. Remove it." .name) }}
  {{- end }}
{{- end -}}
envFrom:
  - configMapRef: { name: {{ include "streamhouse.configMap" .root }} }
  {{- if eq $values.mode "fleet" }}
  - secretRef: { name: {{ include "streamhouse.secret" .root }} }
  {{- end }}
  {{- range $values.pods.envFrom }}
  - {{ toJson . }}
  {{- end }}
env:
  {{- $own | nindent 2 }}
{{- end }}

{{/* The variables of one kind of server. */}}
{{- define "streamhouse.variables" -}}
{{- $values := .root.Values -}}
{{- $name := .root.Release.Name -}}
{{- $files := include "streamhouse.files" . | fromYaml -}}
- name: NAMESPACE
  valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
# The pod does not start without this key, so it never runs with another mode or folder than the release's first.
- name: RELEASE_MODE
  valueFrom: { configMapKeyRef: { name: {{ $name }}-mode, key: {{ include "streamhouse.place" .root }} } }
{{- if ne .kind "server" }}
- name: AGENT_ID
  valueFrom: { fieldRef: { fieldPath: metadata.name } }
- name: STREAMHOUSE_CLUSTER__ZONE
  valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
- name: STREAMHOUSE_ADVERTISED_HOST
  {{- /* Clients connect to a cold server directly, and no certificate can name its address. */}}
  {{- if or (eq .kind "node") (and (eq .kind "cold") $files.tls) }}
  value: $(AGENT_ID).{{ $name }}-{{ .kind }}.$(NAMESPACE).svc
  {{- else }}
  # Servers find each other in the metadata. A DNS name could still lead to the previous pod.
  valueFrom: { fieldRef: { fieldPath: status.podIP } }
  {{- end }}
{{- end }}
{{- if eq $values.mode "cluster" }}
- { name: PODS, value: "{{ $name }}-node.$(NAMESPACE).svc" }
- { name: STREAMHOUSE_CLUSTER__SEEDS, value: "{{ $name }}-node-0.$(PODS),{{ $name }}-node-1.$(PODS),{{ $name }}-node-2.$(PODS)" }
- { name: STREAMHOUSE_CLUSTER__DNS, value: "$(PODS)" }
{{- end }}
{{- if ne $values.mode "fleet" }}
- name: STREAMHOUSE_SECURITY__ADMIN_PASSWORD
  valueFrom: { secretKeyRef: { name: {{ include "streamhouse.secret" .root }}, key: admin-password } }
{{- else if ne .kind "agent" }}
- { name: STREAMHOUSE_MODE, value: Distributed }
{{- end }}
{{- if has .kind (list "api" "cold") }}
- { name: STREAMHOUSE_ROLE, value: {{ title .kind }} }
{{- end }}
{{- if eq .kind "cold" }}
- { name: STREAMHOUSE_CACHE__FOLDER, value: /{{ .volume }} }
# Nine tenths of the volume.
- { name: STREAMHOUSE_CACHE__BYTES_MAX, value: "{{ div (mul $values.cold.storageGiB 1024 1024 1024 9) 10 }}" }
{{- end }}
{{- if has .kind (list "server" "api") }}
# Kafka clients cache the advertised addresses. An upgrade changes every pod's address, but not the Service's.
- name: STREAMHOUSE_KAFKA__ADVERTISED_LISTENERS
  value: internal://{{ $name }}.$(NAMESPACE).svc:9092{{ with $values.external.host }},external://{{ . }}:9094{{ end }}
{{- if $values.external.host }}
- { name: STREAMHOUSE_KAFKA__LISTENERS, value: "external://0.0.0.0:9094" }
{{- end }}
{{- end }}
{{- with $files.tls }}
- { name: STREAMHOUSE_TLS_CERTIFICATE_PATH, value: {{ .folder }}/tls.crt }
- { name: STREAMHOUSE_TLS_KEY_PATH, value: {{ .folder }}/tls.key }
- { name: STREAMCTL_TLS_CA, value: {{ .folder }}/ca.crt }
{{- else }}
# For streamctl in this pod. The servers have no TLS.
- { name: STREAMCTL_ALLOW_CLEAR_TEXT_LOGIN, value: "true" }
{{- end }}
{{- with $files.peers }}
- { name: STREAMHOUSE_PEERS__TLS_CERTIFICATE_PATH, value: {{ .folder }}/tls.crt }
- { name: STREAMHOUSE_PEERS__TLS_KEY_PATH, value: {{ .folder }}/tls.key }
- { name: STREAMHOUSE_PEERS__TLS_AUTHORITY_PATH, value: {{ .folder }}/ca.crt }
{{- end }}
{{- with $files.recovery }}
- { name: STREAMHOUSE_RECOVERY__KEY_FILE, value: {{ .folder }}/recovery-key }
{{- end }}
{{- with $files.apply }}
- { name: STREAMHOUSE_APPLY, value: {{ .folder }}/apply.yaml }
{{- end }}
{{- end }}
