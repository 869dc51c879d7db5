# eng/render-kubernetes.sh renders this file from deploy/helm/streamhouse.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: streamhouse-node
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/component: node, app.kubernetes.io/name: streamhouse }
---
# The nodes of a Raft cluster. Before you lower the replicas, let the last pods leave: streamctl node leave streamhouse-node-3
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: streamhouse-node
spec:
  serviceName: streamhouse-node
  # The pods start together, but an update takes one at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/component: node, app.kubernetes.io/name: streamhouse }
  template:
    metadata:
      labels:
        app.kubernetes.io/component: node
        app.kubernetes.io/name: streamhouse
    spec:
      serviceAccountName: streamhouse
      automountServiceAccountToken: false
      # Kubernetes would add variables such as STREAMHOUSE_PORT, which look like settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        # The image's user must be able to write the volumes and to read the secrets.
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      terminationGracePeriodSeconds: 31536040
      # Two voters on one machine would fail together.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/component: node, app.kubernetes.io/name: streamhouse }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/component: node, app.kubernetes.io/name: streamhouse }
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/component: node, app.kubernetes.io/name: streamhouse }
      containers:
        - name: streamhouse
          image: streamhouse
          envFrom:
            - configMapRef: { name: streamhouse-node }
          env:
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            # The pod does not start without this key, so it never runs with another mode or folder than the release's first.
            - name: RELEASE_MODE
              valueFrom: { configMapKeyRef: { name: streamhouse-mode, key: cluster.data.node } }
            - name: AGENT_ID
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: STREAMHOUSE_CLUSTER__ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            - name: STREAMHOUSE_ADVERTISED_HOST
              value: $(AGENT_ID).streamhouse-node.$(NAMESPACE).svc
            - { name: PODS, value: "streamhouse-node.$(NAMESPACE).svc" }
            - { name: STREAMHOUSE_CLUSTER__SEEDS, value: "streamhouse-node-0.$(PODS),streamhouse-node-1.$(PODS),streamhouse-node-2.$(PODS)" }
            - { name: STREAMHOUSE_CLUSTER__DNS, value: "$(PODS)" }
            - name: STREAMHOUSE_SECURITY__ADMIN_PASSWORD
              valueFrom: { secretKeyRef: { name: "streamhouse-node", key: admin-password } }
            # For streamctl in this pod. The servers have no TLS.
            - { name: STREAMCTL_ALLOW_CLEAR_TEXT_LOGIN, value: "true" }
          ports:
            - { name: kafka, containerPort: 9092 }
            - { name: grpc, containerPort: 50051 }
            - { name: http, containerPort: 8080 }
            - { name: peers, containerPort: 50052 }
            # The image opens this port for the probes. It never has TLS.
            - { name: health, containerPort: 8079 }
          # The port opens at the end of the start, so this probe must outlast STREAMHOUSE_START_TIMEOUT.
          startupProbe:
            httpGet: { path: /health/live, port: health }
            periodSeconds: 2
            failureThreshold: 330
          livenessProbe:
            httpGet: { path: /health/live, port: health }
            timeoutSeconds: 5
            # A node that hangs cannot answer whether it may stop.
            terminationGracePeriodSeconds: 40
          # A started pod is ready when it has its vote, its replicas and its copies. Updates and the disruption budget wait for that.
          readinessProbe:
            httpGet: { path: /health/ready, port: health }
            periodSeconds: 5
            timeoutSeconds: 5
          # The node keeps serving until the others can do without it. The wait also ends if it does not answer, or if an uninstall has taken its name.
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - |
                    misses=0
                    while [ $misses -lt 10 ]; do
                      case $(curl -s -o /dev/null -w '%{http_code}' --noproxy '*' -m 30 "http://$STREAMHOUSE_ADVERTISED_HOST:8079/health/stoppable") in
                        200 | 404) exit 0 ;;
                        503) misses=0 ;;
                        *) misses=$((misses + 1)) ;;
                      esac
                      sleep 1
                    done
                    exit 1
          resources:
            limits:
              memory: 1536Mi
            requests:
              cpu: "1"
              memory: 1536Mi
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: secret, mountPath: /etc/streamhouse, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: secret
          secret:
            defaultMode: 288
            items:
            - key: peer-secret
              path: peer-secret
            - key: peer-secret.next
              path: peer-secret.next
            optional: true
            secretName: streamhouse-node
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 50Gi }
  replicas: 3
