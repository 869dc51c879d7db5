# Add this job to your Prometheus. The alerts and dashboards need its name, and the autoscalers need the labels namespace and pod.
scrape_configs:
  - job_name: streamhouse
    scrape_interval: 15s
    # A user who may describe the cluster (docs/operate/security.md#prometheus).
    basic_auth: { username: prometheus, password_file: /etc/prometheus/streamhouse-password }
    kubernetes_sd_configs:
      - role: pod
        namespaces: { names: [streamhouse] }
    relabel_configs:
      - source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_name, __meta_kubernetes_pod_container_port_name]
        regex: streamhouse;http
        action: keep
      - { source_labels: [__meta_kubernetes_namespace], target_label: namespace }
      - { source_labels: [__meta_kubernetes_pod_name], target_label: pod }
      - { source_labels: [__meta_kubernetes_pod_name], target_label: instance }
