{{- /* What values.schema.json cannot say, or not with a useful message. */ -}}
{{- if not .Values.image.repository }}
  {{- fail "image.repository is required: no image is published. Build and push one, as docs/deploy/containers.md explains" }}
{{- end }}
{{- if eq (toString .Values.enabled) "false" }}
  {{- fail "enabled=false has an effect only as the condition of a dependency, in the Chart.yaml of a parent chart" }}
{{- end }}

{{- $tls := .Values.tls }}
{{- if ne (eq $tls.mode "existing") (not (empty $tls.existing.secret)) }}
  {{- fail "tls.mode=existing and tls.existing.secret go together" }}
{{- end }}
{{- if ne (eq $tls.mode "existing") (not (empty $tls.existing.subject)) }}
  {{- fail "tls.mode=existing and tls.existing.subject go together. See: openssl x509 -noout -subject -nameopt RFC2253 -in FILE" }}
{{- end }}
{{- if ne (eq $tls.mode "certManager") (not (empty $tls.certManager.issuerRef)) }}
  {{- fail "tls.mode=certManager and tls.certManager.issuerRef go together" }}
{{- end }}
{{- if and (eq $tls.mode "existing") $tls.extraNames }}
  {{- fail "tls.extraNames has no effect on an existing certificate" }}
{{- end }}
{{- if and (eq $tls.mode "generated") $tls.trustConfigMap }}
  {{- fail "tls.trustConfigMap needs the tls.mode existing or certManager" }}
{{- end }}
{{- if and (ne $tls.mode "generated") $tls.generated.rotation }}
  {{- fail "tls.generated.rotation needs tls.mode=generated" }}
{{- end }}
{{- with $tls.existing.secret }}
  {{- $secret := lookup "v1" "Secret" $.Release.Namespace . }}
  {{- if and $secret (not (dig "data" "tls-combined.pem" "" $secret)) }}
    {{- fail (printf "the Secret %s has no key tls-combined.pem, with the certificate and its private key" .) }}
  {{- end }}
{{- end }}
{{- include "moldau.checkTlsChange" . }}

{{- /* --reuse-values leaves out the values that an earlier version of the chart did not have. */}}
{{- if ne (empty (.Values.mtls).enabled) (empty (.Values.mtls).trustConfigMap) }}
  {{- fail "mtls.enabled and mtls.trustConfigMap go together" }}
{{- end }}

{{- if and (.Values.journal).className (not (.Values.journal).enabled) }}
  {{- fail "journal.className needs journal.enabled=true" }}
{{- end }}

{{- $external := .Values.external }}
{{- if and (not $external.enabled) (or $external.host $external.hosts) }}
  {{- fail "external.host and external.hosts need external.enabled=true" }}
{{- end }}
{{- $sharesHost := or (and $external.host (not (contains "{id}" $external.host))) (ne (len $external.hosts) (len (uniq $external.hosts))) }}
{{- if and $sharesHost (ne $external.type "NodePort") }}
  {{- fail "each broker needs an external host of its own, unless external.type is NodePort" }}
{{- end }}
{{- if and $external.sourceRanges (ne $external.type "LoadBalancer") }}
  {{- fail "external.sourceRanges needs external.type=LoadBalancer" }}
{{- end }}

{{- if and (not .Values.store.url) (or .Values.store.credentialsSecret .Values.backup.enabled .Values.backup.secret) }}
  {{- fail "store.credentialsSecret and backup need store.url" }}
{{- end }}
{{- if and (regexMatch "^(/|file:)" .Values.store.url) (not .Values.extraVolumeMounts) }}
  {{- fail "a folder in store.url needs a volume that all pods share: see extraVolumes and extraVolumeMounts" }}
{{- end }}
{{- if and .Values.serviceAccount.name .Values.serviceAccount.annotations }}
  {{- fail "serviceAccount.annotations has no effect on an existing service account" }}
{{- end }}
{{- if and .Values.metrics.alerts.enabled (not .Values.metrics.serviceMonitor.enabled) }}
  {{- fail "metrics.alerts needs metrics.serviceMonitor, which sets the labels that the alerts select" }}
{{- end }}

{{- $connect := .Values.connect | default dict }}
{{- if $connect.enabled }}
  {{- if not $connect.userSecret }}
    {{- fail "connect.enabled needs connect.userSecret: a Secret with the username and password of the workers' SCRAM user" }}
  {{- end }}
  {{- $ofNodes := list (include "moldau.tlsSecret" .) (printf "%s-ca" (include "moldau.name" .)) }}
  {{- range concat ($connect.secrets | default list) ($connect.envSecrets | default list) }}
    {{- if has . $ofNodes }}
      {{- fail (printf "connect: with the Secret %s, a connector could act as a node. Workers have the CAs in /tls/ca.crt" .) }}
    {{- end }}
  {{- end }}
  {{- range $key, $_ := $connect.config }}
    {{- if regexMatch `^(listeners|rest\.(host\.name|port|advertised\..*))$` $key }}
      {{- fail (printf "connect.config: %s cannot be set, because the chart chooses the address of the REST API" $key) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- $owned := dict
  "node.id" "replicas" "broker.id" "replicas" "process.roles" "replicas" "controller.quorum.voters" "replicas" "log.dirs" "storage"
  "listeners" "external" "advertised.listeners" "external" "super.users" "auth.superUsers" "moldau.store" "store.url"
  "moldau.console.listener" "console.enabled" "moldau.registry.listener" "registry.enabled" "moldau.metrics.listener" "metrics"
  "moldau.journal.dir" "journal.enabled" }}
{{- range $key, $_ := .Values.config }}
  {{- with get $owned $key }}
    {{- fail (printf "config: the chart sets %s; see the value %s" $key .) }}
  {{- end }}
{{- end }}
