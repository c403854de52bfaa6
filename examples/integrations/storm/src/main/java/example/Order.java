package example;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Optional;
import org.apache.storm.tuple.ITuple;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

record Order(String customer, long total) {
    private static final Logger LOG = LoggerFactory.getLogger(Order.class);
    private static final ObjectMapper JSON = new ObjectMapper();

    /** Parses a tuple of a Kafka spout. A record that is not an order is logged: failing its tuple would replay it forever. */
    static Optional<Order> of(ITuple record) {
        String value = record.getStringByField("value");
        try {
            JsonNode order = JSON.readTree(value == null ? "" : value);
            if (order.path("customer").isTextual() && order.path("total").isIntegralNumber()) {
                return Optional.of(new Order(order.get("customer").asText(), order.get("total").asLong()));
            }
            return skip(record);
        } catch (JsonProcessingException notJson) {
            return skip(record);
        }
    }

    private static Optional<Order> skip(ITuple record) {
        LOG.warn("Skipped offset {} of {}-{}: not an order",
            record.getValueByField("offset"), record.getValueByField("topic"), record.getValueByField("partition"));
        return Optional.empty();
    }
}
