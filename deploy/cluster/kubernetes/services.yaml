# Gives each pod a permanent name. No pod is ready until the nodes have elected a leader, so the names must resolve before that.
apiVersion: v1
kind: Service
metadata:
  name: streamhouse-node
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: streamhouse, app.kubernetes.io/component: node }
  ports:
    - { name: peers, port: 50052, targetPort: peers }
---
# Clients connect here first. They then learn the names of the pods.
apiVersion: v1
kind: Service
metadata:
  name: streamhouse
spec:
  selector: { app.kubernetes.io/name: streamhouse, app.kubernetes.io/component: node }
  ports:
    - { name: kafka, port: 9092, targetPort: kafka }
    - { name: grpc, port: 50051, targetPort: grpc }
    - { name: http, port: 8080, targetPort: http }
