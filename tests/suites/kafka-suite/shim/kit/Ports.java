package kit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;

/** Free ports below the kernel's ephemeral range, so that no outgoing connection takes one between our check and the broker's bind. */
public final class Ports {
    private static final int LOW = 11000;
    private static final int HIGH = 31000;
    private static int next = LOW + ThreadLocalRandom.current().nextInt(HIGH - LOW);

    private Ports() {}

    public static synchronized int free() {
        for (int i = 0; i < HIGH - LOW; i++) {
            next = next + 1 >= HIGH ? LOW : next + 1;
            try (ServerSocket socket = new ServerSocket()) {
                socket.setReuseAddress(true);
                socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), next));
                return next;
            } catch (IOException taken) {
                // Try the next port.
            }
        }
        throw new IllegalStateException("no free port in " + LOW + ".." + HIGH);
    }
}
