package workload;

import static workload.History.log;
import static workload.History.nameOf;
import static workload.History.sleep;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DeleteTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;

/** Creates, deletes, grows and configures topics. It uses one thread, so that the order of the operations is known. */
final class TopicChanger implements Runnable {
    private static final int TIMEOUT_MS = 8000;

    private final Clients clients;
    private final Random random;
    private final Map<String, Integer> partitionCounts = new LinkedHashMap<>();
    private int nextNumber;

    TopicChanger(Clients clients) {
        this.clients = clients;
        random = new Random(clients.options.seed * 5003L);
    }

    @Override
    public void run() {
        while (clients.isWriting) {
            int choice = random.nextInt(10);
            if (partitionCounts.isEmpty() || (choice < 3 && partitionCounts.size() < 12))
                create("m-" + nextNumber++);
            else if (choice < 5 && partitionCounts.size() > 3)
                delete(anyTopic());
            else if (choice < 6)
                grow(anyTopic());
            else
                configure(anyTopic());
            sleep(150 + random.nextInt(200));
        }
    }

    private String anyTopic() {
        return List.copyOf(partitionCounts.keySet()).get(random.nextInt(partitionCounts.size()));
    }

    private void create(String topic) {
        int count = 1 + random.nextInt(3);
        partitionCounts.put(topic, count);
        var request = List.of(new NewTopic(topic, count, clients.options.replicationFactor));
        finish("create", topic, count, clients.admin.createTopics(request, new CreateTopicsOptions().timeoutMs(TIMEOUT_MS)).all());
    }

    private void delete(String topic) {
        partitionCounts.remove(topic);
        finish("delete", topic, "", clients.admin.deleteTopics(List.of(topic), new DeleteTopicsOptions().timeoutMs(TIMEOUT_MS)).all());
    }

    private void grow(String topic) {
        int count = partitionCounts.merge(topic, 1, Integer::sum);
        var request = Map.of(topic, NewPartitions.increaseTo(count));
        finish("grow", topic, count, clients.admin.createPartitions(request, new CreatePartitionsOptions().timeoutMs(TIMEOUT_MS)).all());
    }

    private void configure(String topic) {
        String retentionMs = String.valueOf(100_000_000 + random.nextInt(1_000_000));
        var change = new AlterConfigOp(new ConfigEntry("retention.ms", retentionMs), AlterConfigOp.OpType.SET);
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        var result =
            clients.admin.incrementalAlterConfigs(Map.of(resource, List.of(change)), new AlterConfigsOptions().timeoutMs(TIMEOUT_MS));
        finish("config", topic, retentionMs, result.all());
    }

    private static void finish(String operation, String topic, Object argument, Future<?> response) {
        String result = "ok";
        try {
            Clients.await(response);
        } catch (Exception error) {
            result = nameOf(error);
        }
        log("meta", operation, topic, argument.toString(), result);
    }
}
