package kafka.server;

import java.io.File;
import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.function.Function;
import java.util.stream.Collectors;
import kafka.cluster.Partition;
import kafka.coordinator.transaction.TransactionCoordinator;
import kafka.log.LogManager;
import kafka.network.SocketServer;
import kafka.raft.KafkaRaftManager;
import kafka.server.metadata.BrokerMetadataPublisher;
import kit.BrokerInternalsError;
import kit.ExternalSocketServer;
import kit.Fakes;
import kit.WireMetadataCache;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsRequest;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;
import org.apache.kafka.common.security.authenticator.CredentialCache;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCache;
import org.apache.kafka.coordinator.group.Group;
import org.apache.kafka.coordinator.group.GroupConfigManager;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.LeaderAndIsr;
import org.apache.kafka.security.CredentialProvider;
import org.apache.kafka.server.BrokerLifecycleManager;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.NodeToControllerChannelManager;
import org.apache.kafka.server.config.ConfigType;
import org.apache.kafka.server.log.remote.storage.RemoteLogManager;
import org.apache.kafka.server.metrics.KafkaMetricsGroup;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;
import org.apache.kafka.server.metrics.LinuxIoMetricsCollector;
import org.apache.kafka.server.util.KafkaScheduler;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/** Replaces Kafka's class of the same name: the broker role of an external process. What cannot be seen from outside throws. */
public class BrokerServer implements KafkaBroker {
    private static final long READY_MS = 60_000;

    private final SharedServer shared;
    private final WireMetadataCache metadata;
    private String logIdent = "";
    private volatile BrokerState state = BrokerState.NOT_RUNNING;
    private volatile boolean down;
    private LogManager logs;
    private ReplicaManager replicas;
    private KafkaApis apis;
    private CredentialProvider credentials;

    public BrokerServer(SharedServer shared) {
        this.shared = shared;
        this.metadata = new WireMetadataCache(shared.nodeId(), shared.wire(), shared::portsOf);
    }

    @Override
    public void startup() {
        down = false;
        state = BrokerState.STARTING;
        try {
            shared.start(true);
            long deadline = System.currentTimeMillis() + READY_MS;
            while (!metadata.aliveNow().contains(shared.nodeId())) {
                if (!shared.process().running()) throw new IllegalStateException("EXTERNAL-BROKER-EXITED while starting");
                if (System.currentTimeMillis() > deadline)
                    throw new TimeoutException("EXTERNAL-BROKER-NOT-READY: broker " + shared.nodeId() + " is not in its own metadata");
                Thread.sleep(20);
            }
            state = BrokerState.RUNNING;
        } catch (InterruptedException error) {
            Thread.currentThread().interrupt();
            throw new InterruptException(error);
        } catch (RuntimeException error) {
            shutdown();
            throw error;
        }
    }

    @Override
    public void shutdown() {
        shutdown(Duration.ofMinutes(5));
    }

    @Override
    public void shutdown(Duration limit) {
        if (down || state == BrokerState.NOT_RUNNING && !shared.process().running()) {
            // The node was never started, or has stopped.
            down = true;
            return;
        }
        down = true;
        state = BrokerState.PENDING_CONTROLLED_SHUTDOWN;
        shared.stop(true);
        state = BrokerState.SHUTTING_DOWN;
    }

    @Override
    public void awaitShutdown() {
        while (!down && shared.process().running()) {
            try {
                Thread.sleep(20);
            } catch (InterruptedException error) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    @Override
    public boolean isShutdown() {
        return down || state == BrokerState.NOT_RUNNING;
    }

    @Override
    public BrokerState brokerState() {
        return state == BrokerState.RUNNING && !shared.process().running() ? BrokerState.NOT_RUNNING : state;
    }

    @Override
    public int boundPort(ListenerName listener) {
        return socketServer().boundPort(listener);
    }

    @Override
    public SocketServer socketServer() {
        return ExternalSocketServer.of(shared.process());
    }

    @Override
    public String clusterId() {
        return shared.clusterId();
    }

    @Override
    public KafkaConfig config() {
        return shared.brokerConfig();
    }

    @Override
    public KRaftMetadataCache metadataCache() {
        return metadata;
    }

    @Override
    public Option<Plugin<Authorizer>> authorizerPlugin() {
        return shared.authorizer();
    }

    public SharedServer sharedServer() {
        return shared;
    }

    public KafkaRaftManager<ApiMessageAndVersion> raftManager() {
        return shared.raftManager();
    }

    /** The logs that the harnesses look up: presence from Metadata and the log folders, offsets from ListOffsets. */
    @Override
    public synchronized LogManager logManager() {
        if (logs == null)
            logs = Fakes.of(
                LogManager.class,
                Map.of(
                    "getLog$default$2",
                    arguments ->
                       false,
                    "getLog",
                    arguments ->
                       log((TopicPartition) arguments[0]),
                    "liveLogDirs",
                    arguments ->
                       CollectionConverters.asScala(config().logDirs().stream().map(File::new).collect(Collectors.toList())).toSeq()));
        return logs;
    }

    @Override
    public synchronized ReplicaManager replicaManager() {
        if (replicas == null)
            replicas = Fakes.of(
                ReplicaManager.class,
                Map.of(
                    "onlinePartition",
                    arguments ->
                       partition((TopicPartition) arguments[0]),
                    "localLog",
                    arguments ->
                       log((TopicPartition) arguments[0]),
                    "logManager",
                    arguments -> logManager(), "metadataCache", arguments -> metadata, "localBrokerId", arguments -> shared.nodeId()));
        return replicas;
    }

    private Option<LeaderAndIsr> assigned(TopicPartition partition) {
        Optional<LeaderAndIsr> state = metadata.getLeaderAndIsr(partition.topic(), partition.partition());
        boolean here = state.isPresent()
            && List.of(boxed(metadata.currentImage().topics().getTopic(partition.topic()).partitions().get(partition.partition()).replicas))
                   .contains(shared.nodeId());
        return here ? Option.apply(state.get()) : Option.empty();
    }

    private static Integer[] boxed(int[] values) {
        return Arrays.stream(values).boxed().toArray(Integer[]::new);
    }

    private Option<UnifiedLog> log(TopicPartition partition) {
        boolean folder = config().logDirs().stream().anyMatch(directory -> new File(directory, partition.toString()).exists());
        if (!folder && assigned(partition).isEmpty()) return Option.empty();
        return Option.apply(Fakes.of(
            UnifiedLog.class,
            Map.of(
                "logEndOffset",
                arguments ->
                   offset(partition, ListOffsetsRequest.LATEST_TIMESTAMP, ListOffsetsRequest.DEBUGGING_REPLICA_ID),
                "logStartOffset",
                arguments ->
                   offset(partition, ListOffsetsRequest.EARLIEST_TIMESTAMP, ListOffsetsRequest.DEBUGGING_REPLICA_ID),
                "highWatermark",
                arguments ->
                   offset(partition, ListOffsetsRequest.LATEST_TIMESTAMP, ListOffsetsRequest.CONSUMER_REPLICA_ID),
                "topicPartition",
                arguments ->
                   partition,
                "dir",
                arguments ->
                   config()
                       .logDirs()
                       .stream()
                       .map(directory -> new File(directory, partition.toString()))
                       .filter(File::exists)
                       .findFirst()
                       .orElse(null))));
    }

    private Option<Partition> partition(TopicPartition partition) {
        Option<LeaderAndIsr> state = assigned(partition);
        if (state.isEmpty()) return Option.empty();
        boolean leads = state.get().leader() == shared.nodeId();
        return Option.apply(Fakes.of(
            Partition.class,
            Map.of(
                "getLeaderEpoch",
                arguments ->
                   state.get().leaderEpoch(),
                "leaderIdIfLocal",
                arguments ->
                   leads ? Option.apply(shared.nodeId()) : Option.empty(),
                "leaderReplicaIdOpt",
                arguments ->
                   Option.apply(state.get().leader()),
                "leaderLogIfLocal",
                arguments ->
                   leads ? log(partition) : Option.empty(),
                "inSyncReplicaIds", arguments -> CollectionConverters.asScala(new HashSet<>(state.get().isr())).toSet())));
    }

    private long offset(TopicPartition partition, long timestamp, int replica) {
        ListOffsetsRequest.Builder builder = replica == ListOffsetsRequest.CONSUMER_REPLICA_ID
            ? ListOffsetsRequest.Builder.forConsumer(false, IsolationLevel.READ_UNCOMMITTED)
            : ListOffsetsRequest.Builder.forReplica(ApiKeys.LIST_OFFSETS.latestVersion(), replica);
        ListOffsetsResponse response =
            shared.wire().ask(builder.setTargetTimes(List.of(new ListOffsetsRequestData.ListOffsetsTopic()
                                                                 .setName(partition.topic())
                                                                 .setPartitions(List.of(new ListOffsetsRequestData.ListOffsetsPartition()
                                                                                            .setPartitionIndex(partition.partition())
                                                                                            .setTimestamp(timestamp)
                                                                                            .setCurrentLeaderEpoch(-1))))));
        if (response == null) throw new IllegalStateException("no answer to ListOffsets");
        return response.topics().get(0).partitions().get(0).offset();
    }

    @Override
    public synchronized KafkaApis dataPlaneRequestProcessor() {
        if (apis == null) {
            Map<String, Function<Object[], Object>> answers = Map.of(
                "authorizerPlugin",
                arguments ->
                   shared.authorizer(),
                "clusterId",
                arguments ->
                   shared.clusterId(),
                "metadataCache",
                arguments ->
                   metadata,
                "isConsumerGroupProtocolEnabled",
                arguments ->
                   protocol(Group.GroupType.CONSUMER, "group.version"),
                "isShareGroupProtocolEnabled",
                arguments ->
                   metadata.features().finalizedFeatures().getOrDefault("share.version", (short) 0) > 0,
                "isStreamsGroupProtocolEnabled", arguments -> protocol(Group.GroupType.STREAMS, "streams.version"));
            apis = Fakes.of(KafkaApis.class, answers);
        }
        return apis;
    }

    private boolean protocol(Group.GroupType type, String feature) {
        return config().groupCoordinatorRebalanceProtocols().contains(type)
            && metadata.features().finalizedFeatures().getOrDefault(feature, (short) 0) > 0;
    }

    /** Reports SCRAM credentials for a user if the broker has them. */
    @Override
    public synchronized CredentialProvider credentialProvider() {
        if (credentials == null) {
            credentials = new CredentialProvider(mechanisms(), null);
            try {
                Field field = CredentialProvider.class.getField("credentialCache");
                field.setAccessible(true);
                field.set(credentials, new CredentialCache() {
                    @Override
                    public <C> Cache<C> cache(String mechanism, Class<C> type) {
                        return new Cache<>(type) {
                            @Override
                            public C get(String user) {
                                return type.cast(
                                    hasCredentials(user, mechanism) ? new ScramCredential(new byte[1], new byte[1], new byte[1], 4096)
                                                                    : null);
                            }
                        };
                    }
                });
            } catch (ReflectiveOperationException error) {
                throw new IllegalStateException(error);
            }
        }
        return credentials;
    }

    private boolean hasCredentials(String user, String mechanism) {
        DescribeUserScramCredentialsResponse response =
            shared.wire().ask(new DescribeUserScramCredentialsRequest.Builder(new DescribeUserScramCredentialsRequestData().setUsers(
                List.of(new DescribeUserScramCredentialsRequestData.UserName().setName(user)))));
        return response != null
            && response.data().results().stream().anyMatch(
                result ->
                   result.errorCode() == 0
                    && result.credentialInfos().stream().anyMatch(
                        info -> ScramMechanism.fromType(info.mechanism()).mechanismName().equals(mechanism)));
    }

    /** Harnesses ask the coordinator for the configs of __consumer_offsets. */
    @Override
    public GroupCoordinator groupCoordinator() {
        return (GroupCoordinator) Proxy.newProxyInstance(
            GroupCoordinator.class.getClassLoader(), new Class<?>[] {GroupCoordinator.class}, (proxy, method, arguments) -> {
                if (!method.getName().equals("groupMetadataTopicConfigs"))
                    throw new BrokerInternalsError("GroupCoordinator." + method.getName());
                Properties properties = new Properties();
                properties.put("cleanup.policy", "compact");
                properties.put("compression.type", "producer");
                properties.put("segment.bytes", String.valueOf(config().getInt("offsets.topic.segment.bytes")));
                return properties;
            });
    }

    private static List<String> mechanisms() {
        return List.of("SCRAM-SHA-256", "SCRAM-SHA-512");
    }

    private static BrokerInternalsError unavailable(String what) {
        return new BrokerInternalsError("BrokerServer." + what);
    }

    @Override
    public KafkaRequestHandlerPool dataPlaneRequestHandlerPool() {
        throw unavailable("dataPlaneRequestHandlerPool");
    }

    @Override
    public KafkaScheduler kafkaScheduler() {
        throw unavailable("kafkaScheduler");
    }

    @Override
    public KafkaYammerMetrics kafkaYammerMetrics() {
        throw unavailable("kafkaYammerMetrics");
    }

    @Override
    public LogDirFailureChannel logDirFailureChannel() {
        throw unavailable("logDirFailureChannel");
    }

    @Override
    public Option<RemoteLogManager> remoteLogManagerOpt() {
        throw unavailable("remoteLogManagerOpt");
    }

    @Override
    public Metrics metrics() {
        throw unavailable("metrics");
    }

    @Override
    public QuotaFactory.QuotaManagers quotaManagers() {
        throw unavailable("quotaManagers");
    }

    @Override
    public BrokerTopicStats brokerTopicStats() {
        throw unavailable("brokerTopicStats");
    }

    @Override
    public NodeToControllerChannelManager clientToControllerChannelManager() {
        throw unavailable("clientToControllerChannelManager");
    }

    @Override
    public DelegationTokenCache tokenCache() {
        throw unavailable("tokenCache");
    }

    @Override
    public BrokerLifecycleManager lifecycleManager() {
        throw unavailable("lifecycleManager");
    }

    public GroupConfigManager groupConfigManager() {
        throw unavailable("groupConfigManager");
    }

    public TransactionCoordinator transactionCoordinator() {
        throw unavailable("transactionCoordinator");
    }

    public scala.collection.Map<ConfigType, ConfigHandler> dynamicConfigHandlers() {
        throw unavailable("dynamicConfigHandlers");
    }

    public BrokerMetadataPublisher brokerMetadataPublisher() {
        throw unavailable("brokerMetadataPublisher");
    }

    public List<MetadataPublisher> metadataPublishers() {
        throw unavailable("metadataPublishers");
    }

    // The members that the Scala trait requires.
    @Override
    public String logIdent() {
        return logIdent;
    }

    @Override
    public void logIdent_$eq(String value) {
        logIdent = value;
    }

    @Override
    public int NumFetchSessionCacheShards() {
        return 1;
    }

    @Override
    public KafkaMetricsGroup kafka$server$KafkaBroker$$metricsGroup() {
        throw unavailable("metricsGroup");
    }

    @Override
    public LinuxIoMetricsCollector kafka$server$KafkaBroker$$linuxIoMetricsCollector() {
        throw unavailable("linuxIoMetricsCollector");
    }

    @Override
    public void kafka$server$KafkaBroker$_setter_$NumFetchSessionCacheShards_$eq(int value) {}

    @Override
    public void kafka$server$KafkaBroker$_setter_$kafka$server$KafkaBroker$$metricsGroup_$eq(KafkaMetricsGroup value) {}

    @Override
    public void kafka$server$KafkaBroker$_setter_$kafka$server$KafkaBroker$$linuxIoMetricsCollector_$eq(LinuxIoMetricsCollector value) {}
}
