{{- /*
Moves the replicas off the brokers that an upgrade or a rollback is about to remove. If it fails, Helm changes nothing. Other upgrades
have no such job, so that they can repair a cluster that is down. The job of a rollback is rendered before anybody knows of it.
*/}}
{{- $name := include "moldau.name" . }}
{{- $replicas := int .Values.replicas }}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $surplusPod := lookup "v1" "Pod" .Release.Namespace (printf "%s-%d" $name (add1 $replicas)) }}
{{- $hooks := dict }}
{{- if or .Values.scaleDown.always (gt (dig "spec" "replicas" 0 $set | int) $replicas) $surplusPod }}
  {{- $_ := set $hooks "upgrade" (include "moldau.tlsSecret" .) }}
{{- end }}
{{- if include "moldau.seesCluster" . }}
  {{- $_ := set $hooks "rollback" (ternary (printf "%s-rollback" $name) (include "moldau.tlsSecret" .) (eq .Values.tls.mode "generated")) }}
{{- end }}
{{- range $event, $secret := $hooks }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "moldau.jobMetadata" (list $ (printf "-pre-%s" $event) "drain") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-{{ $event }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  # The second attempt moves partitions that were created during the first.
  backoffLimit: 1
  template:
    metadata:
      labels: {{ include "moldau.jobPodLabels" (list $ "drain") }}
      {{- with $.Values.jobs.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "moldau.pod" $ | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: drain
          args:
            - cluster
            - drain
            - --above={{ $replicas }}
            - --yes
            - --timeout=30
            {{- with $.Values.scaleDown.throttle }}
            - --throttle={{ include "moldau.literal" . }}
            {{- end }}
          env:
            {{- include "moldau.jobEnv" $ | nindent 12 }}
          resources: {{ toJson $.Values.jobs.resources }}
          {{- include "moldau.container" $ | nindent 10 }}
      volumes:
        {{- include "moldau.volumes" (list $ $secret) | nindent 8 }}
{{- end }}
