import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.serialization.*;

/**
 * Apache Kafka's clients for the cloud benchmark. An input line is "ID COMMAND name=value...", and runs in a thread of its own. Its answer
 * is "ID done name=number..." or "ID failed REASON". A name with a dot is a setting of the client, or of the topic that is created.
 */
public class CloudClients {
    /** The keys that the latest producer of each topic has had acknowledged. */
    static final Map<String, BitSet> ACKNOWLEDGED = new ConcurrentHashMap<>();

    /** The values of each kind and size. One returns only after 8 MB, so that no compression gains from the repetition. */
    static final Map<String, byte[][]> VALUES = new ConcurrentHashMap<>();

    final Map<String, String> arguments = new HashMap<>(), settings = new HashMap<>();
    final StringBuilder answer = new StringBuilder("done");
    final String topic;

    CloudClients(List<String> words) {
        for (String word : words) {
            String[] pair = word.split("=", 2);
            (pair[0].contains(".") || pair[0].equals("acks") ? settings : arguments).put(pair[0], pair[1]);
        }
        topic = arguments.get("topic");
    }

    public static void main(String[] ignored) {
        for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
            List<String> words = List.of(input.nextLine().split(" +"));
            CloudClients command = new CloudClients(words.subList(2, words.size()));
            new Thread(() -> System.out.println(words.get(0) + " " + command.run(words.get(1)))).start();
        }
        System.exit(0);
    }

    String run(String command) {
        try {
            switch (command) {
                case "produce" -> produce();
                case "consume" -> consume();
                case "verify" -> verify();
                default -> administer(command);
            }
            return answer.toString();
        } catch (Throwable failure) {
            return "failed " + failure.toString().replace('\n', ' ');
        }
    }

    void administer(String command) throws Exception {
        Admin admin = Admin.create(configuration(Map.of()));
        try {
            switch (command) {
                case "create" -> create(admin);
                case "heal" -> heal(admin);
                case "watch" -> watch(admin);
                case "reassign" -> reassign(admin);
                case "stored" -> stored(admin);
                case "epoch" -> epoch(admin);
                case "controller" -> report("id", admin.describeMetadataQuorum().quorumInfo().get().leaderId());
                default -> throw new IllegalArgumentException(command);
            }
        } finally {
            admin.close(Duration.ZERO);
        }
    }

    /**
     * Sends records of `size` bytes for `seconds`, or `records` of them: `rate` a second, one at a time (`serial`), or at full speed. The
     * time after `skip` seconds, a fifth by default, is measured in `windows`. Keys count up, and repeat after `keys`. Values are random
     * bytes, or with `json` the beginnings of orders.
     */
    void produce() throws Exception {
        int size = (int) number("size");
        boolean isJson = arguments.containsKey("json");
        byte[][] values = VALUES.computeIfAbsent(isJson + " " + size, kind -> values(size, isJson));
        double seconds = number("seconds"), rate = number("rate", 0), records = number("records", Integer.MAX_VALUE);
        int keys = (int) number("keys", Integer.MAX_VALUE);
        boolean isSerial = arguments.containsKey("serial");
        Tally tally;
        try (var producer = producer(settings)) {
            producer.send(new ProducerRecord<>(topic, -1, new byte[1])).get();
            double began = now();
            tally = new Tally(began + number("skip", seconds / 5), began + seconds, (int) number("windows", 1));
            for (int i = 0; i < records && now() < tally.to; i++) {
                double due = rate > 0 ? began + i / rate : now();
                sleepUntil(due);
                int key = i % keys;
                byte[] value = values[i % values.length];
                var sent = producer.send(new ProducerRecord<>(topic, key, value), (result, error) -> tally.add(key, due, error));
                if (isSerial) sent.get();
            }
        }
        if (tally.failure != null && !arguments.containsKey("mayFail")) throw tally.failure;
        ACKNOWLEDGED.put(topic, tally.keys);
        report("records", tally.records);
        for (int i = 0; i < tally.waits.length; i++) {
            String window = arguments.containsKey("windows") ? "_" + i : "";
            double[] waits = tally.waits[i].build().sorted().toArray();
            report("mb_s" + window, tally.inTime[i] * size / 1e6 / tally.windowSeconds());
            for (int percent : new int[] {50, 99, 100})
                report("p" + percent + window, waits.length == 0 ? Double.NaN : waits[(int) Math.ceil(percent / 100.0 * waits.length) - 1]);
        }
    }

    static byte[][] values(int size, boolean isJson) {
        Random random = new Random(1);
        String[] words = Stream.generate(() -> Long.toString(random.nextLong(1L << 20, 1L << 40), 36)).limit(2000).toArray(String[]::new);
        byte[][] values = new byte[Math.max(1, 8_192_000 / size)][size];
        for (int i = 0; i < values.length; i++) {
            if (isJson) values[i] = Arrays.copyOf(order(size, words, random).getBytes(), size);
            else random.nextBytes(values[i]);
        }
        return values;
    }

    /** Returns an order of at least `size` characters. Its names repeat, and its ids and numbers do not, so that LZ4 leaves about a third. */
    static String order(int size, String[] words, Random random) {
        var text = new StringBuilder();
        text.append("{\"id\":\"%s\",\"customerId\":%s,\"lines\":[".formatted(new UUID(random.nextLong(), random.nextLong()), random.nextInt(900_000)));
        while (text.length() < size) {
            String name = words[random.nextInt(words.length)] + " " + words[random.nextInt(words.length / 10)];
            text.append("{\"productId\":%s,\"name\":\"%s\",\"quantity\":%s,\"unitPrice\":%s,\"currency\":\"EUR\"},"
                .formatted(random.nextInt(100_000), name, random.nextInt(1, 6), random.nextInt(50_000) / 100.0));
        }
        return text.toString();
    }

    /** Counts acknowledgements by the window in which they arrive. A wait, in milliseconds, begins when the record was due. */
    static class Tally {
        final double from, to;
        final DoubleStream.Builder[] waits;
        final long[] inTime;
        final BitSet keys = new BitSet();
        long records;
        Exception failure;

        Tally(double from, double to, int windows) {
            this.from = from;
            this.to = to;
            waits = Stream.generate(DoubleStream::builder).limit(windows).toArray(DoubleStream.Builder[]::new);
            inTime = new long[windows];
        }

        double windowSeconds() { return (to - from) / waits.length; }

        synchronized void add(int key, double due, Exception error) {
            if (error != null) {
                failure = error;
                return;
            }
            keys.set(key);
            records++;
            double time = now();
            if (time < from) return;
            int window = Math.min(waits.length - 1, (int) ((time - from) / windowSeconds()));
            waits[window].add((time - due) * 1000);
            if (time < to) inTime[window]++;
        }
    }

    /**
     * Reads from offset 0 for `seconds`, and fails at a missing offset. With `lag`, a partition pauses until its latest record is that many
     * seconds old; without it, reading stops at the end of the topic.
     */
    void consume() {
        double lag = number("lag", 0), bytes = 0;
        Map<TopicPartition, Long> next = new HashMap<>(), latest = new HashMap<>();
        try (var consumer = consumer()) {
            long left = lag > 0 ? Long.MAX_VALUE : consumer.endOffsets(consumer.assignment()).values().stream().mapToLong(end -> end).sum();
            double began = now(), end = began + number("seconds");
            while (left > 0 && now() < end) {
                var records = consumer.poll(Duration.ofMillis(100));
                for (TopicPartition partition : records.partitions()) {
                    for (var record : records.records(partition)) {
                        if (record.offset() + 1 != next.merge(partition, 1L, Long::sum))
                            throw new IllegalStateException(partition + " has a gap before offset " + record.offset());
                        bytes += record.serializedValueSize();
                        latest.put(partition, record.timestamp());
                    }
                }
                left -= records.count();
                if (lag == 0) continue;
                consumer.pause(records.partitions());
                consumer.resume(consumer.paused().stream().filter(each -> age(latest.get(each)) >= lag).toList());
            }
            report("mb_s", bytes / 1e6 / (now() - began));
            report("bytes", bytes);
        }
    }

    /** Reads until it has found each acknowledged key, or has got nothing for `seconds`. */
    void verify() {
        BitSet missing = (BitSet) ACKNOWLEDGED.get(topic).clone();
        try (var consumer = consumer()) {
            for (double progress = now(); !missing.isEmpty() && now() < progress + number("seconds"); ) {
                for (var record : consumer.poll(Duration.ofMillis(100))) {
                    if (record.key() >= 0) missing.clear(record.key());
                    progress = now();
                }
            }
        }
        report("missing", missing.cardinality());
    }

    /** Creates a topic with `partitions` and `replicas`, or all on the brokers of `assignment`, and writes a record to each partition. */
    void create(Admin admin) throws Exception {
        int partitions = (int) number("partitions");
        var created = new NewTopic(topic, partitions, (short) number("replicas"));
        if (arguments.containsKey("assignment")) {
            Map<Integer, List<Integer>> replicas = new HashMap<>();
            for (int i = 0; i < partitions; i++) replicas.put(i, Stream.of(arguments.get("assignment").split(",")).map(Integer::valueOf).toList());
            created = new NewTopic(topic, replicas);
        }
        admin.createTopics(List.of(created.configs(settings))).all().get();
        try (var producer = producer(Map.of())) {
            var records = IntStream.range(0, partitions).mapToObj(i -> new ProducerRecord<>(topic, i, -1, new byte[1]));
            for (var sent : records.map(producer::send).toList()) sent.get();
        }
    }

    /** Waits up to `seconds` until there are `nodes` brokers, all replicas are in sync, and the preferred replicas lead. */
    void heal(Admin admin) throws Exception {
        boolean isWhole = false;
        for (double end = now() + number("seconds"); !isWhole && now() < end; Thread.sleep(250)) {
            try {
                if (admin.describeCluster().nodes().get(2, TimeUnit.SECONDS).size() < number("nodes")) continue;
                isWhole = describe(admin, admin.listTopics().names().get()).values().stream()
                    .allMatch(each -> each.isr().size() == each.replicas().size() && each.replicas().get(0).equals(each.leader()));
                if (!isWhole) admin.electLeaders(ElectionType.PREFERRED, null).partitions().get();
            } catch (ExecutionException | TimeoutException notYet) {
                // Nodes are starting, or electing a controller.
            }
        }
        report("whole", isWhole ? 1 : 0);
    }

    /** Looks at all partitions four times a second, and counts those that get another leader, or a smaller ISR than they began with. */
    void watch(Admin admin) throws Exception {
        Set<String> topics = admin.listTopics().names().get();
        var first = describe(admin, topics);
        Set<TopicPartition> shrunk = new HashSet<>(), elected = new HashSet<>();
        for (double end = now() + number("seconds"); now() < end; Thread.sleep(250)) {
            describe(admin, topics).forEach((partition, state) -> {
                if (state.isr().size() < first.get(partition).isr().size()) shrunk.add(partition);
                if (!Objects.equals(state.leader(), first.get(partition).leader())) elected.add(partition);
            });
        }
        report("shrunk", shrunk.size());
        report("elected", elected.size());
    }

    /** Waits for `after` seconds, moves the follower of each partition to the third broker, and waits up to `seconds` for the end. */
    void reassign(Admin admin) throws Exception {
        sleepUntil(now() + number("after"));
        var brokers = admin.describeCluster().nodes().get();
        Map<TopicPartition, Optional<NewPartitionReassignment>> moves = new HashMap<>();
        describe(admin, Set.of(topic)).forEach((partition, state) -> {
            var used = state.replicas().stream().map(Node::id).toList();
            int free = brokers.stream().map(Node::id).filter(id -> !used.contains(id)).findAny().orElseThrow();
            moves.put(partition, Optional.of(new NewPartitionReassignment(List.of(used.get(0), free))));
        });
        double began = now(), end = began + number("seconds");
        admin.alterPartitionReassignments(moves).all().get();
        while (now() < end && !admin.listPartitionReassignments().reassignments().get().isEmpty()) Thread.sleep(500);
        report("seconds", now() < end ? now() - began : Double.NaN);
    }

    /** Finds the leader epoch of partition 0. */
    void epoch(Admin admin) throws Exception {
        var partition = new TopicPartition(topic, 0);
        report("epoch", admin.listOffsets(Map.of(partition, OffsetSpec.latest())).partitionResult(partition).get().leaderEpoch().orElse(0));
    }

    /** Adds up the bytes of a topic on broker 1. */
    void stored(Admin admin) throws Exception {
        report("bytes", admin.describeLogDirs(List.of(1)).allDescriptions().get().get(1).values().stream()
            .flatMap(directory -> directory.replicaInfos().entrySet().stream())
            .filter(replica -> replica.getKey().topic().equals(topic))
            .mapToLong(replica -> replica.getValue().size())
            .sum());
    }

    static Map<TopicPartition, TopicPartitionInfo> describe(Admin admin, Set<String> topics) throws Exception {
        Map<TopicPartition, TopicPartitionInfo> states = new HashMap<>();
        for (var topic : admin.describeTopics(topics).allTopicNames().get().values())
            for (var state : topic.partitions()) states.put(new TopicPartition(topic.name(), state.partition()), state);
        return states;
    }

    KafkaProducer<Integer, byte[]> producer(Map<String, String> own) {
        return new KafkaProducer<>(configuration(own), new IntegerSerializer(), new ByteArraySerializer());
    }

    /** Returns a consumer at offset 0 of `partition`, or of all partitions. */
    KafkaConsumer<Integer, byte[]> consumer() {
        settings.put("auto.offset.reset", "none");
        // The default of 64 KiB would be the limit on any link with a delay.
        settings.put("receive.buffer.bytes", "-1");
        var consumer = new KafkaConsumer<>(configuration(settings), new IntegerDeserializer(), new ByteArrayDeserializer());
        var chosen = consumer.partitionsFor(topic).stream().map(PartitionInfo::partition).filter(each -> each == number("partition", each));
        consumer.assign(chosen.map(each -> new TopicPartition(topic, each)).toList());
        consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
        return consumer;
    }

    Map<String, Object> configuration(Map<String, String> own) {
        Map<String, Object> all = new HashMap<>(own);
        all.put("bootstrap.servers", arguments.get("servers"));
        return all;
    }

    double number(String name) { return Double.parseDouble(arguments.get(name)); }

    double number(String name, double otherwise) { return arguments.containsKey(name) ? number(name) : otherwise; }

    void report(String name, double value) { answer.append(' ').append(name).append('=').append(value); }

    static double now() { return System.nanoTime() / 1e9; }

    static double age(long timestamp) { return (System.currentTimeMillis() - timestamp) / 1000.0; }

    // For half a millisecond at least, so that a high rate does not cost a context switch for each record.
    static void sleepUntil(double time) {
        while (now() < time) LockSupport.parkNanos(Math.max(500_000, (long) ((time - now()) * 1e9)));
    }
}
