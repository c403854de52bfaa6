package kafka.server;

import java.lang.reflect.Proxy;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import kafka.network.SocketServer;
import kafka.raft.KafkaRaftManager;
import kit.BrokerInternalsError;
import kit.ExternalSocketServer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.controller.Controller;
import org.apache.kafka.controller.ResultOrError;
import org.apache.kafka.metadata.KafkaConfigSchema;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;
import scala.Option;

/** Replaces Kafka's class of the same name: the controller role of an external process. */
public class ControllerServer {
    private final SharedServer shared;
    private final KafkaConfigSchema schema;
    private final BootstrapMetadata bootstrap;
    private final CompletableFuture<Integer> firstPort = new CompletableFuture<>();
    private volatile boolean up;
    private Controller controller;

    public ControllerServer(SharedServer shared, KafkaConfigSchema schema, BootstrapMetadata bootstrap) {
        this.shared = shared;
        this.schema = schema;
        this.bootstrap = bootstrap;
        shared.bootstrapWith(bootstrap);
    }

    public void startup() {
        firstPort.complete(shared.process().port(config().controllerListenerNames().get(0)));
        up = true;
        shared.start(false);
    }

    public void shutdown() {
        if (!up) return;
        up = false;
        shared.stop(false);
    }

    public void awaitShutdown() {
        while (up && shared.process().running()) {
            try {
                Thread.sleep(20);
            } catch (InterruptedException error) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    public SharedServer sharedServer() {
        return shared;
    }

    public KafkaConfigSchema configSchema() {
        return schema;
    }

    public BootstrapMetadata bootstrapMetadata() {
        return bootstrap;
    }

    public KafkaConfig config() {
        return shared.controllerConfig();
    }

    public String clusterId() {
        return shared.clusterId();
    }

    public CompletableFuture<Integer> socketServerFirstBoundPortFuture() {
        return firstPort;
    }

    public SocketServer socketServer() {
        return ExternalSocketServer.of(shared.process());
    }

    public KafkaRaftManager<ApiMessageAndVersion> raftManager() {
        return shared.raftManager();
    }

    public Option<Plugin<Authorizer>> authorizerPlugin() {
        return shared.authorizer();
    }

    public Metrics metrics() {
        throw new BrokerInternalsError("ControllerServer.metrics");
    }

    public QuotaFactory.QuotaManagers quotaManagers() {
        throw new BrokerInternalsError("ControllerServer.quotaManagers");
    }

    public KafkaYammerMetrics kafkaYammerMetrics() {
        throw new BrokerInternalsError("ControllerServer.kafkaYammerMetrics");
    }

    public synchronized Controller controller() {
        if (controller == null)
            controller = (Controller) Proxy.newProxyInstance(
                Controller.class.getClassLoader(), new Class<?>[] {Controller.class}, (proxy, method, arguments) -> {
                    switch (method.getName()) {
                        case "isActive": {
                            if (!up || !shared.process().running()) return false;
                            int active = shared.activeController();
                            return active == shared.nodeId() || active < 0;
                        }
                        case "waitForReadyBrokers":
                            // Brokers return from startup() only when they are unfenced.
                            return CompletableFuture.completedFuture(null);
                        case "findAllTopicIds":
                            return CompletableFuture.completedFuture(shared.topicIds());
                        case "findTopicIds": {
                            Map<String, ResultOrError<Uuid>> found = new HashMap<>();
                            Map<String, Uuid> all = shared.topicIds();
                            ((Collection<?>) arguments[1])
                                .forEach(
                                    topic ->
                                       found.put(
                                        (String) topic,
                                        all.containsKey(topic) ? ResultOrError.of(all.get(topic))
                                                               : ResultOrError.of(new ApiError(Errors.UNKNOWN_TOPIC_OR_PARTITION))));
                            return CompletableFuture.completedFuture(found);
                        }
                        case "toString":
                            return "external controller " + shared.nodeId();
                        case "hashCode":
                            return System.identityHashCode(proxy);
                        case "equals":
                            return proxy == arguments[0];
                        default:
                            throw new BrokerInternalsError("Controller." + method.getName());
                    }
                });
        return controller;
    }
}
