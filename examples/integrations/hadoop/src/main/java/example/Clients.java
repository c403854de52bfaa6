package example;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.hadoop.conf.Configuration;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Creates Kafka's clients from settings that travel to the tasks in the configuration of the job. */
public final class Clients {
    private static final String PREFIX = "kafka.client.";
    private static final String GROUP = "kafka.group";

    private Clients() {}

    /** Stores a client properties file, and the consumer group that keeps the position of the job. */
    public static void configure(Configuration conf, Path file, String group) throws IOException {
        Properties settings = new Properties();
        try (InputStream in = Files.newInputStream(file)) {
            settings.load(in);
        }
        if (!settings.containsKey("bootstrap.servers")) {
            throw new IOException(file + " has no bootstrap.servers. Add a line such as bootstrap.servers=127.0.0.1:9092");
        }
        settings.stringPropertyNames().forEach(key -> conf.set(PREFIX + key, settings.getProperty(key)));
        conf.set(GROUP, group);
    }

    static String group(Configuration conf) {
        return conf.get(GROUP);
    }

    static Consumer<byte[], byte[]> consumer(Configuration conf) {
        Map<String, Object> settings = settings(conf);
        settings.put("group.id", group(conf));
        settings.put("isolation.level", "read_committed");
        settings.put("enable.auto.commit", false);
        // Fail if retention removes records of a split, instead of skipping them.
        settings.put("auto.offset.reset", "none");
        settings.put("allow.auto.create.topics", false);
        return new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    static Producer<byte[], byte[]> producer(Configuration conf, String transactionalId) {
        Map<String, Object> settings = settings(conf);
        settings.put("transactional.id", transactionalId);
        return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }

    private static Map<String, Object> settings(Configuration conf) {
        Map<String, Object> settings = new HashMap<>();
        // The iterator returns raw values. Configuration.get would expand a ${...} in a password.
        for (Map.Entry<String, String> entry : conf) {
            if (entry.getKey().startsWith(PREFIX)) {
                settings.put(entry.getKey().substring(PREFIX.length()), entry.getValue());
            }
        }
        return settings;
    }
}
