package workload;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The options of a run, from arguments of the form KEY=VALUE. */
final class Options {
    final String bootstrap;
    final String history;
    final int seed;
    final short replicationFactor;
    final String minIsr;
    final String acks;
    final String compression;
    final int producers;
    final int recordsPerSecond;
    final int inputsPerSecond;
    final int transactionPauseMs;
    final String requestTimeoutMs;
    final String deliveryTimeoutMs;
    final String transactionTimeoutMs;
    final List<String> groupProtocols;
    /** The number of partitions of each topic. */
    final Map<String, Integer> topics = new LinkedHashMap<>();

    private final Map<String, String> given = new HashMap<>();
    private final List<String> workloads;
    private final List<String> weaknesses;

    Options(String[] arguments) {
        for (String argument : arguments) {
            String[] pair = argument.split("=", 2);
            given.put(pair[0], pair[1]);
        }
        bootstrap = take("bootstrap", "127.0.0.1:9092");
        history = take("history", "history.jsonl");
        seed = take("seed", 1);
        replicationFactor = (short) take("rf", 3);
        minIsr = take("minisr", "2");
        acks = take("acks", "all");
        compression = take("compression", "none");
        producers = take("producers", 3);
        recordsPerSecond = take("rate", 60);
        inputsPerSecond = take("txn-rate", 20);
        transactionPauseMs = take("txn-pause", 100);
        requestTimeoutMs = take("request-timeout", "6000");
        deliveryTimeoutMs = take("delivery-timeout", "60000");
        transactionTimeoutMs = take("txn-timeout", "15000");
        groupProtocols = List.of(take("protocols", "classic+consumer").split("\\+"));
        workloads = List.of(take("workload", "append").split(","));
        weaknesses = List.of(take("weak", "").split(","));
        int partitions = take("partitions", 6);
        if (!given.isEmpty()) throw new IllegalArgumentException("unknown options: " + given.keySet());
        if (runs("append")) topics.put("app", partitions);
        if (runs("txn")) topics.putAll(Map.of("tin", 3, "tout", 3, "bank", 4));
    }

    boolean runs(String workload) {
        return workloads.contains(workload);
    }

    boolean isWeak(String weakness) {
        return weaknesses.contains(weakness);
    }

    List<String> groups() {
        return runs("group") ? groupProtocols.stream().map(protocol -> "g-" + protocol).toList() : List.of();
    }

    private String take(String key, String fallback) {
        String value = given.remove(key);
        return value == null ? fallback : value;
    }

    private int take(String key, int fallback) {
        return Integer.parseInt(take(key, String.valueOf(fallback)));
    }
}
