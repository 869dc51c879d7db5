# eng/render-kubernetes.sh renders this file from deploy/helm/streamhouse.
# Gives each pod a permanent name, which resolves before the pod is ready.
apiVersion: v1
kind: Service
metadata:
  name: streamhouse-node
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/component: node, app.kubernetes.io/name: streamhouse }
  ports:
    - { name: peers, port: 50052, targetPort: peers }
---
# Clients connect here.
apiVersion: v1
kind: Service
metadata:
  name: streamhouse
spec:
  selector: { app.kubernetes.io/component: node, app.kubernetes.io/name: streamhouse }
  ports:
    - { name: kafka, port: 9092, targetPort: kafka }
    - { name: grpc, port: 50051, targetPort: grpc }
    - { name: http, port: 8080, targetPort: http }
