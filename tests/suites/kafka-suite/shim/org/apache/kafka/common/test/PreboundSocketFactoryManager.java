package org.apache.kafka.common.test;

import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.util.HashMap;
import java.util.Map;
import kit.BrokerInternalsError;
import kit.Ports;
import org.apache.kafka.server.ServerSocketFactory;

/** Replaces Kafka's class of the same name: hands out port numbers, binds nothing, because another process will bind them. */
public class PreboundSocketFactoryManager implements AutoCloseable {
    private final Map<String, Integer> ports = new HashMap<>();

    /** What SharedServer finds in place of a socket factory. */
    public final class PortBook implements ServerSocketFactory {
        private final int nodeId;

        private PortBook(int nodeId) {
            this.nodeId = nodeId;
        }

        public int port(String listener) {
            return getOrCreatePortForListener(nodeId, listener);
        }

        @Override
        public ServerSocketChannel openServerSocket(String listener, InetSocketAddress address, int receiveBuffer, int backlog) {
            throw new BrokerInternalsError("ServerSocketFactory.openServerSocket");
        }
    }

    public PreboundSocketFactoryManager() {}

    public synchronized ServerSocketChannel getSocketForListenerAndMarkAsUsed(int nodeId, String listener) {
        throw new BrokerInternalsError("PreboundSocketFactoryManager.getSocketForListenerAndMarkAsUsed");
    }

    public synchronized ServerSocketFactory getOrCreateSocketFactory(int nodeId) {
        return new PortBook(nodeId);
    }

    public synchronized int getOrCreatePortForListener(int nodeId, String listener) {
        return ports.computeIfAbsent(nodeId + "/" + listener, key -> Ports.free());
    }

    @Override
    public synchronized void close() {}
}
