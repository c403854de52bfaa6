import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.LongSerializer;

/**
 * Reads a certificate to trust, with "|" for its line breaks, and then lines "COMMAND BOOTSTRAP TOPIC MILLISECONDS". Answers each with
 * "result NUMBER..." or "failed REASON". The first quarter of a series of latencies is not counted.
 */
public class ProductionClients {
    static final int RECORD_BYTES = 500, LATENCY_RATE = 500, RECORDS_PER_TRANSACTION = 4;
    static final Duration POLL = Duration.ofMillis(100), PATIENCE = Duration.ofSeconds(60);
    static final byte[][] VALUES = values();

    final AtomicReference<Exception> failure = new AtomicReference<>();
    final Callback check = (written, error) -> failure.compareAndSet(null, error);
    final Map<String, Object> common;
    final String topic;
    final long nanos;

    ProductionClients(String certificate, String bootstrap, String topic, long millis) {
        common = Map.of("bootstrap.servers", bootstrap, "security.protocol", "SSL", "ssl.truststore.type", "PEM",
            "ssl.truststore.certificates", certificate);
        this.topic = topic;
        nanos = millis * 1_000_000;
    }

    public static void main(String[] arguments) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in));
        String certificate = input.readLine().replace('|', '\n');
        for (String line; (line = input.readLine()) != null; ) {
            String[] words = line.split(" ");
            try {
                double[] numbers = new ProductionClients(certificate, words[1], words[2], Long.parseLong(words[3])).run(words[0]);
                System.out.println("result " + Arrays.stream(numbers).mapToObj(Double::toString).collect(Collectors.joining(" ")));
            } catch (Exception failed) {
                System.out.println("failed " + failed);
            }
        }
    }

    double[] run(String command) throws Exception {
        double[] numbers = switch (command) {
            case "produce" -> produce();
            case "consume" -> consume();
            case "latency" -> latency();
            case "commits" -> commits();
            case "transactions" -> transactions();
            default -> throw new IllegalArgumentException(command);
        };
        if (failure.get() != null) throw failure.get();
        return numbers;
    }

    /** Returns the records and the seconds. */
    double[] produce() {
        try (var producer = producer(Map.of("batch.size", 65536))) {
            producer.partitionsFor(topic);
            long began = System.nanoTime(), sent = 0;
            while (System.nanoTime() - began < nanos) producer.send(record(sent++), check);
            producer.flush();
            return new double[] {sent, (System.nanoTime() - began) / 1e9};
        }
    }

    /** Reads the topic as often as the time allows. Returns the records, the seconds, and the records of one reading. */
    double[] consume() {
        try (var consumer = consumer()) {
            long began = System.nanoTime(), read = 0, readings = 0;
            for (; System.nanoTime() - began < nanos; readings++) {
                consumer.seekToBeginning(consumer.assignment());
                var ends = consumer.endOffsets(consumer.assignment());
                while (!ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue())) {
                    read += consumer.poll(POLL).count();
                }
            }
            return new double[] {read, (System.nanoTime() - began) / 1e9, (double) read / readings};
        }
    }

    /** Returns p50 and p99 from the intended send, which is the key, to the consumer. */
    double[] latency() {
        try (var producer = producer(Map.of("linger.ms", 0)); var consumer = consumer()) {
            // Opens the connections to all leaders, whose handshakes would begin the series with a backlog.
            for (var each : consumer.assignment()) producer.send(new ProducerRecord<>(topic, each.partition(), 0L, VALUES[0]), check);
            read(consumer, consumer.assignment().size(), key -> { });
            long began = System.nanoTime(), count = nanos * LATENCY_RATE / 1_000_000_000;
            var sending = CompletableFuture.runAsync(() -> {
                for (long i = 0; i < count; i++) {
                    long due = began + i * 1_000_000_000 / LATENCY_RATE;
                    while (System.nanoTime() < due) LockSupport.parkNanos(due - System.nanoTime());
                    producer.send(record(due), check);
                }
            });
            List<Long> times = new ArrayList<>();
            read(consumer, count, due -> times.add(System.nanoTime() - due));
            sending.join();
            return new double[] {percentile(times, 50), percentile(times, 99)};
        }
    }

    /** Returns the median. */
    double[] commits() {
        try (var consumer = consumer()) {
            consumer.commitSync(offset(0));
            return new double[] {percentile(repeat(i -> consumer.commitSync(offset(i))), 50)};
        }
    }

    /** Returns the median of transactions that follow each other without a pause. */
    double[] transactions() {
        try (var producer = producer(Map.of("transactional.id", topic)); var consumer = consumer()) {
            producer.initTransactions();
            List<Long> times = repeat(i -> {
                producer.beginTransaction();
                for (int j = 0; j < RECORDS_PER_TRANSACTION; j++) producer.send(record(i * RECORDS_PER_TRANSACTION + j), check);
                producer.sendOffsetsToTransaction(offset(i), consumer.groupMetadata());
                producer.commitTransaction();
            });
            read(consumer, (long) times.size() * RECORDS_PER_TRANSACTION, key -> { });
            return new double[] {percentile(times, 50)};
        }
    }

    List<Long> repeat(LongConsumer operation) {
        List<Long> times = new ArrayList<>();
        for (long began = System.nanoTime(), before = began; before - began < nanos; before = System.nanoTime()) {
            operation.accept(times.size());
            times.add(System.nanoTime() - before);
        }
        return times;
    }

    void read(KafkaConsumer<Long, byte[]> consumer, long count, LongConsumer onKey) {
        long read = 0;
        for (long began = System.nanoTime(); read < count && System.nanoTime() - began < nanos + PATIENCE.toNanos(); ) {
            for (var record : consumer.poll(POLL)) {
                onKey.accept(record.key());
                read++;
            }
        }
        if (read != count) throw new IllegalStateException(count + " records were sent and " + read + " consumed", failure.get());
    }

    KafkaProducer<Long, byte[]> producer(Map<String, Object> settings) {
        var config = new HashMap<>(common);
        config.put("compression.type", "lz4");
        config.putAll(settings);
        return new KafkaProducer<>(config, new LongSerializer(), new ByteArraySerializer());
    }

    /** Returns a consumer at the end of all partitions. */
    KafkaConsumer<Long, byte[]> consumer() {
        var config = new HashMap<>(common);
        config.putAll(Map.of("group.id", topic, "enable.auto.commit", false, "isolation.level", "read_committed"));
        var consumer = new KafkaConsumer<>(config, new LongDeserializer(), new ByteArrayDeserializer());
        consumer.assign(consumer.partitionsFor(topic).stream().map(each -> new TopicPartition(topic, each.partition())).toList());
        consumer.endOffsets(consumer.assignment()).forEach(consumer::seek);
        return consumer;
    }

    ProducerRecord<Long, byte[]> record(long key) {
        return new ProducerRecord<>(topic, key, VALUES[Math.floorMod(key, VALUES.length)]);
    }

    Map<TopicPartition, OffsetAndMetadata> offset(long offset) {
        return Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset));
    }

    static double percentile(List<Long> times, int percent) {
        long[] sorted = times.stream().skip(times.size() / 4).mapToLong(each -> each).sorted().toArray();
        return sorted[(sorted.length * percent - 1) / 100] / 1e6;
    }

    /** Orders with random lines, so many that a batch seldom has one twice. */
    static byte[][] values() {
        var random = new Random(1);
        byte[][] values = new byte[8191][];
        for (int i = 0; i < values.length; i++) {
            var json = new StringBuilder("{\"lines\":[");
            while (json.length() < RECORD_BYTES - 60) {
                json.append(String.format("{\"article\":\"%016x\",\"count\":%d,\"cents\":%d},", random.nextLong(), random.nextInt(9), random.nextInt(9999)));
            }
            json.setLength(json.length() - 1);
            values[i] = String.format("%-" + RECORD_BYTES + "s", json + "]}").getBytes(StandardCharsets.UTF_8);
        }
        return values;
    }
}
