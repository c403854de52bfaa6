{{/* What the pods of nodes, jobs and Connect workers share. */}}
{{- define "moldau.pod" -}}
serviceAccountName: {{ .Values.serviceAccount.name | default (include "moldau.name" .) | quote }}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* The metadata of a job. Takes the context, the suffix of the name and the component. */}}
{{- define "moldau.jobMetadata" -}}
{{- $own := include "moldau.metadata" (initial .) | fromYaml -}}
{{- $_ := set $own.labels "app.kubernetes.io/component" (last .) -}}
{{- $_ := merge $own.labels ((first .).Values.jobs.labels | default dict) -}}
{{ toYaml $own }}
{{- end }}

{{/* The labels of a job's pod, as JSON. Takes the context and the component. */}}
{{- define "moldau.jobPodLabels" -}}
{{- $ := first . -}}
{{ merge (dict "app.kubernetes.io/component" (last .)) (include "moldau.releaseLabels" $ | fromYaml) ($.Values.jobs.labels | default dict) | toJson }}
{{- end }}

{{/* A volume of a node, as the spec of its claim. Takes its className and size. */}}
{{- define "moldau.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .className }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests:
    storage: {{ quote .size }}
{{- end }}

{{/* What all containers share. It ends with the volume mounts, to which a container can add. */}}
{{- define "moldau.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
volumeMounts:
  - {name: config, mountPath: /config, readOnly: true}
  - {name: tls, mountPath: /tls, readOnly: true}
  - {name: tmp, mountPath: /tmp}
{{- end }}

{{/* The volumes of these mounts. Takes the context and the Secret with the certificate. */}}
{{- define "moldau.volumes" -}}
{{- $ := first . -}}
- name: config
  configMap:
    name: {{ include "moldau.name" $ }}-config
- name: tls
  projected:
    defaultMode: 288 # 0440
    sources:
      - secret:
          name: {{ last . | quote }}
          items:
            - {key: tls-combined.pem, path: tls-combined.pem}
      - {{ ternary "secret" "configMap" (empty $.Values.tls.trustConfigMap) }}:
          name: {{ $.Values.tls.trustConfigMap | default (last .) | quote }}
          items:
            - {key: ca.crt, path: ca.crt}
- name: tmp
  emptyDir: {}
{{- end }}

{{/* The variables with which the commands of a job connect, and authenticate with the nodes' certificate. */}}
{{- define "moldau.jobEnv" -}}
- name: MOLDAU_COMMAND_CONFIG
  value: /config/client.properties
- name: MOLDAU_BOOTSTRAP
  value: {{ range $id := list 1 2 3 }}{{ include "moldau.host" (list $ $id) }}:9091{{ if lt $id 3 }},{{ end }}{{ end }}
{{- end }}

{{/* The client properties for that. On a busy machine commands get little CPU: hence this timeout, and their --timeout. */}}
{{- define "moldau.clientProperties" -}}
socket.connection.setup.timeout.ms=30000
security.protocol=SSL
ssl.keystore.type=PEM
ssl.keystore.location=/tls/tls-combined.pem
ssl.truststore.type=PEM
ssl.truststore.location=/tls/ca.crt
schema.registry.ssl.truststore.type=PEM
schema.registry.ssl.truststore.location=/tls/ca.crt
{{- end }}

{{/* A value as a part of an argument, in which Kubernetes would expand $(NAME). JSON writes large numbers without an exponent. */}}
{{- define "moldau.literal" -}}
{{ ternary (toString .) (toJson .) (kindIs "string" .) | replace "$" "$$" }}
{{- end }}

{{/* Not empty if the nodes keep a backup. */}}
{{- define "moldau.hasBackup" -}}
{{ if and .Values.store.url (ne (toString .Values.backup.enabled) "false") }}true{{ end }}
{{- end }}
