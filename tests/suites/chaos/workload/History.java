package workload;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;

/** Writes what the clients see, one JSON array on each line. history.py names the fields of each event. */
final class History {
    private static PrintWriter file;

    private History() {}

    static void open(String path) throws IOException {
        file = new PrintWriter(path, StandardCharsets.UTF_8);
    }

    static void flush() {
        // checkError flushes.
        if (file.checkError()) throw new IllegalStateException("the history cannot be written");
    }

    static long now() {
        return System.nanoTime() / 1_000_000;
    }

    static void sleep(long milliseconds) {
        try {
            Thread.sleep(milliseconds);
        } catch (InterruptedException error) {
            throw new IllegalStateException(error);
        }
    }

    static void log(String kind, Object... fields) {
        file.print("[" + json(kind) + "," + now() + "," + joined(Arrays.asList(fields)) + "]\n");
    }

    static void warn(String client, Throwable error) {
        log("warn", client, describe(error));
    }

    static String describe(Throwable error) {
        return nameOf(error) + " " + error.getMessage();
    }

    static String nameOf(Throwable error) {
        boolean isWrapper = error instanceof ExecutionException || error instanceof KafkaException;
        return isWrapper && error.getCause() != null ? nameOf(error.getCause()) : error.getClass().getSimpleName();
    }

    private static String joined(Collection<?> values) {
        return values.stream().map(History::json).collect(Collectors.joining(","));
    }

    private static String json(Object value) {
        if (value instanceof Number) return value.toString();
        if (value instanceof Collection<?> values) return "[" + joined(values) + "]";
        if (value instanceof Map<?, ?> map) {
            return map.entrySet()
                .stream()
                .map(entry -> json(entry.getKey().toString()) + ":" + json(entry.getValue()))
                .collect(Collectors.joining(",", "{", "}"));
        }
        StringBuilder text = new StringBuilder("\"");
        for (char character : value.toString().toCharArray()) {
            if (character == '"' || character == '\\') text.append('\\');
            text.append(character < ' ' ? ' ' : character);
        }
        return text.append('"').toString();
    }
}
