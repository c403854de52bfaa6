package workload;

import static workload.History.log;
import static workload.History.nameOf;
import static workload.History.now;
import static workload.History.sleep;
import static workload.History.warn;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.errors.ProducerFencedException;

/** Copies the topic "tin" to "tout", with the offsets in the same transaction. It aborts some transactions, and leaves some open. */
final class Copier implements Runnable {
    private final Clients clients;
    private final Options options;
    private final int worker;
    private final String name;
    private final Random random;
    private KafkaConsumer<byte[], byte[]> consumer;
    private KafkaProducer<byte[], byte[]> producer;

    Copier(Clients clients, int worker) {
        this.clients = clients;
        this.worker = worker;
        options = clients.options;
        name = "eos-" + worker;
        random = new Random(options.seed * 131L + worker);
    }

    /** Writes the input. */
    static void feed(Clients clients) {
        Random random = new Random(clients.options.seed * 77L);
        KafkaProducer<byte[], byte[]> producer = clients.producer();
        for (long next = 0; clients.isFeeding; next++) {
            long sequence = next;
            int partition = random.nextInt(clients.options.topics.get("tin"));
            Callback callback = (metadata, error) -> {
                if (error == null)
                    log("iack", partition, sequence, metadata.offset());
                else
                    log("inak", partition, sequence, nameOf(error));
            };
            try {
                producer.send(Values.record("tin", partition, "I", partition, sequence), callback);
            } catch (RuntimeException error) {
                callback.onCompletion(null, error);
            }
            sleep(1000 / clients.options.inputsPerSecond);
        }
        producer.close(Duration.ofSeconds(70));
    }

    @Override
    public void run() {
        String protocol = options.groupProtocols.get(Math.floorMod(options.seed, options.groupProtocols.size()));
        Properties config = clients.memberConfig("eos", protocol, true);
        config.put("max.poll.records", "100");
        while (clients.isWriting) {
            producer = clients.transactionalProducer(name, options.transactionTimeoutMs);
            try (var session = Clients.consumer(config)) {
                consumer = session;
                producer.initTransactions();
                consumer.subscribe(List.of("tin"));
                long deadline = now() + 20_000 + random.nextInt(20_000);
                while (clients.isWriting && now() < deadline) {
                    var records = consumer.poll(Duration.ofMillis(300));
                    if (!records.isEmpty() && !copy(records)) break;
                }
            } catch (KafkaException error) {
                warn(name, error);
                sleep(300);
            } finally {
                producer.close(Duration.ofSeconds(random.nextBoolean() ? 0 : 2));
            }
        }
    }

    /** Returns false if the worker must start again with new clients. */
    private boolean copy(ConsumerRecords<byte[], byte[]> records) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        Map<Integer, List<Long>> ranges = new TreeMap<>();
        for (TopicPartition partition : records.partitions()) {
            var inputs = records.records(partition);
            long end = inputs.get(inputs.size() - 1).offset() + 1;
            offsets.put(partition, new OffsetAndMetadata(end));
            ranges.put(partition.partition(), List.of(inputs.get(0).offset(), end));
        }
        String result;
        try {
            result = transact(records, offsets);
        } catch (ProducerFencedException | OutOfOrderSequenceException | AuthorizationException fatal) {
            result = "u " + nameOf(fatal);
        } catch (KafkaException error) {
            warn(name, error);
            result = abort();
        }
        log("etxn", worker, result, ranges);
        if (result.equals("a")) rewind();
        if (result.equals("c") && options.isWeak("lateeos")) {
            if (random.nextInt(5) == 0) return false;
            consumer.commitSync(offsets);
        }
        return result.equals("a") || result.equals("c");
    }

    private String transact(ConsumerRecords<byte[], byte[]> records, Map<TopicPartition, OffsetAndMetadata> offsets) {
        boolean aborts = random.nextInt(8) == 0;
        boolean crashes = random.nextInt(40) == 0;
        producer.beginTransaction();
        for (var input : records) {
            int partition = random.nextInt(options.topics.get("tout"));
            producer.send(Values.record("tout", partition, "O", input.partition(), input.offset(), Values.headOf(input.value())));
        }
        if (options.isWeak("noeos"))
            consumer.commitSync(offsets);
        else if (!options.isWeak("lateeos"))
            producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
        if (crashes || aborts) {
            producer.flush();
            return crashes ? "crash" : abort();
        }
        Clients.commit(producer);
        return "c";
    }

    private String abort() {
        try {
            producer.abortTransaction();
            return "a";
        } catch (KafkaException | IllegalStateException error) {
            return "u " + nameOf(error);
        }
    }

    private void rewind() {
        var committed = consumer.committed(consumer.assignment());
        for (TopicPartition partition : consumer.assignment()) {
            if (committed.get(partition) == null)
                consumer.seekToBeginning(List.of(partition));
            else
                consumer.seek(partition, committed.get(partition).offset());
        }
    }
}
