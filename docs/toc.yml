- name: Overview
  href: ../README.md
- name: Concepts
  href: concepts.md
- name: Command line
  href: command-line.md
- name: Operations
  href: operations/README.md
  items:
  - name: Deployment
    items:
    - name: Installing and running as a service
      href: operations/running-as-a-service.md
    - name: Docker and Kubernetes
      href: operations/containers.md
    - name: Replacing a Kafka image
      href: operations/kafka-images.md
    - name: Kubernetes with Helm
      href: operations/kubernetes.md
    - name: Clusters and the KRaft quorum
      href: operations/clusters.md
    - name: Dedicated controllers
      href: operations/separate-controllers.md
    - name: Topics, users and ACLs from git
      href: operations/resources.md
    - name: Listeners
      href: operations/listeners.md
    - name: Important settings
      href: operations/settings.md
    - name: Cluster-wide settings
      href: operations/cluster-wide-settings.md
    - name: Built-in services
      href: operations/built-in-services.md
    - name: Migrating from Apache Kafka
      href: operations/adopting-a-kafka-directory.md
    - name: Mirroring another cluster
      href: operations/mirroring.md
    - name: Mirroring offsets, ACLs and schemas
      href: operations/mirroring-offsets.md
    - name: Rolling back to Apache Kafka
      href: operations/going-back.md
  - name: Security
    items:
    - name: A secure production cluster
      href: operations/secure-cluster.md
    - name: TLS and mTLS
      href: operations/security.md
    - name: Authentication (SASL)
      href: operations/logins.md
    - name: Authorization (ACLs)
      href: operations/permissions.md
    - name: Quotas
      href: operations/quotas.md
    - name: Threat model
      href: ../SECURITY.md
  - name: Storage
    items:
    - name: Disks and JBOD
      href: operations/disks.md
    - name: Lost, empty and returning disks
      href: operations/recovery.md
    - name: Corruption and self-healing
      href: operations/corruption.md
    - name: Object storage
      href: operations/object-stores.md
    - name: Tiered storage
      href: operations/tiered-storage.md
    - name: Tiered storage configs
      href: operations/tiered-storage-settings.md
    - name: Backups and disaster recovery
      href: operations/backups.md
    - name: Backup reference
      href: operations/backup-reference.md
  - name: Monitoring
    items:
    - name: Metrics, consumer lag and alerts
      href: operations/monitoring.md
    - name: Troubleshooting
      href: operations/troubleshooting.md
    - name: The doctor
      href: operations/doctor.md
    - name: Events
      href: operations/events.md
    - name: Client activity
      href: operations/client-activity.md
    - name: Client metrics
      href: operations/client-metrics.md
  - name: Performance
    items:
    - name: Tuning
      href: operations/tuning.md
    - name: Memory
      href: operations/memory.md
    - name: Partition balancing
      href: operations/balancing.md
    - name: Consumer group rebalances
      href: operations/rebalances.md
- name: Services
  items:
  - name: Web console
    href: operations/console.md
  - name: Console access
    href: operations/console-access.md
  - name: Producing over HTTP
    href: operations/records-over-http.md
  - name: Schema registry
    href: operations/schema-registry.md
  - name: Iceberg tables
    href: tables.md
  - name: Operating Iceberg tables
    href: operations/tables.md
- name: .NET client
  items:
  - name: Producer and consumer
    href: clients/producer-consumer.md
  - name: Workers
    href: clients/workers.md
  - name: Outbox and inbox
    href: clients/outbox.md
  - name: Share groups
    href: clients/share-groups.md
  - name: Transactions
    href: clients/transactions.md
  - name: Schemas
    href: clients/schemas.md
  - name: Security
    href: clients/security.md
  - name: Admin client
    href: clients/admin.md
  - name: Host configuration
    href: ../src/Moldau.Client.Hosting/README.md
  - name: Migrating from Confluent.Kafka
    href: clients/from-confluent-kafka.md
- name: Stream processing
  href: streams/README.md
  items:
  - name: Operators
    href: streams/operators.md
  - name: Deterministic results
    href: streams/guarantee.md
  - name: Time
    href: streams/time.md
  - name: State stores
    href: streams/state.md
  - name: Running
    href: streams/running.md
  - name: Testing
    href: streams/testing.md
  - name: Migrating from Kafka Streams
    href: streams/migration.md
- name: Testing and embedding
  items:
  - name: Testing with Kafka
    href: testing.md
  - name: Embedded brokers
    href: ../src/Moldau.Hosting/README.md
  - name: Aspire
    href: ../src/Moldau.Aspire.Hosting/README.md
- name: Integrations
  href: integrations.md
- name: Reference
  items:
  - name: Configuration
    href: operations/configuration.md
  - name: Commands and exit codes
    href: ../src/Moldau/README.md
  - name: Kafka APIs and versions
    href: apis.md
  - name: Differences from Apache Kafka
    href: differences-from-kafka.md
  - name: Upgrading
    href: upgrading.md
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
