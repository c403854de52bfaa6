# docs/deploy/kubernetes.md explains installing, upgrading, scaling and rotating the CA.

image:
  # Required: no image is published. Push the one that this makes: dotnet publish src/Moldau -c Release -t:PublishContainer
  repository: ""
  # Default: the appVersion of the chart.
  tag: ""
  pullPolicy: IfNotPresent
  # The names of Secrets.
  pullSecrets: []

# At least 3. The pod NAME-1 is node 1. Nodes 1 to 3 are also the voters of the KRaft quorum.
replicas: 3

# Keys of server.properties for all nodes. ${env:NAME} refers to a variable from extraEnv, for secrets.
config:
  # Moves partitions to a new broker.
  moldau.auto.balance.enable: true

# text or json
logFormat: text

# The volume of each node. Kubernetes does not let an upgrade change these two: the manual has a recipe to grow the volumes.
storage:
  size: 20Gi
  # Default: that of the Kubernetes cluster.
  className: ""

# A second volume for the journal of each node, so that the first gets each byte only once. It needs bandwidth, and little space.
# Kubernetes does not let an upgrade change these: the manual has a recipe to add or remove the volumes.
journal:
  enabled: false
  size: 2Gi
  # Default: that of storage.
  className: ""

# A node derives its memory budget from the limit.
resources:
  requests: {cpu: 500m, memory: 2Gi}
  limits: {memory: 2Gi}

tls:
  # generated, existing or certManager. Choose it at the installation.
  mode: generated
  # More host names and IPv4 addresses for the certificate, such as that of the console. Not with the mode existing.
  extraNames: []
  # A ConfigMap whose ca.crt the nodes trust instead of the one in the certificate's Secret. Not with the mode generated.
  trustConfigMap: ""
  generated:
    # The lifetime of the nodes' certificate. An upgrade renews it once half of that has passed.
    days: 730
    caDays: 3650
    # The step of a CA rotation: trust, then switch, then retire.
    rotation: ""
  existing:
    # A Secret with tls-combined.pem (certificate, issuers and private key) and ca.crt.
    secret: ""
    # The subject of that certificate, such as CN=kafka,O=Example. It is the super user of the nodes.
    subject: ""
  certManager:
    # Such as {name: internal-ca, kind: ClusterIssuer}
    issuerRef: {}
    duration: 2160h

auth:
  # A Secret whose key "password" is that of the SCRAM user admin. Default: NAME-admin, generated.
  adminSecret: ""
  # Besides admin and the nodes, such as User:alice.
  superUsers: []

# A listener on port 9095 for clients that authenticate with a certificate. Its subject is their principal, such as User:CN=billing.
mtls:
  enabled: false
  # A ConfigMap whose ca.crt has the CAs of the clients' certificates.
  trustConfigMap: ""

# A Service for each broker, for clients outside Kubernetes.
external:
  enabled: false
  # LoadBalancer, NodePort, or ClusterIP behind a gateway that passes TLS through.
  type: LoadBalancer
  # The host that each broker advertises, in which {id} stands for its id: kafka-{id}.example.com
  host: ""
  # Or a name or IPv4 address for each broker.
  hosts: []
  # The port of each Service, which is advertised unless the type is NodePort.
  port: 9094
  # With NodePort, the port of broker 1. The others follow.
  firstNodePort: 30092
  # For each Service. {id} and {host} are replaced in the values.
  annotations: {}
  # Address ranges that may connect to a LoadBalancer. Default: all.
  sourceRanges: []

racks:
  # broker.rack is the zone of the pod's machine. Kubernetes tells pods their zone from 1.35 on.
  enabled: true
  # How strictly pods are spread over zones: ScheduleAnyway or DoNotSchedule.
  spread: ScheduleAnyway

# Whether each node has a machine of its own: required, preferred or none.
antiAffinity: required

# Lets one node, and one Connect worker, be evicted at a time.
disruptionBudget:
  enabled: true

shutdown:
  # How long a pod that is told to stop waits until the in-sync replicas and the KRaft quorum can do without it. 0: not at all.
  waitSeconds: 300

scaleDown:
  # Limits the replication that drains brokers, in bytes per second and broker, such as 50M.
  throttle: ""
  # Runs the draining job before each upgrade, for tools such as Argo CD that hide the present number of replicas from the chart.
  always: false

# Only the pods of the release reach the ports between nodes. The lists hold peers of a NetworkPolicy; an empty one admits nobody.
networkPolicy:
  enabled: true
  # Who reaches Kafka, the console, the registry and Connect. Default: the pods of this namespace.
  clients:
    - podSelector: {}
  # Who reaches the metrics.
  metrics:
    - podSelector: {}
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: monitoring}

# For the Prometheus Operator. The labels are those by which your Prometheus selects these objects.
metrics:
  serviceMonitor:
    enabled: false
    interval: 15s
    labels: {}
  alerts:
    enabled: false
    labels: {}

# At https://NAME-console:8443 and https://NAME-registry:8081, for the users of the cluster.
console:
  enabled: false
registry:
  enabled: false

# Kafka Connect workers, with their REST API at http://NAME-connect:8083. docs/deploy/kubernetes.md has the ACLs that they need.
connect:
  enabled: false
  replicas: 2
  # Required: a Secret with the username and password of the SCRAM user as which workers and connectors connect.
  userSecret: ""
  # Worker properties, above those of the chart. group.id is "connect" by default.
  config: {}
  # Secrets for ${dir:/secrets/SECRET:KEY}, ${file:/secrets/SECRET/KEY:PROPERTY}, and the files that connectors name.
  secrets: []
  # Secrets whose keys are variables, for ${env:VARIABLE}.
  envSecrets: []
  # Required with metrics.serviceMonitor: a Secret with the username and password of a user who may describe the config topic.
  metricsSecret: ""
  resources:
    requests: {cpu: 250m, memory: 512Mi}
    limits: {memory: 1Gi}
  # An existing service account, for a workload identity. Default: NAME-connect, without permissions.
  serviceAccount: ""
  podLabels: {}
  podAnnotations: {}

store:
  # The object store for tiered storage and backups, such as s3://bucket/prod?region=eu-central-1
  url: ""
  # A Secret with variables such as AWS_ACCESS_KEY_ID. For a workload identity, use serviceAccount.annotations instead.
  credentialsSecret: ""

backup:
  # Default: true if there is an object store.
  # enabled: true
  # A Secret whose key "secret" encrypts the users and sensitive settings in the backup. Default: NAME-backup, generated.
  secret: ""

# Only for `helm template`: templates/restore.yaml then has the volumes, and a job that fills them from the backup in store.url.
restore:
  enabled: false
  # More options of `moldau restore`, such as --at=2026-01-31T09:55Z. It always has --take-over.
  options: []

# What a job passes to `moldau apply` after each installation and upgrade: docs/tasks/resources.md
apply:
  # Topics, users, ACLs and so on.
  resources: {}
  # Texts by file name, as from --set-file 'apply.files.cluster\.yaml=cluster.yaml'. Those in .yaml and .yml are applied.
  files: {}
  # Secrets for {file: /secrets/SECRET/KEY}, and for the passwords of Strimzi's users.
  secrets: []
  # Secrets whose keys are variables, for {env: VARIABLE}.
  envSecrets: []
  # The patterns of --prune --scope. The user admin is never pruned.
  prune: []
  # The job fails on changes that destroy data, changes nothing, and prints a code such as plan-0123456789abcdef. That code allows them.
  consent: ""
  # --update-secrets
  updateSecrets: false

jobs:
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 512Mi}
  # For the jobs and their pods.
  labels: {}
  podAnnotations: {}

serviceAccount:
  # An existing one. Default: NAME, without permissions.
  name: ""
  annotations: {}

# For nodes, jobs and Connect workers. On OpenShift, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1654
  runAsGroup: 1654
  fsGroup: 1654
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
nodeSelector: {}
tolerations: []
priorityClassName: ""

# For the pods of the nodes.
podLabels: {}
podAnnotations: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# The DNS domain of the Kubernetes cluster, for the certificate.
clusterDomain: cluster.local
