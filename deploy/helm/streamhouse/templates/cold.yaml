{{- if .Values.cold.enabled }}
{{- $pods := dict "root" . "kind" "cold" "volume" "cache" }}
# The cold servers take the readers of old records (docs/operate/cold-servers.md). A StatefulSet keeps each server's cache and partitions together.
# Clients must be able to reach the pods' addresses.
{{ include "streamhouse.statefulSet" $pods }}
  # Only a running server deletes idle blocks. A volume without its pod would keep deleted records.
  persistentVolumeClaimRetentionPolicy: { whenScaled: Delete, whenDeleted: Delete }
---
{{ include "streamhouse.podNames" $pods }}
---
{{ include "streamhouse.budget" $pods }}
---
{{ include "streamhouse.autoscaler" $pods }}
{{- end }}
