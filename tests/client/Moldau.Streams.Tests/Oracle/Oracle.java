import java.io.*;
import java.nio.charset.StandardCharsets;
import java.time.*;
import java.util.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.processor.api.ContextualFixedKeyProcessor;
import org.apache.kafka.streams.processor.api.ContextualProcessor;
import org.apache.kafka.streams.processor.api.FixedKeyRecord;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.*;

/** Runs the cases from its standard input with Kafka Streams, and prints each with all records that it has produced. CaseTopology.cs is its twin. */
public class Oracle {
    StreamsBuilder builder;
    final Map<String, KStream<String, String>> streams = new HashMap<>();
    final Map<String, KTable<String, String>> tables = new HashMap<>();

    public static void main(String[] args) throws IOException {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        PrintWriter output = new PrintWriter(System.out);
        List<String[]> lines = new ArrayList<>();
        for (String line; (line = input.readLine()) != null; ) {
            if (line.equals("end")) {
                try {
                    new Oracle().run(lines, args[0], output);
                } catch (RuntimeException e) {
                    output.println("error " + e.toString().replace('\n', ' '));
                }
                lines.clear();
            } else {
                lines.add(line.split(" "));
            }
            output.println(line);
            if (lines.isEmpty())
                output.flush();
        }
    }

    void run(List<String[]> lines, String stateDirectory, PrintWriter output) {
        Properties config = new Properties();
        config.put("application.id", "app");
        config.put("bootstrap.servers", "127.0.0.1:1"); // required, and never contacted
        config.put("state.dir", stateDirectory);
        config.put("statestore.cache.max.bytes", 0);
        config.put("default.key.serde", Serdes.StringSerde.class);
        config.put("default.value.serde", Serdes.StringSerde.class);
        config.put("dsl.store.suppliers.class", "org.apache.kafka.streams.state.BuiltInDslStoreSuppliers$" + lines.get(0)[2] + "DslStoreSuppliers");
        config.put("__emit.interval.ms.kstreams.outer.join.spurious.results.fix__", 0L);
        builder = new StreamsBuilder(new TopologyConfig(new StreamsConfig(config)));
        lines.stream().filter(line -> line[0].equals("op")).forEach(this::add);
        try (TopologyTestDriver driver = new TopologyTestDriver(builder.build(), config)) {
            for (String[] line : lines) {
                if (line[0].equals("in"))
                    driver.createInputTopic(line[1], new StringSerializer(), new StringSerializer()).pipeInput(orNull(line[2]), orNull(line[3]), Long.parseLong(line[4]));
            }
            for (String topic : new TreeSet<>(driver.producedTopicNames())) {
                StringBuilder text = new StringBuilder("out " + topic);
                for (var record : driver.createOutputTopic(topic, new ByteArrayDeserializer(), new ByteArrayDeserializer()).readRecordsToList())
                    text.append(' ').append(show(record.key())).append('=').append(show(record.value())).append('@').append(record.timestamp());
                output.println(text);
            }
        }
    }

    void add(String[] op) {
        String id = op[1];
        KStream<String, String> s = op.length > 3 ? streams.get(op[3]) : null;
        KTable<String, String> t = op.length > 3 ? tables.get(op[3]) : null;
        Object result = op[2].equals("stream") ? builder.stream(id)
            : op[2].equals("timed") ? builder.stream(id, Consumed.with((record, time) -> record.value() == null ? Math.max(time, 0) : sum((String) record.value()) - 'a'))
            : op[2].equals("table") ? builder.table(id, Materialized.as(id))
            : s != null ? ofStream(id, s, op)
            : ofTable(id, t, op);
        keep(id, result);
    }

    @SuppressWarnings("unchecked")
    void keep(String id, Object result) {
        if (result instanceof KTable) {
            tables.put(id, (KTable<String, String>) result);
            tables.get(id).toStream().to("o" + id);
        } else {
            streams.put(id, (KStream<String, String>) result);
            streams.get(id).to("o" + id);
        }
    }

    Object ofStream(String id, KStream<String, String> s, String[] op) {
        KStream<String, String> values = s.filter((k, v) -> v != null);
        switch (op[2]) {
            case "where": return values.filter((k, v) -> sum(v) % 3 != 0);
            case "select": return s.mapValues(Oracle::select);
            case "many": return values.flatMapValues(v -> List.of(v + "0", v + "1").subList(0, sum(v) % 3));
            case "key": return values.selectKey((k, v) -> keyOf(v)).filter((k, v) -> k != null).repartition(Repartitioned.as("r" + id));
            case "rekey": return values.selectKey((k, v) -> keyOf(v)).repartition(Repartitioned.as("r" + id));
            case "peek": return s.peek((k, v) -> { });
            case "process":
                builder.addStateStore(Stores.keyValueStoreBuilder(Stores.inMemoryKeyValueStore(id), Serdes.String(), Serdes.String()));
                return values.filter((k, v) -> k != null).processValues(() -> new Appending(id), id);
            case "branch":
                var parts = s.split(Named.as(id)).branch((k, v) -> v != null && sum(v) % 2 == 0, Branched.as("a")).defaultBranch(Branched.as("b"));
                return parts.get(id + "a").mapValues(Oracle::select).merge(parts.get(id + "b"));
            case "merge": return s.merge(streams.get(op[4]));
            case "latest": return s.toTable(Materialized.as(id));
            case "count": return s.groupByKey().count(Materialized.as(id)).mapValues(n -> n == null ? null : n.toString());
            case "reduce": return s.groupByKey().reduce(Oracle::append, Materialized.as(id));
            case "group": return values.groupBy((k, v) -> keyOf(v), Grouped.as("r" + id)).aggregate(() -> "^", (k, v, a) -> sum(v) % 5 == 0 ? null : append(a, v), Materialized.as(id));
            case "hopping", "sliding", "session": return windows(id, op[4].equals("count") ? s : values, op);
            case "lookup": return op[5].equals("inner") ? s.join(tables.get(op[4]), Oracle::pair) : s.leftJoin(tables.get(op[4]), Oracle::pair);
            case "global":
                GlobalKTable<String, String> global = builder.globalTable("g" + id, Materialized.as("g" + id));
                return op[4].equals("inner") ? values.join(global, (k, v) -> keyOf(v), Oracle::pair) : values.leftJoin(global, (k, v) -> keyOf(v), Oracle::pair);
            default:
                JoinWindows window = JoinWindows.ofTimeDifferenceAndGrace(ms(op[6]), ms(op[8])).after(ms(op[7]));
                KStream<String, String> other = streams.get(op[4]);
                return switch (op[5]) {
                    case "inner" -> s.join(other, Oracle::pair, window, StreamJoined.as(id));
                    case "left" -> s.leftJoin(other, Oracle::pair, window, StreamJoined.as(id));
                    default -> s.outerJoin(other, Oracle::pair, window, StreamJoined.as(id));
                };
        }
    }

    KStream<String, String> windows(String id, KStream<String, String> s, String[] op) {
        KTable<Windowed<String>, ?> table;
        if (op[2].equals("session")) {
            var windowed = s.groupByKey().windowedBy(SessionWindows.ofInactivityGapAndGrace(ms(op[6]), ms(op[8])));
            table = op[4].equals("count") ? windowed.count(Materialized.as(id))
                : op[4].equals("reduce") ? windowed.reduce(Oracle::append, Materialized.as(id))
                : windowed.aggregate(() -> "^", (k, v, a) -> append(a, v), (k, a, b) -> append(a, b), Materialized.as(id));
        } else {
            var windowed = (op[2].equals("hopping")
                ? s.groupByKey(Grouped.with(Serdes.String(), Serdes.String())).windowedBy(TimeWindows.ofSizeAndGrace(ms(op[6]), ms(op[8])).advanceBy(ms(op[7])))
                : s.groupByKey().windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(ms(op[6]), ms(op[8]))));
            table = op[4].equals("count") ? windowed.count(Materialized.as(id))
                : op[4].equals("reduce") ? windowed.reduce(Oracle::append, Materialized.as(id))
                : windowed.aggregate(() -> "^", (k, v, a) -> append(a, v), Materialized.as(id));
        }
        boolean isFinal = op[5].equals("final");
        if (isFinal && op[2].equals("hopping"))
            table = table.suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded().withLoggingDisabled()));
        KStream<Windowed<String>, String> results = table.toStream().mapValues(v -> v == null ? null : v.toString());
        if (isFinal && !op[2].equals("hopping"))
            results = results.process(() -> new LastOfClosed(Long.parseLong(op[8]) + (op[2].equals("session") ? Long.parseLong(op[6]) : 0)));
        results.to("w" + id, Produced.keySerde(op[2].equals("session")
            ? WindowedSerdes.sessionWindowedSerdeFrom(String.class)
            : WindowedSerdes.timeWindowedSerdeFrom(String.class, Long.parseLong(op[6]))));
        return results.filter((k, v) -> v != null).map((k, v) -> KeyValue.pair(k.key(), append(v, "" + k.window().end()))).repartition(Repartitioned.as("r" + id));
    }

    Object ofTable(String id, KTable<String, String> t, String[] op) {
        switch (op[2]) {
            case "where": return t.filter((k, v) -> sum(v) % 3 != 0);
            case "select": return t.mapValues(Oracle::select);
            case "store": return t.mapValues(v -> v, Materialized.as(id));
            case "changes": return t.toStream();
            case "count": return t.groupBy((k, v) -> KeyValue.pair(keyOf(v), v), Grouped.as("r" + id)).count(Materialized.as(id)).mapValues(n -> n.toString());
            case "group":
                return t.groupBy((k, v) -> KeyValue.pair(keyOf(v), v), Grouped.as("r" + id))
                    .aggregate(() -> "^", (k, v, a) -> append(a, v), (k, v, a) -> sum(v) % 5 == 0 ? null : append(a, "-" + v), Materialized.as(id));
            case "foreign":
                return op[5].equals("inner")
                    ? t.join(tables.get(op[4]), Oracle::keyOf, Oracle::pair, TableJoined.as(id), Materialized.as(id))
                    : t.leftJoin(tables.get(op[4]), Oracle::keyOf, Oracle::pair, TableJoined.as(id), Materialized.as(id));
            default:
                return switch (op[5]) {
                    case "inner" -> t.join(tables.get(op[4]), Oracle::pair);
                    case "left" -> t.leftJoin(tables.get(op[4]), Oracle::pair);
                    default -> t.outerJoin(tables.get(op[4]), Oracle::pair);
                };
        }
    }

    /**
     * Sends the last update of each window that has closed. For windows with an inclusive end neither way of Kafka Streams is an oracle:
     * suppress sends them a millisecond before they close, and EmitStrategy.onWindowClose loses those that have expired from its store.
     */
    static class LastOfClosed extends ContextualProcessor<Windowed<String>, String, Windowed<String>, String> {
        final TreeMap<Windowed<String>, Record<Windowed<String>, String>> open = new TreeMap<>(
            Comparator.<Windowed<String>>comparingLong(k -> k.window().end()).thenComparing(k -> k.key()).thenComparingLong(k -> k.window().start()));
        final long lag;
        long time = -1;

        LastOfClosed(long lag) { this.lag = lag; }

        public void process(Record<Windowed<String>, String> update) {
            if (update.value() == null)
                open.remove(update.key());
            else
                open.put(update.key(), update);
            time = Math.max(time, update.timestamp());
            while (!open.isEmpty() && open.firstKey().window().end() < time - lag)
                context().forward(open.pollFirstEntry().getValue());
        }
    }

    static class Appending extends ContextualFixedKeyProcessor<String, String, String> {
        final String name;

        Appending(String name) { this.name = name; }

        public void process(FixedKeyRecord<String, String> record) {
            KeyValueStore<String, String> store = context().getStateStore(name);
            String state = append(Objects.requireNonNullElse(store.get(record.key()), "^"), record.value());
            store.put(record.key(), state);
            context().forward(record.withValue(state));
        }
    }

    static Duration ms(String text) { return Duration.ofMillis(Long.parseLong(text)); }

    static String orNull(String text) { return text.equals("~") ? null : text; }

    static int sum(String text) { return text.chars().sum(); }

    static String keyOf(String value) { return sum(value) % 7 == 0 ? null : "k" + sum(value) % 3; }

    static String select(String value) { return value == null ? null : value + "x"; }

    static String append(String text, String more) { return (text + more).substring(Math.max(0, text.length() + more.length() - 20)); }

    static String pair(String left, String right) { return append(left == null ? "_" : left, "+" + (right == null ? "_" : right)); }

    static String show(byte[] bytes) {
        if (bytes == null)
            return "~";
        StringBuilder text = new StringBuilder();
        for (byte b : bytes)
            text.append(b == 0 ? "." : Character.isLetterOrDigit(b) || "^+-_".indexOf(b) >= 0 ? String.valueOf((char) b) : String.format("%%%02x", b));
        return text.toString();
    }
}
