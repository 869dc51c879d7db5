# eng/render-kubernetes.sh renders this file from deploy/helm/streamhouse.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: streamhouse-agent
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/component: agent, app.kubernetes.io/name: streamhouse }
---
# Gives each pod a permanent name, which resolves before the pod is ready.
apiVersion: v1
kind: Service
metadata:
  name: streamhouse-agent
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/component: agent, app.kubernetes.io/name: streamhouse }
  ports:
    - { name: kafka, port: 9092, targetPort: kafka }
    - { name: grpc, port: 50051, targetPort: grpc }
    - { name: http, port: 8080, targetPort: http }
---
# Only the autoscaler sets the number of replicas. A number in its target would reset it at each update.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: streamhouse-agent
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: StatefulSet, name: streamhouse-agent }
  minReplicas: 3
  maxReplicas: 9
  metrics:
    - type: Pods
      pods:
        metric: { name: streamhouse_load_ratio }
        target: { type: AverageValue, averageValue: 600m }
  behavior:
    scaleUp:
      stabilizationWindowSeconds: 60
      policies: [{ type: Pods, value: 2, periodSeconds: 60 }]
    scaleDown:
      stabilizationWindowSeconds: 600
      policies: [{ type: Pods, value: 1, periodSeconds: 120 }]
---
# The agents lead the partitions. A StatefulSet keeps their names, so a restarted agent gets its partitions back. They keep no data.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: streamhouse-agent
spec:
  serviceName: streamhouse-agent
  # The pods start together, but an update takes one at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/component: agent, app.kubernetes.io/name: streamhouse }
  template:
    metadata:
      labels:
        app.kubernetes.io/component: agent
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
      terminationGracePeriodSeconds: 40
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/component: agent, app.kubernetes.io/name: streamhouse }
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/component: agent, app.kubernetes.io/name: streamhouse }
      containers:
        - name: streamhouse
          image: streamhouse-agent
          envFrom:
            - configMapRef: { name: streamhouse }
            - secretRef: { name: "streamhouse" }
          env:
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            # The pod does not start without this key, so it never runs with another mode or folder than the release's first.
            - name: RELEASE_MODE
              valueFrom: { configMapKeyRef: { name: streamhouse-mode, key: fleet } }
            - name: AGENT_ID
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: STREAMHOUSE_CLUSTER__ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            - name: STREAMHOUSE_ADVERTISED_HOST
              # Servers find each other in the metadata. A DNS name could still lead to the previous pod.
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            # For streamctl in this pod. The servers have no TLS.
            - { name: STREAMCTL_ALLOW_CLEAR_TEXT_LOGIN, value: "true" }
          ports:
            - { name: kafka, containerPort: 9092 }
            - { name: grpc, containerPort: 50051 }
            - { name: http, containerPort: 8080 }
            # The image opens this port for the probes. It never has TLS.
            - { name: health, containerPort: 8079 }
          # The port opens at the end of the start, so this probe must outlast STREAMHOUSE_START_TIMEOUT.
          startupProbe:
            httpGet: { path: /health/live, port: health }
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /health/live, port: health }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /health/ready, port: health }
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            limits:
              cpu: "1"
              memory: 1536Mi
            requests:
              cpu: "1"
              memory: 1536Mi
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
