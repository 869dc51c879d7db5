# kubectl apply -k deploy/kubernetes. docs/operate/deployment.md has the steps before it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: streamhouse
# Add cold.yaml for cold servers (docs/operate/cold-servers.md).
resources: [shared.yaml, agent.yaml, api.yaml]
images:
  - { name: streamhouse, newName: registry.example.org/streamhouse, newTag: 0.7.0 }
  - { name: streamhouse-agent, newName: registry.example.org/streamhouse-agent, newTag: 0.7.0 }
