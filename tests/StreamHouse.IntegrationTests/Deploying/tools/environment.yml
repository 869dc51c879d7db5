# Helm renders the chart, and Kubernetes' API server judges the result.
channels:
  - conda-forge
dependencies:
  - kubernetes-helm=4.2
  - kubernetes-server=1.34
  - kubernetes-client=1.34
  - etcd
