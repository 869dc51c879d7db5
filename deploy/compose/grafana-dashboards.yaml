apiVersion: 1
providers:
  - name: StreamHouse
    type: file
    options:
      path: /etc/grafana/streamhouse
