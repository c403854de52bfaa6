package workload;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Creates the clients of a run, and holds what its threads share. */
final class Clients {
    final Options options;
    final Admin admin;
    // A run ends in this order: the input of the copying transactions, all other writes, and then the reads.
    volatile boolean isFeeding = true;
    volatile boolean isWriting = true;
    volatile boolean isReading = true;

    Clients(Options options) {
        this.options = options;
        Properties config = commonConfig();
        config.put("default.api.timeout.ms", "20000");
        admin = Admin.create(config);
    }

    KafkaProducer<byte[], byte[]> producer() {
        Properties config = producerConfig();
        config.put("acks", options.acks);
        config.put("enable.idempotence", String.valueOf(options.acks.equals("all") && !options.isWeak("noidem")));
        if (options.isWeak("noidem")) {
            config.put("max.in.flight.requests.per.connection", "10");
            config.put("request.timeout.ms", "1500");
            config.put("retry.backoff.ms", "10");
        }
        return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
    }

    KafkaProducer<byte[], byte[]> transactionalProducer(String id, String timeoutMs) {
        Properties config = producerConfig();
        config.put("transactional.id", id);
        config.put("transaction.timeout.ms", timeoutMs);
        return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
    }

    /** Commits a transaction. After a timeout its outcome is unknown, and the commit may only be repeated. */
    static void commit(KafkaProducer<?, ?> producer) {
        for (int attempt = 1;; attempt++) {
            try {
                producer.commitTransaction();
                return;
            } catch (TimeoutException error) {
                if (attempt == 4) throw error;
            }
        }
    }

    Properties consumerConfig(boolean readsCommitted) {
        Properties config = commonConfig();
        config.put("enable.auto.commit", "false");
        config.put("isolation.level", readsCommitted && !options.isWeak("dirty") ? "read_committed" : "read_uncommitted");
        config.put("auto.offset.reset", "earliest");
        config.put("default.api.timeout.ms", "15000");
        config.put("fetch.max.wait.ms", "200");
        return config;
    }

    Properties memberConfig(String group, String protocol, boolean readsCommitted) {
        Properties config = consumerConfig(readsCommitted);
        config.put("group.id", group);
        config.put("group.protocol", protocol);
        if (protocol.equals("classic")) {
            config.put("session.timeout.ms", "8000");
            config.put("heartbeat.interval.ms", "1000");
        }
        return config;
    }

    static KafkaConsumer<byte[], byte[]> consumer(Properties config) {
        return new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    List<TopicPartition> partitionsOf(Collection<String> topics) {
        List<TopicPartition> partitions = new ArrayList<>();
        for (String topic : topics) {
            for (int index = 0; index < options.topics.get(topic); index++) partitions.add(new TopicPartition(topic, index));
        }
        return partitions;
    }

    static String keyOf(TopicPartition partition) {
        return partition.topic() + "/" + partition.partition();
    }

    /** Returns the high watermarks or last stable offsets, by {@link #keyOf}. */
    Map<String, Long> endOffsets(Collection<String> topics, boolean readsCommitted) throws Exception {
        Map<TopicPartition, OffsetSpec> request = new HashMap<>();
        partitionsOf(topics).forEach(partition -> request.put(partition, OffsetSpec.latest()));
        var isolation = new ListOffsetsOptions(readsCommitted ? IsolationLevel.READ_COMMITTED : IsolationLevel.READ_UNCOMMITTED);
        Map<String, Long> ends = new TreeMap<>();
        await(admin.listOffsets(request, isolation).all()).forEach((partition, end) -> ends.put(keyOf(partition), end.offset()));
        return ends;
    }

    /** Returns the committed offsets of a group, which reads one topic, by partition. */
    Map<Integer, Long> committedOffsets(String group, boolean requireStable) throws Exception {
        var result = admin.listConsumerGroupOffsets(group, new ListConsumerGroupOffsetsOptions().requireStable(requireStable));
        Map<Integer, Long> offsets = new TreeMap<>();
        await(result.partitionsToOffsetAndMetadata()).forEach((partition, committed) -> {
            if (committed != null) offsets.put(partition.partition(), committed.offset());
        });
        return offsets;
    }

    static <T> T await(Future<T> future) throws Exception {
        return future.get(20, TimeUnit.SECONDS);
    }

    private Properties producerConfig() {
        Properties config = commonConfig();
        config.put("linger.ms", "5");
        config.put("delivery.timeout.ms", options.deliveryTimeoutMs);
        config.put("max.block.ms", "15000");
        config.put("compression.type", options.compression);
        return config;
    }

    private Properties commonConfig() {
        Properties config = new Properties();
        config.put("bootstrap.servers", options.bootstrap);
        config.put("reconnect.backoff.max.ms", "500");
        config.put("socket.connection.setup.timeout.ms", "2000");
        config.put("socket.connection.setup.timeout.max.ms", "4000");
        config.put("metadata.max.age.ms", "5000");
        config.put("request.timeout.ms", options.requestTimeoutMs);
        return config;
    }
}
