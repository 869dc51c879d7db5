{{/* The pods of one kind of server. "volume" names their claim, if they have one. */}}
{{- define "streamhouse.pods" -}}
{{- $values := .root.Values -}}
{{- $labels := include "streamhouse.labels" . -}}
{{- $files := include "streamhouse.files" . | fromYaml -}}
minReadySeconds: 10
selector:
  matchLabels: {{ $labels }}
template:
  metadata:
    labels:
      {{- merge (fromYaml $labels) $values.pods.labels | toYaml | nindent 6 }}
    {{- /* A server reads its settings only when it starts, so a change must replace the pods. */}}
    {{- $annotations := deepCopy $values.pods.annotations }}
    {{- $settings := include "streamhouse.settings" .root }}
    {{- $_ := set $annotations "checksum/settings" (sha256sum $settings) }}
    {{- if $files.apply }}
    {{- $_ := set $annotations "checksum/apply" (toJson $values.apply | sha256sum) }}
    {{- end }}
    annotations:
      {{- toYaml $annotations | nindent 6 }}
  spec:
    serviceAccountName: {{ .root.Release.Name }}
    {{- include "streamhouse.podBasics" .root | nindent 4 }}
    terminationGracePeriodSeconds: {{ eq .kind "node" | ternary $values.node.stopWaitSeconds 0 | add 40 }}
    {{- if and (eq .kind "node") $values.node.onePerMachine }}
    # Two voters on one machine would fail together.
    affinity:
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
          - topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels: {{ $labels }}
    {{- end }}
    topologySpreadConstraints:
      {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
      - topologyKey: {{ . }}
        maxSkew: 1
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {{ $labels }}
      {{- end }}
    containers:
      - name: streamhouse
        image: {{ include "streamhouse.image" . }}
        {{- include "streamhouse.environment" . | nindent 8 }}
        ports:
          - { name: kafka, containerPort: 9092 }
          - { name: grpc, containerPort: 50051 }
          - { name: http, containerPort: 8080 }
          {{- if or (eq .kind "node") $files.peers }}
          - { name: peers, containerPort: 50052 }
          {{- end }}
          {{- if and $values.external.host (eq .kind (include "streamhouse.front" .root)) }}
          - { name: kafka-external, containerPort: 9094 }
          {{- end }}
          # The image opens this port for the probes. It never has TLS.
          - { name: health, containerPort: 8079 }
        {{- include "streamhouse.lifecycle" . | nindent 8 }}
        {{- include "streamhouse.containerLimits" (get $values .kind) | nindent 8 }}
        volumeMounts:
          {{- with .volume }}
          - { name: {{ . }}, mountPath: /{{ . }} }
          {{- end }}
          {{- range $name, $file := $files }}
          - { name: {{ $name }}, mountPath: {{ $file.folder }}, readOnly: true }
          {{- end }}
          - { name: tmp, mountPath: /tmp }
          {{- range $values.pods.volumeMounts }}
          - {{ toJson . }}
          {{- end }}
    volumes:
      {{- range $name, $file := $files }}
      - name: {{ $name }}
        {{- omit $file "folder" | toYaml | nindent 8 }}
      {{- end }}
      - { name: tmp, emptyDir: {} }
      {{- range $values.pods.volumes }}
      - {{ toJson . }}
      {{- end }}
{{- end }}

{{/* The Secrets and ConfigMaps that a kind of server reads as files, by the names of their volumes. The mode 288 is 0440. */}}
{{- define "streamhouse.files" -}}
{{- $values := .root.Values -}}
{{- if eq $values.mode "cluster" }}
secret:
  folder: /etc/streamhouse
  secret:
    secretName: {{ include "streamhouse.secret" .root }}
    defaultMode: 288
    optional: true
    items: [{ key: peer-secret, path: peer-secret }, { key: peer-secret.next, path: peer-secret.next }]
{{- end }}
{{- with $values.tls.secret }}
tls:
  folder: /etc/streamhouse-tls
  secret: { secretName: {{ quote . }}, defaultMode: 288 }
{{- end }}
{{- if and $values.tls.peerSecret (ne .kind "server") }}
peers:
  folder: /etc/streamhouse-peers
  secret: { secretName: {{ quote $values.tls.peerSecret }}, defaultMode: 288 }
{{- end }}
{{- with $values.backup.keySecret }}
recovery:
  folder: /etc/streamhouse-recovery
  secret: { secretName: {{ quote . }}, defaultMode: 288, items: [{ key: recovery-key, path: recovery-key }] }
{{- end }}
{{- if and $values.apply (has .kind (list "server" "node" "agent")) }}
apply:
  folder: /etc/streamhouse-apply
  configMap: { name: {{ .root.Release.Name }}-apply }
{{- end }}
{{- end }}

{{/* The fields that the backup's pod has too. */}}
{{- define "streamhouse.podBasics" -}}
automountServiceAccountToken: false
# Kubernetes would add variables such as STREAMHOUSE_PORT, which look like settings.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  {{- $group := .Values.pods.fsGroup | default "auto" }}
  {{- if eq (toString $group) "auto" }}
  {{- $group = .Capabilities.APIVersions.Has "security.openshift.io/v1" | ternary "none" 1654 }}
  {{- end }}
  {{- if ne (toString $group) "none" }}
  # The image's user must be able to write the volumes and to read the secrets.
  fsGroup: {{ int $group }}
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.pods.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.pods.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{- define "streamhouse.containerLimits" -}}
resources:
  {{- toYaml .resources | nindent 2 }}
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: { drop: [ALL] }
{{- end }}
