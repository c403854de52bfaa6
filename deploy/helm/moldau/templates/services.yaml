apiVersion: v1
kind: Service
metadata:
  {{- include "moldau.metadata" (list . "-nodes") | nindent 2 }}
    app.kubernetes.io/component: node
spec:
  clusterIP: None
  # The nodes must find each other before they are ready, and clients a leader that is still catching up with other partitions.
  publishNotReadyAddresses: true
  selector:
    {{- include "moldau.nodeLabels" . | nindent 4 }}
  ports:
    - {name: nodes, port: 9091, targetPort: nodes}
    - {name: kafka, port: 9092, targetPort: kafka}
    - {name: quorum, port: 9093, targetPort: quorum}
    - {name: metrics, port: 9404, targetPort: metrics}
    {{- if (.Values.mtls).enabled }}
    - {name: mtls, port: 9095, targetPort: mtls}
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "moldau.metadata" (list . "") | nindent 2 }}
spec:
  selector:
    {{- include "moldau.nodeLabels" . | nindent 4 }}
  ports:
    - {name: kafka, port: 9092, targetPort: kafka}
    {{- if (.Values.mtls).enabled }}
    - {name: mtls, port: 9095, targetPort: mtls}
    {{- end }}

{{- range $service, $port := dict "console" 8443 "registry" 8081 }}
{{- if (get $.Values $service).enabled }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "moldau.metadata" (list $ (printf "-%s" $service)) | nindent 2 }}
spec:
  {{- if eq $service "console" }}
  # Each node has its own sessions.
  sessionAffinity: ClientIP
  {{- end }}
  selector:
    {{- include "moldau.nodeLabels" $ | nindent 4 }}
  ports:
    - {name: https, port: {{ $port }}, targetPort: {{ $service }}}
{{- end }}
{{- end }}

{{- if .Values.external.enabled }}
{{- $external := .Values.external }}
{{- range $id := untilStep 1 (add1 .Values.replicas | int) 1 }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "moldau.metadata" (list $ (printf "-external-%d" $id)) | nindent 2 }}
  {{- with $external.annotations }}
  annotations: {{ toJson . | replace "{id}" (toString $id) | replace "{host}" (include "moldau.externalHost" (list $ $id)) }}
  {{- end }}
spec:
  type: {{ $external.type }}
  {{- with $external.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  publishNotReadyAddresses: true
  selector:
    {{- include "moldau.nodeLabels" $ | nindent 4 }}
    apps.kubernetes.io/pod-index: {{ quote $id }}
  ports:
    - name: kafka
      port: {{ int $external.port }}
      targetPort: external
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ include "moldau.externalPort" (list $ $id) }}
      {{- end }}
{{- end }}
{{- end }}
