{{- /*
Fills the volumes of a release before it is installed. It is no part of a release: a rollback would run the job again, and an upgrade
would delete the claims. One restore makes the directories of all nodes, so its pod mounts all volumes.
*/}}
{{- if (.Values.restore).enabled }}
{{- if include "moldau.seesCluster" . }}
  {{- fail "restore.enabled is only for: helm template --show-only templates/restore.yaml" }}
{{- end }}
{{- if not (and .Values.store.url .Values.backup.secret) }}
  {{- fail "restore needs store.url, and in backup.secret the name of a Secret with the secret of the old cluster's backup" }}
{{- end }}
{{- $name := include "moldau.name" . }}
{{- $ids := untilStep 1 (add1 .Values.replicas | int) 1 }}
{{- if not .Values.serviceAccount.name }}
# The installation adopts it.
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "moldau.metadata" (list . "") | nindent 2 }}
  {{- $owner := dict "meta.helm.sh/release-name" .Release.Name "meta.helm.sh/release-namespace" .Release.Namespace }}
  annotations: {{ merge $owner .Values.serviceAccount.annotations | toJson }}
automountServiceAccountToken: false
{{- end }}
{{- range $id := $ids }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $name }}-{{ $id }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "moldau.nodeLabels" $ | nindent 4 }}
spec:
  {{- include "moldau.claim" $.Values.storage | nindent 2 }}
{{- end }}
---
# The restore takes the ids, the roles and the voters from these files. No node runs with them.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "moldau.jobMetadata" (list . "-restore" "restore") | nindent 2 }}
data:
  {{- range $id := $ids }}
  node{{ $id }}.properties: |
    node.id={{ $id }}
    process.roles=broker{{ if le $id 3 }},controller{{ end }}
    listeners=PLAINTEXT://{{ include "moldau.host" (list $ $id) }}:9091{{ if le $id 3 }},CONTROLLER://{{ include "moldau.host" (list $ $id) }}:9093{{ end }}
    controller.listener.names=CONTROLLER
    controller.quorum.voters={{ include "moldau.voters" $ }}
  {{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "moldau.jobMetadata" (list . "-restore" "restore") | nindent 2 }}
spec:
  # A second attempt resumes the first.
  backoffLimit: 1
  template:
    metadata:
      labels: {{ include "moldau.jobPodLabels" (list . "restore") }}
      {{- with .Values.jobs.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "moldau.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: restore
          args:
            - restore
            - {{ printf "--from=%s" (include "moldau.literal" .Values.store.url) | toJson }}
            - --data=/volumes
            - --take-over
            {{- range $ids }}
            - --node-config=/config/node{{ . }}.properties
            {{- end }}
            {{- range .Values.restore.options }}
            - {{ include "moldau.literal" . | toJson }}
            {{- end }}
          env:
            - name: MOLDAU_BACKUP_SECRET
              valueFrom:
                secretKeyRef: {name: {{ quote .Values.backup.secret }}, key: secret}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          {{- with .Values.store.credentialsSecret }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          resources: {{ toJson .Values.resources }}
          {{- include "moldau.container" . | nindent 10 }}
            - {name: volumes, mountPath: /volumes}
            {{- range $ids }}
            - {name: data-{{ . }}, mountPath: /volumes/node{{ . }}}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ $name }}-restore
        # The certificate does not exist yet, and is not needed.
        - {name: tls, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        - {name: volumes, emptyDir: {}}
        {{- range $ids }}
        - name: data-{{ . }}
          persistentVolumeClaim: {claimName: data-{{ $name }}-{{ . }}}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
{{- end }}
