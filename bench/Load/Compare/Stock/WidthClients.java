import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.LongSerializer;

/**
 * One producer writes to every n-th partition of some topics, and each topic has a consumer group with one member. Apart from lz4, the
 * clients have their defaults. Reads the lines "open BOOTSTRAP N TOPIC,...", "run RATE MILLISECONDS" and "close", and answers each with
 * "result NUMBER..." or "failed REASON".
 */
public class WidthClients {
    static final int RECORD_BYTES = 500;
    static final Duration POLL = Duration.ofMillis(500), PATIENCE = Duration.ofSeconds(120);
    static final byte[][] VALUES = values();

    final AtomicReference<Exception> failure = new AtomicReference<>();
    final AtomicLong consumed = new AtomicLong();
    final ConcurrentLinkedQueue<Long> latencies = new ConcurrentLinkedQueue<>();
    final List<TopicPartition> busy = new ArrayList<>();
    final List<Thread> members = new ArrayList<>();
    final Random random = new Random(1);
    KafkaProducer<Long, byte[]> producer;
    volatile boolean isClosed;

    public static void main(String[] arguments) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in));
        WidthClients clients = null;
        for (String line; (line = input.readLine()) != null; ) {
            String[] words = line.split(" ");
            try {
                if (words[0].equals("open")) clients = new WidthClients();
                double[] numbers = switch (words[0]) {
                    case "open" -> clients.open(words[1], Integer.parseInt(words[2]), words[3].split(","));
                    case "run" -> clients.run(Integer.parseInt(words[1]), Long.parseLong(words[2]));
                    case "close" -> clients.close();
                    default -> throw new IllegalArgumentException(line);
                };
                if (clients.failure.get() != null) throw clients.failure.get();
                System.out.println("result " + Arrays.stream(numbers).mapToObj(Double::toString).collect(Collectors.joining(" ")));
            } catch (Exception failed) {
                System.out.println("failed " + failed);
            }
        }
        System.exit(0);
    }

    /** Returns the number of busy partitions, when each member is at the end of all partitions of its topic. */
    double[] open(String bootstrap, int busyEvery, String[] topics) throws Exception {
        producer = new KafkaProducer<>(
            Map.of("bootstrap.servers", bootstrap, "compression.type", "lz4"), new LongSerializer(), new ByteArraySerializer());
        var positioned = new CountDownLatch(topics.length);
        for (String topic : topics) {
            int partitions = producer.partitionsFor(topic).size();
            // Shifted by one each time, so that the busy partitions of a topic have different leaders.
            for (int i = 0; i < partitions / busyEvery; i++) busy.add(new TopicPartition(topic, i * busyEvery + i % busyEvery));
            var member = new Thread(() -> consume(bootstrap, topic, positioned));
            members.add(member);
            member.start();
        }
        if (!positioned.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)) throw new IllegalStateException("no assignment", failure.get());
        return new double[] {busy.size()};
    }

    /** Returns the records that were sent and consumed, and p50 and p99 from the intended send, which is the key, to the consumer. */
    double[] run(int rate, long millis) throws Exception {
        consumed.set(0);
        latencies.clear();
        long began = System.nanoTime(), count = millis * rate / 1000;
        for (long i = 0; i < count; i++) {
            long due = began + i * 1_000_000_000 / rate;
            while (System.nanoTime() < due) LockSupport.parkNanos(due - System.nanoTime());
            TopicPartition to = busy.get(random.nextInt(busy.size()));
            var record = new ProducerRecord<>(to.topic(), to.partition(), due, VALUES[random.nextInt(VALUES.length)]);
            producer.send(record, (written, error) -> failure.compareAndSet(null, error));
        }
        producer.flush();
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        while (consumed.get() < count && failure.get() == null && System.nanoTime() < deadline) Thread.sleep(10);
        long[] sorted = latencies.stream().mapToLong(each -> each).sorted().toArray();
        return new double[] {count, consumed.get(), percentile(sorted, 50), percentile(sorted, 99)};
    }

    /** Returns the number of members that have left. */
    double[] close() throws Exception {
        isClosed = true;
        producer.close();
        for (Thread member : members) member.join();
        return new double[] {members.size()};
    }

    void consume(String bootstrap, String topic, CountDownLatch positioned) {
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "group.id", topic);
        try (var consumer = new KafkaConsumer<>(config, new LongDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (consumer.assignment().isEmpty() && !isClosed) consumer.poll(POLL);
            consumer.endOffsets(consumer.assignment()).forEach(consumer::seek);
            positioned.countDown();
            while (!isClosed) {
                for (var record : consumer.poll(POLL)) {
                    latencies.add(System.nanoTime() - record.key());
                    consumed.incrementAndGet();
                }
            }
        } catch (Exception failed) {
            failure.compareAndSet(null, failed);
        }
    }

    static double percentile(long[] sorted, int percent) {
        return sorted.length == 0 ? Double.NaN : sorted[(sorted.length * percent - 1) / 100] / 1e6;
    }

    /** Events with random fields, so many that a batch seldom has one twice. */
    static byte[][] values() {
        var random = new Random(1);
        byte[][] values = new byte[8191][];
        for (int i = 0; i < values.length; i++) {
            var json = new StringBuilder("{\"clicks\":[");
            while (json.length() < RECORD_BYTES - 60) {
                json.append(String.format("{\"page\":\"%016x\",\"ms\":%d},", random.nextLong(), random.nextInt(9999)));
            }
            json.setLength(json.length() - 1);
            values[i] = String.format("%-" + RECORD_BYTES + "s", json + "]}").getBytes(StandardCharsets.UTF_8);
        }
        return values;
    }
}
