package kit;

import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.LeaderAndIsr;
import org.apache.kafka.server.common.FinalizedFeatures;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.common.MetadataVersion;

/** What one external broker says about the cluster (Metadata, ApiVersions), asked again whenever a test looks. */
public final class WireMetadataCache extends KRaftMetadataCache {
    private static final long FRESH_NS = 5_000_000L;

    /** Ports of every node of this cluster that the test JVM started: a Metadata answer tells only the listener it came through. */
    public interface Book {
        Map<String, Integer> ports(int brokerId);
    }

    private final Wire wire;
    private final Book book;
    private Map<String, Short> features;
    private long finalizedEpoch = -1;
    private long refreshedAt;
    private Set<Integer> brokerIds = Collections.emptySet();

    public WireMetadataCache(int brokerId, Wire wire, Book book) {
        super(brokerId, () -> KRaftVersion.LATEST_PRODUCTION);
        this.wire = wire;
        this.book = book;
    }

    /** Returns the brokers that this broker reports as alive; none if it cannot be reached. */
    public synchronized Set<Integer> aliveNow() {
        refreshedAt = 0;
        brokerIds = Collections.emptySet();
        refresh();
        return brokerIds;
    }

    private synchronized void refresh() {
        if (System.nanoTime() - refreshedAt < FRESH_NS && refreshedAt != 0) return;
        MetadataResponse answer = wire.ask(MetadataRequest.Builder.allTopics());
        if (answer == null) return;
        if (features == null) askFeatures();
        MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
        if (features != null)
            features.forEach((feature, level) -> {
                if (!feature.equals(KRaftVersion.FEATURE_NAME) && level > 0)
                    delta.replay(new FeatureLevelRecord().setName(feature).setFeatureLevel(level));
            });
        Set<Integer> ids = new HashSet<>();
        for (MetadataResponseData.MetadataResponseBroker broker : answer.data().brokers()) {
            ids.add(broker.nodeId());
            RegisterBrokerRecord registration = new RegisterBrokerRecord()
                                                    .setBrokerId(broker.nodeId())
                                                    .setBrokerEpoch(1)
                                                    .setIncarnationId(new Uuid(1, broker.nodeId() + 1))
                                                    .setRack(broker.rack())
                                                    .setFenced(false);
            RegisterBrokerRecord.BrokerEndpointCollection endpoints = new RegisterBrokerRecord.BrokerEndpointCollection();
            book.ports(broker.nodeId())
                .forEach(
                    (name, port) ->
                           endpoints.add(new RegisterBrokerRecord.BrokerEndpoint()
                                             .setName(name)
                                             .setHost(broker.host())
                                             .setPort(port)
                                             .setSecurityProtocol((short) 0)));
            delta.replay(registration.setEndPoints(endpoints));
        }
        for (MetadataResponseData.MetadataResponseTopic topic : answer.data().topics()) {
            if (topic.errorCode() != 0 && topic.partitions().isEmpty() || Uuid.ZERO_UUID.equals(topic.topicId())) continue;
            delta.replay(new TopicRecord().setName(topic.name()).setTopicId(topic.topicId()));
            for (MetadataResponseData.MetadataResponsePartition partition : topic.partitions())
                delta.replay(new PartitionRecord()
                                 .setTopicId(topic.topicId())
                                 .setPartitionId(partition.partitionIndex())
                                 .setLeader(partition.leaderId())
                                 .setLeaderEpoch(Math.max(0, partition.leaderEpoch()))
                                 .setPartitionEpoch(0)
                                 .setReplicas(partition.replicaNodes())
                                 .setIsr(partition.isrNodes())
                                 .setDirectories(Collections.nCopies(partition.replicaNodes().size(), DirectoryId.MIGRATING)));
        }
        brokerIds = ids;
        super.setImage(delta.apply(new MetadataProvenance(1, 1, 0, true)));
        refreshedAt = System.nanoTime();
    }

    private synchronized void askFeatures() {
        ApiVersionsResponse response = wire.ask(new ApiVersionsRequest.Builder());
        if (response == null) return;
        Map<String, Short> levels = new HashMap<>();
        response.data().finalizedFeatures().forEach(feature -> levels.put(feature.name(), feature.maxVersionLevel()));
        finalizedEpoch = response.data().finalizedFeaturesEpoch();
        if (!levels.isEmpty()) features = levels;
    }

    @Override
    public MetadataImage currentImage() {
        refresh();
        return super.currentImage();
    }

    @Override
    public MetadataImage getImage() {
        refresh();
        return super.getImage();
    }

    @Override
    public List<MetadataResponseData.MetadataResponseTopic> getTopicMetadata(
        Set<String> topics, ListenerName listener, boolean errorUnavailableEndpoints, boolean errorUnavailableListeners) {
        refresh();
        return super.getTopicMetadata(topics, listener, errorUnavailableEndpoints, errorUnavailableListeners);
    }

    @Override
    public DescribeTopicPartitionsResponseData describeTopicResponse(
        Iterator<String> topics, ListenerName listener, Function<String, Integer> firstPartition, int maxPartitions, boolean ignoreErrors) {
        refresh();
        return super.describeTopicResponse(topics, listener, firstPartition, maxPartitions, ignoreErrors);
    }

    @Override
    public Set<String> getAllTopics() {
        refresh();
        return super.getAllTopics();
    }

    @Override
    public Uuid getTopicId(String topic) {
        refresh();
        return super.getTopicId(topic);
    }

    @Override
    public Optional<String> getTopicName(Uuid id) {
        refresh();
        return super.getTopicName(id);
    }

    @Override
    public boolean hasAliveBroker(int id) {
        refresh();
        return super.hasAliveBroker(id);
    }

    @Override
    public boolean isBrokerFenced(int id) {
        throw new BrokerInternalsError("MetadataCache.isBrokerFenced");
    }

    @Override
    public boolean isBrokerShuttingDown(int id) {
        throw new BrokerInternalsError("MetadataCache.isBrokerShuttingDown");
    }

    @Override
    public Optional<Node> getAliveBrokerNode(int id, ListenerName listener) {
        refresh();
        return super.getAliveBrokerNode(id, listener);
    }

    @Override
    public List<Node> getAliveBrokerNodes(ListenerName listener) {
        refresh();
        return super.getAliveBrokerNodes(listener);
    }

    @Override
    public List<Node> getBrokerNodes(ListenerName listener) {
        refresh();
        return super.getBrokerNodes(listener);
    }

    @Override
    public Optional<LeaderAndIsr> getLeaderAndIsr(String topic, int partition) {
        refresh();
        return super.getLeaderAndIsr(topic, partition);
    }

    @Override
    public Optional<Integer> numPartitions(String topic) {
        refresh();
        return super.numPartitions(topic);
    }

    @Override
    public Map<Uuid, String> topicIdsToNames() {
        refresh();
        return super.topicIdsToNames();
    }

    @Override
    public Map<String, Uuid> topicNamesToIds() {
        refresh();
        return super.topicNamesToIds();
    }

    @Override
    public Optional<Node> getPartitionLeaderEndpoint(String topic, int partition, ListenerName listener) {
        refresh();
        return super.getPartitionLeaderEndpoint(topic, partition, listener);
    }

    @Override
    public Map<Integer, Node> getPartitionReplicaEndpoints(TopicPartition partition, ListenerName listener) {
        refresh();
        return super.getPartitionReplicaEndpoints(partition, listener);
    }

    @Override
    public Optional<Integer> getRandomAliveBrokerId() {
        refresh();
        return super.getRandomAliveBrokerId();
    }

    @Override
    public Optional<Long> getAliveBrokerEpoch(int id) {
        throw new BrokerInternalsError("MetadataCache.getAliveBrokerEpoch");
    }

    @Override
    public boolean contains(String topic) {
        refresh();
        return super.contains(topic);
    }

    @Override
    public boolean contains(TopicPartition partition) {
        refresh();
        return super.contains(partition);
    }

    @Override
    public Properties config(ConfigResource resource) {
        throw new BrokerInternalsError("MetadataCache.config");
    }

    @Override
    public DescribeClientQuotasResponseData describeClientQuotas(DescribeClientQuotasRequestData request) {
        throw new BrokerInternalsError("MetadataCache.describeClientQuotas");
    }

    @Override
    public DescribeUserScramCredentialsResponseData describeScramCredentials(DescribeUserScramCredentialsRequestData request) {
        throw new BrokerInternalsError("MetadataCache.describeScramCredentials");
    }

    @Override
    public MetadataVersion metadataVersion() {
        askFeatures();
        refreshedAt = 0;
        refresh();
        return super.metadataVersion();
    }

    @Override
    public FinalizedFeatures features() {
        askFeatures();
        refreshedAt = 0;
        refresh();
        return new FinalizedFeatures(super.metadataVersion(), features == null ? Map.of() : features, finalizedEpoch);
    }
}
