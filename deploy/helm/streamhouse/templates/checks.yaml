{{- /* Refuses values that do not fit together. values.schema.json checks each by itself. */ -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,44}$" .Release.Name) }}
  {{- fail "The release's name begins the names of Services and pods. Begin it with a letter, and use no dots and at most 45 characters." }}
{{- end }}
{{- if not .Values.mode }}
  {{- fail "mode: set it to single, cluster or fleet. It has no default, so that an upgrade without its values cannot start an empty server." }}
{{- end }}
{{- if hasKey .Values.settings "STREAMHOUSE_MODE" }}
  {{- fail "settings.STREAMHOUSE_MODE: the value 'mode' decides that. Remove it." }}
{{- end }}
{{- if and (ne (int .Values.node.replicas) 3) (ne .Values.mode "cluster") }}
  {{- fail "node.replicas: only a cluster has nodes. Set mode=cluster." }}
{{- end }}
{{- range $kind, $mode := dict "server" "single" "node" "cluster" }}
  {{- if and (ne (int (get $.Values $kind).storageGiB) 50) (ne $.Values.mode $mode) }}
    {{- fail (printf "%s.storageGiB: it has an effect only with mode=%s, and a volume's size cannot change later." $kind $mode) }}
  {{- end }}
{{- end }}
{{- if and .Values.tls.peerSecret (eq .Values.tls.peerSecret .Values.tls.secret) }}
  {{- fail "tls.peerSecret: it needs an authority of its own. Otherwise each certificate of the clients' authority could pose as a server." }}
{{- end }}
{{- if and .Values.external.host (not .Values.tls.secret) (not .Values.external.allowClearText) }}
  {{- fail "external.host: passwords would travel in clear text. Set tls.secret, or external.allowClearText for a private network." }}
{{- end }}
{{- if and .Values.cold.enabled (ne .Values.mode "fleet") }}
  {{- fail "cold.enabled: the chart has cold servers only for mode=fleet." }}
{{- end }}
{{- if and (kindIs "string" .Values.apply) (contains "\x00" .Values.apply) }}
  {{- fail "apply: Helm would damage this file, which looks like UTF-16. Save it as UTF-8." }}
{{- end }}
{{- if and (kindIs "string" .Values.apply) (regexMatch "^[^:#{\\n]+$" .Values.apply) }}
  {{- fail "apply: it takes the contents of a file, not its name. Use --set-file apply=FILE." }}
{{- end }}
{{- $file := .Values.apply | default dict }}
{{- if kindIs "string" $file }}
  {{- if not (regexReplaceAll "#.*|---|[\\s\\x{FEFF}]" $file "") }}
    {{- fail "apply: the file is empty, so no server would start. Give it a section, such as 'topics: []'." }}
  {{- end }}
  {{- $file = fromYaml $file }}
{{- end }}
{{- $sections := list "settings" "schemas" "topics" "mirrors" "queues" "quotas" "rights" }}
{{- range keys $file }}
  {{- /* Helm reports a text that it cannot parse as the key Error. The servers may still read it, such as JSON with comments. */ -}}
  {{- if and (regexMatch "^[a-z]+$" .) (ne . "name") (not (has . $sections)) }}
    {{- fail (printf "apply: there is no section '%s', so no server would start. Use %s." . (join ", " $sections)) }}
  {{- end }}
{{- end }}
{{- range $file.schemas }}
  {{- if and (kindIs "map" .) (hasKey . "file") }}
    {{- fail (printf "apply: the pods do not have the file %v. Put its text under the key 'schema'." .file) }}
  {{- end }}
{{- end }}
{{- range $kind, $own := pick .Values "agent" "api" "cold" }}
  {{- if gt (int $own.minReplicas) (int $own.maxReplicas) }}
    {{- fail (printf "%s.minReplicas: it is above maxReplicas." $kind) }}
  {{- end }}
{{- end }}
{{- /* Only Helm itself can look these up. Under other tools, the ConfigMap RELEASE-mode and the nodes' hooks do the same. */ -}}
{{- range $mode, $kind := omit (dict "single" "server" "cluster" "node" "fleet" "agent") .Values.mode }}
  {{- if lookup "apps/v1" "StatefulSet" $.Release.Namespace (printf "%s-%s" $.Release.Name $kind) }}
    {{- fail (printf "mode: this release runs with mode=%s, and its records would stay behind. Keep the mode, or install another release." $mode) }}
  {{- end }}
{{- end }}
{{- with (lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-mode" .Release.Name)).data }}
  {{- if not (hasKey . (include "streamhouse.place" $)) }}
    {{- fail (printf "The mode or STREAMHOUSE_DATA_DIR has changed, but the records are at %s. Keep both, or install another release." (keys . | first)) }}
  {{- end }}
{{- end }}
{{- $status := (lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-node" .Release.Name)).status | default dict }}
{{- $ready := int $status.readyReplicas }}
{{- if and $ready (lt $ready (int $status.replicas)) (not .Values.node.upgradeWhileDown) }}
  {{- fail (printf "Only %d of %d nodes are ready, and an upgrade would stop another. Wait, or set node.upgradeWhileDown=true." $ready (int $status.replicas)) }}
{{- end }}
