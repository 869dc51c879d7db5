# Values for the Helm chart prometheus-adapter. The adapter passes the load ratio from Prometheus to the autoscalers.
prometheus:
  url: http://prometheus.monitoring.svc
  port: 9090
rules:
  custom:
    - seriesQuery: streamhouse_load_ratio{namespace!="",pod!=""}
      resources:
        overrides:
          namespace: { resource: namespace }
          pod: { resource: pod }
      metricsQuery: max by (<<.GroupBy>>) (avg_over_time(<<.Series>>{<<.LabelMatchers>>}[1m]))
