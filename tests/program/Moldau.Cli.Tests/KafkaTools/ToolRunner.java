import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * Runs many command lines of Kafka's tools in one JVM. Each record of standard input has the fields input, tool and arguments; each record
 * of standard output has the exit code, the output and the errors. ASCII's record and unit separators divide them.
 */
public class ToolRunner {
    static final String RECORD = "\u001e", FIELD = "\u001f", TOOLS = "org.apache.kafka.tools.";
    static final Map<String, List<String>> CLASSES = Map.ofEntries(
        Map.entry("topics", List.of(TOOLS + "TopicCommand")),
        Map.entry("console-producer", List.of(TOOLS + "ConsoleProducer")),
        Map.entry("console-consumer", List.of(TOOLS + "consumer.ConsoleConsumer")),
        Map.entry("consumer-groups", List.of(TOOLS + "consumer.group.ConsumerGroupCommand")),
        Map.entry("configs", List.of(TOOLS + "ConfigCommand", "kafka.admin.ConfigCommand")),
        Map.entry("acls", List.of(TOOLS + "AclCommand")),
        Map.entry("get-offsets", List.of(TOOLS + "GetOffsetShell")),
        Map.entry("broker-api-versions", List.of(TOOLS + "BrokerApiVersionsCommand")),
        Map.entry("cluster", List.of(TOOLS + "ClusterTool")),
        Map.entry("metadata-quorum", List.of(TOOLS + "MetadataQuorumCommand")),
        Map.entry("reassign-partitions", List.of(TOOLS + "reassign.ReassignPartitionsCommand")),
        Map.entry("producer-perf-test", List.of(TOOLS + "ProducerPerformance")),
        Map.entry("consumer-perf-test", List.of(TOOLS + "ConsumerPerformance")),
        Map.entry("storage", List.of("kafka.tools.StorageTool")),
        Map.entry("server-start", List.of("kafka.Kafka")));

    static final ByteArrayOutputStream output = new ByteArrayOutputStream(), errors = new ByteArrayOutputStream();
    static final List<Runnable> hooks = new ArrayList<>();
    static String result;

    public static void main(String[] args) throws Exception {
        PrintStream results = new PrintStream(System.out, true, StandardCharsets.UTF_8);
        String script = new String(System.in.readAllBytes(), StandardCharsets.UTF_8);
        System.setOut(new PrintStream(output, true, StandardCharsets.UTF_8));
        System.setErr(new PrintStream(errors, true, StandardCharsets.UTF_8));
        intercept("setShutdownHookAdder", (proxy, method, values) -> hooks.add((Runnable) values[1]));
        intercept("setExitProcedure", (proxy, method, values) -> {
            finish((Integer) values[0]);
            throw new Error("exit");
        });
        for (String line : script.split(RECORD)) {
            run(line.split(FIELD, -1));
            results.print(result + RECORD);
            // Stands for the start of the next JVM, during which a broker learns what its controller has just committed.
            Thread.sleep(200);
        }
        results.flush();
        Runtime.getRuntime().halt(0);
    }

    static void run(String[] fields) throws Exception {
        result = null;
        hooks.clear();
        output.reset();
        errors.reset();
        System.setIn(new ByteArrayInputStream(fields[0].getBytes(StandardCharsets.UTF_8)));
        try {
            Object arguments = Arrays.copyOfRange(fields, 2, fields.length);
            firstOf(CLASSES.get(fields[1])).getMethod("main", String[].class).invoke(null, arguments);
            finish(0);
        } catch (InvocationTargetException e) {
            e.getCause().printStackTrace();
            finish(1);
        }
    }

    // Only the first exit counts: tools catch the error that stands for it, and go on printing.
    static void finish(int code) {
        if (result != null) return;
        hooks.forEach(Runnable::run);
        result = code + FIELD + output.toString(StandardCharsets.UTF_8) + FIELD + errors.toString(StandardCharsets.UTF_8);
    }

    static void intercept(String setter, InvocationHandler handler) throws Exception {
        Class<?> exit = firstOf(List.of("org.apache.kafka.common.utils.internals.Exit", "org.apache.kafka.common.utils.Exit"));
        Method method = Arrays.stream(exit.getMethods()).filter(each -> each.getName().equals(setter)).findFirst().orElseThrow();
        method.invoke(null, Proxy.newProxyInstance(exit.getClassLoader(), method.getParameterTypes(), handler));
    }

    // Classes move between the releases of Kafka.
    static Class<?> firstOf(List<String> names) throws ClassNotFoundException {
        try {
            return Class.forName(names.get(0));
        } catch (ClassNotFoundException e) {
            if (names.size() == 1) throw e;
            return firstOf(names.subList(1, names.size()));
        }
    }
}
