- name: Overview
  href: ../README.md
- name: Find a task
  href: README.md
- name: Concepts
  href: concepts/README.md
- name: Replication and durability
  href: concepts/durability.md
- name: Everyday tasks
  items:
  - name: Command line
    href: tasks/command-line.md
  - name: Web console
    href: tasks/console.md
  - name: Topics, users and ACLs from git
    href: tasks/resources.md
  - name: Partition balancing
    href: tasks/balancing.md
  - name: Producing over HTTP
    href: tasks/records-over-http.md
- name: .NET
  items:
  - name: Producer and consumer
    href: dotnet/producer-consumer.md
  - name: Workers
    href: dotnet/workers.md
  - name: Outbox and inbox
    href: dotnet/outbox.md
  - name: Share groups
    href: dotnet/share-groups.md
  - name: Transactions
    href: dotnet/transactions.md
  - name: Schemas
    href: dotnet/schemas.md
  - name: Security
    href: dotnet/security.md
  - name: Admin client
    href: dotnet/admin.md
  - name: Host configuration
    href: ../src/Moldau.Client.Hosting/README.md
  - name: Migrating from Confluent.Kafka
    href: dotnet/from-confluent-kafka.md
  - name: Testing with Kafka
    href: dotnet/testing.md
  - name: Embedded brokers
    href: ../src/Moldau.Hosting/README.md
  - name: Aspire
    href: ../src/Moldau.Aspire.Hosting/README.md
  - name: Stream processing
    href: dotnet/streams/README.md
    items:
    - name: Operators
      href: dotnet/streams/operators.md
    - name: Deterministic results
      href: reference/streams/guarantee.md
    - name: Time
      href: dotnet/streams/time.md
    - name: State stores
      href: reference/streams/state.md
    - name: Running
      href: dotnet/streams/running.md
    - name: Testing
      href: dotnet/streams/testing.md
    - name: Migrating from Kafka Streams
      href: reference/streams/migration.md
- name: Deploy
  items:
  - name: Running as a service
    href: deploy/running-as-a-service.md
  - name: Containers
    href: deploy/containers.md
  - name: Replacing a Kafka image
    href: deploy/kafka-images.md
  - name: Kubernetes with Helm
    href: deploy/kubernetes.md
  - name: Clusters and the KRaft quorum
    href: deploy/clusters.md
  - name: Sizing
    href: deploy/sizing.md
  - name: Dedicated controllers
    href: deploy/separate-controllers.md
  - name: Listeners
    href: deploy/listeners.md
  - name: Important settings
    href: deploy/settings.md
  - name: Tiered storage
    href: deploy/tiered-storage.md
  - name: Migrating from Apache Kafka
    href: deploy/migrating.md
  - name: Mirroring another cluster
    href: deploy/mirroring.md
- name: Secure
  items:
  - name: A secure production cluster
    href: security/secure-cluster.md
  - name: TLS and mTLS
    href: security/tls.md
  - name: Authentication (SASL)
    href: security/authentication.md
  - name: Authorization (ACLs)
    href: security/authorization.md
  - name: Quotas
    href: security/quotas.md
  - name: Threat model
    href: ../SECURITY.md
- name: Monitor, tune, troubleshoot
  items:
  - name: Metrics, consumer lag and alerts
    href: monitoring/README.md
  - name: The doctor
    href: monitoring/doctor.md
  - name: Troubleshooting
    href: monitoring/troubleshooting.md
  - name: Tuning
    href: monitoring/tuning.md
  - name: Consumer group rebalances
    href: monitoring/rebalances.md
  - name: Client activity
    href: monitoring/client-activity.md
- name: Runbooks
  items:
  - name: Backups and disaster recovery
    href: runbooks/backups.md
  - name: Failing over to a mirror
    href: runbooks/failover.md
  - name: A disk is full or lost
    href: runbooks/disks.md
  - name: Restoring volume snapshots
    href: runbooks/volume-snapshots.md
  - name: A rolled-back node or a held partition
    href: runbooks/held-partitions.md
  - name: Files are corrupt
    href: runbooks/corruption.md
  - name: Add, replace or decommission a node
    href: runbooks/nodes.md
  - name: Upgrading
    href: runbooks/upgrading.md
  - name: Rolling back to Apache Kafka
    href: runbooks/rolling-back.md
- name: Integrations
  items:
  - name: Spark, Hadoop, Storm and Connect
    href: integrations/README.md
  - name: Iceberg tables
    href: integrations/tables.md
  - name: Schema registry
    href: integrations/schema-registry.md
- name: Reference
  items:
  - name: Commands and exit codes
    href: ../src/Moldau/README.md
  - name: Configuration
    href: reference/configuration.md
  - name: Cluster-wide settings
    href: reference/cluster-wide-settings.md
  - name: Kafka's commands
    href: reference/kafka-commands.md
  - name: Built-in services
    href: reference/built-in-services.md
  - name: Events
    href: reference/events.md
  - name: Client metrics
    href: reference/client-metrics.md
  - name: Outbox and inbox
    href: reference/outbox.md
  - name: Memory
    href: reference/memory.md
  - name: Failover, stalled volumes and slow brokers
    href: reference/failover.md
  - name: Disks and JBOD
    href: reference/disks.md
  - name: Lost, empty and returning disks
    href: reference/recovery.md
  - name: Corruption and self-healing
    href: reference/corruption.md
  - name: The fault model
    href: reference/fault-model.md
  - name: Moldau's own files and tagged fields
    href: reference/files-and-tags.md
  - name: Object storage
    href: reference/object-stores.md
  - name: Tiered storage configs
    href: reference/tiered-storage-settings.md
  - name: Backups
    href: reference/backups.md
  - name: Mirrors
    href: reference/mirrors.md
  - name: Console access
    href: reference/console-access.md
  - name: Container images
    href: reference/images.md
  - name: Helm chart
    href: reference/helm-chart.md
  - name: Packages and services
    href: reference/service.md
  - name: Keystores and truststores
    href: reference/certificates.md
  - name: Operating Iceberg tables
    href: reference/tables.md
  - name: Kafka APIs and versions
    href: reference/apis.md
  - name: Differences from Apache Kafka
    href: reference/differences-from-kafka.md
  - name: Benchmark results
    href: ../bench/RESULTS.md
- name: Internals
  items:
  - name: Architecture
    href: ../ARCHITECTURE.md
  - name: Architecture decisions
    href: adr/README.md
  - name: Performance
    href: internals/performance.md
  - name: Scaling limits
    href: internals/scale.md
  - name: Libraries
    href: internals/libraries.md
  - name: NuGet packages
    href: internals/packages.md
  - name: Benchmarks
    href: ../bench/README.md
  - name: Contributing
    href: ../CONTRIBUTING.md
