# Three nodes with TLS. Needs the Secret cairn-certs and the ConfigMap cairn: see final/docs/install.md.
apiVersion: v1
kind: Service
metadata: {name: cairn}
spec:
  selector: {app.kubernetes.io/name: cairn}
  ports: [{name: cairn, port: 9001}]
---
# Gives each pod a stable name. Nodes must reach each other before any of them is ready.
apiVersion: v1
kind: Service
metadata: {name: cairn-nodes}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: cairn}
  ports: [{name: cairn, port: 9001}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: cairn}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: cairn}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: cairn}
spec:
  serviceName: cairn-nodes
  replicas: 3
  podManagementPolicy: Parallel  # no node is ready without a quorum
  # With Parallel, a rolling update can delete a second pod while one is down (Kubernetes issue
  # 96218). install.md restarts the pods one at a time instead.
  updateStrategy: {type: OnDelete}
  minReadySeconds: 30  # time for a restarted node to catch up before the next one stops
  selector:
    matchLabels: {app.kubernetes.io/name: cairn}
  template:
    metadata:
      labels: {app.kubernetes.io/name: cairn}
    spec:
      terminationGracePeriodSeconds: 110  # preStop, --client-wait, and 30 s to stop
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 65534
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: cairn}
      containers:
        - name: cairnd
          image: cairn
          imagePullPolicy: IfNotPresent
          command:
            - cairnd
            - --host=0.0.0.0
            - --port=9001
            - --advertise=$(POD_NAME).cairn-nodes:9001
            - --data=/var/lib/cairn/data
            - --certs=/certs/node
            - --client-wait=75s
            - --$(CAIRN_START)=cairn-0.cairn-nodes:9001,cairn-1.cairn-nodes:9001,cairn-2.cairn-nodes:9001
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: CAIRN_START
              valueFrom:
                configMapKeyRef: {name: cairn, key: start}
          ports: [{name: cairn, containerPort: 9001}]
          # The Service must stop sending connections before SIGTERM makes the node refuse them.
          lifecycle:
            preStop:
              exec: {command: [sleep, "5"]}
          # Recovery may take ten minutes.
          startupProbe:
            tcpSocket: {port: cairn}
            periodSeconds: 2
            failureThreshold: 300
          # Not /health: a restart does not help a node that has lost its quorum.
          # Not a TCP probe: the kernel accepts connections for a node whose event loop hangs.
          livenessProbe:
            httpGet: {port: cairn, path: /health/live, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {port: cairn, path: /health, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 3  # the node may wait 1.5 s for its own probe
            failureThreshold: 2
          resources:
            requests: {cpu: "1", memory: 4Gi}
            limits: {memory: 4Gi}  # the default sizes of the caches follow from it
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/cairn}
            - {name: certs, mountPath: /certs/node, readOnly: true}
      volumes:
        - name: certs
          secret: {secretName: cairn-certs, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 50Gi}
