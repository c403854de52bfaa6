{{- $name := include "moldau.name" . }}
{{- $apply := .Values.apply }}
{{- $files := deepCopy $apply.files }}
{{- with $apply.resources }}
  {{- if hasKey $files "values.yaml" }}
    {{- fail "apply.files: values.yaml is the name under which apply.resources is applied" }}
  {{- end }}
  {{- $_ := set $files "values.yaml" (toYaml .) }}
{{- end }}
{{- $applied := list }}
{{- range keys $files | sortAlpha }}
  {{- if regexMatch `\.ya?ml$` . }}
    {{- $applied = append $applied . }}
  {{- end }}
{{- end }}
{{- if and (not $applied) (or $files $apply.prune $apply.secrets $apply.envSecrets) }}
  {{- fail "apply needs apply.resources, or a file in apply.files whose name ends in .yaml or .yml" }}
{{- end }}

{{- define "moldau.adminPassword" -}}
- name: ADMIN_PASSWORD
  valueFrom:
    secretKeyRef: {name: {{ include "moldau.adminSecret" . | quote }}, key: password}
{{- end }}

{{- /* A step of the job. Takes the context, its name and its arguments. */}}
{{- define "moldau.step" -}}
{{- $ := first . -}}
- name: {{ index . 1 }}
  args: {{ append (slice . 2) "--timeout=30" | toJson }}
  env:
    {{- include "moldau.jobEnv" $ | nindent 4 }}
    {{- include "moldau.adminPassword" $ | nindent 4 }}
  resources: {{ toJson $.Values.jobs.resources }}
  {{- include "moldau.container" $ | nindent 2 }}
{{- end }}

{{- $hash := include "moldau.revisionHash" . }}
{{- if $applied }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "moldau.metadata" (list . "-resources") | nindent 2 }}
data: {{ toJson $files }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- if include "moldau.seesCluster" . }}
  # A job cannot change, so each revision has a new one.
  {{- include "moldau.jobMetadata" (list . (printf "-apply-%s" $hash) "apply") | nindent 2 }}
  {{- else }}
  # Without revisions, a name made of the values would return with them, and be that of a finished job. Argo CD replaces a hook in each sync.
  {{- include "moldau.jobMetadata" (list . "-apply" "apply") | nindent 2 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation
  {{- end }}
spec:
  backoffLimit: 6
  # Helm deletes the job of the previous revision, but not that of a failed one.
  ttlSecondsAfterFinished: 604800
  # Missing consent and invalid files fail in the same way each time.
  podFailurePolicy:
    rules:
      - action: FailJob
        onExitCodes: {operator: In, values: [2, 3]}
  template:
    metadata:
      labels: {{ include "moldau.jobPodLabels" (list . "apply") }}
      # With the checksum, `kubectl apply` fails on the job of other values instead of leaving it as it is.
      annotations: {{ merge (dict "checksum/values" $hash) (.Values.jobs.podAnnotations | default dict) | toJson }}
    spec:
      {{- include "moldau.pod" . | nindent 6 }}
      restartPolicy: Never
      initContainers:
        {{- include "moldau.step" (list . "wait" "cluster" "wait" (printf "--brokers=%d" (int .Values.replicas))) | nindent 8 }}
        {{- include "moldau.step" (list . "unregister" "cluster" "unregister" (printf "--above=%d" (int .Values.replicas))) | nindent 8 }}
      {{- if not $applied }}
      containers:
      {{- end }}
        {{- include "moldau.step" (list . "admin" "apply" "--file=/config/admin.yaml" "--update-secrets" "--yes") | nindent 8 }}
      {{- if $applied }}
      {{- $step := list . "apply" "apply" "--secrets=/secrets" }}
      {{- range $applied }}
        {{- $step = append $step (printf "--file=/resources/%s" .) }}
      {{- end }}
      {{- if .Values.registry.enabled }}
        {{- $step = append $step (printf "--property=schema.registry.url=https://%s-registry.%s.svc:8081" $name .Release.Namespace) }}
        {{- $step = append $step "--command-config=/config/registry.properties" }}
      {{- end }}
      {{- with $apply.prune }}
        {{- $step = append $step "--prune" }}
        {{- range append . "!user:admin" }}
          {{- $step = append $step (printf "--scope=%s" (include "moldau.literal" .)) }}
        {{- end }}
      {{- end }}
      {{- /* Never --yes: a rollback runs the job of an old revision again, against what the cluster has by then. */}}
      {{- with $apply.consent }}
        {{- $step = append $step (printf "--consent=%v" .) }}
      {{- end }}
      {{- if $apply.updateSecrets }}
        {{- $step = append $step "--update-secrets" }}
      {{- end }}
      containers:
        {{- include "moldau.step" $step | nindent 8 }}
            - {name: resources, mountPath: /resources, readOnly: true}
            {{- range $i, $secret := $apply.secrets }}
            - {name: secret-{{ $i }}, mountPath: /secrets/{{ $secret }}, readOnly: true}
            {{- end }}
          {{- with $apply.envSecrets }}
          envFrom:
            {{- range . }}
            - secretRef: {name: {{ quote . }}}
            {{- end }}
          {{- end }}
      {{- end }}
      volumes:
        {{- include "moldau.volumes" (list . (include "moldau.tlsSecret" .)) | nindent 8 }}
        {{- if $applied }}
        - name: resources
          configMap:
            name: {{ $name }}-resources
        {{- end }}
        {{- range $i, $secret := $apply.secrets }}
        - name: secret-{{ $i }}
          secret: {secretName: {{ quote $secret }}, defaultMode: 288}
        {{- end }}
