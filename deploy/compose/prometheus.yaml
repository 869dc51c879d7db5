global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yaml, short-names.yaml]
scrape_configs:
  # The alerts and dashboards need this name.
  - job_name: streamhouse
    static_configs:
      - targets: ["agent-1:8080", "agent-2:8080", "agent-3:8080", "api-1:8080", "api-2:8080"]
