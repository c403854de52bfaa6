package kit;

import kafka.server.BrokerBlockingSender;
import kafka.server.KafkaConfig;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.network.BrokerEndPoint;

/** Talks to one external broker the way another broker would: on its inter-broker listener, with the security of its own configuration. */
public final class Wire implements AutoCloseable {
    private final KafkaConfig config;
    private final int port;
    private Metrics metrics;
    private BrokerBlockingSender sender;

    public Wire(KafkaConfig config, int port) {
        this.config = config;
        this.port = port;
    }

    /** Sends a request and returns its response, or null if the broker cannot be reached. */
    @SuppressWarnings("unchecked")
    public synchronized<T extends AbstractResponse> T ask(AbstractRequest.Builder<? extends AbstractRequest> request) {
        try {
            if (sender == null) {
                metrics = new Metrics();
                sender = new BrokerBlockingSender(
                    new BrokerEndPoint(config.nodeId(), "localhost", port), config, metrics, Time.SYSTEM, 0, "kit", new LogContext());
            }
            ClientResponse response = sender.sendRequest(request);
            return (T) response.responseBody();
        } catch (Throwable error) {
            close();
            if (error instanceof UnsupportedVersionException) throw(RuntimeException) error;
            return null;
        }
    }

    @Override
    public synchronized void close() {
        try {
            if (sender != null) sender.close();
            if (metrics != null) metrics.close();
        } catch (Exception error) {
            // The connection is discarded in any case.
        }
        sender = null;
        metrics = null;
    }
}
