#!/usr/bin/env bash
# Renders the plain Kubernetes files in deploy/ from the Helm chart.
#   eng/render-kubernetes.sh [--check]     --check changes nothing, and fails if a file differs
set -euo pipefail
[[ $* = '' || $* = --check ]] || { sed -n '2,3p' "$0" >&2; exit 2; }
check=${1:-}
cd "$(dirname "$0")/.."
helm=$(eng/packages.sh tests/StreamHouse.IntegrationTests/Deploying/tools/environment.yml)/bin/helm

# render FILE TEMPLATE VALUES
render() {
  local text
  # kustomization.yaml sets the tag of an image without a registry. The checksum would not follow an operator's edits.
  text=$(
    echo "# eng/render-kubernetes.sh renders this file from deploy/helm/streamhouse."
    "$helm" template streamhouse deploy/helm/streamhouse --namespace streamhouse --show-only "templates/$2" --set "$3" |
      sed -E -e '1d; /^# Source: /d; /^$/d' -e 's/(image: streamhouse(-agent)?):.*/\1/' -e '/annotations:$/{N; /checksum\/settings/d}'
  )
  if [ -z "$check" ]; then
    echo "$text" >"deploy/$1"
  elif ! diff -u "deploy/$1" - <<<"$text"; then
    echo "deploy/$1 differs from the chart. Change the chart, and run eng/render-kubernetes.sh." >&2
    exit 1
  fi
}

fleet=mode=fleet,cold.enabled=true
render kubernetes/shared.yaml settings.yaml $fleet
render kubernetes/agent.yaml agent.yaml $fleet
render kubernetes/api.yaml api.yaml $fleet
render kubernetes/cold.yaml cold.yaml $fleet

cluster=mode=cluster,secret=streamhouse-node
render cluster/kubernetes/settings.yaml settings.yaml $cluster
render cluster/kubernetes/services.yaml node-services.yaml $cluster
render cluster/kubernetes/nodes.yaml nodes.yaml $cluster
render cluster/kubernetes/network-policy.yaml network-policy.yaml $cluster

render backup/cronjob.yaml backup.yaml mode=single,backup.enabled=true,image.registry=registry.example.org
