import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.coordinator.group.api.assignor.*;
import org.apache.kafka.coordinator.group.assignor.*;
import org.apache.kafka.coordinator.group.modern.MemberAssignmentImpl;

/**
 * Runs Kafka's assignors on the groups that it reads, and writes the assignments. A group consists of these lines:
 *   group ASSIGNOR STANDBY-REPLICAS
 *   topic NUMBER PARTITIONS                       a subtopology for the assignor sticky, which is stateful if its number is even
 *   member ID INSTANCE-OR-PROCESS TOPICS ACTIVE STANDBY     topics: 1,2; partitions: 1/0,1/1; nothing: -
 *   end
 */
public class KafkaAssignors {
    record Member(String id, Optional<String> instanceId, Set<Uuid> subscribedTopicIds, String[] fields) implements MemberSubscription {
        public Optional<String> rackId() {
            return Optional.empty();
        }
    }

    private final Map<Integer, Integer> topics = new TreeMap<>();
    private final Map<String, Member> members = new LinkedHashMap<>();
    private String assignor;
    private int replicas;

    public static void main(String[] arguments) throws Exception {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        KafkaAssignors group = null;
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] fields = line.split(" ");
            switch (fields[0]) {
                case "group" -> {
                    group = new KafkaAssignors();
                    group.assignor = fields[1];
                    group.replicas = Integer.parseInt(fields[2]);
                }
                case "topic" -> group.topics.put(Integer.parseInt(fields[1]), Integer.parseInt(fields[2]));
                case "member" -> group.members.put(fields[1], new Member(
                    fields[1],
                    fields[2].equals("-") ? Optional.empty() : Optional.of(fields[2]),
                    list(fields[3]).stream().map(topic -> id(Integer.parseInt(topic))).collect(Collectors.toCollection(LinkedHashSet::new)),
                    fields
                ));
                default -> {
                    if (group.assignor.equals("sticky"))
                        group.assignTasks();
                    else
                        group.assignPartitions();
                    System.out.println("end");
                }
            }
        }
    }

    private void assignPartitions() {
        PartitionAssignor chosen = switch (assignor) {
            case "uniform" -> new UniformAssignor();
            case "range" -> new RangeAssignor();
            default -> new SimpleAssignor();
        };
        GroupSpec group = new GroupSpec() {
            public Collection<String> memberIds() {
                return members.keySet();
            }

            public SubscriptionType subscriptionType() {
                return members.values().stream().map(Member::subscribedTopicIds).distinct().count() <= 1
                    ? SubscriptionType.HOMOGENEOUS
                    : SubscriptionType.HETEROGENEOUS;
            }

            public boolean isPartitionAssigned(Uuid topic, int partition) {
                return members.keySet().stream().anyMatch(id -> memberAssignment(id).partitions().getOrDefault(topic, Set.of()).contains(partition));
            }

            public boolean isPartitionAssignable(Uuid topic, int partition) {
                return true;
            }

            public MemberSubscription memberSubscription(String id) {
                return members.get(id);
            }

            public MemberAssignment memberAssignment(String id) {
                Map<Uuid, Set<Integer>> partitions = new LinkedHashMap<>();
                byTopic(members.get(id).fields[4]).forEach((topic, owned) -> partitions.put(id(Integer.parseInt(topic)), owned));
                return new MemberAssignmentImpl(Collections.unmodifiableMap(partitions));
            }
        };
        Map<String, MemberAssignment> assignment = chosen.assign(group, new SubscribedTopicDescriber() {
            public int numPartitions(Uuid topic) {
                return topics.get((int) topic.getLeastSignificantBits());
            }

            public Set<String> racksForPartition(Uuid topic, int partition) {
                return Set.of();
            }
        }).members();
        for (String id : members.keySet()) {
            Map<String, Set<Integer>> owned = new TreeMap<>();
            if (assignment.containsKey(id))
                assignment.get(id).partitions().forEach((topic, partitions) -> owned.put("" + topic.getLeastSignificantBits(), partitions));
            System.out.println(id + " " + text(owned) + " -");
        }
    }

    private void assignTasks() {
        Map<String, org.apache.kafka.coordinator.group.streams.assignor.MemberMetadataAndStateImpl> states = new LinkedHashMap<>();
        members.forEach((id, member) -> states.put(id, new org.apache.kafka.coordinator.group.streams.assignor.MemberMetadataAndStateImpl(
            Optional.empty(), Optional.empty(), member.instanceId.get(), Map.of(), byTopic(member.fields[4]), byTopic(member.fields[5]), Map.of(), Map.of(), Map.of()
        )));
        var assignment = new org.apache.kafka.coordinator.group.streams.assignor.StickyTaskAssignor().assign(
            new org.apache.kafka.coordinator.group.streams.assignor.GroupSpecImpl(
                states,
                new org.apache.kafka.coordinator.group.streams.assignor.AssignmentConfigsImpl(replicas, List.of())
            ),
            new org.apache.kafka.coordinator.group.api.streams.assignor.TopologyDescriber() {
                public List<String> subtopologies() {
                    return topics.keySet().stream().map(topic -> "" + topic).toList();
                }

                public int maxNumInputPartitions(String subtopology) {
                    return topics.get(Integer.parseInt(subtopology));
                }

                public boolean isStateful(String subtopology) {
                    return Integer.parseInt(subtopology) % 2 == 0;
                }
            }
        ).members();
        assignment.forEach((id, tasks) -> System.out.println(id + " " + text(tasks.activeTasks()) + " " + text(tasks.standbyTasks())));
    }

    private static Uuid id(int topic) {
        return new Uuid(1, topic);
    }

    private static List<String> list(String field) {
        return field.equals("-") ? List.of() : Arrays.asList(field.split(","));
    }

    private static Map<String, Set<Integer>> byTopic(String field) {
        Map<String, Set<Integer>> partitions = new TreeMap<>();
        for (String partition : list(field)) {
            String[] parts = partition.split("/");
            partitions.computeIfAbsent(parts[0], topic -> new TreeSet<>()).add(Integer.parseInt(parts[1]));
        }
        return partitions;
    }

    private static String text(Map<String, Set<Integer>> partitions) {
        List<String> all = new ArrayList<>();
        new TreeMap<>(partitions).forEach((topic, owned) -> new TreeSet<>(owned).forEach(partition -> all.add(topic + "/" + partition)));
        return all.isEmpty() ? "-" : String.join(",", all);
    }
}
