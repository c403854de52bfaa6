# Three nodes with TLS, for Kubernetes 1.28 or later. docs/deploy/containers.md tells how to create the image and the secret.
# Clients do not authenticate. For production, use the chart in deploy/helm/moldau.

apiVersion: v1
kind: Service
metadata:
  name: moldau
  labels:
    app.kubernetes.io/name: moldau
spec:
  # Each pod gets a name: moldau-1.moldau.
  clusterIP: None
  # The nodes must find each other before they are ready.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: moldau
  ports:
    - name: kafka
      port: 9092
    - name: quorum
      port: 19092
    - name: metrics
      port: 9404
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: moldau
  labels:
    app.kubernetes.io/name: moldau
spec:
  # Partitions have three replicas, of which two must be in sync.
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: moldau
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: moldau
  labels:
    app.kubernetes.io/name: moldau
spec:
  serviceName: moldau
  replicas: 3
  # The number of the pod is that of the node.
  ordinals:
    start: 1
  # The first node is ready when the second runs. Updates still replace one pod after the other.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: moldau
  template:
    metadata:
      labels:
        app.kubernetes.io/name: moldau
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9404"
    spec:
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: moldau
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        fsGroup: 1654
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: moldau
          image: registry.example/moldau:VERSION
          args:
            - start
            - --node=$(NODE)
            - --cluster=moldau-1.moldau.$(NAMESPACE).svc:9092,moldau-2.moldau.$(NAMESPACE).svc:9092,moldau-3.moldau.$(NAMESPACE).svc:9092
            - --data=/app/data
            - --metrics=0.0.0.0:9404
            - --set=listeners=SSL://0.0.0.0:9092,CONTROLLER://0.0.0.0:19092
            - --set=advertised.listeners=SSL://moldau-$(NODE).moldau.$(NAMESPACE).svc:9092
            - --set=listener.security.protocol.map=SSL:SSL,CONTROLLER:SSL
            - --set=security.inter.broker.protocol=SSL
            - --set=listener.name.controller.ssl.client.auth=required
            - --set=ssl.keystore.type=PEM
            - --set=ssl.keystore.location=/tls/tls-combined.pem
            - --set=ssl.truststore.type=PEM
            - --set=ssl.truststore.location=/tls/ca.crt
          env:
            - name: NODE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
          ports:
            - name: kafka
              containerPort: 9092
            - name: quorum
              containerPort: 19092
            - name: metrics
              containerPort: 9404
          livenessProbe:
            httpGet:
              path: /health/live
              port: metrics
          # Ready means that all replicas of the node are in sync: an update waits for that before it stops the next pod.
          readinessProbe:
            httpGet:
              path: /health/ready
              port: metrics
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: 500m
              memory: 2Gi
            limits:
              memory: 2Gi
          volumeMounts:
            - name: data
              mountPath: /app/data
            - name: tls
              mountPath: /tls
              readOnly: true
      volumes:
        - name: tls
          secret:
            secretName: moldau-tls
            defaultMode: 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
