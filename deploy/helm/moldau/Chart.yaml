apiVersion: v2
name: moldau
description: A Moldau cluster, compatible with Apache Kafka, with TLS, SCRAM and ACLs
type: application
version: 0.4.0
appVersion: 0.4.0
# A pod learns its node id from the label apps.kubernetes.io/pod-index.
kubeVersion: ">=1.28.0-0"
keywords: [kafka, streaming]
