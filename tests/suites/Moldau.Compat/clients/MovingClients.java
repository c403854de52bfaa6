import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Runs three applications: a producer of rising numbers into orders-in, a consumer group that adds them up, and an exactly-once job that
 * copies them to orders-out and aborts every third transaction. Prints the next number, and the count and the sum of the group.
 *   PROPERTIES FIRST-NUMBER STOP-FILE   runs until the file exists, and leaves a backlog for the group and the job
 *   PROPERTIES FIRST-NUMBER             writes some numbers, and runs until all are processed
 */
public class MovingClients {
    static final Properties common = new Properties();
    static volatile boolean stops, drains;

    public static void main(String[] arguments) throws Exception {
        common.load(Files.newBufferedReader(Path.of(arguments[0])));
        long next = Long.parseLong(arguments[1]);
        FutureTask<String> group = start(MovingClients::addUp), job = start(MovingClients::copy);
        try (var producer = producer(Map.of("compression.type", "lz4"))) {
            if (arguments.length > 2) {
                for (; !Files.exists(Path.of(arguments[2])) && !group.isDone() && !job.isDone(); Thread.sleep(20))
                    next = write(producer, next, 20);
                stops = true;
                group.get();
                job.get();
            }
            next = write(producer, next, 1000);
        }
        drains = true;
        System.out.println(next + " " + group.get() + job.get());
    }

    static long write(KafkaProducer<String, String> producer, long first, int count) {
        for (long number = first; number < first + count; number++)
            producer.send(new ProducerRecord<>("orders-in", "key-" + number, Long.toString(number)));
        producer.flush();
        return first + count;
    }

    static String addUp() {
        long count = 0, sum = 0;
        try (var consumer = consumer("billing", "consumer")) {
            while (!isDone(consumer)) {
                for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) {
                    count++;
                    sum += Long.parseLong(record.value());
                }
                consumer.commitSync();
            }
        }
        return count + " " + sum;
    }

    static String copy() {
        try (var consumer = consumer("copier", "classic"); var producer = producer(Map.of("transactional.id", "copier"))) {
            producer.initTransactions();
            for (int transactions = 0; !isDone(consumer); ) {
                ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(100));
                if (records.isEmpty())
                    continue;
                producer.beginTransaction();
                Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>(records.nextOffsets());
                records.forEach(record -> producer.send(new ProducerRecord<>("orders-out", record.key(), record.value())));
                producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
                if (transactions++ % 3 != 0) {
                    producer.commitTransaction();
                    continue;
                }
                producer.flush();
                producer.abortTransaction();
                records.partitions().forEach(partition -> consumer.seek(partition, records.records(partition).get(0).offset()));
            }
        }
        return "";
    }

    static boolean isDone(KafkaConsumer<String, String> consumer) {
        return stops || drains && !consumer.assignment().isEmpty()
            && consumer.endOffsets(consumer.assignment()).entrySet().stream()
                .allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
    }

    static KafkaConsumer<String, String> consumer(String group, String protocol) {
        Properties properties = with(Map.of("group.id", group, "group.protocol", protocol, "auto.offset.reset", "earliest",
            "enable.auto.commit", "false", "isolation.level", "read_committed"));
        var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of("orders-in"));
        return consumer;
    }

    static KafkaProducer<String, String> producer(Map<String, String> settings) {
        return new KafkaProducer<>(with(settings), new StringSerializer(), new StringSerializer());
    }

    static Properties with(Map<String, String> settings) {
        Properties properties = new Properties();
        properties.putAll(common);
        properties.putAll(settings);
        return properties;
    }

    static FutureTask<String> start(Callable<String> application) {
        FutureTask<String> task = new FutureTask<>(application);
        Thread thread = new Thread(task);
        thread.setDaemon(true);
        thread.start();
        return task;
    }
}
