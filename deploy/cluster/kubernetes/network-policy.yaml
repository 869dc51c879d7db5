# eng/render-kubernetes.sh renders this file from deploy/helm/streamhouse.
# Only the servers of this release may connect to the peer port.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: streamhouse-peers
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: streamhouse }
    matchExpressions: [{ key: app.kubernetes.io/component, operator: In, values: [node, agent, api, cold] }]
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 50052 }]
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: streamhouse }
            matchExpressions: [{ key: app.kubernetes.io/component, operator: In, values: [node, agent, api, cold] }]
    # A policy closes each port that it does not list. Some network plugins ignore ranges, so the usual ports have entries of their own.
    - ports:
        - { port: 8079 }
        - { port: 8080 }
        - { port: 9092 }
        - { port: 9094 }
        - { port: 50051 }
        - { port: 1, endPort: 50050 }
        - { port: 50053, endPort: 65535 }
