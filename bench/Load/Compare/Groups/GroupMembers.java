import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Runs consumers of one group as threads. Arguments: BOOTSTRAP TOPIC POLL-MS. The group has the name of the topic.
 * Reads the commands "start MEMBER" and "stop MEMBER" until its input ends.
 * Prints "assigned MEMBER PARTITION...", "revoked MEMBER PARTITION..." and "stopped MEMBER". A consumer that fails ends the program.
 */
public class GroupMembers {
    public static void main(String[] arguments) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        Map<String, AtomicBoolean> running = new HashMap<>();
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = commands.readLine()) != null; ) {
            String[] words = line.split(" ");
            if (words[0].equals("start")) {
                AtomicBoolean runs = new AtomicBoolean(true);
                running.put(words[1], runs);
                new Thread(() -> consume(arguments, words[1], runs)).start();
            } else {
                running.remove(words[1]).set(false);
            }
        }
        running.values().forEach(runs -> runs.set(false));
    }

    private static void consume(String[] arguments, String member, AtomicBoolean runs) {
        Map<String, Object> config = Map.of("bootstrap.servers", arguments[0], "group.id", arguments[1], "group.protocol", "consumer");
        Duration poll = Duration.ofMillis(Long.parseLong(arguments[2]));
        try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(arguments[1]), new ConsumerRebalanceListener() {
                @Override
                public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                    print("assigned", member, partitions);
                }

                @Override
                public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                    print("revoked", member, partitions);
                }
            });
            while (runs.get()) {
                consumer.poll(poll);
            }
        }
        print("stopped", member, List.of());
    }

    private static void print(String event, String member, Collection<TopicPartition> partitions) {
        StringBuilder line = new StringBuilder(event).append(' ').append(member);
        partitions.forEach(partition -> line.append(' ').append(partition.partition()));
        System.out.println(line);
    }
}
