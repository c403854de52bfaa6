import java.io.File;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.storm.LocalCluster;
import org.apache.storm.shade.org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.storm.shade.org.apache.zookeeper.server.ZooKeeperServer;

/**
 * Runs a main class that submits a topology, as "storm local" does, for at most five minutes. Arguments: the class and its arguments.
 * It starts ZooKeeper on a free port of the loopback interface, because Storm's own would listen on all interfaces.
 */
public final class LocalStorm {
    public static void main(String[] args) throws Exception {
        File folder = new File(System.getProperty("java.io.tmpdir"), "zookeeper");
        ServerCnxnFactory zookeeper = ServerCnxnFactory.createFactory(new InetSocketAddress("127.0.0.1", 0), 0);
        zookeeper.startup(new ZooKeeperServer(folder, folder, 2000));
        Map<String, Object> settings = Map.of(
            "storm.zookeeper.servers", List.of("127.0.0.1"),
            "storm.zookeeper.port", zookeeper.getLocalPort(),
            "storm.local.hostname", "127.0.0.1",
            "storm.metricstore.class", "org.apache.storm.metricstore.NoOpMetricStore");
        Object arguments = Arrays.copyOfRange(args, 1, args.length);
        try {
            LocalCluster.withLocalModeOverride(
                () -> Class.forName(args[0]).getMethod("main", String[].class).invoke(null, arguments), 300, settings);
        } catch (Exception e) {
            e.printStackTrace();
        }
        Runtime.getRuntime().halt(1);
    }
}
