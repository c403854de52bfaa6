import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.apicurio.registry.serde.avro.NonRecordContainer;
import io.apicurio.registry.utils.converter.avro.AvroData;
import io.apicurio.registry.utils.converter.avro.AvroDataConfig;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.EncoderFactory;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.header.ConnectHeaders;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.storage.Converter;
import org.apache.kafka.connect.storage.SimpleHeaderConverter;
import org.apache.kafka.connect.transforms.Transformation;

/** Runs each trial of a file through Kafka's converters and transformations, and writes the outcomes. Trial.cs does the same with ours. */
public class ConnectOracle {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final SimpleHeaderConverter HEADERS = new SimpleHeaderConverter();

    public static void main(String[] files) throws Exception {
        List<String> outcomes = new ArrayList<>();
        for (String line : Files.readAllLines(Path.of(files[0]))) {
            ObjectNode outcome = JSON.createObjectNode();
            try {
                run(JSON.readTree(line), outcome);
            } catch (RuntimeException failure) {
                outcome.removeAll().put("Error", failure.toString());
            }
            outcomes.add(JSON.writeValueAsString(outcome));
        }
        Files.write(Path.of(files[1]), outcomes);
    }

    @SuppressWarnings("unchecked")
    private static void run(JsonNode trial, ObjectNode outcome) throws Exception {
        SchemaAndValue data = converter(trial.get("Reader")).toConnectData("", bytes(trial.get("Value")));
        SchemaAndValue header = HEADERS.toConnectHeader("", "", bytes(trial.get("Header")));
        SinkRecord record = new SinkRecord(
            trial.get("Topic").asText(), 3, data.schema(), data.value(), data.schema(), data.value(), 7,
            trial.get("TimestampMs").asLong(), TimestampType.CREATE_TIME, new ConnectHeaders().add("given", header));
        for (JsonNode config : trial.get("Transforms")) {
            Transformation<SinkRecord> transformation = (Transformation<SinkRecord>) instance(config);
            transformation.configure(settings(config));
            record = transformation.apply(record);
        }
        outcome.put("Topic", record.topic());
        ArrayNode headers = outcome.putArray("Headers");
        for (Header each : record.headers()) {
            headers.add(each.key()).add(text(HEADERS.fromConnectHeader("", "", each.schema(), each.value())));
        }
        if (trial.get("Writer").get("type").asText().endsWith("AvroConverter")) {
            writeAvro(new AvroData(new AvroDataConfig(settings(trial.get("Writer")))), record, outcome);
            return;
        }
        Converter writer = converter(trial.get("Writer"));
        outcome.put("Key", text(writer.fromConnectData("", record.keySchema(), record.key())));
        outcome.put("Value", text(writer.fromConnectData("", record.valueSchema(), record.value())));
    }

    /** The key of the outcome is the value after it has been read back from Avro, as JSON with its schema. */
    private static void writeAvro(AvroData avro, SinkRecord record, ObjectNode outcome) throws Exception {
        org.apache.avro.Schema schema = avro.fromConnectSchema(record.valueSchema());
        Object datum = avro.fromConnectData(record.valueSchema(), record.value());
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        new GenericDatumWriter<>(schema).write(
            datum instanceof NonRecordContainer<?> container ? container.getValue() : datum,
            EncoderFactory.get().directBinaryEncoder(bytes, null));
        // Not from the bytes: the reader of Avro 1.12.0 rounds the doubles of an array to floats.
        SchemaAndValue back = avro.toConnectData(schema, datum);
        JsonConverter json = new JsonConverter(false);
        json.configure(Map.of(), false);
        outcome.put("AvroSchema", schema.toString());
        outcome.put("Value", text(bytes.toByteArray()));
        outcome.put("Key", text(json.fromConnectData("", back.schema(), back.value())));
    }

    private static Converter converter(JsonNode config) throws Exception {
        Converter converter = config.get("type").asText().endsWith("JsonConverter") ? new JsonConverter(false) : (Converter) instance(config);
        converter.configure(settings(config), false);
        return converter;
    }

    private static Object instance(JsonNode config) throws Exception {
        return Class.forName(config.get("type").asText()).getConstructor().newInstance();
    }

    private static Map<String, Object> settings(JsonNode config) {
        Map<String, Object> settings = new HashMap<>();
        config.properties().forEach(entry -> settings.put(entry.getKey(), entry.getValue().asText()));
        return settings;
    }

    // Bytes travel as the characters up to U+00FF, so that a difference is readable.
    private static byte[] bytes(JsonNode text) {
        return text.isNull() ? null : text.asText().getBytes(StandardCharsets.ISO_8859_1);
    }

    private static String text(byte[] bytes) {
        return bytes == null ? null : new String(bytes, StandardCharsets.ISO_8859_1);
    }
}
