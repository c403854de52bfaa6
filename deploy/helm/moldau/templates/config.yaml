apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "moldau.metadata" (list . "-config") | nindent 2 }}
  annotations:
    # Argo CD does not compare hooks, and would not sync for a value that only a job has.
    checksum/values: {{ include "moldau.revisionHash" . | quote }}
data:
  # What differs between nodes. It is not in the template of the pods, so that scaling restarts none.
  nodes.properties: |
    {{- range $id := untilStep 1 (add1 .Values.replicas | int) 1 }}
    {{- $host := include "moldau.host" (list $ $id) }}
    {{- $listeners := "CLIENTS://0.0.0.0:9092,NODES://0.0.0.0:9091" }}
    {{- $advertised := printf "CLIENTS://%s:9092,NODES://%s:9091" $host $host }}
    {{- if $.Values.external.enabled }}
      {{- $address := printf "%s:%s" (include "moldau.externalHost" (list $ $id)) (include "moldau.externalPort" (list $ $id)) }}
      {{- $listeners = print $listeners ",EXTERNAL://0.0.0.0:9094" }}
      {{- $advertised = print $advertised ",EXTERNAL://" $address }}
    {{- end }}
    roles.{{ $id }}=broker{{ if le $id 3 }},controller{{ end }}
    listeners.{{ $id }}={{ $listeners }}{{ if le $id 3 }},CONTROLLER://0.0.0.0:9093{{ end }}
    advertised.{{ $id }}={{ $advertised }}{{ if le $id 3 }},CONTROLLER://{{ $host }}:9093{{ end }}
    {{- end }}
  # For the commands in the pods of nodes and jobs.
  client.properties: |
    {{- include "moldau.clientProperties" . | nindent 4 }}
  {{- if .Values.registry.enabled }}
  # The registry takes no certificate as a login. The password stays in a variable: arguments show in the machine's process list.
  registry.properties: |
    {{- include "moldau.clientProperties" . | nindent 4 }}
    basic.auth.user.info=admin:${env:ADMIN_PASSWORD}
  {{- end }}
  admin.yaml: |
    users:
      admin:
        password: {env: ADMIN_PASSWORD}
{{- if not .Values.serviceAccount.name }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "moldau.metadata" (list . "") | nindent 2 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
