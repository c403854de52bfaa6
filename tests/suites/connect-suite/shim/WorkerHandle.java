package org.apache.kafka.connect.util.clusters;

import java.io.IOException;
import java.io.Writer;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import kit.Ports;

/** Replaces Kafka's class of the same name, and starts each worker as a process: WORKER_CMD FILE. */
public class WorkerHandle {
    private final String name;
    private final Process process;
    private final URI url;

    private WorkerHandle(String name, Process process, URI url) {
        this.name = name;
        this.process = process;
        this.url = url;
    }

    public static WorkerHandle start(String name, Map<String, String> settings) {
        int port = Ports.free();
        Properties properties = new Properties();
        properties.putAll(settings);
        properties.put("listeners", "http://127.0.0.1:" + port);
        try {
            Path folder = Files.createDirectories(Path.of(System.getenv("KIT_WORK"), "worker-" + port));
            Path file = folder.resolve("worker.properties");
            try (Writer writer = Files.newBufferedWriter(file)) {
                properties.store(writer, null);
            }
            ProcessBuilder builder = new ProcessBuilder(System.getenv("WORKER_CMD"), file.toString());
            Process process = builder.redirectErrorStream(true).redirectOutput(folder.resolve("log").toFile()).start();
            WorkerHandle worker = new WorkerHandle(name, process, URI.create("http://127.0.0.1:" + port + "/"));
            // Some tests expect a worker that fails, so they report it themselves.
            for (int attempt = 0; attempt < 1200 && process.isAlive() && !worker.answers(); attempt++) Thread.sleep(100);
            return worker;
        } catch (IOException | InterruptedException error) {
            throw new IllegalStateException("cannot start the worker " + name, error);
        }
    }

    public Future<?> herderTask() {
        return process.onExit().thenAccept(exited -> {
            if (exited.exitValue() != 0) throw new IllegalStateException("the worker exited with " + exited.exitValue());
        });
    }

    public void stop() {
        process.destroy();
        try {
            if (!process.waitFor(20, TimeUnit.SECONDS)) process.destroyForcibly();
        } catch (InterruptedException error) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
        }
    }

    public String name() {
        return name;
    }

    public URI url() {
        return url;
    }

    public URI adminUrl() {
        return url;
    }

    /** Does nothing: the timeout of another process cannot be changed. */
    public void requestTimeout(long milliseconds) {}

    public void resetRequestTimeout() {}

    private boolean answers() {
        try {
            HttpURLConnection connection = (HttpURLConnection) url.resolve("connector-plugins").toURL().openConnection();
            connection.setReadTimeout(5000);
            return connection.getResponseCode() == 200;
        } catch (IOException notYet) {
            return false;
        }
    }
}
