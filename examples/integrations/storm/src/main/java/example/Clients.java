package example;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import org.apache.kafka.common.serialization.StringSerializer;

/** Derives the settings of spouts and bolts from a client properties file. */
final class Clients {
    private final Properties file = new Properties();

    Clients(Path path) throws IOException {
        try (InputStream in = Files.newInputStream(path)) {
            file.load(in);
        }
        if (bootstrap() == null) {
            throw new IOException(path + " has no bootstrap.servers. Add a line such as bootstrap.servers=127.0.0.1:9092");
        }
    }

    String bootstrap() {
        return file.getProperty("bootstrap.servers");
    }

    Properties consumer() {
        Properties settings = (Properties) file.clone();
        // The default would emit the orders of aborted transactions.
        settings.put("isolation.level", "read_committed");
        return settings;
    }

    Properties producer() {
        Properties settings = (Properties) file.clone();
        settings.put("key.serializer", StringSerializer.class.getName());
        settings.put("value.serializer", StringSerializer.class.getName());
        return settings;
    }
}
