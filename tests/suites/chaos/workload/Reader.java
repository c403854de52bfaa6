package workload;

import static workload.History.describe;
import static workload.History.log;
import static workload.History.now;
import static workload.History.sleep;
import static workload.History.warn;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.InvalidOffsetException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;

/** Reads topics without a group, from their beginning. */
record Reader(Clients clients, String name, List<String> topics, boolean readsCommitted) {
    /** Follows the leaders for the whole run. */
    void tail() {
        readInSessions(Integer.MAX_VALUE, "");
    }

    /** Starts again every 12 s, and lets the replica in a rack serve it. */
    void repeat(String rack) {
        readInSessions(12_000, rack);
    }

    /** Reads to the end, after all writers have stopped. Returns false if that takes too long. */
    boolean readAll() throws Exception {
        List<TopicPartition> partitions = clients.partitionsOf(topics);
        Map<String, Long> ends = clients.endOffsets(topics, readsCommitted);
        try (var consumer = Clients.consumer(clients.consumerConfig(readsCommitted))) {
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            log("open", name);
            long deadline = now() + 120_000;
            while (partitions.stream().anyMatch(partition -> consumer.position(partition) < ends.get(Clients.keyOf(partition)))) {
                if (now() > deadline) return false;
                poll(consumer);
            }
        }
        log("final", isolation(), ends);
        return true;
    }

    /** Asks for the end offsets every second. */
    void watchEnds() {
        while (clients.isReading) {
            long began = now();
            try {
                log("ends", began, isolation(), clients.endOffsets(topics, readsCommitted));
            } catch (Exception error) {
                warn(name, error);
            }
            sleep(1000);
        }
    }

    private void readInSessions(int sessionMs, String rack) {
        Properties config = clients.consumerConfig(readsCommitted);
        config.put("auto.offset.reset", "none");
        config.put("client.rack", rack);
        while (clients.isReading) {
            try (var consumer = Clients.consumer(config)) {
                consumer.assign(clients.partitionsOf(topics));
                consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
                log("open", name);
                long deadline = now() + sessionMs;
                while (clients.isReading && now() < deadline) pollOrRewind(consumer);
            } catch (KafkaException error) {
                warn(name, error);
                sleep(200);
            }
        }
    }

    private void pollOrRewind(KafkaConsumer<byte[], byte[]> consumer) {
        try {
            poll(consumer);
        } catch (InvalidOffsetException error) {
            for (TopicPartition partition : error.partitions()) {
                log("trunc", name, partition.topic(), partition.partition(), describe(error));
                consumer.seek(partition, 0);
            }
            log("open", name);
        } catch (RetriableException error) {
            warn(name, error);
        }
    }

    private void poll(KafkaConsumer<byte[], byte[]> consumer) {
        var records = consumer.poll(Duration.ofMillis(200));
        for (TopicPartition partition : records.partitions()) {
            List<Object> offsetsAndHeads = new ArrayList<>();
            for (var record : records.records(partition)) {
                offsetsAndHeads.add(record.offset());
                offsetsAndHeads.add(Values.headOf(record.value()));
            }
            log("read", name, isolation(), partition.topic(), partition.partition(), offsetsAndHeads);
        }
    }

    private String isolation() {
        return readsCommitted ? "rc" : "ru";
    }
}
