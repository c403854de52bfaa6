- name: Overview
  href: ../README.md
- name: Find a task
  href: README.md
- name: Start
  items:
  - name: Install
    href: start/install.md
  - name: Tutorial
    href: start/tutorial.md
  - name: Java and Spring
    href: start/java.md
  - name: Python
    href: start/python.md
  - name: Go
    href: start/go.md
  - name: Node.js
    href: start/nodejs.md
  - name: .NET with Confluent.Kafka
    href: start/confluent-kafka.md
  - name: From a sample to a service
    href: start/clients.md
- name: Concepts
  items:
  - name: Topics, partitions and brokers
    href: concepts/README.md
  - name: Consumers and groups
    href: concepts/consumers.md
  - name: Retention and compaction
    href: concepts/retention.md
  - name: Delivery guarantees and transactions
    href: concepts/guarantees.md
  - name: Replication and durability
    href: concepts/durability.md
  - name: Glossary
    href: concepts/glossary.md
- name: Everyday tasks
  items:
  - name: Command line
    href: tasks/command-line.md
  - name: Topics
    href: tasks/topics.md
  - name: Consumer groups
    href: tasks/groups.md
  - name: A job queue
    href: tasks/job-queue.md
  - name: Web console
    href: tasks/console.md
  - name: Topics, users and ACLs from git
    href: tasks/resources.md
  - name: Share a cluster between teams
    href: tasks/teams.md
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
  - name: Hosted Kafka
    href: dotnet/hosted-kafka.md
  - name: Admin client
    href: dotnet/admin.md
  - name: Host configuration
    href: dotnet/hosts.md
  - name: Migrating from Confluent.Kafka
    href: dotnet/from-confluent-kafka.md
  - name: Testing with Kafka
    href: dotnet/testing.md
  - name: Connectors
    href: dotnet/connectors.md
  - name: Embedded brokers
    href: dotnet/embedded-brokers.md
  - name: Aspire
    href: dotnet/aspire.md
  - name: Stream processing
    href: dotnet/streams/README.md
    items:
    - name: Operators
      href: dotnet/streams/operators.md
    - name: Time
      href: dotnet/streams/time.md
    - name: Running
      href: dotnet/streams/running.md
    - name: Testing
      href: dotnet/streams/testing.md
- name: Deploy
  items:
  - name: Sizing
    href: deploy/sizing.md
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
  - name: Dedicated controllers
    href: deploy/separate-controllers.md
  - name: Listeners
    href: deploy/listeners.md
  - name: Important settings
    href: deploy/settings.md
  - name: Tiered storage
    href: deploy/tiered-storage.md
  - name: Production checklist
    href: deploy/checklist.md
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
  - name: Metrics and consumer lag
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
  - name: Add, replace or decommission a node
    href: runbooks/nodes.md
  - name: Certificates expire
    href: runbooks/certificates.md
  - name: Upgrading
    href: runbooks/upgrading.md
  - name: A disk is full or lost
    href: runbooks/disks.md
  - name: Files are corrupt
    href: runbooks/corruption.md
  - name: A transaction blocks consumers
    href: runbooks/hanging-transactions.md
  - name: Backups and disaster recovery
    href: runbooks/backups.md
  - name: Restoring volume snapshots
    href: runbooks/volume-snapshots.md
  - name: A rolled-back node or a held partition
    href: runbooks/held-partitions.md
  - name: Failing over to a mirror
    href: runbooks/failover.md
  - name: Rolling back to Apache Kafka
    href: runbooks/rolling-back.md
- name: Integrations
  items:
  - name: Overview
    href: integrations/README.md
  - name: Spark
    href: integrations/spark.md
  - name: Hadoop
    href: integrations/hadoop.md
  - name: Storm
    href: integrations/storm.md
  - name: Kafka Connect and Kafka Streams
    href: integrations/connect.md
  - name: Change data capture and sinks
    href: integrations/change-data-capture.md
  - name: Scheduled records
    href: integrations/scheduled-records.md
  - name: Iceberg tables
    href: integrations/tables.md
  - name: Schema registry
    href: integrations/schema-registry.md
- name: Reference
  items:
  - name: Commands and console
    items:
    - name: Commands
      href: reference/commands.md
    - name: Command line details
      href: reference/command-line.md
    - name: Times, numbers and values
      href: reference/input-values.md
    - name: Kafka's commands
      href: reference/kafka-commands.md
    - name: Resource files
      href: reference/resources.md
    - name: Topic policies
      href: reference/topic-policies.md
    - name: Web console
      href: reference/console.md
  - name: Configuration and deployment
    items:
    - name: Configuration
      href: reference/configuration.md
    - name: Cluster-wide settings
      href: reference/cluster-wide-settings.md
    - name: Built-in services
      href: reference/built-in-services.md
    - name: Memory
      href: reference/memory.md
    - name: Packages and services
      href: reference/service.md
    - name: Container images
      href: reference/images.md
    - name: Helm chart
      href: reference/helm-chart.md
    - name: Upgrade notes
      href: reference/upgrade-notes.md
  - name: Security
    items:
    - name: Authentication
      href: reference/authentication.md
    - name: Authorization
      href: reference/authorization.md
    - name: Keystores and truststores
      href: reference/certificates.md
    - name: Console access
      href: reference/console-access.md
  - name: Monitoring
    items:
    - name: Alerts
      href: reference/alerts.md
    - name: Metrics
      href: reference/metrics.md
    - name: Monitoring details
      href: reference/monitoring.md
    - name: Dashboards for Kafka
      href: reference/dashboards.md
    - name: Client metrics
      href: reference/client-metrics.md
    - name: Events
      href: reference/events.md
    - name: The doctor's rules
      href: reference/doctor-rules.md
    - name: The doctor's options and limitations
      href: reference/doctor.md
  - name: Disks and failures
    items:
    - name: Disks and JBOD
      href: reference/disks.md
    - name: Failover, stalled volumes and slow brokers
      href: reference/failover.md
    - name: Lost, empty and returning disks
      href: reference/recovery.md
    - name: Corruption and self-healing
      href: reference/corruption.md
    - name: The fault model
      href: reference/fault-model.md
  - name: Object storage, backups and mirrors
    items:
    - name: Object storage
      href: reference/object-stores.md
    - name: Tiered storage
      href: reference/tiered-storage.md
    - name: Tiered storage configs
      href: reference/tiered-storage-settings.md
    - name: Backups
      href: reference/backups.md
    - name: Mirrors
      href: reference/mirrors.md
  - name: .NET libraries
    items:
    - name: Client
      href: reference/client.md
    - name: Workers
      href: reference/workers.md
    - name: Outbox and inbox
      href: reference/outbox.md
    - name: Share groups
      href: reference/share-groups.md
    - name: Dead letters
      href: reference/dead-letters.md
    - name: Testing
      href: reference/testing.md
  - name: Stream processing
    items:
    - name: Operators
      href: reference/streams/operators.md
    - name: Deterministic results
      href: reference/streams/guarantee.md
    - name: Time
      href: reference/streams/time.md
    - name: State stores
      href: reference/streams/state.md
    - name: Deploys
      href: reference/streams/deploys.md
    - name: Instances
      href: reference/streams/instances.md
    - name: Migrating from Kafka Streams
      href: reference/streams/migration.md
  - name: Tables and schemas
    items:
    - name: Contents of Iceberg tables
      href: reference/table-contents.md
    - name: Operating Iceberg tables
      href: reference/tables.md
    - name: The Connect worker
      href: reference/connect.md
    - name: Schema registry
      href: reference/schema-registry.md
    - name: Schema validation
      href: reference/schema-validation.md
    - name: PostgreSQL source
      href: reference/postgres-source.md
    - name: Captured tables
      href: reference/captured-tables.md
    - name: Sinks
      href: reference/sinks.md
    - name: Converters and transformations
      href: reference/converters.md
  - name: Compared with Apache Kafka
    items:
    - name: Kafka APIs and versions
      href: reference/apis.md
    - name: Differences from Apache Kafka
      href: reference/differences-from-kafka.md
    - name: Moldau's own files and tagged fields
      href: reference/files-and-tags.md
    - name: What is tested
      href: reference/what-is-tested.md
    - name: Benchmark results
      href: ../bench/RESULTS.md
- name: Design
  items:
  - name: Overview
    href: design/README.md
  - name: Replication and failover
    href: design/replication.md
  - name: Durable writes
    href: design/durable-writes.md
  - name: Crash recovery
    href: design/crash-recovery.md
  - name: Damaged and outdated disks
    href: design/damage.md
  - name: A voter with a new disk
    href: design/replaced-voters.md
  - name: Tiered storage and backups
    href: design/object-storage.md
  - name: Serving requests
    href: design/requests.md
  - name: Services and tools
    href: design/services.md
  - name: Who is in charge of a service
    href: design/who-is-in-charge.md
  - name: Mirrors and tables
    href: design/mirrors-and-tables.md
  - name: The Connect worker
    href: design/connect.md
  - name: Consumers
    href: design/consumers.md
  - name: Additions to Kafka's formats
    href: design/private-formats.md
- name: Internals
  items:
  - name: Architecture
    href: ../ARCHITECTURE.md
  - name: Projects and layers
    href: ../src/README.md
  - name: Recipes
    href: ../src/RECIPES.md
  - name: Models
    href: ../specs/README.md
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
