apiVersion: 1
datasources:
  # The dashboards refer to this uid.
  - uid: prometheus
    name: Prometheus
    type: prometheus
    access: proxy
    url: http://prometheus:9090
    isDefault: true
