package workload;

import static workload.History.log;
import static workload.History.nameOf;
import static workload.History.now;
import static workload.History.sleep;
import static workload.History.warn;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/** Reads the topic "app" in a group and commits what it has read. It leaves and joins again every 15 to 45 s. */
final class GroupMember implements Runnable, ConsumerRebalanceListener {
    private final Clients clients;
    private final String protocol;
    private final String group;
    private final String name;
    private final Random random;
    private final Map<TopicPartition, Long> positions = new HashMap<>();
    private KafkaConsumer<byte[], byte[]> consumer;

    GroupMember(Clients clients, String protocol, int number) {
        this.clients = clients;
        this.protocol = protocol;
        group = "g-" + protocol;
        name = group + "-" + number;
        random = new Random(clients.options.seed * 7L + number);
    }

    /** Asks for the committed offsets of a group, alternately with and without RequireStable. */
    static void observe(Clients clients, String group) {
        for (boolean requireStable = true; clients.isReading; requireStable = !requireStable) {
            long began = now();
            try {
                log(requireStable ? "gfetch" : "gplain", began, group, clients.committedOffsets(group, requireStable));
            } catch (Exception error) {
                warn("observer-" + group, error);
            }
            sleep(400);
        }
    }

    @Override
    public void run() {
        Properties config = clients.memberConfig(group, protocol, false);
        if (protocol.equals("classic")) config.put("partition.assignment.strategy", CooperativeStickyAssignor.class.getName());
        while (clients.isReading) {
            positions.clear();
            try (var session = Clients.consumer(config)) {
                consumer = session;
                consumeUntil(now() + 15_000 + random.nextInt(30_000));
            } catch (KafkaException error) {
                warn(name, error);
                sleep(300);
            }
            log("goff", group, name, -1, List.of(), "closed");
        }
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        log("gown", group, name, generation(), indexes(partitions));
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        commit(partitions);
        release(partitions, "revoked");
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
        release(partitions, "lost");
    }

    private void release(Collection<TopicPartition> partitions, String reason) {
        positions.keySet().removeAll(partitions);
        log("goff", group, name, generation(), indexes(partitions), reason);
    }

    private void consumeUntil(long deadline) {
        consumer.subscribe(List.of("app"), this);
        long lastCommit = now();
        while (clients.isReading && now() < deadline) {
            var polled = consumer.poll(Duration.ofMillis(200));
            for (TopicPartition partition : polled.partitions()) {
                var records = polled.records(partition);
                long end = records.get(records.size() - 1).offset() + 1;
                log("gread", group, name, generation(), partition.partition(), records.get(0).offset(), end, records.size());
                positions.put(partition, end);
            }
            if (now() - lastCommit > 300) {
                commit(positions.keySet());
                lastCommit = now();
            }
        }
        commit(positions.keySet());
    }

    private void commit(Collection<TopicPartition> partitions) {
        int setback = clients.options.isWeak("commitback") && random.nextInt(20) == 0 ? 40 : 0;
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        Map<Integer, Long> logged = new TreeMap<>();
        positions.forEach((partition, position) -> {
            if (!partitions.contains(partition)) return;
            offsets.put(partition, new OffsetAndMetadata(Math.max(0, position - setback)));
            logged.put(partition.partition(), position);
        });
        if (offsets.isEmpty()) return;
        long began = now();
        int generation = generation();
        String result = "ok";
        try {
            consumer.commitSync(offsets, Duration.ofSeconds(10));
        } catch (RuntimeException error) {
            result = nameOf(error);
        }
        log("gcommit", began, group, name, generation, logged, result);
    }

    private int generation() {
        try {
            return consumer.groupMetadata().generationId();
        } catch (RuntimeException closed) {
            return -1;
        }
    }

    private static List<Integer> indexes(Collection<TopicPartition> partitions) {
        return partitions.stream().map(TopicPartition::partition).toList();
    }
}
