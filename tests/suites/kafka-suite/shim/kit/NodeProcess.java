package kit;

import java.io.File;
import java.io.IOException;
import java.io.Writer;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.test.PreboundSocketFactoryManager;
import org.apache.kafka.server.ServerSocketFactory;

/** One node of the system under test: a folder, a server.properties and a process started with BROKER_CMD. */
public final class NodeProcess {
    private static final String BROKER_CMD = requiredVariable("BROKER_CMD");
    private static final Path WORK = Path.of(requiredVariable("KIT_WORK"));
    private static final long START_MS = 60_000;
    private static final long STOP_MS = 30_000;
    private static final AtomicInteger COUNT = new AtomicInteger();
    private static final Set<Process> LIVE = ConcurrentHashMap.newKeySet();
    private static final Pattern LISTENER = Pattern.compile("\\s*([^:,\\s]+)://([^,]*):(-?\\d+)\\s*");

    static {
        Runtime.getRuntime().addShutdownHook(new Thread(NodeProcess::killAll, "kit-kill-all"));
    }

    private final KafkaConfig config;
    private final ServerSocketFactory portBook;
    private final Map<String, Integer> ports = new LinkedHashMap<>();
    private final Path dir;
    private Process process;

    public NodeProcess(KafkaConfig config, ServerSocketFactory portBook) {
        this.config = config;
        this.portBook = portBook;
        this.dir = WORK.resolve("n" + COUNT.incrementAndGet() + "-" + config.nodeId());
        rewriteListeners(setting("listeners", ""), true);
    }

    /** Returns the port of a listener, by its name in any case, or 0 if the node has no such listener. */
    public int port(String listener) {
        for (Map.Entry<String, Integer> entry : ports.entrySet())
            if (entry.getKey().equalsIgnoreCase(listener)) return entry.getValue();
        return 0;
    }

    public Map<String, Integer> ports() {
        return ports;
    }

    public synchronized boolean running() {
        return process != null && process.isAlive();
    }

    /** Starts the process with extra properties on top of the test's own; returns when every listener accepts connections. */
    public synchronized void start(Map<String, String> extra) {
        if (running()) return;
        try {
            Files.createDirectories(dir);
            Path properties = dir.resolve("server.properties");
            write(properties, extra);
            Path log = dir.resolve("log");
            ProcessBuilder builder = new ProcessBuilder("bash", "-c", "exec " + BROKER_CMD + " \"$0\"", properties.toString());
            builder.redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
            builder.environment().put("KIT_JAAS_FILE", String.valueOf(System.getProperty("java.security.auth.login.config", "")));
            process = builder.start();
            LIVE.add(process);
            long deadline = System.currentTimeMillis() + START_MS;
            for (Map.Entry<String, Integer> listener : ports.entrySet()) {
                while (!accepts(listener.getValue())) {
                    if (!process.isAlive())
                        throw new IllegalStateException("EXTERNAL-BROKER-EXITED " + process.exitValue() + ": " + tail(log));
                    if (System.currentTimeMillis() > deadline) {
                        stop(false);
                        throw new IllegalStateException("EXTERNAL-BROKER-NOT-READY listener " + listener.getKey() + ": " + tail(log));
                    }
                    Thread.sleep(25);
                }
            }
        } catch (IOException error) {
            throw new IllegalStateException(error);
        } catch (InterruptedException error) {
            Thread.currentThread().interrupt();
            if (process != null) process.destroyForcibly();
            throw new InterruptException(error);
        }
    }

    /** Sends SIGTERM and waits. After the test it sends SIGKILL, because the data is no longer needed. */
    public synchronized void stop(boolean clean) {
        if (process == null) return;
        if (clean && !testIsOver())
            process.destroy();
        else
            process.destroyForcibly();
        try {
            if (!process.waitFor(STOP_MS, TimeUnit.MILLISECONDS)) {
                process.destroyForcibly();
                process.waitFor(10, TimeUnit.SECONDS);
                System.err.println("KIT: node " + config.nodeId() + " ignored SIGTERM for " + STOP_MS + " ms and was killed");
            }
        } catch (InterruptedException error) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
        }
        LIVE.remove(process);
        process = null;
    }

    static void killAll() {
        LIVE.forEach(Process::destroyForcibly);
    }

    private static boolean testIsOver() {
        // KafkaClusterTestKit stops nodes on its own threads only when it closes; the Scala harnesses do it from tearDown.
        return Thread.currentThread().getName().startsWith("kafka-cluster-test-kit-")
            || StackWalker.getInstance().walk(
                frames -> frames.anyMatch(frame -> frame.getMethodName().equals("tearDown") && frame.getClassName().startsWith("kafka.")));
    }

    private void write(Path file, Map<String, String> extra) throws IOException {
        Map<String, String> settings = new TreeMap<>();
        config.originals().forEach((key, value) -> {
            if (value != null) settings.put(key, text(value));
        });
        if (settings.containsKey("listeners") || !ports.isEmpty())
            settings.put("listeners", rewriteListeners(setting("listeners", ""), false));
        if (settings.containsKey("advertised.listeners"))
            settings.put("advertised.listeners", advertised(settings.get("advertised.listeners")));
        if (!settings.containsKey("log.dirs") && !settings.containsKey("log.dir") && settings.containsKey("metadata.log.dir"))
            settings.put("log.dirs", settings.get("metadata.log.dir"));
        settings.putAll(extra);
        addJaasConfigs(settings);
        try (Writer writer = Files.newBufferedWriter(file)) {
            writer.write("# " + config.getClass().getSimpleName() + " of a test, rewritten for an external process\n");
            for (Map.Entry<String, String> entry : settings.entrySet())
                writer.write(escape(entry.getKey(), true) + "=" + escape(entry.getValue(), false) + "\n");
        }
    }

    private String rewriteListeners(String listeners, boolean record) {
        StringBuilder out = new StringBuilder();
        for (String entry : listeners.split(",")) {
            Matcher matcher = LISTENER.matcher(entry);
            if (!matcher.matches()) continue;
            String name = matcher.group(1);
            if (record) {
                int given = Integer.parseInt(matcher.group(3));
                int port = given != 0 ? given
                    : portBook instanceof PreboundSocketFactoryManager.PortBook
                    ? ((PreboundSocketFactoryManager.PortBook) portBook).port(name)
                    : Ports.free();
                ports.put(name, port);
            }
            out.append(out.length() > 0 ? "," : "").append(name).append("://").append(matcher.group(2)).append(':').append(port(name));
        }
        return out.toString();
    }

    private String advertised(String listeners) {
        StringBuilder out = new StringBuilder();
        for (String entry : listeners.split(",")) {
            Matcher matcher = LISTENER.matcher(entry);
            if (!matcher.matches()) return listeners;
            int port = Integer.parseInt(matcher.group(3)) != 0 ? Integer.parseInt(matcher.group(3)) : port(matcher.group(1));
            out.append(out.length() > 0 ? "," : "")
                .append(matcher.group(1))
                .append("://")
                .append(matcher.group(2))
                .append(':')
                .append(port);
        }
        return out.toString();
    }

    /** Adds the credentials that the test put into the JVM-wide JAAS configuration, as listener.name.*.sasl.jaas.config lines. */
    private void addJaasConfigs(Map<String, String> settings) {
        if (System.getProperty("java.security.auth.login.config") == null) return;
        Map<String, String> protocols = new LinkedHashMap<>();
        for (String pair : setting("listener.security.protocol.map", "").split(",")) {
            int colon = pair.indexOf(':');
            if (colon > 0) protocols.put(pair.substring(0, colon).trim(), pair.substring(colon + 1).trim());
        }
        for (String listener : protocols.keySet()) {
            if (!protocols.get(listener).startsWith("SASL")) continue;
            AppConfigurationEntry[] entries = null;
            for (String section : List.of(listener.toLowerCase(Locale.ROOT) + ".KafkaServer", "KafkaServer")) {
                try {
                    entries = Configuration.getConfiguration().getAppConfigurationEntry(section);
                } catch (SecurityException error) {
                    entries = null;
                }
                if (entries != null) break;
            }
            if (entries == null) continue;
            for (AppConfigurationEntry entry : entries) {
                String module = entry.getLoginModuleName();
                List<String> mechanisms = module.contains(".plain.") ? List.of("plain")
                    : module.contains(".scram.")                     ? List.of("scram-sha-256", "scram-sha-512")
                    : module.contains(".oauthbearer.")               ? List.of("oauthbearer")
                    : module.contains("Krb5")                        ? List.of("gssapi")
                                                                     : List.of();
                StringBuilder line = new StringBuilder(module).append(" required");
                entry.getOptions().forEach((key, value) -> line.append(' ').append(key).append("=\"").append(value).append('"'));
                for (String mechanism : mechanisms)
                    settings.putIfAbsent(
                        "listener.name." + listener.toLowerCase(Locale.ROOT) + "." + mechanism + ".sasl.jaas.config", line + ";");
            }
        }
    }

    private String setting(String key, String otherwise) {
        Object value = config.originals().get(key);
        return value == null ? otherwise : text(value);
    }

    private static String text(Object value) {
        if (value instanceof Password) return ((Password) value).value();
        if (value instanceof Class) return ((Class<?>) value).getName();
        if (value instanceof Collection) return ((Collection<?>) value).stream().map(NodeProcess::text).collect(Collectors.joining(","));
        return String.valueOf(value);
    }

    private static String escape(String text, boolean isKey) {
        StringBuilder escaped = new StringBuilder();
        for (int i = 0; i < text.length(); i++) {
            char character = text.charAt(i);
            if (character == '\n')
                escaped.append("\\n");
            else if (character == '\r')
                escaped.append("\\r");
            else if (character == '\\')
                escaped.append("\\\\");
            else if (isKey && (character == '=' || character == ':' || character == ' '))
                escaped.append('\\').append(character);
            else if (!isKey && character == ' ' && i == 0)
                escaped.append("\\ ");
            else
                escaped.append(character);
        }
        return escaped.toString();
    }

    private static boolean accepts(int port) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress("127.0.0.1", port), 500);
            return true;
        } catch (IOException error) {
            return false;
        }
    }

    private static String tail(Path log) throws IOException {
        File file = log.toFile();
        if (!file.exists()) return "(no log)";
        List<String> lines = Files.readAllLines(log);
        List<String> telling =
            lines.stream().filter(line -> line.contains("Exception") || line.contains("Error")).limit(3).collect(Collectors.toList());
        return String.join(" | ", telling.isEmpty() ? lines.subList(Math.max(0, lines.size() - 5), lines.size()) : telling);
    }

    private static String requiredVariable(String name) {
        String value = System.getenv(name);
        if (value == null || value.isEmpty()) throw new IllegalStateException(name + " is not set (see README.md)");
        return value;
    }
}
