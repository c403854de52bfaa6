package kafka.server;

import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import kafka.raft.KafkaRaftManager;
import kit.BrokerInternalsError;
import kit.ExternalLoader;
import kit.ExternalRaft;
import kit.NodeProcess;
import kit.Wire;
import kit.WireAuthorizer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.requests.DescribeQuorumResponse;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.loader.MetadataLoader;
import org.apache.kafka.metadata.bootstrap.BootstrapDirectory;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.metadata.properties.MetaPropertiesEnsemble;
import org.apache.kafka.server.ProcessRole;
import org.apache.kafka.server.ServerSocketFactory;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import scala.Option;

/** Replaces Kafka's class of the same name: one node, that is one external process, with the roles that its configuration names. */
public class SharedServer {
    private static final Set<SharedServer> STARTED = ConcurrentHashMap.newKeySet();

    private final KafkaConfig config;
    private final MetaPropertiesEnsemble metaProps;
    private final Time time;
    private final Metrics metrics;
    private final CompletableFuture<Map<Integer, InetSocketAddress>> voters;
    private final Collection<InetSocketAddress> bootstrap;
    private final NodeProcess process;
    private final Wire wire;
    private final Option<Plugin<Authorizer>> authorizer;
    private BootstrapMetadata firstRecords;
    private MetadataLoader loader;
    private boolean brokerUp;
    private boolean controllerUp;

    public SharedServer(
        KafkaConfig config, MetaPropertiesEnsemble metaProps, Time time, Metrics metrics,
        CompletableFuture<Map<Integer, InetSocketAddress>> voters, Collection<InetSocketAddress> bootstrap, FaultHandlerFactory faults,
        ServerSocketFactory sockets) {
        this.config = config;
        this.metaProps = metaProps;
        this.time = time;
        this.metrics = metrics;
        this.voters = voters;
        this.bootstrap = bootstrap;
        this.process = new NodeProcess(config, sockets);
        this.wire = new Wire(config, isBroker() ? process.port(config.interBrokerListenerName().value()) : 0);
        Object name = config.originals().get("authorizer.class.name");
        this.authorizer = name == null || name.toString().isEmpty()
            ? Option.empty()
            : Option.apply(Plugin.wrapInstance(new WireAuthorizer(() -> anyBroker().wire), null, "authorizer.class.name"));
    }

    public KafkaConfig brokerConfig() {
        return config;
    }

    public KafkaConfig controllerConfig() {
        return config;
    }

    public MetaPropertiesEnsemble metaPropsEnsemble() {
        return metaProps;
    }

    public Time time() {
        return time;
    }

    public Metrics metrics() {
        return metrics;
    }

    public CompletableFuture<Map<Integer, InetSocketAddress>> controllerQuorumVotersFuture() {
        return voters;
    }

    public Collection<InetSocketAddress> bootstrapServers() {
        return bootstrap;
    }

    public String clusterId() {
        return metaProps.clusterId().get();
    }

    public int nodeId() {
        return config.nodeId();
    }

    public KafkaRaftManager<ApiMessageAndVersion> raftManager() {
        return ExternalRaft.of(this::metadataLogEnd);
    }

    public synchronized MetadataLoader loader() {
        if (loader == null) loader = ExternalLoader.of(this::applied);
        return loader;
    }

    NodeProcess process() {
        return process;
    }

    Wire wire() {
        return wire;
    }

    Option<Plugin<Authorizer>> authorizer() {
        return authorizer;
    }

    boolean isBroker() {
        return config.processRoles().contains(ProcessRole.BrokerRole);
    }

    boolean isController() {
        return config.processRoles().contains(ProcessRole.ControllerRole);
    }

    /** Returns the voters as the harness has learned them, if the properties still say port 0. */
    private Map<String, String> quorum() {
        Map<String, String> extra = new HashMap<>();
        Object given = config.originals().get("controller.quorum.voters");
        if (given == null || !given.toString().contains(":0")) return extra;
        StringBuilder text = new StringBuilder();
        try {
            voters.get(60, TimeUnit.SECONDS)
                .forEach(
                    (id, address) ->
                           text.append(text.length() > 0 ? "," : "")
                               .append(id)
                               .append('@')
                               .append(address.getHostString())
                               .append(':')
                               .append(address.getPort()));
        } catch (Exception error) {
            throw new IllegalStateException("no controller", error);
        }
        extra.put("controller.quorum.voters", text.toString());
        return extra;
    }

    synchronized void start(boolean broker) {
        if (broker)
            brokerUp = true;
        else
            controllerUp = true;
        STARTED.add(this);
        if (!process.running()) writeFirstRecords();
        process.start(quorum());
    }

    /** Sets the records that a new cluster begins with. Kafka's controller takes them from the test, and a process from a file. */
    synchronized void bootstrapWith(BootstrapMetadata records) {
        firstRecords = records;
    }

    // Either role may be the one that starts the process.
    private void writeFirstRecords() {
        Path directory = Path.of(config.metadataLogDir());
        if (firstRecords == null || Files.exists(directory.resolve("__cluster_metadata-0/00000000000000000000.log"))) return;
        try {
            new BootstrapDirectory(directory.toString()).writeBinaryFile(firstRecords);
        } catch (Exception error) {
            throw new IllegalStateException("cannot write bootstrap.checkpoint", error);
        }
    }

    /** The roles share one process, so a combined node whose broker is stopped loses its controller as well. */
    synchronized void stop(boolean broker) {
        if (broker)
            brokerUp = false;
        else
            controllerUp = false;
        boolean last = !brokerUp && !controllerUp;
        wire.close();
        process.stop(true);
        if (last) STARTED.remove(this);
    }

    public void startForBroker() {
        start(true);
    }

    public void stopForBroker() {
        if (brokerUp) stop(true);
    }

    public void stopForController() {
        if (controllerUp) stop(false);
    }

    /** Returns a running broker of this cluster, preferably this one. */
    SharedServer anyBroker() {
        if (isBroker() && process.running()) return this;
        return runningBrokers().findFirst().orElseThrow(() -> new IllegalStateException("no broker of the cluster runs"));
    }

    private Stream<SharedServer> runningBrokers() {
        return STARTED.stream().filter(server -> server.isBroker() && server.process.running() && server.clusterId().equals(clusterId()));
    }

    Map<String, Integer> portsOf(int id) {
        return STARTED.stream()
            .filter(server -> server.nodeId() == id && server.clusterId().equals(clusterId()))
            .findFirst()
            .map(server -> server.process.ports())
            .orElse(Map.of());
    }

    /** Returns the topics that any broker knows. Tests expect the controller's view, and a single broker may lag behind it. */
    Map<String, Uuid> topicIds() {
        Map<String, Uuid> ids = new HashMap<>();
        runningBrokers().forEach(broker -> {
            MetadataResponse response = broker.wire.ask(MetadataRequest.Builder.allTopics());
            if (response != null) response.data().topics().forEach(topic -> ids.put(topic.name(), topic.topicId()));
        });
        return ids;
    }

    private DescribeQuorumResponseData.PartitionData describeQuorum() {
        SharedServer server;
        try {
            server = anyBroker();
        } catch (IllegalStateException error) {
            return null;
        }
        DescribeQuorumResponse response = server.wire.ask(
            new DescribeQuorumRequest.Builder(DescribeQuorumRequest.singletonRequest(new TopicPartition("__cluster_metadata", 0))));
        if (response == null || response.data().errorCode() != 0 || response.data().topics().isEmpty()) return null;
        return response.data().topics().get(0).partitions().get(0);
    }

    /** Returns the id of the active controller, or -1 if it is unknown. */
    int activeController() {
        DescribeQuorumResponseData.PartitionData quorum = describeQuorum();
        return quorum == null || quorum.errorCode() != 0 ? -1 : quorum.leaderId();
    }

    private long metadataLogEnd() {
        DescribeQuorumResponseData.PartitionData quorum = describeQuorum();
        if (quorum == null) return 0;
        return quorum.currentVoters()
            .stream()
            .filter(replica -> replica.replicaId() == quorum.leaderId())
            .mapToLong(replica -> replica.logEndOffset())
            .findFirst()
            .orElse(0);
    }

    private long applied() {
        DescribeQuorumResponseData.PartitionData quorum = describeQuorum();
        if (quorum == null) return Long.MAX_VALUE;
        long end = Stream.concat(quorum.currentVoters().stream(), quorum.observers().stream())
                       .filter(replica -> replica.replicaId() == nodeId())
                       .mapToLong(replica -> replica.logEndOffset())
                       .findFirst()
                       .orElse(0);
        try {
            // The broker applies a record shortly after it has written it.
            Thread.sleep(20);
        } catch (InterruptedException error) {
            Thread.currentThread().interrupt();
        }
        return end;
    }

    public void ensureNotRaftLeader() {
        throw new BrokerInternalsError("SharedServer.ensureNotRaftLeader");
    }
}
