package kit;

import java.net.InetAddress;
import kafka.network.ConnectionQuotas;
import kafka.network.DataPlaneAcceptor;
import kafka.network.RequestChannel;
import kafka.network.SocketServer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.network.ListenerName;
import scala.Option;

/** Knows the ports and nothing else. */
public final class ExternalSocketServer extends SocketServer {
    private NodeProcess node;

    private ExternalSocketServer() {
        super(null, null, null, null, null, null, null);
    }

    public static SocketServer of(NodeProcess node) {
        ExternalSocketServer server = Fakes.hollow(ExternalSocketServer.class);
        server.node = node;
        return server;
    }

    @Override
    public int boundPort(ListenerName listener) {
        int port = node.port(listener.value());
        if (port == 0) throw new KafkaException("Tried to check for port of non-existing protocol");
        return port;
    }

    @Override
    public ConnectionQuotas connectionQuotas() {
        throw new BrokerInternalsError("SocketServer.connectionQuotas");
    }

    @Override
    public RequestChannel dataPlaneRequestChannel() {
        throw new BrokerInternalsError("SocketServer.dataPlaneRequestChannel");
    }

    @Override
    public int connectionCount(InetAddress address) {
        throw new BrokerInternalsError("SocketServer.connectionCount");
    }

    @Override
    public Option<DataPlaneAcceptor> dataPlaneAcceptor(String listener) {
        throw new BrokerInternalsError("SocketServer.dataPlaneAcceptor");
    }

    @Override
    public void shutdown() {
        throw new BrokerInternalsError("SocketServer.shutdown");
    }
}
