package workload;

import static workload.History.describe;
import static workload.History.flush;
import static workload.History.log;
import static workload.History.now;
import static workload.History.open;
import static workload.History.sleep;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RaftVoterEndpoint;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TopicExistsException;

/** Runs all clients of a chaos run. It reads one command from each line of its input, and answers with "ok" or a problem. */
public final class Main {
    private static final List<String> TRANSACTIONAL_TOPICS = List.of("bank", "tout");

    private final Options options;
    private final Clients clients;
    private final List<String> topics;
    private final List<Thread> writers = new ArrayList<>();
    private final List<Thread> readers = new ArrayList<>();

    private Main(Options options) {
        this.options = options;
        clients = new Clients(options);
        topics = List.copyOf(options.topics.keySet());
    }

    public static void main(String[] arguments) throws IOException {
        Options options = new Options(arguments);
        open(options.history);
        Main main = new Main(options);
        // run.py reads the history during the run.
        Executors.newSingleThreadScheduledExecutor().scheduleWithFixedDelay(History::flush, 0, 200, TimeUnit.MILLISECONDS);
        System.out.println("ready");
        new BufferedReader(new InputStreamReader(System.in))
            .lines()
            .forEach(line -> System.out.println(main.answer(line).replace('\n', ' ')));
        flush();
        Runtime.getRuntime().halt(0);
    }

    private String answer(String line) {
        try {
            return execute(line.split(" "));
        } catch (Exception error) {
            return "error " + describe(error);
        }
    }

    private String execute(String[] words) throws Exception {
        switch (words[0]) {
            case "create":
                return createTopics();
            case "start":
                return start();
            case "stop":
                return stop();
            case "lso":
                return awaitStableOffsets();
            case "final":
                return readEverything();
            default:
                Clients.await(administer(words));
                return "ok";
        }
    }

    private Future<?> administer(String[] words) {
        Admin admin = clients.admin;
        switch (words[0]) {
            case "plantmeta":
                return admin.createTopics(List.of(new NewTopic("m-planted", 1, options.replicationFactor))).all();
            case "elect":
                return admin.electLeaders(ElectionType.PREFERRED, null).partitions();
            case "reassign":
                var partition = new TopicPartition(words[1], Integer.parseInt(words[2]));
                var replicas = Arrays.stream(words[3].split(",")).map(Integer::valueOf).toList();
                return admin.alterPartitionReassignments(Map.of(partition, Optional.of(new NewPartitionReassignment(replicas)))).all();
            case "removevoter":
                return admin.removeRaftVoter(Integer.parseInt(words[1]), Uuid.fromString(words[2])).all();
            case "addvoter":
                var endpoint = new RaftVoterEndpoint("CONTROLLER", words[3], Integer.parseInt(words[4]));
                return admin.addRaftVoter(Integer.parseInt(words[1]), Uuid.fromString(words[2]), Set.of(endpoint)).all();
            default:
                throw new IllegalArgumentException("unknown command " + words[0]);
        }
    }

    private String createTopics() throws Exception {
        Map<String, String> configs = new HashMap<>(Map.of("min.insync.replicas", options.minIsr));
        if (options.isWeak("unclean")) configs.put("unclean.leader.election.enable", "true");
        var request = topics.stream()
                          .map(topic -> new NewTopic(topic, options.topics.get(topic), options.replicationFactor).configs(configs))
                          .toList();
        for (int attempt = 1;; attempt++) {
            try {
                clients.admin.createTopics(request).all().get();
                return "ok";
            } catch (ExecutionException error) {
                if (error.getCause() instanceof TopicExistsException) return "ok";
                if (attempt == 16) throw error;
                sleep(1000);
            }
        }
    }

    private String start() {
        if (options.runs("append")) {
            for (int writer = 0; writer < options.producers; writer++) spawn(writers, "app-" + writer, new Appender(clients, writer));
            spawnReader("tail", List.of("app"), false, Reader::tail);
            spawnReader("again", List.of("app"), false, reader -> reader.repeat("r" + (1 + options.seed % 3)));
        }
        if (options.runs("group")) {
            for (String protocol : options.groupProtocols) {
                for (int number = 0; number < 2; number++)
                    spawn(readers, protocol + "-" + number, new GroupMember(clients, protocol, number));
            }
            for (String group : options.groups()) spawn(readers, "observer-" + group, () -> GroupMember.observe(clients, group));
        }
        if (options.runs("txn")) {
            spawn(writers, "feeder", () -> Copier.feed(clients));
            for (int worker = 0; worker < 2; worker++) {
                spawn(writers, "eos-" + worker, new Copier(clients, worker));
                spawn(writers, "bank-" + worker, new Bank(clients, worker));
            }
            spawnReader("tail-rc", TRANSACTIONAL_TOPICS, true, Reader::tail);
            spawnReader("again-rc", TRANSACTIONAL_TOPICS, true, reader -> reader.repeat("r" + (1 + (options.seed + 1) % 3)));
            spawnReader("tail-ru", TRANSACTIONAL_TOPICS, false, Reader::tail);
        }
        if (options.runs("meta")) spawn(writers, "meta", new TopicChanger(clients));
        spawnReader("ends-ru", topics, false, Reader::watchEnds);
        spawnReader("ends-rc", topics, true, Reader::watchEnds);
        return "ok";
    }

    private String stop() throws InterruptedException {
        clients.isFeeding = false;
        // The last input may still be in flight.
        sleep(2000);
        if (options.runs("txn")) awaitNoLag("eos", "tin", 60);
        clients.isWriting = false;
        List<String> running = join(writers, 90);
        for (String group : options.groups()) awaitNoLag(group, "app", 20);
        clients.isReading = false;
        running.addAll(join(readers, 40));
        return running.isEmpty() ? "ok" : "still running: " + running;
    }

    /** Gives a group time to catch up. The checker reports a lag that remains. */
    private void awaitNoLag(String group, String topic, int seconds) {
        retry(seconds, () -> {
            Map<String, Long> ends = clients.endOffsets(List.of(topic), false);
            Map<Integer, Long> committed = clients.committedOffsets(group, true);
            for (TopicPartition partition : clients.partitionsOf(List.of(topic))) {
                if (committed.getOrDefault(partition.partition(), 0L) < ends.get(Clients.keyOf(partition))) return "lag";
            }
            return "ok";
        });
    }

    private String awaitStableOffsets() {
        return retry(45, () -> {
            Map<String, Long> highWatermarks = clients.endOffsets(topics, false);
            Map<String, Long> stable = clients.endOffsets(topics, true);
            stable.entrySet().removeAll(highWatermarks.entrySet());
            return stable.isEmpty() ? "ok" : "stuck at " + stable;
        });
    }

    private String readEverything() throws Exception {
        if (!topics.isEmpty() && !new Reader(clients, "final-ru", topics, false).readAll()) return "read_uncommitted is too slow";
        if (options.runs("txn")) {
            if (!new Reader(clients, "final-rc", TRANSACTIONAL_TOPICS, true).readAll()) return "read_committed is too slow";
            log("gfinal", "eos", clients.committedOffsets("eos", true));
        }
        for (String group : options.groups()) log("gfinal", group, clients.committedOffsets(group, true));
        return "ok";
    }

    /** Repeats an attempt until it returns "ok" or the time is over, and returns its last result. */
    private static String retry(int seconds, Callable<String> attempt) {
        for (long deadline = now() + seconds * 1000L;; sleep(500)) {
            String result;
            try {
                result = attempt.call();
            } catch (Exception error) {
                result = describe(error);
            }
            if (result.equals("ok") || now() > deadline) return result;
        }
    }

    private void spawnReader(String name, List<String> read, boolean readsCommitted, Consumer<Reader> work) {
        spawn(readers, name, () -> work.accept(new Reader(clients, name, read, readsCommitted)));
    }

    private static void spawn(List<Thread> threads, String name, Runnable work) {
        Thread thread = new Thread(work, name);
        thread.setUncaughtExceptionHandler((dead, error) -> {
            log("died", name, describe(error));
            error.printStackTrace();
        });
        threads.add(thread);
        thread.start();
    }

    /** Waits for threads, and returns the names of those that still run. */
    private static List<String> join(List<Thread> threads, int seconds) throws InterruptedException {
        long deadline = now() + seconds * 1000L;
        List<String> running = new ArrayList<>();
        for (Thread thread : threads) {
            thread.join(Math.max(1, deadline - now()));
            if (thread.isAlive()) running.add(thread.getName());
        }
        return running;
    }
}
