# kubectl apply -k deploy/cluster/kubernetes. docs/operate/deployment.md has the steps before it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: streamhouse
resources: [settings.yaml, services.yaml, nodes.yaml, network-policy.yaml]
images:
  - { name: streamhouse, newName: registry.example.org/streamhouse, newTag: 0.7.0 }
