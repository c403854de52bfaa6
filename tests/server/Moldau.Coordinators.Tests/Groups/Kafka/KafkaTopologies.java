import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetadataImage;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTopologyValue;
import org.apache.kafka.coordinator.group.streams.StreamsTopology;
import org.apache.kafka.coordinator.group.streams.topics.InternalTopicManager;
import org.slf4j.helpers.NOPLogger;

/**
 * Has Kafka's coordinator size the internal topics of topologies. Reads lines "RECORD TOPIC:PARTITIONS...", with the value of a topology's
 * record in Base64 and the topics that exist. Writes the topics that Kafka would create in the same form, or "refused".
 */
public class KafkaTopologies {
    public static void main(String[] arguments) throws Exception {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] fields = line.split(" ");
            Map<String, Integer> topics = new HashMap<>();
            for (int i = 1; i < fields.length; i++)
                topics.put(fields[i].split(":")[0], Integer.parseInt(fields[i].split(":")[1]));
            ByteBuffer bytes = ByteBuffer.wrap(Base64.getDecoder().decode(fields[0]));
            short version = bytes.getShort();
            var topology = StreamsTopology.fromRecord(new StreamsGroupTopologyValue(new ByteBufferAccessor(bytes), version));
            var result = InternalTopicManager.configureTopics(NOPLogger.NOP_LOGGER, "g", "m", 0, topology, image(topics), Time.SYSTEM);
            System.out.println(result.subtopologies().isEmpty() ? "refused" : result.internalTopicsToBeCreated().values().stream()
                .map(topic -> topic.name() + ":" + topic.numPartitions())
                .sorted()
                .collect(Collectors.joining(" ")));
        }
    }

    // Kafka asks only for the metadata of a topic by its name, and for the number of its partitions.
    private static CoordinatorMetadataImage image(Map<String, Integer> topics) {
        return stub(CoordinatorMetadataImage.class, (image, find, name) -> Optional.ofNullable(topics.get((String) name[0]))
            .map(count -> stub(CoordinatorMetadataImage.TopicMetadata.class, (topic, get, none) -> count)));
    }

    private static <T> T stub(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
