{{/* Not empty if the chart can look up objects. `helm template` and Argo CD cannot: every lookup is empty, even that of a list. */}}
{{- define "moldau.seesCluster" -}}
{{ if lookup "v1" "ServiceAccount" .Release.Namespace "" }}true{{ end }}
{{- end }}

{{/*
The beginning of an object with generated content, ending with its annotations. Takes the context, the kind and the suffix of the name.
It outlives the release, like the volumes. Without lookups each rendering has other content, which the API server then refuses.
*/}}
{{- define "moldau.generated" -}}
{{- $ := first . -}}
apiVersion: v1
kind: {{ index . 1 }}
{{- if not (include "moldau.seesCluster" $) }}
immutable: true
{{- end }}
metadata:
  {{- include "moldau.metadata" (list $ (last .)) | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
{{- end }}

{{/* The Base64 of a key of a Secret, or of a new random value. Takes the context, the name of the Secret and the key. */}}
{{- define "moldau.keptOrRandom" -}}
{{ lookup "v1" "Secret" (first .).Release.Namespace (index . 1) | dig "data" (last .) (randAlphaNum 40 | b64enc) }}
{{- end }}

{{/* The common name in the nodes' certificate, which has at most 64 characters. */}}
{{- define "moldau.commonName" -}}
{{ printf "%s.%s" (include "moldau.name" .) .Release.Namespace | trunc 64 }}
{{- end }}

{{/* The subject of the nodes' certificate, which is their principal. */}}
{{- define "moldau.subject" -}}
{{ .Values.tls.existing.subject | default (printf "CN=%s" (include "moldau.commonName" .)) }}
{{- end }}

{{/* The TLS mode, the subject, and the object with the trusted CAs, as JSON. The StatefulSet records them for the next upgrade. */}}
{{- define "moldau.tlsSetup" -}}
{{- $configMap := ternary (printf "%s-ca" (include "moldau.name" .)) .Values.tls.trustConfigMap (eq .Values.tls.mode "generated") -}}
{{- $trust := dict "kind" (ternary "Secret" "ConfigMap" (empty $configMap)) "name" ($configMap | default (include "moldau.tlsSecret" .)) -}}
{{ dict "mode" .Values.tls.mode "subject" (include "moldau.subject" .) "trust" $trust | toJson }}
{{- end }}

{{/* The trusted CAs without white space; empty if their object is missing. Takes the context and a moldau.tlsSetup. */}}
{{- define "moldau.trustedCas" -}}
{{- $trust := (last .).trust -}}
{{- $text := lookup "v1" $trust.kind (first .).Release.Namespace $trust.name | dig "data" "ca.crt" "" -}}
{{ ternary (b64dec $text) $text (eq $trust.kind "Secret") | nospace }}
{{- end }}

{{/* Fails on a change of tls.mode, unless the nodes keep their subject and CAs: updated pods must be able to work with the others. */}}
{{- define "moldau.checkTlsChange" -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "moldau.name" .) -}}
{{- $old := dig "metadata" "annotations" "moldau/tls" "{}" $set | fromJson -}}
{{- $new := include "moldau.tlsSetup" . | fromJson -}}
{{- if and $old (ne $old.mode $new.mode) -}}
  {{- $cas := include "moldau.trustedCas" (list . $new) -}}
  {{- $problem := "" -}}
  {{- if ne $old.subject $new.subject -}}
    {{- $problem = printf "the subject would change from %s to %s, and nodes would refuse each other" $old.subject $new.subject -}}
  {{- else if eq $new.mode "certManager" -}}
    {{- $problem = "nodes and clients may not trust the CA of the issuer" -}}
  {{- else if or (not $cas) (ne $cas (include "moldau.trustedCas" (list . $old))) -}}
    {{- $problem = printf "the %s %s does not have the ca.crt of the %s %s, which the running nodes trust" $new.trust.kind $new.trust.name $old.trust.kind $old.trust.name -}}
  {{- end -}}
  {{- with $problem -}}
    {{- $advice := printf "Keep tls.mode=%s, or stop all nodes: run `helm uninstall`, which keeps the volumes, wait for the pods to end, and install again" $old.mode -}}
    {{- fail (printf "tls.mode cannot change from %s to %s in a rolling update: %s. %s" $old.mode $new.mode . $advice) -}}
  {{- end -}}
{{- end -}}
{{- end }}

{{/* The host names and addresses for which the nodes' certificate is valid, as JSON. localhost is for kubectl port-forward. */}}
{{- define "moldau.certificateNames" -}}
{{- $name := include "moldau.name" . -}}
{{- $domain := include "moldau.domain" . -}}
{{- $names := list (printf "*.%s" $domain) (printf "*.%s.%s" $domain .Values.clusterDomain) "localhost" -}}
{{- range $suffix := list "" "-console" "-registry" -}}
  {{- $service := printf "%s%s" $name $suffix -}}
  {{- $full := printf "%s.%s.svc" $service $.Release.Namespace -}}
  {{- $names = concat $names (list $service (trimSuffix ".svc" $full) $full (printf "%s.%s" $full $.Values.clusterDomain)) -}}
{{- end -}}
{{- if .Values.external.enabled -}}
  {{- range $id := untilStep 1 (add1 .Values.replicas | int) 1 -}}
    {{- $names = append $names (include "moldau.externalHost" (list $ $id)) -}}
  {{- end -}}
{{- end -}}
{{- $byKind := dict "hosts" list "addresses" list -}}
{{- range concat $names .Values.tls.extraNames | uniq -}}
  {{- $kind := ternary "addresses" "hosts" (regexMatch "^[0-9.]+$" .) -}}
  {{- $_ := set $byKind $kind (append (get $byKind $kind) .) -}}
{{- end -}}
{{- toJson $byKind -}}
{{- end }}

{{/* Identifies the CAs that a pod was started with. Takes the data of their Secret. */}}
{{- define "moldau.caChecksum" -}}
{{ list (get . "ca.crt") (get . "next.crt") (get . "previous.crt") | join "," | sha256sum }}
{{- end }}

{{/* Adds a new CA to the data of a Secret. Takes the context, the data and the name of its keys. */}}
{{- define "moldau.addCa" -}}
{{- $ := first . -}}
{{- /* Each CA has a name of its own, so that a client that trusts two finds the right one. */ -}}
{{- $ca := genCA (printf "%s CA %s" (include "moldau.name" $) (randAlphaNum 8)) (int $.Values.tls.generated.caDays) -}}
{{- $_ := set (index . 1) (printf "%s.crt" (last .)) (b64enc $ca.Cert) -}}
{{- $_ := set (index . 1) (printf "%s.key" (last .)) (b64enc $ca.Key) -}}
{{- end }}

{{/* Fails while a pod runs that may not have the present CAs. Takes the context and the data of their Secret. */}}
{{- define "moldau.requireRolled" -}}
{{- $ := first . -}}
{{- $name := include "moldau.name" $ -}}
{{- $checksum := include "moldau.caChecksum" (last .) -}}
{{- range $id := untilStep 1 (add1 $.Values.replicas | int) 1 -}}
  {{- $pod := lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name $id) -}}
  {{- if and $pod (ne $checksum (dig "metadata" "annotations" "checksum/ca" "" $pod)) -}}
    {{- fail (printf "tls.generated.rotation: the last step has not reached pod %s-%d. Wait for: kubectl rollout status statefulset/%s" $name $id $name) -}}
  {{- end -}}
{{- end -}}
{{- end }}

{{/* Takes a step of the rotation, unless it has been taken. Takes the context and the data of the CAs' Secret, which it changes. */}}
{{- define "moldau.rotate" -}}
{{- $ := first . -}}
{{- $cas := last . -}}
{{- $step := $.Values.tls.generated.rotation -}}
{{- $expected := ternary "switch" (ternary "retire" "trust" (hasKey $cas "previous.crt")) (hasKey $cas "next.crt") -}}
{{- $taken := get (dict "trust" "retire" "switch" "trust" "retire" "switch") $expected -}}
{{- if not (has $step (list "" $expected $taken)) -}}
  {{- fail (printf "tls.generated.rotation: the next step is %s, not %s" $expected $step) -}}
{{- else if ne $step $expected -}}
{{- else if eq $step "trust" -}}
  {{- include "moldau.addCa" (list $ $cas "next") -}}
{{- else if eq $step "switch" -}}
  {{- include "moldau.requireRolled" . -}}
  {{- $_ := set $cas "previous.crt" (get $cas "ca.crt") -}}
  {{- $_ := set $cas "ca.crt" (get $cas "next.crt") -}}
  {{- $_ := set $cas "ca.key" (get $cas "next.key") -}}
  {{- $_ := unset (unset $cas "next.crt") "next.key" -}}
{{- else -}}
  {{- include "moldau.requireRolled" . -}}
  {{- $_ := unset $cas "previous.crt" -}}
{{- end -}}
{{- end }}

{{/* Sets .cas in the context to the data of the Secret with the generated CAs. Only the first call does so, because new ones are random. */}}
{{- define "moldau.loadCas" -}}
{{- if not (hasKey . "cas") -}}
  {{- $name := include "moldau.name" . -}}
  {{- $cas := lookup "v1" "Secret" .Release.Namespace (printf "%s-ca" $name) | dig "data" dict -}}
  {{- if and .Values.tls.generated.rotation (not (include "moldau.seesCluster" .)) -}}
    {{- fail "tls.generated.rotation needs the present CA, which `helm template` and Argo CD cannot look up. For a preview, use --dry-run=server" -}}
  {{- else if $cas -}}
  {{- else if lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
    {{- fail (printf "the Secret %s-ca is missing, and running nodes and clients would not trust a new CA. Restore it, or keep the earlier tls.mode" $name) -}}
  {{- else -}}
    {{- include "moldau.addCa" (list . $cas "ca") -}}
  {{- end -}}
  {{- include "moldau.rotate" (list . $cas) -}}
  {{- $_ := set . "cas" $cas -}}
{{- end -}}
{{- end }}
