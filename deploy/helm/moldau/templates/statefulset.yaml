{{- $name := include "moldau.name" . }}
{{- $superUsers := concat (list "User:admin" (printf "User:%s" (include "moldau.subject" .))) .Values.auth.superUsers }}
{{- $mtls := (.Values.mtls).enabled }}
{{- /* --reuse-values leaves out the values that an earlier version of the chart did not have. */}}
{{- $journal := merge (deepCopy (.Values.journal | default dict)) (dict "size" "2Gi" "className" .Values.storage.className) }}
{{- /* A change of these restarts the pods, one after the other. */}}
{{- $annotations := dict }}
{{- if eq .Values.tls.mode "generated" }}
  {{- include "moldau.loadCas" . }}
  {{- if include "moldau.seesCluster" . }}
    {{- $_ := set $annotations "checksum/ca" (include "moldau.caChecksum" .cas) }}
  {{- end }}
{{- end }}
{{- if .Values.external.enabled }}
  {{- $_ := set $annotations "checksum/external" (omit .Values.external "annotations" "sourceRanges" | toJson | sha256sum) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "moldau.metadata" (list . "") | nindent 2 }}
  annotations:
    moldau/tls: {{ include "moldau.tlsSetup" . | toJson }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ int .Values.replicas }}
  ordinals:
    start: 1
  # No node is ready before a majority of the voters runs. Updates still replace one pod after the other.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "moldau.nodeLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{ merge (include "moldau.nodeLabels" . | fromYaml) .Values.podLabels | toJson }}
      {{- with merge $annotations .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "moldau.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: {{ add (int .Values.shutdown.waitSeconds) 90 }}
      {{- $others := dict "matchLabels" (include "moldau.nodeLabels" . | fromYaml) }}
      {{- $apart := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $others }}
      {{- if ne .Values.antiAffinity "none" }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - {{ toJson $apart }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {{ toJson $apart }}
          {{- end }}
      {{- end }}
      {{- if .Values.racks.enabled }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: {{ .Values.racks.spread }}
          labelSelector: {{ toJson $others }}
      {{- end }}
      containers:
        - name: moldau
          args:
            - start
            - --quiet
            - --log-format={{ .Values.logFormat }}
            - --data=/app/data
            {{- if $journal.enabled }}
            - --set=moldau.journal.dir=/app/journal
            {{- end }}
            - --metrics=0.0.0.0:9404
            {{- if .Values.console.enabled }}
            - --console=https://0.0.0.0:8443
            - --set=moldau.console.name={{ .Release.Name }}
            {{- end }}
            {{- if .Values.registry.enabled }}
            - --registry=https://0.0.0.0:8081
            {{- end }}
            {{- with .Values.store.url }}
            - {{ printf "--store=%s" (include "moldau.literal" .) | toJson }}
            {{- if include "moldau.hasBackup" $ }}
            - --set=moldau.backup.secret=${env:MOLDAU_BACKUP_SECRET}
            {{- else }}
            - --set=moldau.backup.enable=false
            {{- end }}
            {{- end }}
            - --set=config.providers=env,file
            - --set=config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
            - --set=config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
            - --set=config.providers.file.param.allowed.paths=/config
            - --set=node.id=$(NODE)
            - --set=process.roles=${file:/config/nodes.properties:roles.$(NODE)}
            {{- /* MTLS is not in that file, which changes before the pods do: a pod gets the listener together with its settings. */}}
            - --set=listeners=${file:/config/nodes.properties:listeners.$(NODE)}{{ if $mtls }},MTLS://0.0.0.0:9095{{ end }}
            - --set=advertised.listeners=${file:/config/nodes.properties:advertised.$(NODE)}{{ if $mtls }},MTLS://{{ include "moldau.host" (list . "$(NODE)") }}:9095{{ end }}
            {{- if .Values.racks.enabled }}
            - --set=broker.rack=$(ZONE)
            {{- end }}
            - --set=controller.quorum.voters={{ include "moldau.voters" . }}
            - --set=controller.listener.names=CONTROLLER
            - --set=inter.broker.listener.name=NODES
            # Clients authenticate with SCRAM, nodes with their certificate. What no ACL allows is denied.
            - --set=listener.security.protocol.map=CLIENTS:SASL_SSL,EXTERNAL:SASL_SSL,NODES:SSL,CONTROLLER:SSL{{ if $mtls }},MTLS:SSL{{ end }}
            - --set=sasl.enabled.mechanisms=SCRAM-SHA-512
            - --set=listener.name.nodes.ssl.client.auth=required
            - --set=listener.name.controller.ssl.client.auth=required
            {{- if $mtls }}
            - --set=listener.name.mtls.ssl.client.auth=required
            - --set=listener.name.mtls.ssl.truststore.location=/client-ca/ca.crt
            {{- end }}
            - --set=ssl.keystore.type=PEM
            - --set=ssl.keystore.location=/tls/tls-combined.pem
            - --set=ssl.truststore.type=PEM
            - --set=ssl.truststore.location=/tls/ca.crt
            # The certificate loses the external name of a broker that is removed.
            - --set=ssl.allow.san.changes=true
            - --set=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
            - {{ printf "--set=super.users=%s" (include "moldau.literal" (join ";" $superUsers)) | toJson }}
            - --set=default.replication.factor=3
            - --set=min.insync.replicas=2
            - --set=offsets.topic.replication.factor=3
            - --set=transaction.state.log.replication.factor=3
            - --set=transaction.state.log.min.isr=2
            - --set=share.coordinator.state.topic.replication.factor=3
            - --set=share.coordinator.state.topic.min.isr=2
            - --set=group.initial.rebalance.delay.ms=3000
            # The other pods may have to wait for their machines and volumes.
            - --set=initial.broker.registration.timeout.ms=600000
            {{- range $key, $value := .Values.config }}
            {{- if not (kindIs "invalid" $value) }}
            - {{ printf "--set=%s=%s" $key (include "moldau.literal" $value) | toJson }}
            {{- end }}
            {{- end }}
          env:
            - name: NODE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            {{- if .Values.racks.enabled }}
            - name: ZONE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
            {{- end }}
            {{- if include "moldau.hasBackup" . }}
            - name: MOLDAU_BACKUP_SECRET
              valueFrom:
                secretKeyRef: {name: {{ include "moldau.backupSecret" . | quote }}, key: secret}
            {{- end }}
            # For preStop and kubectl exec.
            - name: MOLDAU_COMMAND_CONFIG
              value: /config/client.properties
            - name: MOLDAU_BOOTSTRAP
              value: {{ include "moldau.host" (list . "$(NODE)") }}:9091
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          {{- with .Values.store.credentialsSecret }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          ports:
            - {name: nodes, containerPort: 9091}
            - {name: kafka, containerPort: 9092}
            - {name: quorum, containerPort: 9093}
            - {name: metrics, containerPort: 9404}
            {{- if $mtls }}
            - {name: mtls, containerPort: 9095}
            {{- end }}
            {{- if .Values.external.enabled }}
            - {name: external, containerPort: 9094}
            {{- end }}
            {{- if .Values.console.enabled }}
            - {name: console, containerPort: 8443}
            {{- end }}
            {{- if .Values.registry.enabled }}
            - {name: registry, containerPort: 8081}
            {{- end }}
          # The process answers also while it recovers its logs or waits for the other nodes.
          livenessProbe:
            httpGet: {path: /health/live, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Whether the pod gets traffic: once its replicas are back in their ISRs, and also while its volume is full.
          readinessProbe:
            httpGet: {path: "/health/ready?exclude=disks", port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
          {{- with int .Values.shutdown.waitSeconds }}
          # Whether the pod may stop. Readiness does not show that another one has fallen behind, or has a full volume.
          lifecycle:
            preStop:
              exec:
                command: [/app/moldau, cluster, wait, --can-stop, --timeout=30, --limit={{ . }}]
          {{- end }}
          resources: {{ toJson .Values.resources }}
          {{- include "moldau.container" . | nindent 10 }}
            - {name: data, mountPath: /app/data}
            {{- if $journal.enabled }}
            - {name: journal, mountPath: /app/journal}
            {{- end }}
            {{- if $mtls }}
            - {name: client-ca, mountPath: /client-ca, readOnly: true}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        {{- include "moldau.volumes" (list . (include "moldau.tlsSecret" .)) | nindent 8 }}
        {{- if $mtls }}
        - name: client-ca
          configMap:
            name: {{ quote .Values.mtls.trustConfigMap }}
            items:
              - {key: ca.crt, path: ca.crt}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        {{- include "moldau.claim" .Values.storage | nindent 8 }}
    {{- if $journal.enabled }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: journal
      spec:
        {{- include "moldau.claim" $journal | nindent 8 }}
    {{- end }}
{{- if .Values.disruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "moldau.metadata" (list . "") | nindent 2 }}
spec:
  # Partitions have three replicas, of which two must be in sync.
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "moldau.nodeLabels" . | nindent 6 }}
{{- end }}
